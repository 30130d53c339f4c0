//! Detects and repairs a corrupted inventory (class.md C45). A pass that repairs the inventory deletes nothing.

use std::collections::BTreeSet;

use super::observed::Search;
use nsclass_shared::{
    api::{BindingStatus, Host, InventoryEntry, MAX_INVENTORY, NamespaceClassBinding, OnDelete},
    identity::rank::Rank,
    names::{ON_DELETE_ANNOTATION, OWNER_UID_ANNOTATION},
};

use crate::{
    live::object::{LiveObject, Ownership},
    namespace::input::observed::{NamespaceState, Observed},
    object::ObjectRef,
};

/// What to do about the inventory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Rebuild {
    /// Write this inventory, for this reason.
    Write(Vec<InventoryEntry>, String),
    /// It cannot be repaired now, for this reason.
    Wait(String),
}

/// What is wrong with a binding that was edited or partly lost.
pub fn damage(binding: &NamespaceClassBinding) -> Option<String> {
    let Some(status) = &binding.status else {
        return (!binding.spec.class_name.is_empty()).then(|| "its status is missing".to_owned());
    };
    let BindingStatus { inventory, objects, observed_namespace_uid, .. } = status;
    if observed_namespace_uid.is_empty() && !(inventory.is_empty() && binding.spec.class_name.is_empty()) {
        return Some("status.observedNamespaceUID is missing".to_owned());
    }
    if usize::try_from(*objects).ok() != Some(inventory.len()) {
        return Some(format!("status.objects is {objects}, but the inventory has {}", inventory.len()));
    }

    let mut seen = BTreeSet::new();
    for (index, entry) in inventory.iter().enumerate() {
        let is_first = seen.insert(entry.identity());
        let why = if !is_sound(entry, binding) {
            "is not a valid object of this namespace"
        } else if is_first {
            continue;
        } else {
            "is listed twice"
        };
        return Some(format!("status.inventory[{index}] ({}) {why}", entry.identity().readable()));
    }
    None
}

fn is_sound(entry: &InventoryEntry, binding: &NamespaceClassBinding) -> bool {
    let named = !entry.version.is_empty() && !entry.kind.is_empty() && !entry.name.is_empty();
    named && (entry.is_outside() || entry.namespace == binding.spec.namespace_name)
}

/// Decides how to repair the inventory, if that is needed.
pub(crate) fn rebuild(observed: &Observed) -> Option<Rebuild> {
    let binding = observed.binding.as_ref()?;
    let damage = damage(binding);
    let found = match (&observed.search, &damage) {
        (None | Some(Search::Incomplete(_)), None) => return None,
        // The objects were not searched yet.
        (None, Some(why)) => return Some(Rebuild::Wait(why.clone())),
        (Some(Search::Incomplete(why)), Some(damage)) => return Some(Rebuild::Wait(format!("{damage}; {why}"))),
        (Some(Search::Found(found)), _) => found,
    };

    let mut inventory = sound_entries(binding);
    let stored_count = inventory.len();
    add_found_objects(&mut inventory, found, observed, uid(observed, binding));
    if damage.is_none() && inventory.len() == stored_count {
        return None;
    }

    let why = damage.unwrap_or_else(|| "the binding was deleted".to_owned());
    if inventory.len() > MAX_INVENTORY {
        let count = inventory.len();
        return Some(Rebuild::Wait(format!(
            "{why}; {count} objects were found, but an inventory can have at most {MAX_INVENTORY}"
        )));
    }

    inventory.sort_by_key(InventoryEntry::identity);
    let added = inventory.len() - stored_count;
    Some(Rebuild::Write(
        inventory,
        format!("{why}; the inventory was repaired, and {added} live objects were added to it"),
    ))
}

/// The valid entries of the stored inventory, each only once.
fn sound_entries(binding: &NamespaceClassBinding) -> Vec<InventoryEntry> {
    let mut inventory: Vec<InventoryEntry> = Vec::new();
    let stored = binding.status.iter().flat_map(|status| &status.inventory).filter(|entry| is_sound(entry, binding));
    for entry in stored {
        if !inventory.iter().any(|recorded| recorded.is(&entry.identity())) {
            inventory.push(entry.clone());
        }
    }
    inventory
}

