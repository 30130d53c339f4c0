//! Objects that the control plane creates in every namespace. They are not written to Git.

use nsclass_shared::identity::GroupResource;

/// The group, resource and name of each.
const PUBLISHED: [(&str, &str, &str); 1] = [("", "configmaps", "kube-root-ca.crt")];

/// Whether the control plane creates this object in every namespace. If it has a document in the folder, the document
/// is kept unchanged.
pub fn is_published(kind: &GroupResource, name: &str) -> bool {
    PUBLISHED.contains(&(kind.group.as_str(), kind.resource.as_str(), name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_root_ca_configmap_is_published_by_the_control_plane() {
        let kind = |group: &str| GroupResource { group: group.to_owned(), resource: "configmaps".to_owned() };
        assert!(is_published(&kind(""), "kube-root-ca.crt"));
        assert!(!is_published(&kind(""), "settings") && !is_published(&kind("example.com"), "kube-root-ca.crt"));
    }
}
