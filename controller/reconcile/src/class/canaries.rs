//! The health of the canaries: whether their objects have the conditions that `nsclass.io/wait-for` names
//! (class.md C78).

use jiff::Timestamp;
use nsclass_shared::{
    api::{NamespaceClassBinding, Revision, conditions},
    class::{
        finding::ItemRef,
        parse::{CompiledClass, guarded::GuardedKeys, variables::Variables, wait_for::WaitFor},
    },
    identity::ObjectIdentity,
    text::{excerpt, first_few, quoted},
};
use serde_json::Value;

use crate::{
    object::ObjectRef,
    rollout::summary::{NamespaceSummary, Unhealthy},
};

/// The most characters that are quoted of an object's message.
const LONGEST_QUOTE: usize = 300;

/// By default, a `StatefulSet` waits for a broken pod to become ready before it applies a further change.
const DELETE_POD: &str =
    "Kubernetes does not replace a broken pod of a StatefulSet, so delete that pod after you undo or correct the edit";

/// An object of a canary that the rollout waits for.
#[derive(Clone, Debug)]
pub struct Awaited {
    /// The canary.
    pub namespace: String,
    /// The object.
    pub object: ObjectRef,
    pub(super) item: ItemRef,
    wait_for: WaitFor,
}

/// What is wrong with an object.
#[derive(Default)]
struct Fault {
    state: String,
    message: String,
    since: Option<Timestamp>,
}

impl Awaited {
    /// Those in the inventory of a namespace that has this class.
    pub(super) fn of(class: &CompiledClass<'_>, binding: &NamespaceClassBinding, guarded: &GuardedKeys) -> Vec<Self> {
        let namespace = &binding.spec.namespace_name;
        let Some(status) = &binding.status else { return Vec::new() };
        let variables = Variables::recorded(namespace, &status.observed_namespace_uid, &status.values, class.name());
        let objects = status
            .inventory
            .iter()
            .map(|entry| ObjectRef { identity: entry.identity(), version: entry.version.clone() });
        let awaited = |object: ObjectRef| {
            let item = class.item_for(&object.identity, &variables, guarded)?;
            Some(Self {
                namespace: namespace.clone(),
                object,
                item: item.item_ref().clone(),
                wait_for: item.wait_for.clone()?,
            })
        };
        objects.filter_map(awaited).collect()
    }

    /// Judges the live object, or the error of its read. `None` if it is healthy.
    pub fn judge(&self, live: Result<Value, String>) -> Option<Unhealthy> {
        let identity = &self.object.identity;
        let Fault { state, message, since } = match live {
            Ok(object) => fault(identity, &object, &self.wait_for.condition)?,
            Err(message) => Fault { state: "cannot be read".to_owned(), message, since: None },
        };
        Some(Unhealthy {
            namespace: self.namespace.clone(),
            timeout: self.wait_for.timeout,
            cause: format!("{} of canary {} {state}", identity.readable(), self.namespace),
            quote: if message.is_empty() { message } else { format!(": {}", quoted(&message, LONGEST_QUOTE)) },
            since,
            advice: (identity.group == "apps" && identity.kind == "StatefulSet").then_some(DELETE_POD),
        })
    }
}

/// Built-in workloads have no condition `Ready`, so for them it means that they work.
fn fault(ObjectIdentity { group, kind, .. }: &ObjectIdentity, object: &Value, condition: &str) -> Option<Fault> {
    match (group.as_str(), kind.as_str(), condition.eq_ignore_ascii_case(conditions::READY)) {
        ("apps", "Deployment", true) => unfinished_rollout(object),
        ("apps", "Deployment", false) => missing_condition(object, condition).or_else(|| unfinished_rollout(object)),
        ("apps", "StatefulSet", true) => unfinished_stateful_set(object),
        ("apps", "DaemonSet", true) => unfinished_daemon_set(object),
        ("batch", "Job", true) => missing_condition(object, "Complete"),
        ("", "PersistentVolumeClaim", true) => (object["status"]["phase"] != "Bound")
            .then(|| Fault { state: "is not Bound".to_owned(), ..Fault::default() }),
        _ => missing_condition(object, condition),
    }
}

fn conditions_of(object: &Value) -> impl Iterator<Item = &Value> {
    object["status"]["conditions"].as_array().into_iter().flatten()
}

fn text<'a>(condition: &'a Value, field: &str) -> &'a str {
    condition[field].as_str().unwrap_or_default()
}

