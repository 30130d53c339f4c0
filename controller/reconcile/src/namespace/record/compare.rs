//! Compares the fields that a class defines with their records and with their hosts: the namespace and its
//! `ServiceAccount` `default`.

use std::collections::BTreeMap;

use nsclass_shared::{
    api::{Adoption, Drift, FieldEntry, FieldId, Host},
    class::parse::ItemSettings,
    identity::ObjectIdentity,
    names::FIELD_MANAGER,
    reason::Reason,
};

use super::{locks, pod_security};
use crate::{
    inventory::field::FieldRecord,
    live::{host, object::LiveObject},
    namespace::input::{intent::Intent, observed::Observed},
    object::Refusal,
};

/// Each object that was read: as it is, absent, or why that is unknown.
pub(crate) type ReadResults = BTreeMap<ObjectIdentity, Result<Option<LiveObject>, Refusal>>;

/// The hosts of fields in one pass.
#[derive(Debug, Default)]
pub(crate) struct Hosts {
    /// Those that were read. Only these can be written.
    pub(crate) live: BTreeMap<Host, LiveObject>,
    /// Why fields are not as the class says.
    pub(crate) problems: Vec<(Host, Refusal)>,
}

/// A field of a class.
struct WantedField {
    entry: FieldEntry,
    adopts: bool,
    drift: Drift,
}

/// Whether a host must be read. The watch of namespaces has their labels, so labels that are right need no request.
pub(crate) fn must_read(host: Host, observed: &Observed, intent: &Intent) -> bool {
    if !observed.allows_writes(intent) {
        return false;
    }
    let Some(namespace) = intent.namespace() else { return false };

    let wanted = wanted(host, observed, intent);
    let entries = observed.status().map_or(&[][..], |status| &status.fields);
    let recorded: Vec<&FieldEntry> = entries.iter().filter(|entry| entry.id.kind == host).collect();
    // Only a namespace with our hash can be checked from the cache. Any other host is read if it has or gets fields.
    let (Host::Namespace, Some(applied)) = (host, &namespace.metadata) else {
        return !(wanted.is_empty() && recorded.is_empty());
    };

    let is_right = |(field, entry): (&WantedField, &&FieldEntry)| {
        field.entry == FieldEntry { found: false, earlier: BTreeMap::new(), ..FieldEntry::clone(entry) }
            && entry.id.field == "labels"
            && applied.labels.get(&entry.id.key) == Some(&entry.value)
    };
    wanted.len() != recorded.len()
        || !wanted.iter().zip(&recorded).all(is_right)
        || applied.hash != locks::hash(recorded)
}

/// Records the fields of the class, and marks those that must be set and those that are stale.
pub(super) fn with_hosts(
    records: &mut Vec<FieldRecord>,
    observed: &Observed,
    intent: &Intent,
    found: &ReadResults,
) -> Hosts {
    let mut hosts = Hosts::default();
    for host in Host::ALL {
        if found.is_empty() || !must_read(host, observed, intent) {
            continue;
        }

        let wanted = wanted(host, observed, intent);
        match found.get(&host.identity(&observed.name)) {
            Some(Ok(Some(live))) => {
                if host == Host::Namespace {
                    let wanted: Vec<&FieldEntry> = wanted.iter().map(|field| &field.entry).collect();
                    let recovered = locks::recover(&live.whole, records, &wanted);
                    records.extend(recovered.iter().map(|entry| FieldRecord::read(entry, &observed.name)));
                    locks::recover_values(&live.whole, records);
                }

                let is_stale = |id: &FieldId| id.kind == host && !wanted.iter().any(|field| field.entry.id == *id);
                for record in records.iter_mut().filter(|record| is_stale(&record.id)) {
                    mark_stale(record, live);
                }

                let may_begin_level = host == Host::Namespace && pod_security::is_unset(records, &live.whole);
                for field in &wanted {
                    let problem = compare(records, field, live, &observed.name);
                    if let Some(problem) = problem {
                        hosts.problems.push((host, problem));
                    }
                }
                if may_begin_level {
                    pod_security::note_earlier_labels(records, &live.whole);
                }
                hosts.live.insert(host, live.clone());
            }
            Some(Err(refusal)) => hosts.problems.push((host, refusal.clone())),
            Some(Ok(None)) | None => {
                records.retain(|record| record.id.kind != host);
                let absent = Refusal { reason: Reason::Applying, message: "Kubernetes has not created it yet".into() };
                if !wanted.is_empty() {
                    hosts.problems.push((host, absent));
                }
            }
        }
    }

    records.sort_by(|a, b| a.id.cmp(&b.id));
    hosts
}

