//! What is known about the items of a class, beside their rendering.

use std::collections::{BTreeMap, BTreeSet};

use super::managed::Managed;
use crate::{
    class::{inputs::BadValue, render::Fallbacks, template::Cast},
    identity::ObjectIdentity,
    names::GUARDED_PREFIX,
    reconcile::namespace::{Desired, ObjectRef, Waiting},
    text::first_few,
};

#[derive(Clone, Debug, Default)]
pub(crate) struct Items {
    /// About the items of the requested class, or else of the own revision.
    pub(crate) facts: ItemFacts,
    /// The items that cannot be applied, in words that tenants may see.
    pub(crate) failed: Vec<String>,
    /// Recorded objects whose element has left its list.
    pub(crate) left_their_list: BTreeSet<ObjectIdentity>,
}

/// What the renderer says about items, beside their [`Rendering`].
#[derive(Clone, Debug, Default)]
pub(crate) struct ItemFacts {
    pub(crate) fallbacks: Fallbacks<Desired>,
    /// The objects that give access and whose items fail, as far as their names are known.
    pub(crate) failed_access: Vec<ObjectRef>,
    /// The keys of the inputs that each object is made from, for messages.
    pub(crate) inputs: BTreeMap<ObjectIdentity, String>,
    /// The fields of each object that have an integer or a boolean as text, each with the function that would convert
    /// it.
    pub(crate) lacking_casts: BTreeMap<ObjectIdentity, Vec<(String, Cast)>>,
}

/// The items that cannot be applied, with the keys that the namespace lacks for them, and then the bad keys.
pub(crate) fn failed(managed: Managed<'_>, bad_values: &[BadValue]) -> Vec<String> {
    let Some(class) = managed.class else { return Vec::new() };
    let today = managed.today();
    let describe = |failed: &Waiting| {
        let of_kind = || class.items().iter().filter(|item| item.gvk().group_kind() == failed.kind);
        let is_local = of_kind().all(|item| item.target().is_none());
        let name = if is_local { failed.name.as_ref() } else { None };
        let items = of_kind()
            .filter(|item| item.constant(&["metadata", "name"]).is_none_or(|constant| Some(constant) == failed.name));
        let keys: BTreeSet<String> = items.flat_map(|item| item.lacking_keys(&today)).collect();

        let mut words = vec![failed.kind.kind.clone()];
        words.extend(name.cloned());
        if !keys.is_empty() {
            words.push(format!("(the namespace lacks {})", first_few(keys, ", ")));
        }
        words.join(" ")
    };

    let rendering = managed.observed.rendering().into_iter();
    let items = rendering.flat_map(|rendering| rendering.waiting.iter().chain(&rendering.left_out)).map(describe);
    items.chain(bad_values.iter().map(|bad| format!("the key {GUARDED_PREFIX}{}", bad.name))).collect()
}
