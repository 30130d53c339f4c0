//! Reviews the changed classes, whether or not a namespace has them (admission.md A19).

use std::collections::{BTreeMap, BTreeSet};

use kube::{
    Client,
    api::DynamicObject,
    discovery::{ApiGroup, Discovery},
};
use nsclass_reconcile::catalog::Catalog;
use nsclass_runtime::{SchemaReader, sentence};
use nsclass_shared::{
    class::{
        check::{Known, Reviewer, counts::counted_resources, review, schema::Schemas},
        finding::Finding,
        parse::{CompiledItem, ReadClass},
    },
    identity::is_built_in,
    kinds::{Kinds, Scope},
};
use serde::Serialize;

use super::{classes::Classes, roles::KnownRoles};

type ClassesByName = BTreeMap<String, DynamicObject>;

/// A mistake in a new or changed item.
#[derive(Debug, Serialize)]
pub(crate) struct BlockedItem {
    pub(crate) class: String,
    /// The path of the field in the class.
    pub(crate) path: String,
    /// The path, the item, what is wrong, and the remedy.
    pub(crate) message: String,
    /// The index of the item, if the mistake is in one.
    #[serde(skip)]
    pub(crate) index: Option<usize>,
}

impl BlockedItem {
    pub(crate) fn new(class: &str, finding: Finding) -> Self {
        let index = finding.item.as_ref().map(|item| item.index);
        Self { class: class.to_owned(), message: finding.to_string(), path: finding.path, index }
    }
}

/// What the review of several classes has found.
#[derive(Default)]
pub(crate) struct Reviews {
    pub(crate) blocked: Vec<BlockedItem>,
    /// The mistakes in unchanged items, and those that can become right later.
    pub(crate) notes: Vec<String>,
}

/// Reviews each changed class. `next` has the classes after the change.
pub(crate) fn review_all(
    stored: &ClassesByName,
    changed: &ClassesByName,
    next: &Classes<'_>,
    known: Known<'_>,
) -> Reviews {
    let mut reviews = Reviews::default();
    for (name, class) in changed {
        let read = |class: &DynamicObject| Some(ReadClass::of_value(name, class.data["spec"].clone()).ok()?.compiled);
        let Some(new) = read(class) else { continue };
        let old = stored.get(name).and_then(read);
        let composed =
            next.catalog.get(name).and_then(|class| next.catalog.composed(&class, known.guarded).compiled.ok());

        for reviewed in review(Reviewer::Plan, old.as_ref(), &new, &Known { composed: composed.as_deref(), ..known }) {
            if reviewed.finding.is_error() {
                reviews.blocked.push(BlockedItem::new(name, reviewed.finding));
            } else {
                reviews.notes.push(format!("NamespaceClass {name}: {}", reviewed.finding));
            }
        }
    }
    reviews
}

/// The schemas that the items of these classes need. The error is a note.
pub(crate) async fn read_schemas(
    client: &Client,
    kinds: &dyn Kinds,
    classes: &ClassesByName,
) -> Result<Schemas, String> {
    let items: Vec<_> = classes.iter().flat_map(|(name, class)| items_of(name, class)).collect();
    let gvks: Vec<_> = items.iter().map(CompiledItem::gvk).collect();
    if gvks.is_empty() {
        return Ok(Schemas::default());
    }

    // A kind that is not served can belong to any other built-in group.
    let is_misplaced = gvks.iter().any(|gvk| is_built_in(&gvk.group) && kinds.scope(gvk) == Scope::NotServed);
    let wanted = |group: &str| gvks.iter().any(|gvk| gvk.group == group) || (is_misplaced && is_built_in(group));
    SchemaReader::new(client.clone()).read(wanted).await.map_err(|error| {
        format!("the fields of items are not checked, because the schemas cannot be read: {}", sentence(error.as_ref()))
    })
}

/// The served resources, such as `secrets` and `jobs.batch`, if a quota of these classes counts one. The error is a note.
pub(crate) async fn read_resources(client: &Client, classes: &ClassesByName) -> Result<BTreeSet<String>, String> {
    let mut items = classes.iter().flat_map(|(name, class)| items_of(name, class));
    if items.all(|item| counted_resources(&item).is_empty()) {
        return Ok(BTreeSet::new());
    }

    let discovery = Discovery::new(client.clone()).run_aggregated().await;
    let discovery =
        discovery.map_err(|error| format!("the count/ keys of quotas are not checked: {}", sentence(&error)))?;
    let resources = discovery.groups().flat_map(ApiGroup::resources_by_stability);
    let names = resources.map(|(resource, _)| format!("{}.{}", resource.plural, resource.group));
    Ok(names.map(|name| name.trim_end_matches('.').to_owned()).collect())
}

/// The role bindings of the changed classes whose role does not exist.
pub(crate) fn missing_roles(roles: &KnownRoles, changed: &ClassesByName) -> Vec<BlockedItem> {
    let mut blocked = Vec::new();
    for (name, class) in changed {
        let Ok(class) = ReadClass::of_value(name, class.data["spec"].clone()) else { continue };
        blocked.extend(roles.missing_in(&class.compiled).into_iter().map(|finding| BlockedItem::new(name, finding)));
    }
    blocked
}

pub(crate) fn items_of(name: &str, class: &DynamicObject) -> Vec<CompiledItem<'static>> {
    let class = ReadClass::of_value(name, class.data["spec"].clone());
    class.map(|class| class.compiled.items().to_vec()).unwrap_or_default()
}
