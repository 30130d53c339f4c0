//! Checks the roles and subjects that the role bindings of a class refer to (admission.md A19, A27).
//!
//! - An *item* is one manifest in a class.
//! - A *role binding* is an item of the kind `RoleBinding` or `ClusterRoleBinding`.
//! - An *external role* is a role that a role binding refers to, and that is not an item of the same class.
//! - A field is *constant* if it has no template variables, so that its value is the same in every namespace.
//!
//! These checks run without a namespace, so they skip fields that are not constant.

use crate::{
    class::{
        finding::{Finding, Reason},
        parse::{CompiledClass, CompiledItem},
        path::{FieldPath, Step},
    },
    identity::{Gvk, RBAC_GROUP},
    json::Json,
    text::excerpt,
};

/// The user-facing `ClusterRole`s that come with Kubernetes.
const BUILT_IN_CLUSTER_ROLES: [&str; 4] = ["admin", "cluster-admin", "edit", "view"];

/// The kinds that Kubernetes allows in the `subjects` of a role binding.
pub(super) const SUBJECT_KINDS: [&str; 3] = ["Group", "User", "ServiceAccount"];

impl CompiledClass<'_> {
    /// The names of the `ClusterRole`s that the class refers to but does not create. Names with variables are skipped.
    ///
    /// Each name comes with a prepared warning. The caller looks the role up in the cluster, and reports the warning
    /// only if the role does not exist.
    pub fn cluster_roles(&self) -> Vec<(String, Finding)> {
        let mut roles = Vec::new();
        for item in self.items() {
            let Some(name) = self.external_role_name(item, "ClusterRole") else { continue };

            let path = FieldPath::of(["roleRef", "name"]);
            let message = format!("ClusterRole {} does not exist", excerpt(&name));
            let remedy = "create it, or correct the name";
            let warning_if_missing = item.item_ref().warning(Reason::ApplyFailed, &path, message, remedy);
            roles.push((name, warning_if_missing));
        }
        roles
    }

    /// Warns if `item` refers to an external `Role` that has the name of a built-in `ClusterRole`, such as `edit`.
    ///
    /// The author probably meant `kind: ClusterRole`. A change of the class is applied even if a `Role` is missing, so
    /// this mistake would lock teams out of their namespaces.
    pub(super) fn mistaken_role(&self, item: &CompiledItem<'_>) -> Option<Finding> {
        let name = self.external_role_name(item, "Role")?;
        if !BUILT_IN_CLUSTER_ROLES.contains(&name.as_str()) {
            return None;
        }

        let path = FieldPath::of(["roleRef", "kind"]);
        let message = format!("{name} is a ClusterRole, and the class has no such Role");
        let remedy = "write ClusterRole, unless each namespace has that Role";
        Some(item.item_ref().warning(Reason::ApplyFailed, &path, message, remedy))
    }

    /// Returns `roleRef.name`, if `item` is a role binding that refers to an external role of the kind `role_kind`.
    fn external_role_name(&self, item: &CompiledItem<'_>, role_kind: &str) -> Option<String> {
        if !is_role_binding(item.gvk()) {
            return None;
        }

        let kind = item.constant(&["roleRef", "kind"])?;
        let name = item.constant(&["roleRef", "name"])?;
        if kind != role_kind || self.defines_role(role_kind, &name) {
            return None;
        }
        Some(name)
    }

    /// True if the role with this kind and name is an item of the class.
    fn defines_role(&self, kind: &str, name: &str) -> bool {
        self.items()
            .iter()
            .filter(|item| item.gvk().kind == kind)
            .any(|role| role.constant(&["metadata", "name"]).as_deref() == Some(name))
    }
}

/// True for `RoleBinding` and `ClusterRoleBinding`.
pub(in crate::class) fn is_role_binding(gvk: &Gvk) -> bool {
    gvk.group == RBAC_GROUP && gvk.kind.ends_with("RoleBinding")
}

/// Returns an error for each `roleRef.kind` and `subjects[].kind` of a role binding that Kubernetes would refuse.
///
/// The schema check does not find these mistakes, because the schema allows any string in both fields.
pub(super) fn wrong_kinds(item: &CompiledItem<'_>) -> Vec<Finding> {
    if !is_role_binding(item.gvk()) {
        return Vec::new();
    }
    let mut errors = Vec::new();

    if let Some(role_ref) = item.manifest().get("roleRef") {
        let is_namespaced = item.gvk().kind == "RoleBinding";
        let role_kinds: &[&str] = if is_namespaced { &["ClusterRole", "Role"] } else { &["ClusterRole"] };
        let kind_path = FieldPath::of(["roleRef", "kind"]);
        errors.extend(check_kind(item, role_ref, &kind_path, role_kinds));
    }

    if let Some(Json::List(subjects)) = item.manifest().get("subjects") {
        for (index, subject) in subjects.iter().enumerate() {
            let kind_path = FieldPath::of(["subjects"]).then(Step::Index(index)).key("kind");
            errors.extend(check_kind(item, subject, &kind_path, &SUBJECT_KINDS));
        }
    }
    errors
}

/// Returns an error if the `kind` field of `reference` is constant and is not among `allowed_kinds`.
///
/// `reference` is the `roleRef` or a subject of `item`. `kind_path` locates the `kind` field in the item's manifest.
fn check_kind(
    item: &CompiledItem<'_>,
    reference: &Json<'_>,
    kind_path: &FieldPath,
    allowed_kinds: &[&str],
) -> Option<Finding> {
    let written_kind = reference.get("kind")?.as_text()?;

    // The leaves of an item are the fields that contain a template. A template without variables is still constant.
    let leaf = item.leaves().iter().find(|leaf| leaf.path == *kind_path);
    let kind = match leaf {
        Some(leaf) => leaf.template.constant()?,
        None => written_kind.to_string(),
    };
    if allowed_kinds.contains(&kind.as_str()) {
        return None;
    }

    let message = format!("{} is not {}", excerpt(&kind), allowed_kinds.join(" or "));
    Some(item.item_ref().error(Reason::InvalidManifest, kind_path, message, "correct it"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a27_a_role_with_the_name_of_a_built_in_cluster_role_gets_a_warning_unless_the_class_has_it() {
        for (role, is_warned) in [("edit", true), ("view", false), ("theirs", false)] {
            let mut items = ["RoleBinding", "Role"]
                .map(|kind| json!({ "apiVersion": format!("{RBAC_GROUP}/v1"), "kind": kind, "metadata": { "name": "view" } }));
            items[0]["roleRef"] = json!({ "kind": "Role", "name": role });
            let class = CompiledClass::compile("std", &items);
            assert_eq!(class.mistaken_role(&class.items()[0]).is_some(), is_warned, "{role}");
        }
    }
}
