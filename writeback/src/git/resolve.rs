//! Decides how one file of a branch follows the base branch (folders.md F66).
//!
//! A squash merge leaves no trace in the history. A plain merge would therefore see a conflict if either side changes
//! the same line again, and would bring back a change that was squashed and then reverted. So the versions of the base
//! are merged one by one, and a version that the branch once had counts as merged.

/// A file during a merge. `V` identifies its contents.
pub(crate) struct FileMerge<V> {
    /// The last version of the base that `ours` includes.
    base: V,
    /// The result so far.
    pub ours: V,
    /// The earlier versions of the branch that the base may still take, oldest first.
    proposed: Vec<V>,
}

impl<V: Clone + PartialEq> FileMerge<V> {
    /// Starts at the version `base` of the common ancestor.
    pub(crate) fn new(base: V, proposed: Vec<V>, ours: V) -> Self {
        Self { base, ours, proposed }
    }

    /// Takes the next version of the base. If both sides have changed the file, it returns their ancestor, and the
    /// caller must merge the contents into `ours`.
    pub(crate) fn advance(&mut self, theirs: &V) -> Option<V> {
        let ancestor = std::mem::replace(&mut self.base, theirs.clone());
        if ancestor == *theirs {
            return None;
        }
        if let Some(taken) = self.proposed.iter().position(|version| version == theirs)
            && self.ours != *theirs
        {
            self.proposed.drain(..=taken);
            return None;
        }
        // If the base gets one of these from now on, somebody has rolled back.
        self.proposed.clear();
        if self.ours == ancestor {
            self.ours = theirs.clone();
        }
        (self.ours != *theirs).then_some(ancestor)
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::*};

    use super::*;

    proptest! {
        #[test]
        fn f66_after_a_squash_merge_the_base_decides_without_a_conflict(
            proposed in vec(0..5_u8, 0..5), ours in 1..5_u8, later in vec(0..5_u8, 0..5),
        ) {
            let mut file = FileMerge::new(0, proposed, ours);
            for theirs in [ours].iter().chain(&later) {
                prop_assert_eq!(file.advance(theirs), None);
                prop_assert_eq!(file.ours, *theirs);
            }
        }

        #[test]
        fn f66_a_change_after_the_squashed_commit_stays(
            proposed in vec(0..5_u8, 1..5), ours in 0..5_u8, squashed: prop::sample::Index,
        ) {
            let mut file = FileMerge::new(0, proposed.clone(), ours);
            prop_assert_eq!(file.advance(squashed.get(&proposed)), None);
            prop_assert_eq!(file.ours, ours);
        }
    }

    #[test]
    fn f66_a_change_of_the_base_and_its_revert_are_both_merged() {
        let mut file = FileMerge::new(0, vec![0], 1);
        assert_eq!([file.advance(&2), file.advance(&0)], [Some(0), Some(2)]);
    }
}
