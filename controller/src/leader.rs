//! Leader election (scope.md S40–S42). [`nsclass_shared::lease::Elector`] makes the decisions, and this module sends
//! the requests.
//!
//! ```text
//! Lease ──watch, read──▶ Elector (pure) ──write──▶ Lease
//!                           └──▶ LeaderGuard ◀── checked by the client before every write
//! ```
//! A [`Candidate`] runs as a supervised task, and the process exits when it ends. A leader that lost its lease must
//! restart before it can lead again, so it never acts on outdated state.

pub(crate) mod connect;
mod fence;
mod guard;
mod identity;
mod lease_api;
mod metrics;
mod require_leader;
mod standing;

use std::sync::Arc;

use anyhow::bail;
use futures::{Stream, StreamExt, pin_mut};
use nsclass_shared::lease::{Action, Elector, Lost, Moment, Timing, WriteResult};
use nsclass_shared::runtime::Latch;
use tokio_util::sync::CancellationToken;

pub use fence::Fence;
pub use guard::{LeaderGuard, NotLeading};
pub use identity::identity;
pub use lease_api::{LeaseApi, WallClock};
use lease_api::{LeaseError, LeaseEvent};
pub use metrics::LeaderMetrics;
pub use require_leader::RequireLeader;
pub use standing::{Standing, State};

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

/// What to do after a step.
enum Next {
    Again,
    Stop,
}

impl Candidate {
    /// Takes part in leader election until `shutdown`. Then it refuses new writes, waits for those in progress, and
    /// releases the lease.
    ///
    /// # Errors
    /// The leadership was lost, so the process must exit.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let at_once = Latch::default();
        at_once.set();
        self.run_after(at_once, shutdown).await
    }

    /// The same, but it only watches the Lease until `may_lead` is set. The lease of a dead holder expires meanwhile.
    pub(crate) async fn run_after(self, may_lead: Latch, shutdown: CancellationToken) -> anyhow::Result<()> {
        // If this task panics, the lease is no longer renewed, so writes must stop then too.
        let _closed_at_the_end = self.guard.closes_on_drop();
        let mut elector = Elector::new(&self.identity, self.timing);
        let events = self.lease.watch();
        pin_mut!(events);
        tracing::info!(lease = %self.lease, identity = self.identity, "started leader election");
        loop {
            self.publish(&elector);
            match self.step(&mut elector, events.as_mut(), &may_lead, &shutdown).await? {
                Next::Again => {}
                Next::Stop => break,
            }
        }
        self.stop_leading(elector).await;
        Ok(())
    }

    async fn step(
        &self,
        elector: &mut Elector,
        events: impl Stream<Item = Result<LeaseEvent, LeaseError>> + Unpin,
        may_lead: &Latch,
        shutdown: &CancellationToken,
    ) -> anyhow::Result<Next> {
        let now = self.guard.now();
        match elector.next(now) {
            _ if shutdown.is_cancelled() => return Ok(Next::Stop),
            Action::Stop(lost @ Lost::Released) => {
                tracing::warn!(lease = %self.lease, "the instance is released; stopping writes and releasing the lease");
                self.stop_leading(elector.clone()).await;
                bail!("{lost}; exiting, and waiting for that after the restart");
            }
            Action::Stop(lost) => {
                self.guard.close();
                self.standing.stopping();
                self.metrics.leader.set(0);
                bail!("leadership is lost: {lost}; exiting, so that another replica can lead");
            }
            Action::Wait(until) => return self.wait(elector, events, self.guard.sleep_until(until), shutdown).await,
            Action::Write(_) if !may_lead.is_set() => {
                return self.wait(elector, events, may_lead.wait(), shutdown).await;
            }
            Action::Read => {
                let read = self.with_timeout(elector, now, self.lease.read());
                let read = tokio::select! {
                    () = shutdown.cancelled() => return Ok(Next::Stop),
                    read = read => read,
                };
                match read {
                    Ok(found) => elector.read(self.guard.now(), found),
                    Err(error) => {
                        elector.read_failed(self.guard.now());
                        self.failed("read", &error);
                    }
                }
            }
            // Shutdown does not cancel this request. The API server might still execute it, and other replicas would
            // then have to wait until the lease expires.
            Action::Write(write) => {
                let answer = match self.with_timeout(elector, now, self.lease.write(&write)).await {
                    Ok(record) => WriteResult::Written(record),
                    Err(LeaseError::Conflict) => WriteResult::Conflict,
                    Err(error) => {
                        self.failed("write", &error);
                        WriteResult::Failed
                    }
                };
                elector.answered(now, self.guard.now(), answer);
            }
        }
        Ok(Next::Again)
    }

    /// Waits for `until`, or for the next event of the watch.
    async fn wait(
        &self,
        elector: &mut Elector,
        mut events: impl Stream<Item = Result<LeaseEvent, LeaseError>> + Unpin,
        until: impl Future<Output = ()>,
        shutdown: &CancellationToken,
    ) -> anyhow::Result<Next> {
        tokio::select! {
            () = shutdown.cancelled() => return Ok(Next::Stop),
            () = until => {}
            event = events.next() => match event {
                Some(event) => self.observe(elector, event),
                None => bail!("the watch of the lease ended"),
            },
        }
        Ok(Next::Again)
    }

    fn observe(&self, elector: &mut Elector, event: Result<LeaseEvent, LeaseError>) {
        let now = self.guard.now();
        match event {
            Ok(LeaseEvent::Is(record)) => elector.observe(now, record, false),
            Ok(LeaseEvent::Was(record)) => elector.observe(now, record, true),
            Ok(LeaseEvent::Nothing) => elector.observe_none(),
            Ok(LeaseEvent::Progress) => {}
            Err(error) => self.failed("watch", &error),
        }
    }

    /// Runs a request with a timeout. It also stops when the renew deadline passes.
    async fn with_timeout<T>(
        &self,
        elector: &Elector,
        now: Moment,
        request: impl Future<Output = Result<T, LeaseError>>,
    ) -> Result<T, LeaseError> {
        let end = now + self.timing.request_timeout;
        let end = elector.leads_until().map_or(end, |until| until.min(end));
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

    fn failed(&self, request: &'static str, error: &LeaseError) {
        self.metrics.failures.with_label_values(&[request]).inc();
        if self.standing.is_troubled_by(error) {
            tracing::debug!(lease = %self.lease, request, %error, "still failing; retrying");
        } else if error.is_definite() {
            tracing::error!(lease = %self.lease, %error, "leader election is failing; retrying");
            self.standing.trouble(error.to_string());
        } else {
            tracing::warn!(lease = %self.lease, request, %error, "lease request failed; retrying");
        }
    }

    /// Stops leading: ends the writes in progress, refuses new ones, then releases the lease. The next leader then
    /// never overlaps with our writes.
    async fn stop_leading(&self, mut elector: Elector) {
        self.standing.stopping();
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
            // The lease changed since it was read. Read it again and retry once.
            Err(LeaseError::Conflict) => {}
            answer => return answer.map(|_| true),
        }
        elector.read(now, self.with_timeout(elector, now, self.lease.read()).await?);
        match elector.release() {
            Some(write) => self.with_timeout(elector, now, self.lease.write(&write)).await.map(|_| true),
            None => Ok(false),
        }
    }
}
