//! Sets and removes fields on their hosts: the namespace and its `ServiceAccount` `default`. Each host gets one patch.

use serde_json::Value;

use super::{Pass, Stop};
use crate::api::Host;
use crate::plan::live::host;
use crate::plan::record::compare::Hosts;
use crate::plan::record::field::FieldRecord;
use crate::plan::record::locks;
use crate::plan::record::object::ObjectRecord;
use crate::plan::record::rules::Obstacles;
use crate::plan::{Cluster, Fate, Outcome, Refusal, Step, admission_changed};
use crate::reason::Reason;

/// Writes all fields. While a grant is yet to be deleted, the Pod Security level stays.
pub(super) async fn write(pass: &mut Pass<'_, impl Cluster>, hosts: &mut Hosts) -> Result<(), Stop> {
    for (host, problem) in std::mem::take(&mut hosts.problems) {
        fail(pass, host, problem);
    }
    let access_remains = pass.records.objects.iter().any(ObjectRecord::is_grant_to_delete);
    pass.meet(Obstacles { access_remains, ..pass.obstacles.clone() });
    for host in Host::ALL {
        write_host(pass, hosts, host).await?;
    }
    Ok(())
}

/// Removes the Pod Security level if it has waited for grants, and these are gone now.
pub(super) async fn remove_pod_security(pass: &mut Pass<'_, impl Cluster>, hosts: &mut Hosts) -> Result<(), Stop> {
    if leaving(&pass.records.fields, Host::Namespace).next().is_some() {
        write_host(pass, hosts, Host::Namespace).await?;
    }
    Ok(())
}

/// Writes the fields of one host, if it was read. After a failure, it is not written again in this pass.
async fn write_host(pass: &mut Pass<'_, impl Cluster>, hosts: &mut Hosts, host: Host) -> Result<(), Stop> {
    let Some(mut live) = hosts.live.remove(&host) else { return Ok(()) };
    if leaving(&pass.records.fields, host).next().is_some() {
        // Also without a patch: the field is released when the binding is written.
        pass.confirm().await?;
    }
    let patch = patch(&pass.records.fields, host, &live.whole);
    let outcome = if patch.is_null() {
        Outcome::Done
    } else {
        // A conflict does not end the pass, or a tenant could stop it by changing the account again and again.
        let object = host::object(host, &pass.situation.observed.name);
        pass.send_even_if_outdated(Step::patch(object, &live.uid, patch)).await?
    };
    let stored = match outcome {
        Outcome::Read(Some(stored)) => Ok(Some(stored.whole)),
        Outcome::Done | Outcome::Applied { .. } => Ok(None),
        Outcome::Refused(refusal) => Err(refusal),
        _ => Err(Refusal { reason: Reason::Applying, message: "another client changed it at the same time".into() }),
    };
    match stored {
        Ok(stored) => {
            record_written(pass, host, stored.as_ref());
            live.whole = stored.unwrap_or(live.whole);
            hosts.live.insert(host, live);
        }
        Err(refusal) => fail(pass, host, refusal),
    }
    Ok(())
}

/// The merge patch for a host that is `live` now, or null if there is nothing to change.
fn patch(fields: &[FieldRecord], host: Host, live: &Value) -> Value {
    let mut patch = Value::Null;
    let staying = fields.iter().filter(|field| field.id.kind == host && !field.lifecycle.fate().leaves());
    for field in staying.clone().filter(|field| field.must_be_set) {
        host::set(&mut patch, live, &field.id, Some(&field.value));
    }
    for field in leaving(fields, host).filter(|field| field.lifecycle.fate() != Fate::Release) {
        // A value that another client has set since is not ours to remove.
        if host::value(live, &field.id).as_ref() == Some(&field.value) {
            host::set(&mut patch, live, &field.id, None);
        }
    }
    if host == Host::Namespace {
        locks::set(&mut patch, live, &staying.map(FieldRecord::write).collect::<Vec<_>>());
    }
    patch
}

/// Updates the records after a write. `stored` is the host afterwards, if that is known: admission can have changed our fields.
fn record_written<C>(pass: &mut Pass<'_, C>, host: Host, stored: Option<&Value>) {
    let (fields, mut altered) = (&mut pass.records.fields, Vec::new());
    pass.progress.has_deleted |= leaving(fields, host).any(|field| field.lifecycle.fate() != Fate::Release);
    fields.retain(|field| field.id.kind != host || !field.lifecycle.fate().leaves());
    for field in fields.iter_mut().filter(|field| field.id.kind == host && field.must_be_set) {
        field.must_be_set = false;
        field.is_pending = stored.is_some_and(|stored| host::value(stored, &field.id).as_ref() != Some(&field.value));
        altered.extend(field.is_pending.then(|| host::path(&field.id)));
    }
    if let Some(refusal) = admission_changed(altered) {
        fail(pass, host, refusal);
    }
}

fn leaving(fields: &[FieldRecord], host: Host) -> impl Iterator<Item = &FieldRecord> {
    fields.iter().filter(move |field| field.id.kind == host && field.lifecycle.fate().leaves())
}

fn fail<C>(pass: &mut Pass<'_, C>, host: Host, Refusal { reason, message }: Refusal) {
    // Each key of the namespace can be a guardrail.
    pass.guardrails.are_lacking |= host == Host::Namespace;
    pass.fail(None, reason, format!("{}: {message}", host::readable(host)));
}
