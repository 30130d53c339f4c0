//! The health of the canaries: whether their objects have the conditions that `nsclass.io/wait-for` names (class.md C78).
//!
//! It only changes how the rollout counts the canaries. The condition `CanariesHealthy` of the class stores since when it waits.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use serde_json::Value;

use crate::api::{NamespaceClassBinding, Revision, conditions};
use crate::class::CompiledClass;
use crate::class::guarded::GuardedKeys;
use crate::class::variables::Variables;
use crate::class::wait_for::WaitFor;
use crate::plan::ObjectRef;
use crate::reason::Remark;
use crate::rollout::summary::NamespaceSummary;
use crate::text::{and_more, excerpt, first_few, quoted};

/// The most characters that are quoted of an object's message.
const LONGEST_QUOTE: usize = 300;

/// An object of a canary that the rollout waits for.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Awaited {
    /// The canary.
    pub namespace: String,
    /// The object.
    pub object: ObjectRef,
    wait_for: WaitFor,
}

/// Why a canary is not healthy.
#[derive(Clone, Debug)]
pub struct Unhealthy {
    namespace: String,
    timeout: Duration,
    /// When this changes, the class is written.
    cause: String,
    /// The words of others. They can differ at each read.
    quote: String,
}

impl Awaited {
    /// Those in the inventory of a namespace that has this class.
    pub(super) fn of(class: &CompiledClass<'_>, binding: &NamespaceClassBinding, guarded: &GuardedKeys) -> Vec<Self> {
        let (namespace, Some(status)) = (&binding.spec.namespace_name, &binding.status) else { return Vec::new() };
        let variables = Variables::recorded(namespace, &status.observed_namespace_uid, &status.values, class.name());
        let objects = status
            .inventory
            .iter()
            .map(|entry| ObjectRef { identity: entry.identity(), version: entry.version.clone() });
        let awaited = |object: ObjectRef| {
            let wait_for = class.item_for(&object.identity, &variables, guarded)?.wait_for.clone()?;
            Some(Self { namespace: namespace.clone(), object, wait_for })
        };
        objects.filter_map(awaited).collect()
    }

    /// Judges the live object, or the error of its read. Nothing if it is healthy.
    pub fn judge(&self, live: Result<Value, String>) -> Option<Unhealthy> {
        let (state, quote) = match live {
            Ok(object) => lack(&object, &self.wait_for.condition)?,
            Err(error) => ("cannot be read".to_owned(), error),
        };
        Some(Unhealthy {
            namespace: self.namespace.clone(),
            timeout: self.wait_for.timeout,
            cause: format!("{} of canary {} {state}", self.object.identity.readable(), self.namespace),
            quote: if quote.is_empty() { quote } else { format!(": {}", quoted(&quote, LONGEST_QUOTE)) },
        })
    }
}

/// What an object has in place of a true and current condition of this type, and its message.
fn lack(object: &Value, wanted: &str) -> Option<(String, String)> {
    let all = || object["status"]["conditions"].as_array().into_iter().flatten();
    let text = |condition: &Value, field: &str| condition[field].as_str().unwrap_or_default().to_owned();
    // Case does not matter, as in `kubectl wait`.
    let Some(found) = all().find(|condition| text(condition, "type").eq_ignore_ascii_case(wanted)) else {
        let others = first_few(all().map(|condition| text(condition, "type")), ", ");
        return Some((format!("has no condition {wanted}{}", if others.is_empty() { "" } else { ", only" }), others));
    };
    let observed = found["observedGeneration"].as_i64().or(object["status"]["observedGeneration"].as_i64());
    if found["status"] != "True" {
        let status = if found["status"] == "False" { "False" } else { "Unknown" };
        return Some((
            format!("has {wanted}={status} with the reason {}", excerpt(&text(found, "reason"))),
            text(found, "message"),
        ));
    }
    let is_old = observed.is_some() && observed < object["metadata"]["generation"].as_i64();
    is_old.then(|| (format!("has {wanted}=True only for an earlier generation"), String::new()))
}

/// The canaries that are not healthy.
pub(super) struct Health {
    /// Whether each has been waited for long enough.
    is_overdue: BTreeMap<String, bool>,
    /// The condition `CanariesHealthy`, unless all are.
    pub(super) condition: Option<Condition>,
}

impl Health {
    /// `before` is the stored condition, if it is about this revision.
    pub(super) fn of(mut unhealthy: Vec<Unhealthy>, before: Option<&Condition>, now: Timestamp) -> Self {
        unhealthy.sort_by(|a, b| (a.timeout, &a.cause).cmp(&(b.timeout, &b.cause)));
        let since = before.map_or(now, |before| before.last_transition_time.0);
        let waited = Duration::try_from(now.duration_since(since)).unwrap_or_default();
        let mut is_overdue = BTreeMap::new();
        for canary in &unhealthy {
            *is_overdue.entry(canary.namespace.clone()).or_default() |= waited >= canary.timeout;
        }
        let condition = unhealthy.first().map(|first| {
            let when = if waited < first.timeout { "waiting" } else { "timed out" };
            let head = format!("{when}: {}", first.cause);
            let kept = before.map(|before| before.message.clone()).filter(|message| message.starts_with(&head));
            Condition {
                type_: conditions::CANARIES_HEALTHY.to_owned(),
                status: "False".to_owned(),
                reason: Remark::RollingOut.to_string(),
                message: kept.unwrap_or_else(|| head + &first.quote),
                last_transition_time: Time(since),
                observed_generation: None,
            }
        });
        Self { is_overdue, condition }
    }

    /// The same in words for the condition `RolledOut`.
    pub(super) fn words(&self) -> Option<String> {
        self.condition.as_ref().map(|condition| format!("{}{}", condition.message, and_more(self.is_overdue.len() - 1)))
    }

    /// Whether a canary still has time to become healthy. The pause does not run meanwhile.
    pub(super) fn is_pending(&self) -> bool {
        self.is_overdue.values().any(|is_overdue| !is_overdue)
    }

    /// The namespaces as the rollout counts them: an unhealthy canary is on its way, and later it fails.
    pub(super) fn counted(&self, namespaces: &[NamespaceSummary], last: Revision) -> Vec<NamespaceSummary> {
        let counted = |summary: NamespaceSummary| match self.is_overdue.get(&summary.namespace) {
            Some(true) => NamespaceSummary { ready: Some(false), failing_since: Some(last), ..summary },
            Some(false) => NamespaceSummary { ready: None, revision: Some(last), ..summary },
            None => summary,
        };
        namespaces.iter().cloned().map(counted).collect()
    }
}

impl Unhealthy {
    /// A canary that is not ready with the last revision can have old objects, whose conditions say nothing about the edit. One
    /// that fails because of that revision counts for `maxFailing` already.
    pub(super) fn unless_applied(canary: &NamespaceSummary, class: &CompiledClass<'_>, last: Revision) -> Option<Self> {
        let state = match canary.ready {
            _ if canary.is_ready_with(last) => return None,
            Some(false) if canary.failing_since == Some(last) => return None,
            Some(false) => format!("is not ready ({})", canary.reason),
            _ => "is not up to date yet".to_owned(),
        };
        let timeout = class.items().iter().filter_map(|item| Some(item.wait_for.as_ref()?.timeout)).max()?;
        let namespace = canary.namespace.clone();
        Some(Self { cause: format!("canary {namespace} {state}"), namespace, timeout, quote: String::new() })
    }
}

#[cfg(test)]
mod tests;
