//! Plans one batch: decides what is written, encrypts Secrets, and edits the files.

use std::{collections::HashSet, sync::Arc, time::Instant};

use nsclass_manifests::{folder::Folder, identity::LiveId};
use nsclass_shared::text::few;

use crate::{
    branch::{
        prepare::{Prepared, prepare},
        seal::{AllSealed, Sealer},
        target_state::{Judged, TargetState},
    },
    change::batch::Batch,
    git::GitError,
    merge::{Agreed, Decided, Inputs, Present, Unwritten, decide},
    spec::failure::Failure,
};

/// The most fields that the refusal of one object names.
const MAX_WAITING: usize = 10;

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
    let planner = BatchPlanner { entry, judged, sealer, folder, agreed, batch, present };
    let (mut plan, decided) = planner.plan(HashSet::new()).await?;
    let mut refused = plan.prepared.refused.clone();
    refused.retain(|(_, refusal)| refusal.category == "overlay");

    // Other fields may belong to a refused image. The number of replicas depends on no other field (F73).
    let mut scaled: HashSet<LiveId> = refused.iter().map(|(id, _)| id.clone()).collect();
    scaled.retain(|id| Unwritten::of(&decided, &planner.folder, id).has_replicas());
    if !scaled.is_empty() {
        (plan, _) = planner.plan(scaled).await?;
    }

    let after = plan.prepared.folder.as_ref().unwrap_or(&planner.folder);
    for (id, mut refusal) in refused {
        let waiting = Unwritten::of(&decided, after, &id).paths();
        if !waiting.is_empty() {
            refusal.message =
                format!("{}. These fields wait: {:.1000}", refusal.message, few(waiting, MAX_WAITING, ", "));
        }
        plan.prepared.refused.retain(|(other, _)| *other != id);
        plan.prepared.refused.push((id, refusal));
    }
    Ok(plan)
}

/// All that the plan of a batch depends on.
struct BatchPlanner<'a> {
    entry: &'a TargetState,
    judged: &'a Judged,
    sealer: Option<&'a Sealer>,
    folder: Arc<Folder>,
    agreed: Agreed,
    batch: Arc<Batch>,
    present: Arc<Present>,
}

impl BatchPlanner<'_> {
    /// The other changes of the objects in `only_replicas` stay open.
    async fn plan(&self, only_replicas: HashSet<LiveId>) -> Result<(BatchPlan, Decided), GitError> {
        let decided = self.decide(only_replicas).await?;
        let secrets = match self.sealer {
            Some(sealer) => sealer.seal(&self.folder, &decided.steps).await,
            None => AllSealed::new(),
        };

        let folder = self.folder.clone();
        let kinds = self.judged.kinds.clone();
        let options = self.judged.options.clone();
        let policy = self.entry.spec.policy;
        let key = self.entry.key();
        blocking(move || {
            let mut prepared = prepare(&folder, &*kinds, &options, policy, &decided, &secrets);
            prepared.notes.extend(decided.notes.iter().cloned());
            prepared.undone.clone_from(&decided.undone);
            prepared.not_written.clone_from(&decided.not_written);
            prepared.not_pruned.clone_from(&decided.not_pruned);
            prepared.left_to_class.clone_from(&decided.left_to_class);

            let refused: HashSet<_> = prepared.refused.iter().map(|(id, _)| id).collect();
            let agreed = decided.agreed(&key, prepared.folder.as_ref().unwrap_or(&folder), &refused);
            let replaced = prepared.written.iter().filter(|written| decided.overwritten.contains(&written.id));
            let overwritten = replaced.map(|written| format!("{} {}", written.title, written.object)).collect();
            (BatchPlan { prepared, agreed, overwritten, differs: decided.differs }, decided)
        })
        .await
    }

    async fn decide(&self, only_replicas: HashSet<LiveId>) -> Result<Decided, GitError> {
        let folder = self.folder.clone();
        let agreed = self.agreed.clone();
        let batch = self.batch.clone();
        let present = self.present.clone();
        let options = self.entry.options.clone();
        let key = self.entry.key();
        let watched = self.entry.watched.clone();
        let prune = self.entry.spec.prune;
        let recipients = self.sealer.map(Sealer::recipients).unwrap_or_default();

        blocking(move || {
            let inputs = Inputs {
                folder: &folder,
                options: &options,
                key: &key,
                prune,
                watched: watched.as_deref(),
                recipients: &recipients,
                now: Instant::now(),
                present: &present,
                author: &batch.author,
                basis: batch.basis(),
            };
            decide(&inputs, agreed, &batch.work, &only_replicas)
        })
        .await
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, GitError> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|error| GitError { failure: Failure::GitFailed, detail: error.to_string() })
}
