//! One entry of `policy.allow`, `policy.deny` or `policy.permit`.

use std::fmt;

use thiserror::Error;

use crate::{identity::Gvk, text, text::excerpt};

/// `version/Kind` for the core group, `group/version/Kind` for other groups. Each part can be `*`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    group: NamePattern,
    version: NamePattern,
    kind: NamePattern,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum NamePattern {
    Any,
    Is(String),
}

/// An entry of a list is invalid.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error(
    "policy.{list}[{index}]: {entry} {problem}; write version/Kind for the core group (v1/Secret) or \
     group/version/Kind (apps/v1/Deployment); each part can be *"
)]
pub struct PolicyError {
    /// `allow`, `deny` or `permit`.
    pub list: &'static str,
    /// The index in the list.
    pub index: usize,
    /// The entry, in quotes.
    pub entry: String,
    /// What is wrong with it.
    pub problem: &'static str,
}

/// Parses a list.
pub(super) fn list<S: AsRef<str>>(list: &'static str, entries: &[S]) -> Result<Vec<Entry>, PolicyError> {
    let parse = |(index, entry): (usize, &S)| {
        let entry = entry.as_ref();
        Entry::parse(entry).map_err(|problem| PolicyError { list, index, entry: excerpt(entry), problem })
    };
    entries.iter().enumerate().map(parse).collect()
}

impl Entry {
    /// Parses one entry. An entry that can never match is refused, because in `deny` it would be dangerous.
    fn parse(text: &str) -> Result<Self, &'static str> {
        let parts: Vec<&str> = text.split('/').collect();
        let (group, version, kind) = match parts[..] {
            [version, kind] => ("", version, kind),
            ["", _, _] => return Err("has an empty group"),
            [group, version, kind] => (group, version, kind),
            _ => return Err("must have two or three parts"),
        };
        // `apps/Deployment` would mean version "apps" of the core group, and `v1/apps/Deployment` a group "v1".
        if version != "*" && !is_version(version) {
            return Err("needs a version, such as v1, before the kind");
        }
        if kind != "*" && !kind.starts_with(|c: char| c.is_ascii_uppercase()) {
            return Err("does not end with a kind, such as Deployment");
        }
        // Check the rest like the fields of a manifest, with an example for each `*`.
        let concrete = |part: &str, instead: &str| if part == "*" { instead.to_owned() } else { part.to_owned() };
        let api_version = if group.is_empty() {
            concrete(version, "v1")
        } else {
            format!("{}/{}", concrete(group, "g"), concrete(version, "v1"))
        };
        Gvk::parse(&api_version, &concrete(kind, "K")).map_err(|_| "contains an invalid character")?;
        Ok(Self { group: NamePattern::new(group), version: NamePattern::new(version), kind: NamePattern::new(kind) })
    }

    /// The entry that matches exactly this kind and version.
    pub(crate) fn of(gvk: &Gvk) -> Self {
        let part = |text: &str| NamePattern::Is(text.to_owned());
        Self { group: part(&gvk.group), version: part(&gvk.version), kind: part(&gvk.kind) }
    }

    /// Whether the entry matches a kind, in any version.
    pub(crate) fn covers_kind(&self, kind: &Gvk) -> bool {
        self.group.fits(&kind.group) && self.kind.fits(&kind.kind)
    }

    /// Whether the entry matches a kind in this version.
    pub fn covers(&self, gvk: &Gvk) -> bool {
        self.covers_kind(gvk) && self.version.fits(&gvk.version)
    }
}

impl NamePattern {
    fn new(text: &str) -> Self {
        if text == "*" { Self::Any } else { Self::Is(text.to_owned()) }
    }

    fn fits(&self, here: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Is(wanted) => text::same(wanted, here),
        }
    }

    fn as_str(&self) -> &str {
        match self {
            Self::Any => "*",
            Self::Is(text) => text,
        }
    }
}

/// As written in the configuration.
impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let group = self.group.as_str();
        let version = self.version.as_str();
        let kind = self.kind.as_str();
        if group.is_empty() { write!(f, "{version}/{kind}") } else { write!(f, "{group}/{version}/{kind}") }
    }
}

/// Versions look like `v1` or `v2beta1`, and groups do not. For a custom resource with another version, use `*`.
fn is_version(text: &str) -> bool {
    text.strip_prefix('v').is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c20_an_entry_is_written_as_it_was_read() {
        for text in ["v1/Secret", "*/Secret", "v1/*", "*/*", "apps/v1/Deployment", "*/v1/Deployment", "*/*/*"] {
            assert_eq!(Entry::parse(text).unwrap().to_string(), text);
        }
    }

    #[test]
    fn c20_two_parts_match_only_the_core_group() {
        let core = Entry::parse("*/*").unwrap();
        let all = Entry::parse("*/*/*").unwrap();
        let pod = Gvk::parse("v1", "Pod").unwrap();
        let deployment = Gvk::parse("apps/v1", "Deployment").unwrap();
        assert!(core.covers(&pod) && !core.covers(&deployment));
        assert!(all.covers(&pod) && all.covers(&deployment));
    }

    #[test]
    fn c20_an_invalid_entry_is_reported_with_list_and_index() {
        let error = |entry: &str| list("deny", &["v1/Pod", entry]).unwrap_err().to_string();
        insta::assert_snapshot!(error("Secret"), @r#"policy.deny[1]: "Secret" must have two or three parts; write version/Kind for the core group (v1/Secret) or group/version/Kind (apps/v1/Deployment); each part can be *"#);
        for (entry, problem) in [
            ("", "must have two or three parts"),
            ("a/b/c/D", "must have two or three parts"),
            ("/v1/Secret", "has an empty group"),
            ("apps/Deployment", "needs a version, such as v1, before the kind"),
            ("v1/apps/Deployment", "needs a version, such as v1, before the kind"),
            ("v1/secrets", "does not end with a kind, such as Deployment"),
            ("v1/", "does not end with a kind, such as Deployment"),
            ("v1/Sec ret", "contains an invalid character"),
            ("Apps/v1/Deployment", "contains an invalid character"),
            ("*.example.com/v1/Widget", "contains an invalid character"),
            ("apps//Deployment", "needs a version, such as v1, before the kind"),
            ("apps/v1/Deploy*", "contains an invalid character"),
        ] {
            assert_eq!(Entry::parse(entry), Err(problem), "{entry:?}");
        }
    }
}
