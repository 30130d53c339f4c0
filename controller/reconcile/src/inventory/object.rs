//! The record of one object. This file reads and writes its stored form, the [`InventoryEntry`].

use nsclass_shared::{
    api::{InventoryEntry, LostElement, Revision, Unknown},
    identity::{ObjectIdentity, rank::Rank},
};

use super::{fate::Fate, lifecycle::Lifecycle};
use crate::object::ObjectRef;

/// An object of the inventory.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(crate) struct ObjectRecord {
    pub(crate) identity: ObjectIdentity,
    /// The API version of the last apply.
    pub(crate) version: String,
    pub(crate) state: State,
    pub(crate) lifecycle: Lifecycle,
    /// It was there before its class, or may have been. Stored as `found`.
    pub(crate) was_found: bool,
    /// In a canary: the revision with which it has left out an edited value.
    pub(crate) left_out: Option<Revision>,
    /// It is a grant or copy that goes whatever else is wrong. Stored as `revoked`.
    pub(crate) is_withdrawn: bool,
    /// It is in another namespace than that of the binding.
    pub(crate) is_elsewhere: bool,
    /// It is a role binding that was replaced for another role, and that role has not been seen yet.
    pub(crate) awaits_role: bool,
    /// What has left the keys of its lists, until the live object is seen without it.
    pub(crate) lost: Vec<LostElement>,
    pub(crate) unknown: Unknown,
}

/// What is known of the live object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// This pass adds it to the inventory, so no earlier one can have created it. It is stored as `Reserved`.
    New,
    /// An earlier pass may have created it, and stopped before it recorded that.
    Reserved,
    /// It existed in an earlier namespace with this name, so a backup may have brought it back.
    MayBeRestored,
    /// It was ours and disappeared. A pass may have created it again.
    Recreating(Hashes),
    /// It existed with this UID, and may have been changed or deleted since. It must be read.
    Unverified { uid: String },
    /// It was applied. While the hashes are right, it needs no request.
    Applied { uid: String, hashes: Hashes },
}

/// What was applied last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hashes {
    /// Of the rendered manifest.
    pub(crate) manifest: String,
    /// Of our entry in `managedFields` afterwards.
    pub(crate) fields: String,
}

impl State {
    fn read(entry: &InventoryEntry) -> Self {
        let uid = (!entry.uid.is_empty()).then(|| entry.uid.clone());
        let hashes = entry.applied.split_once('-');
        match (uid, hashes.map(|(manifest, fields)| Hashes { manifest: manifest.into(), fields: fields.into() })) {
            (Some(uid), Some(hashes)) => Self::Applied { uid, hashes },
            (Some(uid), None) => Self::Unverified { uid },
            (None, Some(hashes)) => Self::Recreating(hashes),
            (None, None) if entry.renewed => Self::MayBeRestored,
            (None, None) => Self::Reserved,
        }
    }

    pub(crate) fn uid(&self) -> Option<&str> {
        if let Self::Unverified { uid } | Self::Applied { uid, .. } = self { Some(uid) } else { None }
    }

    pub(crate) fn hashes(&self) -> Option<&Hashes> {
        if let Self::Recreating(hashes) | Self::Applied { hashes, .. } = self { Some(hashes) } else { None }
    }

    /// Whether the object is known to have existed, here or in a backup.
    pub(crate) fn was_created(&self) -> bool {
        self.uid().is_some() || *self == Self::MayBeRestored
    }

    /// Makes the next pass read the object before it relies on it.
    pub(crate) fn doubt(&mut self) {
        match self {
            Self::Applied { uid, .. } => *self = Self::Unverified { uid: std::mem::take(uid) },
            Self::Recreating(_) => *self = Self::Reserved,
            Self::New | Self::Reserved | Self::MayBeRestored | Self::Unverified { .. } => {}
        }
    }

    /// Forgets the UID of an object that is about to be created again. Returns whether there was one.
    pub(crate) fn forget_uid(&mut self) -> bool {
        let had_uid = self.uid().is_some();
        if had_uid {
            *self = self.hashes().cloned().map_or(Self::Reserved, Self::Recreating);
        }
        had_uid
    }
}

impl ObjectRecord {
    /// The record of an object that is about to be created.
    pub(crate) fn new(object: &ObjectRef, home: &str) -> Self {
        Self {
            state: State::New,
            ..Self::read(&InventoryEntry::reserved(&object.identity, &object.version).for_namespace(home))
        }
    }

