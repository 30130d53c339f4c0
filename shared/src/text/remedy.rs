//! The form in which conditions and events give a remedy.

/// A cause and what to do about it, as two sentences.
pub fn with_remedy(cause: &str, remedy: &str) -> String {
    format!("{cause}. Remedy: {remedy}.")
}

/// A message up to this remedy, for a place that shows the remedy by itself. A message without it stays whole.
pub fn before_remedy<'a>(message: &'a str, remedy: &str) -> &'a str {
    message.split_once(&with_remedy("", remedy)).map_or(message, |(cause, _)| cause)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_known_remedy_is_left_out() {
        let message = with_remedy("a webhook said: no. Remedy: ask us", "ask an admin") + " It is tried again.";
        assert_eq!(before_remedy(&message, "ask an admin"), "a webhook said: no. Remedy: ask us");
        assert_eq!(before_remedy(&message, "wait"), message);
    }
}
