//! The latest known resourceVersion of each managed object, and what other managers hold in that version.
//!
//! The API server also accepts a write that changes nothing, and then returns the version that the object had before.
//! Such a write gets no line in the log. A version that is missing or outdated here can add a line, and never hides one.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    sync::Mutex,
};

use nsclass_shared::{identity::ObjectIdentity, mutex::lock};

use crate::api::seen::{OtherManagers, Seen};

#[derive(Debug, Default)]
pub(crate) struct Versions {
    /// By the namespace that owns the object, and then by a hash of its identity, which saves memory.
    by_owner: Mutex<HashMap<String, HashMap<u64, Latest>>>,
    hasher: RandomState,
}

#[derive(Clone, Copy, Debug)]
struct Latest {
    version: u64,
    /// Only a response or an event with `managedFields` can rule out that they share a field.
    others: OtherManagers,
}

impl Versions {
    pub(crate) fn latest(&self, owner: &str, object: &ObjectIdentity) -> Option<u64> {
        self.get(owner, object).map(|latest| latest.version)
    }

    pub(super) fn other_managers(&self, owner: &str, object: &ObjectIdentity) -> OtherManagers {
        self.get(owner, object).map_or(OtherManagers::MayShare, |latest| latest.others)
    }

    fn get(&self, owner: &str, object: &ObjectIdentity) -> Option<Latest> {
        let key = self.hasher.hash_one(object);
        lock(&self.by_owner).get(owner)?.get(&key).copied()
    }

    /// Notes the version in a response without `managedFields`.
    pub(crate) fn note(&self, owner: &str, object: &ObjectIdentity, version: Option<&str>) {
        self.update(owner, object, version, None);
    }

    pub(crate) fn note_seen(&self, owner: &str, object: &ObjectIdentity, seen: &Seen) {
        self.update(owner, object, seen.version(), Some(seen.other_managers()));
    }

    /// The watch can be behind the responses, so the highest version stays. After a restore of etcd, a lower version is
    /// the later one, so it can still show that an object is shared.
    fn update(&self, owner: &str, object: &ObjectIdentity, version: Option<&str>, others: Option<OtherManagers>) {
        let Some(version) = version.and_then(|version| version.parse::<u64>().ok()) else { return };
        let key = self.hasher.hash_one(object);

        let mut by_owner = lock(&self.by_owner);
        let unknown = Latest { version, others: OtherManagers::MayShare };
        let latest = by_owner.entry(owner.to_owned()).or_default().entry(key).or_insert(unknown);
        if version > latest.version {
            *latest = unknown;
        }
        if let Some(others) = others
            && (others > latest.others || version == latest.version)
        {
            latest.others = others;
        }
    }

    pub(crate) fn forget_object(&self, owner: &str, object: &ObjectIdentity) {
        let mut by_owner = lock(&self.by_owner);
        let Some(versions) = by_owner.get_mut(owner) else { return };

        versions.remove(&self.hasher.hash_one(object));
        if versions.is_empty() {
            by_owner.remove(owner);
        }
    }

    pub(super) fn forget(&self, owner: &str) {
        lock(&self.by_owner).remove(owner);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c135_a_late_event_does_not_replace_a_newer_version() {
        let versions = Versions::default();
        let object = ObjectIdentity::of_namespace("shop");
        for version in ["10", "9", "opaque"] {
            versions.note("shop", &object, Some(version));
        }
        assert_eq!(versions.latest("shop", &object), Some(10));

        versions.forget_object("shop", &object);
        assert_eq!(versions.latest("shop", &object), None);
    }

    #[test]
    fn c148_only_the_latest_version_can_show_that_an_object_is_not_shared() {
        let versions = Versions::default();
        let object = ObjectIdentity::of_namespace("shop");
        let others = |may_share| if may_share { OtherManagers::MayShare } else { OtherManagers::None };
        assert_eq!(versions.other_managers("shop", &object), others(true));

        for (version, seen, expected) in [
            ("10", None, true),
            ("9", Some(false), true),
            ("10", Some(false), false),
            ("10", None, false),
            ("3", Some(true), true),
            ("11", Some(false), false),
            ("12", None, true),
        ] {
            versions.update("shop", &object, Some(version), seen.map(others));
            assert_eq!(versions.other_managers("shop", &object), others(expected), "after {version}, {seen:?}");
        }
    }
}
