//! Puts the items of all rules into classes, and writes these as YAML.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use nsclass_manifests::edit::new_file;
use nsclass_shared::{
    identity::RBAC_GROUP,
    names::{FROM_ANNOTATION, NAMESPACE_NAME_LABEL, ON_DELETE_ANNOTATION, WHEN_ANNOTATION},
    scope::Selector,
};
use serde_json::{Value, json};

use super::items::Items;

/// Kyverno generates nothing in its own namespace, where a network policy would cut off its webhook.
const KYVERNO: &str = "kyverno";

/// Comments above the classes.
const ONCE: &str = "\
# Objects that Kyverno created once (synchronize: false). Tenants can change and delete them.
";
pub(super) const GOING_BACK: &str = "\
# With onDelete: Orphan, the objects stay when a namespace leaves the class, for example to go back to Kyverno. Set it to Delete
# when you have moved for good.
";

/// A rule that a class can replace.
pub(super) struct Imported {
    /// Policy and rule, for comments.
    pub(super) title: String,
    pub(super) items: Items,
    /// Whether changes by others are set back.
    pub(super) synchronize: bool,
    /// Whether the expressions of the rule are `JMESPath`, and not CEL.
    pub(super) uses_jmespath: bool,
}

/// Where a class says which namespaces get its items.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SelectorOn {
    /// In `spec.namespaceSelector`, because all items have the same selector.
    Class,
    /// In the annotation `nsclass.io/when` of each item.
    Items,
}

impl Imported {
    /// How the class behaves differently from the rule.
    pub(super) fn differences(&self) -> impl Iterator<Item = &'static str> {
        let manifests = || self.items.iter().map(|item| &item.manifest);
        let mut differences = Vec::new();

        if self.synchronize && selectors(&self.items).any(|selector| selects_by_labels(&selector)) {
            differences.push(
                "until you remove onDelete: Orphan, a namespace that the class no longer selects keeps these objects, \
                 except for grants and copies; one that only stops matching the nsclass.io/when of an item loses its object",
            );
        }

        if manifests().any(|manifest| manifest["metadata"]["namespace"].is_string()) {
            differences.push(
                "an object that exists in another namespace is taken over only if you annotate it with \
                 nsclass.io/adopt-for=NAMESPACE",
            );
        }

        if manifests().any(|manifest| manifest["metadata"]["annotations"][FROM_ANNOTATION].is_string()) {
            differences.push(
                "new copies lack the labels and annotations of their source; add those that you need to the item",
            );
            if !self.synchronize {
                differences.push("a copy follows its source, although the rule does not synchronize");
            }
        }

        // The defaults of CEL replace only what is missing, as ours do.
        if self.uses_jmespath && manifests().any(has_non_empty_default) {
            differences.push("a default replaces only a missing label or annotation, and in Kyverno also an empty one");
        }

        differences.into_iter()
    }
}

/// Whether the selector looks at more than the name of a namespace.
fn selects_by_labels(selector: &LabelSelector) -> bool {
    Selector::with_patterns(selector).is_ok_and(|compiled| compiled.keys().any(|key| key != NAMESPACE_NAME_LABEL))
}

