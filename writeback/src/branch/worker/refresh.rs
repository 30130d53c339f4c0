//! Fetches the branch and validates the folders in it (folders.md F20 to F24, F56, F57).

use std::sync::Arc;

use nsclass_manifests::{
    folder::{Folder, Options},
    judge, or_overlay,
    path::FolderPath,
    scan::{Tree, scan},
    source::MapSource,
    verdict::Finding,
};
use nsclass_shared::text::short_hash;
use serde_json::json;

use super::{Tip, Worker};
use crate::{
    branch::{
        target_state::{Judged, TargetState},
        written,
    },
    change::{Target, TargetKey},
    git::{GitError, GitSource, Listing, Repository},
    report::{Notice, verdict},
    spec::failure::Failure,
};

impl Worker {
    /// Reads the tip of the branch, fetches it if it has moved, and validates every folder that may have changed.
    pub(super) async fn refresh(&mut self) -> Result<(), GitError> {
        self.open().await?;
        let tip = self.read_tip().await?;
        self.update_to(tip).await
    }

    /// Opens the local copy.
    async fn open(&mut self) -> Result<(), GitError> {
        if self.repository.is_none() {
            let name = short_hash(&json!([self.key.to_string(), self.remote.url.as_str()]));
            let settings = &self.settings;
            let repository = Repository::open(settings.program.clone(), &settings.directory, &name, settings.budget)?;
            self.repository = Some(repository);
        }
        if self.tip == Tip::Unknown { self.copy()?.prepare().await } else { Ok(()) }
    }

    pub(super) fn copy(&self) -> Result<&Repository, GitError> {
        let missing = || GitError { failure: Failure::CopyBroken, detail: String::new() };
        self.repository.as_ref().ok_or_else(missing)
    }

    /// Reads the current tip from the server. A branch with a base is brought up to date first.
    pub(super) async fn read_tip(&self) -> Result<Tip, GitError> {
        if let Some(base) = &self.remote.base {
            return self.follow(base).await;
        }
        let tips = self.copy()?.tips(&self.remote, &self.key.branch, "HEAD").await?;
        Ok(match tips.branch {
            Some(commit) => Tip::At(commit),
            None => Tip::Missing(tips.head),
        })
    }

    /// Fetches a tip unless the local copy has it, and validates the changed folders.
    pub(super) async fn update_to(&mut self, mut tip: Tip) -> Result<(), GitError> {
        if tip != self.tip {
            let repository = self.copy()?;
            let kept_tip = repository.kept_tip().await?;
            if let Some(wanted) = tip.commit()
                && kept_tip.as_deref() != Some(wanted)
            {
                let branch = if matches!(tip, Tip::At(_)) { Some(&*self.key.branch) } else { None };
                tracing::debug!(repository = %self.key, wanted, "fetching the branch");
                let fetched = repository.fetch(&self.remote, branch).await?;
                if repository.size() > self.settings.budget.repository {
                    return Err(GitError { failure: Failure::TooLarge, detail: String::new() });
                }
                tip = if branch.is_some() { Tip::At(fetched) } else { Tip::Missing(Some(fetched)) };
            }
        }

        if self.remote.base.is_some() && matches!(tip, Tip::Missing(_)) {
            // It is usual to delete the branch after a merge.
            self.last_seen = None;
        }
        let is_rewritten = self.is_rewritten(&tip).await?;
        if let Tip::At(commit) = &tip {
            self.last_seen = Some(commit.clone());
        }
        self.tip = tip;

        let keys: Vec<TargetKey> = self.targets.keys().cloned().collect();
        for key in keys {
            self.judge(&key, is_rewritten).await?;
        }
        Ok(())
    }

    /// Whether the last known commit is no longer part of the branch.
    async fn is_rewritten(&self, tip: &Tip) -> Result<bool, GitError> {
        let Some(old) = &self.last_seen else { return Ok(false) };
        let Tip::At(new) = tip else { return Ok(true) };
        let copy = self.copy()?;
        if old == new || copy.descends(old, new).await? {
            return Ok(false);
        }

        // The history of the copy can end before it reaches the last known commit.
        if let Err(error) = copy.deepen(&self.remote, &self.key.branch, old).await {
            tracing::debug!(repository = %self.key, %error, "cannot fetch more history; the branch counts as rewritten");
        }
        Ok(!copy.descends(old, new).await?)
    }

    /// Validates a folder at the current tip.
    async fn judge(&mut self, key: &TargetKey, is_rewritten: bool) -> Result<(), GitError> {
        let Some(spec) = self.targets.get(key).map(|entry| entry.spec.clone()) else { return Ok(()) };
        let patching_refusal = self.patching_refusal(&spec).await?;
        let listing = match self.tip.commit() {
            Some(commit) => self.copy()?.list(commit, &spec.path).await?,
            None => Listing::default(),
        };
        let served = (self.settings.kinds)();
        let repository = self.repository(&spec).await?;
        let is_unchanged = self.targets.get(key).and_then(|entry| entry.judged.as_ref()).is_some_and(|judged| {
            *judged.listing == listing
                && judged.repository == repository
                && judged.patching_refusal == patching_refusal
                && Arc::ptr_eq(&judged.served, &served)
                && !listing.is_not_directory
        });

        if let Some(missing) = self.missing_branch() {
            self.refuse(key, missing);
            return Ok(());
        }
        if listing.is_not_directory {
            self.refuse(key, verdict::no_directory(spec.path.as_str()));
            return Ok(());
        }
        if is_unchanged && !is_rewritten {
            return Ok(());
        }

        let listing = Arc::new(listing);
        let tree = match self.tip.commit() {
            Some(_) => {
                let limits = self.settings.limits;
                self.copy()?.read(listing.clone(), move |source| scan(source, &limits)).await?
            }
            None => scan(&MapSource::default(), &self.settings.limits),
        };

        let path = spec.path.clone();
        let judged = tokio::task::spawn_blocking(move || judged(&spec, tree, listing, served, patching_refusal)).await;
        let mut judged = judged.map_err(|error| GitError { failure: Failure::GitFailed, detail: error.to_string() })?;
        if let Some(repository) = repository {
            judged = self.judge_overlay(judged, repository, path).await?;
        }
        self.update_folder(key, judged, is_rewritten);
        Ok(())
    }

