//! Sends the [`Write`] of one object as dry runs, and reports what only they can show.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, PatchParams},
    core::{ObjectMeta, Status},
};
use nsclass_reconcile::{
    object::{ObjectRef, Refusal},
    request::{
        Outcome,
        api_error::{Action, ApiError, Asked},
    },
    write::{Answer, Request, Server, Write},
};
use nsclass_runtime::sentence;
use nsclass_shared::{identity::ObjectIdentity, reason::Reason, text::few};
use serde_json::{Value, json};

use crate::{
    alike::places,
    cluster::{send_for_managers, with_managers},
    commands::plan::{
        details::Overwritten,
        entry::{Entry, FailOn, notes},
    },
    pages::ignore_not_found,
};

/// The most fields of one object in a sentence. JSON has all.
const MAX_FIELDS: usize = 10;

/// What the plan reports about the write of one object.
#[derive(Default)]
pub(super) struct Findings {
    /// Names the fields that do not follow the edit.
    pub(super) warning: Option<String>,
    /// What the dry runs cannot know, and why.
    pub(super) unknown: Option<String>,
    /// Whether the dry runs keep a field that the edit drops, so that they cannot show whether it is immutable.
    pub(super) hides_a_removal: bool,
    /// Manager and path of each value of others that changes or goes.
    overwritten: BTreeSet<(String, String)>,
    /// The same, if the object is created again.
    lost_in_recreation: BTreeSet<(String, String)>,
}

impl Findings {
    /// Nothing of others stays in an object that is recreated.
    pub(super) fn note_recreation(&mut self) {
        self.warning = None;
        self.overwritten = std::mem::take(&mut self.lost_in_recreation);
    }
}

/// The object that is written.
pub(super) struct Target<'a> {
    pub(super) client: &'a Client,
    pub(super) api: Api<DynamicObject>,
    pub(super) resource: ApiResource,
    pub(super) object: &'a ObjectRef,
    pub(super) manifest: &'a Value,
}

impl Target<'_> {
    /// Returns the outcome of the write, and the response of the API server if that is an error.
    pub(super) async fn dry_run(
        &self,
        mut write: Write<'_>,
        findings: &mut Findings,
    ) -> (Outcome, Option<Box<Status>>) {
        let name = &self.object.identity.name;
        let action = write.action();

        let mut live = Value::Null;
        if action == Action::Update {
            match ignore_not_found(with_managers(self.client, &self.api, name).await) {
                Ok(stored) => live = json!(stored),
                Err(error) => {
                    let is_forbidden =
                        matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == 403);
                    let cause = if is_forbidden { "you may not read it".to_owned() } else { sentence(error.as_ref()) };
                    findings.unknown = Some(format!("what others have set in it is not checked: {cause}"));
                }
            }
            findings.lost_in_recreation = Write::overwritten(&live, self.manifest);
        }

        let Answer { outcome, error } = write.send(&mut DryRun { target: self, action, live, findings }).await;
        (outcome, error)
    }
}

/// The dry runs of one write.
struct DryRun<'a> {
    target: &'a Target<'a>,
    action: Action,
    /// Null if the object is created, or cannot be read.
    live: Value,
    findings: &'a mut Findings,
}

impl DryRun<'_> {
    async fn send(&self, (params, patch): Request) -> kube::Result<DynamicObject> {
        let name = &self.target.object.identity.name;
        self.target.api.patch(name, &PatchParams { dry_run: true, ..params }, &patch).await
    }

    fn outcome_of(&self, error: &kube::Error) -> Outcome {
        outcome(error, self.action, self.target.object, &self.target.resource)
    }
}

