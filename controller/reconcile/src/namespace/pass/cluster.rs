//! The [`Cluster`] trait, through which a pass sends all its requests.
//!
//! The situation comes from caches. Before the pass takes anything away, it *confirms* the situation: it checks with the
//! API server that the caches were up to date.

use nsclass_shared::api::NamespaceClassBinding;

use super::{Pass, Stop, label::PendingLabel};
use crate::{
    namespace::{
        input::{intent::Intent, situation::Situation},
        status::progress::Progress,
    },
    object::{Desired, Refusal},
    request::{Cause, Outcome, Purpose, Step},
};

/// What a pass needs from outside: the API server and the rate limit for large removals, or a model of both.
pub trait Cluster {
    /// Executes a step.
    fn send(&mut self, step: &Step) -> impl Future<Output = Outcome>;

    /// Executes a step, and is told why. A pass calls this method, so that the controller can log the cause of a change.
    fn send_with_cause(&mut self, step: &Step, _cause: Cause<'_>) -> impl Future<Output = Outcome> {
        self.send(step)
    }

    /// Checks with the API server what the pass began with: the namespace, its binding and its classes. `binding` is
    /// the latest version that the pass has written or observed. A reconcile calls this method at most once.
    fn confirm(&mut self, binding: Option<&NamespaceClassBinding>) -> impl Future<Output = Confirmation>;

    /// Offers to set the label `nsclass.io/protected` beside the pass, in case the other objects take long.
    fn offer_label(&mut self, _label: PendingLabel) -> impl Future<Output = ()> {
        async {}
    }

    /// Ends that offer. Returns whether the label was set.
    fn withdraw_label(&mut self) -> impl Future<Output = bool> {
        async { false }
    }

    /// Whether a `ClusterRole` is known not to exist. The answer can come from a cache.
    fn lacks_cluster_role(&mut self, _name: &str) -> impl Future<Output = bool> {
        async { false }
    }

    /// Asks the API server whether this role binding could replace the live role binding of the same name. Changes
    /// nothing.
    fn try_role_binding(&mut self, _binding: &Desired) -> impl Future<Output = Trial> {
        async { Trial::Passed }
    }

    /// Asks the API server whether this object could be created once its name is free. Changes nothing.
    fn try_creation(&mut self, _object: &Desired) -> impl Future<Output = Trial> {
        async { Trial::Passed }
    }

    /// Asks the API server for the volume claims that the object with this UID owns, and returns their names.
    fn claims_owned_by(&mut self, _owner: &Desired, _uid: &str) -> impl Future<Output = Result<Vec<String>, Refusal>> {
        async { Ok(Vec::new()) }
    }
}

impl<'a> Cause<'a> {
    fn of(purpose: Purpose<'a>) -> Self {
        Self { purpose, ..Self::default() }
    }

    /// Adds the class and its revision.
    fn in_pass(self, progress: &'a Progress) -> Self {
        if let Intent::Converge(goal) = &progress.intent {
            return Self { class: Some(&goal.class), revision: goal.facts.revision, ..self };
        }

        let binding = progress.binding.as_deref();
        let class = binding.map(|binding| binding.spec.class_name.as_str());
        let revision = binding.and_then(|binding| binding.status.as_ref()?.revision);
        Self { class, revision, ..self }
    }
}

/// The result of [`Cluster::try_role_binding`] or [`Cluster::try_creation`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trial {
    /// The object could be created once its name is free.
    Passed,
    /// The role that the role binding refers to does not exist.
    NoRole,
    /// The API server would refuse the object, or did not answer.
    Refused(Refusal),
}

impl From<Outcome> for Trial {
    /// Reads the outcome of a dry-run creation. `PreconditionFailed` passes, because the API server finds that a name
    /// is taken only after all other checks.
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
    /// Yes, because the cached situation was up to date.
    Confirmed,
    /// No, because the situation has changed. The value is the live situation.
    Changed(Box<Situation>),
    /// No, because the API server could not be asked.
    Unknown,
}

impl<C: Cluster> Pass<'_, C> {
    /// Sends a request. The pass ends if the answer shows that the situation is out of date.
    pub(super) async fn send(&mut self, step: Step) -> Result<Outcome, Stop> {
        self.send_for(Purpose::Converge, step).await
    }

    /// Like [`Self::send`], for a request that can have another purpose.
    pub(super) async fn send_for(&mut self, purpose: Purpose<'_>, step: Step) -> Result<Outcome, Stop> {
        unless_outdated(self.request(Cause::of(purpose), step).await?)
    }

    /// Like [`Self::send_for`], for the write of a manifest. The pass adds the class and the previous manifest to `cause`.
    pub(super) async fn write(&mut self, cause: Cause<'_>, step: Step) -> Result<Outcome, Stop> {
        unless_outdated(self.request(cause, step).await?)
    }

    /// Sends a request, and leaves [`Outcome::Stale`] to the caller.
    pub(super) async fn send_even_if_outdated(&mut self, purpose: Purpose<'_>, step: Step) -> Result<Outcome, Stop> {
        self.request(Cause::of(purpose), step).await
    }

    /// The situation is confirmed first if the request takes something away, or if the pass may overwrite an object that
    /// was exempt from the class until now.
    async fn request(&mut self, cause: Cause<'_>, step: Step) -> Result<Outcome, Stop> {
        if step.takes_away() || self.records.ends_exception(self.intent()) {
            self.confirm().await?;
        }

        let previous = step.object().and_then(|object| self.situation.edit.previous_manifest(&object.identity));
        let cause = Cause { previous, ..cause }.in_pass(self.progress);
        Ok(match self.cluster.send_with_cause(&step, cause).await {
            // `Cluster::send` does not retry the request any further, so the request counts as refused.
            Outcome::Busy { refusal, .. } => Outcome::Refused(refusal),
            outcome => outcome,
        })
    }

    /// Ends the pass unless the API server confirms the situation.
    pub(super) async fn confirm(&mut self) -> Result<(), Stop> {
        if self.is_confirmed {
            return Ok(());
        }
        self.is_confirmed = true;
        match self.cluster.confirm(self.progress.binding.as_deref()).await {
            Confirmation::Confirmed => Ok(()),
            Confirmation::Changed(live) => Err(Stop::PlanAgain(live)),
            Confirmation::Unknown => Err(Stop::Outdated),
        }
    }
}

fn unless_outdated(outcome: Outcome) -> Result<Outcome, Stop> {
    match outcome {
        Outcome::Stale => Err(Stop::Outdated),
        outcome => Ok(outcome),
    }
}
