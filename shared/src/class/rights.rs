//! The RBAC permissions that a class requires: those of the user who creates, edits or deletes it ([`needed`],
//! admission.md A01), and those of the controller (class.md C49). The permissions of our own processes are in [`own`].
//!
//! They are required in all namespaces, because any namespace can use the class; only an object that the class copies
//! is in a known namespace. RBAC items always require `escalate` and `bind`, because a class keeps its grants even
//! after its author loses a permission.

mod account;
mod change;
pub mod grant;
mod missing;
pub mod own;
mod refer;
mod tiers;

use std::collections::BTreeMap;

pub use account::{account_review, implied_groups};
pub use change::{State, all_of, needed, needed_to_undo, to_suspend};
pub use missing::{Missing, missing};
pub use tiers::unlisted_resource;

use crate::{
    class::{
        finding::ItemRef,
        parse::{CompiledClass, CompiledItem},
    },
    identity::{Gvk, RBAC_GROUP},
};

/// An RBAC verb.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Verb {
    /// Reads an object before a change.
    Get,
    /// Finds objects that can be missing in inventories.
    List,
    /// Detects drift.
    Watch,
    /// Server-side apply of a new object.
    Create,
    /// Server-side apply.
    Patch,
    /// Prunes objects.
    Delete,
    /// Writes a role with permissions that the user does not have.
    Escalate,
    /// Binds a role with permissions that the user does not have.
    Bind,
    /// Puts namespaces into a class or takes them out.
    Use,
    /// All verbs.
    Any,
}

impl Verb {
    /// The verb in an RBAC rule.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Get => "get",
            Self::List => "list",
            Self::Watch => "watch",
            Self::Create => "create",
            Self::Patch => "patch",
            Self::Delete => "delete",
            Self::Escalate => "escalate",
            Self::Bind => "bind",
            Self::Use => "use",
            Self::Any => "*",
        }
    }
}

/// The verbs to create, update and prune the objects of an item.
const WRITES: [Verb; 3] = [Verb::Create, Verb::Patch, Verb::Delete];

/// The objects that a permission is for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Object {
    /// Objects of a kind. Discovery finds the resource that RBAC rules need. The version is not part of the permission.
    Kind {
        /// The kind.
        gvk: Gvk,
        /// The only namespace, or nothing for all namespaces and for cluster-scoped objects.
        namespace: Option<String>,
        /// The name of the only object, or nothing for all objects.
        name: Option<String>,
    },
    /// All objects of all kinds.
    Everything,
}

impl Object {
    /// All objects of a kind.
    fn of_kind(gvk: &Gvk) -> Self {
        Self::Kind { gvk: gvk.clone(), namespace: None, name: None }
    }
}

/// A permission.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Right {
    /// For which objects.
    pub object: Object,
    /// For which verb.
    pub verb: Verb,
}

/// A required permission, and the items that require it, in the order of the class.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Needed {
    /// The permission.
    pub right: Right,
    /// The items.
    pub items: Vec<ItemRef>,
    /// Items that the change removes from the class, with their previous index.
    pub gone: Vec<ItemRef>,
    /// The field of `spec` that requires it, if no item does.
    pub field: &'static str,
}

impl Needed {
    fn new(right: Right) -> Self {
        Self { right, items: Vec::new(), gone: Vec::new(), field: "resources" }
    }
}

/// The permissions that the controller requires for a class, each once: to write the objects of its items, and to watch
/// them.
pub fn needed_by_controller(class: &CompiledClass<'_>) -> Vec<Needed> {
    let mut needed = BTreeMap::new();
    for item in class.items() {
        let watched = source(item, &[Verb::List, Verb::Watch]);
        for right in on_kind(item, &[Verb::Get, Verb::List, Verb::Watch]).chain(rights_of(item)).chain(watched) {
            let needed = needed.entry(right.clone()).or_insert_with(|| Needed::new(right));
            needed.items.push(item.item_ref().clone());
            needed.items.dedup();
        }
    }
    let selecting = class.selector().map(|_| Needed::new(change::to_use(class.name())));
    needed.into_values().chain(selecting).collect()
}

/// The permissions that an author requires for one item.
fn rights_of(item: &CompiledItem<'_>) -> Vec<Right> {
    let gvk = item.gvk();
    let mut rights: Vec<Right> = on_kind(item, &WRITES).chain(source(item, &[Verb::Get])).collect();
    if gvk.group == RBAC_GROUP {
        match gvk.kind.as_str() {
            "Role" | "ClusterRole" => rights.extend(on_kind(item, &[Verb::Escalate])),
            "RoleBinding" | "ClusterRoleBinding" => rights.extend(refer::bound_roles(item)),
            _ => {}
        }
    }
    rights
}

/// The permissions for these verbs on all objects of an item's kind.
fn on_kind(item: &CompiledItem<'_>, verbs: &[Verb]) -> impl Iterator<Item = Right> {
    verbs
        .iter()
        .map(|verb| Right { object: Object::of_kind(item.gvk()), verb: *verb })
        .chain(tiers::rights(item, verbs))
}

/// The permissions for these verbs on the object that an item copies.
fn source(item: &CompiledItem<'_>, verbs: &[Verb]) -> impl Iterator<Item = Right> {
    let object = item.source().map(|source| Object::Kind {
        gvk: source.gvk(),
        namespace: Some(source.namespace),
        name: Some(source.name),
    });
    object.into_iter().flat_map(|object| verbs.iter().map(move |verb| Right { object: object.clone(), verb: *verb }))
}

#[cfg(test)]
mod tests;
