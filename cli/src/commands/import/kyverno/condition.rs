//! A set of namespaces, as label selectors of which one must match.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use nsclass_shared::names::NAMESPACE_NAME_LABEL;
use wildmatch::WildMatch;

pub(super) const WILDCARDS: [char; 2] = ['*', '?'];
/// Each selector becomes one item, so their number is limited.
const MAX_SELECTORS: usize = 16;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Condition(BTreeSet<BTreeSet<LabelRequirement>>);

/// A label has one of the values, or any value if there is no list; or the opposite.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct LabelRequirement {
    key: String,
    is_negated: bool,
    values: Option<BTreeSet<String>>,
}

impl Condition {
    /// All namespaces, or none.
    pub(super) fn constant(holds: bool) -> Self {
        Self(holds.then(BTreeSet::new).into_iter().collect())
    }

    pub(super) fn exists(key: &str) -> Self {
        if key == NAMESPACE_NAME_LABEL {
            return Self::constant(true);
        }
        Self([[LabelRequirement { key: key.to_owned(), is_negated: false, values: None }].into()].into())
    }

    /// The label matches one of these patterns.
    pub(super) fn matches(key: &str, patterns: &[String]) -> Result<Self, String> {
        let has = |pattern: &str| patterns.iter().any(|candidate| candidate == pattern);
        if has("*") || (has("?*") && (has("") || key == NAMESPACE_NAME_LABEL)) {
            return Ok(Self::exists(key));
        } else if has("?*") {
            return Self::exists(key).and(&Self::matches(key, &[String::new()])?.not()?);
        }
        if let Some(pattern) =
            patterns.iter().find(|pattern| key != NAMESPACE_NAME_LABEL && pattern.contains(WILDCARDS))
        {
            return Err(format!(
                "it uses the pattern {key}: {pattern}, but only names can be patterns; list the values"
            ));
        }
        let values = Some(patterns.iter().cloned().collect());
        Self::of([[LabelRequirement { key: key.to_owned(), is_negated: false, values }].into()])
    }

    pub(super) fn is_never(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn and(&self, other: &Self) -> Result<Self, String> {
        Self::of(self.0.iter().flat_map(|a| other.0.iter().map(move |b| a | b)))
    }

    pub(super) fn or(&self, other: &Self) -> Result<Self, String> {
        Self::of(&self.0 | &other.0)
    }

    pub(super) fn not(&self) -> Result<Self, String> {
        let inverse = |requirement: &LabelRequirement| {
            [LabelRequirement { is_negated: !requirement.is_negated, ..requirement.clone() }].into()
        };
        Self::all(self.0.iter().map(|all| Self::of(all.iter().map(inverse))))
    }

    pub(super) fn all(parts: impl IntoIterator<Item = Result<Self, String>>) -> Result<Self, String> {
        parts.into_iter().try_fold(Self::constant(true), |all, part| all.and(&part?))
    }

    pub(super) fn any(parts: impl IntoIterator<Item = Result<Self, String>>) -> Result<Self, String> {
        parts.into_iter().try_fold(Self::constant(false), |any, part| any.or(&part?))
    }

    pub(super) fn selectors(&self) -> impl Iterator<Item = LabelSelector> {
        self.0.iter().map(|all| LabelSelector {
            match_expressions: (!all.is_empty()).then(|| all.iter().map(LabelRequirement::expression).collect()),
            match_labels: None,
        })
    }

    /// Leaves out selectors that match nothing, or only what another one matches.
    fn of(selectors: impl IntoIterator<Item = BTreeSet<LabelRequirement>>) -> Result<Self, String> {
        let all: BTreeSet<_> = selectors.into_iter().filter_map(simplified).collect();
        let kept: BTreeSet<_> = all
            .iter()
            .filter(|alternative| !all.iter().any(|other| other != *alternative && other.is_subset(alternative)))
            .cloned()
            .collect();
        if kept.len() > MAX_SELECTORS {
            return Err(format!(
                "it matches namespaces in more than {MAX_SELECTORS} ways; give them a common guarded label"
            ));
        }
        Ok(Self(kept))
    }
}

/// `None` if the requirements are known to contradict each other.
fn simplified(mut all: BTreeSet<LabelRequirement>) -> Option<BTreeSet<LabelRequirement>> {
    for one in all.clone() {
        let same_key = || all.iter().filter(|other| other.key == one.key);
        let stronger = match (&one.values, one.is_negated) {
            (None, true) => same_key().all(|other| other.is_negated).then(|| one.clone())?,
            (Some(values), false) => {
                let values: BTreeSet<_> =
                    values.iter().filter(|value| same_key().all(|other| other.may_allow(value))).cloned().collect();
                values.first()?;
                if values.iter().any(|value| value.contains(WILDCARDS)) {
                    continue;
                }
                LabelRequirement { values: Some(values), ..one.clone() }
            }
            _ => continue,
        };
        all.retain(|other| other.key != one.key);
        all.insert(stronger);
    }
    Some(all)
}

impl LabelRequirement {
    /// Whether it allows a value. For a pattern, false only if it certainly allows no value that matches.
    fn may_allow(&self, value: &str) -> bool {
        let Some(values) = &self.values else { return !self.is_negated };
        if !value.contains(WILDCARDS) {
            return values.iter().any(|pattern| WildMatch::new(pattern).matches(value)) != self.is_negated;
        }
        let is_text = |(a, b): &(char, char)| !WILDCARDS.contains(a) && !WILDCARDS.contains(b);
        let ends_agree = |other: &String| {
            let starts = value.chars().zip(other.chars()).take_while(is_text);
            starts.chain(value.chars().rev().zip(other.chars().rev()).take_while(is_text)).all(|(a, b)| a == b)
        };
        if self.is_negated { !values.contains(value) } else { values.iter().any(ends_agree) }
    }

