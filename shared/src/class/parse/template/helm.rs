//! Rewrites common spellings of Helm, so that their errors can show ours.

use super::{CLOSE, OPEN};

/// A longer expression would not fit into a message.
const MAX_LENGTH: usize = 300;

/// The error and its remedy, if a text has Helm's `if` or `range`.
pub fn helm_block(text: &str) -> Option<(&'static str, &'static str)> {
    text.split(OPEN).skip(1).find_map(|rest| match rest.trim_start_matches('-').split_whitespace().next()? {
        "if" => Some((
            "a class has no {{ if }}",
            "write an item for each case, with the annotation nsclass.io/when; if the braces are text, write the opening ones as {{ \"{{\" }}",
        )),
        "range" => Some((
            "a class has no {{ range }}",
            "repeat the item or an element with nsclass.io/for-each; if the braces are text, write the opening ones as {{ \"{{\" }}",
        )),
        _ => None,
    })
}

/// The expression at this column without `{{-`, `quote`, `required`, `index` and `default X Y`, if it has one of them.
pub(super) fn our_spelling(source: &str, column: usize) -> Option<String> {
    let (at, _) = source.char_indices().nth(column.checked_sub(1)?)?;
    let start = source[..at].rfind(OPEN)? + OPEN.len();
    let (written, _) = source[start..].split_once(CLOSE)?;
    if written.len() > MAX_LENGTH {
        return None;
    }
    let trimmed = written.trim_matches('-');
    let theirs = words(trimmed);
    let mut stages = theirs.split(|word| word == "|");
    let mut ours = first_stage(stages.next()?)?;
    for stage in
        stages.filter(|stage| stage.first().is_some_and(|function| function != "quote" && function != "required"))
    {
        ours = format!("{ours} | {}", stage.join(" "));
    }
    (trimmed != written || ours != theirs.join(" ")).then(|| format!("{OPEN} {ours} {CLOSE}"))
}

fn first_stage(words: &[String]) -> Option<String> {
    let (first, arguments) = words.split_first()?;
    match (first.as_str(), arguments) {
        ("quote", rest) | ("required", [_, rest @ ..]) => first_stage(rest),
        ("default", [default, rest @ ..]) => Some(format!("{} | default {default}", first_stage(rest)?)),
        ("index", [map, key]) => Some(format!("{map}.{}", key.trim_matches('"'))),
        (variable, []) if variable.starts_with('.') => Some(first.clone()),
        _ => None,
    }
}

/// Splits at blanks, parentheses and bars, but not within quotes. A bar is a word.
fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut is_quoted = false;
    for letter in text.chars().take(MAX_LENGTH).chain([' ']) {
        is_quoted ^= letter == '"' && !word.ends_with('\\');
        if is_quoted || !(letter.is_whitespace() || "()|".contains(letter)) {
            word.push(letter);
        } else {
            if !word.is_empty() {
                words.push(std::mem::take(&mut word));
            }
            if letter == '|' {
                words.push(letter.to_string());
            }
        }
    }
    words
}
