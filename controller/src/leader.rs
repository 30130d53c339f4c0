//! Leader election (scope.md S40–S42). [`nsclass_shared::lease::Elector`] makes the decisions, and this module sends
//! the requests.
//!
//! ```text
//! Lease ──watch, read──▶ Elector (pure) ──write──▶ Lease
//!                           └──▶ LeaderGuard ◀── checked by the client before every write
//! ```
//! A [`Candidate`] runs as a supervised task, and the process exits when it ends. A leader that lost its lease must
//! restart before it can lead again, so it never acts on outdated state.
//!
//! The **renew deadline** is the time until which the leader may write. Each renewal of the lease extends the deadline.
//! A leader **releases the lease** when it stops, so that another replica can take over at once. A **released
//! instance** is different: a user has run `nsclass release`, and no replica may lead.

pub(crate) mod connect;
mod fence;
mod guard;
mod identity;
mod lease_api;
mod metrics;
mod refusals;
mod require_leader;
mod standing;

use std::sync::Arc;

use anyhow::bail;
use futures::{Stream, StreamExt, pin_mut};
use nsclass_runtime::Latch;
use nsclass_shared::lease::{Action, Elector, Lost, Moment, Timing, Write, WriteResult};
use tokio_util::sync::CancellationToken;

pub(crate) use fence::Fence;
pub use guard::LeaderGuard;
pub(crate) use guard::NotLeading;
pub use identity::identity;
pub use lease_api::{LeaseApi, WallClock};
use lease_api::{LeaseError, LeaseEvent};
pub(crate) use metrics::LeaderMetrics;
pub(crate) use refusals::Refusals;
pub(crate) use require_leader::RequireLeader;
pub use standing::Standing;
pub(crate) use standing::State;

/// A process that takes part in leader election.
pub struct Candidate {
    /// Reads and writes the Lease.
    pub lease: LeaseApi,
    /// The unique identity of this process.
    pub identity: String,
    /// The durations of leader election.
    pub timing: Timing,
    /// Allows writes while this replica leads.
    pub guard: LeaderGuard,
    /// The state for `/readyz`.
    pub standing: Arc<Standing>,
    /// The metrics.
    pub metrics: LeaderMetrics,
}

/// Whether the election loop continues after a step.
enum AfterStep {
    Continue,
    Stop,
}

impl Candidate {
    /// Takes part in leader election until `shutdown`. Then it refuses new writes, waits for those in progress, and
    /// releases the lease.
    ///
    /// It only watches the Lease until `may_lead` is set. The time spent watching counts towards the expiry of a dead
    /// leader's lease.
    ///
    /// # Errors
    /// The leadership was lost, so the process must exit.
    pub async fn run(self, may_lead: Latch, shutdown: CancellationToken) -> anyhow::Result<()> {
        // If this task panics, the lease is no longer renewed, so writes must stop then too.
        let _closed_at_the_end = self.guard.closes_on_drop();
        let mut elector = Elector::new(&self.identity, self.timing);
        let events = self.lease.watch();
        pin_mut!(events);

        tracing::info!(lease = %self.lease, identity = self.identity, "started leader election");
        loop {
            self.publish(&elector);
            match self.step(&mut elector, events.as_mut(), &may_lead, &shutdown).await? {
                AfterStep::Continue => {}
                AfterStep::Stop => break,
            }
        }
        self.stop_leading(elector).await;
        Ok(())
    }

