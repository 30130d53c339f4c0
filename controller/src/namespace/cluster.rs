//! Connects the pass to the real API server during one reconcile of a namespace.
//!
//! The pass does no I/O. It calls the trait [`Cluster`] for each request, and [`RealCluster`] implements that trait.
//!
//! The futures of requests are large, so each is boxed here. Otherwise they become part of every future of the pass,
//! and an unoptimised build, which keeps a copy for each `await`, fills the stack of its thread.

use std::time::Duration;

use nsclass_reconcile::{
    namespace::{Basis, Cluster, Confirmation, PendingLabel, Trial},
    object::{Desired, Refusal},
    request::{Cause, Outcome, Step},
};
use nsclass_shared::{
    api::NamespaceClassBinding,
    backoff::{jittered, random},
};

use super::{
    confirm,
    execute::execute_with_worker,
    label::LabelOffer,
    observe::{self, ObserveError, observe},
    roles, volume_claims,
    workers::Worker,
};
use crate::state::{context::Context, drift::PossibleDrift};

/// How often a step is retried if the API server is busy, before the reconcile continues without the step.
const MAX_BUSY_RETRIES: u32 = 3;
/// The longest Retry-After that a worker waits for. With a longer Retry-After, the namespace goes back into the queue.
const LONGEST_WAIT: Duration = Duration::from_secs(5);

pub(super) struct RealCluster<'a> {
    pub(super) context: &'a Context,
    /// The name of the namespace.
    pub(super) name: &'a str,
    pub(super) worker: &'a mut Worker,
    /// What the caches said when the reconcile began.
    pub(super) cached: &'a Basis,
    /// Whether all objects are compared, or only those in `drift`.
    pub(super) check_all: bool,
    pub(super) drift: PossibleDrift,
    pub(super) label: &'a LabelOffer,
    /// The longest Retry-After that the API server has sent during this reconcile.
    pub(super) retry_after: Duration,
    /// Set if `confirm` could not read from the API server.
    pub(super) error: Option<ObserveError>,
}

impl Cluster for RealCluster<'_> {
    async fn send(&mut self, step: &Step) -> Outcome {
        self.send_with_cause(step, Cause::default()).await
    }

    async fn send_with_cause(&mut self, step: &Step, cause: Cause<'_>) -> Outcome {
        let mut outcome = Box::pin(execute_with_worker(self.worker, self.context, self.name, step, cause)).await;
        // Retrying here costs one more request, while a new reconcile would repeat all reads and writes. The worker
        // sends nothing while it waits, so a busy API server gets fewer requests.
        for _ in 0..MAX_BUSY_RETRIES {
            let Outcome::Busy { after, .. } = &outcome else { break };
            self.retry_after = self.retry_after.max(*after);
            if *after > LONGEST_WAIT {
                break;
            }
            // The jitter subtracts up to 10%, so the factor 10/9 keeps the pause at or above the Retry-After.
            tokio::time::sleep(jittered(*after * 10 / 9, 10, random())).await;
            outcome = Box::pin(execute_with_worker(self.worker, self.context, self.name, step, cause)).await;
        }
        outcome
    }

    async fn offer_label(&mut self, label: PendingLabel) {
        self.label.offer(label).await;
    }

    async fn withdraw_label(&mut self) -> bool {
        self.label.withdraw().await
    }

    async fn lacks_cluster_role(&mut self, role: &str) -> bool {
        Box::pin(roles::is_missing(self.context, self.name, role)).await
    }

    async fn try_role_binding(&mut self, binding: &Desired) -> Trial {
        self.worker.trial(&binding.identity, Box::pin(roles::trial(self.context, self.name, binding))).await
    }

    async fn try_creation(&mut self, object: &Desired) -> Trial {
        self.worker.trial(&object.identity, Box::pin(roles::try_creation(self.context, object))).await
    }

    async fn claims_owned_by(&mut self, owner: &Desired, uid: &str) -> Result<Vec<String>, Refusal> {
        Box::pin(volume_claims::owned_by(self.context, self.name, &owner.identity, uid)).await
    }

    async fn confirm(&mut self, binding: Option<&NamespaceClassBinding>) -> Confirmation {
        match Box::pin(self.compare_with_live(binding)).await {
            Ok(confirmation) => confirmation,
            Err(error) => {
                self.error = Some(error);
                Confirmation::Unknown
            }
        }
    }
}

impl RealCluster<'_> {
    /// Checks that the cached inputs of the pass still match the API server, and collects the facts again if they do
    /// not. `binding` is the last binding that the pass has written.
    async fn compare_with_live(&self, binding: Option<&NamespaceClassBinding>) -> Result<Confirmation, ObserveError> {
        let Self { context, name, cached, check_all, .. } = *self;
        let live = confirm::read(context, name, Some(cached)).await?;
        if cached.holds(&live, binding) {
            return Ok(Confirmation::Confirmed);
        }

        tracing::debug!(namespace = name, "the caches are behind; starting again");
        let verdict = observe::verdict(context, name, &live);
        let situation = observe(context, name, &live, verdict, check_all, self.drift.clone()).await?;
        Ok(Confirmation::Changed(situation.into()))
    }
}

#[cfg(test)]
mod tests {
    use nsclass_reconcile::namespace;

    use super::*;

    fn size_of_future<'a, F: Future>(_: impl FnOnce(&'a mut RealCluster<'a>, &'a namespace::Situation) -> F) -> usize {
        size_of::<F>()
    }

    /// Unoptimised, the deepest repair needs about 100 times this size of its thread's stack, which has 2 MiB.
    #[test]
    fn the_future_of_a_pass_is_small_enough_for_the_stack() {
        let bytes = size_of_future(namespace::reconcile);
        assert!(bytes <= 10 << 10, "it has {bytes} bytes; box the future that has grown");
    }
}