/// Whether a variable in the manifest has `| default "…"` with some text between the quotes.
fn has_non_empty_default(manifest: &Value) -> bool {
    // In JSON, a backslash comes before each of these quotes.
    let json = manifest.to_string();
    let mut defaults = json.split(r#"| default \""#).skip(1);
    defaults.any(|default| !default.starts_with(r#"\""#))
}

/// The classes as YAML. A namespace can have only one class, so there is one for all rules. Objects that Kyverno
/// creates once and then leaves alone are in a second class, which the first one includes.
pub(super) fn write(name: &str, rules: &[Imported]) -> Vec<String> {
    let (class_selector, selector_on) = namespace_selector(rules);
    let synchronized: Vec<&Imported> = rules.iter().filter(|rule| rule.synchronize).collect();
    let created_once: Vec<&Imported> = rules.iter().filter(|rule| !rule.synchronize).collect();

    let settings = |drift: &str| json!({ "adoption": "IfEqual", "drift": drift, "onDelete": "Orphan" });
    let mut main_settings = settings(if synchronized.is_empty() { "Ignore" } else { "Repair" });
    main_settings["namespaceSelector"] = json!(class_selector);

    if synchronized.is_empty() || created_once.is_empty() {
        let all_rules: Vec<&Imported> = rules.iter().collect();
        return vec![format!("{GOING_BACK}{}", class_yaml(name, &main_settings, &all_rules, selector_on))];
    }

    let second_name = format!("{name}-once");
    main_settings["includes"] = json!([second_name]);
    vec![
        format!("{ONCE}{}", class_yaml(&second_name, &settings("Ignore"), &created_once, selector_on)),
        format!("{GOING_BACK}{}", class_yaml(name, &main_settings, &synchronized, selector_on)),
    ]
}

/// The `spec.namespaceSelector` of the class. It leaves out Kyverno's own namespace.
fn namespace_selector(rules: &[Imported]) -> (LabelSelector, SelectorOn) {
    let selectors: BTreeMap<_, _> = rules
        .iter()
        .flat_map(|rule| selectors(&rule.items))
        .map(|selector| (selector_text(&selector), selector))
        .collect();
    let selector_on = if selectors.len() == 1 { SelectorOn::Class } else { SelectorOn::Items };
    let mut class_selector = match selector_on {
        SelectorOn::Class => selectors.into_values().next().unwrap_or_default(),
        SelectorOn::Items => LabelSelector::default(),
    };

    if Selector::with_patterns(&class_selector).is_ok_and(|selector| may_match_kyverno(&selector)) {
        let key = NAMESPACE_NAME_LABEL.to_owned();
        let values = Some(vec![KYVERNO.to_owned()]);
        class_selector.match_expressions.get_or_insert_default().push(LabelSelectorRequirement {
            key,
            operator: "NotIn".to_owned(),
            values,
        });
    }

    (class_selector, selector_on)
}

/// Whether the selector could match Kyverno's own namespace. Its labels are unknown, so any label could match.
fn may_match_kyverno(selector: &Selector) -> bool {
    selector.keys().any(|key| key != NAMESPACE_NAME_LABEL)
        || selector.matches(&BTreeMap::from([(NAMESPACE_NAME_LABEL.to_owned(), KYVERNO.to_owned())]))
}

pub(super) fn selectors(items: &Items) -> impl Iterator<Item = LabelSelector> {
    items.iter().flat_map(|item| item.namespaces.selectors())
}

/// Each item once for each of its selectors. A namespace gets the first that matches.
pub(super) fn resources(items: &Items, selector_on: SelectorOn) -> Vec<Value> {
    let mut resources = Vec::new();
    for item in items {
        for selector in item.namespaces.selectors() {
            let mut manifest = item.manifest.clone();
            let when = selector_text(&selector);
            if selector_on == SelectorOn::Items && !when.is_empty() {
                manifest["metadata"]["annotations"][WHEN_ANNOTATION] = json!(when);
            }
            resources.push(manifest);
        }
    }
    resources
}

/// The selector as text; empty for all namespaces.
fn selector_text(namespaces: &LabelSelector) -> String {
    Selector::with_patterns(namespaces).unwrap_or_default().to_string()
}

/// A class with a comment for each rule. If not all rules have the same namespaces, each item says which it is for.
fn class_yaml(name: &str, settings: &Value, rules: &[&Imported], selector_on: SelectorOn) -> String {
    let head = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": settings,
    });
    let mut text = new_file(&head) + "  resources:\n";

    for rule in rules {
        text.extend(["  ", &crate::escape::comment(&rule.title), "\n"]);
        for mut item in resources(&rule.items, selector_on) {
            // Kyverno never deletes these. `Orphan` on the class does not cover a `when` that no longer matches.
            // Access must end with its reason all the same.
            let is_grant = item["apiVersion"].as_str().is_some_and(|version| version.starts_with(RBAC_GROUP));
            if !rule.synchronize && !is_grant {
                item["metadata"]["annotations"][ON_DELETE_ANNOTATION] = json!("Orphan");
            }
            push_list_entry(&mut text, &new_file(&item));
        }
    }
    text
}

/// Appends a YAML document as an entry of `spec.resources`.
fn push_list_entry(text: &mut String, yaml: &str) {
    for (index, line) in yaml.lines().enumerate() {
        if index == 0 {
            text.push_str("  - ");
        } else if !line.is_empty() {
            text.push_str("    ");
        }
        text.push_str(line);
        text.push('\n');
    }
}
