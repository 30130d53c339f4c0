//! Candidates for the lease in this process, for cases that cannot be tested with separate processes.

use std::sync::Arc;

use anyhow::Result;
use kube::Client;
use nsclass_controller::{
    leader::{Candidate, LeaderGuard, LeaseApi, Standing, WallClock},
    metrics::Metrics,
};
use nsclass_runtime::Latch;
use nsclass_shared::lease::Timing;
use nsclass_testkit::{ControlPlane, Identity};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

/// A candidate that runs as a task.
pub struct Running {
    pub guard: LeaderGuard,
    pub standing: Arc<Standing>,
    pub shutdown: CancellationToken,
    pub task: JoinHandle<Result<()>>,
}

/// The settings of a candidate.
pub struct Setup<'a> {
    pub cp: &'a ControlPlane,
    pub namespace: &'a str,
    pub lease: &'a str,
    pub timing: Timing,
}

impl Setup<'_> {
    /// A candidate of this name.
    pub fn candidate(&self, identity: &str, wall: Option<WallClock>) -> Result<Candidate> {
        let mut config = self.cp.client_config(&Identity::Admin)?;
        config.default_retry = false;
        let lease = LeaseApi::new(Client::try_from(config)?, self.namespace, self.lease);
        Ok(Candidate {
            lease: wall.map_or(lease.clone(), |wall| lease.with_wall_clock(wall)),
            identity: identity.to_owned(),
            timing: self.timing,
            guard: LeaderGuard::default(),
            standing: Arc::new(Standing::default()),
            metrics: Metrics::new()?.leader,
        })
    }

    /// Starts the candidate.
    pub fn run(&self, identity: &str, wall: Option<WallClock>) -> Result<Running> {
        let candidate = self.candidate(identity, wall)?;
        let (guard, standing) = (candidate.guard.clone(), candidate.standing.clone());
        let shutdown = CancellationToken::new();
        let task = tokio::spawn(candidate.run(may_lead_at_once(), shutdown.clone()));
        Ok(Running { guard, standing, shutdown, task })
    }
}

/// The latch of a process that has nothing to wait for.
pub(super) fn may_lead_at_once() -> Latch {
    let may_lead = Latch::default();
    may_lead.set();
    may_lead
}
