//! The variables of templates.

use std::fmt;

use thiserror::Error;

use crate::{text::excerpt, validity::is_qualified_name};

/// A variable that a template can use.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Variable {
    /// `.Namespace.Name`
    NamespaceName,
    /// `.Namespace.UID`
    NamespaceUid,
    /// `.Namespace.Labels.<key>`
    NamespaceLabel(String),
    /// `.Namespace.Annotations.<key>`
    NamespaceAnnotation(String),
    /// The value of the team for the input with this key, unless the namespace has the key itself. Only inputs read it.
    TeamValue(String),
    /// `.Class.Name`
    ClassName,
    /// `.Item`: the element of the list in `nsclass.io/for-each`.
    Item,
}

const NAMESPACE_NAME: &str = ".Namespace.Name";
const NAMESPACE_UID: &str = ".Namespace.UID";
const LABELS: &str = ".Namespace.Labels.";
const ANNOTATIONS: &str = ".Namespace.Annotations.";
const TEAM: &str = ".Team.";
const ITEM: &str = ".Item";
const CLASS_NAME: &str = ".Class.Name";

/// The list of variables, for messages.
pub(super) const KNOWN: &str = ".Namespace.Name, .Namespace.UID, .Namespace.Labels.<key>, .Namespace.Annotations.<key>, .Class.Name, \
     .Inputs.<name in spec.inputs> and .Values.<key of spec.values>";

/// Why a word is not a variable.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum VariableError {
    /// There is no such variable.
    #[error("{name} is not a variable")]
    Unknown {
        /// The word.
        name: String,
        /// The variable that was probably meant.
        meant: Option<String>,
    },
    /// The text after `.Labels.` or `.Annotations.` is not a valid key.
    #[error("{key} in {name} is not a valid label or annotation key")]
    Key {
        /// The word.
        name: String,
        /// The invalid key.
        key: String,
    },
}

impl Variable {
    /// Parses the name of a variable. Keys are written as they are, with dots and slashes.
    ///
    /// # Errors
    /// When there is no such variable.
    pub fn parse(name: &str) -> Result<Self, VariableError> {
        match name {
            NAMESPACE_NAME => return Ok(Self::NamespaceName),
            NAMESPACE_UID => return Ok(Self::NamespaceUid),
            CLASS_NAME => return Ok(Self::ClassName),
            ITEM => return Ok(Self::Item),
            _ => {}
        }
        let keyed = |prefix: &str, make: fn(String) -> Self| {
            let key = name.strip_prefix(prefix)?;
            Some(if is_qualified_name(key) {
                Ok(make(key.to_owned()))
            } else {
                Err(VariableError::Key { name: excerpt(name), key: excerpt(key) })
            })
        };
        keyed(LABELS, Self::NamespaceLabel)
            .or_else(|| keyed(ANNOTATIONS, Self::NamespaceAnnotation))
            .unwrap_or_else(|| Err(VariableError::Unknown { name: excerpt(name), meant: meant(name) }))
    }

    /// The variable that a key of `status.values` stands for.
    pub fn of_record(name: &str) -> Option<Self> {
        name.strip_prefix(TEAM).map(|key| Self::TeamValue(key.to_owned())).or_else(|| Self::parse(name).ok())
    }

    /// The key of the label or annotation, or the one that a value of the team stands for.
    pub fn key(&self) -> Option<&str> {
        match self {
            Self::NamespaceLabel(key) | Self::NamespaceAnnotation(key) | Self::TeamValue(key) => Some(key),
            Self::NamespaceName | Self::NamespaceUid | Self::ClassName | Self::Item => None,
        }
    }
}

impl fmt::Display for Variable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NamespaceName => f.write_str(NAMESPACE_NAME),
            Self::NamespaceUid => f.write_str(NAMESPACE_UID),
            Self::NamespaceLabel(key) => write!(f, "{LABELS}{key}"),
            Self::NamespaceAnnotation(key) => write!(f, "{ANNOTATIONS}{key}"),
            Self::TeamValue(key) => write!(f, "{TEAM}{key}"),
            Self::ClassName => f.write_str(CLASS_NAME),
            Self::Item => f.write_str(ITEM),
        }
    }
}

/// Guesses the intended variable if the case, a plural or the first dot is wrong.
fn meant(name: &str) -> Option<String> {
    if name == "." || name.trim_start_matches(['.', '$']).eq_ignore_ascii_case("item") {
        return Some(ITEM.to_owned());
    }
    let (object, field) = name.trim_start_matches(['.', '$']).split_once('.')?;
    let (field, key) = field.split_once('.').unwrap_or((field, ""));
    let key = if key.is_empty() { "<key>" } else { key };
    let singular = |word: &str| word.to_ascii_lowercase().trim_end_matches('s').to_owned();
    let field = singular(field);
    if object.eq_ignore_ascii_case("class") {
        return (field == "name").then(|| CLASS_NAME.to_owned());
    }
    if !["namespace", "n"].contains(&singular(object).as_str()) {
        return None;
    }
    match field.as_str() {
        "name" => Some(NAMESPACE_NAME.to_owned()),
        "uid" => Some(NAMESPACE_UID.to_owned()),
        "label" => Some(format!("{LABELS}{key}")),
        "annotation" => Some(format!("{ANNOTATIONS}{key}")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c10_every_variable_is_read_and_written_alike() {
        for name in [
            ".Namespace.Name",
            ".Namespace.UID",
            ".Namespace.Labels.team",
            ".Namespace.Labels.var.nsclass.io/team",
            ".Namespace.Annotations.example.com/cost.centre",
            ".Class.Name",
        ] {
            assert_eq!(Variable::parse(name).unwrap().to_string(), name);
        }
    }

    #[test]
    fn c10_a_misspelt_variable_gets_a_suggestion() {
        for (name, wanted) in [
            (".namespace.name", Some(".Namespace.Name")),
            (".Namespace.Uid", Some(".Namespace.UID")),
            ("Namespace.Label.team", Some(".Namespace.Labels.team")),
            (".Namespaces.Annotations", Some(".Namespace.Annotations.<key>")),
            (".class.Name", Some(".Class.Name")),
            (".Values.image", None),
            ("$labels.instance", None),
            (".Name", None),
            (".", Some(".Item")),
        ] {
            let VariableError::Unknown { meant, .. } = Variable::parse(name).unwrap_err() else {
                panic!("{name} is unknown");
            };
            assert_eq!(meant.as_deref(), wanted, "{name}");
        }
    }

    #[test]
    fn c10_an_invalid_label_key_is_refused() {
        for key in ["", "a/b/c", "-team", "team-", "tea,m"] {
            let error = Variable::parse(&format!(".Namespace.Labels.{key}")).unwrap_err();
            assert!(matches!(error, VariableError::Key { .. }), "{key:?}");
        }
    }
}
