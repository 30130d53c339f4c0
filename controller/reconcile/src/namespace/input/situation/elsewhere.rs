//! What is known about the recorded objects in other namespaces (class.md C26).

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::{
    api::InventoryEntry,
    class::{
        parse::{CompiledClass, variables::Variables},
        render::elsewhere::Lists,
    },
    identity::ObjectIdentity,
};

use super::managed::Managed;

#[derive(Clone, Debug, Default)]
pub(crate) struct Elsewhere {
    /// The objects that the policy no longer permits there. They can only lose subjects, or be removed.
    pub(crate) unpermitted: BTreeSet<ObjectIdentity>,
    /// The repeated lists of each object, with what they have lost.
    pub(crate) lists: BTreeMap<ObjectIdentity, Lists>,
    /// The objects whose items cannot be rendered, as far as their names are known.
    pub(crate) unrendered: Vec<ObjectIdentity>,
}

impl Elsewhere {
    pub(crate) fn of(managed: Managed<'_>) -> Self {
        let Managed { settings, target, class, .. } = managed;
        let entries: Vec<_> = managed.inventory().filter(|entry| entry.elsewhere).collect();
        if entries.is_empty() {
            return Self::default();
        }

        let unpermitted = entries.into_iter().filter(|entry| !settings.policy.permits(&entry.gvk(), &entry.namespace));
        let unpermitted = unpermitted.map(InventoryEntry::identity).collect();
        let recorded = target.bound().and_then(|bound| target.recorded(bound));
        let Some((class, recorded)) = class.zip(recorded) else { return Self { unpermitted, ..Self::default() } };

        let today = managed.today().in_class(class.name());
        Self {
            unpermitted,
            lists: class.lists_elsewhere(&today, &recorded, &settings.guarded),
            unrendered: unrendered(managed, class, &today),
        }
    }
}

fn unrendered(managed: Managed<'_>, class: &CompiledClass<'_>, today: &Variables<'_>) -> Vec<ObjectIdentity> {
    let Some(rendering) = managed.observed.rendering() else { return Vec::new() };
    let items = class.items().iter().filter(|item| item.is_plain_elsewhere(managed.target.name));
    let objects = items.flat_map(|item| {
        let failed = rendering.waiting.iter().filter(|failed| failed.kind == item.gvk().group_kind());
        failed.filter_map(|failed| {
            Some(ObjectIdentity::new(&failed.kind, item.target().as_deref(), failed.name.as_ref()?))
        })
    });
    objects.filter(|object| class.item_for(object, today, &managed.settings.guarded).is_some()).collect()
}