    /// The files of the whole repository, if the folder can be an overlay.
    async fn repository(&self, spec: &Target) -> Result<Option<Arc<Listing>>, GitError> {
        Ok(match self.tip.commit() {
            Some(commit) if spec.overlays => Some(Arc::new(self.copy()?.list(commit, &FolderPath::root()).await?)),
            _ => None,
        })
    }

    /// Validates the folder as an overlay if it is not valid by itself (F70). Otherwise, finds who uses it (F34).
    async fn judge_overlay(
        &self,
        judged: Judged,
        repository: Arc<Listing>,
        path: FolderPath,
    ) -> Result<Judged, GitError> {
        let judged = Judged { repository: Some(repository.clone()), ..judged };
        let kustomize = self.settings.kustomize.clone();
        let limits = self.settings.limits;
        let judge = move |source: &GitSource| {
            let mut kinds = (*judged.kinds).clone();
            let folder = (*judged.folder).clone();
            let folder = or_overlay(folder, source, &limits, &path, kustomize, &mut kinds, &judged.options);
            Judged { folder: Arc::new(folder), kinds: Arc::new(kinds), ..judged }
        };
        self.copy()?.read(repository, judge).await
    }

    fn refuse(&mut self, key: &TargetKey, state: crate::report::State) {
        if let Some(entry) = self.targets.get_mut(key) {
            entry.judged = None;
            entry.is_stale = false;
            entry.valid = state;
        }
    }

    /// Replaces the validated folder, and requests a resync if the changes require it.
    fn update_folder(&mut self, key: &TargetKey, judged: Judged, is_rewritten: bool) {
        let Some(entry) = self.targets.get_mut(key) else { return };

        let mut edited_ids = None;
        let mut is_changed = true;
        let mut loss = None;
        if let Some(before) = &entry.judged {
            let changed_files = before.listing.changed(&judged.listing);
            let edits = written::written(&before.folder, &judged.folder, changed_files.iter().copied());
            is_changed = !changed_files.is_empty() || !edits.is_empty();
            if entry.writable().is_some() {
                edited_ids = Some(edits.into_iter().map(|edit| edit.id).collect::<Vec<_>>());
            }
            if judged.listing.files.is_empty() && !before.listing.files.is_empty() {
                loss = Some(("FolderGone", "the folder was deleted from the branch"));
            }
        }
        if is_rewritten {
            loss = Some(("BranchRewritten", "the history of the branch was rewritten"));
        }

        entry.verdict = judged.folder.settled(&entry.verdict);
        entry.valid = verdict::of_verdict(&entry.verdict);
        entry.judged = Some(judged);
        entry.is_stale = false;
        entry.follow_folder(edited_ids.as_deref());

        if is_changed && entry.waits_for_commit() {
            entry.need_resync("the folder has changed, and some objects were refused or in conflict");
        }
        if let Some((reason, what)) = loss {
            entry.need_resync(what);
            let message =
                format!("{what}; what was removed is not written again, unless you create the GitTarget again");
            self.settings.reports.notice(key, Notice { is_warning: true, reason, message });
        }
    }

    /// Updates a folder after our own commits.
    pub(super) async fn relist(&mut self, key: &TargetKey, folder: Arc<Folder>) -> Result<(), GitError> {
        let (Some(commit), Some(entry)) = (self.tip.commit(), self.targets.get(key)) else { return Ok(()) };
        let listing = Arc::new(self.copy()?.list(commit, &entry.spec.path).await?);
        let repository = self.repository(&entry.spec).await?;

        if let Some(TargetState { judged: Some(judged), verdict: last_verdict, valid, .. }) = self.targets.get_mut(key)
        {
            *last_verdict = folder.verdict().clone();
            *valid = verdict::of_verdict(last_verdict);
            judged.folder = folder;
            judged.listing = listing;
            judged.repository = repository;
        }
        Ok(())
    }
}

/// Validates the files of a target.
fn judged(
    spec: &Target,
    tree: Tree,
    listing: Arc<Listing>,
    served: Arc<nsclass_manifests::kinds::KindTable>,
    patching_refusal: Option<Finding>,
) -> Judged {
    let mut kinds = (*served).clone();
    for kind in tree.definitions() {
        kinds.insert_if_unknown(&kind.group, &kind.kind, &kind.resource, kind.scope);
    }
    let location = if spec.path.is_root() { FolderPath::root() } else { spec.path.clone() };
    let options = Options { fixed: spec.fixed.clone(), rules: spec.rules.clone(), location: Some(location) };
    let folder = judge(tree, &kinds, &options).refused_for(patching_refusal.clone());
    Judged {
        folder: Arc::new(folder),
        listing,
        repository: None,
        patching_refusal,
        served,
        kinds: Arc::new(kinds),
        options: Arc::new(options),
    }
}
