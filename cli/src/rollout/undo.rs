//! `nsclass rollout undo` (class.md C74). It reads each class once, and changes it only while its spec is the one that was read.

mod commit;
mod guardrails;

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::api::{DynamicObject, PostParams};
use kube::{Client, ResourceExt};
use nsclass_shared::api::{ClassStatus, FullClassStatus, Revision};
use nsclass_shared::names::{RESTORED_ANNOTATION, SUSPEND_ANNOTATION, TAKEN_BACK_ANNOTATION, UNDO_ANNOTATION};
use nsclass_shared::rollout::promote_command;
use nsclass_shared::rollout::undo::{UndoMark, revision_to_restore};
use nsclass_shared::runtime::sentence;
use nsclass_shared::wanted::{Catalog, spec_of_revision};
use serde_json::Value;

use super::appliers::{Applied, UNDO_MANAGER, gitops_tool, hand_back, last_applied_after_undo};
use super::including::Known;
use super::revision::{Named, hash, is_finished, is_listed_as_taken_back, list_taken_back, title, was_taken_back};
use super::{Class, classes, object, revisions, specs};
use crate::cluster::with_managers;
use crate::conflict::write_while_unchanged;
use crate::escape::one_line;
use crate::managers::LAST_APPLIED;
use crate::output::{Output, Style};
use crate::pages::{self, ignore_not_found};

/// The classes that were read, by name. `None` for those that do not exist.
type Live = BTreeMap<String, Option<DynamicObject>>;

/// The revision that an undo has restored, if one edit has followed that undo. The history can lack that step: the rollout of the undo
/// may not have finished, or no controller has seen it.
fn restored_before_edit<'r>(class: &DynamicObject, all: &'r [ControllerRevision]) -> Option<&'r ControllerRevision> {
    let mut before = class.clone();
    before.metadata.generation = class.metadata.generation.map(|generation| generation - 1);
    UndoMark::of(&before)?;
    let restored = class.annotations().get(RESTORED_ANNOTATION)?;
    let is_restored = |stored: &&ControllerRevision| hash(stored).is_some_and(|hash| hash.to_string() == *restored);
    let (own, found) = (class.name_any(), all.iter().find(is_restored)?);
    // Edits of included classes do not raise the generation.
    let (wanted, last) = (specs(found), specs(all.last()?));
    let has_other_edits = wanted.iter().any(|(name, spec)| *name != own && last.get(name).is_some_and(|it| it != spec));
    (!has_other_edits && !has_spec(class, wanted.get(&own)?)).then_some(found)
}

/// The revision to restore.
async fn target<'r>(
    client: &Client,
    own: &str,
    named: Option<Named>,
    all: &'r [ControllerRevision],
    live: &mut Live,
) -> Result<&'r ControllerRevision> {
    let status = live[own].as_ref().and_then(ClassStatus::of).unwrap_or_default();
    let target = if let Some(named) = named {
        let found = named.find(all);
        found
            .with_context(|| format!("NamespaceClass {own} has no such revision; see nsclass rollout history {own}"))?
    } else {
        // An edit has no revision if it is not accepted, or not yet.
        let last = all.last().filter(|_| status.rollout.is_none()).map(specs).unwrap_or_default();
        read(client, last.keys(), live).await?;
        let is_stored = last.iter().all(|(name, spec)| live[name].as_ref().is_some_and(|it| has_spec(it, spec)));
        let stored: Vec<_> = all.iter().filter_map(|stored| Some((hash(stored)?, is_finished(stored)))).collect();
        let found = revision_to_restore(&stored, &status, is_stored).and_then(|hash| Named::Hash(hash).find(all));
        found.with_context(|| {
            format!(
                "NamespaceClass {own} has no earlier revision whose rollout has finished, so nothing was changed. \
                 Choose one from nsclass rollout history {own}, and pass it to --to-revision"
            )
        })?
    };
    let current = Known::with_includes(client, own).await.ok().map(|known| known.revision(own));
    if named.is_none() && was_taken_back(target, all, current) {
        let is_going = current.filter(|current| status.rollout.is_some() && status.revision == Some(*current));
        let finish = is_going.map(|current| {
            format!(" To finish the rollout that is going, run: {} --full", promote_command(own, current))
        });
        bail!(
            "revision {} of NamespaceClass {own} was taken back, so nothing was changed. To bring it back, add --to-revision {}.{}",
            title(target),
            target.revision,
            finish.unwrap_or_default()
        );
    }
    // An edit without a revision leaves no trace in the history, and neither does its undo.
    let is_restored = |now: &Revision| {
        live.values().flatten().any(|class| class.annotations().get(RESTORED_ANNOTATION) == Some(&now.to_string()))
    };
    if named.is_none() && current.as_ref().is_some_and(is_restored) && current != hash(target) {
        bail!(
            "the last edit of NamespaceClass {own} was undone already, so nothing was changed. To go further back, add --to-revision {}.",
            target.revision
        );
    }
    Ok(target)
}

