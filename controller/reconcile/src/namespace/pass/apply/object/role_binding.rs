//! Takes access away from a role binding whose manifest was refused (class.md C50).
//!
//! A failed update must not keep a removed group in its role. So the pass patches, replaces or deletes the live role
//! binding, as `access/table.rs` decides. A live subject is *named* if the manifest still has it, and otherwise
//! *unnamed*. *Holders* are the subjects that keep a role which they should not have. The pass reports them.

use nsclass_shared::{class::render::Fallback, reason::Reason};
use serde_json::{Value, json};

use super::{Applier, Attempt, Break};
use crate::{
    live::{
        object::LiveObject,
        role_binding::{has_other_role, is_role_binding, names, role_of, subjects},
    },
    namespace::{
        access::{
            condition::Holders,
            table::{Access, AccessCase, FailedUpdate, Role},
        },
        pass::{
            Stop,
            apply::missing_role,
            binding,
            cluster::{Cluster, Trial},
        },
    },
    object::{Desired, Refusal},
    request::{Outcome, Step},
};

impl<C: Cluster> Applier<'_, '_, C> {
    /// Reads the role binding after `refusal`. If it is ours, takes away the access that the manifest no longer gives.
    /// In `findings.holders`, `None` means that the holders are unknown, and an empty value means that there are no
    /// holders.
    pub(super) async fn after_refused_role_binding(&mut self, refusal: Refusal) -> Result<Break, Stop> {
        let outcome = self.pass.send(Step::Read(self.desired.reference())).await?;
        match outcome {
            Outcome::Read(Some(live)) if self.may_take(&live) => return self.withdraw_access(&live, refusal).await,
            // The role binding is not ours. `Attempt::Recreate` does not delete it, and reports why.
            Outcome::Read(Some(_)) if refusal.reason == Reason::ImmutableField => {
                return Ok(Break::Retry(Attempt::Recreate));
            }
            Outcome::Read(Some(live)) => {
                self.findings.holders = None;
                self.note_subjects_of_others(&live);
            }
            Outcome::Read(None) => {
                self.findings.holders = Some(Holders::default());
                if self.pass.situation.only_reduces(&self.desired.identity) {
                    // The role binding is gone, and is not created again while the namespace waits for its new class.
                    // This flag makes the next pass read the role binding instead of trusting its record. That matters
                    // if the namespace returns to its old class.
                    self.findings.was_reduced = true;
                }
            }
            _ => self.findings.holders = None,
        }
        Ok(Break::Fail(refusal))
    }

    /// Takes away what the manifest no longer gives, as far as no named subject is harmed.
    async fn withdraw_access(&mut self, live: &LiveObject, mut refusal: Refusal) -> Result<Break, Stop> {
        // Compare the role and the subjects with the manifest.
        let manifest = &self.desired.manifest;
        let mut role = Role::Same;
        if has_other_role(&live.whole, manifest) {
            if let Some(obstacle) = self.obstacle_to_new_role().await {
                role = Role::OtherThatFails;
                refusal = obstacle;
            } else {
                role = Role::OtherThatWorks;
            }
        }
        // `keeps_all` is set if rendering could not determine which subjects may stay. All live subjects then count as
        // named.
        let keeps_all = matches!(self.fallback(), Some(Fallback::SubjectsOnly { keeps_all: true, .. }));
        let (named, mut unnamed): (Vec<_>, Vec<_>) =
            subjects(&live.whole).iter().partition(|subject| keeps_all || names(manifest, subject));

        // Send the request that the table chooses, and ask the table again with the result.
        let mut update = FailedUpdate { role, named: named.len(), unnamed: unnamed.len(), patch_has_failed: false };
        let access_remains = loop {
            match AccessCase::Failed(update).decide() {
                Access::Reduce => {
                    let is_reduced = self.keep_only(live, &named).await?;
                    if is_reduced {
                        update.unnamed = 0;
                        unnamed.clear();
                    } else {
                        update.patch_has_failed = true;
                    }
                }
                Access::Replace | Access::Delete => match self.delete_role_binding(live, role).await? {
                    Break::Fail(why) if update.role == Role::OtherThatWorks => {
                        update.role = Role::OtherThatFails;
                        refusal = why;
                    }
                    Break::Fail(_) => break true,
                    next => {
                        self.findings.holders = Some(Holders::default());
                        return Ok(next);
                    }
                },
                Access::Report => break true,
                _ => break false,
            }
        };
        if update.patch_has_failed && self.pass.situation.only_reduces(&self.desired.identity) {
            // Request a retry of the failed patch. The reported failure only says why the namespace waits for its new
            // class (see `while_leaving`), and that reason may not cause a retry.
            self.pass.progress.retry_later();
        }

        // Report the holders. Named subjects are holders too if the live role differs from the role in the manifest, or
        // if the role binding may only lose subjects. In the second case the manifest gives no access: it only lists
        // the subjects that need not be removed yet.
        let only_loses_subjects = self.pass.situation.switch.is_leaving_class
            || matches!(self.fallback(), Some(Fallback::SubjectsOnly { .. }));
        let mut holders: Vec<&Value> = Vec::new();
        if access_remains || only_loses_subjects {
            holders.extend(unnamed);
            if role != Role::Same || only_loses_subjects {
                holders.extend(named);
            }
        }
        self.findings.holders = Some(Holders::new(&live.whole, holders));
        Ok(Break::Fail(refusal))
    }

