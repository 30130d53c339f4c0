//! The state of an object that a watch reported, and whether it differs from the inventory entry.

use kube::{Resource, ResourceExt};
use nsclass_shared::{api::InventoryEntry, identity::rank::Rank, names};

use crate::api::seen::Seen;

/// The state of an object that a watch reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ObjectState {
    /// The object exists with this metadata.
    There(Metadata),
    /// The object with this UID was deleted, or lost the label that the watch selects.
    Gone(String),
    /// The object was in the inventory when a list ended, but not in the list.
    Missing,
}

/// The parts of an object's metadata that show whether others changed it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    pub(super) uid: String,
    /// The hash of the rendered manifest, from the object's annotation.
    pub(super) rendered: Option<String>,
    /// The hash of our managedFields entry.
    pub(super) fields: Option<String>,
    /// It is a copy, or its annotation says that others may not add fields.
    pub(super) is_exact: bool,
    /// Other managers own fields beside ours.
    pub(super) is_extended: bool,
    /// A change of its content need not show in the metadata, so each version is compared.
    pub(super) can_change_unseen: bool,
    /// Changes with each change of the object's content.
    pub(super) revision: String,
}

impl ObjectState {
    /// The state of an existing object.
    pub(crate) fn of(seen: &Seen) -> Self {
        let live = &seen.live;
        let annotation = |key: &str| live.annotations.get(key).cloned();
        let is_copy = live.annotations.contains_key(names::SOURCE_VERSION_ANNOTATION);
        Self::There(Metadata {
            uid: live.uid.clone(),
            rendered: annotation(names::RENDERED_ANNOTATION),
            fields: live.fields.clone(),
            is_exact: annotation(names::EXACT_ANNOTATION).map_or(is_copy, |exact| exact == "true"),
            is_extended: !live.beside().is_empty(),
            can_change_unseen: live.can_change_unseen(),
            // Prefer the generation, because a status update does not change it. Some kinds have none.
            revision: seen
                .meta()
                .generation
                .map_or_else(|| seen.resource_version(), |generation| Some(generation.to_string()))
                .unwrap_or_default(),
        })
    }

    /// The same state without its revision.
    pub(super) fn in_any_revision(mut self) -> Self {
        if let Self::There(metadata) = &mut self {
            metadata.revision.clear();
        }
        self
    }

    /// Whether the state differs from the inventory entry, so that a reconcile must check the object. A client can
    /// forge the metadata to hide a change, but only after the change, which is reported as well.
    pub(super) fn differs_from(&self, entry: &InventoryEntry) -> bool {
        // A create or delete is in progress. The reconcile that does it checks the result.
        if !entry.is_applied() {
            // The exception is a deleted grant, such as a role binding. The condition `AccessRemains` tells users to
            // delete a grant that could not be updated, so a reconcile must then clear that condition.
            let is_grant = Rank::of(&entry.group, &entry.kind) == Rank::Grant;
            return is_grant && matches!(self, Self::Gone(uid) if *uid == entry.uid);
        }
        match self {
            Self::Missing => true,
            // The deletion of an earlier object with this name does not matter.
            Self::Gone(uid) => *uid == entry.uid,
            Self::There(metadata) => {
                // If a client removes the annotation, the hash of our fields differs.
                let is_exact = metadata.is_exact || Rank::of(&entry.group, &entry.kind).is_exact();
                metadata.uid != entry.uid
                    || metadata.rendered.as_deref() != entry.rendered_hash()
                    || metadata.fields.as_deref() != entry.fields_hash()
                    || (metadata.is_extended && is_exact)
                    || metadata.can_change_unseen
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c50_the_deletion_of_a_grant_counts_also_if_its_last_update_has_failed() {
        for (group, kind, counts) in [("rbac.authorization.k8s.io", "RoleBinding", true), ("", "ConfigMap", false)] {
            let object = nsclass_shared::identity::ObjectIdentity {
                group: group.into(),
                kind: kind.into(),
                namespace: None,
                name: "a".into(),
            };
            let mut entry = InventoryEntry::reserved(&object, "v1");
            entry.uid = "u".into();
            assert_eq!(["u", "earlier"].map(|uid| ObjectState::Gone(uid.into()).differs_from(&entry)), [counts, false]);
        }
    }

    fn entry(kind: &str) -> InventoryEntry {
        let group = if kind == "NetworkPolicy" { "networking.k8s.io" } else { "" };
        let mut entry =
            InventoryEntry { group: group.into(), kind: kind.into(), name: "x".into(), ..InventoryEntry::default() };
        entry.uid = "u".into();
        entry.applied = "rendered-fields".into();
        entry
    }

    fn metadata() -> Metadata {
        let rendered = Some("rendered".into());
        let fields = Some("fields".into());
        Metadata { uid: "u".into(), rendered, fields, ..Metadata::default() }
    }

    fn differs(metadata: Metadata, kind: &str) -> bool {
        ObjectState::There(metadata).differs_from(&entry(kind))
    }

    #[test]
    fn c31_an_object_as_we_applied_it_is_not_drift_whatever_its_revision() {
        assert!(!differs(metadata(), "NetworkPolicy"));
        assert!(!differs(Metadata { revision: "7".into(), ..metadata() }, "NetworkPolicy"));
    }

    #[test]
    fn c34_lost_fields_lost_annotations_another_uid_and_additions_to_exact_objects_are_drift() {
        assert!(differs(Metadata { fields: Some("fewer".into()), ..metadata() }, "ConfigMap"));
        assert!(differs(Metadata { fields: None, ..metadata() }, "ConfigMap"));
        assert!(differs(Metadata { rendered: None, ..metadata() }, "ConfigMap"));
        assert!(differs(Metadata { uid: "v".into(), ..metadata() }, "ConfigMap"));
        let more = Metadata { is_extended: true, ..metadata() };
        assert!(differs(more.clone(), "NetworkPolicy") && !differs(more.clone(), "ConfigMap"));
        assert!(differs(Metadata { is_exact: true, ..more }, "ConfigMap"));
    }

    #[test]
    fn c34_only_the_deletion_of_the_recorded_object_is_drift() {
        assert!(ObjectState::Gone("u".into()).differs_from(&entry("ConfigMap")));
        assert!(!ObjectState::Gone("former".into()).differs_from(&entry("ConfigMap")));
        let on_its_way = InventoryEntry { uid: String::new(), ..entry("ConfigMap") };
        assert!(!ObjectState::Missing.differs_from(&on_its_way));
    }
}
