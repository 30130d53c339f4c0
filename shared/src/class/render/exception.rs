//! The two lists of exceptions: what their entries name (class.md C77), and what a mistyped one was meant
//! to name (admission.md A29).
//!
//! An *exception* tells the class not to manage one object of a namespace:
//!
//! ```yaml
//! nsclass.io/except: ResourceQuota/compute, NetworkPolicy.networking.k8s.io/default-deny
//! nsclass.io/except-until: LimitRange/defaults=2027-02-01T08:00:00Z
//! ```

mod open;

use std::{collections::BTreeMap, fmt};

use jiff::Timestamp;
use serde_json::Value;

use crate::{
    class::parse::{
        CompiledItem,
        template::{Template, Variable},
    },
    identity::GroupKind,
    names::{EXCEPT_ANNOTATION, EXCEPT_UNTIL_ANNOTATION},
    text::{distance, excerpt},
};
pub use open::Exceptions;

/// The annotations with exceptions.
const ANNOTATIONS: [&str; 2] = [EXCEPT_ANNOTATION, EXCEPT_UNTIL_ANNOTATION];

/// When an exception or an override ends by itself. The one that lasts longest comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum End {
    At(Timestamp),
    /// In doubt the object is kept, so such an exception does not end.
    Unreadable,
    Never,
}

impl End {
    /// Whole seconds, as a binding stores them.
    pub(super) fn parse(text: &str) -> Self {
        let time = text.parse().and_then(|time: Timestamp| Timestamp::from_second(time.as_second()));
        time.map_or(Self::Unreadable, Self::At)
    }

    pub(crate) fn time(self) -> Option<Timestamp> {
        if let Self::At(time) = self { Some(time) } else { None }
    }

    pub(crate) fn has_passed(self, now: Timestamp) -> bool {
        self.time().is_some_and(|time| time <= now)
    }
}

/// The entries in the annotations of a namespace, each as `KIND/NAME` with its end. Of several for one object, the one
/// that lasts longest counts.
pub(crate) fn entries(annotations: &BTreeMap<String, String>) -> Vec<(&str, End)> {
    let list = |key: &str| annotations.get(key).into_iter().flat_map(|text| split(text));
    let with_ends = list(EXCEPT_UNTIL_ANNOTATION).map(with_end);
    let mut all: Vec<_> = list(EXCEPT_ANNOTATION).map(|entry| (entry, End::Never)).chain(with_ends).collect();

    // An entry without a group names its kind in every group.
    let key = |entry: &str| entry.split_once('/').map(|(kind, name)| (kind.to_ascii_lowercase(), name.to_owned()));
    let mut longest = BTreeMap::new();
    for (entry, end) in &all {
        let known = longest.entry(key(entry)).or_insert(*end);
        *known = (*known).max(*end);
    }
    all.retain(|(entry, end)| {
        let Some((kind, name)) = key(entry) else { return true };
        let without_group = kind.split('.').next().unwrap_or_default().to_owned();
        [kind, without_group]
            .into_iter()
            .all(|kind| longest.get(&Some((kind, name.clone()))).is_none_or(|it| it <= end))
    });
    all
}

/// Whether this is one of the two keys, or a typo of one. Only the guarded prefix counts, so that no tenant can write it.
pub fn resembles_key(key: &str) -> bool {
    key.starts_with("nsclass.io/") && ANNOTATIONS.iter().any(|right| distance(key, right).is_some())
}

fn entries_of_mistyped_keys(annotations: &BTreeMap<String, String>) -> impl Iterator<Item = (&str, End)> {
    let mistyped = annotations.iter().filter(|(key, _)| !ANNOTATIONS.contains(&key.as_str()) && resembles_key(key));
    mistyped.flat_map(|(_, text)| split(text)).map(with_end)
}

fn split(list: &str) -> impl Iterator<Item = &str> {
    list.split([',', '\n']).map(str::trim).filter(|entry| !entry.is_empty())
}

fn with_end(entry: &str) -> (&str, End) {
    match entry.rsplit_once('=') {
        Some((object, time)) => (object.trim_end(), End::parse(time.trim_start())),
        None => (entry, End::Unreadable),
    }
}

