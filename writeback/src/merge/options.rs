//! The settings of a target that decide what is written.

use std::{collections::BTreeSet, sync::Arc, time::Instant};

use nsclass_manifests::folder::Folder;
use nsclass_shared::api::{Add, Conflicts, GitTargetSpec};

use super::{ignore::Pattern, key::Key, managers::Managers, present::Present};
use crate::change::{Basis, Prune, Streamed, batch::Author};

/// What a stored agreed state belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Owner {
    pub(crate) target_uid: String,
    pub(crate) namespace_uid: String,
    /// `NAMESPACE/NAME`.
    pub(crate) name: String,
}

/// The settings of a target.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Options {
    /// Without an owner, the agreed state is only kept in memory.
    pub(crate) owner: Option<Owner>,
    /// Which objects get a new document.
    pub add: Add,
    pub(crate) conflicts: Conflicts,
    pub(super) managers: Managers,
    pub(super) fields: Vec<Pattern>,
    /// Whether the target says that its variables are replaced.
    pub(super) is_substituted: bool,
}

impl Options {
    /// The options of a `GitTarget`. Its schema ensures that all paths can be parsed.
    pub(crate) fn of(spec: &GitTargetSpec, owner: Owner) -> Self {
        Self {
            owner: Some(owner),
            add: spec.add,
            conflicts: spec.conflicts,
            managers: Managers { people: spec.person_managers.clone(), ignored: spec.ignore_managers.clone() },
            fields: spec.ignore_fields.iter().filter_map(|path| Pattern::parse(path)).collect(),
            is_substituted: spec.substituted,
        }
    }

    pub(super) fn keeps_live(&self) -> bool {
        self.conflicts == Conflicts::KeepLive
    }
}

/// Everything that a decision depends on, besides the batch and the agreed state.
pub(crate) struct Inputs<'a> {
    pub(crate) folder: &'a Folder,
    pub(crate) options: &'a Options,
    pub(crate) key: &'a Key,
    pub(crate) prune: Prune,
    /// Who made the changes of the batch.
    pub(crate) author: &'a Author,
    pub(crate) present: &'a Present,
    /// Where and how the batch was listed, if it is a list.
    pub(crate) basis: Option<&'a Arc<Basis>>,
    /// What the rules of the target watch, if that is known.
    pub(crate) watched: Option<&'a BTreeSet<Streamed>>,
    /// How the mark of a Secret's document ends if it is encrypted for the current recipients.
    pub(crate) recipients: &'a str,
    pub(crate) now: Instant,
}

impl Inputs<'_> {
    /// Whether the audit log names who made the changes of the batch.
    pub(super) fn has_author(&self) -> bool {
        matches!(self.author, Author::User(_))
    }
}
