//! Takes the *dropped* fields out of other entries: those that our entry has, and the new manifest lacks.

use serde_json::{Map, Value, json};

use super::{
    entries::{Entries, HeldField, below, children, holds_itself},
    parts::{goes_whole, is_element, only_tunes},
};
use crate::live::{fields::PathStep, marks};

/// The dropped fields that other managers hold too.
#[derive(Default)]
pub(super) struct Dropped {
    pub(super) moved: Vec<HeldField>,
    pub(super) kept: Vec<HeldField>,
}

pub(super) fn take(entries: &mut Entries<'_>, manifest: &Value) -> Dropped {
    let ours = entries.ours.at(&[]).cloned().unwrap_or_default();
    if ours.get("f:data").is_some() && manifest["kind"] == "Secret" && manifest.get("data").is_none() {
        hold_string_data(entries);
    }

    let mut walk = Walk { entries, repairs: marks::is_repaired(manifest), dropped: Dropped::default() };
    walk.compare(&[], &ours, manifest);
    walk.dropped
}

/// Whether an edit could need a transfer because of another entry. Both arguments are in the format `FieldsV1`.
pub fn shares_fields(ours: &Value, theirs: &Value) -> bool {
    overlaps(&[], ours, theirs) || (ours.get("f:data").is_some() && theirs.get("f:stringData").is_some())
}

fn overlaps(parent: &[String], ours: &Value, theirs: &Value) -> bool {
    children(ours).any(|(key, ours)| {
        let Some(theirs) = theirs.get(key) else { return false };
        let path = below(parent, key);
        let is_shared = if is_element(&path) { holds_itself(theirs) } else { holds_itself(ours) || goes_whole(&path) };
        is_shared || overlaps(&path, ours, theirs)
    })
}

/// An apply of `stringData` stores its keys in `data`, but its entry does not hold them there. They would go with the
/// last key of the class.
pub(super) fn hold_string_data(entries: &mut Entries<'_>) {
    let data = ["f:data".to_owned()];
    for entry in &mut entries.others {
        let keys = entry.at(&["f:stringData".to_owned()]).cloned().unwrap_or_default();
        for (key, _) in children(&keys) {
            let path = below(&data, key);
            if entries.ours.at(&path).is_none() {
                entry.set(&path, Some(json!({})));
                entries.protects = true;
            }
        }
    }
}

struct Walk<'e, 'a> {
    entries: &'e mut Entries<'a>,
    /// Whether the class has `drift: Repair`. Otherwise what others have set is theirs (class.md C34).
    repairs: bool,
    dropped: Dropped,
}

impl Walk<'_, '_> {
    fn compare(&mut self, parent: &[String], ours: &Value, manifest: &Value) {
        for (key, ours) in children(ours) {
            let path = below(parent, key);
            match PathStep::parse(key).of(manifest) {
                Some(wanted) => self.compare(&path, ours, wanted),
                None => _ = self.drop_field(&path, ours),
            }
        }
    }

    /// Returns whether the field, or something in it, stays.
    fn drop_field(&mut self, path: &[String], ours: &Value) -> bool {
        if goes_whole(path) && !only_tunes(path, ours) {
            return self.drop_whole(path, ours);
        }

        // A map or a list keeps what only others have in it.
        let has_additions =
            self.entries.others_at(path).any(|(_, theirs)| children(theirs).any(|(key, _)| ours.get(key).is_none()));
        let is_leaf = children(ours).next().is_none();
        if is_leaf && !has_additions {
            return self.drop_whole(path, ours);
        }

        let mut stays = has_additions;
        for (key, child) in children(ours) {
            stays |= self.drop_field(&below(path, key), child);
        }
        if stays {
            self.leave_to_others(path, ours);
        } else {
            for entry in self.entries.others.iter_mut().filter(|entry| !entry.keeps_its_fields()) {
                entry.set(path, None);
            }
        }
        stays
    }

    /// Returns whether the field stays. It does so whole if one manager keeps a part of it.
    fn drop_whole(&mut self, path: &[String], ours: &Value) -> bool {
        if !self.repairs && self.is_others_now(path, ours) && self.give_away(path, ours) {
            return true;
        }

        let keeping_entries = self.entries.others_at(path).filter(|(entry, _)| entry.keeps_its_fields());
        let keepers: Vec<HeldField> = keeping_entries.map(|(entry, _)| entry.holding(path)).collect();
        if !keepers.is_empty() {
            self.dropped.kept.extend(keepers);
            return true;
        }

        for entry in &mut self.entries.others {
            let Some(theirs) = entry.at(path) else { continue };
            // An apply removes an element that no entry holds itself, whatever they have in it. So those fields keep
            // their managers, in case the edit is refused and undone.
            let rest = if is_element(path) { without(theirs, ours) } else { None };
            if rest.as_ref() != Some(theirs) {
                self.dropped.moved.push(entry.holding(path));
                entry.set(path, rest);
            }
        }
        false
    }

    /// Whether a dropped part is a team's: an element whose values others have set, or a choice in which they hold more.
    fn is_others_now(&self, path: &[String], ours: &Value) -> bool {
        if is_element(path) {
            return !self.holds_a_value(path, ours);
        }
        self.entries.others_at(path).any(|(_, theirs)| without(theirs, ours).is_some())
    }

    /// Whether we hold more than the keys of elements, and than maps whose content others have set.
    fn holds_a_value(&self, path: &[String], ours: &Value) -> bool {
        let keys = match path.last().map(|key| PathStep::parse(key)) {
            Some(PathStep::Keys(keys)) => keys,
            _ => Map::new(),
        };
        let is_key = |field: &str| field.strip_prefix("f:").is_some_and(|name| keys.contains_key(name));

        children(ours).filter(|(field, _)| !is_key(field)).any(|(field, child)| {
            let path = below(path, field);
            if children(child).next().is_some() {
                self.holds_a_value(&path, child)
            } else {
                !self.entries.is_container(&path)
            }
        })
    }

    /// Gives our part of a whole to another manager that has a part of it, so that the whole stays valid. Returns false if
    /// there is none.
    fn give_away(&mut self, path: &[String], ours: &Value) -> bool {
        let Some(holder) = self.entries.others.iter_mut().find(|entry| entry.at(path).is_some()) else { return false };
        holder.add(path, ours);
        self.dropped.kept.push(holder.holding(path));
        self.entries.protects = true;
        true
    }

    /// In a custom resource without a schema, our entry holds each map itself. The apply would remove such a map with
    /// the keys of others, unless one of them holds the map itself too.
    fn leave_to_others(&mut self, path: &[String], ours: &Value) {
        let is_safe = self.entries.others_at(path).any(|(_, theirs)| holds_itself(theirs));
        if is_safe || !holds_itself(ours) {
            return;
        }
        let fields = self.entries.ours.at(path).into_iter().flat_map(children);
        let fields: Map<_, _> = fields.map(|(key, child)| (key.clone(), child.clone())).collect();
        self.entries.ours.set(path, (!fields.is_empty()).then_some(Value::Object(fields)));
        self.entries.protects = true;
    }
}

/// The fields below this one that only `theirs` has.
fn without(theirs: &Value, ours: &Value) -> Option<Value> {
    let mut rest = Map::new();
    for (key, child) in children(theirs) {
        let left = ours.get(key).map_or_else(|| Some(child.clone()), |our_child| without(child, our_child));
        rest.extend(left.map(|left| (key.clone(), left)));
    }
    (!rest.is_empty()).then_some(Value::Object(rest))
}
