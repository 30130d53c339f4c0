//! Puts the items of all rules into classes, and writes these as YAML.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use nsclass_manifests::edit::new_file;
use nsclass_shared::names::{FROM_ANNOTATION, NAMESPACE_NAME_LABEL, ON_DELETE_ANNOTATION, WHEN_ANNOTATION};
use nsclass_shared::scope::Selector;
use serde_json::{Value, json};

use super::items::Items;

/// Kyverno generates nothing in its own namespace, where a network policy would cut off its webhook.
const KYVERNO: &str = "kyverno";

/// Comments above the classes.
const ONCE: &str = "\
# Objects that Kyverno created once (synchronize: false). Tenants can change and delete them.
";
pub(super) const GOING_BACK: &str = "\
# With onDelete: Orphan, the objects stay when a namespace leaves the class, for example to go back to Kyverno. Remove it
# when you have moved for good.
";

/// A rule that a class can replace.
pub(super) struct Imported {
    /// Policy and rule, for comments.
    pub(super) title: String,
    pub(super) items: Items,
    /// Whether changes by others are set back.
    pub(super) synchronize: bool,
}

impl Imported {
    /// What the class does otherwise than the rule.
    pub(super) fn differences(&self) -> impl Iterator<Item = &'static str> {
        let items = || self.items.iter().map(|(_, item)| item);
        let copies = items().any(|item| item["metadata"]["annotations"][FROM_ANNOTATION].is_string());
        // The defaults of CEL replace only what is missing, as ours do.
        let has_default = self.title.starts_with("ClusterPolicy ")
            && items()
                .any(|item| item.to_string().split(r#"| default \""#).skip(1).any(|rest| !rest.starts_with(r#"\""#)));
        let has_labels = |selector: LabelSelector| {
            Selector::with_patterns(&selector)
                .is_ok_and(|compiled| compiled.keys().any(|key| key != NAMESPACE_NAME_LABEL))
        };
        let all = [
            (
                self.synchronize && selectors(&self.items).any(has_labels),
                "until you remove onDelete: Orphan, a namespace that the class no longer selects keeps these objects; \
                 one that only stops matching the nsclass.io/when of an item loses its object",
            ),
            (
                items().any(|item| item["metadata"]["namespace"].is_string()),
                "an object that exists in another namespace is taken over only if you annotate it with nsclass.io/adopt-for=NAMESPACE",
            ),
            (copies, "new copies lack the labels and annotations of their source; add those that you need to the item"),
            (copies && !self.synchronize, "a copy follows its source, although the rule does not synchronize"),
            (has_default, "a default replaces only a missing label or annotation, and in Kyverno also an empty one"),
        ];
        all.into_iter().filter_map(|(applies, difference)| applies.then_some(difference))
    }
}

/// The classes as YAML. A namespace can have only one class, so there is one for all rules. Objects that Kyverno
/// creates once and then leaves alone are in a second class, which the first one includes.
pub(super) fn write(name: &str, rules: &[Imported]) -> Vec<String> {
    let selectors: BTreeMap<_, _> =
        rules.iter().flat_map(|rule| selectors(&rule.items)).map(|selector| (condition(&selector), selector)).collect();
    let is_common = selectors.len() == 1;
    let mut common = selectors.into_values().next().filter(|_| is_common).unwrap_or_default();
    if Selector::with_patterns(&common).is_ok_and(|selector| may_match_kyverno(&selector)) {
        let key = NAMESPACE_NAME_LABEL.to_owned();
        let values = Some(vec![KYVERNO.to_owned()]);
        common.match_expressions.get_or_insert_default().push(LabelSelectorRequirement {
            key,
            operator: "NotIn".to_owned(),
            values,
        });
    }
    let (kept, once): (Vec<&Imported>, Vec<&Imported>) = rules.iter().partition(|rule| rule.synchronize);
    let settings = |drift: &str| json!({ "adoption": "Adopt", "drift": drift, "onDelete": "Orphan" });
    let mut main = settings(if kept.is_empty() { "Ignore" } else { "Repair" });
    main["namespaceSelector"] = json!(common);
    if kept.is_empty() || once.is_empty() {
        let all: Vec<&Imported> = rules.iter().collect();
        return vec![format!("{GOING_BACK}{}", class(name, &main, &all, is_common))];
    }
    let second = format!("{name}-once");
    main["includes"] = json!([second]);
    vec![
        format!("{ONCE}{}", class(&second, &settings("Ignore"), &once, is_common)),
        format!("{GOING_BACK}{}", class(name, &main, &kept, is_common)),
    ]
}

/// Whether the name of Kyverno's namespace is no reason not to select it.
fn may_match_kyverno(selector: &Selector) -> bool {
    selector.keys().any(|key| key != NAMESPACE_NAME_LABEL)
        || selector.matches(&BTreeMap::from([(NAMESPACE_NAME_LABEL.to_owned(), KYVERNO.to_owned())]))
}

pub(super) fn selectors(items: &Items) -> impl Iterator<Item = LabelSelector> {
    items.iter().flat_map(|(namespaces, _)| namespaces.selectors())
}

/// Each item once for each of its selectors. A namespace gets the first that matches.
pub(super) fn written(items: &Items, is_common: bool) -> Vec<Value> {
    let with = |mut item: Value, condition: String| {
        if !is_common && !condition.is_empty() {
            item["metadata"]["annotations"][WHEN_ANNOTATION] = json!(condition);
        }
        item
    };
    items
        .iter()
        .flat_map(|(namespaces, item)| namespaces.selectors().map(|selector| with(item.clone(), condition(&selector))))
        .collect()
}

/// The selector as text; empty for all namespaces.
fn condition(namespaces: &LabelSelector) -> String {
    Selector::with_patterns(namespaces).unwrap_or_default().to_string()
}

/// A class with a comment for each rule. If not all rules have the same namespaces, each item says which it is for.
fn class(name: &str, settings: &Value, rules: &[&Imported], is_common: bool) -> String {
    let head = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": settings,
    });
    let mut text = new_file(&head) + "  resources:\n";
    for rule in rules {
        text.extend(["  ", &crate::escape::comment(&rule.title), "\n"]);
        for mut item in written(&rule.items, is_common) {
            // Kyverno never deletes these. `Orphan` on the class does not cover a `when` that no longer matches.
            if !rule.synchronize {
                item["metadata"]["annotations"][ON_DELETE_ANNOTATION] = json!("Orphan");
            }
            for (index, line) in new_file(&item).lines().enumerate() {
                text.extend([
                    if index == 0 {
                        "  - "
                    } else if line.is_empty() {
                        ""
                    } else {
                        "    "
                    },
                    line,
                    "\n",
                ]);
            }
        }
    }
    text
}
