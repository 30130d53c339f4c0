//! Assigns targets to workers. Messages are sent in separate tasks, so that a busy worker never blocks the reconciler.

use std::collections::{BTreeMap, BTreeSet};

use tokio::task::JoinSet;

use super::Done;
use crate::{
    branch::{Assigned, BranchRemote, Message, Worker, Workers},
    change::{RepositoryKey, TargetKey},
};

/// Which worker has which targets.
pub(super) struct Assignments {
    workers: Workers,
    open: BTreeMap<RepositoryKey, (BranchRemote, Worker)>,
    targets: BTreeMap<TargetKey, Entry>,
}

/// A target, as it should be and as its worker knows it.
struct Entry {
    worker: Worker,
    wanted: Option<Assigned>,
    sent: Option<Assigned>,
    is_sending: bool,
}

/// A target with its repository.
pub(super) struct WantedTarget {
    /// The branch.
    pub repository: RepositoryKey,
    /// How to access the repository.
    pub remote: BranchRemote,
    /// The target.
    pub target: Assigned,
}

impl Assignments {
    pub(super) fn new(workers: Workers) -> Self {
        Self { workers, open: BTreeMap::new(), targets: BTreeMap::new() }
    }

    /// Starts and stops workers so that they match `wanted`. Returns the branches whose workers were stopped.
    pub(super) fn update(
        &mut self,
        wanted: BTreeMap<TargetKey, WantedTarget>,
        tasks: &mut JoinSet<Done>,
    ) -> Vec<RepositoryKey> {
        let used_branches: BTreeSet<RepositoryKey> = wanted.values().map(|wanted| wanted.repository.clone()).collect();
        for (key, entry) in &mut self.targets {
            if !wanted.contains_key(key) {
                entry.wanted = None;
            }
        }

        for (key, WantedTarget { repository, remote, target }) in wanted {
            let worker = self.open(repository, remote);
            let entry = self.targets.entry(key).or_insert_with(|| Entry {
                worker: worker.clone(),
                wanted: None,
                sent: None,
                is_sending: false,
            });
            if !entry.worker.is(&worker) {
                // The new worker does not know the target yet. A message to the old one no longer matters.
                entry.worker = worker;
                entry.sent = None;
            }
            entry.wanted = Some(target);
        }

        self.send(tasks);
        // Remove targets that no worker knows.
        self.targets.retain(|_, entry| entry.wanted.is_some() || entry.sent.is_some() || entry.is_sending);

        let unused_branches: Vec<RepositoryKey> =
            self.open.keys().filter(|key| !used_branches.contains(key)).cloned().collect();
        for key in &unused_branches {
            self.open.remove(key);
            self.workers.close(key);
        }
        unused_branches
    }

    /// The worker of a target, if it knows the current version of the target.
    pub(super) fn worker(&self, target: &TargetKey) -> Option<&Worker> {
        let entry = self.targets.get(target)?;
        (entry.wanted.is_some() && entry.sent == entry.wanted && !entry.is_sending).then_some(&entry.worker)
    }

    /// Records that a target, or its removal, was sent to a worker.
    pub(super) fn sent(&mut self, target: &TargetKey, worker: &Worker, sent: Option<Assigned>) {
        let Some(entry) = self.targets.get_mut(target) else { return };
        entry.is_sending = false;
        if entry.worker.is(worker) {
            entry.sent = sent;
        }
        if entry.wanted.is_none() && entry.sent.is_none() {
            self.targets.remove(target);
        }
    }

    fn open(&mut self, key: RepositoryKey, remote: BranchRemote) -> Worker {
        match self.open.get(&key) {
            Some((before, worker)) if *before == remote => worker.clone(),
            _ => {
                let worker = self.workers.worker(&key, remote.clone());
                self.open.insert(key, (remote, worker.clone()));
                worker
            }
        }
    }

    /// Sends changed targets to their workers, with one message for each target at a time.
    fn send(&mut self, tasks: &mut JoinSet<Done>) {
        for (key, entry) in self.targets.iter_mut().filter(|(_, entry)| !entry.is_sending && entry.sent != entry.wanted)
        {
            let key = key.clone();
            let worker = entry.worker.clone();
            let wanted = entry.wanted.clone();
            entry.is_sending = true;
            tasks.spawn(async move {
                let message = match wanted.clone() {
                    Some(target) => Message::Target(target),
                    None => Message::Forget(key.clone()),
                };
                // This fails if the worker has ended. The next reconcile starts a new one.
                let _ = worker.send(message).await;
                Done::Sent(key, worker, wanted)
            });
        }
    }
}
