use kube::core::ObjectList;
use proptest::prelude::*;

use super::*;

/// Decodes a list of these objects.
fn seen(objects: &[String]) -> Vec<Seen> {
    let text = format!(
        r#"{{"apiVersion":"meta.k8s.io/v1","kind":"PartialObjectMetadataList","metadata":{{"resourceVersion":"7"}},"items":[{}]}}"#,
        objects.join(",")
    );
    serde_json::from_str::<ObjectList<Seen>>(&text).unwrap().items
}

fn object(metadata: &str) -> String {
    format!(r#"{{"metadata":{{"name":"x","uid":"u",{metadata}}}}}"#)
}

/// An object with these fields of our manager and of another one.
fn managed(ours: &str, theirs: &str) -> LiveObject {
    let entry = |manager: &str, operation: &str, fields: &str| {
        format!(
            r#"{{"manager":"{manager}","operation":"{operation}","time":"9999-12-31T23:59:59Z","fieldsV1":{fields}}}"#
        )
    };
    let ours = entry(names::FIELD_MANAGER, "Apply", ours);
    let theirs = entry("tess", "Update", theirs);
    let [seen] = &seen(&[object(&format!(r#""managedFields":[{theirs},{ours}]"#))])[..] else { panic!("one") };
    (*seen.live).clone()
}

#[test]
fn fault12_an_unreadable_field_counts_as_missing_and_does_not_affect_others() {
    let label = format!(r#""labels":{{"{}":"true","else":"b"}}"#, names::MANAGED_LABEL);
    let seen = seen(&[object(&label), object(r#""finalizers":["a"],"labels":["no","map"]"#), object(&label)]);
    let read: Vec<_> = seen.iter().map(|seen| (seen.live.labels.len(), seen.live.finalizers.len())).collect();
    assert_eq!(read, [(1, 0), (0, 1), (1, 0)]);
    assert!(seen.iter().all(|seen| seen.metadata.uid.as_deref() == Some("u") && seen.live.uid == "u"));
}

#[test]
fn c34_fields_that_are_too_large_to_parse_are_drift_and_so_is_every_change_of_them() {
    let ours = r#"{"f:data":{"f:a":{}}}"#;
    let usual = managed(ours, r#"{"f:data":{"f:b":{}}}"#);
    assert_eq!(usual.fields, Some(short_hash(&json!({ "f:data": { "f:a": {} } }))));
    assert_eq!(usual.others.len(), 1);
    let long = |last: &str| format!(r#"{{"f:data":{{"f:{}{last}":{{}}}}}}"#, "b".repeat(MAX_FIELDS_BYTES));
    let first = managed(ours, &long("1"));
    let second = managed(ours, &long("2"));
    assert!(first.fields.is_some() && first.fields != usual.fields && first.fields != second.fields);
    assert!(first.others.is_empty());
    // If our fields are unknown, no other manager is reported.
    let own = managed(&long("1"), r#"{"f:data":{"f:b":{}}}"#);
    assert!(own.fields.is_some() && own.beside().is_empty());
}

#[test]
fn c31_the_hash_of_a_key_that_is_not_ascii_is_the_one_that_bindings_store() {
    let live = managed(r#"{"f:z":{},"f:ä":{}}"#, "{}");
    assert_eq!(live.fields, Some(short_hash(&json!({ "f:??": {}, "f:z": {} }))));
    assert_eq!(live.own.read(), json!({ "f:z": {}, "f:ä": {} }));
}

proptest! {
    /// The object and the next one are decoded whatever a field of its metadata contains, also if it is nested too
    /// deeply.
    #[test]
    fn no_metadata_breaks_a_list(
        field in prop_oneof![Just("labels"), Just("annotations"), Just("finalizers"), Just("ownerReferences"), Just("managedFields"), Just("deletionTimestamp")],
        leaf in prop_oneof![Just("1e999"), Just(r#""\ud800""#), Just("null"), Just("{}"), Just(r#"{"kind":7}"#), Just(r#""9999-12-31T23:59:59Z""#)],
        levels in prop_oneof![0..3_usize, 100..5_000_usize],
        in_fields in any::<bool>(),
    ) {
        let value = format!("{}{leaf}{}", "[".repeat(levels), "]".repeat(levels));
        let value = if in_fields { format!(r#"[{{"manager":"x","fieldsV1":{value}}}]"#) } else { value };
        let seen = seen(&[object(&format!(r#""{field}":{value}"#)), object(r#""finalizers":["a"]"#)]);
        prop_assert_eq!(seen[0].live.uid.as_str(), "u");
        prop_assert_eq!(&seen[1].live.finalizers, &["a"]);
    }
}
