//! Finds the keys under `nsclass.io/` that mean nothing on a namespace (class.md C123).

use std::collections::BTreeMap;

use crate::{names, text::nearest, validity::is_qualified_name};

const PREFIX: &str = "nsclass.io/";

/// The most unknown keys that are named.
const MAX_NAMED: usize = 20;

/// The labels and annotations that the operator reads or writes on a namespace.
const KNOWN: [&str; 22] = [
    names::ADD_ANNOTATION,
    names::ALLOW_REMOVALS_ANNOTATION,
    names::BUDGET_ANNOTATION,
    names::CLASS_LABEL,
    names::EXCEPT_ANNOTATION,
    names::EXCEPT_UNTIL_ANNOTATION,
    names::EXPIRED_ANNOTATION,
    names::EXPIRES_ANNOTATION,
    names::HOME_LABEL,
    names::HOME_USAGE_ANNOTATION,
    names::INHERITED_ANNOTATION,
    names::INSTANCE_LABEL,
    names::KEPT_ANNOTATION,
    names::LOCKED_KEYS_ANNOTATION,
    names::NAMESPACE_METADATA_ANNOTATION,
    names::PROTECTED_LABEL,
    names::PRUNE_ANNOTATION,
    names::RENEWAL_ANNOTATION,
    names::SELECTED_ANNOTATION,
    names::SUSPEND_ANNOTATION,
    names::TEAM_LABEL,
    names::TTL_ANNOTATION,
];

/// A key that the operator does not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownKey {
    /// The label or annotation.
    pub key: String,
    /// What is wrong, and what may have been meant.
    pub words: String,
}

/// The unknown keys of a namespace, apart from those that `is_read` by its class or the scope.
pub(super) fn find(
    labels: &BTreeMap<String, String>,
    annotations: &BTreeMap<String, String>,
    is_read: impl Fn(&str) -> bool,
) -> Vec<UnknownKey> {
    let ours = labels.keys().chain(annotations.keys()).filter(|key| key.starts_with(PREFIX) && is_qualified_name(key));
    let unknown = ours.filter(|key| !KNOWN.contains(&key.as_str()) && !is_read(key)).take(MAX_NAMED);
    let describe = |key: &String| {
        let offer = nearest(key, KNOWN).map(|meant| format!("; did you mean {meant}?")).unwrap_or_default();
        UnknownKey { key: key.clone(), words: format!("{key} means nothing on a namespace{offer}") }
    };
    let near_overrides = annotations.keys().filter_map(|key| mistyped_override(key)).filter(|it| !is_read(&it.key));
    unknown.map(describe).chain(near_overrides.take(MAX_NAMED)).collect()
}

/// A key such as `quotas.nsclass.io/compute`.
fn mistyped_override(key: &str) -> Option<UnknownKey> {
    let (word, name) = key.split_once(".nsclass.io/").filter(|_| is_qualified_name(key))?;
    let meant = if word.contains("quota") {
        names::QUOTA_PREFIX
    } else {
        word.contains("limit").then_some(names::LIMITS_PREFIX)?
    };
    let words = format!("{key} means nothing on a namespace; did you mean {meant}{name}?");
    (!key.starts_with(meant)).then(|| UnknownKey { key: key.to_owned(), words })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c123_only_an_unknown_key_of_ours_is_named() {
        let keys = ["nsclass.io/except-untill", "nsclass.io/except", "nsclass.io/read", "var.nsclass.io/other"];
        let annotations = keys.map(|key| (key.to_owned(), String::new())).into();

        let found = find(&BTreeMap::new(), &annotations, |key| key == "nsclass.io/read");

        let words: Vec<&str> = found.iter().map(|unknown| unknown.words.as_str()).collect();
        assert_eq!(
            words,
            ["nsclass.io/except-untill means nothing on a namespace; did you mean nsclass.io/except-until?"]
        );
    }
}
