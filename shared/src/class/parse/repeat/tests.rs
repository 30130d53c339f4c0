use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{
    class::{
        check::policy::Policy,
        parse::{CompiledClass, guarded::GuardedKeys, variables::Variables},
        render::{Fallback, RenderedItems, RenderedObject, Renderer},
    },
    testing::{Blue, group, role_binding, scope, verdict},
};

const ADMINS: &str = "var.nsclass.io/admins";
const ROBOTS: &str = "var.nsclass.io/robots";

fn each(key: &str, mut element: Value) -> Value {
    element[FOR_EACH_ANNOTATION] = json!(key);
    element
}

/// Groups, a fixed group, and accounts. It also needs the ordinary annotation `note`.
fn binding() -> Value {
    let robot = json!({ "kind": "ServiceAccount", "name": "{{ .Item }}" });
    let mut item = role_binding(json!([each(ADMINS, group("{{ .Item }}")), group("on-call"), each(ROBOTS, robot)]));
    item["metadata"]["annotations"] = json!({ "note": "{{ .Namespace.Annotations.note }}" });
    item
}

fn policy(from: &Value) -> Value {
    let spec = json!({ "ingress": [{ "from": from }] });
    json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "p" }, "spec": spec })
}

fn peer() -> Value {
    each(ADMINS, json!({ "podSelector": { "matchLabels": { "app": "{{ .Item }}" } } }))
}

/// The last of several renderings, each with the values that the one before recorded. A state is the two lists, and
/// whether the namespace has the note.
fn after(item: Value, states: &[(&str, &str, bool)]) -> RenderedItems {
    let class = CompiledClass::compile("standard", &[item]);
    states.iter().fold(RenderedItems::default(), |last, (admins, robots, has_note)| {
        let last = Variables::recorded("blue", "u-1", &last.values, "standard");
        let blue = Blue::annotated([(ADMINS, *admins), (ROBOTS, *robots), (if *has_note { "note" } else { "x" }, "")]);
        let steps = Renderer {
            class: &class,
            policy: &Policy::default(),
            kinds: &scope,
            guarded: &GuardedKeys::default(),
            today: blue.variables(),
            keys_in_binding: Some(last),
            has_recorded_all: &|_, _| true,
            latest: None,
        };
        let (mut rendered, fallbacks) = steps.render(Some(&last));
        if let Some(Fallback::SubjectsOnly { named, .. }) = fallbacks.into_values().next() {
            rendered.withheld[0].last = Some(named);
        }
        rendered
    })
}

/// The object that is applied, or else the one that the existing object follows or is limited to.
fn current(rendered: &RenderedItems) -> &RenderedObject {
    rendered.objects.first().or_else(|| rendered.withheld[0].last.as_ref()).unwrap()
}

