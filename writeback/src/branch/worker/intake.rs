//! Receives messages, finds the authors of changes, and groups the changes into batches.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use nsclass_shared::text::first_few;
use tokio::time::Instant;

use super::Worker;
use crate::{
    author::evidence::Authorship,
    branch::target_state::TargetState,
    change::{
        Change, Resync, Streamed, Target, TargetKey,
        batch::{Author, Batch, Step, Work},
    },
    merge::Options,
    report::Notice,
};

/// How many messages are received before the worker continues with other work.
const MAX_MESSAGES: usize = 1024;

/// A target with its options.
#[derive(Clone, Debug, PartialEq)]
pub struct Assigned {
    /// What its worker needs to read and write the folder.
    pub spec: Arc<Target>,
    /// What decides which changes are written.
    pub options: Arc<Options>,
}

/// A message to a worker. Messages from one sender arrive in order.
#[derive(Clone, Debug)]
pub enum Message {
    /// A target was added or its spec changed. Its folder is validated again.
    Target(Assigned),
    /// A target was deleted. Its pending changes are dropped, and the folder is kept (F60).
    Forget(TargetKey),
    /// An object changed.
    Change(Change),
    /// All objects of a target were listed.
    Resync(Resync),
    /// A watch has failed, and so can be late with deletions.
    Interrupted(TargetKey, Streamed),
}

/// A message that waits until the author is known. The order of messages is kept.
pub(super) enum Waiting {
    Change(Change, Instant),
    Resync(Resync),
}

impl Worker {
    /// Handles a message, and all others that are already in the queue.
    pub(super) fn receive_all(&mut self, first: Message) {
        self.receive(first);
        self.receive_queued();
    }

    /// Handles the messages that are in the queue.
    pub(super) fn receive_queued(&mut self) {
        for _ in 0..MAX_MESSAGES {
            let Ok(message) = self.messages.try_recv() else { break };
            self.receive(message);
        }
    }

    fn set_target(&mut self, Assigned { spec, options }: Assigned) {
        match self.targets.get_mut(&spec.key) {
            Some(entry) if entry.options.owner == options.owner => entry.set_spec(spec, options),
            // A target that was created again inherits nothing.
            _ => {
                self.drop_pending(&spec.key);
                self.targets.insert(spec.key.clone(), TargetState::new(spec, options));
            }
        }
    }

    fn receive(&mut self, message: Message) {
        match message {
            Message::Target(target) => self.set_target(target),
            Message::Forget(target) => {
                self.targets.remove(&target);
                self.drop_pending(&target);
            }
            Message::Change(change) if self.targets.contains_key(&change.target) => {
                self.waiting.push_back(Waiting::Change(change, Instant::now()));
            }
            Message::Resync(resync) => {
                let Some(entry) = self.targets.get_mut(&resync.target) else { return };
                entry.interrupted.retain(|kind| !resync.streamed.contains(kind));
                self.waiting.push_back(Waiting::Resync(resync));
            }
            Message::Interrupted(target, kind) => {
                if let Some(entry) = self.targets.get_mut(&target) {
                    entry.interrupted.insert(kind);
                }
            }
            // The target was deleted, or is not known yet.
            Message::Change(_) => {}
        }
    }

    /// Moves changes whose author is known to the window, in order. With `at_once`, changes do not wait for their
    /// author any longer.
    pub(super) fn assign_authors(&mut self, at_once: bool) {
        while let Some(front) = self.waiting.front() {
            let author = match front {
                Waiting::Change(change, since) => self.author(change, *since, at_once),
                Waiting::Resync(_) => Some(self.default_author()),
            };
            let Some(author) = author else { break };
            match self.waiting.pop_front() {
                Some(Waiting::Change(change, since)) => {
                    let step = Step { id: change.id, what: change.what, seen: Some(since.into_std()) };
                    let now = self.now();
                    let bytes = step.bytes();
                    let ended = self.window.add(now, author, change.target, step, bytes);
                    self.batches.extend(ended.into_iter().map(Batch::of_window).map(Arc::new));
                }
                Some(Waiting::Resync(resync)) => self.add_resync(resync, author),
                None => {}
            }
        }
        let now = self.now();
        self.batches.extend(self.window.due(now).map(Batch::of_window).map(Arc::new));
        self.limit_pending();
    }

