//! Checks whether a name is valid for a kind (class.md C16).
//!
//! The rules are those of the `validation.go` of each group in Kubernetes 1.36. Most kinds and all custom resources
//! need a subdomain. Rules that depend on the rest of the object (a CSR, a trust bundle, an `APIService`) are left to
//! the API server.

use std::fmt;

use crate::{
    identity::Gvk,
    text,
    validity::{is_dns_label, is_dns_subdomain, is_path_segment},
};

/// The rule for the names of a kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameRule {
    /// An RFC 1123 subdomain.
    Subdomain,
    /// A subdomain of at most 52 characters, because a `CronJob` appends 11 characters to the names of its jobs.
    ShortSubdomain,
    /// An RFC 1123 label.
    Label,
    /// A path segment of a URL.
    PathSegment,
}

/// Group, kind (`*` for all of the group) and rule. All other kinds use [`NameRule::Subdomain`].
const EXCEPTIONS: [(&str, &str, NameRule); 9] = [
    ("", "Namespace", NameRule::Label),
    // Kubernetes 1.36 accepts an RFC 1123 label. Older servers accept an RFC 1035 label, which cannot begin with a
    // digit. We use the wider rule, to refuse nothing that a server accepts.
    ("", "Service", NameRule::Label),
    ("apps", "StatefulSet", NameRule::Label),
    ("batch", "CronJob", NameRule::ShortSubdomain),
    ("rbac.authorization.k8s.io", "*", NameRule::PathSegment),
    ("apiregistration.k8s.io", "APIService", NameRule::PathSegment),
    ("certificates.k8s.io", "CertificateSigningRequest", NameRule::PathSegment),
    ("certificates.k8s.io", "ClusterTrustBundle", NameRule::PathSegment),
    ("networking.k8s.io", "IPAddress", NameRule::PathSegment),
];

impl NameRule {
    /// The rule for a kind.
    pub(crate) fn of(kind: &Gvk) -> Self {
        let found = EXCEPTIONS
            .iter()
            .find(|(group, name, _)| (*name == "*" || kind.kind == *name) && text::same(group, &kind.group));
        found.map_or(Self::Subdomain, |(_, _, rule)| *rule)
    }

    /// Whether the name is valid.
    pub(crate) fn admits(self, name: &str) -> bool {
        match self {
            Self::Subdomain => is_dns_subdomain(name),
            Self::ShortSubdomain => is_dns_subdomain(name) && name.len() <= 52,
            Self::Label => is_dns_label(name),
            Self::PathSegment => is_path_segment(name),
        }
    }
}

/// Continues the text "is not …".
impl fmt::Display for NameRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Subdomain => "a DNS subdomain (lower-case letters, digits, - and ., at most 253)",
            Self::ShortSubdomain => "a DNS subdomain of at most 52 characters (lower-case letters, digits, - and .)",
            Self::Label => "a DNS label (lower-case letters, digits and -, at most 63)",
            Self::PathSegment => "a path segment (no / or %, neither . nor .., at most 253)",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c16_each_kind_has_its_rule_for_names() {
        for (api_version, kind, name, admitted) in [
            ("v1", "ConfigMap", "kube-root-ca.crt", true),
            ("v1", "ConfigMap", "Blue", false),
            ("v1", "ConfigMap", "blue:reader", false),
            ("example.com/v1", "Widget", "a.b", true),
            ("example.com/v1", "Widget", "a_b", false),
            ("v1", "Service", "a.b", false),
            ("v1", "Service", "1st", true),
            ("v1", "Namespace", "a.b", false),
            ("apps/v1", "StatefulSet", "a.b", false),
            ("apps/v1", "Deployment", "a.b", true),
            ("rbac.authorization.k8s.io/v1", "Role", "blue:Reader", true),
            ("rbac.authorization.k8s.io/v1", "ClusterRole", "a/b", false),
            ("rbac.authorization.k8s.io/v1", "RoleBinding", "Site Admins?", true),
            ("rbac.authorization.k8s.io/v1", "RoleBinding", "..", false),
        ] {
            let rule = NameRule::of(&Gvk::parse(api_version, kind).unwrap());
            assert_eq!(rule.admits(name), admitted, "{kind} {name}");
        }
        let cron_job = NameRule::of(&Gvk::parse("batch/v1", "CronJob").unwrap());
        assert!(cron_job.admits(&"a".repeat(52)) && !cron_job.admits(&"a".repeat(53)));
    }
}
