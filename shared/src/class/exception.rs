//! The entries of the annotation `nsclass.io/except`: what they name (class.md C77), and what a mistyped one was meant
//! to name (admission.md A29).
//!
//! An *exception* tells the class not to manage one object of a namespace:
//!
//! ```yaml
//! nsclass.io/except: ResourceQuota/compute, NetworkPolicy.networking.k8s.io/default-deny
//! ```

use std::{collections::BTreeMap, fmt};

use serde_json::Value;

use super::{
    CompiledItem,
    template::{Template, Variable},
};
use crate::{
    identity::GroupKind,
    names::EXCEPT_ANNOTATION,
    text::{distance, excerpt},
};

/// The entries in the annotations of a namespace.
pub(crate) fn entries(annotations: &BTreeMap<String, String>) -> impl Iterator<Item = &str> {
    let entries = annotations.get(EXCEPT_ANNOTATION).into_iter().flat_map(|text| text.split([',', '\n']));
    entries.map(str::trim).filter(|entry| !entry.is_empty())
}

/// Whether `KIND/NAME` or `KIND.GROUP/NAME` names an object. The letter case of the kind does not matter.
pub(crate) fn names(entry: &str, kind: &GroupKind, name: &str) -> bool {
    let Some((word, _)) = entry.split_once('/').filter(|(_, named)| *named == name) else { return false };
    let (word, group) = word.split_once('.').unwrap_or((word, &kind.group));
    word.eq_ignore_ascii_case(&kind.kind) && group == kind.group
}

/// The kind of an item, and the template for the names of its objects.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct ItemName {
    kind: GroupKind,
    name: Template,
    /// The namespace that the item names without variables.
    target: Option<String>,
}

impl ItemName {
    pub(super) fn of(item: &CompiledItem<'_>) -> Self {
        let path = ["metadata", "name"];
        let name = match item.leaves().iter().find(|leaf| leaf.path.matches(&path)) {
            Some(leaf) => leaf.template.clone(),
            None => Template::of_text(item.constant(&path).unwrap_or_default()),
        };
        Self { kind: item.gvk().group_kind(), name, target: item.target() }
    }

    /// The item as this namespace gets it. `None` if its object is in another one, where an exception does not reach.
    pub(super) fn in_namespace(&self, namespace: &str) -> Option<Self> {
        if self.target.as_ref().is_some_and(|target| target != namespace) {
            return None;
        }

        // All other variables can change, so they still stand for any text.
        let mut item = self.clone();
        if self.name.variables().all(|variable| *variable == Variable::NamespaceName)
            && self.name.operands_of_each().is_empty()
            && let Ok(Value::String(name)) = self.name.evaluate(usize::MAX, |_| Some(namespace))
        {
            item.name = Template::of_text(name);
        }
        Some(item)
    }

    /// The entry for this item, if the written kind and name are close to it.
    fn suggestion(&self, written_kind: &str, written_name: &str) -> Option<Suggestion> {
        let is_other_kind = !resembles_kind(written_kind, &self.kind.kind);
        let (typos, name) = match self.name.constant() {
            Some(name) if name == written_name => (0, name),
            _ if is_other_kind => return None,
            Some(name) => (distance(written_name, &name)?, name),
            None if self.name.can_give(written_name) => (0, written_name.to_owned()),
            None => return None,
        };
        Some(Suggestion { is_other_kind, typos, entry: format!("{}/{name}", self.kind.kind) })
    }
}

/// An entry that may have been meant. The likeliest sorts first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Suggestion {
    is_other_kind: bool,
    typos: usize,
    entry: String,
}

/// Whether a word is a typo, the plural or a short name of a kind. The short names of kubectl, such as `netpol`, leave
/// letters out.
fn resembles_kind(word: &str, kind: &str) -> bool {
    let word = word.split_once('.').map_or(word, |(without_group, _)| without_group);
    let singular = word.trim_end_matches('s');

    let mut letters = kind.chars();
    let is_short_name = singular.chars().all(|wanted| letters.any(|letter| letter.eq_ignore_ascii_case(&wanted)));
    (is_short_name && !singular.is_empty()) || distance(word, kind).is_some()
}

