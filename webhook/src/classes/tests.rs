use nsclass_shared::{config::Config, identity::Gvk, kinds::Scope};
use serde_json::{Value, json};

use super::*;
use crate::{answer::Denial, review};

/// Serves all kinds except `Widget`.
fn kinds(gvk: &Gvk) -> Scope {
    match &*gvk.kind {
        "Widget" => Scope::NotServed,
        "ClusterRole" => Scope::ClusterScoped,
        _ => Scope::Namespaced,
    }
}

fn judge(operation: &str, object: &Value, old: &Value) -> Result<Answer, Failure> {
    judge_text(&request(operation, object, old).to_string())
}

fn judge_text(request: &str) -> Result<Answer, Failure> {
    let settings = Arc::new(ArcSwap::from_pointee(Config::default().settings().unwrap()));
    let classes = Classes::new(settings, kinds, None);
    let body = format!(r#"{{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{request}}}"#);
    // Without permission checks, the result is ready immediately.
    classes.decide(&review::decode(body.as_bytes())?).now_or_never().expect("ready")
}

fn request(operation: &str, object: &Value, old: &Value) -> Value {
    json!({
        "uid": "u", "kind": { "group": GROUP, "version": "v1alpha1", "kind": "NamespaceClass" }, "name": "std",
        "operation": operation, "object": object, "oldObject": old,
    })
}

fn class(items: &Value) -> Value {
    json!({ "metadata": { "name": "std" }, "spec": { "resources": items } })
}

fn map(name: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name } })
}

