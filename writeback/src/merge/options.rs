//! The settings of a target that decide what is written.

use std::{collections::BTreeSet, time::Instant};

use nsclass_manifests::folder::Folder;
use nsclass_shared::api::{Conflicts, GitTargetSpec};

use super::{ignore::Pattern, key::Key};
use crate::change::{Prune, Streamed};

/// What a stored agreed state belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Owner {
    pub(crate) target_uid: String,
    pub(crate) namespace_uid: String,
}

/// The settings of a target.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Options {
    /// Without an owner, the agreed state is only kept in memory.
    pub(crate) owner: Option<Owner>,
    pub(crate) conflicts: Conflicts,
    pub(super) managers: Vec<String>,
    pub(super) fields: Vec<Pattern>,
    /// Whether the folder is a copy of the cluster that nothing applies. Then no document waits for an applier, and a
    /// lost folder is written again.
    pub(crate) is_mirror: bool,
}

impl Options {
    /// The options of a `GitTarget`. Its schema ensures that all paths can be parsed.
    pub(crate) fn of(spec: &GitTargetSpec, owner: Owner) -> Self {
        Self {
            owner: Some(owner),
            conflicts: spec.conflicts,
            managers: spec.ignore_managers.clone(),
            fields: spec.ignore_fields.iter().filter_map(|path| Pattern::parse(path)).collect(),
            is_mirror: false,
        }
    }

    /// The options of a target that a program sends to a worker without a `GitTarget`.
    pub(crate) fn mirror() -> Self {
        Self { conflicts: Conflicts::KeepLive, is_mirror: true, ..Self::default() }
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
    /// What the rules of the target watch, if that is known.
    pub(crate) watched: Option<&'a BTreeSet<Streamed>>,
    /// How the mark of a Secret's document ends if it is encrypted for the current recipients.
    pub(crate) recipients: &'a str,
    pub(crate) now: Instant,
}
