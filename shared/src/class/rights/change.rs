//! The permissions that a user requires to change a class.
//!
//! | the change … | requires |
//! | --- | --- |
//! | adds or edits an item | `create`, `patch` and `delete` on its kind |
//! | adds or edits a grant | also `escalate` and `bind` |
//! | adds or edits a copy | also `get` on the object that it copies |
//! | edits a value or an input | the same as an edit of what reads it |
//! | changes which items for the same object come before an item | the same as an edit of that item |
//! | changes a setting, the suspension or our finalizer | `create`, `patch` and `delete` on the kinds of all items |
//! | removes objects faster, with `allow-removals` or an undo | `delete` on the kinds of all items |
//! | changes the owners of the class, with which it is garbage-collected | `delete` on the kinds of all items |
//! | changes `namespaceMetadata`, or how it is managed | `patch` on namespaces |
//! | removes an item, or deletes the class with all items | `delete` on its kind |
//! | includes a class, or no longer includes it | `use` on that class |
//! | adds, changes or removes `namespaceSelector` | `patch` on namespaces, and `use` on the class itself |
//! | any of the above that concerns all items | `use` on all included classes |
//!
//! Several small changes therefore never require less than one change with the same result.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::{Needed, Object, Right, Verb, WRITES, on_kind, rights_of};
use crate::{
    api::ClassSpec,
    class::parse::{CompiledItem, ReadClass, Unreadable},
    identity::{GroupKind, Gvk},
    names::{GROUP, VERSION},
};

/// The most permissions that are checked one by one. A change that requires more is allowed only for users with all
/// permissions.
pub(crate) const MAX_RIGHTS: usize = 64;

/// The parts of a class that require permissions to change.
#[derive(Debug, Clone)]
pub struct State<'t> {
    /// Items and settings.
    pub class: Result<ReadClass<'t>, Unreadable>,
    /// Whether the class is suspended, so that nothing is repaired (class.md C39).
    pub suspended: bool,
    /// Whether the class has our finalizer, without which nothing is repaired (class.md C03).
    pub has_finalizer: bool,
    /// The JSON text of `ownerReferences`. The garbage collector deletes the class when none of these owners exists.
    pub owners: Option<&'t str>,
    /// Until when removals are not slowed down, if `nsclass allow-removals` set a time.
    pub removals_until: Result<Option<Timestamp>, jiff::Error>,
}

impl<'t> State<'t> {
    fn items(&self) -> &[CompiledItem<'t>] {
        self.class.as_ref().map_or(&[], |class| class.compiled.items())
    }

    fn includes(&self) -> &[String] {
        self.class.as_ref().map_or(&[], |class| class.compiled.includes())
    }

    /// Everything except the items that decides how objects are managed.
    fn management(&self) -> (Option<ClassSpec>, bool, bool) {
        (self.class.as_ref().ok().map(|class| class.settings().clone()), self.suspended, self.has_finalizer)
    }

    fn removals_until(&self) -> Option<Timestamp> {
        *self.removals_until.as_ref().unwrap_or(&None)
    }
}

/// The permissions that are required to change a class from `old` to `new`, each once, at most [`MAX_RIGHTS`]. Without
/// `old`, the class is created; without `new`, it is deleted.
///
/// Items whose kind cannot be read require nothing, because they never had objects. If the whole class cannot be read,
/// its objects are unknown, so the change requires all permissions.
pub fn needed(old: Option<&State<'_>>, new: Option<&State<'_>>) -> Vec<Needed> {
    needed_for(old, new, false)
}

/// The same for a change that also sets the annotation `nsclass.io/undo`, which lifts the pace of removals
/// (class.md C47).
pub fn needed_to_undo(old: Option<&State<'_>>, new: Option<&State<'_>>) -> Vec<Needed> {
    needed_for(old, new, true)
}

fn needed_for(old: Option<&State<'_>>, new: Option<&State<'_>>, lifts_pace: bool) -> Vec<Needed> {
    if [old, new].into_iter().flatten().any(|state| state.class.is_err()) {
        return everything();
    }

    let both_states = old.zip(new);
    let is_managed_differently = both_states.is_some_and(|(old, new)| old.management() != new.management());
    let may_remove_sooner = lifts_pace
        || both_states
            .is_some_and(|(old, new)| old.removals_until() < new.removals_until() || old.owners != new.owners);
    let change = StateChange { old, new, is_managed_differently, may_remove_sooner };

    let mut rights = Rights::default();
    change.add_rights_for_items(&mut rights);
    change.add_rights_for_includes(&mut rights);
    change.add_rights_for_metadata(&mut rights);
    change.add_rights_for_selector(&mut rights);
    rights.into_needed()
}

/// A class before and after a change.
struct StateChange<'a> {
    old: Option<&'a State<'a>>,
    new: Option<&'a State<'a>>,
    /// A setting, the suspension or our finalizer has changed.
    is_managed_differently: bool,
    /// Objects can be removed faster, or the class has other owners.
    may_remove_sooner: bool,
}