pub(super) async fn run(
    client: &Client,
    class: &Class,
    named: Option<Named>,
    dry_run: bool,
    out: &mut Output,
) -> Result<ExitCode> {
    let Class { name: own, operator_namespace } = class;
    let all = revisions(client, operator_namespace, own).await?;
    let now = with_managers(client, &classes(client), own).await.with_context(|| format!("NamespaceClass {own}"))?;
    let (mut live, last) = (Live::from([(own.clone(), Some(now))]), all.last().map(specs).unwrap_or_default());
    ensure!(
        !all.is_empty(),
        "NamespaceClass {own} has no revisions in the namespace {operator_namespace}; if the operator runs elsewhere, pass --operator-namespace"
    );
    let resumed = live[own].as_ref().filter(|_| named.is_none()).and_then(|class| restored_before_edit(class, &all));
    let target = match resumed {
        Some(restored) => restored,
        None => target(client, own, named, &all, &mut live).await?,
    };
    let wanted = specs(target);
    read(client, wanted.keys(), &mut live).await?;
    // This is only for the advice and for one check, so the undo does not need the right to list classes.
    let others = pages::all(async |page| classes(client).list(&page).await).await.unwrap_or_else(|error| {
        let text = format!("the undo can also change other classes, which cannot be listed: {}", sentence(&*error));
        out.complain(Style::Warning, "warning", &text);
        Vec::new()
    });
    let before: Known = others.into_iter().chain(live.values().flatten().cloned()).collect();

    // The edits of a class that was no longer included were no edits of this class.
    let stays = |name: &String| named.is_none() && !last.contains_key(name) && live[name].is_some();
    let mut restored = BTreeMap::new();
    for (name, spec) in wanted.iter().filter(|(name, _)| !stays(name)) {
        let class = match &live[name] {
            Some(class) if has_spec(class, spec) => continue,
            Some(class) => with_spec(class, spec),
            None => serde_json::from_value(object(name, spec))?,
        };
        restored.insert(name.clone(), class);
    }
    let unchanged = before.all().into_iter().map(|class| DynamicObject::clone(&class));
    let after: Known = unchanged.chain(restored.values().cloned()).collect();
    if named.is_none() && resumed.is_none() {
        refuse_unwanted(client, operator_namespace, target, &before, &after).await?;
    }

    let is_to_commit = restored.values().any(|class| gitops_tool(class).is_some());
    if is_to_commit {
        out.reserve_for_manifests();
    }
    // During a rollout, namespaces can still have the revision that the earlier undo took back.
    let status = live[own].as_ref().and_then(ClassStatus::of).unwrap_or_default();
    let previous = status.rollout.as_ref().filter(|_| resumed.is_some()).map(|progress| progress.previous);
    let is_undone = |stored: &&ControllerRevision| {
        stored.revision > target.revision || (previous.is_some() && hash(stored) == previous)
    };
    let undo = Undo {
        own,
        target,
        classes: &before,
        undone: all.iter().rev().filter(is_undone).map(specs).collect(),
        taken_back: list_taken_back(target, &all),
        is_redo: resumed.is_none() && is_redo(target, &all, before.revision(own), &live),
        params: PostParams { dry_run, field_manager: Some(UNDO_MANAGER.to_owned()) },
    };
    let (mut manifests, mut paced) = (Vec::new(), BTreeSet::new());
    for (name, new) in &restored {
        let (what, spec) = (|| format!("NamespaceClass {name}"), &new.data["spec"]);
        let Some(class) = &live[name] else {
            classes(client).create(&undo.params, new).await.with_context(what)?;
            out.line(format!("NamespaceClass {name} created again{}", mark(&undo.params)))?;
            continue;
        };
        if let Some(applied) = Applied::of(class) {
            out.line(commit::advice(applied.tool.name, class, spec))?;
            manifests.push(commit::manifest_for_git(class, &applied, spec));
            paced.insert(name.clone());
        } else if !undo.restore(client, class, spec, out).await.with_context(what)? {
            paced.insert(name.clone());
        }
    }

    for name in wanted.keys().filter(|name| stays(name)) {
        out.line(format!("NamespaceClass {name} stays as it is, because it was no longer included"))?;
    }
    let is_skipped = |stored: &&ControllerRevision| {
        named.is_none()
            && stored.revision > target.revision
            && !is_finished(stored)
            && hash(stored) != Some(before.revision(own))
    };
    for skipped in all.iter().filter(is_skipped) {
        out.line(format!("Revision {} is skipped, because its rollout did not finish", title(skipped)))?;
    }
    let unchanged =
        if restored.is_empty() { "; it has that already, so nothing was changed" } else { mark(&undo.params) };
    out.line(format!("NamespaceClass {own}: revision {}{unchanged}", title(target)))?;
    // During a rollout, namespaces can have each of the edits that are taken back.
    let had = undo.undone.iter().take(if status.rollout.is_some() { usize::MAX } else { 1 });
    let had: Vec<_> = had.cloned().chain([before.specs(own)]).collect();
    if !restored.is_empty() {
        for line in guardrails::describe(own, &had, &after.specs(own)) {
            out.line(one_line(&line))?;
        }
    }
    let when = if is_to_commit { " once the commit is applied" } else { "" };
    advise(&after, &wanted, &restored.into_keys().collect(), &paced, when, out)?;
    if is_to_commit {
        out.manifests(&manifests)?;
    }
    Ok(ExitCode::from(u8::from(is_to_commit)))
}

