//! Quotes text of users in messages.

/// The most characters to show.
const LONGEST: usize = 60;

/// The text in quotes, on one line, and shortened if it is long.
pub fn excerpt(text: &str) -> String {
    quoted(text, LONGEST)
}

/// The same with at most so many characters.
pub fn quoted(text: &str, most: usize) -> String {
    match text.char_indices().nth(most) {
        Some((cut, _)) => format!("{:?}…", &text[..cut]),
        None => format!("{text:?}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_shortened_and_kept_on_one_line() {
        assert_eq!(excerpt("a\nb"), r#""a\nb""#);
        assert_eq!(excerpt(&"ü".repeat(61)), format!("\"{}\"…", "ü".repeat(60)));
    }
}
