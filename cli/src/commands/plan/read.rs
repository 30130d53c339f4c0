//! Makes the input of a plan: from a `cluster`, or from the `base` of a pull request.

mod adoption;
pub(super) mod base;
pub(super) mod cluster;
pub(super) mod files;
mod keys;
pub(super) mod listed;
pub(super) mod manifests;
mod plain;
pub(super) mod rest;
pub(super) mod sides;

use std::path::{Path, PathBuf};

use crate::{input::Recursion, preview::reader::Operator};

/// A note of nearly every plan from files. Markdown leaves it out, because it would teach reviewers to skip notes.
pub(crate) const DEFAULT_SETTINGS: &str = "the operator's default settings are assumed; for yours, pass --config";

/// What the user wants to have planned.
pub(crate) struct Request<'a> {
    pub(crate) files: &'a [PathBuf],
    pub(crate) base: &'a [PathBuf],
    pub(crate) recursion: Recursion,
    pub(crate) api_resources: Option<&'a Path>,
    pub(crate) prune: bool,
    pub(crate) delete: &'a [String],
    /// A namespace and its new class.
    pub(crate) labelled: Option<(String, String)>,
    pub(crate) adopt: bool,
    pub(crate) operator: &'a Operator,
}

impl Request<'_> {
    /// One namespace is enough if no class changes.
    pub(crate) fn only_namespace(&self) -> Option<&str> {
        let (namespace, _) = self.labelled.as_ref()?;
        (self.files.is_empty() && self.delete.is_empty()).then_some(namespace)
    }
}