/// Whether the target did not finish its rollout, or was taken back.
fn is_redo(target: &ControllerRevision, all: &[ControllerRevision], current: Revision, live: &Live) -> bool {
    !is_finished(target)
        || was_taken_back(target, all, Some(current))
        || live.values().flatten().any(|class| is_listed_as_taken_back(target, class))
}

/// No class that the undo concerns may get a revision that is unfinished or was taken back. The history of one class does not tell:
/// without `rollout`, each of its revisions counts as finished, also if a class that includes it has stopped that edit at its canaries.
async fn refuse_unwanted(
    client: &Client,
    operator_namespace: &str,
    target: &ControllerRevision,
    before: &Known,
    after: &Known,
) -> Result<()> {
    for name in after.all().iter().map(|class| class.name_any()) {
        let revision = after.revision(&name);
        if revision == before.revision(&name) {
            continue;
        }
        let stored = revisions(client, operator_namespace, &name).await?;
        let Some(next) = Named::Hash(revision).find(&stored) else { continue };
        ensure!(
            is_finished(next),
            "NamespaceClass {name} would get revision {}, whose rollout did not finish, so nothing was changed. \
             Run nsclass rollout undo {name}, or add --to-revision {} to restore it anyway.",
            title(next),
            target.revision
        );
        let mut parts = after.included_in(&name).into_iter().filter_map(|part| before.get(&part));
        ensure!(
            !parts.any(|part| is_listed_as_taken_back(next, &part)),
            "NamespaceClass {name} would get revision {}, which was taken back, so nothing was changed. \
             To bring it back, add --to-revision {}.",
            title(next),
            target.revision
        );
    }
    Ok(())
}