    pub(crate) fn read(entry: &InventoryEntry) -> Self {
        Self {
            identity: entry.identity(),
            version: entry.version.clone(),
            state: State::read(entry),
            lifecycle: Lifecycle::read(entry.on_delete, &entry.from, entry.going, &entry.class),
            was_found: entry.found,
            left_out: entry.left_out,
            is_withdrawn: entry.revoked,
            is_elsewhere: entry.elsewhere,
            awaits_role: entry.awaits_role,
            lost: entry.lost.clone(),
            unknown: entry.unknown.clone(),
        }
    }

    pub(crate) fn write(&self) -> InventoryEntry {
        let (on_delete, from, going, class) = self.lifecycle.write();
        let applied = self.state.hashes().map(|Hashes { manifest, fields }| format!("{manifest}-{fields}"));
        InventoryEntry {
            uid: self.state.uid().unwrap_or_default().to_owned(),
            applied: applied.unwrap_or_default(),
            renewed: self.state == State::MayBeRestored,
            on_delete,
            from,
            going,
            class,
            found: self.was_found,
            left_out: self.left_out,
            revoked: self.is_withdrawn,
            elsewhere: self.is_elsewhere,
            awaits_role: self.awaits_role,
            lost: self.lost.clone(),
            unknown: self.unknown.clone(),
            ..InventoryEntry::reserved(&self.identity, &self.version)
        }
    }

    /// Whether `entry` is for this object, has its `onDelete`, and claims nothing that this record has given up.
    pub(crate) fn is_stored_as(&self, entry: &InventoryEntry) -> bool {
        entry.is(&self.identity)
            && entry.on_delete == self.lifecycle.retention.rule()
            && (entry.applied.is_empty() || self.state.hashes().is_some())
            && (entry.uid.is_empty() || self.state.uid().is_some())
            && (!self.awaits_role || entry.awaits_role)
            && (!self.was_found || entry.found)
    }

    /// Whether it would outlast its namespace, so that the operator must delete it.
    pub(crate) fn is_outside(&self) -> bool {
        self.is_elsewhere || self.identity.namespace.is_none()
    }

    pub(crate) fn reference(&self) -> ObjectRef {
        ObjectRef { identity: self.identity.clone(), version: self.version.clone() }
    }

    pub(crate) fn rank(&self) -> Rank {
        Rank::of(&self.identity.group, &self.identity.kind)
    }

    /// Whether it is a grant that was created, and that this pass deletes.
    pub(crate) fn is_grant_to_delete(&self) -> bool {
        let is_deleted = matches!(self.lifecycle.fate(), Fate::DeleteNow | Fate::DeleteInTurn);
        is_deleted && self.rank() == Rank::Grant && self.state.was_created()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn entry(fields: &Value) -> InventoryEntry {
        let mut entry = fields.clone();
        for (key, value) in [("version", "v1"), ("kind", "ConfigMap"), ("namespace", "pay"), ("name", "a")] {
            entry[key] = value.into();
        }
        serde_json::from_value(entry).unwrap()
    }

    #[test]
    fn each_stored_form_has_its_state_and_is_written_back_unchanged() {
        let uid = || "u".to_owned();
        let hashes = || Hashes { manifest: "m".into(), fields: "f".into() };
        let states = [
            (json!({}), State::Reserved),
            (json!({ "renewed": true }), State::MayBeRestored),
            (json!({ "applied": "m-f" }), State::Recreating(hashes())),
            (json!({ "uid": "u" }), State::Unverified { uid: uid() }),
            (json!({ "uid": "u", "applied": "m-f" }), State::Applied { uid: uid(), hashes: hashes() }),
        ];
        let others = json!({
            "onDelete": "Orphan", "from": "base", "going": true, "class": "team", "revoked": true, "later": 1,
            "elsewhere": true, "awaitsRole": true, "found": true,
        });
        let others = others.as_object().unwrap();
        for (fields, state) in states {
            for chosen in 0..1 << others.len() {
                let mut fields = fields.clone();
                for (_, (key, value)) in others.iter().enumerate().filter(|(at, _)| chosen >> at & 1 == 1) {
                    fields[key] = value.clone();
                }
                let record = ObjectRecord::read(&entry(&fields));
                assert_eq!((&record.state, record.write()), (&state, entry(&fields)));
            }
        }
    }
}
