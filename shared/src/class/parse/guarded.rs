//! Guarded keys: labels and annotations of a namespace that only trusted users can set (class.md C19).

use std::collections::BTreeSet;

use thiserror::Error;

use crate::{
    class::parse::template::Variable,
    names::{GUARDED_PREFIX, HOME_LABEL, NAMESPACE_NAME_LABEL, TEAM_LABEL},
    text::excerpt,
    validity::is_qualified_name,
};

/// The guarded keys: those under `var.nsclass.io/`, and those in `policy.guardedKeys`.
///
/// The admission policies keep tenants from setting them. Without these policies, no key is safe.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GuardedKeys {
    listed: BTreeSet<String>,
    /// The labels by which the scope selects namespaces. They are not guarded, but a class cannot set them either.
    of_scope: BTreeSet<String>,
}

/// An entry of `policy.guardedKeys` is not a valid key.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error(
    "policy.guardedKeys[{index}]: {entry} is not a valid label or annotation key; write prefix/name or name, as in \
     the metadata of a namespace"
)]
pub struct GuardedKeyError {
    /// The index in the list.
    pub index: usize,
    /// The entry, in quotes.
    pub entry: String,
}

impl GuardedKeys {
    /// Adds the keys of `policy.guardedKeys` to those that are always guarded.
    ///
    /// # Errors
    /// The first entry that is not a valid key.
    pub fn new<S: AsRef<str>>(keys: &[S]) -> Result<Self, GuardedKeyError> {
        let mut set = BTreeSet::new();
        for (index, key) in keys.iter().map(AsRef::as_ref).enumerate() {
            if !is_qualified_name(key) {
                return Err(GuardedKeyError { index, entry: excerpt(key) });
            }
            set.insert(key.to_owned());
        }
        Ok(Self { listed: set, of_scope: BTreeSet::new() })
    }

    /// Adds the labels by which the scope selects namespaces.
    #[must_use]
    pub(crate) fn with_scope(self, labels: impl IntoIterator<Item = String>) -> Self {
        Self { of_scope: labels.into_iter().collect(), ..self }
    }

    /// Whether the scope selects namespaces by this label.
    pub fn selects_scope(&self, label: &str) -> bool {
        self.of_scope.contains(label)
    }

    /// Whether only trusted users can set this key.
    pub fn contains(&self, key: &str) -> bool {
        key.starts_with(GUARDED_PREFIX) || self.listed.contains(key)
    }

    /// Whether a grant, such as a role binding, may use this variable.
    ///
    /// C19 allows only guarded keys, the values of teams, and four names: those of the namespace, its class, its team
    /// and its home (the namespace that claimed it). Tenants cannot set the UID either, but it is not on that list.
    ///
    /// `.Item` is the current value of a `for-each` list. It is trusted because `trust.rs` refuses a list that comes
    /// from an unguarded key.
    pub fn trusts(&self, variable: &Variable) -> bool {
        match variable {
            Variable::NamespaceName | Variable::ClassName | Variable::Item | Variable::TeamValue(_) => true,
            Variable::NamespaceUid => false,
            Variable::NamespaceLabel(key) => {
                [NAMESPACE_NAME_LABEL, HOME_LABEL, TEAM_LABEL].contains(&key.as_str()) || self.contains(key)
            }
            Variable::NamespaceAnnotation(key) => self.contains(key),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c19_only_names_and_guarded_keys_are_trusted() {
        let guarded = GuardedKeys::new(&["example.com/owner"]).unwrap();
        for (name, trusted) in [
            (".Namespace.Name", true),
            (".Class.Name", true),
            (".Namespace.UID", false),
            (".Namespace.Labels.var.nsclass.io/team", true),
            (".Namespace.Annotations.var.nsclass.io/team", true),
            (".Namespace.Labels.example.com/owner", true),
            (".Namespace.Labels.kubernetes.io/metadata.name", true),
            (".Namespace.Annotations.kubernetes.io/metadata.name", false),
            (".Namespace.Labels.owner", false),
            (".Namespace.Labels.xvar.nsclass.io/team", false),
            (".Namespace.Labels.nsclass.io/team", true),
            (".Namespace.Annotations.nsclass.io/team", false),
        ] {
            assert_eq!(guarded.trusts(&Variable::parse(name).unwrap()), trusted, "{name}");
        }
    }

    #[test]
    fn c19_an_entry_that_is_not_a_valid_key_is_refused() {
        let error = GuardedKeys::new(&["team", "var.nsclass.io/*"]).unwrap_err();
        insta::assert_snapshot!(error, @r#"policy.guardedKeys[1]: "var.nsclass.io/*" is not a valid label or annotation key; write prefix/name or name, as in the metadata of a namespace"#);
    }
}
