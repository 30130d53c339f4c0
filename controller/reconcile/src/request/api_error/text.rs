//! Shortens messages of the API server for conditions.

use kube::core::Status;

/// Most characters of one message. A binding contains three of them, and the controller keeps all bindings in memory.
const MAX_CHARACTERS: usize = 300;

/// One line of at most [`MAX_CHARACTERS`] without control characters. It is used after a colon, so `Request entity`
/// becomes `request entity`, but names of kinds do not change.
pub(super) fn bounded(text: &str) -> String {
    let line = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
    let mut out = String::new();
    let is_sentence = {
        let first = text.split_whitespace().next().unwrap_or_default();
        first.chars().skip(1).all(|c| c.is_lowercase() || c == ':')
    };
    for (characters, c) in line.collect::<Vec<_>>().join(" ").chars().enumerate() {
        if characters == MAX_CHARACTERS - 1 {
            out.push('…');
            break;
        }
        if characters == 0 && is_sentence {
            out.extend(c.to_lowercase());
        } else {
            out.push(c);
        }
    }
    out.trim_end_matches('.').to_owned()
}

/// The message without its beginning, which repeats the object: `configmaps "x" is forbidden: `, `Job.batch "x" is
/// invalid: `.
pub(super) fn after_subject<'a>(status: &'a Status, verdict: &str) -> Option<&'a str> {
    let details = status.details.as_ref()?;
    let group = if details.group.is_empty() { String::new() } else { format!(".{}", details.group) };
    let subject = format!("{}{group} \"{}\" {verdict}: ", details.kind, details.name);
    status.message.strip_prefix(subject.as_str())
}

/// Splits `text` into the quoted Go string at its beginning and the rest.
pub(super) fn quoted(text: &str) -> Option<(String, &str)> {
    let mut inside = String::new();
    let mut characters = text.strip_prefix('"')?.char_indices();
    while let Some((at, c)) = characters.next() {
        match c {
            '"' => return Some((inside, &text[at + 2..])),
            // Only quotes and backslashes are unescaped. Other escapes stand for characters that cannot be shown.
            '\\' => match characters.next()?.1 {
                plain @ ('"' | '\\') => inside.push(plain),
                other => inside.extend(['\\', other]),
            },
            _ => inside.push(c),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_one_line_of_limited_length() {
        assert_eq!(bounded("  two\n\tlines\u{7} of\r\ntext.\n"), "two lines of text");
        let long = bounded(&"é".repeat(1000));
        assert_eq!((long.chars().count(), long.chars().last()), (MAX_CHARACTERS, Some('…')));
    }

    #[test]
    fn a_quoted_name_ends_at_its_own_quote() {
        assert_eq!(quoted(r#""helm" using v1"#), Some(("helm".to_owned(), " using v1")));
        assert_eq!(quoted(r#""a\"b\\" x"#), Some((r#"a"b\"#.to_owned(), " x")));
        assert_eq!(quoted(r#""a\n""#), Some((r"a\n".to_owned(), "")));
        assert_eq!(quoted(r#""open"#), None);
        assert_eq!(quoted("helm"), None);
    }
}
