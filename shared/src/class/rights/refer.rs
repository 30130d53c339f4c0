//! The roles that a `RoleBinding` in a class can refer to.

use super::{Object, RBAC_GROUP, Right, Verb};
use crate::class::CompiledItem;
use crate::identity::Gvk;

/// The kinds that a binding can refer to.
const ROLES: [&str; 2] = ["ClusterRole", "Role"];

/// The permission to bind the role in `roleRef`. If its name is a template, all roles; if its kind is a template, both
/// kinds.
pub(super) fn bound_roles(item: &CompiledItem<'_>) -> Vec<Right> {
    let name = item.constant(&["roleRef", "name"]);
    let kinds = item.constant(&["roleRef", "kind"]).map_or(ROLES.map(str::to_owned).to_vec(), |kind| vec![kind]);
    let bind = |kind: String| {
        let gvk = Gvk { group: RBAC_GROUP.to_owned(), version: item.gvk().version.clone(), kind };
        Right { object: Object::Kind { gvk, namespace: None, name: name.clone() }, verb: Verb::Bind }
    };
    kinds.into_iter().map(bind).collect()
}
