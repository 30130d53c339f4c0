//! Reviews a class for its author. The webhook, `nsclass validate` and the plan all call [`review`].
//!
//! `table.rs` says what each of them does with a finding. To add a check of an item, add a function to `item_rules.rs`.

pub mod counts;
mod item_rules;
mod novelty;
pub(super) mod placement;
pub mod policy;
pub(super) mod roles;
pub mod schema;
pub mod selection;
mod shared_name;
mod table;
pub(super) mod trust;
pub mod validate;
pub mod value_rules;

use std::collections::{BTreeMap, BTreeSet};

use super::{
    finding::{Finding, Reason, Severity},
    parse::{CompiledClass, CompiledItem, guarded::GuardedKeys, variables::Variables},
};
use crate::kinds::Kinds;
use novelty::Past;
use policy::Policy;
use schema::Schemas;
pub use table::{Check, Reviewer};
use table::{Treatment, treatment};

/// What is known of the cluster. A check is skipped if what it needs is missing.
#[derive(Clone, Copy)]
pub struct Known<'a> {
    /// What a class may contain.
    pub policy: &'a Policy,
    /// The keys that only trusted users can set.
    pub guarded: &'a GuardedKeys,
    /// The kinds that are served.
    pub kinds: &'a dyn Kinds,
    /// The served schemas. For a kind, the first of them that has it counts, or else the last.
    pub schemas: &'a [&'a Schemas],
    /// Whether those schemas could not be read again.
    pub are_schemas_outdated: bool,
    /// The schemas of the CRDs that come with the change.
    pub new_schemas: Option<&'a Schemas>,
    /// The served resources, such as `secrets` and `jobs.batch`.
    pub resources: Option<&'a BTreeSet<String>>,
    /// The new class with those that it includes. One of these can have the role of its role binding.
    pub composed: Option<&'a CompiledClass<'a>>,
    /// Whether a stored revision has an item, if that is known. Such an item is not new, so that an undo always works.
    pub is_stored: &'a dyn Fn(&CompiledItem<'_>) -> Option<bool>,
    /// Whether the class comes from a backup. Then nothing in it is new.
    pub is_restore: bool,
}

impl<'a> Known<'a> {
    /// The least that every reviewer knows.
    pub fn new(policy: &'a Policy, guarded: &'a GuardedKeys, kinds: &'a dyn Kinds) -> Self {
        Self {
            policy,
            guarded,
            kinds,
            schemas: &[],
            are_schemas_outdated: false,
            new_schemas: None,
            resources: None,
            composed: None,
            is_stored: &|_| None,
            is_restore: false,
        }
    }
}

/// A finding of a review.
#[derive(Clone, Debug)]
pub struct Reviewed {
    /// It is an error exactly if the reviewer refuses it.
    pub finding: Finding,
    /// Its row in the table.
    pub check: Check,
    /// Whether the change brings it in.
    pub is_new: bool,
}

/// The findings in the `new` class that this reviewer does not skip. `old` is the stored class, if there is one.
pub fn review(
    reviewer: Reviewer,
    old: Option<&CompiledClass<'_>>,
    new: &CompiledClass<'_>,
    known: &Known<'_>,
) -> Vec<Reviewed> {
    let mut review = Review { reviewer, new, known, past: Past::new(old, new, known), found: Vec::new() };
    review.check_text();
    for item in new.items() {
        review.check_fields(item);
    }

    review.add(Check::Values, || value_rules::check_class_labels(new));
    review.add(Check::DefaultLevels, || wrong_default_levels(new, ANY_NAMESPACE));
    for item in new.items() {
        // Further findings would often have the same cause.
        if !has_mistake(review.found.iter().map(|reviewed| &reviewed.finding), item) {
            review.add(Check::Values, || value_rules::check_item(item));
        }
        review.add(Check::OptionalLists, || item.check_optional_lists());
        review.add(Check::Counts, || known.resources.map(|served| counts::check(item, served)).unwrap_or_default());
    }
    review.found
}

/// Whether one of the findings says that the manifest of an item is wrong.
pub fn has_mistake<'f>(findings: impl IntoIterator<Item = &'f Finding>, item: &CompiledItem<'_>) -> bool {
    let mut of_item = findings.into_iter().filter(|finding| finding.item.as_ref() == Some(item.item_ref()));
    of_item.any(|finding| finding.reason == Reason::InvalidManifest && !finding.is_note())
}

const ANY_NAMESPACE: &str = "example";

