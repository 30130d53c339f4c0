//! Sets fields on objects that are not ours, and takes them back (class.md C56, C59).
//!
//! Fields are recorded in the binding before they are set, like objects. The record says which are ours, not `managedFields`:
//! tenants can become co-owners there, and a restore changes the owner.

mod locks;
mod wanted;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::look::Found;
use super::{Failure, Intent, LiveObject, Observed, Outcome, Refusal, Step, admission_changed, host};
use crate::api::{Drift, FieldEntry, FieldId, Host, OnDelete};
use crate::names::{FIELD_MANAGER, POD_SECURITY_LABEL};
use crate::reason::Reason;
pub(super) use wanted::must_read;
use wanted::{WantedField, wanted};

/// The fields in one pass.
#[derive(Clone, Debug, Default)]
pub(super) struct HostFields {
    /// The record to write next.
    pub(super) entries: Vec<FieldEntry>,
    /// Recorded fields that the class does not define, on hosts that were read.
    pub(super) stale: BTreeSet<FieldId>,
    /// Fields that leave the record, and whether they are removed or stay on their object.
    pub(super) leaving: BTreeMap<FieldId, OnDelete>,
    pub(super) failures: Vec<Failure>,
    /// Whether a key of the namespace is not as the class says.
    pub(super) lacks_metadata: bool,
    to_set: BTreeSet<FieldId>,
    /// The hosts that were read and are not written yet.
    hosts: BTreeMap<Host, LiveObject>,
    /// The labels for Pod Security and their namespace, while their removal waits for that of grants.
    postponed: Option<(Vec<FieldId>, LiveObject)>,
}

/// Whether a field is the Pod Security level or its version. An old version weakens the level.
pub(super) fn enforces(id: &FieldId) -> bool {
    id.kind == Host::Namespace && id.field == "labels" && id.key.starts_with(POD_SECURITY_LABEL)
}

impl HostFields {
    /// Compares the class, the record and the hosts that were read.
    pub(super) fn plan(observed: &Observed, intent: &Intent, found: &Found) -> Self {
        let mut plan = Self {
            entries: observed.status().map(|status| status.fields.clone()).unwrap_or_default(),
            ..Self::default()
        };
        for host in Host::ALL.into_iter().filter(|host| !found.is_empty() && must_read(*host, observed, intent)) {
            let wanted = wanted(host, observed, intent);
            match found.get(&host.identity(&observed.name)) {
                Some(Ok(Some(live))) => plan.compare_host(host, live, wanted),
                Some(Err(refusal)) => plan.fail(host, refusal.reason, &refusal.message),
                Some(Ok(None)) | None => {
                    plan.entries.retain(|entry| entry.id.kind != host);
                    if !wanted.is_empty() {
                        plan.fail(host, Reason::Applying, "Kubernetes has not created it yet");
                    }
                }
            }
        }
        plan.entries.sort_by(|a, b| a.id.cmp(&b.id));
        plan
    }

    fn compare_host(&mut self, host: Host, live: &LiveObject, wanted: Vec<WantedField>) {
        if host == Host::Namespace {
            let wanted: Vec<&FieldEntry> = wanted.iter().map(|field| &field.entry).collect();
            self.entries.extend(locks::recover(&live.whole, &self.entries, &wanted));
        }
        let recorded = self.entries.iter_mut().filter(|entry| entry.id.kind == host);
        for entry in recorded.filter(|entry| !wanted.iter().any(|field| field.entry.id == entry.id)) {
            self.stale.insert(entry.id.clone());
            match host::value(&live.whole, &entry.id) {
                // It is the value of this revision or of the one before.
                Some(value) if entry.pending => (entry.value, entry.pending) = (value, false),
                // A key is locked for as long as it is recorded.
                None if host == Host::Namespace => drop(self.to_set.insert(entry.id.clone())),
                _ => {}
            }
        }
        for field in wanted {
            self.compare(live, field);
        }
        self.hosts.insert(host, live.clone());
    }

    fn compare(&mut self, live: &LiveObject, WantedField { mut entry, adopts, drift }: WantedField) {
        let (id, host) = (entry.id.clone(), entry.id.kind);
        let recorded = self.entries.iter().position(|it| it.id == id).map(|at| self.entries.swap_remove(at));
        let value = host::value(&live.whole, &id);
        let conflict = || {
            let owners = host::owners(live, &id);
            let owner = match owners.iter().find(|owner| **owner != FIELD_MANAGER) {
                Some(owner) => format!("{owner:?}"),
                None if owners.is_empty() => "another client".to_owned(),
                // If only we own it, admission has changed one of our writes.
                None => "an admission webhook or policy".to_owned(),
            };
            format!("{owner} owns {}", host::path(&id))
        };
        match recorded {
            _ if value.as_ref() == Some(&entry.value) => entry.found = !adopts && recorded.is_none_or(|it| it.found),
            None if value.is_some() && !adopts => return self.fail(host, Reason::ApplyConflict, &conflict()),
            // The class is as it was, so another client changed the field.
            Some(recorded) if !recorded.pending && recorded.value == entry.value => match (host, drift) {
                // Only trusted users can do that, and two controllers could undo each other's changes forever.
                (Host::Namespace, _) if value.is_some() => self.fail(host, Reason::ApplyConflict, &conflict()),
                (Host::Namespace, _) | (_, Drift::Repair) => drop(self.to_set.insert(id)),
                (_, Drift::Report) => {
                    let what =
                        format!("{} was changed; not repaired, because the class has drift: Report", host::path(&id));
                    self.fail(host, Reason::Drifted, &what);
                }
                (_, Drift::Ignore) => {}
            },
            _ => {
                entry.pending = true;
                self.to_set.insert(id);
            }
        }
        self.entries.push(entry);
    }

