//! Names of objects in messages. Those of roles and their bindings can have almost any character.

/// One argument of a shell command.
pub fn shell_word(word: &str) -> String {
    let is_plain = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./=:@,".contains(c));
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

/// Whether a message can show a name without quotes and escapes.
pub(crate) fn is_plain_name(name: &str) -> bool {
    (1..=253).contains(&name.len()) && name.bytes().all(is_plain)
}

/// `pchar` of RFC 3986, without escapes.
fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"-._~!$&'()*+,;=:@".contains(&byte)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c16_c84_a_name_that_could_change_a_terminal_is_not_plain() {
        assert!(is_plain_name("system:a-b") && !["", "a b", "a\u{1b}", "a\n"].into_iter().any(is_plain_name));
    }
}