    /// Asks the elector for its next action, and performs that action.
    async fn step(
        &self,
        elector: &mut Elector,
        events: impl Stream<Item = Result<LeaseEvent, LeaseError>> + Unpin,
        may_lead: &Latch,
        shutdown: &CancellationToken,
    ) -> anyhow::Result<AfterStep> {
        let now = self.guard.now();
        let action = elector.next(now);
        if shutdown.is_cancelled() {
            return Ok(AfterStep::Stop);
        }

        match action {
            Action::Stop(lost @ Lost::Released) => {
                tracing::warn!(lease = %self.lease, "the instance is released; stopping writes and releasing the lease");
                self.stop_leading(elector.clone()).await;
                bail!("{lost}; exiting, and waiting for that after the restart");
            }
            Action::Stop(lost) => {
                self.guard.close();
                self.standing.set_stopping();
                self.metrics.leader.set(0);
                bail!("leadership is lost: {lost}; exiting, so that another replica can lead");
            }
            Action::Wait(until) => self.wait(elector, events, self.guard.sleep_until(until), shutdown).await,
            Action::Read => Ok(self.read_lease(elector, now, shutdown).await),
            Action::Write(_) if !may_lead.is_set() => self.wait(elector, events, may_lead.wait(), shutdown).await,
            Action::Write(write) => {
                self.write_lease(elector, now, &write).await;
                Ok(AfterStep::Continue)
            }
        }
    }

    /// Reads the Lease and passes the result to the elector. Shutdown cancels the request.
    async fn read_lease(&self, elector: &mut Elector, started: Moment, shutdown: &CancellationToken) -> AfterStep {
        let request = self.with_timeout(elector, started, self.lease.read());
        let result = tokio::select! {
            () = shutdown.cancelled() => return AfterStep::Stop,
            result = request => result,
        };
        match result {
            Ok(record) => {
                if let Some(record) = &record {
                    self.standing.note_lease(record);
                }
                elector.read(self.guard.now(), record);
            }
            Err(error) => {
                elector.read_failed(self.guard.now());
                self.report_failure("read", &error);
            }
        }
        AfterStep::Continue
    }

    /// Writes the Lease and passes the result to the elector.
    ///
    /// Shutdown does not cancel the request. The API server might still execute a cancelled write, and other replicas
    /// would then have to wait until the lease expires.
    async fn write_lease(&self, elector: &mut Elector, started: Moment, write: &Write) {
        let result = match self.with_timeout(elector, started, self.lease.write(write)).await {
            Ok(record) => {
                self.standing.note_lease(&record);
                WriteResult::Written(record)
            }
            Err(LeaseError::Conflict) => WriteResult::Conflict,
            Err(error) => {
                self.report_failed_write(write, &error);
                WriteResult::Failed
            }
        };
        elector.answered(started, self.guard.now(), result);
    }

    /// Waits for `until`, or for the next event of the watch.
    async fn wait(
        &self,
        elector: &mut Elector,
        mut events: impl Stream<Item = Result<LeaseEvent, LeaseError>> + Unpin,
        until: impl Future<Output = ()>,
        shutdown: &CancellationToken,
    ) -> anyhow::Result<AfterStep> {
        tokio::select! {
            () = shutdown.cancelled() => return Ok(AfterStep::Stop),
            () = until => {}
            event = events.next() => match event {
                Some(event) => self.observe(elector, event),
                None => bail!("the watch of the lease ended"),
            },
        }
        Ok(AfterStep::Continue)
    }

    /// Passes an event of the watch to the elector.
    fn observe(&self, elector: &mut Elector, event: Result<LeaseEvent, LeaseError>) {
        let now = self.guard.now();
        match event {
            Ok(LeaseEvent::Current(record)) => {
                self.standing.note_lease(&record);
                elector.observe(now, record, false);
            }
            Ok(LeaseEvent::Deleted(record)) => elector.observe(now, record, true),
            Ok(LeaseEvent::Absent) => elector.observe_none(),
            Ok(LeaseEvent::Progress) => {}
            Err(error) => self.report_failure("watch", &error),
        }
    }

    /// Waits for a request until its timeout or the renew deadline, whichever comes first.
    async fn with_timeout<T>(
        &self,
        elector: &Elector,
        now: Moment,
        request: impl Future<Output = Result<T, LeaseError>>,
    ) -> Result<T, LeaseError> {
        let mut end = now + self.timing.request_timeout;
        if let Some(renew_deadline) = elector.leads_until() {
            end = end.min(renew_deadline);
        }
        tokio::select! {
            answer = request => answer,
            () = self.guard.sleep_until(end) => Err(LeaseError::NoAnswer),
        }
    }

