//! What is known about the items of a class, beside their rendering.

use std::collections::BTreeSet;

use nsclass_shared::{
    api::Adoption, class::parse::inputs::BadValue, identity::ObjectIdentity, names::GUARDED_PREFIX, text::first_few,
};

use super::{leftovers::is_source, managed::Managed};
use crate::namespace::input::observed::Waiting;

#[derive(Clone, Debug, Default)]
pub(crate) struct Items {
    /// The items that cannot be applied, in words that tenants may see.
    pub(crate) failed: Vec<String>,
    /// Recorded objects whose element has left its list.
    pub(crate) left_their_list: BTreeSet<ObjectIdentity>,
    /// Recorded copies for which the namespace now selects another source, and that cannot get its data (class.md C64).
    pub(crate) of_other_source: BTreeSet<ObjectIdentity>,
    /// The recorded copies of a namespace that a selector has let go, unless they are sources too (class.md C51).
    pub(crate) deselected_copies: BTreeSet<ObjectIdentity>,
    /// The objects of items with `adoption: Adopt` that some class copies.
    pub(crate) sources: BTreeSet<ObjectIdentity>,
}

/// See [`Items::sources`].
pub(crate) fn sources(managed: Managed<'_>) -> BTreeSet<ObjectIdentity> {
    let desired = managed.observed.rendering().into_iter().flat_map(|rendering| &rendering.desired);
    let adopting = desired.filter(|object| object.settings.adoption == Adoption::Adopt).map(|object| &object.identity);
    adopting.filter(|object| is_source(managed.catalog, object)).cloned().collect()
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
