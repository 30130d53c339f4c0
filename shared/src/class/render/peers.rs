//! Finds the allowed peers of a network policy whose keys a namespace has deleted (class.md C50, rule 1).

use std::collections::BTreeSet;

use serde_json::Value;

use super::{access::is_built_in_network_policy, cilium};
use crate::{
    class::{
        check::trust,
        parse::{CompiledItem, Leaf, variables::Variables},
        path::{FieldPath, Step},
    },
    identity::rank::Rank,
};

/// The peers that need a key which the namespace lacks `today`, and which is among the `recorded` ones. A key that the
/// namespace never had can be a typo in the class, and takes nothing away.
pub(super) fn lost(item: &CompiledItem<'_>, today: &Variables<'_>, recorded: &Variables<'_>) -> BTreeSet<FieldPath> {
    lost_leaves(item, today, recorded).into_iter().map(|(peer, _)| peer).collect()
}

/// The same peers, each with a field that reads such a key.
pub(super) fn lost_leaves<'i>(
    item: &'i CompiledItem<'_>,
    today: &Variables<'_>,
    recorded: &Variables<'_>,
) -> Vec<(FieldPath, &'i Leaf)> {
    if !Rank::is_network_policy(&item.gvk().group_kind()) {
        return Vec::new();
    }

    // A repeated element that lacks a key is left out anyway.
    let is_repeated = |leaf: &Leaf| item.repeats().iter().any(|repeat| leaf.path.below(&repeat.path).is_some());
    let kept = item.kept(today);
    let is_lost = |leaf: &&Leaf| {
        kept.has(&leaf.path) && !is_repeated(leaf) && trust::lacks_key(leaf, today) && !trust::lacks_key(leaf, recorded)
    };
    let with_peer = |leaf: &'i Leaf| Some((allowed_peer(item, &leaf.path, &mut item.manifest().to_value())?, leaf));
    item.leaves().iter().filter(is_lost).filter_map(with_peer).collect()
}

/// The peer that this field helps to allow. There is none for a field that excludes, or in a rule that denies.
fn allowed_peer(item: &CompiledItem<'_>, field: &FieldPath, manifest: &mut Value) -> Option<FieldPath> {
    let kind = item.gvk();
    let mut path = field.clone();
    while let Some((last, above)) = path.steps().split_last() {
        let is_peer = if is_built_in_network_policy(&kind.group, &kind.kind) {
            path.matches(&["spec", "ingress", "*", "from", "*"]) || path.matches(&["spec", "egress", "*", "to", "*"])
        } else {
            matches!(last, Step::Index(_))
                && matches!(cilium::Allowing::at(kind, above, manifest), Some(cilium::Allowing::Peers { .. }))
        };
        if is_peer {
            return Some(path);
        }

        let operator = path.find(manifest).and_then(|expression| expression["operator"].as_str());
        if matches!(last, Step::Key(key) if key == "except") || matches!(operator, Some("NotIn" | "DoesNotExist")) {
            return None;
        }
        path.pop();
    }
    None
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;
    use crate::{
        class::{
            check::policy::Policy,
            parse::{ReadClass, guarded::GuardedKeys},
        },
        identity::Gvk,
        kinds::Scope,
    };

    const PARTNER: &str = "{{ .Inputs.partner }}";

    /// The `spec` that a policy gets when the key of its partner is missing. Null if the policy stays as it is.
    fn without_key([api_version, kind]: [&str; 2], spec: &Value, had_key: bool) -> Value {
        let item = json!({ "apiVersion": api_version, "kind": kind, "metadata": { "name": "a" }, "spec": spec });
        let class = ReadClass::of_value("std", json!({ "inputs": { "partner": {} }, "resources": [item] })).unwrap();
        let none = BTreeMap::new();
        let key = (".Namespace.Labels.var.nsclass.io/partner".to_owned(), "old".to_owned());
        let values = BTreeMap::from_iter(had_key.then_some(key));

        let today = Variables::live("pay", "uid", &none, &none, "std");
        let recorded = Variables::recorded("pay", "uid", &values, "std");
        let kinds = |_: &Gvk| Scope::Namespaced;
        let rendered =
            class.compiled.render_under(&Policy::default(), &today, Some(&recorded), &kinds, &GuardedKeys::default());
        assert!(rendered.objects.is_empty(), "the item still fails");
        rendered.withheld[0].last.as_ref().map_or(Value::Null, |last| last.manifest["spec"].clone())
    }

    #[test]
    fn c50_an_allowed_peer_goes_with_a_recorded_key_and_its_rule_with_its_last_peer() {
        let policy = ["networking.k8s.io/v1", "NetworkPolicy"];
        let team = |team: &str| json!({ "namespaceSelector": { "matchLabels": { "team": team } } });
        let spec = json!({
            "ingress": [{ "from": [team(PARTNER), team("gateway")] }],
            "egress": [{ "to": [team(PARTNER)], "ports": [{ "port": 80 }] }],
        });
        let expected = json!({ "ingress": [{ "from": [team("gateway")] }], "policyTypes": ["Ingress", "Egress"] });
        assert_eq!(without_key(policy, &spec, true), expected);
        assert_eq!(without_key(policy, &spec, false), Value::Null);
    }

    #[test]
    fn c50_a_rule_of_cilium_that_loses_its_last_peer_allows_nothing() {
        let policy = ["cilium.io/v2", "CiliumNetworkPolicy"];
        let spec = json!({ "egress": [{ "toFQDNs": [{ "matchName": PARTNER }], "toPorts": [{}] }] });
        assert_eq!(without_key(policy, &spec, true), json!({ "egress": [{ "toFQDNs": [] }] }));
    }

    #[test]
    fn c50_what_excludes_or_denies_keeps_its_recorded_value() {
        let built_in = ["networking.k8s.io/v1", "NetworkPolicy"];
        let not_in = json!({ "matchExpressions": [{ "key": "team", "operator": "NotIn", "values": [PARTNER] }] });
        for (kind, spec) in [
            (built_in, json!({ "egress": [{ "to": [{ "ipBlock": { "cidr": "0.0.0.0/0", "except": [PARTNER] } }] }] })),
            (built_in, json!({ "ingress": [{ "from": [{ "namespaceSelector": not_in }] }] })),
            (["cilium.io/v2", "CiliumNetworkPolicy"], json!({ "egressDeny": [{ "toCIDR": [PARTNER] }] })),
        ] {
            assert_eq!(without_key(kind, &spec, true).to_string(), spec.to_string().replace(PARTNER, "old"));
        }
    }
}
