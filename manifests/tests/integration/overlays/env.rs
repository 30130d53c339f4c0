//! A patch for the variables of a container does not get in the way of later changes in the base.

use std::collections::{BTreeMap, HashSet};

use proptest::{prelude::*, sample::select};

use super::{
    Change, Options, Policy, Value, json, kustomize, overlay, plan,
    prod::{Prod, WEB, list, with_sorted_env},
};

const NAMES: &[&str] = &["A", "B", "C", "D"];
const CONTAINERS: [&str; 2] = ["web", "proxy"];

/// Sets or removes a variable, as `kubectl set env` does.
fn set_env(web: &mut Value, container: usize, name: &str, value: Option<&str>) {
    let container = web["spec"]["template"]["spec"]["containers"][container].as_object_mut().unwrap();
    let mut variables = container.remove("env").and_then(|env| env.as_array().cloned()).unwrap_or_default();
    match (variables.iter().position(|variable| variable["name"] == name), value) {
        (Some(position), Some(value)) => variables[position]["value"] = json!(value),
        (Some(position), None) => drop(variables.remove(position)),
        (None, Some(value)) => variables.push(json!({"name": name, "value": value})),
        (None, None) => {}
    }
    if !variables.is_empty() {
        container.insert("env".to_owned(), variables.into());
    }
}

fn rendered_env(prod: &Prod, container: usize) -> Value {
    let web = with_sorted_env(prod.get("web").unwrap());
    let containers = web["spec"]["template"]["spec"]["containers"].as_array().unwrap();
    containers.iter().find(|other| other["name"] == CONTAINERS[container]).unwrap()["env"].clone()
}

fn merge_patch(container: usize, env: &Value) -> String {
    let spec = json!({"template": {"spec": {"containers": [{"name": CONTAINERS[container], "env": env}]}}});
    let patch = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec});
    nsclass_manifests::edit::new_file(&patch)
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: nsclass_testkit::size(8, 60), max_shrink_iters: 0, ..ProptestConfig::default()
    })]

    /// An edit sets or removes a variable, and can also add an argument, which needs a JSON patch.
    #[test]
    fn f77_after_a_change_of_the_base_the_overlay_has_the_variables_that_a_minimal_merge_patch_gives(
        container in 0..2_usize,
        in_base in 0..4_usize,
        has_reference in any::<bool>(),
        edits in prop::collection::vec((select(NAMES), prop::bool::weighted(0.6), prop::bool::weighted(0.3)), 1..5),
        later in prop::collection::vec(prop::option::of(select(&["base", "later"][..])), NAMES.len()),
    ) {
        let in_base = &NAMES[..in_base];
        let mut base = kustomize::documents(WEB).remove(0);
        for name in NAMES {
            set_env(&mut base, container, name, in_base.contains(name).then_some("base"));
        }
        if has_reference {
            set_env(&mut base, container, "ZONE", Some("east"));
            set_env(&mut base, container, "URL", Some("$(ZONE).example"));
        }
        let mut prod = Prod::new("", &[("base/web.yaml", &base.to_string())]);
        let mut live = prod.get("web").unwrap();
        let mut minimal = BTreeMap::new();
        for (number, (name, is_set, adds_argument)) in edits.into_iter().enumerate() {
            let value = format!("live-{number}");
            set_env(&mut live, container, name, is_set.then_some(&value));
            if adds_argument {
                list(&mut live, "args").push(json!(value));
            }
            prod.put(&live);
            if is_set {
                minimal.insert(name, json!({"name": name, "value": value}));
            } else if in_base.contains(&name) {
                minimal.insert(name, json!({"name": name, "$patch": "delete"}));
            } else {
                minimal.remove(name);
            }
        }

        let patch = merge_patch(container, &minimal.into_values().collect());
        let mut by_hand = Prod::new("patches: [{path: env.yaml}]\n", &[("prod/env.yaml", &patch)]);
        for (name, value) in NAMES.iter().zip(later) {
            set_env(&mut base, container, name, value);
        }
        for overlay in [&mut prod, &mut by_hand] {
            overlay.0.insert("base/web.yaml".into(), base.to_string().into());
        }
        prop_assert_eq!(rendered_env(&prod, container), rendered_env(&by_hand, container), "{}", prod.text());
    }
}

