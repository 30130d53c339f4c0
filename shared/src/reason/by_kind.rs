//! Remedies that fit only some kinds (class.md C37). None of them deletes an object of a kind that holds data.

use super::Reason;
use crate::identity::{GroupKind, is_built_in, rank::Rank};

/// Some kinds, and their name in the manual.
#[derive(Clone, Copy)]
struct KindFamily(&'static str, fn(&GroupKind) -> bool);

const VOLUME_CLAIMS: KindFamily = KindFamily("a volume claim", |kind| kind.is("", "PersistentVolumeClaim"));
const JOBS: KindFamily = KindFamily("a Job", |kind| kind.is("batch", "Job"));
const STATEFUL_SETS: KindFamily = KindFamily("a StatefulSet", GroupKind::is_stateful_set);
const SCALED: KindFamily =
    KindFamily("a Deployment or StatefulSet", |kind| kind.is("apps", "Deployment") || kind.is_stateful_set());
const BUILT_IN: KindFamily = KindFamily("another built-in kind", |kind| is_built_in(&kind.group));
const CUSTOM: KindFamily = KindFamily("a custom kind", |kind| !is_built_in(&kind.group));
const RANKED: KindFamily = KindFamily("a guardrail or grant", |kind| Rank::of(&kind.group, &kind.kind) != Rank::Plain);
const ROLE_BINDINGS: KindFamily = KindFamily("a role binding", GroupKind::is_role_binding);
const CREATED: KindFamily = KindFamily("another object that the class creates", |kind| !kind.is("", "Namespace"));
const WITHOUT_DATA: KindFamily = KindFamily("a kind that holds no data", |kind| !kind.holds_or_owns_data());

const GROWN: &str = "if the volume has grown, set at least its size in the class; otherwise correct the item, or add the claim to the \
                     namespace's annotation nsclass.io/except";

/// The words by which a failure says that the API server finds a repair invalid (class.md C149).
pub const REFUSED_REPAIR: &str = "the API server refuses the repair";
/// Its remedy is the same for all kinds, so no kind selects it.
const REFUSED_REPAIRS: KindFamily = KindFamily("a repair that the API server refuses", |_| false);
/// The remedy for a change whose repair the API server refuses.
pub const UNDO_IN_THE_OBJECT: &str = "undo that change in this one object; until then it gets no repair and no edit";

/// The words by which a failure says that an edit would overwrite a team's value (class.md C34).
pub const FILLED_FIRST: &str = "the class begins to set a field that has another value already:";
const FIELDS_FILLED_FIRST: KindFamily = KindFamily("a field that a team has set first", |_| false);
/// The remedy for a field that a team has set before the class.
pub const REMOVE_THE_FIELD: &str = "in the object, remove that field or give it the value of the item. You can also remove it from the item, or set \
     adoption: Adopt on the class, which overwrites its value";

/// The first row that fits counts.
const REMEDIES: [(Reason, KindFamily, &str); 24] = [
    (Reason::ApplyConflict, FIELDS_FILLED_FIRST, REMOVE_THE_FIELD),
    (Reason::Drifted, REFUSED_REPAIRS, UNDO_IN_THE_OBJECT),
    (Reason::ImmutableField, VOLUME_CLAIMS, GROWN),
    (Reason::InvalidManifest, VOLUME_CLAIMS, GROWN),
    (Reason::Drifted, VOLUME_CLAIMS, GROWN),
    (Reason::ApplyConflict, VOLUME_CLAIMS, GROWN),
    (
        Reason::Drifted,
        JOBS,
        "remove ttlSecondsAfterFinished from the item, stop the other client, or annotate the item with nsclass.io/drift: Ignore",
    ),
    (
        Reason::Drifted,
        SCALED,
        "if an autoscaler changes replicas, remove that field from the item, but a workload without an autoscaler then \
         falls to one replica; otherwise stop the other client, undo its change, or annotate the item with nsclass.io/drift: Ignore",
    ),
    (Reason::Drifted, RANKED, "stop the other client, or undo its change"),
    (
        Reason::Drifted,
        CREATED,
        "stop the other client, undo its change, or annotate the item with nsclass.io/drift: Ignore",
    ),
    (
        Reason::ApplyConflict,
        SCALED,
        "if an autoscaler owns replicas, remove that field from the item, but a workload without an autoscaler then falls \
         to one replica; otherwise remove the field from the other manager's configuration. Under drift: Report, you \
         can annotate the item with nsclass.io/drift: Repair or Ignore",
    ),
    (
        Reason::ApplyConflict,
        RANKED,
        "remove the field from the other manager's configuration, or give it the value of the class. If the class has \
         drift: Report, you can set drift: Repair to take the field over",
    ),
    (
        Reason::ApplyConflict,
        CREATED,
        "remove the field from the other manager's configuration, or give it the value of the class. Under drift: Report, \
         you can annotate the item with nsclass.io/drift: Repair to take the field over",
    ),
    (
        Reason::InvalidManifest,
        CUSTOM,
        "correct the item, or upgrade the CRD of its kind; if the cause is a field that only the existing object has, \
         change that field in this one object",
    ),
    (
        Reason::InvalidManifest,
        BUILT_IN,
        "correct the item, or the keys that it reads; if the cause is a field that only the existing object has, change \
         that field in this one object",
    ),
    (
        Reason::ImmutableField,
        STATEFUL_SETS,
        "if persistentVolumeClaimRetentionPolicy says Delete, take the edit back, and first set both of its fields to \
         Retain, in an edit of its own. Remove the ownerReferences of claims that the StatefulSet still owns. Then annotate \
         the item with nsclass.io/immutable: Recreate, which also deletes what it owns, such as its pods. If the selector stays, kubectl delete \
         --cascade=orphan works too, and keeps the pods. Existing claims keep their size",
    ),
    (Reason::ImmutableField, ROLE_BINDINGS, "delete the role binding, so that the operator creates it again"),
    (
        Reason::ImmutableField,
        CUSTOM,
        "give the item the value that the object has. Or delete the object, or annotate the item with \
         nsclass.io/immutable: Recreate; either way, what the object owns or stands for, such as a database, can be deleted too",
    ),
    (
        Reason::ImmutableField,
        WITHOUT_DATA,
        "delete the object, or annotate the item with nsclass.io/immutable: Recreate to let the operator recreate it; \
         either way, the values of teams are lost, and what the object owns is deleted too",
    ),
    (
        Reason::NotOwned,
        CUSTOM,
        "rename the item, or let the class take the object over: with adoption: IfEqual if it is as the item says, or with \
         adoption: Adopt, which overwrites it. You can also delete the existing object, but that can delete what it stands \
         for, such as a database",
    ),
    (
        Reason::NotOwned,
        WITHOUT_DATA,
        "rename the item, delete the existing object, or let the class take it over: with adoption: IfEqual if it is as the \
         item says, or with adoption: Adopt, which overwrites it",
    ),
    (
        Reason::Unrecorded,
        WITHOUT_DATA,
        "delete the object, add it to the class, or keep it by removing its labels and annotations under nsclass.io/",
    ),
    (Reason::QuotaExceeded, WITHOUT_DATA, "raise the quota, or delete objects that use it"),
    (
        Reason::DeleteBlocked,
        WITHOUT_DATA,
        "wait for the controllers behind these finalizers, or remove the finalizers if those controllers no longer exist",
    ),
];

impl Reason {
    /// What to do about it, for an object of this kind.
    pub fn remedy_for(self, kind: &GroupKind) -> &'static str {
        REMEDIES
            .iter()
            .find(|(reason, KindFamily(_, fits), _)| *reason == self && fits(kind))
            .map_or(self.remedy(), |row| row.2)
    }

    /// Its remedies for some kinds, each after the name of these kinds.
    pub fn remedies_by_kind(self) -> impl Iterator<Item = (&'static str, &'static str)> {
        REMEDIES.iter().filter(move |row| row.0 == self).map(|(_, KindFamily(name, _), remedy)| (*name, *remedy))
    }

    /// The remedy that a message with this reason has, for a place that shows it apart from the cause.
    pub fn remedy_in(self, message: &str) -> &'static str {
        let mut remedies = self.remedies_by_kind().map(|(_, remedy)| remedy);
        remedies.find(|remedy| crate::text::before_remedy(message, remedy) != message).unwrap_or(self.remedy())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::with_remedy;

    fn kind(group: &str, kind: &str) -> GroupKind {
        GroupKind { group: group.to_owned(), kind: kind.to_owned() }
    }

    #[test]
    fn c37_no_remedy_deletes_data_or_upgrades_the_crd_of_a_built_in_kind() {
        let claim = kind("", "PersistentVolumeClaim");
        let service = kind("", "Service");
        let widget = kind("example.com", "Widget");
        for reason in Reason::ALL {
            for remedy in [reason.remedy(), reason.remedy_for(&claim), reason.remedy_for(&kind("", "Namespace"))] {
                let is_unsafe =
                    ["delete ", "Recreate", "remove the finalizers"].iter().any(|words| remedy.contains(words));
                assert!(!is_unsafe, "{reason}: {remedy}");
            }
            assert!(![reason.remedy(), reason.remedy_for(&service)].concat().contains("upgrade the CRD"), "{reason}");
            for remedy in [&claim, &service, &widget].map(|kind| reason.remedy_for(kind)) {
                assert_eq!(reason.remedy_in(&with_remedy("it fails", remedy)), remedy);
            }
        }
        assert!(Reason::ImmutableField.remedy_for(&claim).contains("set at least its size in the class"));
        assert!(Reason::ImmutableField.remedy_for(&service).contains("immutable: Recreate"));
        assert!(Reason::InvalidManifest.remedy_for(&widget).contains("upgrade the CRD"));
    }

    #[test]
    fn c37_a_remedy_deletes_a_stateful_set_only_after_retain_and_says_what_recreate_deletes() {
        for reason in Reason::ALL {
            let before_retain = reason.remedy_for(&kind("apps", "StatefulSet")).split("Retain").next().unwrap();
            assert!(!before_retain.contains("delete ") && !before_retain.contains("Recreate"), "{before_retain}");
            for (_, remedy) in reason.remedies_by_kind() {
                assert!(!remedy.contains("Recreate") || remedy.contains(" owns"), "{remedy}");
            }
        }
    }

    #[test]
    fn c37_a_conflict_offers_repair_only_where_that_can_help() {
        // A conflict on the namespace or on its account `default` gets the general remedy.
        assert!(!Reason::ApplyConflict.remedy().contains("drift: Repair"));
        assert!(Reason::ApplyConflict.remedy_for(&kind("", "ConfigMap")).contains("Under drift: Report"));
    }

    #[test]
    fn c151_remedies_advise_an_annotation_only_where_an_item_can_have_it() {
        let job = kind("batch", "Job");
        assert!(Reason::ImmutableField.remedy_for(&job).contains("nsclass.io/immutable: Recreate"));
        assert!(Reason::Drifted.remedy_for(&job).contains("nsclass.io/drift: Ignore"));
        assert!(Reason::ImmutableField.remedy_for(&kind("example.com", "Widget")).contains("such as a database"));

        let role_binding = kind("rbac.authorization.k8s.io", "RoleBinding");
        for reason in Reason::ALL {
            assert!(!reason.remedy_for(&kind("", "ResourceQuota")).contains("nsclass.io/drift"), "{reason}");
            for kind in [&role_binding, &kind("", "PersistentVolume")] {
                assert!(!reason.remedy_for(kind).contains("nsclass.io/immutable"), "{reason}");
            }
        }
    }
}
