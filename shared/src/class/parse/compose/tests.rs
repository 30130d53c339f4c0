use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{
    api::{Adoption, Drift, Immutable, OnDelete},
    class::{
        check::policy::Policy,
        parse::{ItemSettings, ReadClass, variables::Variables},
    },
    testing::{config_map, manifest, scope},
};

/// Classes by name, each with its spec.
type Classes<'c> = &'c [(&'c str, Value)];

fn read(classes: Classes<'_>, name: &str) -> Result<Shared, String> {
    let found = classes.iter().find(|(known, _)| *known == name);
    let (_, spec) = found.ok_or_else(|| "does not exist".to_owned())?;
    ReadClass::of_value(name, spec.clone()).map(|class| Arc::new(class.compiled)).map_err(|error| error.to_string())
}

/// The first class, composed.
fn composed(classes: Classes<'_>) -> Shared {
    compose(&read(classes, classes[0].0).unwrap(), &GuardedKeys::default(), &|name| read(classes, name))
}

/// A class that includes others and has a `ConfigMap` for each name, whose data says where it is from.
fn class<'c>(name: &'c str, includes: &[&str], maps: &[&str]) -> (&'c str, Value) {
    let items: Vec<Value> = maps.iter().map(|map| config_map(map, json!({ "from": name }))).collect();
    (name, json!({ "includes": includes, "resources": items }))
}

/// `name from class` for each item.
fn items(class: &CompiledClass<'_>) -> Vec<String> {
    let item = |item: &CompiledItem<'_>| {
        let manifest = item.manifest().to_value();
        let text = |pointer: &str| manifest.pointer(pointer).and_then(Value::as_str).unwrap_or_default().to_owned();
        format!("{} from {}", text("/metadata/name"), text("/data/from"))
    };
    class.items().iter().map(item).collect()
}

#[test]
fn c61_a_class_has_the_items_of_every_included_class_once() {
    let diamond = [
        class("team", &["network", "quotas"], &["own"]),
        class("network", &["common"], &["dns"]),
        class("quotas", &["common"], &["cpu"]),
        class("common", &[], &["about"]),
    ];
    let all = composed(&diamond);
    assert_eq!(items(&all), ["own from team", "about from common", "dns from network", "cpu from quotas"]);
    assert_eq!(all.findings(), []);
    let common = read(&diamond, "common").unwrap();
    let alone = compose(&common, &GuardedKeys::default(), &|_| unreachable!("it includes none"));
    assert!(Arc::ptr_eq(&alone, &common), "it is not copied");
}

#[test]
fn c61_an_item_replaces_that_of_an_included_class() {
    let classes = [
        class("team", &["network", "common"], &["about"]),
        class("network", &["common"], &["dns"]),
        class("common", &[], &["about", "dns"]),
    ];
    let all = composed(&classes);
    assert_eq!((items(&all), all.findings()), (vec!["about from team".into(), "dns from network".into()], &[][..]));
}

#[test]
fn c61_the_labels_for_the_namespace_are_taken_over_and_can_be_replaced() {
    let labels =
        |labels: Value, includes: &[&str]| json!({ "includes": includes, "namespaceMetadata": { "labels": labels } });
    let classes = |own: Value| {
        [
            ("team", labels(own, &["mesh", "strict"])),
            ("mesh", labels(json!({ "mesh": "on", "level": "low" }), &[])),
            ("strict", labels(json!({ "level": "high" }), &[])),
        ]
    };
    let all = composed(&classes(json!({ "level": "middle" })));
    assert_eq!(
        (json!(all.namespace_metadata()), all.findings()),
        (json!({ "labels": { "level": "middle", "mesh": "on" } }), &[][..])
    );
    insta::assert_snapshot!(sentences(composed(&classes(json!({}))).findings()), @"spec.namespaceMetadata.labels.level: two included classes set different values; set the value in this class");
}

#[test]
fn c61_different_items_of_two_included_classes_for_one_object_are_refused() {
    let classes = [class("team", &["a", "b"], &[]), class("a", &[], &["about"]), class("b", &[], &["about"])];
    insta::assert_snapshot!(sentences(composed(&classes).findings()), @"spec.resources[0] (v1/ConfigMap about in NamespaceClass b): is the same object as spec.resources[0] (v1/ConfigMap about in NamespaceClass a); remove one of the two items, or rename it");
}

#[test]
fn c61_an_included_class_that_cannot_be_used_is_named_and_the_other_items_stay() {
    let refused = |classes: Classes<'_>| {
        let all = composed(classes);
        assert_eq!(items(&all)[0], "own from team");
        assert_eq!(all.faults(&GuardedKeys::default()), all.findings(), "it is an error of the whole class");
        sentences(all.findings())
    };
    let team = || class("team", &["base"], &["own"]);
    insta::assert_snapshot!(refused(&[team()]), @"spec.includes: NamespaceClass base does not exist; create or correct that class, or remove it from spec.includes");
    insta::assert_snapshot!(refused(&[team(), ("base", json!({ "resources": [{ "kind": 1 }] }))]), @"spec.includes: NamespaceClass base is invalid: spec.resources[0].apiVersion: apiVersion is missing or not a string; write apiVersion and kind without variables, such as apps/v1 and Deployment. spec.resources[0].metadata: missing, or not a map; add metadata with a name; create or correct that class, or remove it from spec.includes");
    insta::assert_snapshot!(refused(&[team(), class("base", &["more"], &[]), class("more", &["base"], &[])]), @"spec.includes: NamespaceClass base includes itself: team > base > more > base; create or correct that class, or remove it from spec.includes");
    insta::assert_snapshot!(refused(&[class("team", &["team"], &["own"])]), @"spec.includes: NamespaceClass team includes itself: team > team; create or correct that class, or remove it from spec.includes");
}