fn denial(answer: Result<Answer, Failure>) -> Denial {
    match answer {
        Ok(Answer::Denied(denial)) => denial,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a05_each_error_is_a_finding_with_path_rule_and_remedy() {
    let items = json!([
        { "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "other" } },
        { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a", "finalizers": ["x/y"] } },
        { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "b" }, "data": { "x": "{{ .Namespace.Nmae }}" } },
        map("twice"),
        map("twice"),
        { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "Not_A_Name" } },
        { "apiVersion": "example.com/v1", "kind": "Widget", "metadata": { "name": "w" } },
    ]);
    let denial = denial(judge("CREATE", &class(&items), &json!(null)));
    insta::assert_snapshot!(denial.message.replace(". spec", ".\nspec"), @r#"
    spec.resources[0].kind (v1/Namespace other): v1/Namespace is denied by a built-in rule: a class cannot create namespaces; remove the item, or ask the operator's administrator to add "v1/Namespace" to policy.permit.
    spec.resources[1].metadata.finalizers (v1/ConfigMap a): a class cannot set it: the object could not be deleted if no controller removes the finalizer; remove the field.
    spec.resources[2].data.x (v1/ConfigMap b): ".Namespace.Nmae" is not a variable (at character 4); the variables are .Namespace.Name, .Namespace.UID, .Namespace.Labels.<key>, .Namespace.Annotations.<key>, .Class.Name, .Inputs.<name in spec.inputs> and .Values.<key of spec.values>; for the braces of another tool write {{ "{{" }}, because nsclass.io/template: "false" also turns off these variables.
    spec.resources[4] (v1/ConfigMap twice): is the same object as spec.resources[3] (v1/ConfigMap twice); remove one of the two items, or rename it.
    spec.resources[5].metadata.name (v1/ConfigMap Not_A_Name): "Not_A_Name" is not a DNS subdomain (lower-case letters, digits, - and ., at most 253); change the name or its variables so that every ConfigMap gets a valid name
    "#);
    assert_eq!(denial.causes.len(), 5);
    insta::assert_debug_snapshot!(denial.warnings, @r#"
    [
        "spec.resources[6].kind: the API server does not serve this kind",
    ]
    "#);
}

#[test]
fn a05_creating_and_changing_a_class_have_the_same_result() {
    let old = class(&json!([map("old")]));
    for items in [json!([map("a"), map("a"), map("B")]), json!([map("a")]), json!([]), json!("text"), json!(null)] {
        for spec in [json!({ "resources": items }), json!({ "resources": items, "drift": "Mend" }), json!(null)] {
            let new = json!({ "metadata": { "name": "std" }, "spec": spec });
            assert_eq!(judge("CREATE", &new, &json!(null)), judge("UPDATE", &new, &old), "{new}");
        }
    }
}

#[test]
fn a05_an_unknown_kind_is_only_a_warning() {
    let items = json!([{ "apiVersion": "example.com/v1", "kind": "Widget", "metadata": { "name": "w" } }]);
    let answer = judge("CREATE", &class(&items), &json!(null));
    insta::assert_debug_snapshot!(answer, @r#"
    Ok(
        Allowed {
            warnings: [
                "spec.resources[0].kind: the API server does not serve this kind",
            ],
        },
    )
    "#);
}

#[test]
fn c06_a_name_that_is_too_long_for_a_label_is_refused() {
    let mut long = class(&json!([map("a")]));
    long["metadata"]["name"] = json!("x".repeat(64));
    assert!(denial(judge("CREATE", &long, &json!(null))).message.contains("more than 63 characters"));
}

#[test]
fn a06_an_update_that_does_not_change_an_invalid_spec_is_allowed() {
    let bad = class(&json!([{ "kind": 1 }]));
    let mut released = bad.clone();
    released["metadata"]["finalizers"] = json!([]);
    assert_eq!(judge("UPDATE", &released, &bad), Ok(Answer::Unjudged));
    // The same value as a different text.
    let body = request("UPDATE", &released, &bad).to_string().replacen(r#""spec":{"#, r#""spec": {  "#, 1);
    assert_eq!(judge_text(&body), Ok(Answer::Unjudged));
    let mut edited = bad.clone();
    edited["spec"]["resources"] = json!([{ "kind": 1 }, map("Not_A_Name")]);
    denial(judge("UPDATE", &edited, &bad));
}

#[test]
fn bad05_fields_that_do_not_match_the_operation_are_ignored() {
    let good = class(&json!([map("a")]));
    let bad = class(&json!([map("Not_A_Name")]));
    let allowed = Ok(Answer::Allowed { warnings: vec![] });
    assert_eq!(judge("CREATE", &good, &bad), allowed);
    denial(judge("CREATE", &bad, &bad));
    assert_eq!(judge("UPDATE", &good, &json!(null)), allowed);
    denial(judge("UPDATE", &bad, &json!(null)));
    assert_eq!(judge("DELETE", &json!(null), &bad), allowed);
    assert_eq!(judge("DELETE", &json!(null), &json!(null)), Ok(Answer::Unjudged));
    for operation in ["CREATE", "UPDATE"] {
        assert!(matches!(judge(operation, &json!(null), &json!(null)), Err(Failure::Malformed(_))));
    }
    denial(judge("CREATE", &json!({ "metadata": { "name": "std" } }), &json!(null)));
    assert!(matches!(judge("CREATE", &json!([1]), &json!(null)), Err(Failure::Malformed(_))));
}

#[test]
fn bad03_a_class_that_is_nested_too_deep_is_denied_with_the_limit() {
    for depth in [65, 130, 9_000] {
        let deep = format!("{}{}", "[".repeat(depth), "]".repeat(depth));
        let item =
            format!(r#"{{"apiVersion":"v1","kind":"ConfigMap","metadata":{{"name":"a"}},"data":{{"x":{deep}}}}}"#);
        let text = format!(
            r#"{{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{{"uid":"u","operation":"CREATE",
            "kind":{{"group":"nsclass.io","kind":"NamespaceClass"}},"object":{{"metadata":{{"name":"std"}},"spec":{{"resources":[{item}]}}}}}}}}"#
        );
        let settings = Arc::new(ArcSwap::from_pointee(Config::default().settings().unwrap()));
        let answer = Classes::new(settings, kinds, None)
            .decide(&review::decode(text.as_bytes()).unwrap())
            .now_or_never()
            .expect("ready");
        let message = denial(answer).message;
        assert!(message.contains("levels deep") || message.contains("recursion limit"), "{message}");
    }
}

#[test]
fn c47_deleting_a_class_in_use_is_allowed_with_a_warning() {
    let mut used = class(&json!([map("a")]));
    let delete = |class: &Value| match judge("DELETE", &json!(null), class) {
        Ok(Answer::Allowed { warnings }) => warnings.join("\n"),
        other => panic!("{other:?}"),
    };
    assert_eq!(delete(&used), "", "no namespace uses it");
    used["status"] = json!({ "namespaces": { "total": 1, "ready": 1, "failing": 0 } });
    insta::assert_snapshot!(delete(&used), @"spec.onDelete: its objects in 1 namespace will be deleted after 1m; to keep them, create the class again before that");
    used["status"]["namespaces"]["total"] = json!(10_000);
    used["spec"]["onDelete"] = json!("Orphan");
    used["spec"]["optOutDelay"] = json!("1h30m");
    insta::assert_snapshot!(delete(&used), @"spec.onDelete: its objects in 10000 namespaces will be orphaned after 1h30m; to manage them, create the class again bef…");
    used["spec"] = json!({ "no": "longer valid" });
    insta::assert_snapshot!(delete(&used), @"spec.onDelete: its objects in 10000 namespaces will be deleted after 1m; to keep them, create the class again before th…");
    used["metadata"]["deletionTimestamp"] = json!("2026-11-30T00:00:00Z");
    assert_eq!(judge("DELETE", &json!(null), &used), Ok(Answer::Unjudged));
}

#[test]
fn c47_an_invalid_time_is_refused_with_an_example() {
    let old = class(&json!([map("a")]));
    let mut new = old.clone();
    new["metadata"]["annotations"] = json!({ "nsclass.io/allow-removals-until": "in an hour" });
    let refused = denial(judge("UPDATE", &new, &old)).message;
    insta::assert_snapshot!(refused, @"metadata.annotations[nsclass.io/allow-removals-until]: is not a valid time; write it like 2026-12-17T18:00:00Z");
    assert_eq!(denial(judge("CREATE", &new, &json!(null))).message, refused);
    assert_eq!(
        judge("UPDATE", &new, &new),
        Ok(Answer::Unjudged),
        "an unchanged annotation does not block other changes"
    );
    new["metadata"]["annotations"] = json!({ "nsclass.io/allow-removals-until": "2026-12-17T18:00:00Z" });
    assert_eq!(judge("UPDATE", &new, &old), Ok(Answer::Allowed { warnings: vec![] }));
}

#[test]
fn a06_a_class_that_became_invalid_can_be_suspended() {
    let bad = class(&json!([{ "kind": 1 }]));
    let mut suspended = bad.clone();
    suspended["metadata"]["annotations"] = json!({ "nsclass.io/suspend": "true" });
    assert_eq!(judge("UPDATE", &suspended, &bad), Ok(Answer::Allowed { warnings: vec![] }));
}

#[test]
fn a06_a_write_is_refused_only_for_errors_in_what_it_adds_or_changes() {
    let denied = |name: &str| json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
    let stored = class(&json!([denied("old"), map("a")]));
    let refused_paths = |items: Value| match judge("UPDATE", &class(&items), &stored).unwrap() {
        Answer::Denied(denial) => denial.message.matches("spec.resources[").count(),
        _ => 0,
    };

    assert_eq!(refused_paths(json!([map("b"), denied("old")])), 0);
    assert_eq!(refused_paths(json!([denied("old"), denied("new")])), 1);
    assert_eq!(refused_paths(json!([denied("renamed"), map("a")])), 1);
    assert_ne!(refused_paths(json!([denied("old"), map("a"), map("a")])), 0);

    let mut restored = stored.clone();
    restored["metadata"]["finalizers"] = json!([nsclass_shared::names::FINALIZER]);
    assert!(!matches!(judge("CREATE", &restored, &json!(null)).unwrap(), Answer::Denied(_)));
    denial(judge("CREATE", &stored, &json!(null)));
}

#[test]
fn c19_a_guardrail_reads_keys_of_tenants_only_in_its_labels_and_annotations() {
    let quota = |note: &str, cpu: &str| {
        let metadata = json!({ "name": "compute", "annotations": { "note": note } });
        class(
            &json!([{ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": { "hard": { "cpu": cpu } } }]),
        )
    };
    let of_tenant = r#"{{ .Namespace.Labels.cpu | default "4" }}"#;

    let refusal = denial(judge("CREATE", &quota("", of_tenant), &json!(null))).message;
    assert!(refusal.contains("spec.hard.cpu") && refusal.contains("add cpu to policy.guardedKeys"), "{refusal}");

    let guarded = quota(of_tenant, "{{ .Namespace.Labels.var.nsclass.io/cpu }}");
    assert!(!matches!(judge("CREATE", &guarded, &json!(null)).unwrap(), Answer::Denied(_)));
}
