use serde_json::{Value, json};

use super::*;
use crate::{
    class::parse::ReadClass,
    testing::{config_map, role_binding},
};

fn classes() -> Vec<ClassKeys> {
    let text = |name: &str, template: &str| config_map(name, json!({ "a": template }));
    let groups = role_binding(
        json!([{ "nsclass.io/for-each": "var.nsclass.io/groups", "kind": "Group", "name": "{{ .Item }}" }]),
    );
    let specs = json!({
        "base": { "inputs": { "cpu": { "type": "quantity" }, "size": { "required": true } }, "resources": [text("cpu", "{{ .Inputs.cpu }}"), text("size", "{{ .Inputs.size }}")] },
        "team": { "includes": ["base"], "resources": [groups, text("size", "{{ .Namespace.Labels.var.nsclass.io/zone1 }}")] },
        "preview": { "namespaceSelector": { "matchLabels": { "var.nsclass.io/sizes": "x" } }, "resources": [text("a", "{{ .Namespace.Labels.var.nsclass.io/group }}")] },
    });
    let keys =
        |(name, spec): (&String, &Value)| ClassKeys::of(&ReadClass::of_value(name, spec.clone()).unwrap().compiled);
    specs.as_object().unwrap().iter().map(keys).collect()
}

/// Keys without a prefix are under `var.nsclass.io/`.
fn keys(text: &str) -> KeyValues {
    let entries = text.split_whitespace().map(|entry| entry.split_once('=').unwrap());
    entries
        .map(|(key, value)| {
            (if key.contains('/') { key.to_owned() } else { format!("{GUARDED_PREFIX}{key}") }, value.to_owned())
        })
        .collect()
}

#[test]
fn c123_only_a_likely_slip_is_named() {
    let classes = classes();
    let catalog = KeyCatalog::from_iter(&classes);
    for (labels, annotations, expected) in [
        ("", "gruops=a groups=a,b", "gruops; did you mean groups?"),
        ("cpus=2", "", "cpus; did you mean cpu?"),
        ("CPU=2 cpu=1", "", "CPU; did you mean cpu?"),
        ("groups=a", "groups=a,b", "the label groups; did you mean the annotation?"),
        ("", "zone1=a", "the annotation zone1; did you mean the label?"),
        ("", "zoen1=a", "zoen1; did you mean the label zone1?"),
        ("group=a", "", "group; did you mean groups?"),
        ("groups=a owner=b example.com/cpus=1", "cpu=1", ""),
        ("groups=a zone1=a", "groups=a zone1=a", ""),
        ("gpu=1 cpu=1 zone1=a zone2=b", "", ""),
        ("sizes=x", "", ""),
        ("grps=a subgroups=a", "", ""),
        ("group=a claims.nsclass.io/preview=1", "", ""),
        ("group=a", "nsclass.io/inherited-keys=var.nsclass.io/group", ""),
    ] {
        let slips = catalog.slips("team", &keys(labels), &keys(annotations), &GuardedKeys::default());
        let said = slips.iter().map(ToString::to_string).collect::<String>().replace(GUARDED_PREFIX, "");
        assert_eq!(said.trim_start_matches("class team does not read "), expected, "{labels} | {annotations}");
    }
}

#[test]
fn c122_the_inputs_of_a_replaced_item_do_not_count() {
    let classes = classes();
    let catalog = KeyCatalog::from_iter(&classes);
    let bad = |class| {
        catalog.bad_values(class, &keys("cpu=lots"), &keys("")).into_iter().map(|bad| bad.name).collect::<Vec<_>>()
    };
    assert_eq!(bad("base"), ["cpu", "size"]);
    assert_eq!(bad("team"), ["cpu"]);
}
