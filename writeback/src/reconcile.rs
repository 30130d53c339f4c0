//! The reconciler: reads all write-back objects, evaluates them ([`crate::spec::world`], without I/O), and updates
//! workers, watches and statuses. It is a single task, so that two reconciles never run at the same time.

mod assignments;
pub(crate) mod feed;
pub(crate) mod objects;
pub(crate) mod parts;
pub(crate) mod process;
mod readers;
mod remotes;
mod statuses;
mod suspended;
mod target;
mod unused;
mod view;
mod watched;

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use tokio::{task::JoinSet, time::Instant};
use tokio_util::sync::CancellationToken;

use self::{
    assignments::Assignments, parts::WriteBack, readers::Readers, remotes::Remotes, statuses::Statuses,
    unused::UnusedTargets,
};
use crate::{
    branch::{Assigned, Worker},
    change::TargetKey,
    spec::{access::Question, world::May},
    watch::{Streams, trial},
};

/// The time between two reconciles without changes, because access checks and cached Secrets expire.
const MAX_INTERVAL: Duration = Duration::from_secs(20);
/// The minimum time between two reconciles, so that many simultaneous changes cause only one.
const MIN_INTERVAL: Duration = Duration::from_millis(50);

/// The state of the reconciler.
struct Reconciler {
    parts: Arc<WriteBack>,
    readers: Readers,
    remotes: Remotes,
    assignments: Assignments,
    streams: Streams,
    statuses: Statuses,
    unused_targets: UnusedTargets,
    /// How many resyncs of each target were requested.
    rounds: HashMap<TargetKey, u64>,
    /// The UIDs of the targets that can have an agreed state, once the states of all others are deleted.
    target_uids: Option<HashSet<String>>,
    /// The running tasks.
    tasks: JoinSet<Done>,
}

/// The result of a task.
enum Done {
    /// The access of an author was checked.
    Answered(Question, Result<May, String>),
    /// A target, or its removal, was sent to a worker.
    Sent(TargetKey, Worker, Option<Assigned>),
}

/// Runs the reconciler until shutdown.
///
/// # Errors
/// If one of its tasks panicked.
pub(crate) async fn run(parts: Arc<WriteBack>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let has_initial_events = tokio::select! {
        () = shutdown.cancelled() => return Ok(()),
        has_initial_events = wait_until_ready(&parts) => has_initial_events,
    };

    let client = parts.process.client.clone();
    let scope = parts.process.scope.handle().clone();
    let watch_errors = parts.process.watch_errors.with_label_values(&["writeback"]);
    let mut reconciler = Reconciler {
        readers: Readers::default(),
        remotes: Remotes::default(),
        assignments: Assignments::new(parts.workers.clone()),
        streams: Streams::new(
            client,
            scope,
            parts.reports.clone(),
            parts.process.kinds.clone(),
            watch_errors,
            has_initial_events,
        ),
        statuses: Statuses::default(),
        unused_targets: UnusedTargets::default(),
        rounds: HashMap::new(),
        target_uids: None,
        tasks: JoinSet::new(),
        parts,
    };

    loop {
        reconciler.reconcile().await;
        tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            changed = reconciler.wait_for_change() => changed?,
        }
        tokio::time::sleep(MIN_INTERVAL).await;
    }
}

/// Waits until all write-back objects are listed and the preconditions are met. Returns whether the API server can
/// stream lists.
async fn wait_until_ready(parts: &WriteBack) -> bool {
    for listed in parts.listed.all() {
        listed.wait().await;
    }
    for latch in &parts.process.preconditions {
        latch.wait().await;
    }
    trial::can_stream_lists(&parts.process.client).await
}

impl Reconciler {
    /// Waits for a change, and handles the results of finished tasks.
    async fn wait_for_change(&mut self) -> anyhow::Result<()> {
        tokio::select! {
            () = self.parts.reports.changed() => {}
            Some(done) = self.tasks.join_next() => self.finish(done?),
            () = tokio::time::sleep(MAX_INTERVAL) => {}
        }
        while let Some(done) = self.tasks.try_join_next() {
            self.finish(done?);
        }
        Ok(())
    }

    fn finish(&mut self, done: Done) {
        match done {
            Done::Answered(question, answer) => self.readers.answered(question, answer, Instant::now()),
            Done::Sent(target, worker, sent) => {
                if sent.is_none() {
                    // The target was removed, so that its last report is obsolete.
                    self.parts.reports.forget_target(&target);
                }
                self.assignments.sent(&target, &worker, sent);
            }
        }
    }

    fn ask(&mut self, questions: Vec<Question>) {
        for question in questions {
            let client = self.parts.process.client.clone();
            let asking = self.parts.asking.clone();
            self.tasks.spawn(async move {
                // invariant: the semaphore is never closed.
                let _permit = asking.acquire_owned().await;
                let answer = readers::ask(client, &question).await;
                Done::Answered(question, answer)
            });
        }
    }
}
