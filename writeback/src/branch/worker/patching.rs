//! Keeps the kustomizations of the branch that patch other folders (folders.md F82). They are read once for all
//! targets, and again only if a kustomization has changed.

use std::sync::Arc;

use nsclass_manifests::{
    kustomization::FILE_NAMES, overlay::PatchingKustomizations, path::FolderPath, verdict::Finding,
};

use super::Worker;
use crate::{
    change::Target,
    git::{GitError, Listing},
};

/// What was read at the last commit.
#[derive(Debug, Default)]
pub(super) struct KnownKustomizations {
    commit: Option<String>,
    files: Arc<Listing>,
    patching: PatchingKustomizations,
}

impl Worker {
    /// Why the folder of a target is refused, if a kustomization patches it and kustomize does not check its edits.
    pub(super) async fn patching_refusal(&mut self, spec: &Target) -> Result<Option<Finding>, GitError> {
        let Some(commit) = self.tip.commit().map(str::to_owned) else { return Ok(None) };
        if spec.overlays || spec.path.is_root() {
            return Ok(None);
        }

        if self.kustomizations.commit.as_ref() != Some(&commit) {
            let mut files = self.copy()?.list(&commit, &FolderPath::root()).await?.files;
            files.retain(|path, _| FILE_NAMES.contains(&path.name()));
            let files = Arc::new(Listing { files, ..Listing::default() });

            if files != self.kustomizations.files {
                let limits = self.settings.limits;
                let patching =
                    self.copy()?.read(files.clone(), move |source| PatchingKustomizations::scan(source, &limits));
                self.kustomizations.patching = patching.await?;
                self.kustomizations.files = files;
            }
            self.kustomizations.commit = Some(commit);
        }
        Ok(self.kustomizations.patching.refusal(&spec.path))
    }
}
