//! Keeps the text of users from becoming terminal commands, Markdown, YAML or shell syntax (class.md C84).

/// Text for a terminal. Line breaks and tabs stay.
pub(crate) fn terminal(text: &str) -> String {
    escaped(text, |c| c.is_control() && !matches!(c, '\n' | '\t'))
}

/// Text that stays on its line.
pub(crate) fn one_line(text: &str) -> String {
    escaped(text, |c| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}'))
}

fn escaped(text: &str, is_special: fn(char) -> bool) -> String {
    let mut result = String::with_capacity(text.len());
    for c in text.chars() {
        if is_special(c) {
            result.extend(c.escape_default());
        } else {
            result.push(c);
        }
    }
    result
}

/// A comment in YAML.
pub(crate) fn comment(text: &str) -> String {
    format!("# {}", one_line(text))
}

/// Text within a line of Markdown. Backslashes would not do: addresses and mentions become links in spite of them.
pub(crate) fn markdown(text: &str) -> String {
    if text.chars().all(|c| c.is_ascii_alphanumeric() || " -,;".contains(c)) {
        return text.to_owned();
    }
    let ticks = backticks(text, 1);
    let space = if text.contains('`') { " " } else { "" };
    format!("{ticks}{space}{}{space}{ticks}", one_line(text))
}

/// More backticks than the text has in a row, and at least `least`.
pub(crate) fn backticks(text: &str, least: usize) -> String {
    "`".repeat(text.split(|c| c != '`').map(|run| run.len() + 1).fold(least, usize::max))
}

/// One argument of a shell command.
pub(crate) fn shell(word: &str) -> String {
    nsclass_shared::text::shell_word(&one_line(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c84_text_stays_text() {
        assert_eq!(terminal("a\u{1b}[2J\r\u{9b}\n\tü"), "a\\u{1b}[2J\\r\\u{9b}\n\tü");
        assert_eq!(comment("a\n---\u{2028}kind: Role"), r"# a\n---\u{2028}kind: Role");
        assert_eq!(markdown("Role a-b"), "Role a-b");
        assert_eq!(markdown("<h1>[a](b) @all\n\n#"), r"`<h1>[a](b) @all\n\n#`");
        assert_eq!(markdown("``<b>`"), "``` ``<b>` ```");
        for word in ["plain", "", "a b", "it's $(echo no) `echo no`; *"] {
            let printed =
                std::process::Command::new("sh").args(["-c", &format!("printf [%s] {}", shell(word))]).output();
            assert_eq!(printed.unwrap().stdout, format!("[{word}]").as_bytes());
        }
    }
}
