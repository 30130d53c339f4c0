//! The requests for a role binding whose manifest was refused. `access/table.rs` decides which are sent (class.md C50).

use serde_json::{Value, json};

use super::{Attempt, Break, Object};
use crate::class::render::Fallback;
use crate::plan::access::condition::Holders;
use crate::plan::access::table::{Access, Case, FailedUpdate, Role};
use crate::plan::live::role_binding::{has_other_role, is_role_binding, names, role_of, subjects};
use crate::plan::pass::apply::missing_role;
use crate::plan::pass::{Stop, binding};
use crate::plan::{Cluster, Desired, LiveObject, Outcome, Refusal, Step, Trial};
use crate::reason::Reason;

impl<C: Cluster> Object<'_, '_, C> {
    /// Takes from the live role binding what its manifest no longer gives, as far as that harms no subject that is still named.
    pub(super) async fn after_refused_role_binding(&mut self, mut refusal: Refusal) -> Result<Break, Stop> {
        let live = match self.pass.send(Step::Read(self.desired.reference())).await? {
            Outcome::Read(Some(live)) if self.may_take(&live) => live,
            // That attempt says why an object of others is not deleted.
            Outcome::Read(Some(_)) if refusal.reason == Reason::ImmutableField => {
                return Ok(Break::Retry(Attempt::Recreate));
            }
            outcome => {
                self.findings.holders = (outcome == Outcome::Read(None)).then(Holders::default);
                // If the switch is taken back, the next pass must not believe that it exists.
                self.findings.was_reduced |= outcome == Outcome::Read(None) && self.pass.situation.is_leaving_class;
                if let Outcome::Read(Some(live)) = &outcome {
                    self.note_subjects_of_others(live);
                }
                return Ok(Break::Fail(refusal));
            }
        };
        let (manifest, mut role) = (&self.desired.manifest, Role::Same);
        if has_other_role(&live.whole, manifest) {
            (role, refusal) = match self.obstacle_to_new_role().await {
                Some(obstacle) => (Role::OtherThatFails, obstacle),
                None => (Role::OtherThatWorks, refusal),
            };
        }
        let (is_limited, keeps_all) = match self.fallback() {
            Some(Fallback::SubjectsOnly { keeps_all, .. }) => (true, *keeps_all),
            _ => (self.pass.situation.is_leaving_class, false),
        };
        let (named, mut unnamed): (Vec<_>, Vec<_>) =
            subjects(&live.whole).iter().partition(|subject| keeps_all || names(manifest, subject));
        let mut update = FailedUpdate { role, named: named.len(), unnamed: unnamed.len(), patch_has_failed: false };
        let is_reported = loop {
            match Case::Failed(update).decide() {
                Access::Reduce if self.keep_only(&live, &named).await? => (update.unnamed, unnamed) = (0, Vec::new()),
                Access::Reduce => update.patch_has_failed = true,
                Access::Replace | Access::Delete => match self.delete_role_binding(&live, role).await? {
                    Break::Fail(why) if update.role == Role::OtherThatWorks => {
                        (update.role, refusal) = (Role::OtherThatFails, why);
                    }
                    Break::Fail(_) => break true,
                    next => {
                        self.findings.holders = Some(Holders::default());
                        return Ok(next);
                    }
                },
                access => break access == Access::Report,
            }
        };
        if update.patch_has_failed && self.pass.situation.is_leaving_class {
            // The reason of the switch is not tried again by itself.
            self.pass.progress.retry_later();
        }
        unnamed.extend(named.iter().filter(|_| role != Role::Same || is_limited));
        let holders = unnamed.into_iter().filter(|_| is_reported || is_limited);
        self.findings.holders = Some(Holders::new(&live.whole, holders));
        Ok(Break::Fail(refusal))
    }

    /// Notes the subjects that a role binding of others has beyond the manifest. Those of one outside the namespace are not shown to
    /// whoever may read its binding.
    pub(super) fn note_subjects_of_others(&mut self, live: &LiveObject) {
        let Desired { identity, manifest, .. } = self.desired;
        if is_role_binding(identity) && identity.namespace.as_ref() == Some(&self.pass.situation.observed.name) {
            let is_given = |subject: &&Value| names(manifest, subject) && !has_other_role(&live.whole, manifest);
            let others = subjects(&live.whole).iter().filter(|subject| !is_given(subject));
            self.findings.holders = Some(Holders::new(&live.whole, others));
        }
    }

    /// Why the new role binding cannot work, unless tenants control that.
    async fn obstacle_to_new_role(&mut self) -> Option<Refusal> {
        if let Some(refusal) = self.own_refusal() {
            return Some(refusal);
        }
        let role = role_of(&self.desired.manifest);
        // A `Role` of the class that the controller may not create is missing through no fault of a tenant.
        let failures = &self.pass.progress.report.failures;
        let is_forbidden =
            failures.iter().any(|it| it.object.as_ref() == Some(&role) && it.reason == Reason::Forbidden);
        match self.pass.cluster.try_role_binding(self.desired).await {
            Trial::Refused(refusal) if refusal.reason != Reason::QuotaExceeded => Some(refusal),
            Trial::NoRole if role.namespace.is_none() || is_forbidden => Some(missing_role(&role)),
            _ => None,
        }
    }

    /// The record comes first, so that a pass after a crash creates the new role binding also if its class cannot be applied.
    async fn delete_role_binding(&mut self, live: &LiveObject, role: Role) -> Result<Break, Stop> {
        self.pass.confirm().await?;
        let applies_class = self.pass.intent().rendering().is_some();
        if let Some(record) = self.pass.records.object_mut(&self.desired.identity).filter(|_| role != Role::Same) {
            if applies_class || record.state.hashes().is_none() {
                record.state.doubt();
            } else {
                // If the revision is lost, only the hash proves to the next pass that the item was not edited.
                record.state.forget_uid();
            }
            record.extras.awaits_role = true;
            binding::write_ahead(self.pass).await?;
        }
        self.delete(live).await
    }

    /// A finalizer keeps a deleted role binding in effect. It loses the subjects that should not have its role.
    pub(super) async fn reduce_deleted_role_binding(&mut self, live: &LiveObject) -> Result<(), Stop> {
        let manifest = &self.desired.manifest;
        let stays = |subject: &&Value| names(manifest, subject) && !has_other_role(&live.whole, manifest);
        let (staying, mut going): (Vec<_>, Vec<_>) = subjects(&live.whole).iter().partition(stays);
        if !going.is_empty() && self.keep_only(live, &staying).await? {
            going.clear();
        }
        self.findings.holders = Some(Holders::new(&live.whole, going));
        Ok(())
    }

    /// Returns whether the other subjects are gone.
    async fn keep_only(&mut self, live: &LiveObject, subjects: &[&Value]) -> Result<bool, Stop> {
        self.findings.was_reduced = true;
        let patch = Step::patch(self.desired.reference(), &live.uid, json!({ "subjects": subjects }));
        Ok(!matches!(self.pass.send(patch).await?, Outcome::Refused(_)))
    }
}
