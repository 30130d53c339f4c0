//! Which level of Pod Security a namespace enforces.

use std::collections::BTreeMap;

use nsclass_shared::{
    class::check::value_rules::{POD_SECURITY_LEVELS, is_older_version},
    names::{POD_SECURITY_LABEL, POD_SECURITY_VERSION_LABEL},
};

/// The value of the label `enforce`. Without the label, the default of the cluster applies, which can be any level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Level<'a>(pub(crate) Option<&'a str>);

impl<'a> Level<'a> {
    pub(crate) fn of(labels: &'a BTreeMap<String, String>) -> Self {
        Self(labels.get(POD_SECURITY_LABEL).map(String::as_str))
    }

    /// 0 for `privileged`, and more for a stricter level. `None` if the label is missing or invalid.
    pub(crate) fn rank(self) -> Option<usize> {
        POD_SECURITY_LEVELS.iter().position(|known| Some(*known) == self.0)
    }

    /// Whether this level can admit pods that `old` refuses. The default of the cluster can be stricter than
    /// `privileged`, and looser than the other levels.
    pub(crate) fn is_below(self, old: Self) -> bool {
        match old.rank() {
            Some(old_rank) => self.rank().unwrap_or_default() < old_rank,
            None => self.rank() == Some(0),
        }
    }

    pub(crate) fn in_words(self) -> &'a str {
        self.0.unwrap_or("the default of the cluster")
    }
}

/// The value of the label `enforce-version`. Without the label, it is `latest`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LevelVersion<'a>(pub(crate) &'a str);

impl<'a> LevelVersion<'a> {
    pub(crate) fn of(labels: &'a BTreeMap<String, String>) -> Self {
        Self(labels.get(POD_SECURITY_VERSION_LABEL).map_or("latest", String::as_str))
    }

    /// Whether it lacks checks that `old` has.
    pub(crate) fn is_below(self, old: Self) -> bool {
        is_older_version(self.0, old.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_absent_version_is_the_latest_and_versions_are_compared_as_numbers() {
        let no_labels = BTreeMap::new();
        let ascending = [LevelVersion("v1.9"), LevelVersion("v1.34"), LevelVersion::of(&no_labels)];
        for (index, version) in ascending.into_iter().enumerate() {
            for (other_index, other) in ascending.into_iter().enumerate() {
                assert_eq!(version.is_below(other), index < other_index, "{version:?}, {other:?}");
            }
        }
    }
}
