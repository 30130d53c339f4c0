//! The two names of a stored revision: its number and its hash (class.md C74).

use std::fmt;

use kube::{ResourceExt, api::DynamicObject};
use nsclass_shared::{
    api::{NamespaceClassRevision, Revision},
    names::TAKEN_BACK_ANNOTATION,
};

use crate::revisions::{first_number, hash};

/// A revision as a flag names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RevisionName {
    Number(i64),
    Hash(Revision),
}

impl RevisionName {
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        let named =
            if text.len() == 8 { text.parse().ok().map(Self::Hash) } else { text.parse().ok().map(Self::Number) };
        named.ok_or("expected a number, or a hash of eight characters, as nsclass rollout history lists them")
    }

    pub(super) fn find(self, all: &[NamespaceClassRevision]) -> Option<&NamespaceClassRevision> {
        all.iter().find(|stored| match self {
            Self::Number(number) => stored.spec.number == number,
            Self::Hash(wanted) => hash(stored) == Some(wanted),
        })
    }
}

impl fmt::Display for RevisionName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Hash(hash) => hash.fmt(f),
        }
    }
}

/// Both names for people, such as `3 (5f0c91ab)`.
pub(crate) fn title(stored: &NamespaceClassRevision) -> String {
    format!("{}{}", stored.spec.number, hash(stored).map(|hash| format!(" ({hash})")).unwrap_or_default())
}

/// Whether the class has gone back to an older revision since it last had this one. The controller may not have stored
/// `current` as the latest one yet.
pub(super) fn was_taken_back(
    revision: &NamespaceClassRevision,
    all: &[NamespaceClassRevision],
    current: Option<Revision>,
) -> bool {
    let mut later = all
        .iter()
        .filter(|other| other.spec.number > revision.spec.number || (current.is_some() && hash(other) == current));
    later.any(|other| first_number(other) < first_number(revision))
}

/// The value of `nsclass.io/taken-back` for an undo that restores `target`. The history alone is not enough: it lacks
/// the undo if the class is edited before a controller has stored it. A revision that comes back gets a new number, and
/// so is no longer listed.
pub(super) fn list_taken_back(target: &NamespaceClassRevision, all: &[NamespaceClassRevision]) -> String {
    let others = all.iter().filter(|stored| stored.spec.number != target.spec.number);
    let taken_back = others.filter(|stored| was_taken_back(stored, all, hash(target)));
    taken_back.filter_map(taken_back_entry).collect::<Vec<_>>().join(", ")
}

/// One entry of `nsclass.io/taken-back`, such as `3 (5f0c91ab)`. This format is stored, so it must not change.
fn taken_back_entry(stored: &NamespaceClassRevision) -> Option<String> {
    Some(format!("{} ({})", stored.spec.number, hash(stored)?))
}

fn parse_taken_back_entry(entry: &str) -> Option<(i64, Revision)> {
    let (number, hash) = entry.strip_suffix(')')?.split_once(" (")?;
    Some((number.parse().ok()?, hash.parse().ok()?))
}

/// Whether the last undo that changed this class has listed the revision as taken back.
pub(super) fn is_listed_as_taken_back(revision: &NamespaceClassRevision, class: &DynamicObject) -> bool {
    listed_number(revision, class) == Some(revision.spec.number)
}

/// The number under which that undo has listed the revision, also if the revision has come back since.
pub(super) fn listed_number(revision: &NamespaceClassRevision, class: &DynamicObject) -> Option<i64> {
    let entries = class.annotations().get(TAKEN_BACK_ANNOTATION)?.split(", ");
    let (number, _) = entries.filter_map(parse_taken_back_entry).find(|(_, listed)| hash(revision) == Some(*listed))?;
    // A class that was copied from another cluster has the numbers of that cluster.
    (first_number(revision)..=revision.spec.number).contains(&number).then_some(number)
}

#[cfg(test)]
mod tests {
    use nsclass_shared::names::FIRST_NUMBER_ANNOTATION;
    use serde_json::json;

    use super::*;

