//! The rules for one item that need no schema and no namespace.
//!
//! To add a rule, write a function, and call it in [`check`]. An error refuses the class. A warning with a remedy is shown by
//! the webhook, fails `nsclass validate`, and blocks the plan if its item is new or changed. One without a remedy is a note.

use super::{placement, policy::Policy, shared_name, trust};
use crate::{
    api::Drift,
    class::{
        finding::{Finding, Reason},
        parse::{CompiledClass, CompiledItem, guarded::GuardedKeys, wait_for},
        path::FieldPath,
    },
    kinds::Scope,
    manifest::Manifest,
};

/// The errors and warnings of an item whose kind has this scope.
pub(in crate::class) fn check(
    class: &CompiledClass<'_>,
    item: &CompiledItem<'_>,
    scope: Scope,
    policy: &Policy,
    guarded: &GuardedKeys,
) -> Vec<Finding> {
    let mut mistakes: Vec<Finding> = policy.finding(item.item_ref(), item.gvk(), item.manifest()).into_iter().collect();
    mistakes.extend(placement::check(item, scope));
    mistakes.extend(placement::warn(item, scope, policy));

    let is_elsewhere = item.target().is_some() && placement::refusal(item, policy).is_none();
    mistakes.extend(shared_name::warn(item, scope, is_elsewhere));
    mistakes.extend(unknown_kind(item, scope));
    mistakes.extend(job_removes_itself(item));
    mistakes.extend(wait_for::warn(item.item_ref(), item.gvk(), item.wait_for.as_ref()));
    mistakes.extend(trust::check(item, scope, is_elsewhere, guarded));
    mistakes.extend(trust::system_prefixes(item));
    mistakes.extend(class.mistaken_role(item));

    if !mistakes.iter().any(Finding::is_error) {
        mistakes.extend(item.useless_default());
    }
    mistakes
}

/// Warns about a Job that Kubernetes deletes when it has finished, if a repair creates it again or a rollout waits for it.
fn job_removes_itself(item: &CompiledItem<'_>) -> Option<Finding> {
    const TTL: [&str; 2] = ["spec", "ttlSecondsAfterFinished"];
    if !item.gvk().group_kind().is("batch", "Job") || !item.manifest().is_set(&TTL) {
        return None;
    }

    let (message, remedy) = if item.wait_for.is_some() {
        ("a rollout waits for the Job, and halts once Kubernetes has deleted it", "remove the field")
    } else if item.settings().drift == Drift::Repair {
        let remedy = "remove the field, annotate the item with nsclass.io/drift: Ignore, or use a CronJob";
        ("the Job will run again each time that Kubernetes has deleted it", remedy)
    } else {
        return None;
    };
    Some(item.item_ref().warning(Reason::Drifted, &FieldPath::of(TTL), message, remedy))
}

/// Warns about a kind that is not served. It is misspelt, or its CRD is not installed yet.
fn unknown_kind(item: &CompiledItem<'_>, scope: Scope) -> Option<Finding> {
    let message = "the API server does not serve this kind";
    let remedy = "correct the kind, or install its CRD";
    (scope == Scope::NotServed)
        .then(|| item.item_ref().warning(Reason::KindNotFound, &FieldPath::of(["kind"]), message, remedy))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::class::parse::ReadClass;

    #[test]
    fn c78_a_job_that_removes_itself_gets_a_warning_if_a_rollout_waits_for_it() {
        let warning = |annotations: serde_json::Value| {
            let metadata = json!({ "name": "seed", "annotations": annotations });
            let job = json!({ "apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": { "ttlSecondsAfterFinished": 1 } });
            let class = ReadClass::of_value("std", json!({ "resources": [job] })).unwrap();
            job_removes_itself(&class.compiled.items()[0]).map(|warning| warning.message)
        };
        assert_eq!(warning(json!({ "nsclass.io/drift": "Ignore" })), None);
        let awaited = warning(json!({ "nsclass.io/drift": "Ignore", "nsclass.io/wait-for": "Complete" }));
        assert_eq!(awaited.unwrap(), "a rollout waits for the Job, and halts once Kubernetes has deleted it");
    }
}
