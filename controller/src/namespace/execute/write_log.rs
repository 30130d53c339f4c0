//! Logs the write of a step, if it has changed its object (class.md C135).

use nsclass_reconcile::request::{Cause, Precondition, Purpose, Step};
use nsclass_shared::identity::ObjectIdentity;

use crate::{
    change_log::{Change, ChangedObject},
    state::context::Context,
};

/// The log of one step.
#[derive(Clone, Copy)]
pub(super) struct WriteLog<'a> {
    pub(super) context: &'a Context,
    /// The namespace that is reconciled.
    pub(super) owner: &'a str,
    pub(super) step: &'a Step,
    pub(super) cause: Cause<'a>,
}

impl WriteLog<'_> {
    /// Sends a write, and logs it unless it has failed or changed nothing. `version_of` finds the resourceVersion in the
    /// response.
    pub(super) async fn send<T>(
        self,
        object: &ObjectIdentity,
        request: impl Future<Output = kube::Result<T>>,
        version_of: impl FnOnce(&T) -> Option<String>,
    ) -> kube::Result<T> {
        // This comes first, because the watch can report the write before its response arrives.
        let versions = &self.context.drift.versions;
        let old_version = versions.latest(self.owner, object).map(|version| version.to_string());

        let response = request.await?;
        let new_version = version_of(&response);
        versions.note(self.owner, object, new_version.as_deref());

        if new_version.is_none() || new_version != old_version {
            self.changed(object);
        }
        Ok(response)
    }

    /// Logs that the step has changed this object.
    pub(super) fn changed(self, identity: &ObjectIdentity) {
        let Cause { class, revision, purpose, .. } = self.cause;
        let reason = if let Purpose::Remove(reason) = purpose { Some(reason) } else { None };
        if let Some((change, message)) = describe(self.step, purpose) {
            ChangedObject { identity, owner: self.owner, class, revision, reason }.log(change, message);
        }
    }
}

/// What a step does to its object. `None` for reads, and for the operator's own bookkeeping.
fn describe<'a>(step: &Step, purpose: Purpose<'a>) -> Option<(Change<'a>, &'static str)> {
    Some(match step {
        Step::Apply { .. } | Step::Replace { .. } | Step::Patch { .. } => {
            let creates = matches!(step, Step::Apply { precondition: Precondition::Absent, .. });
            match purpose {
                Purpose::Repair(what) => (Change::Repaired(what), "drift repaired"),
                _ if creates => (Change::Created, "created an object"),
                Purpose::Adopt => (Change::Adopted, "adopted an object"),
                _ => (Change::Updated, "updated an object"),
            }
        }
        Step::Revoke { .. } => (Change::Revoked, "emptied a role or role binding that has finalizers"),
        Step::Delete { .. } => (Change::Deleted, "deleted an object"),
        Step::Disown { .. } => (Change::Released, "released an object; it stays, and is no longer managed"),
        Step::MarkProtected { protected: true, .. } => (Change::Updated, "set the label nsclass.io/protected"),
        Step::MarkProtected { protected: false, .. } => (Change::Updated, "removed the label nsclass.io/protected"),
        Step::Read(_)
        | Step::Inspect { .. }
        | Step::TryAdoption { .. }
        | Step::AskPace { .. }
        | Step::WriteBinding(_)
        | Step::RecordSuccess(_)
        | Step::DeleteBinding(_)
        | Step::HoldNamespace { .. }
        | Step::FreeNamespace { .. } => return None,
    })
}
