//! Finds objects that were deleted while the watch was down: those that are in an inventory but not in a new list.

use std::{
    collections::HashSet,
    hash::{BuildHasher, RandomState},
};

use nsclass_shared::{
    api::{InventoryEntry, NamespaceClassBinding},
    identity::{GroupKind, ObjectIdentity},
};

/// The objects that the list has contained so far. They are stored as hashes, because there may be thousands.
/// The hash key is random, so that nobody can create collisions.
#[derive(Debug, Default)]
pub(super) struct Listing {
    listed: HashSet<u64>,
    key: RandomState,
}

impl Listing {
    /// Begins a new list.
    pub(super) fn begins(&mut self) {
        *self = Self::default();
    }

    /// Records that the list contains an object.
    pub(super) fn shows(&mut self, object: &ObjectIdentity, uid: &str) {
        self.listed.insert(self.key.hash_one((object, uid)));
    }

    /// The objects of the inventory that were not in the list. One that was created since the list began counts too,
    /// because it can have gone again before the API server answered. If it exists, that costs only a check.
    pub(super) fn missing(&self, kind: &GroupKind, binding: &NamespaceClassBinding) -> Vec<ObjectIdentity> {
        let entries = recorded(kind, binding).map(|entry| (entry.identity(), &entry.uid));
        let missing = entries.filter(|entry| !self.listed.contains(&self.key.hash_one(entry)));
        missing.map(|(object, _)| object).collect()
    }
}

/// The inventory entries of the kind whose objects are known to exist.
fn recorded<'a>(kind: &'a GroupKind, binding: &'a NamespaceClassBinding) -> impl Iterator<Item = &'a InventoryEntry> {
    let entries = binding.status.iter().flat_map(|status| &status.inventory);
    entries.filter(|e| e.group == kind.group && e.kind == kind.kind && e.is_applied())
}

#[cfg(test)]
mod tests {
    use nsclass_shared::api::{BindingSpec, BindingStatus};

    use super::*;

    fn binding(names: &[&str]) -> NamespaceClassBinding {
        let spec = BindingSpec {
            namespace_name: "pay".into(),
            class_name: "std".into(),
            instance: "default".into(),
            ..BindingSpec::default()
        };
        let mut binding = NamespaceClassBinding::new("pay", spec);
        let entry = |name: &&str| InventoryEntry {
            kind: "ConfigMap".into(),
            namespace: "pay".into(),
            name: (*name).into(),
            uid: format!("uid of {name}"),
            applied: "a-b".into(),
            ..InventoryEntry::default()
        };
        binding.status =
            Some(BindingStatus { inventory: names.iter().map(entry).collect(), ..BindingStatus::default() });
        binding
    }

    #[test]
    fn c34_each_recorded_object_that_the_list_lacks_is_missing_also_if_it_was_created_meanwhile() {
        let kind = GroupKind { group: String::new(), kind: "ConfigMap".into() };
        let all = binding(&["kept", "deleted", "pruned", "replaced", "made meanwhile"]);
        let mut listing = Listing::default();
        listing.begins();
        let of =
            |name: &str| all.status.as_ref().unwrap().inventory.iter().find(|e| e.name == name).unwrap().identity();
        listing.shows(&of("kept"), "uid of kept");
        listing.shows(&of("replaced"), "another");
        let after = binding(&["kept", "deleted", "replaced", "made meanwhile"]);
        assert_eq!(listing.missing(&kind, &after), [of("deleted"), of("replaced"), of("made meanwhile")]);
        let other = GroupKind { group: String::new(), kind: "Secret".into() };
        assert_eq!(listing.missing(&other, &after), []);
    }
}
