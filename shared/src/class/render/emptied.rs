//! Removes the rules and peers whose lists have ended up empty (class.md C27, C76).
//!
//! In roles and network policies, an empty list often allows everything: an ingress rule with `from: []` admits every
//! peer. So the rule or peer that has such a list is removed, and a rule is removed with its last peer.
//!
//! That takes two steps, so that indexes stay valid during rendering. [`EmptyRules::take`] replaces a part with `null`,
//! and [`EmptyRules::remove`] deletes the nulls at the end.

use serde_json::{Value, json};

use super::access::is_built_in_network_policy;
use crate::{
    class::{
        parse::CompiledItem,
        path::{FieldPath, Step},
    },
    identity::RBAC_GROUP,
};

const DIRECTIONS: [(&str, &str); 2] = [("ingress", "from"), ("egress", "to")];

/// The rules and peers of one object that lists have emptied.
pub(super) struct EmptyRules {
    is_rbac: bool,
    /// The default of `policyTypes` for the whole item. Without its only egress rule, a policy would no longer limit
    /// egress. `None` unless the item is a built-in network policy.
    policy_types: Option<Value>,
    has_nulls: bool,
}

impl EmptyRules {
    /// Looks at the manifest before its lists are repeated.
    pub(super) fn of(item: &CompiledItem<'_>, manifest: &Value) -> Self {
        let has_egress = manifest["spec"]["egress"].as_array().is_some_and(|rules| !rules.is_empty());
        let policy_types = || if has_egress { json!(["Ingress", "Egress"]) } else { json!(["Ingress"]) };
        let policy_types = is_built_in_network_policy(&item.gvk().group, &item.gvk().kind).then(policy_types);
        Self { is_rbac: item.gvk().group == RBAC_GROUP, policy_types, has_nulls: false }
    }

    /// The rule or peer that allows less without the element at `path`, if there is one.
    pub(super) fn allowing<'p>(&self, manifest: &Value, path: &'p FieldPath) -> Option<&'p [Step]> {
        let is_in_rules = self.policy_types.is_some()
            && DIRECTIONS.iter().any(|(direction, _)| path.starts_with(&["spec", direction, "*"]));
        let is_selected_value = || {
            let mut expression = path.clone();
            (0..2).for_each(|_| expression.pop());
            expression.find(manifest).is_some_and(|requirement| requirement["operator"] == "In")
        };
        let depth = match path.steps().len() {
            // rules[0].verbs[0]
            4 if self.is_rbac && path.starts_with(&["rules"]) => 2,
            // spec.ingress[0], and spec.ingress[0].from[0]
            3 | 5 if is_in_rules => 3,
            // spec.ingress[0].from[0].podSelector.matchExpressions[0].values[0]
            10 if is_in_rules && is_selected_value() => 5,
            _ => return None,
        };
        Some(&path.steps()[..depth])
    }

    /// Replaces a rule, peer or subject with `null`.
    pub(super) fn take(&mut self, manifest: &mut Value, part: &[Step]) {
        Step::find_mut(part, manifest).map(Value::take);
        self.has_nulls = true;
    }

    /// Deletes the nulls, and the network rules that have no peer left.
    pub(super) fn remove(self, manifest: &mut Value) {
        if !self.has_nulls {
            return;
        }
        remove_nulls(manifest, "rules");
        remove_nulls(manifest, "subjects");
        let Some(policy_types) = self.policy_types else { return };
        let spec = &mut manifest["spec"];
        if spec["policyTypes"].as_array().is_none_or(Vec::is_empty) {
            spec["policyTypes"] = policy_types;
        }
        for (direction, peers) in DIRECTIONS {
            let Some(rules) = spec.get_mut(direction).and_then(Value::as_array_mut) else { continue };
            rules.retain_mut(|rule| !rule.is_null() && !remove_nulls(rule, peers));
            if rules.is_empty() {
                spec.as_object_mut().map(|spec| spec.remove(direction));
            }
        }
    }
}

/// Deletes the nulls in one list. Returns whether that has emptied it.
fn remove_nulls(parent: &mut Value, field: &str) -> bool {
    parent.get_mut(field).and_then(Value::as_array_mut).filter(|list| !list.is_empty()).is_some_and(|list| {
        list.retain(|element| !element.is_null());
        list.is_empty()
    })
}

#[cfg(test)]
mod tests;
