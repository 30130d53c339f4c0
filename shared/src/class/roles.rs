//! What the role bindings of a class refer to (admission.md A19, A27).

use super::finding::{Finding, Reason};
use super::path::{FieldPath, Step};
use super::rights::RBAC_GROUP;
use super::{CompiledClass, CompiledItem};
use crate::json::Json;
use crate::text::excerpt;

impl CompiledClass<'_> {
    /// The `ClusterRole`s that its role bindings name without variables, each with the warning for when it does not exist.
    pub fn cluster_roles(&self) -> Vec<(String, Finding)> {
        let is_own = |name: &String| {
            let mut roles = self.items().iter().filter(|item| item.gvk().group_kind().is(RBAC_GROUP, "ClusterRole"));
            roles.any(|item| item.constant(&["metadata", "name"]).as_ref() == Some(name))
        };
        let role = |item: &CompiledItem<'_>| {
            item.constant(&["roleRef", "kind"]).filter(|kind| kind == "ClusterRole")?;
            let name = item.constant(&["roleRef", "name"]).filter(|name| !is_own(name))?;
            let (path, message) =
                (FieldPath::of(["roleRef", "name"]), format!("ClusterRole {} does not exist", excerpt(&name)));
            Some((name, item.item_ref().warning(Reason::ApplyFailed, &path, message, "create it, or correct the name")))
        };
        self.items().iter().filter(|item| is_role_binding(item)).filter_map(role).collect()
    }
}

pub(super) fn is_role_binding(item: &CompiledItem<'_>) -> bool {
    item.gvk().group == RBAC_GROUP && item.gvk().kind.ends_with("RoleBinding")
}

/// Reports kinds of roles and subjects that do not exist. The schema allows any text there.
pub(super) fn wrong_kinds(item: &CompiledItem<'_>) -> Vec<Finding> {
    if !is_role_binding(item) {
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
