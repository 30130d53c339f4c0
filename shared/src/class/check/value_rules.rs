//! Finds the values that the API server refuses, although their fields exist and have the right type (class.md C132).
//!
//! There are rules only for the guardrails of a namespace: network policies, quotas, limit ranges, roles, role bindings
//! and the labels of Pod Security. They serve the tool and the warnings of the webhook. The controller uses them only
//! for overrides, so that a wrong rule can never keep a guardrail from being applied.
//!
//! | a finding is | if |
//! | --- | --- |
//! | an error | every supported version of Kubernetes refuses the value |
//! | a warning | the value is accepted, but Kubernetes gives it no effect, or it is blank |
//! | a [note](Finding::is_note) | only some versions refuse the value |

mod field;
mod labels;
mod limit_range;
mod network_policy;
mod pod_security;
mod quota;
mod rbac;
mod resources;

use serde_json::Value;

use super::roles::wrong_kinds;
use crate::{
    class::{
        finding::{Finding, Reason},
        parse::{CompiledClass, CompiledItem},
    },
    identity::RBAC_GROUP,
};
use field::{Field, Mistake, Mistakes};
pub use network_policy::parse_range;
pub(in crate::class) use pod_security::refusal as pod_security_refusal;
pub use pod_security::{POD_SECURITY_LEVELS, is_older_version, is_weaker_level};
pub use resources::{is_extended, needs_equal_request_and_limit};

/// Stands for the value of a template. No rule reads a boolean, and every rule skips a value of the wrong type.
const UNKNOWN: Value = Value::Bool(true);

type Rules = fn(&Field<'_>, &mut Mistakes);

/// The mistakes in the values of an item that are the same in every namespace.
pub fn check_item(item: &CompiledItem<'_>) -> Vec<Finding> {
    let Some(mut rules) = rules_for(item) else { return Vec::new() };
    // Most rules for a LimitRange compare its entries and amounts with each other, so they need all of them.
    let spec_varies =
        item.leaves().iter().any(|leaf| leaf.path.starts_with(&["spec"])) || item.marked_elements().next().is_some();
    if item.gvk().kind == "LimitRange" && spec_varies {
        rules = limit_range::check_blank_amounts;
    }

    let mut manifest = item.manifest().to_value();
    for leaf in item.leaves() {
        if let Some(template) = leaf.path.find_mut(&mut manifest) {
            *template = UNKNOWN;
        }
    }
    let mut findings = check_with(rules, item, &manifest);
    // The check of the schema reports these.
    let reported = wrong_kinds(item);
    findings.retain(|finding| reported.iter().all(|other| other.path != finding.path));
    findings
}

/// The mistakes in an object that was rendered from an item.
pub fn check_object(item: &CompiledItem<'_>, object: &Value) -> Vec<Finding> {
    rules_for(item).map(|rules| check_with(rules, item, object)).unwrap_or_default()
}

/// The errors in the manifest of a quota or a LimitRange.
pub fn refusals_of_limits(manifest: &Value) -> Vec<Finding> {
    let rules: Rules = if manifest["kind"] == "LimitRange" { limit_range::check } else { quota::check };
    let mut mistakes = Mistakes::default();
    rules(&Field::root(manifest), &mut mistakes);
    findings_without_item(mistakes).into_iter().filter(Finding::is_error).collect()
}

fn check_with(rules: Rules, item: &CompiledItem<'_>, object: &Value) -> Vec<Finding> {
    let object = Field::root(object);
    let mut mistakes = Mistakes::default();
    labels::check_metadata(&object.get("metadata"), &mut mistakes);
    mistakes.require_values(&object.get("metadata").get("labels"));
    rules(&object, &mut mistakes);
    let finding = |Mistake { severity, path, message, remedy }| Finding {
        severity,
        ..item.item_ref().error(Reason::InvalidManifest, &path, message, remedy)
    };
    mistakes.into_list().into_iter().map(finding).collect()
}

/// The mistakes in the labels and annotations of the manifest of a Namespace.
pub fn check_namespace(namespace: &Value) -> Vec<Finding> {
    let metadata = Field::root(namespace).get("metadata");
    let mut mistakes = Mistakes::default();
    labels::check_metadata(&metadata, &mut mistakes);
    pod_security::check(&metadata.get("labels"), &mut mistakes);
    findings_without_item(mistakes)
}

/// The mistakes in the Pod Security labels that a class sets. A value with variables is skipped.
pub fn check_class_labels(class: &CompiledClass<'_>) -> Vec<Finding> {
    let mut written = Value::Null;
    for (key, value) in &class.namespace_metadata().labels {
        let is_template = class.key_template("labels", key).is_some();
        written["spec"]["namespaceMetadata"]["labels"][key] = if is_template { UNKNOWN } else { value.as_str().into() };
    }
    let mut mistakes = Mistakes::default();
    pod_security::check(&Field::root(&written).get("spec").get("namespaceMetadata").get("labels"), &mut mistakes);
    findings_without_item(mistakes)
}

fn findings_without_item(mistakes: Mistakes) -> Vec<Finding> {
    let finding = |Mistake { severity, path, message, remedy }| Finding {
        severity,
        ..Finding::of_class(Reason::InvalidManifest, &path, message, remedy)
    };
    mistakes.into_list().into_iter().map(finding).collect()
}

fn rules_for(item: &CompiledItem<'_>) -> Option<Rules> {
    match (item.gvk().group.as_str(), item.gvk().kind.as_str()) {
        ("networking.k8s.io", "NetworkPolicy") => Some(network_policy::check),
        ("", "ResourceQuota") => Some(quota::check),
        ("", "LimitRange") => Some(limit_range::check),
        (RBAC_GROUP, "Role") => Some(rbac::check_role),
        (RBAC_GROUP, "RoleBinding") => Some(rbac::check_binding),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
