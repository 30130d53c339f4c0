//! Finds the key of a class that a key of a namespace was meant to be. A namespace can have hundreds of mistyped keys, so
//! it does not compare each with each.

use std::{
    collections::{BTreeSet, HashMap},
    mem::discriminant,
};

use crate::{class::parse::template::Variable, names::GUARDED_PREFIX, text::distance};

/// The keys under `var.nsclass.io/` that a class reads.
pub(super) struct SimilarKeys<'k> {
    /// Each with the [`letters`] of its name.
    all: Vec<(&'k Variable, u64)>,
    /// By each of their [`spellings`].
    by_spelling: HashMap<String, Vec<&'k Variable>>,
}

impl<'k> SimilarKeys<'k> {
    pub(super) fn of(keys: BTreeSet<&'k Variable>) -> Self {
        let mut similar = Self { all: Vec::new(), by_spelling: HashMap::new() };
        for key in keys {
            let Some(name) = name_of(key) else { continue };
            similar.all.push((key, letters(name)));
            for spelling in spellings(name) {
                similar.by_spelling.entry(spelling).or_default().push(key);
            }
        }
        similar
    }

    /// The key that `written` was probably meant to be. `is_set` says whether the namespace has a key.
    pub(super) fn nearest(&self, written: &Variable, is_set: impl Fn(&str) -> bool) -> Option<&'k Variable> {
        let name = name_of(written)?;
        let rank = |candidate: &'k Variable| {
            let typo_count = typos(name, name_of(candidate)?, is_set(candidate.key()?))?;
            let is_in_other_place = discriminant(candidate) != discriminant(written);
            (candidate != written).then_some((typo_count, is_in_other_place, candidate))
        };

        let close: BTreeSet<&Variable> =
            spellings(name).filter_map(|spelling| self.by_spelling.get(&spelling)).flatten().copied().collect();
        if let Some((0 | 1, _, nearest)) = close.into_iter().filter_map(rank).min() {
            return Some(nearest);
        }

        // Each of two typos can take one letter away, and bring another.
        let own_letters = letters(name);
        let possible = self.all.iter().filter(|(_, letters)| (letters ^ own_letters).count_ones() <= 4);
        possible.filter_map(|(candidate, _)| rank(candidate)).min().map(|(.., nearest)| nearest)
    }
}

fn name_of(variable: &Variable) -> Option<&str> {
    variable.key()?.strip_prefix(GUARDED_PREFIX)
}

/// The name in lower case, whole and without each one of its letters. Names that differ by one typo share one of these.
fn spellings(name: &str) -> impl Iterator<Item = String> {
    let name = name.to_ascii_lowercase();
    (0..=name.len()).filter_map(move |at| Some([name.get(..at)?, name.get(at + 1..).unwrap_or_default()].concat()))
}

/// One bit for each letter that a name has.
fn letters(name: &str) -> u64 {
    name.bytes().map(|letter| 1 << (letter.to_ascii_lowercase() % 64)).fold(0, |all, letter| all | letter)
}

/// How many letters of `name` are wrong, if it is likely that `meant` was meant. A false warning fails strict checks,
/// so this is narrower beside a key that is set: `gpu` beside `cpu` and `zone2` beside `zone1` are other keys, but
/// `gruops` is a typo. A name with two letters more or less is another word, such as `stage` and `storage`.
fn typos(name: &str, meant: &str, is_set: bool) -> Option<usize> {
    let typos = distance(name, meant)?;
    let [letters, right_letters] = [name, meant].map(|text| text.replace(|letter: char| letter.is_ascii_digit(), ""));
    let is_other_key = letters == right_letters || name.get(1..) == meant.get(1..);
    let is_likely = match typos {
        0 => true,
        1 => !(is_set && is_other_key),
        _ => typos == 2 && !is_set && meant.len() > 5 && name.len().abs_diff(meant.len()) < 2,
    };
    is_likely.then_some(typos)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn c123_the_nearest_key_is_as_near_as_any(
            names in prop::collection::btree_set("[abC1]{4,7}", 0..30),
            written in "[abc1]{4,7}",
            is_set: bool,
        ) {
            let annotation = |name: &String| Variable::NamespaceAnnotation(format!("{GUARDED_PREFIX}{name}"));
            let keys: Vec<Variable> = names.iter().map(annotation).collect();

            let nearest = SimilarKeys::of(keys.iter().collect()).nearest(&annotation(&written), |_| is_set);

            let others = names.iter().filter(|name| **name != written);
            let expected = others.filter_map(|name| Some((typos(&written, name, is_set)?, name.as_str()))).min();
            prop_assert_eq!(nearest.and_then(name_of), expected.map(|(_, name)| name));
        }
    }
}
