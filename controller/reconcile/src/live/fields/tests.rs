use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;

#[test]
fn c34_only_fields_that_others_added_are_found() {
    let ours = json!({ "f:metadata": { "f:labels": {} }, "f:spec": { "f:podSelector": {}, "f:policyTypes": {} } });
    let added =
        json!({ "f:spec": { "f:ingress": {}, "f:policyTypes": {} }, "f:metadata": { "f:labels": { "f:x": {} } } });
    assert_eq!(beside(&added, &ours), Some(json!({ "f:spec": { "f:ingress": {} } })));
    let same = json!({ "f:spec": { "f:podSelector": {} } });
    assert_eq!(beside(&same, &ours), None);
    // A map is an addition only if none of our fields is in it.
    let map = json!({ "f:data": { ".": {}, "f:k": {} } });
    assert_eq!(beside(&map, &json!({ "f:data": { "f:k": {} } })), None);
    assert_eq!(beside(&map, &ours), Some(json!({ "f:data": {} })));
    // All fields except the status count.
    let binary = json!({ "f:binaryData": { "f:k": {} }, "f:status": { "f:k": {} } });
    assert_eq!(beside(&binary, &ours), Some(json!({ "f:binaryData": {} })));
}

#[test]
fn c34_a_field_below_an_empty_map_of_ours_is_an_addition() {
    let added = json!({ "f:spec": { "f:rules": {} } });
    assert_eq!(beside(&added, &json!({ "f:spec": {} })), Some(added));
}

#[test]
fn a_patch_replaces_whole_lists_and_lists_its_fields() {
    let live = json!({ "spec": { "ports": [{ "port": 80 }], "kept": { "a": 1 } }, "data": { "k": "1" } });
    let wanted = json!({ "spec": { "ports": [], "kept": { "a": 1 }, "new": true } });
    let patch = merge_patch(&live, &wanted).unwrap();
    assert_eq!(patch, json!({ "spec": { "ports": [], "new": true }, "data": null }));
    assert_eq!(paths(&changed_by(&patch), 3), ".data, .spec.new, .spec.ports");
    assert_eq!(merge_patch(&live, &live), None);
}

#[test]
fn c35_a_field_that_another_manager_took_over_is_named() {
    let manifest = json!({ "data": { "k": "1", "own": "1" }, "spec": { "ports": [{ "port": 80, "name": "web" }] } });
    let ours = json!({ "f:data": { "f:own": {} } });
    let theirs = json!({
        "f:data": { "f:k": {}, "f:own": {}, "f:theirs": {} },
        "f:spec": { "f:ports": { "k:{\"port\":80}": { ".": {}, "f:name": {} } } },
    });
    let found = taken(&theirs, &ours, &manifest).unwrap();
    assert_eq!(paths(&found, 3), ".data.k, .spec.ports[port=80].name");
    assert_eq!(paths(&found, 1), ".data.k and 1 more");
    assert_eq!(taken(&json!({ "f:data": { "f:own": {} } }), &ours, &manifest), None);
}

/// Nested maps with the given leaves, and their fields.
fn object() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![Just(json!("a")), Just(json!(1)), Just(json!(["x"]))];
    leaf.prop_recursive(3, 12, 4, |inner| {
        proptest::collection::btree_map("[a-d]", inner, 1..4).prop_map(|map| json!(map))
    })
    .prop_map(|value| json!({ "spec": value }))
}

/// RFC 7386.
fn patched(target: &Value, patch: &Value) -> Value {
    let Some(patch) = patch.as_object() else { return patch.clone() };
    let mut result = target.as_object().cloned().unwrap_or_default();
    for (key, value) in patch {
        if value.is_null() {
            result.remove(key);
        } else {
            let was = result.get(key).cloned().unwrap_or_default();
            result.insert(key.clone(), patched(&was, value));
        }
    }
    Value::Object(result)
}

proptest! {
    #[test]
    fn applying_a_merge_patch_gives_the_second_object(before in object(), after in object()) {
        let result = merge_patch(&before, &after).map_or_else(|| before.clone(), |patch| patched(&before, &patch));
        prop_assert_eq!(result, after);
    }
}
