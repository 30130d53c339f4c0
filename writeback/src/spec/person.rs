//! Names and email addresses for the header of a commit (folders.md F52).

use std::fmt;

/// The name in a commit if the author is not known with certainty.
pub(crate) const UNKNOWN: &str = "unknown";
/// The maximum length of a name in bytes. The API server has no limit.
const MAX_LENGTH: usize = 128;

/// A name and an email address that are safe in a commit header: one line, not empty, without control characters, `<`
/// and `>`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Person {
    name: String,
    email: String,
}

impl Person {
    /// Creates a person, and removes unsafe characters from the texts.
    pub fn new(name: &str, email: &str) -> Self {
        let or_unknown = |line: String| if line.is_empty() { UNKNOWN.to_owned() } else { line };
        Self { name: or_unknown(safe(name)), email: or_unknown(safe(email).replace(' ', "")) }
    }

    /// Creates a person from a user name of the API server. If it is an email address, it is used as such. Otherwise
    /// the person gets an address at `users.invalid`.
    pub fn of_user(user: &str) -> Self {
        let is_address = user.split_once('@').is_some_and(|(left, right)| {
            !left.is_empty() && !right.is_empty() && !right.contains('@') && safe(user) == user && !user.contains(' ')
        });
        if is_address {
            return Self::new(user, user);
        }
        let plain = |c: char| if c.is_ascii_alphanumeric() || "-._".contains(c) { c } else { '-' };
        let local: String = safe(user).chars().map(plain).collect();
        Self::new(user, &format!("{}@users.invalid", if local.is_empty() { UNKNOWN } else { &local }))
    }

    /// The person for an unknown author.
    pub(crate) fn unknown() -> Self {
        Self::of_user(UNKNOWN)
    }
}

impl fmt::Display for Person {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} <{}>", self.name, self.email)
    }
}

/// Returns the text on one line, without characters that end a name in a header. Git itself removes `.,:;<>"\'` from
/// both ends of a name.
fn safe(text: &str) -> String {
    let kept = text.chars().map(|c| if c.is_control() || c.is_whitespace() { ' ' } else { c });
    let kept: String = kept.filter(|c| !matches!(c, '<' | '>') && !is_invisible(*c)).collect();
    let mut line = kept.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    line.truncate(line.floor_char_boundary(MAX_LENGTH));
    line.trim_matches(|c: char| " .,:;\"\\'".contains(c)).to_owned()
}

/// Invisible characters, and characters that change the direction of text.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn f52_user_names_of_the_api_server_are_converted_to_authors() {
        let shown = |user: &str| Person::of_user(user).to_string();
        assert_eq!(shown("ann@example.com"), "ann@example.com <ann@example.com>");
        assert_eq!(shown("ann"), "ann <ann@users.invalid>");
        assert_eq!(
            shown("system:serviceaccount:a:robot"),
            "system:serviceaccount:a:robot <system-serviceaccount-a-robot@users.invalid>"
        );
        assert_eq!(
            shown("x\ncommitter evil <e@e> 0 +0000"),
            "x committer evil e@e 0 +0000 <x-committer-evil-e-e-0--0000@users.invalid>"
        );
        assert_eq!(shown(""), "unknown <unknown@users.invalid>");
        assert_eq!(shown("<>"), "unknown <unknown@users.invalid>");
    }

    proptest! {
        #[test]
        fn f52_no_user_name_can_end_the_header_or_start_another(user in "(\\PC|[\\x00-\\x1f<>@.:,]){0,200}") {
            for person in [Person::of_user(&user), Person::new(&user, &user)] {
                for part in [&person.name, &person.email] {
                    prop_assert!(!part.is_empty() && part.len() <= 300);
                    prop_assert!(!part.chars().any(|c| c.is_control() || c == '<' || c == '>'), "{part:?}");
                }
                prop_assert!(!person.email.contains(char::is_whitespace));
            }
        }
    }
}
