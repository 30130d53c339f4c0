//! Joins the messages that one mistake causes in many namespaces (class.md C86).
//!
//! Two messages are **alike** if they differ only in values: in words with the name of their namespace, in numbers and
//! in quotations.

use std::collections::BTreeMap;

use nsclass_shared::text::{and_more, counted, first_few};

/// The most values of one field in a line, or subjects of one role.
pub(crate) const MAX_VALUES: usize = 5;
pub(crate) const NAME_VARIABLE: &str = "{{ .Namespace.Name }}";
/// Stands for a value that is listed afterwards.
pub(crate) const PLACEHOLDER: &str = "(differs)";

/// The message without its values. Alike messages have the same shape.
pub(crate) fn shape(message: &str, namespace: &str) -> String {
    let is_value = |word: &str| {
        word.starts_with(|first: char| first.is_ascii_digit() || first == '"') || with_variable(word, namespace) != word
    };
    message.split(' ').map(|word| if is_value(word) { PLACEHOLDER } else { word }).collect::<Vec<_>>().join(" ")
}

/// One message for alike ones, each of which comes with its namespace. It ends with the values that differ.
pub(crate) fn general(messages: &[(&String, &str)]) -> String {
    let words: Vec<Vec<&str>> = messages.iter().map(|(_, message)| message.split(' ').collect()).collect();
    let mut general = Vec::new();
    let mut values = vec![Vec::new(); messages.len()];
    for (at, word) in words[0].iter().enumerate() {
        let variable = with_variable(word, messages[0].0);
        if words.iter().all(|other| other[at] == *word) {
            general.push((*word).to_owned());
        } else if words.iter().zip(messages).all(|(other, (name, _))| with_variable(other[at], name) == variable) {
            general.push(variable);
        } else {
            general.push(PLACEHOLDER.to_owned());
            for (own, words) in values.iter_mut().zip(&words) {
                own.push(words[at]);
            }
        }
    }

    let general = general.join(" ");
    if values[0].is_empty() {
        return general;
    }
    let values: Vec<String> = values.iter().map(|own| own.join(", ")).collect();
    let mut by_values = BTreeMap::<_, Vec<_>>::new();
    for (own, (namespace, _)) in values.iter().zip(messages) {
        by_values.entry(own.as_str()).or_default().push(*namespace);
    }
    format!("{general}; that is {}", rarest_first(by_values, str::to_owned))
}

/// Some values with their namespaces. The most common one comes last, also if others are left out.
pub(crate) fn rarest_first(values: BTreeMap<&str, Vec<&String>>, words: impl Fn(&str) -> String) -> String {
    let mut values = Vec::from_iter(values);
    values.sort_by_key(|(_, namespaces)| namespaces.len());
    let hidden = values.len().saturating_sub(MAX_VALUES);
    if hidden > 0 {
        values.drain(MAX_VALUES - 1..values.len() - 1);
    }

    let shown: Vec<String> =
        values.iter().map(|(value, namespaces)| format!("{} in {}", words(value), places(namespaces))).collect();
    format!("{}{}", shown.join("; "), and_more(hidden))
}

/// The number of these namespaces, with the first few names.
pub(crate) fn places(namespaces: &[impl AsRef<str>]) -> String {
    let named = first_few(namespaces.iter().map(AsRef::as_ref), ", ");
    if namespaces.len() == 1 { named } else { format!("{} ({named})", counted(namespaces.len(), "namespace")) }
}

/// The word with a variable for the name of the namespace, unless that is only a piece of a longer word.
fn with_variable(word: &str, namespace: &str) -> String {
    let stands_alone = |at: usize| {
        !word[..at].ends_with(char::is_alphanumeric) && !word[at + namespace.len()..].starts_with(char::is_alphanumeric)
    };
    let mut word_with_variable = word.to_owned();
    for (at, _) in word.rmatch_indices(namespace).filter(|(at, _)| stands_alone(*at)) {
        word_with_variable.replace_range(at..at + namespace.len(), NAME_VARIABLE);
    }
    word_with_variable
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c86_messages_that_differ_only_in_values_become_one() {
        let names = ["a", "shop", "web"].map(str::to_owned);
        let messages = [
            (&names[0], "LimitRange a-limits: 2Gi is greater than 1Gi"),
            (&names[1], "LimitRange shop-limits: 2Gi is greater than 1Gi"),
            (&names[2], "LimitRange web-limits: 2Gi is greater than 512Mi"),
        ];
        assert!(messages.iter().all(|(name, message)| shape(message, name) == shape(messages[0].1, "a")));
        assert_ne!(shape("ConfigMap one: it exists", "a"), shape("ConfigMap two: it exists", "a"));

        assert_eq!(
            general(&messages),
            "LimitRange {{ .Namespace.Name }}-limits: 2Gi is greater than (differs); that is 512Mi in web; 1Gi in 2 namespaces (a, shop)"
        );
        assert_eq!(general(&messages[1..2]), messages[1].1);
    }
}
