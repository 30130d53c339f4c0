use std::sync::Arc;

use serde_json::{Value, json};

use crate::{
    class::{
        check::policy::Policy,
        finding::sentences,
        parse::{CompiledClass, ReadClass, compose, guarded::GuardedKeys},
        render::RenderedItems,
        rights::{State, needed},
    },
    testing::{Blue, config_map, group, role_binding, scope},
};

const KEY: &str = "var.nsclass.io/x";

fn class(spec: Value) -> CompiledClass<'static> {
    ReadClass::of_value("standard", spec).unwrap().compiled
}

/// A spec that declares the input `x`, and has a `ConfigMap` with this text.
fn spec(input: &Value, text: &str) -> Value {
    json!({ "values": { "n": 8 }, "inputs": { "x": input }, "resources": [config_map("a", json!({ "out": text, "n": "{{ .Values.n }}" }))] })
}

fn render(class: &CompiledClass<'_>, namespace: &Blue) -> RenderedItems {
    class.render_under(&Policy::default(), &namespace.variables(), None, &scope, &GuardedKeys::default())
}

fn findings(spec: Value) -> String {
    sentences(&class(spec).validate(&Policy::default(), &scope, &GuardedKeys::default()))
}

fn annotated(mut item: Value, key: &str, value: &str) -> Value {
    item["metadata"]["annotations"][format!("nsclass.io/{key}")] = value.into();
    item
}

#[test]
fn c120_an_input_is_its_annotation_or_its_label_or_else_its_default_which_is_not_recorded() {
    for (input, default) in [
        (json!({ "type": "quantity", "default": "{{ .Values.n }}" }), "8"),
        (json!({ "type": "integer", "enum": [1, 2], "default": 1 }), "1"),
        (json!({ "default": false }), "false"),
        (json!({ "type": "list", "default": "a, b" }), "a,b"),
        (
            json!({ "type": "list", "default": ["{{ .Namespace.Name }}-admins", "ou=a,dc=b"] }),
            r#"["blue-admins","ou=a,dc=b"]"#,
        ),
    ] {
        let class = class(spec(&input, "{{ .Inputs.x }}"));
        assert_eq!(class.findings(), []);
        for (namespace, value, recorded) in [
            (Blue::default(), default, 0),
            (Blue::labelled([(KEY, "2")]), "2", 1),
            (Blue::annotated([(KEY, "2")]), "2", 1),
        ] {
            let rendered = render(&class, &namespace);
            assert_eq!(rendered.objects[0].manifest["data"]["out"], value);
            assert_eq!(rendered.values.len(), recorded);
        }
    }
}