/// A sentence for each exception whose time cannot be read.
pub fn unreadable_ends(annotations: &BTreeMap<String, String>) -> Vec<String> {
    let unreadable = entries(annotations).into_iter().filter(|(_, end)| *end == End::Unreadable);
    let words = |(entry, _): (&str, End)| {
        format!(
            "the exception {} in {EXCEPT_UNTIL_ANNOTATION} does not end, because its time cannot be read; write it as \
             KIND/NAME=2027-02-01T08:00:00Z",
            excerpt(entry)
        )
    };
    unreadable.map(words).collect()
}

/// A sentence for each exception that is over.
pub fn passed_ends(annotations: &BTreeMap<String, String>, now: Timestamp) -> Vec<String> {
    let passed = entries(annotations).into_iter().filter(|(_, end)| end.has_passed(now));
    passed
        .filter_map(|(entry, end)| {
            Some(format!("the exception {} ended at {}, so it has no effect", excerpt(entry), end.time()?))
        })
        .collect()
}

/// Whether `KIND/NAME` or `KIND.GROUP/NAME` names an object. The letter case of the kind does not matter.
pub fn names(entry: &str, kind: &GroupKind, name: &str) -> bool {
    let Some((word, _)) = entry.split_once('/').filter(|(_, named)| *named == name) else { return false };
    let (word, group) = word.split_once('.').unwrap_or((word, &kind.group));
    word.eq_ignore_ascii_case(&kind.kind) && group == kind.group
}

/// Whether `entry` looks like a slip in writing the entry `meant`: it has the name of that object, or a typo of it.
pub fn is_slip_of(entry: &str, meant: &str) -> bool {
    let name = meant.split_once('/').map_or(meant, |(_, name)| name);
    let mut words = entry.split(|letter: char| !letter.is_alphanumeric() && !"-.".contains(letter));
    entry.contains(name) || distance(entry, meant).is_some() || words.any(|word| distance(word, name).is_some())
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
    /// The entry that may have been meant.
    pub(super) fn meant(&self) -> Option<&str> {
        self.meant.as_deref()
    }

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
        write!(f, "the exception {} matches no item of class {}", excerpt(&self.entry), self.class)?;
        if self.entry.contains('/') {
            // An exception must arrive before its item.
            f.write_str(", which is right if a later edit adds that item")?;
        }
        match &self.meant {
            Some(meant) => write!(f, "; did you mean {}?", meant.escape_debug()),
            None => f.write_str("; an entry is KIND/NAME, with the kind as in the manifest"),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::class::{
        parse::ReadClass,
        render::keys::{ClassKeys, KeyCatalog},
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
    fn c77_of_several_entries_for_one_object_the_longest_counts() {
        let [early, late] = ["2027-01-01T00:00:00Z", "2027-02-01T08:00:00Z"];
        let with_ends = format!(
            "Role.rbac.authorization.k8s.io/kept={early}, Role/a=b = {early},\nrole/a=b=2027-02-01T09:00:00.5+01:00, Role/typo=tomorrow, Role/bare"
        );
        let annotations = ANNOTATIONS.map(str::to_owned).into_iter().zip(["role/kept".to_owned(), with_ends]).collect();

        assert_eq!(
            entries(&annotations),
            [
                ("role/kept", End::Never),
                ("role/a=b", End::At(late.parse().unwrap())),
                ("Role/typo", End::Unreadable),
                ("Role/bare", End::Unreadable)
            ]
        );
        assert_eq!([early, late].map(|now| passed_ends(&annotations, now.parse().unwrap()).len()), [0, 1]);
        assert_eq!(unreadable_ends(&annotations).len(), 2);
    }

    #[test]
    fn a29_an_exception_that_could_match_is_no_mistake() {
        let right = "resourcequota/compute, ConfigMap/about-shop, NetworkPolicy.networking.k8s.io/default-deny";
        assert_eq!(unmatched(right, &["base"]), []);
        assert_eq!(unmatched("Role/other", &["base", "unknown"]), []);
    }
}
