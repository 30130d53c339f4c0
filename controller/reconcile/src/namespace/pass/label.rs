//! Sets the label `nsclass.io/protected` beside a pass that is slow, as when the admission of a Secret hangs (class.md C67).
//!
//! A pass sends one request at a time, and a new quota gets its status a moment after its creation. So when the pass has
//! applied the guardrails, it offers the rest of this work to its [`Cluster`](super::cluster::Cluster), and goes on.

use crate::{
    live::object::LiveObject,
    object::ObjectRef,
    request::{Outcome, Step},
};

/// A namespace whose guardrails are applied, and that lacks the label.
#[derive(Clone, Debug)]
pub struct PendingLabel {
    pub(super) namespace_uid: String,
    pub(super) quotas: Vec<ObjectRef>,
}

impl PendingLabel {
    /// Sets the label if all quotas are enforced. Returns the outcome of that request, or `None` if it is not sent yet.
    pub async fn try_to_set<F: Future<Output = Outcome>>(&self, send: impl Fn(Step) -> F) -> Option<Outcome> {
        for quota in &self.quotas {
            let read = send(Step::Read(quota.clone())).await;
            if !matches!(read, Outcome::Read(Some(live)) if is_enforced(&live)) {
                return None;
            }
        }
        Some(send(Step::MarkProtected { uid: self.namespace_uid.clone(), protected: true }).await)
    }
}

/// The API server takes the limits of a quota from its status, which the controller-manager writes.
pub(super) fn is_enforced(quota: &LiveObject) -> bool {
    let mut limits = quota.whole["spec"]["hard"].as_object().into_iter().flatten();
    limits.all(|(resource, _)| !quota.whole["status"]["hard"][resource].is_null())
}