    /// Publishes the current state: first to the guard, then to metrics, `/readyz` and the log.
    fn publish(&self, elector: &Elector) {
        let leads_until = elector.leads_until();
        if let Some(until) = leads_until {
            self.guard.extend(until);
        }
        self.metrics.leader.set(i64::from(leads_until.is_some()));
        self.metrics.transitions.set(elector.transitions().into());

        let state = match (leads_until, elector.holder()) {
            (Some(_), _) => State::Leading,
            (None, _) if elector.is_released() => State::Released,
            (None, Some(holder)) if holder != self.identity => State::StandingBy(holder.to_owned()),
            // No leader is known, so the last state stays.
            _ => return,
        };
        if self.standing.is(&state) {
            return;
        }

        if state == State::Released {
            tracing::warn!(lease = %self.lease, "the instance is released; nsclass release --undo resumes writes");
        } else if let State::StandingBy(leader) = &state {
            tracing::info!(leader, lease = %self.lease, "another replica leads; standing by");
        } else {
            tracing::info!(identity = self.identity, transitions = elector.transitions(), lease = %self.lease, "elected leader");
        }
        self.standing.set(state);
    }

    /// Counts and logs a failed write, and shows it in `/readyz`.
    fn report_failed_write(&self, write: &Write, error: &LeaseError) {
        self.metrics.failures.with_label_values(&["write"]).inc();
        let is_new = self.standing.note_failed_write(write.over.clone(), error);
        if is_new && error.needs_manual_action() {
            tracing::error!(lease = %self.lease, %error, "leader election is failing; retrying");
        } else if is_new {
            tracing::warn!(lease = %self.lease, request = "write", %error, "lease request failed; retrying");
        }
    }

    /// Counts and logs a failed read or watch. An error that needs manual action also makes `/readyz` fail.
    fn report_failure(&self, request: &'static str, error: &LeaseError) {
        self.metrics.failures.with_label_values(&[request]).inc();
        if self.standing.is_troubled_by(error) {
            tracing::debug!(lease = %self.lease, request, %error, "still failing; retrying");
        } else if error.needs_manual_action() {
            tracing::error!(lease = %self.lease, %error, "leader election is failing; retrying");
            self.standing.set_trouble(error.to_string());
        } else {
            tracing::warn!(lease = %self.lease, request, %error, "lease request failed; retrying");
        }
    }

    /// Stops leading: refuses new writes, waits for the writes in progress, then releases the lease. The next leader
    /// then never overlaps with our writes.
    async fn stop_leading(&self, mut elector: Elector) {
        self.standing.set_stopping();
        self.metrics.leader.set(0);
        if let Some(until) = elector.leads_until() {
            tokio::select! {
                () = self.guard.end_writes() => {}
                () = self.guard.sleep_until(until) => {
                    tracing::warn!("writes are still in flight after the renew deadline; letting the lease expire");
                    return;
                }
            }
        }

        self.guard.close();
        match self.release(&mut elector).await {
            Ok(true) => tracing::info!(lease = %self.lease, "lease released"),
            Ok(false) => {}
            Err(error) => tracing::warn!(lease = %self.lease, %error, "lease not released; it will expire"),
        }
    }

    /// Releases the lease. Returns `false` if this replica did not hold it.
    async fn release(&self, elector: &mut Elector) -> Result<bool, LeaseError> {
        let Some(write) = elector.release() else { return Ok(false) };
        let now = self.guard.now();
        match self.with_timeout(elector, now, self.lease.write(&write)).await {
            Ok(_) => return Ok(true),
            Err(LeaseError::Conflict) => {}
            Err(error) => return Err(error),
        }

        // The lease changed since it was read. Read it again and retry once.
        let record = self.with_timeout(elector, now, self.lease.read()).await?;
        elector.read(now, record);
        let Some(write) = elector.release() else { return Ok(false) };
        self.with_timeout(elector, now, self.lease.write(&write)).await?;
        Ok(true)
    }
}
