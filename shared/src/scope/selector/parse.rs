//! Reads a selector in the notation of `kubectl --selector`.

use std::str::FromStr;

use thiserror::Error;

use super::{Requirement, Selector, is_value_or_pattern};
use crate::validity::is_qualified_name;

/// A requirement is not valid, or there is none.
#[derive(Error, Debug, PartialEq, Eq)]
#[error("{0:?} is not a requirement for labels")]
pub struct ParseError(String);

impl FromStr for Selector {
    type Err = ParseError;

    /// The inverse of `Display`. An empty text is an error, although kubectl accepts it, because it is probably a
    /// mistake.
    fn from_str(text: &str) -> Result<Self, ParseError> {
        Self::with_keys(text, is_qualified_name)
    }
}

impl Selector {
    /// Reads a selector whose keys need not be label keys. `is_key` decides which keys are valid.
    pub(crate) fn with_keys(text: &str, is_key: fn(&str) -> bool) -> Result<Self, ParseError> {
        let mut requirements = Vec::new();
        for part in split_requirements(text) {
            requirements.push(Requirement::parse(part.trim(), is_key)?);
        }
        requirements.sort();
        requirements.dedup();
        Ok(Self(requirements))
    }
}

/// Splits a selector at the commas that are outside parentheses.
fn split_requirements(text: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut in_parentheses = false;
    for (position, character) in text.char_indices() {
        match character {
            '(' => in_parentheses = true,
            ')' => in_parentheses = false,
            ',' if !in_parentheses => {
                parts.push(&text[start..position]);
                start = position + 1;
            }
            _ => {}
        }
    }
    parts.push(&text[start..]);
    parts
}

impl Requirement {
    /// Parses `!key`, `key in (a,b)`, `key notin (a,b)`, `key!=value`, `key==value`, `key=value` or `key`.
    fn parse(text: &str, is_key: fn(&str) -> bool) -> Result<Self, ParseError> {
        let trimmed = |key: &str| key.trim().to_owned();
        let requirement = if let Some(key) = text.strip_prefix('!') {
            Self::DoesNotExist(trimmed(key))
        } else if let Some((head, values)) = text.strip_suffix(')').and_then(|text| text.split_once('(')) {
            let values = values.split(',').map(trimmed).collect();
            match head.split_whitespace().collect::<Vec<_>>()[..] {
                [key, "in"] => Self::In(key.to_owned(), values),
                [key, "notin"] => Self::NotIn(key.to_owned(), values),
                _ => return Err(ParseError(text.to_owned())),
            }
        } else if let Some((key, value)) = text.split_once("!=") {
            Self::NotIn(trimmed(key), [trimmed(value)].into())
        } else if let Some((key, value)) = text.split_once("==").or_else(|| text.split_once('=')) {
            Self::In(trimmed(key), [trimmed(value)].into())
        } else {
            Self::Exists(text.to_owned())
        };

        let has_valid_values = match &requirement {
            Self::In(key, values) | Self::NotIn(key, values) => {
                values.iter().all(|value| is_value_or_pattern(key, value))
            }
            Self::Exists(_) | Self::DoesNotExist(_) => true,
        };
        if has_valid_values && is_key(requirement.key()) { Ok(requirement) } else { Err(ParseError(text.to_owned())) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c60_every_notation_of_kubectl_is_read() {
        let read = |text: &str| text.parse::<Selector>().map(|selector| selector.to_string());
        for (text, same) in [
            ("a", "a"),
            ("! a", "!a"),
            ("a = x", "a in (x)"),
            ("a==x", "a in (x)"),
            ("a=", "a in ()"),
            ("a!=x,b", "a notin (x),b"),
            (" a in( y , x ) , b/c notin (z)", "a in (x,y),b/c notin (z)"),
        ] {
            assert_eq!(read(text).as_deref(), Ok(same), "{text}");
        }
        for (text, wrong) in [
            ("", ""),
            ("a,", ""),
            ("a b", "a b"),
            ("a=x y", "a=x y"),
            ("a=b=c", "a=b=c"),
            ("a > 1", "a > 1"),
            ("a,b in (x", "b in (x"),
            ("a in x)", "a in x)"),
            ("a within (x)", "a within (x)"),
            ("{{ .Namespace.Name }}", "{{ .Namespace.Name }}"),
        ] {
            assert_eq!(read(text), Err(ParseError(wrong.to_owned())), "{text}");
        }
    }
}