#[test]
fn c61_an_invalid_item_of_an_included_class_is_reported_with_its_class() {
    let base = json!({ "resources": [config_map("a", json!({ "x": "{{ .Nothing }}" })), config_map("b", json!({}))] });
    let all = composed(&[class("team", &["base"], &["own"]), ("base", base)]);
    assert!(all.faults(&GuardedKeys::default()).is_empty() && all.items().len() == 3);
    insta::assert_snapshot!(sentences(all.findings()), @r#"spec.resources[0].data.x (v1/ConfigMap a in NamespaceClass base): ".Nothing" is not a variable (at character 4); the variables are .Namespace.Name, .Namespace.UID, .Namespace.Labels.<key>, .Namespace.Annotations.<key>, .Class.Name, .Inputs.<name in spec.inputs> and .Values.<key of spec.values>; for the braces of another tool write {{ "{{" }}, because nsclass.io/template: "false" also turns off these variables"#);
}

#[test]
fn c18_c61_the_limits_hold_for_all_items_together() {
    let names: Vec<String> = (0..60).map(|index| format!("m{index}")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let classes = [class("team", &["base"], &names[..41]), class("base", &[], &names)];
    insta::assert_snapshot!(sentences(&composed(&classes).faults(&GuardedKeys::default())), @"spec.resources: 101 items, but a class can have at most 100; split the class");
    let large = |name: &str| config_map(name, json!({ "x": "x".repeat(200 * 1024) }));
    let base = json!({ "resources": [large("a"), large("b"), large("c")] });
    let team = json!({ "includes": ["base"], "resources": [large("d"), large("e"), large("f")] });
    insta::assert_snapshot!(sentences(&composed(&[("team", team), ("base", base)]).faults(&GuardedKeys::default())), @"spec.resources: 1229268 bytes in total, but a class can have at most 1048576; split the class");
    let chain: Vec<String> = (0..13).map(|index| format!("c{index}")).collect();
    let chain: Vec<_> = chain.windows(2).map(|pair| class(&pair[0], &[&pair[1]], &[])).collect();
    insta::assert_snapshot!(sentences(&composed(&chain).faults(&GuardedKeys::default())), @"spec.includes: NamespaceClass c11 is included through more than 10 others; create or correct that class, or remove it from spec.includes");
}

#[test]
fn c62_included_items_keep_the_settings_of_their_class() {
    let claim = manifest("v1", "PersistentVolumeClaim", "data", json!({}));
    let settings = json!({ "adoption": "Adopt", "drift": "Report", "onDelete": "Orphan" });
    let mut base = json!({ "resources": [config_map("a", json!({})), claim] });
    base.as_object_mut().unwrap().extend(settings.as_object().unwrap().clone());
    let all = composed(&[class("team", &["base"], &["own"]), ("base", base)]);
    let of_base = ItemSettings {
        adoption: Adoption::Adopt,
        drift: Drift::Report,
        immutable: Immutable::Report,
        on_delete: Some(OnDelete::Orphan),
    };
    let found: Vec<ItemSettings> = all.items().iter().map(CompiledItem::settings).collect();
    assert_eq!(found, [ItemSettings::default(), of_base, ItemSettings { on_delete: None, ..of_base }]);
}

#[test]
fn c62_the_author_of_a_class_cannot_choose_the_class_name_in_included_items() {
    let map = |name: &str| json!([config_map(name, json!({ "class": "{{ .Class.Name }}" }))]);
    let team = json!({ "includes": ["base"], "resources": map("own") });
    let all = composed(&[("team", team), ("base", json!({ "resources": map("a") }))]);
    let none = BTreeMap::new();
    let variables = Variables::live("blue", "u-1", &none, &none, "team");
    let rendered = all.render_under(&Policy::default(), &variables, Some(&variables), &scope, &GuardedKeys::default());
    let classes: Vec<&Value> = rendered.objects.iter().map(|object| &object.manifest["data"]["class"]).collect();
    assert_eq!(classes, ["team", "base"]);
}

proptest! {
    /// Whatever includes what: the order does not matter, no object is there twice, and the class's own items stay.
    #[test]
    fn c61_the_order_of_includes_does_not_matter(
        graph in proptest::collection::vec((proptest::sample::subsequence(vec!["a", "b", "c", "d"], 0..4), proptest::sample::subsequence(vec!["x", "y", "z"], 1..3)), 4),
    ) {
        let names = ["a", "b", "c", "d"];
        let classes = |turned: bool| -> Vec<(&str, Value)> {
            let one = |(name, (includes, maps)): (&&'static str, &(Vec<&str>, Vec<&str>))| {
                // Later classes only, so that there is no circle.
                let mut includes: Vec<&str> = includes.iter().copied().filter(|other| *other > *name).collect();
                if turned {
                    includes.reverse();
                }
                class(name, &includes, maps)
            };
            names.iter().zip(&graph).map(one).collect()
        };
        let all = composed(&classes(false));
        let turned = composed(&classes(true));
        prop_assert_eq!(items(&all), items(&turned));
        let own = items(&read(&classes(false), "a").unwrap());
        prop_assert_eq!(&items(&all)[..own.len()], &own[..]);
        let objects: BTreeSet<String> = items(&all).iter().map(|item| item[..1].to_owned()).collect();
        prop_assert_eq!(all.items().len() - objects.len(), all.findings().len());
    }
}
