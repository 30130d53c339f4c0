//! The roles that a `RoleBinding` in a class can refer to.

use super::{Object, Right, Verb};
use crate::{
    class::parse::CompiledItem,
    identity::{Gvk, RBAC_GROUP},
};

/// The kinds that a binding can refer to.
const ROLES: [&str; 2] = ["ClusterRole", "Role"];

/// The permission to bind the role in `roleRef`. If its name is an input with an `enum`, each of those roles, and for
/// any other template all roles. If its kind is a template, both kinds.
pub(super) fn bound_roles(item: &CompiledItem<'_>) -> Vec<Right> {
    const NAME: [&str; 2] = ["roleRef", "name"];
    let choices = item.leaves().iter().find(|leaf| leaf.path.matches(&NAME)).and_then(|leaf| leaf.template.choices());
    // No role has an empty name, and in a review that would stand for all roles.
    let each = |choices: &[String]| choices.iter().filter(|name| !name.is_empty()).cloned().map(Some).collect();
    let names: Vec<Option<String>> = choices.map_or_else(|| vec![item.constant(&NAME)], each);
    let kinds = item.constant(&["roleRef", "kind"]).map_or(ROLES.map(str::to_owned).to_vec(), |kind| vec![kind]);
    let bind = |kind: &String, name: &Option<String>| {
        let gvk = Gvk { group: RBAC_GROUP.to_owned(), version: item.gvk().version.clone(), kind: kind.clone() };
        Right { object: Object::Kind { gvk, namespace: None, name: name.clone() }, verb: Verb::Bind }
    };
    kinds.iter().flat_map(|kind| names.iter().map(move |name| bind(kind, name))).collect()
}
