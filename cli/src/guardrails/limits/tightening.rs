//! Names the values of quotas and LimitRanges that get stricter.

use std::collections::BTreeSet;

use nsclass_reconcile::claims::{Amounts, quantity};

use super::{Bounds, Limit, Limits, Range};
use crate::guardrails::amounts::Resources;

/// A value that can refuse more than before. The steepest change sorts first, because it is most likely a typo.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Tightening {
    /// The smaller amount as a share of the larger one. 0 if there is only one.
    percent: i128,
    pub(crate) words: String,
}

/// An amount, and how it is written.
type Amount = (i128, String);

impl Tightening {
    fn new(what: &str, old: Option<Amount>, new: Option<Amount>) -> Self {
        match (old, new) {
            (Some((old, old_text)), Some((new, new_text))) => {
                let verb = if new < old { "falls" } else { "rises" };
                let percent = old.min(new) * 100 / old.max(new).max(1);
                Self { percent, words: format!("{what} {verb} from {old_text} to {new_text}") }
            }
            (None, Some((_, text))) => Self { percent: 0, words: format!("{what} is newly set to {text}") },
            (_, None) => Self { percent: 0, words: format!("{what} is removed") },
        }
    }
}

fn written(amount: i128) -> Amount {
    (amount, quantity(amount))
}

impl Limits {
    /// The limits and bounds that are new or stricter than `before`, and the defaults that differ.
    pub(crate) fn tightenings(&self, before: &Self) -> BTreeSet<Tightening> {
        let mut found = BTreeSet::new();
        for (_, quota, limit) in self.stricter_than(before) {
            let amount = |limit: &Limit| (limit.amount, limit.written.clone());
            let old = before.strictest(&quota.scopes, &limit.key);
            found.insert(Tightening::new(&limit.resource, old.map(amount), Some(amount(limit))));
        }

        found.extend(self.stricter_bounds(before, "minimum", |bounds| &bounds.min, i128::max));
        found.extend(self.stricter_bounds(before, "maximum", |bounds| &bounds.max, i128::min));
        found.extend(self.stricter_bounds(before, "ratio", |bounds| &bounds.max_limit_request_ratio, i128::min));
        found.extend(self.other_defaults(before, "request", |defaults| defaults.requests));
        found.extend(self.other_defaults(before, "limit", |defaults| defaults.limits));
        found
    }

    fn stricter_bounds(
        &self,
        before: &Self,
        noun: &str,
        part: fn(&Bounds) -> &Amounts,
        stricter: fn(i128, i128) -> i128,
    ) -> Vec<Tightening> {
        let mut found = Vec::new();
        for bounds in self.all_bounds() {
            for (resource, &new) in part(bounds) {
                let old = before.bounds(&bounds.of).filter_map(|old| part(old).get(resource).copied()).reduce(stricter);
                if old.is_none_or(|old| stricter(old, new) != old) {
                    let what = format!("the {noun} of {resource} for a {}", bounds.of);
                    found.push(Tightening::new(&what, old.map(written), Some(written(new))));
                }
            }
        }
        found
    }

    /// If two LimitRanges have a default for one resource, a container can get either.
    fn other_defaults(&self, before: &Self, noun: &str, part: fn(Resources) -> Amounts) -> Vec<Tightening> {
        let [old, new]: [BTreeSet<(String, i128)>; 2] =
            [before, self].map(|limits| limits.ranges.values().map(Range::defaults).flat_map(part).collect());

        let mut found = Vec::new();
        for (resource, _) in old.symmetric_difference(&new) {
            let [old_amount, new_amount] = [old.difference(&new), new.difference(&old)]
                .map(|mut defaults| defaults.find(|(name, _)| name == resource).map(|(_, amount)| written(*amount)));
            found.push(Tightening::new(&format!("the default {noun} of {resource}"), old_amount, new_amount));
        }
        found
    }
}
