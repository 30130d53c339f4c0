//! Sets and removes single fields, such as labels, on hosts.
//!
//! Each host gets one patch. Only the Pod Security level can need a second patch, because it is not lowered or removed
//! until the old grants are deleted.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::{
    api::{FieldEntry, FieldId, Host},
    reason::Reason,
    text::first_few,
};
use serde_json::Value;

use super::{Pass, Stop};
use crate::{
    inventory::{fate::Fate, field::FieldRecord, object::ObjectRecord},
    live::{altered::admission_changed, host},
    namespace::{
        pass::cluster::Cluster,
        record::{compare::Hosts, locks, pod_security, rules::Obstacles},
    },
    object::Refusal,
    request::{Outcome, Purpose, Step},
};

/// The fields that stay as they are for now, although the class has other values. Each has its live value, if any.
type KeptValues = BTreeMap<FieldId, Option<String>>;

/// Reports the fields that cannot be written. While a grant is yet to be deleted, the Pod Security level is not lowered or
/// removed.
pub(super) fn prepare<C>(pass: &mut Pass<'_, C>, hosts: &mut Hosts) {
    for (host, problem) in std::mem::take(&mut hosts.problems) {
        fail(pass, host, problem);
    }

    let access_remains = pass.records.objects.iter().any(ObjectRecord::is_grant_to_delete);
    pass.set_obstacles(Obstacles { access_remains, ..pass.obstacles.clone() });
}

/// Lowers or removes the Pod Security level if it was kept for grants that are gone now.
pub(super) async fn relax_pod_security(pass: &mut Pass<'_, impl Cluster>, hosts: &mut Hosts) -> Result<(), Stop> {
    let fields = &pass.records.fields;
    let is_unwritten = |field: &FieldRecord| field.id.kind == Host::Namespace && field.must_be_set;
    if fields.iter().any(is_unwritten) || leaving(fields, Host::Namespace).next().is_some() {
        write_host(pass, hosts, Host::Namespace).await?;
    }
    Ok(())
}

/// Writes the fields of one host, if the host was read. The host is taken out of `hosts` and put back only on success,
/// so that a failed write is not repeated in this pass.
pub(super) async fn write_host(pass: &mut Pass<'_, impl Cluster>, hosts: &mut Hosts, host: Host) -> Result<(), Stop> {
    let Some(mut live) = hosts.live.remove(&host) else { return Ok(()) };
    if leaving(&pass.records.fields, host).next().is_some() {
        // Check that the cache is up to date even if no patch follows: the next write of the binding releases the
        // field.
        pass.confirm().await?;
    }

    let kept = kept_values(pass, host, &live.whole);
    let patch = patch(&pass.records.fields, &kept, host, &live.whole);
    let outcome = if patch.is_null() {
        Outcome::Done
    } else {
        // A conflict does not end the pass, or a tenant could stop it by changing the account again and again.
        let object = host::object(host, &pass.situation.observed.name);
        let drift = drift(&pass.records.fields, host);
        let purpose = drift.as_deref().map_or(Purpose::Converge, Purpose::Repair);
        pass.send_even_if_outdated(purpose, Step::patch(object, &live.uid, patch)).await?
    };

    let stored = match outcome {
        Outcome::Read(Some(stored)) => Ok(Some(stored.whole)),
        Outcome::Done | Outcome::Applied { .. } => Ok(None),
        Outcome::Refused(refusal) => Err(refusal),
        _ => Err(Refusal { reason: Reason::Applying, message: "another client changed it at the same time".into() }),
    };
    match stored {
        Ok(stored) => {
            record_written(pass, &kept, host, stored.as_ref());
            live.whole = stored.unwrap_or(live.whole);
            hosts.live.insert(host, live);
        }
        Err(refusal) => fail(pass, host, refusal),
    }
    Ok(())
}

/// The labels of Pod Security that the class would weaken while an old grant is still in effect.
fn kept_values<C>(pass: &Pass<'_, C>, host: Host, live: &Value) -> KeptValues {
    if !pass.obstacles.access_remains {
        return KeptValues::new();
    }
    let stricter_value = |field: &FieldRecord| {
        let live_value = host::value(live, &field.id);
        field.weakens(live_value.as_deref()).then(|| (field.id.clone(), live_value))
    };
    pass.records
        .fields
        .iter()
        .filter(|field| field.id.kind == host && field.must_be_set)
        .filter_map(stricter_value)
        .collect()
}

