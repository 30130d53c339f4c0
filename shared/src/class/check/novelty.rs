//! Says whether a change brings a finding in (admission.md A06).
//!
//! A stored class can become invalid, for example because the policy now denies a kind. It must still be possible to remove
//! a group from it, to pause its rollout and to undo an edit. The controller applies no item that has such an error.

use std::{
    cell::{OnceCell, RefCell},
    collections::HashMap,
};

use super::{ANY_NAMESPACE, Check, Known, wrong_default_levels};
use crate::class::{
    check::{validate, value_rules},
    finding::{Finding, ItemRef, Reason},
    parse::{CompiledClass, CompiledItem},
};

/// What was there before the change. It is looked at only when there is a finding.
pub(super) struct Past<'a> {
    old: Option<&'a CompiledClass<'a>>,
    new: &'a CompiledClass<'a>,
    known: &'a Known<'a>,
    old_errors: OnceCell<Vec<Finding>>,
    items: RefCell<HashMap<ItemRef, ItemPast>>,
}

#[derive(Clone, Copy)]
struct ItemPast {
    is_unchanged: bool,
    /// Its class can change how an unchanged item is managed.
    has_new_settings: bool,
    is_stored: Option<bool>,
}

impl<'a> Past<'a> {
    pub(super) fn new(old: Option<&'a CompiledClass<'a>>, new: &'a CompiledClass<'a>, known: &'a Known<'a>) -> Self {
        Self { old, new, known, old_errors: OnceCell::new(), items: RefCell::default() }
    }

    /// Whether the old class has the same item.
    pub(super) fn has_item(&self, item: &CompiledItem<'_>) -> bool {
        self.of_item(item).is_unchanged
    }

    /// Whether a finding of the new class is new.
    pub(super) fn lacks(&self, check: Check, finding: &Finding) -> bool {
        if self.known.is_restore {
            return false;
        }
        let Some(item) = self.new.item_of(finding) else { return !self.had_in_class(check, finding) };

        let ItemPast { is_unchanged, has_new_settings, is_stored } = self.of_item(item);
        if check == Check::Item && has_new_settings && !finding.is_error() {
            return true;
        }
        // The rest of the class can make an unchanged item invalid.
        let was_there = is_unchanged && (check != Check::Accepted || self.had_error(item, finding.reason));
        // It takes two items to make a duplicate, and the other one can be new.
        let is_in_revision = is_stored == Some(true) && finding.reason != Reason::DuplicateResource;
        !was_there && !is_in_revision
    }

    /// Whether it is certain that an edit has brought the item of this finding in, and that the schemas are right.
    pub(super) fn is_certain_of(&self, finding: &Finding) -> bool {
        let is_stored = self.new.item_of(finding).and_then(|item| self.of_item(item).is_stored);
        self.old.is_some() && !self.known.are_schemas_outdated && is_stored == Some(false)
    }

    fn of_item(&self, item: &CompiledItem<'_>) -> ItemPast {
        *self.items.borrow_mut().entry(item.item_ref().clone()).or_insert_with(|| {
            let same = self.old.and_then(|old| old.items().iter().find(|other| other.is_same_as(item)));
            ItemPast {
                is_unchanged: same.is_some(),
                has_new_settings: same.is_some_and(|same| same.settings() != item.settings()),
                is_stored: (self.known.is_stored)(item),
            }
        })
    }

    fn had_in_class(&self, check: Check, finding: &Finding) -> bool {
        let Some(old) = self.old else { return false };
        match check {
            Check::Accepted => self.old_errors(old).contains(finding),
            Check::Values => value_rules::check_class_labels(old).contains(finding),
            Check::DefaultLevels => wrong_default_levels(old, ANY_NAMESPACE).contains(finding),
            _ => old.findings().contains(finding) || validate::locked_out(old).as_ref() == Some(finding),
        }
    }

    fn had_error(&self, item: &CompiledItem<'_>, reason: Reason) -> bool {
        let Some(old) = self.old else { return false };
        let mut errors = self.old_errors(old).iter().filter(|error| error.reason == reason);
        errors.any(|error| old.item_of(error).is_some_and(|other| other.is_same_as(item)))
    }

    fn old_errors(&self, old: &CompiledClass<'_>) -> &[Finding] {
        let Known { policy, kinds, guarded, .. } = *self.known;
        let errors = || old.validate(policy, kinds, guarded).into_iter().filter(Finding::is_error).collect();
        self.old_errors.get_or_init(errors)
    }
}