/// What an object has in place of a true and current condition of this type.
fn missing_condition(object: &Value, wanted: &str) -> Option<Fault> {
    // Case does not matter, as in `kubectl wait`.
    let Some(found) = conditions_of(object).find(|condition| text(condition, "type").eq_ignore_ascii_case(wanted))
    else {
        let message = first_few(conditions_of(object).map(|condition| text(condition, "type")), ", ");
        let state = format!("has no condition {wanted}{}", if message.is_empty() { "" } else { ", only" });
        return Some(Fault { state, message, since: None });
    };
    if found["status"] != "True" {
        let status = if found["status"] == "False" { "False" } else { "Unknown" };
        return Some(Fault {
            state: format!("has {wanted}={status} with the reason {}", excerpt(text(found, "reason"))),
            message: text(found, "message").to_owned(),
            since: text(found, "lastTransitionTime").parse().ok(),
        });
    }
    let observed = found["observedGeneration"].as_i64().or(object["status"]["observedGeneration"].as_i64());
    let is_old = observed.is_some() && observed < object["metadata"]["generation"].as_i64();
    is_old.then(|| Fault { state: format!("has {wanted}=True only for an earlier generation"), ..Fault::default() })
}

/// Why `kubectl rollout status` would not succeed for a Deployment. Its old pods keep it `Available` while no new one
/// starts.
fn unfinished_rollout(deployment: &Value) -> Option<Fault> {
    let [all, updated, available] = counts(deployment, ["replicas", "updatedReplicas", "availableReplicas"]);
    if is_observed(deployment)
        && conditions_of(deployment).any(|condition| condition["reason"] == "ProgressDeadlineExceeded")
    {
        return missing_condition(deployment, "Progressing");
    }
    unfinished(
        deployment,
        Some(updated) < deployment["spec"]["replicas"].as_i64() || updated < all,
        available < updated,
    )
}

fn unfinished_stateful_set(set: &Value) -> Option<Fault> {
    let [updated, ready] = counts(set, ["updatedReplicas", "readyReplicas"]);
    let wanted = set["spec"]["replicas"].as_i64().unwrap_or(1);
    let held_back = set["spec"]["updateStrategy"]["rollingUpdate"]["partition"].as_i64().unwrap_or_default();
    unfinished(set, !is_updated_on_delete(set) && updated < wanted - held_back, ready < wanted)
}

fn unfinished_daemon_set(set: &Value) -> Option<Fault> {
    let [wanted, updated, available, ready] =
        counts(set, ["desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable", "numberReady"]);
    if is_updated_on_delete(set) {
        unfinished(set, false, ready < wanted)
    } else {
        unfinished(set, updated < wanted, available < wanted)
    }
}

fn counts<const N: usize>(workload: &Value, fields: [&str; N]) -> [i64; N] {
    fields.map(|field| workload["status"][field].as_i64().unwrap_or_default())
}

fn is_observed(workload: &Value) -> bool {
    workload["status"]["observedGeneration"].as_i64() >= workload["metadata"]["generation"].as_i64()
}

/// Whether its pods get an edit only when somebody deletes them.
fn is_updated_on_delete(set: &Value) -> bool {
    set["spec"]["updateStrategy"]["type"] == "OnDelete"
}

fn unfinished(workload: &Value, has_old_pods: bool, lacks_pods: bool) -> Option<Fault> {
    let why = if !is_observed(workload) {
        "its controller has not seen the edit"
    } else if has_old_pods {
        "new pods have not replaced all old ones"
    } else if lacks_pods {
        "not all of its pods are available"
    } else {
        return None;
    };
    Some(Fault { state: format!("has not finished its own rollout: {why}"), ..Fault::default() })
}

/// A canary that is not ready with the latest revision can have old objects, whose conditions say nothing about the
/// edit.
pub(super) fn unless_applied(
    canary: &NamespaceSummary,
    class: &CompiledClass<'_>,
    latest: Revision,
) -> Option<Unhealthy> {
    let state = match canary.ready {
        _ if canary.is_ready_with(latest) || canary.is_on_hold() => return None,
        Some(false) => format!("is not ready ({})", canary.reason),
        _ => "is not up to date yet".to_owned(),
    };
    let timeout = class.items().iter().filter_map(|item| Some(item.wait_for.as_ref()?.timeout)).max()?;
    let namespace = canary.namespace.clone();
    Some(Unhealthy {
        cause: format!("canary {namespace} {state}"),
        namespace,
        timeout,
        quote: String::new(),
        since: None,
        advice: None,
    })
}

#[cfg(test)]
mod tests;
