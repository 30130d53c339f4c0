use serde_json::json;

use super::*;
use crate::{
    class::finding::sentences,
    testing::{config_map, manifest, verdict, with_metadata},
};

#[test]
fn c06_a_class_name_that_is_not_a_valid_label_value_is_refused() {
    let items = [config_map("about", json!({}))];
    assert_eq!(CompiledClass::compile(&"a".repeat(63), &items).findings(), []);
    insta::assert_snapshot!(sentences(CompiledClass::compile(&"a".repeat(64), &items).findings()), @r#"metadata.name: "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"… has more than 63 characters, the limit for label values; choose a shorter name"#);
}

#[test]
fn an_item_must_be_a_manifest() {
    insta::assert_snapshot!(verdict(&[json!("text")]), @r"
    Error InvalidManifest: spec.resources[0].apiVersion: apiVersion is missing or not a string; write apiVersion and kind without variables, such as apps/v1 and Deployment
    Error InvalidManifest: spec.resources[0].metadata: missing, or not a map; add metadata with a name
    ");
    insta::assert_snapshot!(verdict(&[json!({ "apiVersion": "v1", "metadata": { "name": "x" } })]), @"Error InvalidManifest: spec.resources[0].kind (x): kind is missing or not a string; write apiVersion and kind without variables, such as apps/v1 and Deployment");
    insta::assert_snapshot!(verdict(&[manifest("v1", "{{ .Class.Name }}", "x", json!({}))]), @r#"Error InvalidManifest: spec.resources[0].kind (x): kind "{{ .Class.Name }}" is not a valid name of a kind; write apiVersion and kind without variables, such as apps/v1 and Deployment"#);
    insta::assert_snapshot!(verdict(&[manifest("v1", "ConfigMap", "", json!({}))]), @"Error InvalidManifest: spec.resources[0].metadata.name (v1/ConfigMap): missing, empty or not a string; add a name");
    insta::assert_snapshot!(verdict(&[with_metadata(json!({ "name": 7 }))]), @"Error InvalidManifest: spec.resources[0].metadata.name (v1/ConfigMap): missing, empty or not a string; add a name");
}

#[test]
fn c15_each_field_that_a_class_cannot_set_is_refused_by_name() {
    let fields = json!({
        "uid": "x",
        "resourceVersion": "1",
        "generation": 1,
        "managedFields": [],
        "selfLink": "/x",
        "ownerReferences": [],
        "finalizers": ["x"],
        "generateName": "x-",
        "creationTimestamp": "2026-01-01T00:00:00Z",
        "zones": "x",
    });
    insta::assert_snapshot!(verdict(&[with_metadata(fields)]), @r"
    Error InvalidManifest: spec.resources[0].metadata.creationTimestamp (v1/ConfigMap about): a class cannot set it: the API server sets it; remove the field
    Error InvalidManifest: spec.resources[0].metadata.finalizers (v1/ConfigMap about): a class cannot set it: the object could not be deleted if no controller removes the finalizer; remove the field
    Error InvalidManifest: spec.resources[0].metadata.generateName (v1/ConfigMap about): a class cannot set it: each reconcile would create another object; remove the field
    Error InvalidManifest: spec.resources[0].metadata.generation (v1/ConfigMap about): a class cannot set it: the API server sets it; remove the field
    Error InvalidManifest: spec.resources[0].metadata.managedFields (v1/ConfigMap about): a class cannot set it: the API server maintains it; remove the field
    Error InvalidManifest: spec.resources[0].metadata.ownerReferences (v1/ConfigMap about): a class cannot set it: the binding owns the objects of a class; remove the field
    Error InvalidManifest: spec.resources[0].metadata.resourceVersion (v1/ConfigMap about): a class cannot set it: the API server sets it; remove the field
    Error InvalidManifest: spec.resources[0].metadata.selfLink (v1/ConfigMap about): a class cannot set it: Kubernetes no longer uses it; remove the field
    Error InvalidManifest: spec.resources[0].metadata.uid (v1/ConfigMap about): a class cannot set it: the API server assigns it; remove the field
    Error InvalidManifest: spec.resources[0].metadata.zones (v1/ConfigMap about): a class cannot set it: it is not a metadata field; remove the field
    ");
}

#[test]
fn c15_null_metadata_fields_are_ignored() {
    assert_eq!(
        verdict(&[with_metadata(json!({ "creationTimestamp": null, "ownerReferences": null, "namespace": null }))]),
        ""
    );
}

#[test]
fn c15_reserved_keys_are_refused_except_for_the_documented_ones() {
    let annotated = |key: &str, value: &str| verdict(&[with_metadata(json!({ "annotations": { key: value } }))]);
    for (key, value) in [
        ("nsclass.io/template", "true"),
        ("nsclass.io/on-delete", "Orphan"),
        ("nsclass.io/on-delete", "Delete"),
        ("nsclass.io/exact", "true"),
        ("nsclass.io/when", "var.nsclass.io/size in (small, large), !var.nsclass.io/trial"),
        ("xnsclass.io/object", "free"),
        ("nsclass.io.example.com/object", "free"),
        ("nsclass.io", "free"),
    ] {
        assert_eq!(annotated(key, value), "", "{key}");
    }
    insta::assert_snapshot!(annotated("nsclass.io/object", "/ConfigMap/a/b"), @"Error InvalidManifest: spec.resources[0].metadata.annotations[nsclass.io/object] (v1/ConfigMap about): keys under nsclass.io are reserved for the operator; remove it; items can have the annotations nsclass.io/template, nsclass.io/on-delete, nsclass.io/drift, nsclass.io/immutable, nsclass.io/exact, nsclass.io/when, nsclass.io/from, nsclass.io/keys, nsclass.io/for-each, nsclass.io/allow-empty, nsclass.io/wait-for, nsclass.io/wait-timeout");
    insta::assert_snapshot!(annotated("var.nsclass.io/team", "x"), @"Error InvalidManifest: spec.resources[0].metadata.annotations[var.nsclass.io/team] (v1/ConfigMap about): keys under nsclass.io are reserved for the operator; remove it; items can have the annotations nsclass.io/template, nsclass.io/on-delete, nsclass.io/drift, nsclass.io/immutable, nsclass.io/exact, nsclass.io/when, nsclass.io/from, nsclass.io/keys, nsclass.io/for-each, nsclass.io/allow-empty, nsclass.io/wait-for, nsclass.io/wait-timeout");
    insta::assert_snapshot!(annotated("nsclass.io/on-delete", "Keep"), @r#"Error InvalidManifest: spec.resources[0].metadata.annotations[nsclass.io/on-delete] (v1/ConfigMap about): must be "Delete" or "Orphan"; correct the value"#);
    insta::assert_snapshot!(annotated("nsclass.io/when", "size > 3"), @r#"Error InvalidManifest: spec.resources[0].metadata.annotations[nsclass.io/when] (v1/ConfigMap about): "size > 3" is not a requirement for labels; write a selector as for kubectl, such as .Inputs.size in (small, large)"#);
    insta::assert_snapshot!(annotated("nsclass.io/exact", "{{ .Namespace.Labels.x | default \"true\" }}"), @r#"Error InvalidManifest: spec.resources[0].metadata.annotations[nsclass.io/exact] (v1/ConfigMap about): must be "true" or "false"; correct the value"#);
    insta::assert_snapshot!(verdict(&[with_metadata(json!({ "labels": { "nsclass.io/exact": "true" } }))]), @"Error InvalidManifest: spec.resources[0].metadata.labels[nsclass.io/exact] (v1/ConfigMap about): keys under nsclass.io are reserved for the operator; remove it; items can have the annotations nsclass.io/template, nsclass.io/on-delete, nsclass.io/drift, nsclass.io/immutable, nsclass.io/exact, nsclass.io/when, nsclass.io/from, nsclass.io/keys, nsclass.io/for-each, nsclass.io/allow-empty, nsclass.io/wait-for, nsclass.io/wait-timeout");
}

#[test]
fn labels_and_annotations_are_strings() {
    insta::assert_snapshot!(verdict(&[with_metadata(json!({ "labels": { "a": 1, "b": null }, "annotations": [] }))]), @r"
    Error InvalidManifest: spec.resources[0].metadata.annotations (v1/ConfigMap about): not a map; write one key: value pair on each line
    Error InvalidManifest: spec.resources[0].metadata.labels.a (v1/ConfigMap about): not a string; put the value in double quotes
    Error InvalidManifest: spec.resources[0].metadata.labels.b (v1/ConfigMap about): not a string; put the value in double quotes
    ");
    insta::assert_snapshot!(verdict(&[with_metadata(json!({ "labels": { "a": "{{ .Namespace.Labels.a | int }}" } }))]), @"Error RenderFailed: spec.resources[0].metadata.labels.a (v1/ConfigMap about): metadata values must be strings, not numbers or booleans; remove | int or | bool");
}

#[test]
fn c16_a_name_that_is_invalid_for_all_values_is_refused() {
    for name in ["Upper", "a/b", "../x", "-{{ .Namespace.Name }}", "{{ .Namespace.Name }}_x"] {
        assert!(verdict(&[config_map(name, json!({}))]).contains("is not a DNS subdomain"), "{name}");
    }
    assert_eq!(verdict(&[config_map("a.{{ .Namespace.Name }}", json!({}))]), "");
}

#[test]
fn c17_two_items_with_the_same_identity_are_duplicates_in_any_version() {
    let hpa = |version: &str, name: &str| {
        manifest(&format!("autoscaling/{version}"), "HorizontalPodAutoscaler", name, json!({}))
    };
    insta::assert_snapshot!(verdict(&[hpa("v1", "web"), config_map("web", json!({})), hpa("v2", "{{ \"web\" }}")]), @r#"Error DuplicateResource: spec.resources[2] (autoscaling/v2/HorizontalPodAutoscaler "{{ \"web\" }}"): is the same object as spec.resources[0] (autoscaling/v1/HorizontalPodAutoscaler web); remove one of the two items, or rename it"#);
    let templated = "{{ .Namespace.Name }}";
    insta::assert_snapshot!(verdict(&[hpa("v2", templated), hpa("v2", "{{.Namespace.Name}}")]), @r#"Error DuplicateResource: spec.resources[1] (autoscaling/v2/HorizontalPodAutoscaler "{{.Namespace.Name}}"): is the same object as spec.resources[0] (autoscaling/v2/HorizontalPodAutoscaler "{{ .Namespace.Name }}"); remove one of the two items, or rename it"#);
    assert_eq!(verdict(&[hpa("v2", "web"), hpa("v2", "api"), hpa("v2", templated)]), "");
}

#[test]
fn c18_levels_bytes_and_items_have_limits() {
    let nested = |levels: usize| (0..levels).fold(json!({}), |inner, _| json!({ "a": inner }));
    // The manifest itself and the innermost value count as levels.
    assert_eq!(verdict(&[config_map("deep", nested(62))]), "");
    insta::assert_snapshot!(verdict(&[config_map("deep", nested(63))]), @"Error RenderFailed: spec.resources[0]: maps and lists are nested more than 64 levels deep; flatten the manifest");
    let sized = |name: &str, bytes: usize| config_map(name, json!({ "a": "x".repeat(bytes) }));
    assert_eq!(verdict(&[sized("large", 250 * 1024)]), "");
    insta::assert_snapshot!(verdict(&[sized("large", 256 * 1024)]), @"Error RenderFailed: spec.resources[0] (v1/ConfigMap large): 262226 bytes as JSON, but an object can have at most 262144; split the object");
    let many: Vec<Value> = (0..5).map(|index| sized(&format!("a{index}"), 220 * 1024)).collect();
    insta::assert_snapshot!(verdict(&many), @"Error RenderFailed: spec.resources: 1126795 bytes in total, but a class can have at most 1048576; split the class");
    insta::assert_snapshot!(verdict(&many[..2]), @"Warning ClassInvalid: spec.resources: 450718 bytes are too many for client-side kubectl apply; use kubectl apply --server-side");
}

#[test]
fn c18_very_deep_items_are_refused_without_recursion() {
    for levels in [130, 9_000] {
        let mut items = [json!({})];
        for _ in 1..levels {
            let inner = std::mem::take(&mut items[0]);
            items[0] = Value::Object([("a".to_owned(), inner)].into_iter().collect());
        }
        assert!(verdict(&items).contains("more than 64 levels"), "{levels}");
        // Dropping a value is recursive too, so the test takes it apart manually.
        while let Some(inner) = items[0].get_mut("a").map(Value::take) {
            items[0] = inner;
        }
    }
}

#[test]
fn c18_templates_whose_paths_take_too_much_memory_are_refused() {
    let deep = |templates: usize| (0..60).fold(json!(vec!["{{.Class.Name}}"; templates]), |inner, _| json!([inner]));
    assert_eq!(verdict(&[config_map("a", deep(2_000))]), "");
    let long_key = json!({ "k".repeat(100_000): vec!["{{.Class.Name}}"; 5_000] });
    for data in [deep(10_000), long_key] {
        insta::allow_duplicates! {
            insta::assert_snapshot!(verdict(&[config_map("a", data)]), @"Error RenderFailed: spec.resources[0] (v1/ConfigMap a): there are too many variables, or they are nested too deeply; use fewer variables, or shorter keys and fewer levels above them");
        }
    }
}

#[test]
fn c18_a_very_long_key_is_shortened_in_findings() {
    let findings = CompiledClass::compile("x", &[config_map("a", json!({ "k".repeat(200_000): vec!["{{}}"; 20] }))]);
    assert!(findings.findings().len() == 20 && sentences(findings.findings()).len() < 50_000);
}

#[test]
fn c18_the_findings_of_a_class_with_many_errors_are_limited() {
    let pieces = ["{{a}}", "{{}}", "{{ \"", "{{", "{{ .Class.Name | int }}", "{{ .Class.Name |x}}", "{{ \"\\\" }}"];
    for piece in pieces {
        let long = piece.repeat(250 * 1024 / piece.len());
        let many = vec![piece; 20_000];
        let findings = CompiledClass::compile("x", &[config_map("a", json!(long)), config_map("b", json!(many))]);
        assert!((1..=102).contains(&findings.findings().len()), "{piece}");
    }
    let full = CompiledClass::compile("x", &[config_map("a", json!("{{}}".repeat(1000)))]);
    let last = full.findings().last().map(ToString::to_string);
    insta::assert_snapshot!(last.unwrap_or_default(), @"spec.resources[0] (v1/ConfigMap a): 950 more errors; fix the ones above first");
}
