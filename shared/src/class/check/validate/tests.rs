use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{
    class::finding::sentences,
    testing::{Blue, RBAC, config_map, extend, group, manifest, role_binding, scope, validate, verdict, with_metadata},
};

#[test]
fn a_valid_class_has_no_findings() {
    let items = [
        manifest("networking.k8s.io/v1", "NetworkPolicy", "deny", json!({ "spec": { "podSelector": {} } })),
        config_map("about", json!({ "team": "{{ .Namespace.Labels.team }}" })),
        role_binding(json!([group("{{ .Namespace.Labels.var.nsclass.io/team }}")])),
    ];
    assert_eq!(validate(&items), []);
}

#[test]
fn c33_adopting_objects_that_will_be_locked_is_a_warning() {
    let verdict = |drift: &str, adoption: &str, item: Value| {
        let class = ReadClass::of_value("std", json!({ "resources": [item], "drift": drift, "adoption": adoption }));
        class.unwrap().validate(&Policy::default(), &scope, &GuardedKeys::default())
    };
    let deny = || manifest("networking.k8s.io/v1", "NetworkPolicy", "deny", json!({}));
    let warned = verdict("Repair", "Adopt", deny());
    insta::assert_snapshot!(sentences(&warned), @"spec.adoption: previous owners of guardrails and grants, such as a Helm release, can no longer change them; remove these objects from the other tool, or set drift: Report");
    insta::assert_snapshot!(warned[0].brief(), @"spec.adoption: previous owners of guardrails and grants, such as a Helm release, can no longer change them");
    assert!(!warned[0].is_error());
    for (drift, adoption, item) in
        [("Report", "Adopt", deny()), ("Repair", "Refuse", deny()), ("Repair", "Adopt", config_map("about", json!({})))]
    {
        assert_eq!(verdict(drift, adoption, item), []);
    }
}

