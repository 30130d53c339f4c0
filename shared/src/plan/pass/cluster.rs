//! Where a pass sends its requests.

use super::{Pass, Stop};
use crate::api::NamespaceClassBinding;
use crate::plan::{Desired, Outcome, Refusal, Situation, Step};

/// What a pass needs from outside: the API server and the pace of removals, or a model of them.
pub trait Cluster {
    /// Executes a step.
    fn send(&mut self, step: &Step) -> impl Future<Output = Outcome>;

    /// Checks with the API server what the pass began with: the namespace, its binding and its classes. `binding` is the last one
    /// that the pass has written or observed. A reconcile calls this at most once.
    fn confirm(&mut self, binding: Option<&NamespaceClassBinding>) -> impl Future<Output = Confirmation>;

    /// Whether a `ClusterRole` is known not to exist. The answer can come from a cache.
    fn lacks_cluster_role(&mut self, _name: &str) -> impl Future<Output = bool> {
        async { false }
    }

    /// Asks the API server whether this role binding could work in the place of the one that has its name. Changes nothing.
    fn try_role_binding(&mut self, _binding: &Desired) -> impl Future<Output = Trial> {
        async { Trial::Passed }
    }

    /// Asks the API server for the volume claims that the object with this UID owns, and returns their names.
    fn claims_owned_by(&mut self, _owner: &Desired, _uid: &str) -> impl Future<Output = Result<Vec<String>, Refusal>> {
        async { Ok(Vec::new()) }
    }
}

/// The result of [`Cluster::try_role_binding`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Trial {
    /// Only its name is taken.
    Passed,
    /// Its role does not exist.
    NoRole,
    /// It would be refused, or there was no answer.
    Refused(Refusal),
}

impl From<Outcome> for Trial {
    /// From the outcome of a creation in a dry run. The API server finds that a name is taken only after all other checks.
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Done | Outcome::Applied { .. } | Outcome::PreconditionFailed => Self::Passed,
            Outcome::Busy { refusal, .. } => Self::Refused(refusal),
            other => Self::Refused(other.into_refusal()),
        }
    }
}

/// Whether a pass may take something away.
#[derive(Debug)]
pub enum Confirmation {
    /// Yes, because it began with the true situation.
    Confirmed,
    /// No, because this is the true situation.
    Changed(Box<Situation>),
    /// No, because the API server could not be asked.
    Unknown,
}

impl<C: Cluster> Pass<'_, C> {
    /// Sends a request. The pass ends if the answer shows that it is out of date.
    pub(super) async fn send(&mut self, step: Step) -> Result<Outcome, Stop> {
        match self.send_even_if_outdated(step).await? {
            Outcome::Stale => Err(Stop::Outdated),
            outcome => Ok(outcome),
        }
    }

    /// Sends a request. If that takes something away, the situation is confirmed first.
    pub(super) async fn send_even_if_outdated(&mut self, step: Step) -> Result<Outcome, Stop> {
        if step.takes_away() || self.records.ends_exception(self.intent()) {
            self.confirm().await?;
        }
        Ok(match self.cluster.send(&step).await {
            // The cluster has tried again as often as it wants to.
            Outcome::Busy { refusal, .. } => Outcome::Refused(refusal),
            outcome => outcome,
        })
    }

    /// Ends the pass unless the API server confirms the situation.
    pub(super) async fn confirm(&mut self) -> Result<(), Stop> {
        if std::mem::replace(&mut self.is_confirmed, true) {
            return Ok(());
        }
        match self.cluster.confirm(self.progress.binding.as_deref()).await {
            Confirmation::Confirmed => Ok(()),
            Confirmation::Changed(live) => Err(Stop::PlanAgain(live)),
            Confirmation::Unknown => Err(Stop::Outdated),
        }
    }
}
