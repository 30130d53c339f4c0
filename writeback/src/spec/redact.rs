//! Removes secrets from the output of other programs before it is shown (folders.md F55).

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// The maximum length of the result in bytes.
const MAX_LENGTH: usize = 400;
/// Replaces each secret.
const MARK: &str = "***";
/// Shown instead of a text from which the secrets cannot be removed.
const WITHHELD: &str = "(not shown because it contains a secret)";

/// Returns `text` without `secrets`, user information in URLs and control characters, on one line of at most 400 bytes.
/// Also removes each line of a secret, and its percent-encoded form.
pub(crate) fn redact<'s>(text: &str, secrets: impl IntoIterator<Item = &'s str>) -> String {
    let mut needles: Vec<String> = secrets
        .into_iter()
        .flat_map(|secret| std::iter::once(secret).chain(secret.lines()))
        .map(str::trim)
        .filter(|secret| !secret.is_empty())
        .flat_map(|secret| [secret.to_owned(), percent_encoded(secret)])
        .collect();
    // Replace the longest first, because one may contain another.
    needles.sort_by(|a, b| b.len().cmp(&a.len()).then_with(|| a.cmp(b)));
    needles.dedup();
    let mut line = text.to_owned();
    for needle in &needles {
        line = line.replace(needle.as_str(), MARK);
    }
    let shown = shorten(one_line(&without_user_information(&line)));
    // The remaining parts can form a secret again, for example one that contains the replacement text.
    if needles.iter().any(|needle| shown.contains(needle.as_str())) { WITHHELD.to_owned() } else { shown }
}

/// Removes `user:password@` from every `scheme://user:password@host`.
fn without_user_information(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find("://") {
        let (before, after) = rest.split_at(at + 3);
        out.push_str(before);
        let end = after.find(|c: char| c == '/' || c.is_whitespace() || c == '\'' || c == '"').unwrap_or(after.len());
        rest = match after[..end].rfind('@') {
            Some(sign) => {
                out.push_str(MARK);
                &after[sign..]
            }
            None => after,
        };
    }
    out + rest
}

fn one_line(text: &str) -> String {
    let mut line = String::with_capacity(text.len());
    for word in text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()) {
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(word);
    }
    line
}

fn shorten(mut line: String) -> String {
    if line.len() <= MAX_LENGTH {
        return line;
    }
    line.truncate(line.floor_char_boundary(MAX_LENGTH - '…'.len_utf8()));
    line.push('…');
    line
}

/// Percent-encodes a text for the user information of a URL: everything except letters, digits and `-._~`.
pub(crate) fn percent_encoded(text: &str) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, ENCODED).to_string()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn f55_secrets_are_removed_from_git_output_and_the_rest_is_kept() {
        let output = "fatal: unable to access 'https://bot:hunter2@git.example/a.git/':\n  The requested URL returned error: 403\n";
        assert_eq!(
            redact(output, ["hunter2"]),
            "fatal: unable to access 'https://***@git.example/a.git/': The requested URL returned error: 403"
        );
        assert_eq!(redact("token pa%20ss and pa ss", ["pa ss"]), "token *** and ***");
        assert_eq!(redact("a\u{1b}[31mb", []), "a [31mb");
        assert_eq!(redact("x***y", ["*"]), WITHHELD);
    }

    proptest! {
        #[test]
        fn f55_the_result_never_contains_a_secret(
            parts in prop::collection::vec("[ -~éü]{0,12}", 0..6),
            secrets in prop::collection::vec("[a-zA-Z0-9:/@%*. +ü-]{1,10}", 1..4),
        ) {
            let mut text = String::new();
            for (index, part) in parts.iter().enumerate() {
                text.push_str(part);
                text.push_str(&secrets[index % secrets.len()]);
                text.push_str(&percent_encoded(&secrets[index % secrets.len()]));
            }
            let shown = redact(&text, secrets.iter().map(String::as_str));
            prop_assume!(shown != WITHHELD);
            for secret in secrets.iter().map(|secret| secret.trim()).filter(|secret| !secret.is_empty()) {
                prop_assert!(!shown.contains(secret), "{shown:?} holds {secret:?}");
                prop_assert!(!shown.contains(&percent_encoded(secret)), "{shown:?} holds {secret:?}, encoded");
            }
        }

        #[test]
        fn f55_the_result_is_one_short_line_without_users_in_urls(
            text in "(\\PC|\n|\t){0,600}", user in "[a-z]{3,8}", password in "[a-zA-Z0-9:!]{3,12}",
        ) {
            let shown = redact(&format!("{text} https://{user}:{password}@host/x"), []);
            prop_assert!(shown.len() <= MAX_LENGTH);
            prop_assert!(!shown.chars().any(char::is_control));
            let whole = redact(&format!("https://{user}:{password}@host/x"), []);
            prop_assert_eq!(whole, "https://***@host/x");
        }
    }
}