#[test]
fn c12_errors_in_templates_are_found_without_a_namespace() {
    let items = [config_map(
        "{{ .Namespace.Nmae }}",
        json!({ "a": ["{{ .Namespace.Labels.team | title }}"], "b": "{{ .Class.Name | int }}x" }),
    )];
    insta::assert_snapshot!(verdict(&items), @r#"
    Error RenderFailed: spec.resources[0].data.a[0] (v1/ConfigMap "{{ .Namespace.Nmae }}"): "title" is not a function (at character 27); the functions are default, optional, each, lower, upper, replace, trimPrefix, trimSuffix, trunc, b64enc, sha256sum, int and bool
    Error RenderFailed: spec.resources[0].data.b (v1/ConfigMap "{{ .Namespace.Nmae }}"): | int works only if the expression is the whole value (at character 1); remove the type, or the text around the expression
    Error RenderFailed: spec.resources[0].metadata.name (v1/ConfigMap "{{ .Namespace.Nmae }}"): ".Namespace.Nmae" is not a variable (at character 4); the variables are .Namespace.Name, .Namespace.UID, .Namespace.Labels.<key>, .Namespace.Annotations.<key>, .Class.Name, .Inputs.<name in spec.inputs> and .Values.<key of spec.values>; for the braces of another tool write {{ "{{" }}, because nsclass.io/template: "false" also turns off these variables
    "#);
}

#[test]
fn c14_a_fixed_namespace_is_an_error_or_a_warning() {
    insta::assert_snapshot!(verdict(&[with_metadata(json!({ "namespace": "blue" }))]), @r#"Warning InvalidManifest: spec.resources[0].metadata.namespace (v1/ConfigMap about): policy.permit lacks "*/ConfigMap in blue"; add that line to the operator's settings, or remove the field"#);
    assert_eq!(verdict(&[with_metadata(json!({ "namespace": "{{ .Namespace.Name }}" }))]), "");
    let mut role = manifest(RBAC, "ClusterRole", "{{ .Namespace.Name }}", json!({ "rules": [] }));
    role["metadata"]["namespace"] = json!("blue");
    insta::assert_snapshot!(verdict(&[role]), @r#"Error InvalidManifest: spec.resources[0].metadata.namespace (rbac.authorization.k8s.io/v1/ClusterRole "{{ .Namespace.Name }}"): rbac.authorization.k8s.io/v1/ClusterRole is cluster-scoped, so it cannot have a namespace; remove the field"#);
}

#[test]
fn c19_all_fields_of_a_grant_allow_only_trusted_variables() {
    let tenant = "{{ .Namespace.Labels.team | default \"view\" }}";
    let role = |fields: Value| manifest(RBAC, "ClusterRole", "{{ .Namespace.Name }}", fields);
    let refused = [
        role_binding(json!([{ "kind": "ServiceAccount", "name": "x", "namespace": tenant }])),
        role_binding(json!([group("{{ .Namespace.UID }}")])),
        manifest(
            RBAC,
            "RoleBinding",
            "x",
            json!({ "roleRef": { "kind": "ClusterRole", "name": tenant }, "subjects": [] }),
        ),
        manifest(RBAC, "Role", "x", json!({ "rules": [{ "resources": ["pods", tenant] }] })),
        role(json!({ "metadata": { "name": "{{ .Namespace.Name }}", "labels": { "a": tenant } } })),
        role(json!({ "aggregationRule": { "clusterRoleSelectors": [{ "matchLabels": { "a": tenant } }] } })),
        manifest(RBAC, "ClusterRole", tenant, json!({})),
    ];
    for item in refused {
        let findings = validate(std::slice::from_ref(&item));
        let refused = |finding: &Finding| finding.is_error() && finding.reason == Reason::RenderFailed;
        assert!(
            findings.iter().any(|finding| refused(finding) && finding.message.contains(" can use only ")),
            "{item}"
        );
    }
    insta::assert_snapshot!(verdict(&[role(json!({ "rules": [{ "verbs": [tenant] }] }))]), @r#"Error RenderFailed: spec.resources[0].rules[0].verbs[0] (rbac.authorization.k8s.io/v1/ClusterRole "{{ .Namespace.Name }}"): a list of rules can use only .Namespace.Name, .Class.Name and guarded keys, not .Namespace.Labels.team; use a key under var.nsclass.io/, which tenants cannot set, or ask the operator's administrator to add team to policy.guardedKeys"#);
    insta::assert_snapshot!(verdict(&[role(json!({ "rules": [{ "verbs": ["{{ .Namespace.UID }}"] }] }))]), @r#"Error RenderFailed: spec.resources[0].rules[0].verbs[0] (rbac.authorization.k8s.io/v1/ClusterRole "{{ .Namespace.Name }}"): a list of rules can use only .Namespace.Name, .Class.Name and guarded keys, not .Namespace.UID; use .Namespace.Name"#);
    // Tenants can set values that grant nothing.
    let free = [
        manifest(RBAC, "Role", tenant, json!({ "rules": [] })),
        manifest(RBAC, "Role", "x", json!({ "metadata": { "name": "x", "labels": { "a": tenant } } })),
        role(json!({ "metadata": { "name": "{{ .Namespace.Name }}", "annotations": { "a": tenant } } })),
        config_map("x", json!({ "subjects": [tenant] })),
    ];
    assert_eq!(verdict(&free), "");
}

#[test]
fn c19_configured_keys_are_trusted_in_grants() {
    let items = [role_binding(json!([group("{{ .Namespace.Labels.example.com/owner }}")]))];
    let class = CompiledClass::compile("standard", &items);
    let verdict = |guarded: &GuardedKeys| class.validate(&Policy::default(), &scope, guarded);
    assert_eq!(verdict(&GuardedKeys::default()).len(), 1);
    assert_eq!(verdict(&GuardedKeys::new(&["example.com/owner"]).unwrap()), []);
}

#[test]
fn c19_a_system_name_with_a_variable_is_refused() {
    let items = [role_binding(json!([group("system:serviceaccounts:{{ .Namespace.Name }}")]))];
    insta::assert_snapshot!(verdict(&items), @r#"Error RenderFailed: spec.resources[0].subjects[0].name (rbac.authorization.k8s.io/v1/RoleBinding team): "system:serviceaccounts:" is a system user or group, which a variable cannot produce; write the name without variables; for a ServiceAccount, use a subject of that kind"#);
}

#[test]
fn c33_a_cluster_scoped_object_with_a_fixed_name_is_a_warning() {
    let role = |name: &str| verdict(&[manifest(RBAC, "ClusterRole", name, json!({ "rules": [] }))]);
    insta::assert_snapshot!(role("reader"), @"Warning NotOwned: spec.resources[0].metadata.name (rbac.authorization.k8s.io/v1/ClusterRole reader): only one namespace can have this cluster-scoped object; add {{ .Namespace.Name }} to the name");
    assert!(role("{{ .Class.Name }}-reader").starts_with("Warning"));
    assert_eq!(role("{{ .Namespace.Name }}-reader"), "");
}

#[test]
fn c23_a_denied_item_is_reported_with_the_rule() {
    let items =
        [config_map("fine", json!({})), manifest(RBAC, "ClusterRoleBinding", "{{ .Namespace.Name }}", json!({}))];
    insta::assert_snapshot!(verdict(&items), @r#"Error GVKDenied: spec.resources[1].kind (rbac.authorization.k8s.io/v1/ClusterRoleBinding "{{ .Namespace.Name }}"): rbac.authorization.k8s.io/v1/ClusterRoleBinding is denied by a built-in rule: a class cannot grant permissions for the whole cluster; remove the item, or ask the operator's administrator to add "rbac.authorization.k8s.io/v1/ClusterRoleBinding" to policy.permit"#);
}

#[test]
fn bad08_denied_kinds_are_errors_and_unknown_kinds_only_warnings() {
    let items = [
        manifest("example.com/v1", "Widget", "later", json!({})),
        manifest("v1", "List", "list", json!({ "items": [{ "kind": "Secret" }] })),
        manifest("v1", "Namespace", "red", json!({})),
        manifest("nsclass.io/v1alpha1", "NamespaceClassBinding", "blue", json!({})),
        manifest("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "hook", json!({})),
        with_metadata(
            json!({ "namespace": "red", "ownerReferences": [{}], "finalizers": ["x/y"], "generateName": "a-" }),
        ),
        manifest("v1", "Secret", "with-status", json!({ "status": {} })),
    ];
    insta::assert_snapshot!(verdict(&items), @r#"
    Warning KindNotFound: spec.resources[0].kind (example.com/v1/Widget later): the API server does not serve this kind; correct the kind, or install its CRD
    Error GVKDenied: spec.resources[1].kind (v1/List list): v1/List is denied by a built-in rule: each object must be an item of its own, not part of a list; write each object of the list as an item of its own
    Error GVKDenied: spec.resources[2].kind (v1/Namespace red): v1/Namespace is denied by a built-in rule: a class cannot create namespaces; remove the item, or ask the operator's administrator to add "v1/Namespace" to policy.permit
    Warning NotOwned: spec.resources[2].metadata.name (v1/Namespace red): only one namespace can have this cluster-scoped object; add {{ .Namespace.Name }} to the name
    Error GVKDenied: spec.resources[3].kind (nsclass.io/v1alpha1/NamespaceClassBinding blue): nsclass.io/v1alpha1/NamespaceClassBinding is denied by a built-in rule: a class cannot contain kinds of this operator; remove the item, or ask the operator's administrator to add "nsclass.io/v1alpha1/NamespaceClassBinding" to policy.permit
    Error GVKDenied: spec.resources[4].kind (admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration hook): admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration is denied by a built-in rule: a class cannot change admission for the whole cluster; remove the item, or ask the operator's administrator to add "admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration" to policy.permit
    Error InvalidManifest: spec.resources[5].metadata.finalizers (v1/ConfigMap about): a class cannot set it: the object could not be deleted if no controller removes the finalizer; remove the field
    Error InvalidManifest: spec.resources[5].metadata.generateName (v1/ConfigMap about): a class cannot set it: each reconcile would create another object; remove the field
    Error InvalidManifest: spec.resources[5].metadata.ownerReferences (v1/ConfigMap about): a class cannot set it: the binding owns the objects of a class; remove the field
    Warning InvalidManifest: spec.resources[5].metadata.namespace (v1/ConfigMap about): policy.permit lacks "*/ConfigMap in red"; add that line to the operator's settings, or remove the field
    Warning InvalidManifest: spec.resources[6].status (v1/Secret with-status): ignored, because a class cannot set the status; remove the field
    "#);
}

#[test]
fn bad09_a_class_of_101_items_or_too_many_bytes_is_refused_with_the_limit() {
    let numbered = |count: usize, bytes: usize| -> Vec<Value> {
        (0..count).map(|index| config_map(&format!("a{index}"), json!({ "a": "x".repeat(bytes) }))).collect()
    };
    assert_eq!(verdict(&numbered(100, 10)), "");
    insta::assert_snapshot!(verdict(&numbered(101, 10)), @"Error RenderFailed: spec.resources: 101 items, but a class can have at most 100; split the class");
    insta::assert_snapshot!(verdict(&numbered(100, 14_000)), @"Error RenderFailed: spec.resources: 1407990 bytes in total, but a class can have at most 1048576; split the class");
}

#[test]
fn all_findings_are_reported_first_of_the_class_then_of_each_item() {
    let items = [
        config_map("same", json!({ "a": "{{ .Bad }}" })),
        manifest("v1", "Node", "{{ .Namespace.Name }}", json!({ "status": {} })),
        config_map("same", json!({})),
    ];
    let class = CompiledClass::compile(&"a".repeat(64), &items);
    let findings = class.validate(&Policy::default(), &scope, &GuardedKeys::default());
    let order: Vec<_> =
        findings.iter().map(|f| (f.item.as_ref().map(|item| item.index), f.severity, f.reason)).collect();
    assert_eq!(
        order,
        [
            (None, Severity::Error, Reason::ClassInvalid),
            (Some(0), Severity::Error, Reason::RenderFailed),
            (Some(1), Severity::Warning, Reason::InvalidManifest),
            (Some(1), Severity::Error, Reason::GVKDenied),
            (Some(2), Severity::Error, Reason::DuplicateResource),
        ]
    );
}

#[test]
fn c37_a_job_that_would_run_again_gets_a_warning() {
    let job = |spec| manifest("batch/v1", "Job", "seed", json!({ "spec": spec }));
    let warnings = |spec| {
        validate(&[job(spec)])
            .iter()
            .filter(|finding| !finding.is_error() && finding.message.contains("will run again"))
            .count()
    };
    assert_eq!([warnings(json!({ "ttlSecondsAfterFinished": 0 })), warnings(json!({}))], [1, 0]);
}

/// Texts that are valid in some fields and invalid in others.
fn any_piece() -> impl Strategy<Value = String> {
    prop_oneof![
        Just("plain".to_owned()),
        Just("Upper".to_owned()),
        Just("a/b".to_owned()),
        Just("system:x".to_owned()),
        Just("{{ .Namespace.Name }}".to_owned()),
        Just("{{ .Class.Name }}-x".to_owned()),
        Just("{{ .Namespace.Labels.team }}".to_owned()),
        Just("{{ .Namespace.Labels.var.nsclass.io/team }}".to_owned()),
        Just("system:{{ .Namespace.Labels.var.nsclass.io/team }}".to_owned()),
        Just("{{ .Namespace.Labels.team".to_owned()),
        Just("{{ .Nothing }}".to_owned()),
        Just("{{ \"{{\" }}".to_owned()),
    ]
}

fn any_item() -> impl Strategy<Value = Value> {
    let kind = prop_oneof![
        Just(("v1", "ConfigMap")),
        Just((RBAC, "Role")),
        Just((RBAC, "ClusterRole")),
        Just((RBAC, "RoleBinding")),
        Just(("example.com/v1", "Widget")),
    ];
    let metadata = prop_oneof![
        6 => Just(json!({})),
        1 => Just(json!({ "ownerReferences": [] })),
        1 => Just(json!({ "annotations": { "nsclass.io/template": "false" } })),
        1 => any_piece().prop_map(|text| json!({ "annotations": { "a": text } })),
        1 => Just(json!({ "namespace": "{{ .Namespace.Name }}" })),
    ];
    (kind, any_piece(), any_piece(), metadata).prop_map(|((api_version, kind), name, text, metadata)| {
        let fields = json!({ "subjects": [{ "name": text }], "data": { "a": text } });
        let mut item = manifest(api_version, kind, &name, fields);
        extend(&mut item["metadata"], metadata);
        item
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]

    #[test]
    fn a04_with_valid_labels_admission_and_controller_agree(items in proptest::collection::vec(any_item(), 1..3)) {
        // All values are different, so items render to the same object only if they are duplicates in the class.
        let blue = Blue::labelled([("team", "x"), ("var.nsclass.io/team", "y")]);
        let refused = validate(&items).iter().any(Finding::is_error);
        prop_assert_eq!(blue.render(&items).is_err(), refused, "{}", verdict(&items));
    }
}
