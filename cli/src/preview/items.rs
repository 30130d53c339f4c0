//! Finds the items of changed classes that can never be applied, whether or not a namespace has them (admission.md A19).

use std::collections::BTreeMap;

use kube::Client;
use kube::api::DynamicObject;
use nsclass_shared::class::finding::Finding;
use nsclass_shared::class::schema::is_built_in;
use nsclass_shared::class::{CompiledItem, ReadClass};
use nsclass_shared::kinds::{Kinds, Scope};
use nsclass_shared::runtime::{SchemaReader, sentence};
use serde::Serialize;

use super::roles::KnownRoles;

/// A mistake in a new or changed item.
#[derive(Debug, Serialize)]
pub(crate) struct BlockedItem {
    pub(crate) class: String,
    /// The path of the field in the class.
    pub(crate) path: String,
    /// The path, the item, what is wrong, and the remedy.
    pub(crate) message: String,
}

impl BlockedItem {
    fn new(class: &str, finding: Finding) -> Self {
        Self { class: class.to_owned(), message: finding.to_string(), path: finding.path }
    }
}

/// The mistakes that the change brings in. Those in unchanged items, and those that can become right later, are notes.
pub(crate) async fn check(
    client: &Client,
    kinds: &dyn Kinds,
    stored: &BTreeMap<String, DynamicObject>,
    changed: &BTreeMap<String, DynamicObject>,
    notes: &mut Vec<String>,
) -> Vec<BlockedItem> {
    let items: Vec<_> = changed.iter().map(|(name, class)| (name, items_of(name, class))).collect();
    let gvks: Vec<_> = items.iter().flat_map(|(_, items)| items).map(CompiledItem::gvk).collect();
    if gvks.is_empty() {
        return Vec::new();
    }
    // A kind that is not served can belong to any other built-in group.
    let is_misplaced = gvks.iter().any(|gvk| is_built_in(&gvk.group) && kinds.scope(gvk) == Scope::NotServed);
    let wanted = |group: &str| gvks.iter().any(|gvk| gvk.group == group) || (is_misplaced && is_built_in(group));
    let schemas = match SchemaReader::new(client.clone()).read(wanted).await {
        Ok(schemas) => schemas,
        Err(error) => {
            let why = sentence(error.as_ref());
            notes.push(format!("the fields of items are not checked, because the schemas cannot be read: {why}"));
            return Vec::new();
        }
    };
    let mut blocked = Vec::new();
    for (name, items) in &items {
        let old = stored.get(*name).map(|class| items_of(name, class)).unwrap_or_default();
        for item in items {
            for mistake in schemas.check(item, kinds.scope(item.gvk())) {
                if mistake.is_error() && old.iter().all(|other| !other.is_same_as(item)) {
                    blocked.push(BlockedItem::new(name, mistake));
                } else {
                    notes.push(format!("NamespaceClass {name}: {mistake}"));
                }
            }
        }
    }
    blocked
}

/// The role bindings of the changed classes whose role does not exist.
pub(crate) fn missing_roles(roles: &KnownRoles, changed: &BTreeMap<String, DynamicObject>) -> Vec<BlockedItem> {
    let mut blocked = Vec::new();
    for (name, class) in changed {
        let Ok(class) = ReadClass::of_value(name, class.data["spec"].clone()) else { continue };
        blocked.extend(roles.missing_in(&class.compiled).into_iter().map(|finding| BlockedItem::new(name, finding)));
    }
    blocked
}

fn items_of(name: &str, class: &DynamicObject) -> Vec<CompiledItem<'static>> {
    let class = ReadClass::of_value(name, class.data["spec"].clone());
    class.map(|class| class.compiled.items().to_vec()).unwrap_or_default()
}