/// Adds the live objects that belong to the namespace with this `uid`, and that the inventory lacks.
fn add_found_objects(
    inventory: &mut Vec<InventoryEntry>,
    found: &[(ObjectRef, LiveObject)],
    observed: &Observed,
    uid: &str,
) {
    // What the binding of an earlier namespace records is deleted, but a backup may have restored these objects for the
    // new one. Only grants are added then, so that the new namespace inherits no access (class.md C42).
    let is_grant = |object: &ObjectRef| Rank::of(&object.identity.group, &object.identity.kind) == Rank::Grant;
    for (object, live) in found.iter().filter(|(object, _)| !observed.is_recreated() || is_grant(object)) {
        let is_ours = live.ownership(None, &object.identity, &observed.name, uid) == Ownership::Ours;
        // With the UID of another namespace, it came from a backup. It is recorded only if the class has it
        // (class.md C52).
        let is_restored = !uid.is_empty()
            && live.annotations.get(OWNER_UID_ANNOTATION).is_some_and(|marked| marked != uid)
            && Host::of(&object.identity).is_none();

        if is_ours && !is_restored && !inventory.iter().any(|recorded| recorded.is(&object.identity)) {
            let reserved = InventoryEntry::reserved(&object.identity, &object.version).for_namespace(&observed.name);
            // Its item may be gone, so only the object still says that it must stay.
            let stays =
                live.annotations.get(ON_DELETE_ANNOTATION).is_some_and(|rule| rule == "Orphan") && !is_grant(object);
            let on_delete = stays.then_some(OnDelete::Orphan);
            inventory.push(InventoryEntry { uid: live.uid.clone(), on_delete, ..reserved });
        }
    }
}

/// The UID of the namespace for which the inventory was written.
fn uid<'a>(observed: &'a Observed, binding: &'a NamespaceClassBinding) -> &'a str {
    let recorded = binding.status.as_ref().map_or("", |status| &status.observed_namespace_uid);
    match &observed.namespace {
        NamespaceState::Present(facts) if recorded.is_empty() => &facts.uid,
        _ => recorded,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use nsclass_shared::api::BindingSpec;

    fn entry(namespace: &str, name: &str) -> InventoryEntry {
        InventoryEntry {
            version: "v1".into(),
            kind: "ConfigMap".into(),
            namespace: namespace.into(),
            name: name.into(),
            ..InventoryEntry::default()
        }
    }

    fn binding(inventory: Vec<InventoryEntry>, objects: u32) -> NamespaceClassBinding {
        let spec = BindingSpec { namespace_name: "pay".into(), class_name: "std".into(), ..BindingSpec::default() };
        let mut binding = NamespaceClassBinding::new("pay", spec);
        let status =
            BindingStatus { inventory, objects, observed_namespace_uid: "u".into(), ..BindingStatus::default() };
        binding.status = Some(status);
        binding
    }

    #[test]
    fn c45_an_inconsistent_inventory_is_corrupted() {
        assert_eq!(damage(&binding(vec![entry("pay", "a"), entry("", "a")], 2)), None);
        let mut lost = binding(vec![], 0);
        lost.status = None;
        let damages = [
            lost,
            binding(vec![], 2),
            binding(vec![entry("pay", "a"), entry("pay", "a")], 2),
            binding(vec![entry("tax", "a")], 1),
            binding(vec![entry("pay", "")], 1),
        ];
        let said: Vec<String> = damages.iter().map(|binding| damage(binding).unwrap()).collect();
        insta::assert_snapshot!(said.join("\n"), @r#"
        its status is missing
        status.objects is 2, but the inventory has 0
        status.inventory[1] (ConfigMap a) is listed twice
        status.inventory[0] (ConfigMap a) is not a valid object of this namespace
        status.inventory[0] (ConfigMap "") is not a valid object of this namespace
        "#);
    }
}