fn subjects(rendered: &RenderedItems) -> String {
    let subjects = current(rendered).manifest["subjects"].as_array().unwrap();
    assert!(subjects.iter().all(|subject| subject[FOR_EACH_ANNOTATION].is_null()));
    subjects.iter().map(|subject| subject["name"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
}

#[test]
fn c76_an_element_repeats_in_the_order_that_was_written_and_a_bad_subject_is_left_out() {
    for (admins, robots, expected, error) in [
        ("web, api,web", "ci", "web api on-call ci", ""),
        (r#"["cn=b,ou=a"]"#, "", "cn=b,ou=a on-call", ""),
        ("a,system:masters,b", "", "a b on-call", "system user or group"),
        ("a", "Not_A_Name,ci", "a on-call ci", "is not a valid name for a ServiceAccount"),
    ] {
        let rendered = after(binding(), &[(admins, robots, true)]);
        let errors: String =
            rendered.left_out.iter().flat_map(|left_out| &left_out.findings).map(ToString::to_string).collect();
        assert_eq!((subjects(&rendered).as_str(), rendered.withheld.len()), (expected, 0));
        assert!(errors.contains(error) && errors.is_empty() == error.is_empty(), "{errors}");
    }
}

#[test]
fn c76_a_rule_without_peers_or_ports_is_left_out_and_the_policy_keeps_its_types() {
    let spec = |spec: Value, admins: &str| {
        let mut item = policy(&json!([]));
        item["spec"] = spec;
        after(item, &[("shop", "", true), (admins, "", true)]).objects[0].manifest["spec"].clone()
    };
    let shop = json!({ "podSelector": { "matchLabels": { "app": "shop" } } });
    let all = json!({ "podSelector": {} });
    let port = each(ROBOTS, json!({ "port": "{{ .Item }}" }));
    let both = json!(["Ingress", "Egress"]);
    let rules = json!({ "ingress": [{ "from": [peer()] }, { "from": [peer(), all] }], "egress": [{ "to": [peer()] }] });
    assert_eq!(spec(rules.clone(), ""), json!({ "ingress": [{ "from": [all] }], "policyTypes": both }));
    assert_eq!(spec(rules, "shop")["egress"], json!([{ "to": [shop] }]));
    let rules =
        json!({ "egress": [{ "ports": [port], "to": [peer()] }, { "to": [peer()] }], "policyTypes": ["Egress"] });
    assert_eq!(spec(rules, "shop"), json!({ "egress": [{ "to": [shop] }], "policyTypes": ["Egress"] }));
    let rule = each(ADMINS, json!({ "to": [{ "podSelector": { "matchLabels": { "app": "{{ .Item }}" } } }] }));
    assert_eq!(spec(json!({ "egress": [rule] }), ""), json!({ "policyTypes": both }));
}

#[test]
fn c50_an_invalid_peer_is_left_out_and_keeps_no_other() {
    let range = each(ADMINS, json!({ "ipBlock": { "cidr": "{{ .Item }}" } }));
    for (marked, list) in [(peer(), "a;b,shop"), (range, "192.0.2.1,192.0.2.0/33,192.0.2.0/24")] {
        let rendered = after(policy(&json!([marked])), &[(list, "", true)]);
        let from = rendered.objects[0].manifest["spec"]["ingress"][0]["from"].as_array().unwrap();
        assert!(from.len() == 1 && from[0].to_string().contains(list.rsplit(',').next().unwrap()), "{from:?}");
        assert_eq!(rendered.left_out.len(), 1);
    }
}

#[test]
fn c50_a_grant_that_cannot_be_rendered_follows_its_keys_right_after_a_switch() {
    let class = CompiledClass::compile("standard", &[binding()]);
    let blue = Blue::annotated([(ADMINS, "a")]);
    assert_eq!(
        subjects(&class.render_under(&Policy::default(), &blue.variables(), None, &scope, &GuardedKeys::default())),
        "a on-call"
    );
}

#[test]
fn c50_a_label_that_never_had_a_value_keeps_no_subject() {
    assert_eq!(subjects(&after(binding(), &[("a,b", "", false), ("a", "", false)])), "a on-call");
}

#[test]
fn c76_other_lists_than_subjects_cannot_end_up_empty() {
    let only = role_binding(json!([each(ADMINS, group("{{ .Item }}"))]));
    assert_eq!(Blue::default().render(&[only]).unwrap().objects[0].manifest["subjects"], json!([]));

    let mut custom = policy(&json!([peer()]));
    custom["apiVersion"] = json!("example.com/v1");
    custom["kind"] = json!("Widget");
    let rendered = after(custom, &[("shop", "", true), ("", "", true), ("", "", true)]);
    assert!(rendered.objects.is_empty() && rendered.withheld[0].findings[0].message.contains("would be empty"));
    let kept = json!([{ "podSelector": { "matchLabels": { "app": "shop" } } }]);
    assert_eq!(current(&rendered).manifest["spec"]["ingress"][0]["from"], kept);

    let rule = each(ADMINS, json!({ "apiGroups": [""], "resources": ["{{ .Item }}"], "verbs": ["get"] }));
    let item = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": { "name": "r" }, "rules": [rule],
    });
    assert!(after(item.clone(), &[("pods", "", true), ("", "", true), ("", "", true)]).withheld[0].withdrawn);
    assert!(!after(item, &[("pods", "", true), ("[", "", true)]).withheld[0].withdrawn);
}

#[test]
fn c18_c76_a_long_list_fails_its_item() {
    let list = (0..30_000).map(|number| number.to_string()).collect::<Vec<_>>().join(",");
    let rendered = after(policy(&json!([peer()])), &[(&list, "", true)]);
    assert!(rendered.objects.is_empty() && rendered.withheld[0].findings[0].message.contains("262144 bytes"));
}

#[test]
fn c19_c76_a_list_is_guarded_and_not_nested() {
    let mut whole = role_binding(json!([each(ADMINS, group("{{ .Item }}"))]));
    whole["metadata"] = json!({ "name": "{{ .Item }}", "annotations": { FOR_EACH_ANNOTATION: ROBOTS } });
    let mut outer = policy(&json!([peer()]));
    outer["spec"]["ingress"][0][FOR_EACH_ANNOTATION] = json!(ROBOTS);
    for (item, words) in [
        (role_binding(json!([each("admins", group("{{ .Item }}"))])), "only from a guarded key"),
        (role_binding(json!([each("{{ .Item }}", group("a"))])), "does not name an input, a label"),
        (role_binding(json!([each(ADMINS, group("{{ .Item }}{{ .Namespace.Labels.a }}"))])), "guarded keys, not"),
        (role_binding(json!([each(ADMINS, group("system:{{ .Item }}"))])), "system user or group"),
        (role_binding(json!([each(ADMINS, group("{{ .Item }}")), group("{{ .Item }}")])), ".Item needs a list"),
        (whole, "within another one"),
        (outer, "within another one"),
    ] {
        assert!(verdict(&[item]).contains(words), "{words}");
    }
    assert_eq!(verdict(&[binding()]), "");
}

#[test]
fn c19_a_grant_with_a_key_that_is_not_guarded_follows_no_value() {
    for subject in [each("note", group("{{ .Item }}")), group("{{ .Namespace.Annotations.note }}")] {
        let rendered = after(role_binding(json!([subject])), &[("", "", true); 2]);
        assert!(rendered.objects.is_empty() && rendered.withheld[0].last.is_none());
    }
}

#[test]
fn c76_the_key_is_an_ordinary_one_without_item() {
    let mut plain = policy(&json!([peer()]));
    plain["metadata"]["annotations"] = json!({ "nsclass.io/template": "false" });
    for item in [policy(&json!([each(ADMINS, json!({ "a": "b" }))])), plain] {
        assert_eq!(after(item.clone(), &[("a,b", "", true)]).objects[0].manifest["spec"], item["spec"]);
    }
}

proptest! {
    #[test]
    fn c76_a_binding_has_the_last_readable_lists_whatever_else_fails(
        states in prop::collection::vec(("[abc]?(,[abc])?|\\[", "[xy]?|\\[", any::<bool>()), 0..5),
    ) {
        let later = states.iter().map(|(admins, robots, has_note)| (admins.as_str(), robots.as_str(), *has_note));
        let states: Vec<_> = [("a,b", "x", true)].into_iter().chain(later).collect();
        let admins = states.iter().rev().map(|state| state.0).find(|list| *list != "[").unwrap();
        let robots = states.iter().rev().map(|state| state.1).find(|list| *list != "[").unwrap();
        let mut expected: Vec<&str> = admins.split(',').chain(["on-call", robots]).filter(|name| !name.is_empty()).collect();
        expected.dedup();
        let rendered = after(binding(), &states);
        prop_assert_eq!(subjects(&rendered), expected.join(" "));
        prop_assert!(rendered.withheld.iter().all(|withheld| !withheld.withdrawn));
    }
}
