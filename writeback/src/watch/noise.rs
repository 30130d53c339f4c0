//! Objects that the control plane or a platform creates in every namespace. They are not written to Git.

use nsclass_shared::{identity::GroupResource, names::PUBLISHED_CONFIG_MAPS};

/// Whether the control plane creates this object in every namespace. If it has a document in the folder, the document
/// is kept unchanged.
pub(crate) fn is_published(kind: &GroupResource, name: &str) -> bool {
    kind.group.is_empty() && kind.resource == "configmaps" && PUBLISHED_CONFIG_MAPS.contains(&name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn f37_the_certificates_that_platforms_publish_are_not_written() {
        let kind = |group: &str| GroupResource { group: group.to_owned(), resource: "configmaps".to_owned() };
        assert!(is_published(&kind(""), "kube-root-ca.crt") && is_published(&kind(""), "istio-ca-root-cert"));
        assert!(!is_published(&kind(""), "settings") && !is_published(&kind("example.com"), "kube-root-ca.crt"));
    }
}