#[test]
fn c121_a_bad_value_is_named_fails_what_reads_it_and_is_not_recorded() {
    for (input, values, allowed) in [
        (
            json!({ "type": "quantity", "default": 1 }),
            &["16GB", "", "Gi", "-1", "1\n"][..],
            "a quantity such as 8, 500m or 16Gi",
        ),
        (json!({ "type": "integer" }), &["010", "1.0"], "an integer such as 10"),
        (json!({ "type": "integer", "min": 2 }), &["1", "-3"], "an integer of at least 2"),
        (
            json!({ "type": "quantity", "min": "1Gi", "max": "256Gi" }),
            &["6400Gi", "1G", "1e99"],
            "a quantity from 1Gi to 256Gi",
        ),
        (json!({ "type": "boolean" }), &["True", "yes"], "true or false"),
        (json!({ "enum": ["small", "large"] }), &["Large"], r#"one of "small", "large""#),
        (json!({ "type": "list" }), &["- a\n- b", "[a]"], r#"a list such as a,b or ["a", "b"]"#),
    ] {
        let mut spec = spec(&input, "{{ .Inputs.x }}");
        spec["namespaceMetadata"] = json!({ "annotations": { "a": "{{ .Inputs.x }}" } });
        let class = class(spec);
        for value in values {
            let namespace = Blue::annotated([(KEY, value)]);
            assert_eq!(
                class.bad_values(&namespace.variables())[0].to_string(),
                format!("the annotation {KEY} cannot be {value:?}; write {allowed}")
            );
            let rendered = render(&class, &namespace);
            assert!(rendered.objects.is_empty() && rendered.values.is_empty(), "{rendered:?}");
            assert!(class.render_metadata(&namespace.variables()).0.is_empty());
        }
    }
}

#[test]
fn c121_bounds_are_allowed_in_any_unit_and_must_fit_the_declaration() {
    let bounded = class(spec(&json!({ "type": "quantity", "min": "1Gi", "max": "2Gi" }), "{{ .Inputs.x }}"));
    for value in ["1024Mi", "2e9", "2Gi"] {
        assert_eq!(bounded.bad_values(&Blue::annotated([(KEY, value)]).variables()), [], "{value}");
    }

    for (input, field) in [
        (json!({ "type": "quantity", "max": "4Gi", "default": "8Gi" }), "x.default"),
        (json!({ "type": "integer", "min": 3, "max": 2 }), "x.max"),
        (json!({ "type": "quantity", "max": "lots" }), "x.max"),
        (json!({ "min": 1 }), "x.min"),
    ] {
        let said = findings(spec(&input, "{{ .Inputs.x }}"));
        assert!(said.contains(field), "{input}: {said}");
    }
}

#[test]
fn c121_a_required_string_is_missing_if_it_is_empty() {
    let class = class(spec(&json!({ "required": true }), "{{ .Inputs.x }}"));

    for namespace in [Blue::annotated([(KEY, "")]), Blue::labelled([(KEY, "")])] {
        let bad_values = class.bad_values(&namespace.variables());
        assert_eq!(bad_values[0].problem, format!("{KEY} is required, but empty"));

        let rendered = render(&class, &namespace);
        assert_eq!(rendered, render(&class, &Blue::default()));
        assert_eq!(rendered.objects, []);
    }
}

#[test]
fn c121_a_required_list_and_an_optional_string_can_be_empty() {
    for input in [json!({ "type": "list", "required": true }), json!({}), json!({ "default": "a" })] {
        let class = class(spec(&input, "{{ .Inputs.x }}"));
        let namespace = Blue::annotated([(KEY, "")]);

        assert_eq!(class.bad_values(&namespace.variables()), [], "{input}");
        assert_eq!(render(&class, &namespace).objects[0].manifest["data"]["out"], "", "{input}");
    }
}

#[test]
fn c120_mistakes_in_declarations_and_templates_say_what_to_write() {
    let plain = "{{ .Inputs.x }}";
    for (input, text, expected) in [
        (json!({}), "{{ .Inputs.other }}", "declare it in spec.inputs"),
        (json!({}), "{{ .Inputs.x | each }}", "an input of type list"),
        (json!({ "required": true, "default": "a" }), plain, "cannot have a default"),
        (json!({ "enum": ["a"], "default": "b" }), plain, r#"cannot be "b""#),
        (json!({ "type": "integer", "enum": ["a"] }), plain, "write an integer"),
        (json!({ "type": "list", "enum": ["a"] }), plain, "cannot have an enum"),
        (
            json!({ "default": 0.5 }),
            plain,
            "spec.inputs.x.default: this is neither a string nor an integer; put the value in quotes",
        ),
        (json!({ "default": "{{ .Namespace.Labels.a }}" }), plain, "can use only"),
        (json!({ "required": true }), "a", "spec.inputs.x: nothing in this class reads it"),
        (json!({}), "{{- .Inputs.x | quote -}}", "write {{ .Inputs.x }}"),
        (json!({}), r#"a {{ required "a | b" .Values.n }}"#, "write {{ .Values.n }}"),
        (
            json!({}),
            r#"{{ default "a" (index .Namespace.Labels "b") | upper }}"#,
            r#"write {{ .Namespace.Labels.b | default "a" | upper }}"#,
        ),
    ] {
        let said = findings(spec(&input, text));
        assert!(said.contains(expected), "{input} {text}: {said}");
    }
}

#[test]
fn c120_a_condition_or_a_list_must_fit_its_input() {
    for (input, key, text, expected) in [
        (json!({ "type": "boolean" }), "when", ".Inputs.x", "write .Inputs.x=true"),
        (json!({ "type": "list" }), "when", ".Inputs.x=a", "is a list"),
        (json!({ "enum": ["a"] }), "when", ".Inputs.x notin (a, b)", r#"can never be "b""#),
        (json!({}), "when", ".Inputs.other=a", "declare it"),
        (json!({}), "for-each", ".Inputs.x", "is not a list"),
    ] {
        let said = findings(
            json!({ "inputs": { "x": input }, "resources": [annotated(config_map("a", json!({})), key, text)] }),
        );
        assert!(said.contains(expected), "{text}: {said}");
    }
}

#[test]
fn c19_an_input_does_not_hide_the_key_of_a_tenant_beside_it() {
    let labels = json!({ "a": "{{ .Inputs.x | default .Namespace.Labels.theirs }}" });
    assert!(
        findings(json!({ "inputs": { "x": {} }, "namespaceMetadata": { "labels": labels } })).contains("can use only")
    );
}

#[test]
fn c122_a_rewrite_with_inputs_changes_no_object() {
    let item = |prefix: &str| {
        let item = annotated(config_map("{{ .Item }}", json!({})), "when", &format!("{prefix}x in (a, b)"));
        annotated(item, "for-each", &format!("{prefix}all"))
    };
    let namespace = Blue::labelled([(KEY, "a"), ("var.nsclass.io/all", "b")]);
    let old = render(&class(json!({ "resources": [item("var.nsclass.io/")] })), &namespace);
    let new = render(
        &class(json!({ "inputs": { "x": {}, "all": { "type": "list" } }, "resources": [item(".Inputs.")] })),
        &namespace,
    );
    assert_eq!((old.objects.len(), old), (1, new));
}

#[test]
fn c122_each_item_and_key_uses_the_declaration_of_its_own_class() {
    let part = |name: &str, includes: &[&str]| {
        let spec = json!({
            "includes": includes, "inputs": { "x": { "default": name }, "unread": { "required": true } },
            "resources": [config_map(name, json!({ "out": "{{ .Inputs.x }}" }))], "namespaceMetadata": { "labels": { name: "{{ .Inputs.x }}" } },
        });
        Arc::new(ReadClass::of_value(name, spec).unwrap().compiled)
    };
    let class = compose(&part("team", &["base"]), &GuardedKeys::default(), &|name| Ok(part(name, &[])));
    let namespace = Blue::default();
    let objects = render(&class, &namespace).objects;
    assert_eq!(objects.iter().filter(|object| object.manifest["data"]["out"] == object.name).count(), 2);
    assert_eq!(
        json!(class.render_metadata(&namespace.variables()).0.labels),
        json!({ "base": "base", "team": "team" })
    );
    assert_eq!(class.bad_values(&namespace.variables()), []);
}

#[test]
fn c122_a_changed_default_needs_the_rights_of_all_that_depends_on_it() {
    let state = |default: &str, unread: &str| {
        let grant = role_binding(json!([group("devs")]));
        let spec = json!({
            "inputs": { "x": { "default": default }, "unread": { "default": unread } },
            "resources": [annotated(grant.clone(), "when", ".Inputs.x=prod"), grant, config_map("a", json!({}))],
            "namespaceMetadata": { "labels": { "a": "{{ .Inputs.x }}" } },
        });
        State {
            class: ReadClass::of_value("team", spec),
            suspended: false,
            has_finalizer: true,
            owners: None,
            removals_until: Ok(None),
        }
    };
    assert_eq!(needed(Some(&state("prod", "a")), Some(&state("prod", "b"))), []);
    let rights = needed(Some(&state("prod", "a")), Some(&state("dev", "a")));
    let (of_keys, of_items): (Vec<_>, Vec<_>) = rights.iter().partition(|right| right.field == "namespaceMetadata");
    assert_eq!((of_keys.len(), of_items.len()), (1, 4));
    assert!(of_items.iter().all(|right| right.items.iter().map(|item| item.index).eq([0, 1])));
}
