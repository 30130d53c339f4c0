//! Why a live change is not written, and what ends that.

use std::{collections::BTreeMap, fmt};

use nsclass_manifests::identity::LiveId;
use nsclass_shared::text::{few, first_few};

use super::hidden::SUBSTITUTE_KEY;

/// How many objects all sentences together name. Each sentence names at least one.
const MAX_NAMED: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Conflict {
    Fields(Vec<String>),
    /// As `Fields`, but the live values may be secret.
    FieldsNearHidden(Vec<String>),
    /// As `FieldsNearHidden`, in an object to which an apply gave other values than its document has.
    FieldsNearReplaced(Vec<String>),
    Hidden(Vec<String>),
    /// As `Hidden`, where the document never had a variable or encrypted text.
    Replaced(Vec<String>),
    /// These fields have a new `${NAME}`, and it is not known whether Flux would replace it.
    NewVariables(Vec<String>),
    /// A person has changed these fields, and they still have words that an applier has set there.
    AppliedWords(Vec<String>),
    /// These fields are gone, and nothing shows that a person has removed them.
    Removed(Vec<String>),
    Replicas,
    Encrypted,
    DocumentDeleted,
    ObjectDeleted,
    NamespaceDeleted,
    ManyDeleted,
}

impl Conflict {
    /// The paths of a change that is withheld although Git has not changed, and the reason.
    pub(super) fn withheld(&self) -> Option<(&[String], &'static str)> {
        match self {
            Self::Hidden(paths) | Self::Replaced(paths) | Self::AppliedWords(paths) => {
                Some((paths, "that place is hidden"))
            }
            Self::NewVariables(paths) => Some((paths, "it has a new ${…}, which Flux may replace")),
            Self::Removed(paths) => Some((paths, "nothing shows who has removed it")),
            _ => None,
        }
    }

    /// Whether the live object is gone or terminating.
    pub(super) fn is_deletion(&self) -> bool {
        matches!(self, Self::ObjectDeleted | Self::NamespaceDeleted | Self::ManyDeleted)
    }
}

/// One sentence for each different conflict, which begins with its objects.
pub(super) fn sentences<'a>(conflicts: impl Iterator<Item = (&'a LiveId, &'a Conflict)>) -> Vec<String> {
    let mut objects: BTreeMap<&Conflict, Vec<&LiveId>> = BTreeMap::new();
    for (id, conflict) in conflicts {
        objects.entry(conflict).or_default().push(id);
    }

    let share = MAX_NAMED.div_ceil(objects.len().max(1));
    objects.into_iter().map(|(conflict, ids)| format!("{}: {conflict}", few(ids, share, ", "))).collect()
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const GONE: &str = "apply the folder, or delete the document unless other overlays need it";
        const BY_HAND: &str = "change the document by hand, without any value that must stay out of Git";
        let few = |paths: &[String]| format!("{:.600}", first_few(paths, ", "));
        match self {
            Self::Fields(paths) => write!(
                f,
                "Git and the live object disagree on {}; apply the folder, undo the live change, or commit the live value",
                few(paths)
            ),
            Self::FieldsNearHidden(paths) => {
                write!(f, "Git and the live object disagree on {}; apply the folder, undo the live change, or {BY_HAND}", few(paths))
            }
            Self::Hidden(paths) => write!(
                f,
                "{} had a variable, encrypted text or a value that only the applier knows, or has such a value, so no change of this object is written; undo the live change, or {BY_HAND}",
                few(paths)
            ),
            Self::Replaced(paths) => write!(
                f,
                "{} differed from the folder when it was applied. Admission may replace it, as for a mirror or a digest, it may have a value that only the applier knows, or one that was applied and then reverted in Git. So no change of this object but spec.replicas is written; undo the live change, or {BY_HAND}",
                few(paths)
            ),
            Self::FieldsNearReplaced(paths) => write!(
                f,
                "Git and the live object disagree on {}. A value of this object differed from the folder when it was applied. Admission may replace it, as for a mirror or a digest, or it was applied and then reverted in Git. Only spec.replicas is written until the folder is applied again. To keep the live change, first {BY_HAND}",
                few(paths)
            ),
            Self::NewVariables(paths) => write!(
                f,
                "{} has a new ${{…}}, which Flux may replace, so no change of this object but spec.replicas is written; set spec.substituted of the GitTarget if its Kustomization has postBuild, or else annotate the object with {SUBSTITUTE_KEY}=disabled",
                few(paths)
            ),
            Self::AppliedWords(paths) => write!(
                f,
                "{} still has a part of a value that no person has named and that Git lacks, so this field is not written; apply the folder, replace the whole value, or {BY_HAND}",
                few(paths)
            ),
            Self::Removed(paths) => write!(
                f,
                "{} was removed, and Kubernetes does not record who did it; remove the field in Git too, or apply the folder",
                few(paths)
            ),
            Self::Replicas => f.write_str(
                "nothing shows who has changed spec.replicas; scale back, commit the live value, or list it in ignoreFields",
            ),
            Self::Encrypted => f.write_str("both the encrypted document and the live object have changed; apply the folder"),
            Self::DocumentDeleted => f.write_str(
                "its document was deleted, but the live object has changed; delete the object, or restore the document",
            ),
            Self::ObjectDeleted => write!(f, "the live object was deleted, but its document may still be needed; {GONE}"),
            Self::NamespaceDeleted => write!(f, "the live object is gone or terminating, and its namespace was deleted; {GONE}"),
            Self::ManyDeleted => write!(f, "the live object is one of several that were deleted, which can be an accident; {GONE}"),
        }
    }
}
