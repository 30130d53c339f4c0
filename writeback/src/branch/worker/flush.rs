//! Writes pending changes: plans, commits and pushes them, and starts again if the branch has moved (folders.md F51,
//! F57).

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use jiff::Timestamp;
use nsclass_manifests::{folder::Folder, identity::LiveId};
use nsclass_shared::{
    backoff::{jittered, random},
    names::PRUNE_ANNOTATION,
    text::{few, first_few},
};
use tokio::time::Instant;

use super::{
    JITTER, Tip, Worker,
    plan_batch::{BatchPlan, plan_batch},
    surroundings,
};
use crate::{
    branch::{commit_message, prepare::Prepared},
    change::{
        Prune, TargetKey,
        batch::{Batch, Work},
    },
    git::{GitError, NewCommit, Pushed},
    merge::{Agreed, Present},
    report::Notice,
};

/// How many times a push is repeated because the branch has moved, before the worker pauses.
const MAX_ROUNDS: usize = 8;
/// How long the worker then pauses.
const OVERTAKEN_DELAY: Duration = Duration::from_secs(5);
/// How long a replica that is not the leader waits before it checks again.
const STANDBY_DELAY: Duration = Duration::from_secs(1);
/// The file mode of new files.
const FILE_MODE: u32 = 0o100_644;
/// The maximum number of refused objects to keep for each target.
const MAX_REFUSED: usize = 10_000;

/// A batch that was planned on the current tip.
struct Planned {
    batch: Arc<Batch>,
    prepared: Prepared,
    /// The manual edits that it replaces.
    overwritten: Vec<String>,
    /// The index of its commit, or `None` if nothing changes.
    commit: Option<usize>,
}

/// All batches that can be written now.
#[derive(Default)]
struct Round {
    planned: Vec<Planned>,
    commits: Vec<NewCommit>,
    /// The folders after all commits.
    folders: BTreeMap<TargetKey, Arc<Folder>>,
    /// The agreed states after all commits.
    agreed: BTreeMap<TargetKey, Agreed>,
    /// Whether the result holds only for the current tip, even if nothing is committed.
    needs_tip: bool,
}

impl Worker {
    /// Writes every batch whose folder is valid. Batches are kept until their changes are on the server.
    ///
    /// Before it marks objects for a push, it adds to `permits`. The caller holds them until it has saved the result.
    pub(super) async fn flush(&mut self, permits: &mut Vec<Box<dyn Send>>) -> Result<(), GitError> {
        for attempt in 0..MAX_ROUNDS {
            if self.tip == Tip::Unknown {
                self.refresh().await?;
            }

            let Some(present) = self.present().await else { return Ok(()) };
            let round = self.plan(&present).await?;
            let tip = if round.needs_tip { self.read_tip().await? } else { self.tip.clone() };
            if tip != self.tip {
                // The first attempt only catches up with the commits since the last poll.
                if attempt > 0 {
                    self.report_overtaken();
                }
                self.update_to(tip).await?;
                continue;
            }
            if round.commits.is_empty() {
                return self.finish_round(round, None).await;
            }

            let mut pushing = Vec::new();
            for Planned { batch, prepared, .. } in &round.planned {
                pushing.extend(prepared.written.iter().map(|written| (&batch.target, &written.id)));
            }
            permits.extend(self.settings.leadership.begin());
            let is_saved = self.save_states(&pushing).await;
            if !is_saved {
                return Ok(());
            }

            let Some(permit) = self.settings.leadership.begin() else {
                tracing::info!(repository = %self.key, "not pushing, because this replica is not the leader");
                self.not_before = Instant::now() + STANDBY_DELAY;
                return Ok(());
            };
            let pushed = self.write(&round).await?;
            drop(permit);
            if let Some(commit_names) = pushed {
                return self.finish_round(round, Some(commit_names)).await;
            }

            self.settings.metrics.overtaken();
            self.report_overtaken();
            let tip = self.read_tip().await?;
            self.update_to(tip).await?;
        }

        tracing::warn!(repository = %self.key, "the branch received new commits during every attempt to push; retrying");
        self.not_before = Instant::now() + jittered(OVERTAKEN_DELAY, JITTER, random());
        Ok(())
    }

    /// Says `Pending` for the targets with batches, because the next attempts can take long. The server has answered, so
    /// the error of an earlier push no longer holds.
    fn report_overtaken(&mut self) {
        self.push_error = None;
        self.send_reports();
    }