    /// The fields that would be removed from their objects.
    pub(super) fn removed(&self) -> impl Iterator<Item = &FieldEntry> {
        self.entries.iter().filter(|entry| !entry.found && self.leaving.get(&entry.id) == Some(&OnDelete::Delete))
    }

    /// Whether a field was removed.
    pub(super) fn has_removed(&self) -> bool {
        self.leaving.iter().any(|(id, rule)| *rule == OnDelete::Delete && !self.entries.iter().any(|it| it.id == *id))
    }

    /// Keeps the Pod Security level until [`Self::resume`].
    pub(super) fn postpone_guardrail(&mut self) {
        let ids: Vec<FieldId> = self.removed().map(|entry| &entry.id).filter(|id| enforces(id)).cloned().collect();
        self.leaving.retain(|id, _| !ids.contains(id));
        self.postponed = self.hosts.get(&Host::Namespace).filter(|_| !ids.is_empty()).map(|live| (ids, live.clone()));
    }

    /// Keeps it for the whole pass.
    pub(super) fn keep_guardrail(&mut self) {
        self.postponed = None;
    }

    /// Whether there is another write, which removes it.
    pub(super) fn resume(&mut self) -> bool {
        let Some((ids, live)) = self.postponed.take() else { return false };
        self.to_set.clear();
        self.leaving.extend(ids.into_iter().map(|id| (id, OnDelete::Delete)));
        self.hosts.insert(Host::Namespace, live);
        true
    }

    /// The next write. Each host gets at most one, apart from that after [`Self::resume`].
    pub(super) fn step(&mut self, namespace: &str) -> Option<Step> {
        loop {
            let (&host, live) = self.hosts.first_key_value()?;
            let patch = self.patch(host, &live.whole);
            if !patch.is_null() {
                return Some(Step::patch(host::object(host, namespace), &live.uid, patch));
            }
            self.record(Outcome::Done);
        }
    }

    fn patch(&self, host: Host, live: &Value) -> Value {
        let mut patch = Value::Null;
        let staying: Vec<&FieldEntry> =
            self.entries.iter().filter(|it| it.id.kind == host && !self.leaving.contains_key(&it.id)).collect();
        for entry in staying.iter().filter(|entry| self.to_set.contains(&entry.id)) {
            host::set(&mut patch, live, &entry.id, Some(&entry.value));
        }
        // A value that another client has set since is not ours to remove.
        let is_ours = |entry: &&FieldEntry| host::value(live, &entry.id).as_ref() == Some(&entry.value);
        for entry in self.removed().filter(|entry| entry.id.kind == host).filter(is_ours) {
            host::set(&mut patch, live, &entry.id, None);
        }
        if host == Host::Namespace {
            locks::set(&mut patch, live, &staying);
        }
        patch
    }

    /// Records the outcome of [`Self::step`]. No outcome ends the pass, or a tenant could stop it by changing the account
    /// again and again. The outcome can have the object as it was stored.
    pub(super) fn record(&mut self, outcome: Outcome) {
        let Some((host, _)) = self.hosts.pop_first() else { return };
        if let Some((ids, live)) = self.postponed.take_if(|_| host == Host::Namespace) {
            self.postponed = match &outcome {
                Outcome::Read(Some(stored)) => Some((ids, LiveObject::clone(stored))),
                Outcome::Done | Outcome::Applied { .. } => Some((ids, live)),
                _ => None,
            };
        }
        let stored = match outcome {
            Outcome::Read(Some(stored)) => Some(stored.whole),
            Outcome::Done | Outcome::Applied { .. } => None,
            Outcome::Refused(Refusal { reason, message }) => return self.fail(host, reason, &message),
            _ => return self.fail(host, Reason::Applying, "another client changed it at the same time"),
        };
        self.entries.retain(|entry| entry.id.kind != host || !self.leaving.contains_key(&entry.id));
        let mut altered = Vec::new();
        for entry in self.entries.iter_mut().filter(|it| it.id.kind == host && self.to_set.contains(&it.id)) {
            entry.pending = stored.as_ref().is_some_and(|it| host::value(it, &entry.id).as_ref() != Some(&entry.value));
            altered.extend(entry.pending.then(|| host::path(&entry.id)));
        }
        if let Some(Refusal { reason, message }) = admission_changed(altered) {
            self.fail(host, reason, &message);
        }
    }

    fn fail(&mut self, host: Host, reason: Reason, message: &str) {
        self.lacks_metadata |= host == Host::Namespace;
        self.failures.push(Failure { object: None, reason, message: format!("{}: {message}", host::readable(host)) });
    }
}