/// Says what holds the undo up in each class that it concerns, and how to go on. The removals of the `paced` classes keep their pace.
fn advise(
    after: &Known,
    wanted: &BTreeMap<String, Value>,
    changed: &BTreeSet<String>,
    paced: &BTreeSet<String>,
    when: &str,
    out: &mut Output,
) -> Result<()> {
    for class in after.all() {
        let name = class.name_any();
        if wanted.contains_key(&name)
            && class.annotations().get(SUSPEND_ANNOTATION).is_some_and(|value| value == "true")
        {
            out.line(format!("NamespaceClass {name} is suspended, so the undo waits for nsclass resume {name}"))?;
        }
        let (parts, status) = (after.included_in(&name), FullClassStatus::of(&class).unwrap_or_default());
        if parts.is_disjoint(changed) || (status.namespaces.total == 0 && status.out_of_scope.is_none()) {
            continue;
        }
        if goes_in_steps(&class, &status, after.revision(&name)) {
            if class.data["spec"]["rollout"]["paused"] == true {
                out.line(format!("The rollout of {name} is paused. To go on, run nsclass rollout resume {name}"))?;
            }
            out.line(format!("The undo reaches the namespaces of {name} in steps. To skip these{when}, run:"))?;
            out.line(format!("  {} --full", promote_command(&name, after.revision(&name))))?;
        }
        if !parts.is_disjoint(paced) {
            out.line(format!("Large removals in the namespaces of {name} keep their pace. To lift it{when}, run:"))?;
            out.line(format!("  nsclass allow-removals {name} --for 1h"))?;
        }
    }
    Ok(())
}

fn mark(params: &PostParams) -> &'static str {
    if params.dry_run { " (dry run)" } else { "" }
}

/// Only the revision that last reached all namespaces comes back at once.
fn goes_in_steps(class: &DynamicObject, status: &ClassStatus, revision: Revision) -> bool {
    let completed = status.rollout.as_ref().map(|progress| progress.previous).or(status.revision);
    class.data["spec"].get("rollout").is_some() && completed != Some(revision)
}

/// Adds the classes that were not read yet.
async fn read(client: &Client, names: impl Iterator<Item = &String>, live: &mut Live) -> Result<()> {
    for name in names {
        if !live.contains_key(name) {
            live.insert(name.clone(), ignore_not_found(with_managers(client, &classes(client), name).await)?);
        }
    }
    Ok(())
}

fn has_spec(class: &DynamicObject, spec: &Value) -> bool {
    spec_of_revision(&class.data["spec"]) == spec_of_revision(spec)
}

/// The class with the spec of a revision. It keeps the fields that are in no revision.
fn with_spec(class: &DynamicObject, spec: &Value) -> DynamicObject {
    let mut restored = class.clone();
    restored.data["spec"] = spec.clone();
    for field in Revision::OTHER_FIELDS {
        if let Some(value) = class.data["spec"].get(field) {
            restored.data["spec"][field] = value.clone();
        }
    }
    restored
}

/// The writes of one undo.
struct Undo<'a> {
    /// The class that the user has named.
    own: &'a str,
    target: &'a ControllerRevision,
    /// The classes before the undo, as far as the user may read them.
    classes: &'a Known,
    /// The specs of the revisions after the target, the latest first.
    undone: Vec<BTreeMap<String, Value>>,
    /// The value of `nsclass.io/taken-back`.
    taken_back: String,
    /// Whether the target was taken back or did not finish. It may be the very mistake that the pace protects from.
    is_redo: bool,
    params: PostParams,
}

