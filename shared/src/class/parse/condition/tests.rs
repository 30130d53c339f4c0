use serde_json::{Value, json};

use crate::{
    class::{
        check::policy::Policy,
        parse::{CompiledClass, ReadClass, guarded::GuardedKeys},
        render::RenderedItems,
    },
    testing::{Blue, config_map, group, manifest, role_binding, scope},
};

const ADMINS: &str = "var.nsclass.io/admins";

/// A class with the list `admins`.
fn class_with(is_required: bool, items: &[Value]) -> CompiledClass<'static> {
    let spec = json!({ "inputs": { "admins": { "type": "list", "required": is_required } }, "resources": items });
    let class = ReadClass::of_value("standard", spec).unwrap().compiled;
    assert_eq!(class.errors().count(), 0, "{:?}", class.findings());
    class
}

fn when(condition: &str, mut item: Value) -> Value {
    item["metadata"]["annotations"]["nsclass.io/when"] = json!(condition);
    item
}

fn binding_of_admins() -> Value {
    let mut subject = group("{{ .Item }}");
    subject["nsclass.io/for-each"] = json!(".Inputs.admins");
    role_binding(json!([subject]))
}

fn role() -> Value {
    let rules = json!({ "rules": [{ "apiGroups": [""], "resources": ["pods"], "verbs": ["get"] }] });
    manifest("rbac.authorization.k8s.io/v1", "Role", "reader", rules)
}

fn policy(spec: &Value) -> Value {
    manifest("networking.k8s.io/v1", "NetworkPolicy", "guard", json!({ "spec": spec }))
}

/// Renders a namespace that had the admin `devs`, and whose key has this value today.
fn render_after_change(class: &CompiledClass<'_>, admins: Option<&str>) -> RenderedItems {
    let before = Blue::annotated([(ADMINS, "devs")]);
    let values = class.values(&before.variables());
    let recorded = before.variables().with_recorded(&values);

    let today = admins.map_or_else(Blue::default, |admins| Blue::annotated([(ADMINS, admins)]));
    class.render_under(&Policy::default(), &today.variables(), Some(&recorded), &scope, &GuardedKeys::default())
}

#[test]
fn c60_a_list_in_a_condition_is_set_if_it_has_elements() {
    let with_elements = when(".Inputs.admins", config_map("some", json!({})));
    let without_elements = when("!.Inputs.admins", config_map("none", json!({})));
    let class = class_with(false, &[with_elements, without_elements]);

    for (admins, expected) in [
        (Some("devs"), "some"),
        (Some(r#"["", "a,b"]"#), "some"),
        (Some(""), "none"),
        (Some(" , "), "none"),
        (Some("[]"), "none"),
        (None, "none"),
    ] {
        let objects = render_after_change(&class, admins).objects;
        assert_eq!(objects.iter().map(|object| &object.name).collect::<Vec<_>>(), [expected], "{admins:?}");
    }
}

#[test]
fn c50_c60_emptying_the_list_in_a_condition_revokes_its_grants() {
    let class = class_with(true, &[when(".Inputs.admins", role()), when(".Inputs.admins", binding_of_admins())]);

    let rendered = render_after_change(&class, Some(""));

    assert_eq!(rendered.objects, []);
    assert_eq!(rendered.withheld, []);
    assert_eq!(rendered.revoked.len(), 2);
}

#[test]
fn c50_c60_an_unreadable_list_in_a_condition_takes_no_grant_away() {
    let class = class_with(false, &[when(".Inputs.admins", role()), when(".Inputs.admins", binding_of_admins())]);

    let rendered = render_after_change(&class, Some("- devs"));

    assert_eq!(rendered.withheld.iter().map(|item| item.withdrawn).collect::<Vec<_>>(), [false, false]);
    assert!(rendered.revoked.is_empty(), "{:?}", rendered.revoked);
}

#[test]
fn c121_a_missing_required_list_in_a_condition_ends_a_grant_and_keeps_a_guardrail() {
    let items = [policy(&json!({ "podSelector": {} })), role(), binding_of_admins()];
    let class = class_with(true, &items.map(|item| when(".Inputs.admins", item)));

    let rendered = render_after_change(&class, None);

    assert_eq!(rendered.withheld.iter().map(|item| item.withdrawn).collect::<Vec<_>>(), [false, true, true]);
}

#[test]
fn c128_a_missing_required_list_in_the_condition_of_an_element_fails_its_item() {
    let rule = json!({ "nsclass.io/when": ".Inputs.admins", "ports": [{ "port": 22 }] });
    let class = class_with(true, &[policy(&json!({ "podSelector": {}, "ingress": [rule] }))]);

    let new = Blue::default();
    let rendered = class.render_under(&Policy::default(), &new.variables(), None, &scope, &GuardedKeys::default());

    assert_eq!(rendered.objects, []);
    assert_eq!(rendered.withheld.len(), 1);
}

#[test]
fn c112_a_list_is_frozen_unless_a_shorter_one_can_only_end_grants() {
    struct Case {
        name: &'static str,
        items: Vec<Value>,
        is_frozen: bool,
    }
    let grant = || when(".Inputs.admins", binding_of_admins());
    let cases = [
        Case { name: "only grants test it", items: vec![grant(), when(".Inputs.admins", role())], is_frozen: false },
        Case {
            name: "a guardrail tests it too",
            items: vec![grant(), when(".Inputs.admins", policy(&json!({ "podSelector": {} })))],
            is_frozen: true,
        },
        Case { name: "an empty list gives a grant", items: vec![when("!.Inputs.admins", role())], is_frozen: true },
        Case {
            name: "another item would take the place of the grant",
            items: vec![grant(), role_binding(json!([group("everybody")]))],
            is_frozen: true,
        },
    ];

    for Case { name, items, is_frozen } in cases {
        assert_eq!(class_with(false, &items).deciding_keys().contains(ADMINS), is_frozen, "{name}");
    }
}