    /// The revisions that the controller stores for these versions of a class, by their hashes.
    fn history(versions: &[u8]) -> Vec<NamespaceClassRevision> {
        let stored = |version: &u8| {
            let numbers = || (1..).zip(versions).filter(|(_, other)| *other == version).map(|(number, _)| number);
            let first = (numbers().count() > 1)
                .then(|| json!({ FIRST_NUMBER_ANNOTATION: numbers().min().unwrap_or(0).to_string() }));
            let metadata = json!({ "name": format!("std-{version:08}"), "annotations": first });
            serde_json::from_value(
                json!({ "metadata": metadata, "spec": { "number": numbers().max(), "classes": {} } }),
            )
            .unwrap()
        };
        versions.iter().map(stored).collect()
    }

    #[test]
    fn c74_a_revision_is_taken_back_until_somebody_asks_for_it_again() {
        for (versions, current, target, expected) in [
            (&[1, 2][..], 2, 1, false),
            (&[1, 2, 1], 1, 2, true),
            // The controller has not seen the first undo.
            (&[1, 2], 1, 2, true),
            (&[1, 2, 1, 3], 3, 2, true),
            (&[1, 2, 1, 3], 3, 1, false),
            (&[1, 2, 1, 2], 2, 1, false),
            (&[1, 2, 1, 2, 3], 3, 2, false),
            (&[1, 2, 1, 2, 1], 1, 2, true),
        ] {
            let all = history(versions);
            let named = |version: u8| RevisionName::parse(&format!("{version:08}")).unwrap();
            let current = named(current).find(&all).and_then(hash);
            assert_eq!(
                was_taken_back(named(target).find(&all).unwrap(), &all, current),
                expected,
                "{target} of {versions:?}"
            );
        }
    }

    #[test]
    fn c74_an_undo_lists_what_it_takes_back_until_that_comes_back() {
        let find = |all: &[NamespaceClassRevision], version: u8| {
            RevisionName::parse(&format!("{version:08}")).unwrap().find(all).unwrap().clone()
        };
        for (before, target, later, expected) in [
            (&[1, 2, 3][..], 1, &[4][..], &[2, 3][..]),
            (&[1, 2, 3], 1, &[1, 2], &[3]),
            (&[1, 2, 1, 3], 1, &[], &[2, 3]),
            // To bring a revision back does not take back the earlier one that the class had meanwhile.
            (&[1, 2, 1], 2, &[], &[]),
        ] {
            let list = list_taken_back(&find(&history(before), target), &history(before));
            let metadata = json!({ "annotations": { TAKEN_BACK_ANNOTATION: list } });
            let class = serde_json::from_value(json!({ "metadata": metadata })).unwrap();
            let versions = [before, later].concat();
            let is_listed = |version: &u8| {
                versions.contains(version) && is_listed_as_taken_back(&find(&history(&versions), *version), &class)
            };
            assert_eq!((1..=4).filter(is_listed).collect::<Vec<_>>(), expected, "{versions:?}");
        }
    }

    #[test]
    fn c74_an_undo_does_not_change_what_came_before_a_revision() {
        for (versions, number, expected) in [
            (&[1, 2, 3, 2][..], 3, Some("std-00000002")),
            (&[1, 2, 3, 2], 4, Some("std-00000003")),
            (&[1, 2, 1], 2, Some("std-00000001")),
            (&[1, 2], 1, None),
            // Only the first version can have had the number 3.
            (&[1, 2, 1, 3, 1], 4, Some("std-00000001")),
            (&[1, 2, 3, 1, 4, 1, 2], 5, None),
        ] {
            let mut all = history(versions);
            all.sort_by_key(|revision| revision.spec.number);
            all.dedup_by_key(|revision| revision.spec.number);
            let before = crate::revisions::previous(RevisionName::Number(number).find(&all).unwrap(), &all);
            let before = before.and_then(|before| before.metadata.name.as_deref());
            assert_eq!(before, expected, "{number} of {versions:?}");
        }
    }

    #[test]
    fn c74_the_list_keeps_the_form_in_which_classes_store_it() {
        let all = history(&[1, 2, 3]);
        assert_eq!(list_taken_back(&all[0], &all), "2 (00000002), 3 (00000003)");
    }

    #[test]
    fn c74_eight_characters_are_a_hash() {
        assert_eq!(RevisionName::parse("12"), Ok(RevisionName::Number(12)));
        assert!(
            matches!(RevisionName::parse("00000012"), Ok(RevisionName::Hash(_)))
                && RevisionName::parse("5f0c").is_err()
        );
    }
}
