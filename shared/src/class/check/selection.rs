//! Gives namespaces a class by their labels (class.md C66).

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::{
    class::{
        finding::{Finding, Reason},
        parse::{guarded::GuardedKeys, template::Variable},
        path::FieldPath,
    },
    names::{CLASS_LABEL, NAMESPACE_NAME_LABEL},
    scope::Selector,
};

/// Reports labels that tenants can set, because they could choose their class or its revision with them.
pub fn check(path: &FieldPath, selector: Option<&Selector>, guarded: &GuardedKeys) -> Vec<Finding> {
    let keys = selector.into_iter().flat_map(Selector::keys);
    let open = keys.filter(|key| !guarded.trusts(&Variable::NamespaceLabel((*key).to_owned())));
    let finding = |key: &str| {
        let message = format!("tenants can set the label {key}");
        let remedy = format!("use {NAMESPACE_NAME_LABEL} or a guarded key, such as one under var.nsclass.io/");
        Finding::of_class(Reason::ClassInvalid, path, message, remedy)
    };
    open.map(finding).collect()
}

/// A class with a `namespaceSelector`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Selecting {
    /// The name of the class.
    pub name: String,
    /// When it was created.
    pub created: Option<Timestamp>,
    /// The namespaces that it selects.
    pub selector: Selector,
}

/// What to do with the class label of a namespace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice<'a> {
    /// Leave it as it is.
    Keep,
    /// Set it to this class.
    Set(&'a str),
    /// Remove it, because no class selects the namespace any more.
    Remove,
}

impl Choice<'_> {
    /// The value for a merge patch of the label, if it changes.
    pub fn label(self) -> Option<serde_json::Value> {
        match self {
            Self::Keep => None,
            Self::Set(class) => Some(class.into()),
            Self::Remove => Some(serde_json::Value::Null),
        }
    }
}

/// Chooses the class of a namespace. `selected` is the class that was chosen before, and `is_accepted` says whether the
/// class in the label exists and is accepted.
///
/// Any label that a person set stays, also an empty one. If several classes match, it is the one that the namespace
/// has, then the oldest, then the first by name.
pub fn choose<'a>(
    labels: &BTreeMap<String, String>,
    selected: Option<&str>,
    is_accepted: impl Fn(&str) -> bool,
    classes: impl IntoIterator<Item = &'a Selecting>,
) -> Choice<'a> {
    let current = labels.get(CLASS_LABEL).map(String::as_str);
    if current.is_some_and(|current| selected != Some(current) || !is_accepted(current)) {
        return Choice::Keep;
    }
    let matching = classes.into_iter().filter(|class| class.selector.matches(labels));
    let best = matching.min_by_key(|class| (current != Some(&class.name), class.created, &class.name));
    match best {
        Some(best) if current == Some(&best.name) => Choice::Keep,
        Some(best) => Choice::Set(&best.name),
        None if current.is_some() => Choice::Remove,
        None => Choice::Keep,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::class::finding::sentences;

    fn class(name: &str, created: i64, selector: &str) -> Selecting {
        let created = Timestamp::from_second(created).ok();
        let selector = if selector.is_empty() { Selector::default() } else { selector.parse().unwrap() };
        Selecting { name: name.to_owned(), created, selector }
    }

    #[test]
    fn c66_the_class_is_the_present_one_then_the_oldest_then_the_first_by_name() {
        let classes = [class("b", 5, "env"), class("a", 5, "env=prod"), class("new", 9, ""), class("old", 1, "old")];
        let chosen = |env: Option<&str>, label: Option<&str>, selected: Option<&str>| {
            let pairs = [("env", env), (CLASS_LABEL, label)];
            let labels = pairs.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?.to_owned())));
            choose(&labels.collect(), selected, |name| name != "broken", &classes)
        };
        for (env, label, selected, expected) in [
            (Some("prod"), None, None, Choice::Set("a")),
            (Some("test"), None, None, Choice::Set("b")),
            (None, None, None, Choice::Set("new")),
            (Some("prod"), Some("new"), Some("new"), Choice::Keep),
            (None, Some("a"), Some("a"), Choice::Set("new")),
            // A person's choice stays, also the empty one.
            (Some("prod"), Some("other"), None, Choice::Keep),
            (Some("prod"), Some("other"), Some("a"), Choice::Keep),
            (Some("prod"), Some(""), Some("a"), Choice::Keep),
            (Some("prod"), None, Some("a"), Choice::Set("a")),
            // A class that is deleted or not accepted changes no label.
            (Some("prod"), Some("broken"), Some("broken"), Choice::Keep),
        ] {
            assert_eq!(chosen(env, label, selected), expected, "{env:?} {label:?} {selected:?}");
        }
        let labels = [(CLASS_LABEL.to_owned(), "a".to_owned())].into();
        assert_eq!(choose(&labels, Some("a"), |_| true, &classes[..1]), Choice::Remove);
    }

    #[test]
    fn c66_a_label_that_tenants_can_set_is_refused() {
        let guarded = GuardedKeys::new(&["example.com/env"]).unwrap();
        let refused = |selector: &str| {
            sentences(&check(&FieldPath::of(["spec", "namespaceSelector"]), Some(&selector.parse().unwrap()), &guarded))
        };
        assert_eq!(refused("kubernetes.io/metadata.name in (a, b), var.nsclass.io/x, example.com/env!=test"), "");
        insta::assert_snapshot!(refused("env=prod"), @"spec.namespaceSelector: tenants can set the label env; use kubernetes.io/metadata.name or a guarded key, such as one under var.nsclass.io/");
    }
}