/// An exception that has no effect, because no item of the class could give an object of its kind and name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnmatchedException {
    entry: String,
    class: String,
    meant: Option<String>,
}

impl UnmatchedException {
    /// `None` if one of the items could match the entry.
    pub(super) fn of(entry: &str, class: &str, items: &[ItemName]) -> Option<Self> {
        let (kind, name) = entry.split_once('/').unwrap_or(("", entry));
        if items.iter().any(|item| names(entry, &item.kind, name) && item.name.can_give(name)) {
            return None;
        }

        let likeliest = items.iter().filter_map(|item| item.suggestion(kind, name)).min();
        Some(Self {
            entry: entry.to_owned(),
            class: class.to_owned(),
            meant: likeliest.map(|likeliest| likeliest.entry),
        })
    }
}

impl fmt::Display for UnmatchedException {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the exception {} matches no item of class {}; ", excerpt(&self.entry), self.class)?;
        match &self.meant {
            Some(meant) => write!(f, "did you mean {}?", meant.escape_debug()),
            None => f.write_str("write KIND/NAME, with the kind as in the manifest"),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::class::{
        ReadClass,
        keys::{ClassKeys, KeyCatalog},
    };

    /// What each unmatched entry was meant to be.
    fn unmatched(entries: &str, includes: &[&str]) -> Vec<Option<String>> {
        let items = [
            ("v1", "ResourceQuota", json!({ "name": "compute" })),
            ("v1", "LimitRange", json!({ "name": "compute" })),
            ("v1", "ConfigMap", json!({ "name": "about-{{ .Namespace.Name }}" })),
            ("v1", "ServiceAccount", json!({ "name": "team-{{ .Namespace.Labels.team | default \"none\" }}" })),
            ("v1", "Secret", json!({ "name": "{{ .Namespace.Name }}", "namespace": "tools" })),
            ("networking.k8s.io/v1", "NetworkPolicy", json!({ "name": "default-deny" })),
        ]
        .map(|(version, kind, metadata)| json!({ "apiVersion": version, "kind": kind, "metadata": metadata }));
        let classes = [("base", json!({ "resources": items })), ("team", json!({ "includes": includes }))]
            .map(|(name, spec)| ClassKeys::of(&ReadClass::of_value(name, spec).unwrap().compiled));

        let catalog: KeyCatalog<'_> = classes.iter().collect();
        let annotations = [(EXCEPT_ANNOTATION.to_owned(), entries.to_owned())].into();
        catalog.unmatched_exceptions("team", "shop", &annotations).into_iter().map(|found| found.meant).collect()
    }

    #[test]
    fn a29_a_mistyped_exception_gets_its_right_spelling() {
        for (entry, meant) in [
            ("quota/compute", Some("ResourceQuota/compute")),
            ("limits/compute", Some("LimitRange/compute")),
            ("ResourceQuota/comptue", Some("ResourceQuota/compute")),
            ("cm/about-shop", Some("ConfigMap/about-shop")),
            ("ConfigMap/about-shpo", Some("ConfigMap/about-shop")),
            ("ConfigMap/about-billing", None),
            ("sa/team-blue", Some("ServiceAccount/team-blue")),
            ("default-deny", Some("NetworkPolicy/default-deny")),
            ("networkpolicies.networking.k8s.io/default-deny", Some("NetworkPolicy/default-deny")),
            ("NetworkPolicy/*", None),
            ("ConfigMap/other", None),
            ("Secret/shop", None),
        ] {
            assert_eq!(unmatched(entry, &["base"]), [meant.map(str::to_owned)], "{entry}");
        }
    }

    #[test]
    fn a29_an_exception_that_could_match_is_no_mistake() {
        let right = "resourcequota/compute, ConfigMap/about-shop, NetworkPolicy.networking.k8s.io/default-deny";
        assert_eq!(unmatched(right, &["base"]), []);
        assert_eq!(unmatched("Role/other", &["base", "unknown"]), []);
    }
}