    /// What is true now for each target with a batch. `None` if the API server does not answer.
    async fn present(&mut self) -> Option<BTreeMap<TargetKey, Arc<Present>>> {
        // A fetch can have taken long.
        self.receive_queued();
        self.assign_authors(false);

        let mut by_target = BTreeMap::new();
        for (key, mut present) in self.queued() {
            present.credentials = self.cluster.credentials.borrow().clone();
            if let (Some(client), Some(entry)) = (&self.cluster.client, self.targets.get(&key)) {
                let answer = surroundings::ask(client, entry, &mut present).await;
                if let Err(error) = answer {
                    self.record_store_result(&key, Err(error));
                    return None;
                }
            }
            by_target.insert(key, Arc::new(present));
        }
        Some(by_target)
    }

    /// Plans the batches in order, each on the result of the previous ones.
    async fn plan(&self, present: &BTreeMap<TargetKey, Arc<Present>>) -> Result<Round, GitError> {
        let mut round = Round::default();
        let time = Timestamp::now();
        for batch in &self.batches {
            let Some(entry) = self.targets.get(&batch.target) else { continue };
            let Some(judged) = entry.writable() else { continue };

            let folder = round.folders.get(&batch.target).unwrap_or(&judged.folder).clone();
            let agreed = round.agreed.remove(&batch.target).unwrap_or_else(|| entry.agreed.clone());
            let BatchPlan { prepared, agreed, overwritten, differs } = plan_batch(
                entry,
                judged,
                self.settings.sealer.as_ref(),
                folder,
                agreed,
                batch.clone(),
                present[&batch.target].clone(),
            )
            .await?;
            round.agreed.insert(batch.target.clone(), agreed);
            round.needs_tip |= differs || prepared.folder.is_some();

            let commit = if let Some(folder) = &prepared.folder {
                round.folders.insert(batch.target.clone(), folder.clone());
                let message = commit_message::message(self.remote.message.as_ref(), batch, &prepared, &overwritten);
                let mode = |path| judged.listing.files.get(path).map_or(FILE_MODE, |node| node.mode);
                let files = prepared.files.iter().map(|(path, bytes)| {
                    let prefix = &entry.spec.path;
                    let full_path = if prefix.is_root() { path.to_string() } else { format!("{prefix}/{path}") };
                    (full_path, bytes.clone().map(|bytes| (mode(path), bytes)))
                });
                round.commits.push(NewCommit {
                    author: batch.author.person(&self.remote.committer),
                    committer: self.remote.committer.clone(),
                    time,
                    message,
                    files: files.collect(),
                });
                Some(round.commits.len() - 1)
            } else {
                None
            };
            round.planned.push(Planned { batch: batch.clone(), prepared, overwritten, commit });
        }
        Ok(round)
    }

    /// Commits and pushes. Returns the names of the commits, or `None` if the branch has moved.
    async fn write(&self, round: &Round) -> Result<Option<Vec<String>>, GitError> {
        let repository = self.copy()?;
        let commit_names = repository.commit(self.tip.commit(), &round.commits).await?;
        let commit_names = repository.signed(commit_names, self.remote.signing_key.as_ref()).await?;
        let Some(new_tip) = commit_names.last() else { return Ok(Some(commit_names)) };

        let old_tip = if let Tip::At(commit) = &self.tip { Some(commit.as_str()) } else { None };
        match repository.push(&self.remote, &self.key.branch, old_tip, new_tip, &self.remote.push_options).await? {
            Pushed::Moved => Ok(None),
            Pushed::Accepted => {
                // The push has succeeded. If the next step fails, the next fetch corrects it.
                if let Err(error) = repository.keep_tip(new_tip).await {
                    tracing::warn!(repository = %self.key, %error, "could not record the pushed commit locally; it will be fetched again");
                }
                Ok(Some(commit_names))
            }
        }
    }

