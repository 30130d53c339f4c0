//! Names the guardrails that an undo removes, or leaves behind (class.md C74).

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::{
    identity::rank::Rank,
    names::{ON_DELETE_ANNOTATION, POD_SECURITY_LABEL, WHEN_ANNOTATION},
};
use serde_json::{Value, json};

/// The lines about the guardrails that leave the class `own`. Each revision has the specs of that class and its
/// includes, by name.
pub(super) fn describe(own: &str, before: &[BTreeMap<String, Value>], after: &BTreeMap<String, Value>) -> Vec<String> {
    // `Orphan` does not cover edits of the class that a namespace has (class.md C51).
    let has_orphan = |name: &str| {
        name != own
            && before.iter().chain([after]).filter_map(|specs| specs.get(name)).any(|spec| spec["onDelete"] == "Orphan")
    };
    let deleting: Vec<Value> =
        before.iter().flatten().map(|(name, spec)| without_orphans(spec, has_orphan(name))).collect();
    let before: Vec<Value> = before.iter().flat_map(BTreeMap::values).cloned().collect();
    let after: Vec<Value> = after.values().cloned().collect();
    let deleted = removed(&deleting, &after);
    let mut kept = removed(&before, &after);
    kept.retain(|name| !deleted.contains(name));
    let remedy = "If they stop the teams, delete them yourself in each namespace.";
    let lines = [
        (!deleted.is_empty()).then(|| format!("The undo removes these guardrails: {}", deleted.join(", "))),
        (!kept.is_empty()).then(|| format!("Orphan leaves these guardrails in effect: {}. {remedy}", kept.join(", "))),
    ];
    lines.into_iter().flatten().collect()
}

fn without_orphans(spec: &Value, has_orphan: bool) -> Value {
    let is_deleted = |item: &&Value| {
        item["metadata"]["annotations"][ON_DELETE_ANNOTATION].as_str().map_or(!has_orphan, |own| own != "Orphan")
    };
    let items: Vec<&Value> = spec["resources"].as_array().into_iter().flatten().filter(is_deleted).collect();
    json!({ "resources": items, "namespaceMetadata": (!has_orphan).then_some(&spec["namespaceMetadata"]) })
}

/// The guardrails that some of the specs `before` have, and that those `after` lack or may give to fewer namespaces.
fn removed(before: &[Value], after: &[Value]) -> Vec<String> {
    let after = guardrails(after);
    let named = guardrails(before).into_iter().filter_map(|(name, conditions)| match after.get(&name) {
        None => Some(name),
        Some(remaining) if remaining.contains(&None) || remaining.is_superset(&conditions) => None,
        Some(_) => Some(format!("{name} where {WHEN_ANNOTATION} no longer matches")),
    });
    named.collect()
}

/// Each guardrail, with the `nsclass.io/when` of its items. `None` stands for an item without a condition.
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
