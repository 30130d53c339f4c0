//! Commit messages (folders.md F59), from the template of a provider or the default.

use std::fmt::Write as _;

use super::fault::{Fault, Reason};

/// The changes in a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Contents {
    /// One change of one object.
    One {
        /// The change.
        operation: Operation,
        /// The object, as `group/version/resource namespace/name`.
        object: String,
    },
    /// Several changes.
    Several(usize),
    /// A resync that changed this number of objects.
    Resync(usize),
}

/// The change of an object's document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Operation {
    /// The document is created.
    Create,
    /// The document is changed.
    Update,
    /// The document is deleted.
    Delete,
}

impl Operation {
    /// The operation as written in commit messages.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Create => "CREATE",
            Self::Update => "UPDATE",
            Self::Delete => "DELETE",
        }
    }
}

/// A valid template: text with the placeholders `{count}`, `{operation}`, `{object}`, `{target}` and `{author}`. `{{`
/// and `}}` stand for braces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageTemplate(Vec<Piece>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Piece {
    Text(String),
    Placeholder(Placeholder),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Placeholder {
    Count,
    Operation,
    Object,
    Target,
    Author,
}

impl MessageTemplate {
    /// Parses a template.
    ///
    /// # Errors
    /// If there is an unknown placeholder, an unmatched brace, a control character, or an empty first line.
    pub fn parse(text: &str) -> Result<Self, Fault> {
        let mut pieces = Vec::new();
        let mut plain_text = String::new();
        let mut rest = text;
        while let Some(brace_index) = rest.find(['{', '}']) {
            let (before, from_brace) = rest.split_at(brace_index);
            plain_text += before;
            if let Some(after) = from_brace.strip_prefix("{{").or_else(|| from_brace.strip_prefix("}}")) {
                plain_text += &from_brace[..1];
                rest = after;
                continue;
            }

            let Some((name, after)) = from_brace.strip_prefix('{').and_then(|inner| inner.split_once('}')) else {
                return Err(invalid("has an unmatched brace".to_owned()));
            };
            pieces.push(Piece::Text(std::mem::take(&mut plain_text)));
            pieces.push(Piece::Placeholder(placeholder(name)?));
            rest = after;
        }
        plain_text += rest;
        pieces.push(Piece::Text(plain_text));
        pieces.retain(|piece| !matches!(piece, Piece::Text(text) if text.is_empty()));

        if text.lines().next().is_none_or(|line| line.trim().is_empty()) {
            return Err(invalid("has an empty first line, but the first line is the subject of the commit".to_owned()));
        }
        if text.chars().any(|c| c.is_control() && c != '\n') {
            return Err(invalid("contains a control character".to_owned()));
        }
        Ok(Self(pieces))
    }

    /// Fills in the placeholders.
    pub(crate) fn render(&self, contents: &Contents, target: &str, author: &str) -> String {
        let mut message = String::new();
        for piece in &self.0 {
            match piece {
                Piece::Text(text) => message += text,
                Piece::Placeholder(Placeholder::Count) => {
                    let count = match contents {
                        Contents::One { .. } => 1,
                        Contents::Several(count) | Contents::Resync(count) => *count,
                    };
                    let _ = write!(message, "{count}");
                }
                Piece::Placeholder(Placeholder::Operation) => {
                    message += match contents {
                        Contents::One { operation, .. } => operation.as_str(),
                        Contents::Several(_) => "CHANGE",
                        Contents::Resync(_) => "RECONCILE",
                    };
                }
                Piece::Placeholder(Placeholder::Object) => match contents {
                    Contents::One { object, .. } => message += &one_line(object),
                    Contents::Several(count) | Contents::Resync(count) => {
                        let _ = write!(message, "{count} objects");
                    }
                },
                Piece::Placeholder(Placeholder::Target) => message += &one_line(target),
                Piece::Placeholder(Placeholder::Author) => message += &one_line(author),
            }
        }
        message
    }
}

/// The default message, for providers without a template.
pub(crate) fn default_message(contents: &Contents, target: &str, author: &str) -> String {
    let target = one_line(target);
    let author = one_line(author);
    match contents {
        Contents::One { operation, object } => format!("[{}] {}", operation.as_str(), one_line(object)),
        Contents::Several(count) => format!("{count} changes to {target} by {author}"),
        Contents::Resync(count) => format!("reconciled {} of {target}", nsclass_shared::text::counted(count, "object")),
    }
}

/// Removes line breaks from the names of objects and users, so that they cannot add lines such as trailers.
fn one_line(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}

fn placeholder(name: &str) -> Result<Placeholder, Fault> {
    Ok(match name {
        "count" => Placeholder::Count,
        "operation" => Placeholder::Operation,
        "object" => Placeholder::Object,
        "target" => Placeholder::Target,
        "author" => Placeholder::Author,
        _ => return Err(invalid(format!("contains the unknown placeholder {{{name}}}"))),
    })
}

fn invalid(what: String) -> Fault {
    Fault::new(
        Reason::MessageInvalid,
        "spec.commit.message",
        what,
        "use {count}, {operation}, {object}, {target} or {author}, and {{ or }} for a brace",
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn one() -> Contents {
        Contents::One { operation: Operation::Update, object: "apps/v1/deployments pay/api".to_owned() }
    }

    #[test]
    fn f59_without_a_template_the_message_says_what_changed() {
        let message = |contents: &Contents| default_message(contents, "pay/prod", "jane");
        insta::assert_snapshot!(message(&one()), @"[UPDATE] apps/v1/deployments pay/api");
        insta::assert_snapshot!(message(&Contents::Several(7)), @"7 changes to pay/prod by jane");
        insta::assert_snapshot!(message(&Contents::Resync(40)), @"reconciled 40 objects of pay/prod");
    }

    #[test]
    fn f59_a_template_replaces_the_default_message() {
        let template = MessageTemplate::parse("ops({target}): {operation} {object} [{count}] {{by}} {author}").unwrap();
        insta::assert_snapshot!(template.render(&one(), "pay/prod", "jane"), @"ops(pay/prod): UPDATE apps/v1/deployments pay/api [1] {by} jane");
        insta::assert_snapshot!(template.render(&Contents::Several(3), "t", "jane"), @"ops(t): CHANGE 3 objects [3] {by} jane");
    }

    #[test]
    fn f59_an_invalid_template_is_refused() {
        let refused = |text: &str| MessageTemplate::parse(text).unwrap_err().to_string();
        insta::assert_snapshot!(refused("{who}"), @"spec.commit.message: contains the unknown placeholder {who}; use {count}, {operation}, {object}, {target} or {author}, and {{ or }} for a brace");
        for text in ["{count", "count}", "", "\n\nx", "a\u{7}b", "{}", "{ count }"] {
            refused(text);
        }
    }

    #[test]
    fn f59_a_name_cannot_add_a_line() {
        let author = "jane\nSigned-off-by: root";
        assert_eq!(default_message(&Contents::Several(2), "t", author).lines().count(), 1);
        assert_eq!(MessageTemplate::parse("{author}").unwrap().render(&one(), "t", author).lines().count(), 1);
    }

    proptest! {
        #[test]
        fn f59_a_template_without_braces_is_used_unchanged(text in "[a-z ]{0,20}[a-z][a-z :\n]{0,20}") {
            let template = MessageTemplate::parse(&text).unwrap();
            prop_assert_eq!(template.render(&one(), "t", "a"), text);
        }
    }
}
