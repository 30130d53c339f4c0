use serde_json::json;

use super::*;
use crate::{
    class::{
        check::policy::Policy,
        parse::{CompiledClass, guarded::GuardedKeys},
        render::RenderedItems,
    },
    testing::{Blue, config_map, group, role_binding, scope, verdict},
};

const ADMINS: &str = "var.nsclass.io/admins";

fn each(list: &str, name: &str) -> Value {
    let mut item = role_binding(json!([group("{{ .Item }}")]));
    item["metadata"] = json!({ "name": name, "annotations": { FOR_EACH_ANNOTATION: list } });
    item
}

/// The last of several renderings, each with the values that the one before recorded.
fn after(lists: &[&str]) -> RenderedItems {
    let class =
        CompiledClass::compile("standard", &[each(ADMINS, "{{ .Item | lower }}"), config_map("about", json!({}))]);
    lists.iter().fold(RenderedItems::default(), |last, list| {
        let last = Variables::recorded("blue", "u-1", &last.values, "standard");
        class.render_under(
            &Policy::default(),
            &Blue::annotated([(ADMINS, list)]).variables(),
            Some(&last),
            &scope,
            &GuardedKeys::default(),
        )
    })
}

fn names(rendered: &RenderedItems) -> String {
    rendered.objects.iter().map(|object| object.name.as_str()).collect::<Vec<_>>().join(" ")
}

#[test]
fn c69_each_element_gives_one_object() {
    for (list, objects, error) in [
        (" b , a,,a\nc", "a b c about", ""),
        (r#"["cn=a,ou=b", 7]"#, "7 cn=a,ou=b about", ""),
        ("", "about", ""),
        ("[a, b]", "about", "not a JSON array"),
        ("a,A", "a about", "two elements"),
        ("a,system:masters", "a about", "system user or group"),
        (&(0..100).collect::<Value>().to_string(), "about", "leave room for 99"),
    ] {
        let rendered = after(&[list]);
        let errors: String =
            rendered.withheld.iter().flat_map(|withheld| &withheld.findings).map(ToString::to_string).collect();
        assert_eq!(names(&rendered), objects);
        assert!(errors.contains(error) && errors.is_empty() == error.is_empty(), "{list}: {errors}");
    }
    assert_eq!(names(&Blue::labelled([(ADMINS, "a")]).render(&[each(ADMINS, "{{ .Item }}")]).unwrap()), "a");
    assert_eq!(names(&Blue::default().render(&[each(ADMINS, "{{ .Item }}")]).unwrap()), "");
}

#[test]
fn c69_only_a_list_that_can_be_read_revokes_a_grant() {
    let revoked = |lists: &[&str]| after(lists).revoked.into_iter().map(|grant| grant.1).collect::<Vec<_>>().join(" ");
    assert_eq!(revoked(&["a,b", "["]), "");
    assert_eq!(revoked(&["a,b", "[", "a"]), "b");
    assert_eq!(revoked(&["a", "a,b,no/name", "no/name"]), "a b");
}

#[test]
fn c19_c69_a_list_is_guarded_and_names_its_objects() {
    for (item, words) in [
        (each("admins", "{{ .Item }}"), "only from a guarded key"),
        (each(".Namespace.Labels.admins", "{{ .Item }}"), "only from a guarded key"),
        (each(".Namespace.Name", "{{ .Item }}"), "does not name an input, a label"),
        (each(ADMINS, "all"), "add {{ .Item }} to the name"),
        (config_map("{{ .Item }}", json!({})), ".Item needs a list"),
        (role_binding(json!([group("{{ .Namespace.Labels.a | sha256sum | trunc 3 }}")])), "guarded keys, not"),
    ] {
        assert!(verdict(&[item]).contains(words), "{words}");
    }
    assert_eq!(verdict(&[each(ADMINS, "{{ .Item }}"), each("var.nsclass.io/other", "{{ .Item }}")]), "");
}
