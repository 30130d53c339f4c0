//! `policy:` which kinds classes can contain.

use serde::{Deserialize, Serialize};

/// Which kinds classes can contain (class.md C20–C22), and which labels and annotations of namespaces are trusted
/// (C19).
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct PolicyConfig {
    /// Allowed kinds, as `version/Kind` or `group/version/Kind`. If empty, every kind is allowed that is not denied.
    pub allow: Vec<String>,
    /// Denied kinds, in addition to the built-in rules.
    pub deny: Vec<String>,
    /// Kinds that are allowed although a built-in rule denies them. An entry such as
    /// `argoproj.io/*/AppProject in argocd` instead lets classes put that kind into that namespace.
    pub permit: Vec<String>,
    /// Labels and annotations of namespaces that only trusted users can set, in addition to those under
    /// `var.nsclass.io/`.
    pub guarded_keys: Vec<String>,
}