impl Server for DryRun<'_> {
    async fn read(&mut self) -> Result<Option<Value>, Outcome> {
        Ok(self.findings.unknown.is_none().then(|| self.live.clone()))
    }

    async fn patch(&mut self, (params, patch): Request) -> Result<Option<ObjectMeta>, Outcome> {
        let Target { client, api, object, .. } = self.target;
        let is_dry_run = params.dry_run;
        let request =
            kube::core::Request::new(api.resource_url()).patch(&object.identity.name, &params.dry_run(), &patch);
        let patched = send_for_managers(client, request).await.map_err(|error| self.outcome_of(&error))?;
        Ok(is_dry_run.then_some(patched.metadata))
    }

    /// The patches before it were not stored, so further dry runs show what the apply would do after them.
    async fn apply(&mut self, write: &mut Write<'_>) -> Result<Answer, Outcome> {
        let mut answer = self.send(write.apply()).await;
        if let Err(kube::Error::Api(error)) = &mut answer
            && let Some(forced) = write.skip_ended_conflicts(error)
        {
            answer = self.send(forced).await;
        }
        if let Some(whole_edit) = write.whole_edit(&self.live, status_of(&answer)) {
            let whole_answer = self.send(whole_edit).await;
            let is_judged = whole_answer.is_ok() || status_of(&whole_answer).is_some_and(|status| status.code < 500);
            self.findings.hides_a_removal = !is_judged && write.hides_a_removal();
            if is_judged {
                answer = whole_answer;
            }
        }

        if let (Ok(_), Some(conflict)) = (&answer, write.hidden_conflict()) {
            return Err(Outcome::Refused(conflict));
        }

        let outcome = match &answer {
            Ok(result) => {
                self.findings.warning = write.warning();
                self.findings.overwritten = Write::overwritten(&self.live, &json!(result));
                let uid = result.uid().unwrap_or_default();
                Outcome::Applied { uid, fields: String::new(), extended: false, left_out: Vec::new() }
            }
            Err(error) => self.outcome_of(error),
        };
        Ok(Answer { outcome, error: status_of(&answer).cloned().map(Box::new) })
    }
}

pub(crate) fn outcome(error: &kube::Error, action: Action, object: &ObjectRef, resource: &ApiResource) -> Outcome {
    match error {
        kube::Error::Api(status) => {
            ApiError::of(status, &Asked { action, object: &object.identity, resource: &resource.plural })
                .outcome(action)
        }
        other => refused(other),
    }
}

pub(super) fn refused(error: &kube::Error) -> Outcome {
    Outcome::Refused(Refusal {
        reason: Reason::ApplyFailed,
        message: format!("the request failed: {}", sentence(error)),
    })
}

fn status_of(answer: &kube::Result<DynamicObject>) -> Option<&Status> {
    if let Err(kube::Error::Api(status)) = answer { Some(status) } else { None }
}

/// Joins the findings of each namespace and object. None of them changes an exit code.
pub(super) fn join<'a>(
    all: impl Iterator<Item = (&'a String, &'a ObjectIdentity, &'a Findings)>,
) -> (Vec<Overwritten>, Vec<Entry>) {
    let mut warnings = BTreeMap::<_, BTreeSet<&String>>::new();
    let mut unknown = BTreeMap::<_, BTreeSet<&String>>::new();
    let mut overwritten = BTreeMap::<_, BTreeSet<&String>>::new();
    for (namespace, object, findings) in all {
        for (words, found) in [(&findings.warning, &mut warnings), (&findings.unknown, &mut unknown)] {
            if let Some(words) = words {
                found.entry((object.readable(), words)).or_default().insert(namespace);
            }
        }
        for (manager, field) in &findings.overwritten {
            overwritten.entry((object.readable(), field, manager)).or_default().insert(namespace);
        }
    }

    let in_words =
        |((object, words), namespaces)| format!("{object} in {}: {words}", places(&Vec::from_iter(namespaces)));
    let mut entries: Vec<Entry> = notes(warnings.into_iter().map(in_words)).collect();
    entries.extend(unknown.into_iter().map(in_words).map(unchecked));

    let mut fields = Vec::new();
    for ((object, field, manager), namespaces) in overwritten {
        let namespaces = namespaces.into_iter().cloned().collect();
        fields.push(Overwritten { object, field: field.clone(), manager: manager.clone(), namespaces });
    }
    entries.extend(fields.chunk_by(|a, b| a.object == b.object).map(lost_values));
    (fields, entries)
}

/// The assumption for a write that the dry runs cannot judge.
pub(super) fn unchecked(words: String) -> Entry {
    Entry::assumed(&[FailOn::Blocked, FailOn::Removals], "the writes without a full dry run work", words)
}

fn lost_values(fields: &[Overwritten]) -> Entry {
    let describe = |Overwritten { field, manager, namespaces, .. }: &Overwritten| {
        format!("{field} of {manager:?} in {}", places(namespaces))
    };
    let lost = few(fields.iter().map(describe), MAX_FIELDS, "; ");
    let words = format!("{} loses what others have set: {lost}", fields[0].object);
    Entry::assumed(FailOn::value_variants(), "no team needs its overwritten values", words)
}
