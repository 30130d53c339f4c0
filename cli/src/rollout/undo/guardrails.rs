//! Names the guardrails that an undo removes (class.md C74).

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::class::rank::Rank;
use nsclass_shared::names::{POD_SECURITY_LABEL, WHEN_ANNOTATION};
use serde_json::Value;

/// The guardrails that some of the specs `before` have, and that those `after` lack or may give to fewer namespaces.
pub(super) fn removed(before: &[Value], after: &[Value]) -> Vec<String> {
    let after = guardrails(after);
    let named = guardrails(before).into_iter().filter_map(|(name, conditions)| match after.get(&name) {
        None => Some(name),
        Some(left) if left.contains(&None) || left.is_superset(&conditions) => None,
        Some(_) => Some(format!("{name} where {WHEN_ANNOTATION} no longer matches")),
    });
    named.collect()
}

/// Each guardrail, with the conditions of its items.
fn guardrails(specs: &[Value]) -> BTreeMap<String, BTreeSet<Option<&str>>> {
    let mut all: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for item in specs.iter().filter_map(|spec| spec["resources"].as_array()).flatten() {
        let [version, kind, name] = [&item["apiVersion"], &item["kind"], &item["metadata"]["name"]]
            .map(|text| text.as_str().unwrap_or_default());
        if Rank::of(version.split_once('/').map_or("", |(group, _)| group), kind) == Rank::Restriction {
            let condition = item["metadata"]["annotations"][WHEN_ANNOTATION].as_str();
            all.entry(format!("{kind} {name}")).or_default().insert(condition);
        }
    }
    if specs.iter().any(|spec| spec["namespaceMetadata"]["labels"][POD_SECURITY_LABEL].is_string()) {
        all.insert(format!("the label {POD_SECURITY_LABEL}"), [None].into());
    }
    all
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c74_an_undo_names_the_guardrails_that_go_and_no_other_item() {
        let item = |kind: &str, name: &str, when: Option<&str>| json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": name, "annotations": { WHEN_ANNOTATION: when } } });
        let quota = |name, when| item("ResourceQuota", name, when);
        let edit = json!({
            "resources": [item("ConfigMap", "new", None), quota("new", None), quota("spread", None), quota("narrowed", Some("a=b"))],
            "namespaceMetadata": { "labels": { POD_SECURITY_LABEL: "restricted" } },
        });
        let restored = json!({ "resources": [quota("spread", Some("a=b")), quota("narrowed", None)] });
        assert_eq!(
            removed(&[edit], &[restored]),
            [
                "ResourceQuota new",
                "ResourceQuota spread where nsclass.io/when no longer matches",
                "the label pod-security.kubernetes.io/enforce"
            ]
        );
    }
}
