//! What the role bindings of a class refer to (admission.md A19, A27).

use super::finding::{Finding, Reason};
use super::path::{FieldPath, Step};
use super::rights::RBAC_GROUP;
use super::{CompiledClass, CompiledItem};
use crate::identity::Gvk;
use crate::json::Json;
use crate::text::excerpt;

impl CompiledClass<'_> {
    /// The `ClusterRole`s that its role bindings name without variables, each with the warning for when it does not exist.
    pub fn cluster_roles(&self) -> Vec<(String, Finding)> {
        let role = |item: &CompiledItem<'_>| {
            let name = self.role_of_others(item, "ClusterRole")?;
            let (path, message) =
                (FieldPath::of(["roleRef", "name"]), format!("ClusterRole {} does not exist", excerpt(&name)));
            Some((name, item.item_ref().warning(Reason::ApplyFailed, &path, message, "create it, or correct the name")))
        };
        self.items().iter().filter_map(role).collect()
    }

    /// Warns about a `Role` with the name of a built-in `ClusterRole`. A missing `Role` holds no change back, so that typo would lock
    /// teams out.
    pub(super) fn mistaken_role(&self, item: &CompiledItem<'_>) -> Option<Finding> {
        let name = self
            .role_of_others(item, "Role")
            .filter(|it| ["admin", "cluster-admin", "edit", "view"].contains(&&**it))?;
        let (path, message) =
            (FieldPath::of(["roleRef", "kind"]), format!("{name} is a ClusterRole, and the class has no such Role"));
        Some(item.item_ref().warning(
            Reason::ApplyFailed,
            &path,
            message,
            "write ClusterRole, unless each namespace has that Role",
        ))
    }

    /// The role of this kind that a role binding names without variables, unless the class has it.
    fn role_of_others(&self, item: &CompiledItem<'_>, kind: &str) -> Option<String> {
        is_role_binding(item.gvk()).then(|| item.constant(&["roleRef", "kind"]))?.filter(|named| named == kind)?;
        let mut own = self.items().iter().filter(|item| item.gvk().kind == kind);
        item.constant(&["roleRef", "name"])
            .filter(|name| !own.any(|it| it.constant(&["metadata", "name"]).as_ref() == Some(name)))
    }
}

pub(super) fn is_role_binding(gvk: &Gvk) -> bool {
    gvk.group == RBAC_GROUP && gvk.kind.ends_with("RoleBinding")
}

/// Reports kinds of roles and subjects that do not exist. The schema allows any text there.
pub(super) fn wrong_kinds(item: &CompiledItem<'_>) -> Vec<Finding> {
    if !is_role_binding(item.gvk()) {
        return Vec::new();
    }
    let check = |path: FieldPath, reference: &Json<'_>, kinds: &[&str]| {
        let (path, kind) = (path.key("kind"), reference.get("kind")?.as_text()?);
        let kind = item
            .leaves()
            .iter()
            .find(|it| it.path == path)
            .map_or(Some(kind.to_string()), |it| it.template.constant())?;
        let message = || format!("{} is not {}", excerpt(&kind), kinds.join(" or "));
        (!kinds.contains(&&*kind))
            .then(|| item.item_ref().error(Reason::InvalidManifest, &path, message(), "correct it"))
    };
    let roles = if item.gvk().kind == "RoleBinding" { &["ClusterRole", "Role"][..] } else { &["ClusterRole"] };
    let role = item.manifest().get("roleRef").and_then(|role| check(FieldPath::of(["roleRef"]), role, roles));
    let subjects = if let Some(Json::List(subjects)) = item.manifest().get("subjects") { &subjects[..] } else { &[] };
    let subjects = subjects.iter().enumerate().filter_map(|(index, subject)| {
        check(FieldPath::of(["subjects"]).then(Step::Index(index)), subject, &["Group", "User", "ServiceAccount"])
    });
    role.into_iter().chain(subjects).collect()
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
