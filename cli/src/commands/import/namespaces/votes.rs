//! Finds what is common: the commonest value, and where a text has the name of its namespace.

use std::{cmp::Reverse, collections::BTreeMap};

use serde_json::Value;

pub(super) const NAME: &str = "{{ .Namespace.Name }}";
/// How an input begins in a template.
pub(super) const INPUT_START: &str = "{{ .Inputs.";

/// The element of a list in a template.
pub(super) const ELEMENT: &str = "{{ .Item }}";

/// The longest value of a key.
pub(super) const LONGEST_VALUE: usize = 1024;

/// With fewer namespaces, a text can have the value of a label by chance.
pub(super) const FEWEST_FOR_PATTERN: usize = 4;

/// Whether so many of `all` namespaces make something frequent.
pub(super) fn is_frequent(some: usize, all: usize) -> bool {
    some * 10 >= all && (some >= 3 || some * 2 > all)
}

/// Whether so many of `all` namespaces are enough to give a new namespace the same.
pub(super) fn is_common(some: usize, all: usize) -> bool {
    some * 10 >= all * 9
}

/// How often each value occurs.
pub(super) fn tally<T: Ord>(values: impl IntoIterator<Item = T>) -> BTreeMap<T, usize> {
    let mut counts = BTreeMap::new();
    for value in values {
        *counts.entry(value).or_default() += 1;
    }
    counts
}

/// The commonest value with its count. Of several, it is the least.
pub(super) fn commonest<T: Ord>(values: impl IntoIterator<Item = T>) -> Option<(T, usize)> {
    tally(values).into_iter().min_by_key(|(_, count)| Reverse(*count))
}

/// A template that gives this text in every namespace.
pub(super) fn literal(text: &str) -> String {
    text.replace("{{", r#"{{ "{{" }}"#)
}

/// Whether a template gives the same text in every namespace.
pub(super) fn is_constant(template: &str) -> bool {
    ![NAME, INPUT_START, ELEMENT].iter().any(|variable| template.contains(variable))
}

/// The template with each input replaced. `None` if `value_of` has nothing for the name of an input.
pub(super) fn replace_inputs(template: &str, value_of: impl Fn(&str) -> Option<String>) -> Option<String> {
    let mut parts = template.split(INPUT_START);
    let mut text = parts.next()?.to_owned();
    for part in parts {
        let (input, rest) = part.split_once(" }}")?;
        text.extend([&value_of(input)?, rest]);
    }
    Some(text)
}

/// A template for people, with its variables in capitals: `NAMESPACE-admin` or `TEAM-editors`.
pub(super) fn readable(template: &str) -> String {
    let template = template.replace(NAME, "NAMESPACE").replace(ELEMENT, "ITEM");
    replace_inputs(&template, |input| Some(input.to_uppercase().replace('-', "_"))).unwrap_or(template)
}

/// Where a text has this value, as a whole or between separators.
pub(super) fn word_positions(text: &str, value: &str) -> Vec<usize> {
    let is_word = |at: &usize| {
        !text[..*at].ends_with(char::is_alphanumeric) && !text[at + value.len()..].starts_with(char::is_alphanumeric)
    };
    text.match_indices(value).map(|(at, _)| at).filter(is_word).collect()
}

/// The templates that give this text in a namespace, the most general first. The name can be there by chance, as in
/// `allow-ingress` in the namespace `ingress`, so only the other namespaces can tell which one is meant.
pub(super) fn spellings(text: &str, namespace: &str) -> Vec<String> {
    let positions = word_positions(text, namespace);

    let with_name_at = |positions: &[usize]| {
        let mut template = String::new();
        let mut done = 0;
        for at in positions {
            template.extend([&literal(&text[done..*at]), NAME]);
            done = at + namespace.len();
        }
        template + &literal(&text[done..])
    };

    let mut templates = vec![with_name_at(&positions)];
    if (2..=4).contains(&positions.len()) {
        templates.extend(positions.chunks(1).map(with_name_at));
    }
    if !positions.is_empty() {
        templates.push(literal(text));
    }
    templates
}

/// The same for any value, as JSON text.
pub(super) fn spellings_of(value: &Value, namespace: &str) -> Vec<String> {
    match value {
        Value::String(text) => {
            spellings(text, namespace).into_iter().map(|spelling| Value::from(spelling).to_string()).collect()
        }
        other => vec![other.to_string()],
    }
}

/// The template that most of these lists have, with their number. Of several, it is the most general.
pub(super) fn elect(lists: impl IntoIterator<Item = Vec<String>>) -> Option<(String, usize)> {
    let votes = tally(lists.into_iter().flatten());
    votes.into_iter().min_by_key(|(template, count)| Reverse((*count, template.matches(NAME).count())))
}
