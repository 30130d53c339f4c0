//! Which revision an undo restores (class.md C74), and the mark with which it lifts the pace of removals (C47).

use std::fmt;

use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    api::{ClassStatus, Revision},
    names::{RESTORED_ANNOTATION, UNDO_ANNOTATION},
};
use serde::{Deserialize, Serialize};

/// What the namespaces had before the last edit. `stored` has the revisions of the class, the latest at the end, and
/// whether the rollout of each has finished. `is_stored` says whether the class as it is now is the latest of them.
pub fn revision_to_restore(stored: &[(Revision, bool)], status: &ClassStatus, is_stored: bool) -> Option<Revision> {
    let end = match &status.rollout {
        // All edits that have not reached every namespace are taken back together.
        Some(progress) => stored.iter().position(|(revision, _)| *revision == progress.previous)? + 1,
        None => stored.len().checked_sub(usize::from(is_stored))?,
    };
    stored[..end].iter().rev().find(|(_, is_finished)| *is_finished).map(|(revision, _)| *revision)
}

/// The revision that the last undo which changed this class has restored. It is a revision of the class that the undo
/// has named, which can be one that includes this class.
pub fn restored_revision(class: &DynamicObject) -> Option<Revision> {
    class.annotations().get(RESTORED_ANNOTATION)?.parse().ok()
}

/// The annotation `nsclass.io/undo`: this generation of the class takes back an edit, so what that edit has added does
/// not wait for the pace. The webhook lets only those set it who may run `nsclass allow-removals`.
///
/// Nobody has to remove it. Each later edit raises the generation, and a class that is created from a copy has another
/// UID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UndoMark {
    uid: String,
    generation: i64,
    /// The specs that are taken back. Like `to`, these are hashes of this class alone, so they hold for all classes
    /// that include it.
    from: Vec<Revision>,
    to: Revision,
}

impl UndoMark {
    /// The longest annotation that is read.
    pub const MAX_LENGTH: usize = 512;
    /// So many specs fit into it.
    const MAX_SPECS: usize = 32;

    /// The mark for the update that gives this class the spec `to`. `from` has the specs that it takes back, the latest
    /// first.
    pub fn new(class: &DynamicObject, from: impl IntoIterator<Item = Revision>, to: Revision) -> Self {
        let uid = class.uid().unwrap_or_default();
        let generation = class.metadata.generation.unwrap_or_default();
        let from = from.into_iter().filter(|spec| *spec != to).take(Self::MAX_SPECS).collect();
        Self { uid, generation, from, to }.renewed()
    }

    /// The mark of a class, if it was written for this generation of this very object.
    pub fn of(class: &DynamicObject) -> Option<Self> {
        Self::of_any_generation(class).filter(|mark| Some(mark.generation) == class.metadata.generation)
    }

    /// Whether an undo to the spec with this hash has marked the class, even if the mark no longer has an effect.
    pub fn was_set_for(class: &DynamicObject, to: Revision) -> bool {
        Self::of_any_generation(class).is_some_and(|mark| mark.to == to)
    }

    fn of_any_generation(class: &DynamicObject) -> Option<Self> {
        let text = class.annotations().get(UNDO_ANNOTATION).filter(|text| text.len() <= Self::MAX_LENGTH)?;
        let mark: Self = serde_json::from_str(text).ok()?;
        (Some(&mark.uid) == class.metadata.uid.as_ref()).then_some(mark)
    }

    /// The same mark for the next generation. A pause raises the generation, although it changes no revision.
    #[must_use]
    pub fn renewed(self) -> Self {
        Self { generation: self.generation.saturating_add(1), ..self }
    }

    /// Whether this change of the spec is the undo.
    pub(crate) fn covers(&self, from: Revision, to: Revision) -> bool {
        self.to == to && self.from.contains(&from)
    }
}

impl fmt::Display for UndoMark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serde_json::to_string(self).map_err(|_| fmt::Error)?)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn revision(number: usize) -> Revision {
        Revision::of_spec(&number.into())
    }

    #[test]
    fn c74_an_undo_restores_the_last_finished_revision_before_the_edit() {
        for (finished, previous, is_stored, expected) in [
            (&[true, true][..], None, true, Some(0)),
            (&[true, true], None, false, Some(1)),
            (&[true, false, false, true], None, true, Some(0)),
            (&[true, true, false, false], Some(1), true, Some(1)),
            (&[true, false, false], Some(1), true, Some(0)),
            (&[false, true], None, true, None),
            (&[], None, true, None),
        ] {
            let stored: Vec<_> = (0..).map(revision).zip(finished.iter().copied()).collect();
            let rollout = previous.map(|previous| json!({ "previous": revision(previous) }));
            let status = serde_json::from_value(json!({ "rollout": rollout })).unwrap();
            assert_eq!(revision_to_restore(&stored, &status, is_stored), expected.map(revision), "{finished:?}");
        }
    }

    #[test]
    fn c47_a_mark_counts_only_for_one_generation_of_one_object() {
        let class = |uid: &str, generation: i64, mark: String| -> DynamicObject {
            let metadata = json!({ "uid": uid, "generation": generation, "annotations": { UNDO_ANNOTATION: mark } });
            serde_json::from_value(json!({ "metadata": metadata })).unwrap()
        };
        let uid = &"u".repeat(36);
        let last = i64::MAX - 1;
        let mark = UndoMark::new(&class(uid, last - 1, String::new()), (1..100).map(revision), revision(0));
        assert_eq!(UndoMark::of(&class(uid, last, mark.to_string())), Some(mark.clone()));
        for (uid, generation) in [("restored", last), (uid, last - 1), (uid, last + 1)] {
            assert_eq!(UndoMark::of(&class(uid, generation, mark.to_string())), None);
        }
    }
}
