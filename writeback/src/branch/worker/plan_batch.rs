//! Plans one batch: decides what is written, encrypts Secrets, and edits the files.

use std::{collections::HashSet, sync::Arc, time::Instant};

use nsclass_manifests::folder::Folder;

use crate::{
    branch::{
        prepare::{Prepared, prepare},
        seal::{AllSealed, Sealer},
        target_state::{Judged, TargetState},
    },
    change::batch::{Author, Batch},
    git::GitError,
    merge::{Agreed, Decided, Inputs, Present, decide},
    spec::failure::Failure,
};

/// The plan for a batch.
pub(super) struct BatchPlan {
    pub(super) prepared: Prepared,
    /// The agreed state after the batch.
    pub(super) agreed: Agreed,
    /// The manual edits that it replaces, as `path#document object`.
    pub(super) overwritten: Vec<String>,
    /// See [`Decided::differs`].
    pub(super) differs: bool,
}

/// Plans a batch on the folder and the agreed state that the previous batches leave.
pub(super) async fn plan_batch(
    entry: &TargetState,
    judged: &Judged,
    sealer: Option<&Sealer>,
    folder: Arc<Folder>,
    agreed: Agreed,
    batch: Arc<Batch>,
    present: Arc<Present>,
) -> Result<BatchPlan, GitError> {
    let decided: Decided = {
        let (folder, options, key, watched) =
            (folder.clone(), entry.options.clone(), entry.key(), entry.watched.clone());
        let (prune, recipients) = (entry.spec.prune, sealer.map(Sealer::recipients).unwrap_or_default());
        blocking(move || {
            let (watched, now) = (watched.as_deref(), Instant::now());
            let inputs = Inputs {
                folder: &folder,
                options: &options,
                key: &key,
                prune,
                watched,
                recipients: &recipients,
                now,
                present: &present,
                has_author: matches!(batch.author, Author::User(_)),
                basis: batch.basis.as_ref(),
            };
            decide(&inputs, agreed, &batch.work)
        })
        .await?
    };
    let secrets = match sealer {
        Some(sealer) => sealer.seal(&folder, &decided.steps).await,
        None => AllSealed::new(),
    };
    let (kinds, options, policy, key) = (judged.kinds.clone(), judged.options.clone(), entry.spec.policy, entry.key());
    blocking(move || {
        let mut prepared = prepare(&folder, &*kinds, &options, policy, &decided, &secrets);
        prepared.notes.extend(decided.notes.iter().cloned());
        prepared.undone.clone_from(&decided.undone);
        let refused: HashSet<_> = prepared.refused.iter().map(|(id, _)| id).collect();
        let agreed = decided.agreed(&key, prepared.folder.as_ref().unwrap_or(&folder), &refused);
        let replaced = prepared.written.iter().filter(|one| decided.overwritten.contains(&one.id));
        let overwritten = replaced.map(|one| format!("{} {}", one.title, one.object)).collect();
        BatchPlan { prepared, agreed, overwritten, differs: decided.differs }
    })
    .await
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, GitError> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|error| GitError { failure: Failure::GitFailed, detail: error.to_string() })
}
