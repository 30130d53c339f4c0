//! Turns changed live objects into changed files (folders.md F30-F39), and verifies these before they are written.

mod check;
mod delete;
mod draft;
mod new_file;
mod overlay;
mod put;
mod refusal;
mod same;
mod sealed;
mod users;
mod variables;
mod wanted;

use std::{
    collections::{BTreeMap, HashSet},
    fmt,
    sync::Arc,
};

use serde_json::Value;

use crate::{
    folder::{Folder, Options},
    identity::LiveId,
    kinds::Kinds,
    path::FolderPath,
    verdict::Finding,
};

use draft::{Draft, Inputs};
pub use overlay::overrides::Override;
pub use refusal::Refusal;
pub use sealed::{STAMP, stamp};

/// A target's settings for written files (F35).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Policy {
    /// How new objects are written.
    pub new_files: NewFiles,
    /// How the namespace of existing documents is handled.
    pub existing: Existing,
    /// Whether an overlay may get new patches (F74).
    pub new_patches: bool,
}

/// How new objects are written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum NewFiles {
    /// With their namespace, in a file that is added to no kustomization. An overlay refuses this.
    #[default]
    Explicit,
    /// In a file that a kustomization lists, and without the namespace if their context supplies it.
    Contextual,
}

/// How the namespace of existing documents is handled.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Existing {
    /// It stays where it is set now.
    #[default]
    Preserve,
    /// It is written into the document with the next update.
    Explicit,
}

/// A change to a live object.
#[derive(Debug, Clone, PartialEq)]
pub enum Change {
    /// It was created or updated.
    Put(Value),
    /// It was deleted.
    Delete(LiveId),
}

/// The bytes of one file before and after.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileChange {
    /// Its content when the folder was scanned, or `None` for a new file.
    pub before: Option<Arc<[u8]>>,
    /// Its new content, or `None` if it is deleted.
    pub after: Option<Arc<[u8]>>,
}

/// The files to write. Write either all of them or none.
#[derive(Debug, Default)]
pub struct Plan {
    /// The files whose content changes.
    pub files: BTreeMap<FolderPath, FileChange>,
    /// Changes that cannot be written, with their index among the changes.
    pub refused: Vec<(usize, Refusal)>,
    /// Fields that were not updated although the live value differs (F42), with the index of the change.
    pub kept: Vec<(usize, Refusal)>,
    /// Notes for the user, such as a new file that no kustomization deploys.
    pub notes: Vec<Finding>,
    /// The values of a base that a patch overrides for the first time (F74).
    pub overrides: Vec<Override>,
    /// The folder after the change, or `None` if no file changes.
    pub folder: Option<Folder>,
}

impl Plan {
    /// Whether there is nothing to write.
    pub fn is_empty(&self) -> bool {
        self.files.is_empty()
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (path, change) in &self.files {
            let verb = match (&change.before, &change.after) {
                (None, _) => "create",
                (_, None) => "remove",
                _ => "change",
            };
            writeln!(f, "{verb} {path}")?;
        }
        Ok(())
    }
}

/// Plans the file changes for these live changes. Changes that cannot be written are listed in [`Plan::refused`], and
/// the others are planned without them.
///
/// The caller knows that nothing replaces a `${NAME}` in the documents of the `literal` objects. Such a text can then
/// be changed, except in an overlay.
///
/// # Errors
/// If nothing can be written: the folder is not valid, or the new files would not render to the live objects (F33).
#[allow(clippy::implicit_hasher, reason = "all callers have the default one")]
pub fn plan(
    folder: &Folder,
    kinds: &dyn Kinds,
    options: &Options,
    policy: Policy,
    changes: &[Change],
    literal: &HashSet<LiveId>,
) -> Result<Plan, Refusal> {
    if !folder.verdict().is_valid() {
        return Err(Refusal::NotValid(folder.verdict().message()));
    }

    let inputs = Inputs { folder, kinds, options, policy, literal };
    let is_last = is_last_of_its_object(&inputs, changes);
    if let Some(overlay) = &folder.overlay {
        return overlay::plan(&inputs, overlay, changes, &is_last);
    }

    let mut draft = Draft::default();
    let mut refused = Vec::new();
    let mut deletes = Vec::new();
    let mut puts: BTreeMap<FolderPath, Vec<put::Put<'_>>> = BTreeMap::new();
    for (at, change) in changes.iter().enumerate() {
        match change {
            _ if !is_last[at] => {}
            Change::Put(live) => match put::put(&inputs, &mut draft, at, live) {
                Ok(None) => {}
                Ok(Some(put)) => puts.entry(folder.documents[put.index].file.path.clone()).or_default().push(put),
                Err(refusal) => refused.push((at, refusal)),
            },
            Change::Delete(live) => deletes.push((at, live)),
        }
    }

    new_file::register_further(&inputs, &mut draft)?;
    for (path, puts) in puts {
        put::file(&inputs, &mut draft, &path, puts, &mut refused);
    }
    delete::delete(&inputs, &mut draft, deletes, &mut refused);
    finish(&inputs, draft, refused)
}

/// Whether each change is the last one for its object. Earlier ones are skipped.
fn is_last_of_its_object(inputs: &Inputs<'_>, changes: &[Change]) -> Vec<bool> {
    let mut changed_later = HashSet::new();
    let mut is_last = vec![true; changes.len()];
    for (at, change) in changes.iter().enumerate().rev() {
        is_last[at] = match change {
            // Objects that cannot be identified are refused later.
            Change::Put(live) => put::identify(inputs, live).map_or(true, |id| changed_later.insert(id)),
            Change::Delete(id) => changed_later.insert(id.clone()),
        };
    }
    is_last
}

fn finish(inputs: &Inputs<'_>, mut draft: Draft, mut refused: Vec<(usize, Refusal)>) -> Result<Plan, Refusal> {
    refused.sort_by_key(|(at, _)| *at);
    let mut plan = Plan {
        refused,
        kept: std::mem::take(&mut draft.kept),
        notes: std::mem::take(&mut draft.notes),
        ..Plan::default()
    };

    let before = |path: &FolderPath| inputs.folder.tree().bytes_of(path);
    draft.files.retain(|path, after| before(path) != *after);
    if draft.files.is_empty() {
        return Ok(plan);
    }

    let mut after = inputs.folder.with(&draft.files, inputs.kinds, inputs.options);
    check::check(inputs.folder, &after, &draft)?;
    if let Some(users) = &inputs.folder.users {
        after.users = Some(Arc::new(users::check(users, &draft)?));
    }

    for (path, bytes) in draft.files {
        plan.files.insert(path.clone(), FileChange { before: before(&path), after: bytes });
    }
    plan.folder = Some(after);
    Ok(plan)
}
