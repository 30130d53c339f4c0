//! Turns the errors that a write does not bring in into warnings (admission.md A06).
//!
//! A stored class can become invalid, for example because the policy now denies a kind. It must still be possible to remove
//! a group from it, to pause its rollout and to undo an edit. The controller applies no item that has such an error.

use nsclass_shared::class::{
    CompiledClass, CompiledItem,
    finding::{Finding, Reason, Severity},
};

/// A version of a class, with what its validation has found.
pub(super) struct Validated<'a> {
    pub(super) class: &'a CompiledClass<'a>,
    pub(super) findings: &'a [Finding],
}

/// The findings of `new`. An error is a warning if `old` has it in the same item, or if its item `is_stored` in a revision.
pub(super) fn excuse(
    old: Option<&Validated<'_>>,
    new: &Validated<'_>,
    is_stored: impl Fn(&CompiledItem<'_>) -> bool,
) -> Vec<Finding> {
    let is_excused = |finding: &Finding| {
        let Some(item) = new.item_of(finding) else { return old.is_some_and(|old| old.findings.contains(finding)) };
        let is_same = |earlier: &Finding, old: &Validated<'_>| {
            earlier.is_error()
                && earlier.reason == finding.reason
                && old.item_of(earlier).is_some_and(|earlier_item| earlier_item.is_same_as(item))
        };
        let was_there = old.is_some_and(|old| old.findings.iter().any(|earlier| is_same(earlier, old)));
        // It takes two items to make a duplicate, and the other one can be new.
        was_there || (finding.reason != Reason::DuplicateResource && is_stored(item))
    };

    let graded = |finding: &Finding| {
        let severity = if is_excused(finding) { Severity::Warning } else { finding.severity };
        Finding { severity, ..finding.clone() }
    };
    new.findings.iter().map(graded).collect()
}

impl<'a> Validated<'a> {
    fn item_of(&self, finding: &Finding) -> Option<&'a CompiledItem<'a>> {
        self.class.items().iter().find(|item| Some(item.item_ref()) == finding.item.as_ref())
    }
}