/// Names the fields that another client has changed: they must be set, although they were set before.
fn drift(fields: &[FieldRecord], host: Host) -> Option<String> {
    let drifted = fields.iter().filter(|field| field.id.kind == host && field.must_be_set && !field.is_pending);
    let paths: BTreeSet<String> = drifted.map(|field| host::path_without_value(&field.id)).collect();
    (!paths.is_empty()).then(|| format!("a field of the class was changed or removed: {}", first_few(paths, ", ")))
}

/// The merge patch for a host whose current content is `live`, or null if there is nothing to change.
fn patch(fields: &[FieldRecord], kept: &KeptValues, host: Host, live: &Value) -> Value {
    let mut patch = Value::Null;
    let staying = fields.iter().filter(|field| field.id.kind == host && !field.lifecycle.fate().leaves());
    for field in staying.clone().filter(|field| field.must_be_set && !kept.contains_key(&field.id)) {
        host::set(&mut patch, live, &field.id, Some(&field.value));
        if field.removes_version {
            host::set(&mut patch, live, &pod_security::version_label(), None);
        }
    }

    let returning = pod_security::returning_labels(fields);
    for field in leaving(fields, host).filter(|field| field.lifecycle.fate() != Fate::Release) {
        // A value that another client has set since is not ours to remove.
        if host::value(live, &field.id).as_ref() == Some(&field.value) {
            host::set(&mut patch, live, &field.id, returning.get(&field.id).copied());
        }
    }

    if host == Host::Namespace {
        for (id, value) in &returning {
            if host::value(live, id).is_none() && staying.clone().all(|field| field.id != *id) {
                host::set(&mut patch, live, id, Some(value));
            }
        }

        // Annotations on the namespace list the keys that the class has locked.
        let entry = |field: &FieldRecord| {
            let value = kept.get(&field.id).cloned().unwrap_or_else(|| Some(field.value.clone()))?;
            Some(FieldEntry::new(field.id.clone(), value))
        };
        locks::set(&mut patch, live, &staying.filter_map(entry).collect::<Vec<_>>());
    }
    patch
}

/// Updates the records after a write. `stored` is the host as the API server returned it. A field that admission has
/// changed there stays pending, and is reported.
fn record_written<C>(pass: &mut Pass<'_, C>, kept: &KeptValues, host: Host, stored: Option<&Value>) {
    let fields = &mut pass.records.fields;
    if leaving(fields, host).any(|field| field.lifecycle.fate() != Fate::Release) {
        pass.progress.has_deleted = true;
    }
    fields.retain(|field| field.id.kind != host || !field.lifecycle.fate().leaves());

    let mut altered = Vec::new();
    let was_written = |field: &FieldRecord| field.id.kind == host && field.must_be_set && !kept.contains_key(&field.id);
    for field in fields.iter_mut().filter(|field| was_written(field)) {
        field.must_be_set = false;
        field.is_pending = stored.is_some_and(|stored| host::value(stored, &field.id).as_ref() != Some(&field.value));
        if field.is_pending {
            altered.push(host::path(&field.id));
        }
    }
    if let Some(refusal) = admission_changed(altered) {
        fail(pass, host, refusal);
    }
}

/// The fields of a host that this pass removes or releases. A released field keeps its value, and is no longer managed.
fn leaving(fields: &[FieldRecord], host: Host) -> impl Iterator<Item = &FieldRecord> {
    fields.iter().filter(move |field| field.id.kind == host && field.lifecycle.fate().leaves())
}

fn fail<C>(pass: &mut Pass<'_, C>, host: Host, Refusal { reason, message }: Refusal) {
    if host == Host::Namespace {
        // Any label or annotation of the namespace can be a guardrail.
        pass.guardrails.are_lacking = true;
    }
    pass.fail(None, reason, format!("{}: {message}", host::readable(host)));
}