impl StateChange<'_> {
    fn add_rights_for_items(&self, rights: &mut Rights) {
        let old_items = self.old.map_or(&[][..], State::items);
        let new_items = self.new.map_or(&[][..], State::items);

        for item in new_items {
            let item_rights = if is_edited(item, old_items) {
                rights_of(item)
            } else if self.is_managed_differently {
                on_kind(item, &WRITES).collect()
            } else if self.may_remove_sooner {
                on_kind(item, &[Verb::Delete]).collect()
            } else {
                Vec::new()
            };
            for right in item_rights {
                rights.entry(right).items.push(item.item_ref().clone());
            }
        }

        for item in old_items {
            let is_kept = new_items.iter().any(|other| other.manifest() == item.manifest());
            if !is_kept {
                for right in on_kind(item, &[Verb::Delete]) {
                    rights.entry(right).gone.push(item.item_ref().clone());
                }
            }
        }
    }

    fn add_rights_for_includes(&self, rights: &mut Rights) {
        let old_includes = self.old.map_or(&[][..], State::includes);
        let new_includes = self.new.map_or(&[][..], State::includes);
        for class in old_includes.iter().chain(new_includes) {
            let is_kept = old_includes.contains(class) && new_includes.contains(class);
            if !is_kept || self.is_managed_differently || self.may_remove_sooner {
                rights.entry(to_use(class)).field = "includes";
            }
        }
    }

    fn add_rights_for_metadata(&self, rights: &mut Rights) {
        let metadata_and_templates = |state: Option<&State<'_>>| {
            let class = state.and_then(|state| state.class.as_ref().ok());
            class
                .map(|class| (class.compiled.namespace_metadata().clone(), class.compiled.key_templates.clone()))
                .unwrap_or_default()
        };
        let (old_metadata, old_templates) = metadata_and_templates(self.old);
        let (new_metadata, new_templates) = metadata_and_templates(self.new);

        let has_changed = old_metadata != new_metadata || old_templates != new_templates;
        if has_changed || (self.is_managed_differently && !new_metadata.is_empty()) {
            rights.entry(to_patch_namespaces()).field = "namespaceMetadata";
        }
    }

    fn add_rights_for_selector(&self, rights: &mut Rights) {
        let selector = |state: Option<&State<'_>>| {
            let class = state.and_then(|state| state.class.as_ref().ok())?;
            class.compiled.selector().cloned()
        };
        if selector(self.old) == selector(self.new) {
            return;
        }

        // The controller sets and removes the class label for the author.
        rights.entry(to_patch_namespaces()).field = "namespaceSelector";
        if let Some(class) = self.new.and_then(|new| new.class.as_ref().ok()) {
            rights.entry(to_use(class.compiled.name())).field = "namespaceSelector";
        }
    }
}

/// The permissions to suspend or resume a class.
pub fn to_suspend(class: &State<'_>) -> Vec<Right> {
    let changed = State { suspended: !class.suspended, ..class.clone() };
    needed(Some(class), Some(&changed)).into_iter().map(|needed| needed.right).collect()
}

/// These permissions, each once, at most [`MAX_RIGHTS`].
pub fn all_of(rights: impl IntoIterator<Item = Right>) -> Vec<Needed> {
    let mut all = Rights::default();
    for right in rights {
        all.entry(right);
    }
    all.into_needed()
}

/// Whether an item is new, or can apply to other namespaces than before.
fn is_edited(item: &CompiledItem<'_>, old_items: &[CompiledItem<'_>]) -> bool {
    let Some(old_item) = old_items.iter().find(|other| other.is_same_as(item)) else { return true };
    let old = &old_item.yields_to;
    let new = &item.yields_to;
    old.iter().any(|earlier| !new.contains(earlier)) || new.iter().any(|earlier| !old.contains(earlier))
}

fn everything() -> Vec<Needed> {
    vec![Needed::new(Right { object: Object::Everything, verb: Verb::Any })]
}

fn to_patch_namespaces() -> Right {
    let gvk = Gvk { group: String::new(), version: "v1".to_owned(), kind: "Namespace".to_owned() };
    Right { object: Object::of_kind(&gvk), verb: Verb::Patch }
}

/// The permission to put namespaces into a class, and to take them out.
pub(super) fn to_use(class: &str) -> Right {
    let gvk = Gvk { group: GROUP.to_owned(), version: VERSION.to_owned(), kind: "NamespaceClass".to_owned() };
    Right { object: Object::Kind { gvk, namespace: None, name: Some(class.to_owned()) }, verb: Verb::Use }
}

/// Collects each permission once. Versions of a kind are not distinguished.
#[derive(Default)]
struct Rights {
    needed: BTreeMap<Right, Needed>,
    versions: BTreeMap<GroupKind, Gvk>,
}

impl Rights {
    fn entry(&mut self, mut right: Right) -> &mut Needed {
        if let Object::Kind { gvk, .. } = &mut right.object {
            *gvk = self.versions.entry(gvk.group_kind()).or_insert_with(|| gvk.clone()).clone();
        }
        self.needed.entry(right.clone()).or_insert_with(|| Needed::new(right))
    }

    fn into_needed(self) -> Vec<Needed> {
        if self.needed.len() > MAX_RIGHTS { everything() } else { self.needed.into_values().collect() }
    }
}