    /// Adds a resync, which includes all earlier changes of the same objects.
    fn add_resync(&mut self, resync: Resync, author: Author) {
        self.batches.extend(self.window.close().map(Batch::of_window).map(Arc::new));
        // Replace a pending resync of the same kind, unless changes followed it. Their commits would then contain
        // changes of other authors.
        let own = self.batches.iter().enumerate().rev().filter(|(_, batch)| batch.target == resync.target);
        let mut sets = own.map_while(|(at, batch)| match &batch.work {
            Work::Resync(set) => Some((at, set)),
            Work::Changes(_) | Work::Deletions(_) => None,
        });
        let older = sets.find(|(_, set)| !set.streamed.is_empty() && set.streamed == resync.streamed).map(|(at, _)| at);
        if let Some(older) = older {
            self.batches.remove(older);
        }
        if !resync.streamed.is_empty()
            && let Some(entry) = self.targets.get_mut(&resync.target)
        {
            entry.resynced.extend(resync.streamed.iter().cloned());
            entry.needed_resync = None;
        }
        self.batches.push_back(Arc::new(Batch::of_resync(resync, author)));
    }

    /// The author if no audit event can name one.
    pub(super) fn default_author(&self) -> Author {
        if self.settings.audit.is_some() { Author::Unknown } else { Author::Operator }
    }

    /// The author of a change, or `None` if an audit event may still arrive.
    fn author(&self, change: &Change, since: Instant, at_once: bool) -> Option<Author> {
        let Some(audit) = &self.settings.audit else { return Some(Author::Operator) };
        if !self.targets.get(&change.target).is_some_and(|entry| entry.has_single_author(&change.id)) {
            return Some(Author::Unknown);
        }
        let answer = if change.what.is_deletion() {
            audit.deleter(&change.uid)
        } else {
            audit.author(&change.uid, &change.resource_version)
        };
        let is_over = at_once || since.elapsed() >= audit.wait();
        match answer {
            Authorship::Certain(user) => Some(Author::User(user)),
            Authorship::Probable(user) if is_over => Some(Author::User(user)),
            Authorship::Ambiguous => Some(Author::Unknown),
            Authorship::Unknown if is_over => Some(Author::Unknown),
            Authorship::Probable(_) | Authorship::Unknown => None,
        }
    }

    /// When the first waiting change stops waiting for its author.
    pub(super) fn author_deadline(&self) -> Option<Instant> {
        match self.waiting.front()? {
            Waiting::Change(_, since) => Some(*since + self.settings.audit.as_ref()?.wait()),
            Waiting::Resync(..) => None,
        }
    }

    /// Drops all pending changes of a target, and says so. The next list finds only those that are still live.
    pub(super) fn drop_pending(&mut self, target: &TargetKey) {
        let batched = self.batches.iter().filter(|batch| batch.target == *target).flat_map(|batch| batch.steps());
        let in_window = if self.window.target() == Some(target) { self.window.changes() } else { &[] };
        let waiting = self.waiting.iter().filter_map(|waiting| match waiting {
            Waiting::Change(change, _) if change.target == *target => Some(&change.id),
            _ => None,
        });
        let objects: BTreeSet<_> = batched.chain(in_window).map(|step| &step.id).chain(waiting).collect();
        if !objects.is_empty() {
            let message = format!(
                "the queued changes of {} are dropped. What is still live when the target continues is written, so make an edit again \
                 if an applier has undone it",
                first_few(objects, ", ")
            );
            self.settings.reports.notice(target, Notice { is_warning: true, reason: "QueueDropped", message });
        }
        self.batches.retain(|batch| batch.target != *target);
        self.waiting.retain(|waiting| match waiting {
            Waiting::Change(change, _) => change.target != *target,
            Waiting::Resync(resync) => resync.target != *target,
        });
        if self.window.target() == Some(target) {
            self.window.close();
        }
    }

    /// Limits the memory for pending changes. If it is exceeded, all changes of the largest target are dropped, and a
    /// resync is requested later.
    fn limit_pending(&mut self) {
        // Resyncs are not counted. Their size is that of the live objects, and there is at most one for each kind.
        let changes = |batch: &&Arc<Batch>| matches!(batch.work, Work::Changes(_));
        loop {
            let mut weights: BTreeMap<&TargetKey, usize> = BTreeMap::new();
            for batch in self.batches.iter().filter(changes) {
                *weights.entry(&batch.target).or_default() += batch.bytes;
            }
            if weights.values().sum::<usize>() <= self.settings.pending_bytes {
                break;
            }
            let heaviest = weights.into_iter().max_by_key(|(_, weight)| *weight);
            let Some(target) = heaviest.map(|(target, _)| target.clone()) else { break };
            tracing::warn!(repository = %self.key, git_target = %target, "too many pending changes; dropping them, and listing all objects of the target again later");
            self.batches.extend(self.window.close().map(Batch::of_window).map(Arc::new));
            self.drop_pending(&target);
            if let Some(entry) = self.targets.get_mut(&target) {
                // The dropped changes can have had deletions, which waiting and later ones must be counted with.
                entry.agreed.forget_waits();
                entry.interrupted.extend(entry.agreed.listed.iter().cloned());
                entry.need_resync("too many changes were pending");
            }
        }
    }
}