impl Undo<'_> {
    /// Gives a class this spec. Returns whether that lifts the pace of removals.
    async fn restore(&self, client: &Client, class: &DynamicObject, spec: &Value, out: &mut Output) -> Result<bool> {
        let name = class.name_any();
        let why_paced = if self.is_redo {
            Some(format!("revision {} was taken back or did not finish", title(self.target)))
        } else if self.may_have_adopted(class) {
            Some(
                "the edit may have adopted objects or labels that existed before it. The undo deletes those too"
                    .to_owned(),
            )
        } else {
            match self.replace(client, class, spec, true).await {
                Err(kube::Error::Api(status)) if status.code == 403 => {
                    Some(format!("you lack a right for that: {}", status.message))
                }
                written => written.map(|()| None)?,
            }
        };
        if why_paced.is_some() {
            self.replace(client, class, spec, false).await?;
        }
        out.line(format!("NamespaceClass {name} restored{}", mark(&self.params)))?;
        let mut notes: Vec<_> =
            why_paced.iter().map(|why| format!("the undo does not lift the pace of removals, because {why}")).collect();
        notes.extend(hand_back(client, class, self.params.dry_run).await);
        if name != self.own {
            let includes = |class: &DynamicObject| {
                let includes = class.data["spec"]["includes"].as_array();
                includes.is_some_and(|all| all.iter().any(|it| *it == name)) && class.name_any() != self.own
            };
            let others = self.classes.all().into_iter().filter(|class| includes(class));
            let others: Vec<String> = others.map(|class| class.name_any()).collect();
            notes.extend((!others.is_empty()).then(|| format!("it is also included by {}", others.join(", "))));
        }
        for note in notes {
            out.line(format!("{}: {}", out.paint(Style::Warning, "Note"), one_line(&note)))?;
        }
        Ok(why_paced.is_none())
    }

    /// Whether the class adopts, or a class that only the undone edit includes.
    fn may_have_adopted(&self, class: &DynamicObject) -> bool {
        let stays = specs(self.target);
        let dropped = self.undone.iter().flatten().filter(|(name, _)| !stays.contains_key(*name)).map(|(_, spec)| spec);
        dropped.chain([&class.data["spec"]]).any(|spec| spec["adoption"] == "Adopt")
    }

    async fn replace(
        &self,
        client: &Client,
        class: &DynamicObject,
        spec: &Value,
        lifts_pace: bool,
    ) -> kube::Result<()> {
        let (api, name) = (classes(client), class.name_any());
        let hash_of = |spec: &Value| Revision::of_spec(&spec_of_revision(spec));
        let replace = async |mut class: DynamicObject| {
            let undone =
                [&class.data["spec"]].into_iter().chain(self.undone.iter().filter_map(|specs| specs.get(&name)));
            let mark = lifts_pace.then(|| UndoMark::new(&class, undone.map(hash_of), hash_of(spec)));
            let record = last_applied_after_undo(&class, spec);
            (class.data["spec"], class.metadata.managed_fields) = (spec.clone(), None);
            let annotations = class.annotations_mut();
            annotations.extend(hash(self.target).map(|hash| (RESTORED_ANNOTATION.to_owned(), hash.to_string())));
            annotations.insert(TAKEN_BACK_ANNOTATION.to_owned(), self.taken_back.clone());
            annotations.extend(record.map(|record| (LAST_APPLIED.to_owned(), record)));
            annotations.extend(mark.map(|mark| (UNDO_ANNOTATION.to_owned(), mark.to_string())));
            api.replace(&name, &self.params, &class).await.map(drop)
        };
        let basis = |class: &DynamicObject| (class.data["spec"].clone(), gitops_tool(class));
        write_while_unchanged(class.clone(), async || with_managers(client, &api, &name).await, basis, replace).await
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c74_a_class_with_integers_has_the_revision_in_which_they_are_quoted() {
        let spec = |cpu: Value| json!({ "values": { "cpu": cpu }, "inputs": { "cpu": { "default": cpu } } });
        let class = serde_json::from_value(object("team", &spec(json!(8)))).unwrap();
        assert!(has_spec(&class, &spec(json!("8"))) && !has_spec(&class, &spec(json!("9"))));
    }
}