#[test]
fn f72_the_order_of_variables_is_a_difference_only_if_a_value_refers_to_another() {
    let mut prod = Prod::new("", &[]);
    let before = prod.text();
    let mut live = prod.get("web").unwrap();
    list(&mut live, "env").reverse();
    prod.put(&live);
    assert_eq!(prod.text(), before);

    set_env(&mut live, 0, "URL", Some("$(A)/$(C)"));
    prod.put(&live);
    assert_eq!(prod.get("web"), Some(live.clone()));

    // Only the second swap changes what the reference sees.
    for ([one, other], is_written) in [([0, 1], false), ([2, 3], true)] {
        let before = prod.text();
        list(&mut live, "env").swap(one, other);
        prod.put(&live);
        assert_eq!(prod.text() != before, is_written);
    }
}

#[test]
fn f77_a_variable_of_the_base_arrives_after_the_last_one_was_removed() {
    let mut prod = Prod::new("", &[]);
    prod.edit("web", |web| NAMES.iter().for_each(|name| set_env(web, 0, name, None)));
    prod.0.insert("base/web.yaml".into(), WEB.replace("name: C", "name: D").into());
    assert_eq!(rendered_env(&prod, 0), json!([{"name": "D", "value": "base-c"}]));
}

#[test]
fn f77_a_variable_that_was_set_and_removed_does_not_keep_its_container_in_the_overlay() {
    for container in 0..2 {
        let mut prod = Prod::new("", &[]);
        for value in [Some("on"), None, Some("again"), None] {
            prod.edit("web", |web| set_env(web, container, "DEBUG", value));
        }
        let renamed = WEB.replace("- name: web", "- name: app").replace("name: proxy", "name: mesh");
        let without_patch = Prod::new("", &[("base/web.yaml", &renamed)]);
        prod.0.insert("base/web.yaml".into(), renamed.into());
        assert_eq!(prod.get("web"), without_patch.get("web"), "{}", prod.text());
    }
}

#[test]
fn f77_the_patches_of_earlier_releases_remain_editable() {
    let env = "/spec/template/spec/containers/0/env";
    let operations = format!(
        "- {{op: add, path: {env}/-, value: {{name: D, value: old-d}}}}\n\
         - {{op: test, path: {env}/2/name, value: C}}\n\
         - {{op: replace, path: {env}/2/value, value: old-c}}\n"
    );
    let ordered = merge_patch(0, &json!([{"name": "A"}, {"name": "B", "value": "old-b"}]));
    let patches = "patches:\n- path: ordered.yaml\n- {path: json.yaml, target: {kind: Deployment, name: web}}\n";
    for name in ["A", "B", "C", "D", "E"] {
        for value in [Some("new"), None] {
            let mut prod = Prod::new(patches, &[("prod/ordered.yaml", &ordered), ("prod/json.yaml", &operations)]);
            prod.edit("web", |web| set_env(web, 0, name, value));
            assert!(prod.file("json.yaml").matches("op:").count() <= 3, "{}", prod.text());
        }
    }
}

#[test]
fn f77_without_new_patches_a_json_patch_for_other_fields_gets_no_variable() {
    let mut prod = Prod::new("", &[]);
    prod.edit("web", |web| list(web, "args").push(json!("--third")));
    let mut live = prod.get("web").unwrap();
    set_env(&mut live, 0, "D", Some("new"));
    let folder = overlay(&prod.0, "prod");
    let refusal =
        plan(&folder, &super::kinds(), &Options::default(), Policy::default(), &[Change::Put(live)], &HashSet::new());
    let refusal = refusal.unwrap_err().to_string();
    assert!(refusal.contains("has no strategic merge patch for this object"), "{refusal}");
}