fn mark_stale(record: &mut FieldRecord, live: &LiveObject) {
    record.lifecycle.is_stale = true;
    match host::value(&live.whole, &record.id) {
        // The pending write may or may not have happened. In both cases the live value counts as ours.
        Some(value) if record.is_pending => {
            record.value = value;
            record.is_pending = false;
        }
        // A key is locked for as long as it is recorded.
        None if record.id.kind == Host::Namespace => record.must_be_set = true,
        _ => {}
    }
}

/// Replaces the record of a field of the class. Returns why the field cannot get its value.
fn compare(
    records: &mut Vec<FieldRecord>,
    wanted: &WantedField,
    live: &LiveObject,
    namespace: &str,
) -> Option<Refusal> {
    let id = &wanted.entry.id;
    let mut record = FieldRecord::read(&wanted.entry, namespace);
    let position = records.iter().position(|record| record.id == *id);
    let before = position.map(|index| records.swap_remove(index));
    let live_value = host::value(&live.whole, id);
    let may_replace = |value: &str| wanted.adopts || pod_security::tightens(&record, value, records);
    let is_taken = live_value.as_deref().is_some_and(|value| !may_replace(value));
    if let Some(before) = &before {
        record.earlier.clone_from(&before.earlier);
    }

    let mut problem = None;
    match before {
        _ if live_value.as_ref() == Some(&record.value) => {
            record.was_found = !wanted.adopts && before.is_none_or(|before| before.was_found);
        }
        None if is_taken => return Some(conflict(live, id)),
        // The class is as it was, so another client changed the field.
        Some(before) if !before.is_pending && before.value == record.value => match (id.kind, wanted.drift) {
            // Only trusted users can do that, and two controllers could undo each other's changes forever.
            (Host::Namespace, _) if live_value.is_some() => problem = Some(conflict(live, id)),
            (Host::Namespace, _) | (_, Drift::Repair) => record.must_be_set = true,
            (_, Drift::Report) => {
                let message =
                    format!("{} was changed; not repaired, because the class has drift: Report", host::path(id));
                problem = Some(Refusal { reason: Reason::Drifted, message });
            }
            (_, Drift::Ignore) => {}
        },
        _ => {
            record.is_pending = true;
            record.must_be_set = true;
        }
    }

    records.push(record);
    problem
}

fn conflict(live: &LiveObject, id: &FieldId) -> Refusal {
    let owners = host::owners(live, id);
    let owner = match owners.iter().find(|owner| **owner != FIELD_MANAGER) {
        Some(owner) => format!("{owner:?}"),
        None if owners.is_empty() => "another client".to_owned(),
        // If only we own it, admission has changed one of our writes.
        None => "an admission webhook or policy".to_owned(),
    };
    Refusal { reason: Reason::ApplyConflict, message: format!("{owner} owns {}", host::path(id)) }
}

/// The fields that the class defines on a host. There are none unless the class is applied.
fn wanted(host: Host, observed: &Observed, intent: &Intent) -> Vec<WantedField> {
    let Intent::Converge(goal) = intent else { return Vec::new() };
    let rendering = &goal.rendering;

    let (fields, from, settings) = match (host, &rendering.account) {
        (Host::Namespace, _) if !rendering.namespace_metadata.is_empty() => {
            let settings = ItemSettings { adoption: goal.facts.adoption, ..ItemSettings::default() };
            (host::fields(host, &rendering.namespace_metadata.manifest(&observed.name)), None, settings)
        }
        (Host::ServiceAccount, Some(account)) => {
            let mut settings = account.settings;
            // If a stored inventory has the whole account, its fields are ours.
            let inventory = observed.status().map_or(&[][..], |status| &status.inventory);
            if inventory.iter().any(|entry| entry.is_default_account() && entry.has_uid()) {
                settings.adoption = Adoption::Adopt;
            }
            (host::fields(host, &account.manifest), rendering.included.get(&account.identity), settings)
        }
        _ => return Vec::new(),
    };

    let field = |(id, value)| {
        let (from, settings) = match rendering.included_keys.get(&id) {
            Some((included_class, included_settings)) => (Some(included_class), *included_settings),
            None => (from, settings),
        };
        let from = from.cloned().unwrap_or_default();
        let on_delete = settings.on_delete;
        let entry = FieldEntry { on_delete, from, ..FieldEntry::new(id, value) };
        WantedField { entry, adopts: settings.adoption == Adoption::Adopt, drift: settings.drift }
    };
    // An item with a wrong field is reported when it is rendered, and is not in the rendering.
    fields.unwrap_or_default().into_iter().map(field).collect()
}