    /// Records the results, and removes the written batches.
    async fn finish_round(&mut self, round: Round, commit_names: Option<Vec<String>>) -> Result<(), GitError> {
        let Round { planned, folders, agreed, .. } = round;
        for (key, agreed) in agreed {
            self.set_agreed(&key, agreed);
        }
        self.batches.retain(|batch| !planned.iter().any(|planned| Arc::ptr_eq(&planned.batch, batch)));

        if let Some(tip) = commit_names.as_ref().and_then(|commit_names| commit_names.last()) {
            self.tip = Tip::At(tip.clone());
            self.last_seen = Some(tip.clone());
            self.settings.metrics.pushed(commit_names.as_ref().map_or(0, Vec::len));
        }
        for Planned { batch, prepared, overwritten, commit } in planned {
            let commit = commit.and_then(|index| commit_names.as_ref()?.get(index));
            self.finish_batch(&batch, prepared, &overwritten, commit.map(String::as_str));
        }

        // They come first, because queued changes of the same objects are newer.
        let author = self.default_author();
        for (key, entry) in &mut self.targets {
            let steps = entry.shared_images.take_due();
            if !steps.is_empty() {
                self.batches.push_front(Arc::new(Batch::of_changes(key.clone(), author.clone(), steps)));
            }
        }

        for (key, folder) in folders {
            self.relist(&key, folder).await?;
        }
        Ok(())
    }

    fn finish_batch(&mut self, batch: &Batch, prepared: Prepared, overwritten: &[String], commit: Option<&str>) {
        let reports = self.settings.reports.clone();
        let key = &batch.target;
        let Some(entry) = self.targets.get_mut(key) else { return };

        let mut refused_before = BTreeMap::new();
        if !entry.refused.is_empty() {
            let ids = batch.ids();
            let is_decided = |id: &_| ids.contains(id) || matches!(&batch.work, Work::Resync(list) if list.covers(id));
            (refused_before, entry.refused) =
                std::mem::take(&mut entry.refused).into_iter().partition(|(id, _)| is_decided(id));
        }
        for (id, refused) in prepared.refused {
            let is_news = refused_before.get(&id) != Some(&refused);
            if is_news && refused.category != "secret" {
                let message = format!("{} cannot be written to Git: {}", refused.object, refused.message);
                reports.notice(key, Notice { is_warning: true, reason: "NotWritten", message });
            }
            if entry.refused.len() < MAX_REFUSED {
                entry.refused.insert(id, refused);
            }
        }
        entry.shared_images.note(batch, &entry.refused);

        if let Some(commit) = commit {
            tracing::info!(git_target = %key, commit, author = %batch.author, objects = prepared.written.len(), "pushed");
            entry.last_push = Some((commit.to_owned(), Timestamp::now()));
        }
        for object in &prepared.not_pruned {
            tracing::info!(git_target = %key, %object, "the object was deleted; its document stays, because nobody has asked to remove it");
        }
        if !prepared.not_pruned.is_empty() {
            let message = document_kept(entry.spec.prune, &prepared.not_pruned);
            reports.notice(key, Notice { is_warning: true, reason: "DocumentKept", message });
        }
        if !prepared.left_to_class.is_empty() {
            let message = format!(
                "a class now manages {}, so the class decides, and live changes are no longer written to Git. \
                 To remove an old manifest, first protect its object from pruning: see steps 2 and 4 of docs/move-in.md",
                first_few(&prepared.left_to_class, ", ")
            );
            reports.notice(key, Notice { is_warning: false, reason: "ManagedByClass", message });
        }

        for message in prepared.undone {
            reports.notice(key, Notice { is_warning: true, reason: "EditUndone", message });
        }
        for message in prepared.not_written {
            reports.notice(key, Notice { is_warning: true, reason: "NotWritten", message });
        }
        for note in prepared.notes {
            reports.notice(key, Notice { is_warning: false, reason: "Note", message: note });
        }
        if !overwritten.is_empty()
            && let Some(commit) = commit
        {
            let message = format!(
                "commit {commit} replaced the manual edit of {} with the live object",
                few(overwritten, 1, ", ")
            );
            reports.notice(key, Notice { is_warning: true, reason: "EditReplaced", message });
        }
    }
}

/// Says that the documents of these deleted objects stay, and how to remove one.
fn document_kept(prune: Prune, objects: &[LiveId]) -> String {
    let objects = first_few(objects, ", ");
    if prune == Prune::Never {
        return format!(
            "with prune: Never, Git keeps the document of a deleted object, so the next apply creates it again; \
             to prevent that, delete it in Git: {objects}"
        );
    }
    format!(
        "Git keeps the document of a deleted object, so the next apply creates it again; to remove the document, delete \
         it in Git, or annotate the object with {PRUNE_ANNOTATION}=true before you delete it: {objects}"
    )
}