/// The errors in the Pod Security labels that templates give to a namespace without keys. They are mistakes of the class.
pub fn wrong_default_levels(class: &CompiledClass<'_>, namespace: &str) -> Vec<Finding> {
    let none = BTreeMap::new();
    class.check_security_levels(&Variables::live(namespace, "", &none, &none, class.name()))
}

struct Review<'a> {
    reviewer: Reviewer,
    new: &'a CompiledClass<'a>,
    known: &'a Known<'a>,
    past: Past<'a>,
    found: Vec<Reviewed>,
}

impl Review<'_> {
    /// What the class shows by itself, under the policy.
    fn check_text(&mut self) {
        let Known { policy, kinds, guarded, composed, .. } = *self.known;
        let class = composed.unwrap_or(self.new);
        // This warning is about a choice, so it comes once and not at each edit.
        let locked_out = validate::locked_out(class).filter(|finding| self.past.lacks(Check::Advice, finding));
        for finding in locked_out.into_iter().chain(validate::for_author(class, policy, kinds, guarded)) {
            let item = self.new.item_of(&finding);
            let check = match item {
                Some(item) if item.check_keys_of_guardrail(guarded).contains(&finding) => Check::GuardrailKeys,
                _ if finding.is_error() => Check::Accepted,
                Some(_) if !finding.is_note() && finding.reason != Reason::KindNotFound => Check::Item,
                _ => Check::Advice,
            };
            self.add(check, || vec![finding]);
        }
    }

    fn check_fields(&mut self, item: &CompiledItem<'_>) {
        let served = self.known.schemas;
        let Some(schemas) = served.iter().find(|schemas| schemas.has(item.gvk())).or(served.last()) else { return };
        let scope = self.known.kinds.scope(item.gvk());
        let new_schemas = self.known.new_schemas.filter(|schemas| schemas.has(item.gvk()));
        let mut mistakes = schemas.check(item, scope);
        if mistakes.is_empty() && !self.runs(Check::Refusals) {
            return;
        }

        // A mistake in a kind says more than the warning that it is not served.
        if !mistakes.is_empty() {
            let is_of_item = |finding: &Finding| finding.item.as_ref() == Some(item.item_ref());
            self.found
                .retain(|Reviewed { finding, .. }| finding.reason != Reason::KindNotFound || !is_of_item(finding));
        }

        if self.runs(Check::Refusals) && !self.past.has_item(item) {
            let mut refusals = schemas.refusals(item, scope);
            if let Some(new_schemas) = new_schemas {
                let afterwards = new_schemas.refusals(item, scope);
                refusals.retain(|refusal| afterwards.iter().any(|other| other.path == refusal.path));
            }
            mistakes.retain(|mistake| refusals.iter().all(|refusal| refusal.path != mistake.path));
            self.add(Check::Refusals, || refusals);
        }

        let has_own_schemas = matches!(self.reviewer, Reviewer::Render | Reviewer::Validate);
        for mistake in &mut mistakes {
            let doubt = match new_schemas {
                Some(_) => ", unless the CRD in the files allows it",
                None if has_own_schemas && mistake.is_error() => {
                    ", unless your Kubernetes is newer than this tool and accepts it"
                }
                None => "",
            };
            let last_words = if mistake.remedy.is_empty() { &mut mistake.message } else { &mut mistake.remedy };
            last_words.push_str(doubt);
        }
        self.add(Check::Fields, || mistakes);
    }

    fn runs(&self, check: Check) -> bool {
        treatment(self.reviewer, check) != Treatment::Skip
    }

    /// Runs a check unless the reviewer skips it, and grades its findings.
    fn add(&mut self, check: Check, run: impl FnOnce() -> Vec<Finding>) {
        if !self.runs(check) {
            return;
        }
        for mut finding in run() {
            let is_new = self.past.lacks(check, &finding);
            let is_refused = match treatment(self.reviewer, check) {
                Treatment::Skip | Treatment::Warn => false,
                Treatment::IfEdited => finding.is_error() && is_new && self.past.is_certain_of(&finding),
                Treatment::IfNew => finding.is_error() && is_new,
                Treatment::Refuse => finding.is_error(),
                Treatment::Block => is_new && !finding.is_note(),
            };
            finding.severity = if is_refused { Severity::Error } else { Severity::Warning };
            self.found.push(Reviewed { finding, check, is_new });
        }
    }
}

#[cfg(test)]
mod tests;