    /// Notes the holders of a role binding that is not ours. A role binding outside the namespace is skipped, because
    /// readers of the `NamespaceClassBinding` must not learn its subjects.
    pub(super) fn note_subjects_of_others(&mut self, live: &LiveObject) {
        let Desired { identity, manifest, .. } = self.desired;
        if is_role_binding(identity) && identity.namespace.as_ref() == Some(&self.pass.situation.observed.name) {
            let is_given = |subject: &&Value| names(manifest, subject) && !has_other_role(&live.whole, manifest);
            let others = subjects(&live.whole).iter().filter(|subject| !is_given(subject));
            self.findings.holders = Some(Holders::new(&live.whole, others));
        }
    }

    /// Why a role binding with the new role cannot work. A full quota and a missing `Role` do not count, because a
    /// tenant could cause them to keep the old role.
    async fn obstacle_to_new_role(&mut self) -> Option<Refusal> {
        if let Some(refusal) = self.own_refusal() {
            return Some(refusal);
        }
        let role = role_of(&self.desired.manifest);
        // A `Role` of the class that the controller may not create is missing through no fault of a tenant.
        let failures = &self.pass.progress.report.failures;
        let is_forbidden = failures
            .iter()
            .any(|failure| failure.object.as_ref() == Some(&role) && failure.reason == Reason::Forbidden);
        match self.pass.cluster.try_role_binding(self.desired).await {
            Trial::Refused(refusal) if refusal.reason != Reason::QuotaExceeded => Some(refusal),
            Trial::NoRole if role.namespace.is_none() || is_forbidden => Some(missing_role(&role)),
            _ => None,
        }
    }

    /// Deletes the live role binding. A change of role is recorded first, so that a pass after a crash creates the new
    /// role binding even if the class cannot be applied.
    async fn delete_role_binding(&mut self, live: &LiveObject, role: Role) -> Result<Break, Stop> {
        self.pass.confirm().await?;
        let applies_class = self.pass.intent().rendering().is_some();
        if role != Role::Same
            && let Some(record) = self.pass.records.object_mut(&self.desired.identity)
        {
            if applies_class || record.state.hashes().is_none() {
                record.state.doubt();
            } else {
                // Keep the hash of the applied manifest, which `doubt` would drop. If the stored revision of the class
                // is lost, a later pass needs this hash to prove that the class still gives the same manifest.
                record.state.forget_uid();
            }
            record.awaits_role = true;
            binding::write_ahead(self.pass).await?;
        }
        self.delete(live).await
    }

    /// Removes the holders from a deleted role binding that a finalizer keeps in effect.
    pub(super) async fn reduce_deleted_role_binding(&mut self, live: &LiveObject) -> Result<(), Stop> {
        let manifest = &self.desired.manifest;
        let stays = |subject: &&Value| names(manifest, subject) && !has_other_role(&live.whole, manifest);
        let (staying, mut going): (Vec<_>, Vec<_>) = subjects(&live.whole).iter().partition(stays);
        if !going.is_empty() {
            let is_reduced = self.keep_only(live, &staying).await?;
            if is_reduced {
                going.clear();
            }
        }
        self.findings.holders = Some(Holders::new(&live.whole, going));
        Ok(())
    }

    /// Patches the role binding so that it has only `subjects`. Returns false if the patch was refused.
    async fn keep_only(&mut self, live: &LiveObject, subjects: &[&Value]) -> Result<bool, Stop> {
        self.findings.was_reduced = true;
        let patch = Step::patch(self.desired.reference(), &live.uid, json!({ "subjects": subjects }));
        let outcome = self.pass.send(patch).await?;
        Ok(!matches!(outcome, Outcome::Refused(_)))
    }
}