    fn expression(&self) -> LabelSelectorRequirement {
        let operator = match (&self.values, self.is_negated) {
            (Some(_), false) => "In",
            (Some(_), true) => "NotIn",
            (None, false) => "Exists",
            (None, true) => "DoesNotExist",
        };
        LabelSelectorRequirement {
            key: self.key.clone(),
            operator: operator.to_owned(),
            values: self.values.clone().map(Vec::from_iter),
        }
    }
}

#[cfg(test)]
mod tests {
    use nsclass_shared::scope::Selector;
    use proptest::prelude::*;
    use proptest::sample::{select, subsequence};

    use super::*;

    fn single() -> impl Strategy<Value = Condition> {
        let of = |key: &'static str, values: &[&str]| {
            subsequence(values.iter().map(ToString::to_string).collect::<Vec<_>>(), 0..3)
                .prop_map(move |values| Condition::matches(key, &values).unwrap())
        };
        prop_oneof![
            of(NAMESPACE_NAME_LABEL, &["a", "ab", "a*", "b*", "*b", "?"]),
            of("env", &["", "a", "b", "?*", "*"])
        ]
    }

    proptest! {
        #[test]
        fn c90_combined_conditions_select_what_their_parts_do(
            steps in prop::collection::vec((single(), any::<[bool; 2]>()), 1..5),
            name in "[ab]{1,2}",
            env in prop::option::of(select(vec!["", "a", "b"])),
        ) {
            let label = |key: &str| if key == "env" { env } else { Some(name.as_str()) };
            let picks = |condition: &Condition| condition.selectors().any(|selector| Selector::with_patterns(&selector).unwrap().picks(label));
            let mut all = Condition::constant(true);
            let mut holds = true;
            for (next, [is_and, is_negated]) in steps {
                holds = is_negated != if is_and { holds && picks(&next) } else { holds || picks(&next) };
                all = if is_and { all.and(&next) } else { all.or(&next) }.unwrap();
                all = if is_negated { all.not().unwrap() } else { all };
                prop_assert_eq!(picks(&all), holds);
            }
        }
    }
}
