//! Finds where texts are built from the labels and annotations of their Namespaces.
//!
//! A **pattern** is a template with the input for such a key, as in `{{ .Inputs.team }}-editors`. A value can be in a
//! text by chance, so each text votes for all templates that give it, and the namespaces decide together.

use std::{cmp::Reverse, collections::BTreeSet, ops::Range};

use super::{
    keys::expression,
    platform::Place,
    votes::{self, FEWEST_FOR_PATTERN, INPUT_START, NAME, is_common, literal, tally, word_positions},
};

/// The most parts of one text that are tried in every combination.
const MAX_PARTS: usize = 6;

/// A word of a text, and the variable that has it as its value.
struct Word {
    range: Range<usize>,
    variable: String,
}

/// A template with at least one input, and how many texts it gives.
pub(super) struct Pattern {
    pub(super) template: String,
    pub(super) count: usize,
}

/// The templates that give this text in a namespace, with and without inputs.
pub(super) fn spellings(text: &str, place: &Place) -> BTreeSet<String> {
    let mut templates = BTreeSet::from_iter(votes::spellings(text, &place.name));
    let parts = parts(text, place);
    for combination in 1..1_usize << parts.len() {
        let chosen = parts.iter().enumerate().filter(|(index, _)| combination & (1 << index) != 0);
        let template = with_variables(text, chosen.flat_map(|(_, words)| words).collect());
        if template.contains(INPUT_START) {
            templates.insert(template);
        }
    }
    templates
}

/// What a template can replace or leave: each word, or in a text with many of them, all words of one variable.
fn parts(text: &str, place: &Place) -> Vec<Vec<Word>> {
    let inputs = place.values.iter().map(|(key, value)| (Some(key), value));
    let mut by_variable = Vec::new();
    for (key, value) in [(None, &place.name)].into_iter().chain(inputs) {
        let word = |start: usize| Word {
            range: start..start + value.len(),
            variable: key.map_or_else(|| NAME.to_owned(), |key| expression(key)),
        };
        let words: Vec<Word> = word_positions(text, value).into_iter().map(word).collect();
        if !words.is_empty() {
            by_variable.push(words);
        }
    }

    if by_variable.iter().map(Vec::len).sum::<usize>() <= MAX_PARTS {
        return by_variable.into_iter().flatten().map(|word| vec![word]).collect();
    }
    by_variable.truncate(MAX_PARTS);
    by_variable
}

/// The text with variables for these words. Of two words that overlap, the earlier or longer one counts.
fn with_variables(text: &str, mut words: Vec<&Word>) -> String {
    words.sort_by_key(|word| (word.range.start, Reverse(word.range.end)));

    let mut template = String::new();
    let mut done = 0;
    for word in words {
        if word.range.start >= done {
            template.push_str(&literal(&text[done..word.range.start]));
            template.push_str(&word.variable);
            done = word.range.end;
        }
    }
    template + &literal(&text[done..])
}

/// The pattern for some texts, given the spellings of each.
pub(super) fn elect(spellings: &[BTreeSet<String>]) -> Option<Pattern> {
    choose(tally(spellings.iter().flatten()), spellings.len())
}

/// The best of the templates that give nine tenths of `all` texts, if it is a pattern. The name of the namespace wins
/// over any input, and an input must explain more texts than a constant does.
pub(super) fn choose<'t>(votes: impl IntoIterator<Item = (&'t String, usize)>, all: usize) -> Option<Pattern> {
    let common = votes.into_iter().filter(|(_, count)| is_common(*count, all));
    let (template, count) = common.min_by_key(|&(template, count)| {
        (Reverse(template.matches(NAME).count()), Reverse(count), template.matches(INPUT_START).count(), template)
    })?;

    let is_pattern = template.contains(INPUT_START) && count >= FEWEST_FOR_PATTERN;
    is_pattern.then(|| Pattern { template: template.clone(), count })
}
