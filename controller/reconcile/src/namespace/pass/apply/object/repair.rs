//! Finds and undoes what others have changed in an object that has the wanted edit (class.md C34).

use nsclass_shared::{
    api::Drift,
    names::{DRIFT_ANNOTATION, OWNER_UID_ANNOTATION, RENDERED_ANNOTATION},
    reason::Reason,
};
use serde_json::json;

use super::{Applied, Applier, Attempt, Break, fail};
use crate::{
    inventory::object::{Hashes, State},
    live::{
        drift,
        object::{LiveObject, Ownership},
        role_binding::is_role_binding,
    },
    namespace::pass::cluster::Cluster,
    object::Desired,
    request::{Inspected, Outcome, Step},
};

impl<C: Cluster> Applier<'_, '_, C> {
    /// Looks for drift, and repairs it. The whole content is compared, because a client that can change the content can
    /// also forge the metadata.
    pub(super) async fn repair(&mut self) -> Result<Applied, Break> {
        let object = self.desired.reference();
        let Desired { manifest, exact, .. } = self.desired;
        let inspect = Step::Inspect { object, manifest: manifest.clone(), exact: *exact, marks: self.force };
        let inspected = match self.pass.send(inspect).await? {
            Outcome::Inspected(inspected) => Some(*inspected),
            Outcome::Read(None) => None,
            Outcome::PreconditionFailed => return Err(Break::Retry(Attempt::Inspect)),
            other => return Err(Break::Fail(other.into_refusal())),
        };
        if let Some(Inspected { live, .. }) = &inspected
            && self.is_edit(live)
        {
            return self.read_and_update().await;
        }

        self.findings.was_compared = true;
        if let Some(inspected) = inspected {
            return self.undo_difference(inspected).await;
        }
        if self.desired.may_stay_deleted() {
            return Ok(Applied::NotRepaired);
        }
        self.note_drift_or_fail("it was deleted".into())?;
        self.create().await
    }

    /// Acts on the comparison of the live object with its manifest, as the `drift` setting says.
    async fn undo_difference(&mut self, Inspected { live, difference }: Inspected) -> Result<Applied, Break> {
        let is_replaced = Some(&*live.uid) != self.recorded.uid();
        self.has_owners = self.force && self.has_unwanted_owners(&live);
        self.other_writers = live.beside().into_iter().map(|held| held.manager).collect();
        if is_replaced {
            let has_same_content = matches!(difference, Ok(None));
            return self.repair_replaced(live, has_same_content).await;
        }

        let has_our_fields = live.fields.as_ref() == self.recorded.hashes().map(|hashes| &hashes.fields);
        match difference {
            Ok(None) => return self.repair_metadata(live, has_our_fields).await,
            Ok(Some(changed)) => {
                if self.ignores() {
                    return Ok(Applied::NotRepaired);
                }
                self.note_drift_or_fail(drift::phrase(self.desired, &live, Some(&changed)))?;
            }
            // An admission policy now refuses what was applied before. The object is still correct.
            Err(_) if has_our_fields && !self.is_suspect => return Ok(Applied::Unchanged),
            // The comparison was refused, so only a write can show whether the content differs.
            Err(refusal) => match self.desired.settings.drift {
                Drift::Ignore => return Ok(Applied::NotRepaired),
                Drift::Report => return Err(Break::Fail(refusal)),
                Drift::Repair if has_our_fields => {}
                Drift::Repair => self.note_drift_or_fail(drift::phrase(self.desired, &live, None))?,
            },
        }

        if self.desired.exact {
            self.replace(live.uid, self.recorded_fields()).await
        } else {
            self.update(live.uid).await
        }
    }

    /// Handles a live object that has another UID than the recorded object.
    async fn repair_replaced(&mut self, live: LiveObject, has_same_content: bool) -> Result<Applied, Break> {
        self.is_suspect = true;
        if has_same_content && !self.repairs() && self.ownership(&live) == Ownership::Ours {
            return Err(self.continue_as_repair(live).await);
        }
        if (has_same_content && !self.repairs()) || self.desired.may_stay_deleted() {
            return Ok(Applied::Unchanged);
        }
        self.note_drift_or_fail("it was replaced by another object".into())?;
        self.read_and_update().await
    }

    /// Handles an object whose content is right. Its owner references or our entry in `managedFields` can still be
    /// wrong.
    async fn repair_metadata(&mut self, live: LiveObject, has_our_fields: bool) -> Result<Applied, Break> {
        if self.has_owners {
            self.note_drift_or_fail("it had an owner reference".into())?;
            return self.update(live.uid).await;
        }
        if has_our_fields || !self.repairs() {
            return Ok(Applied::Unchanged);
        }

        // While our entry in `managedFields` differs, the watch would miss the next change.
        self.is_suspect = false;
        self.note_drift_or_fail(drift::phrase(self.desired, &live, None))?;
        self.update(live.uid).await
    }

    /// Notes that another client changed the object. Fails the object unless the class repairs drift.
    fn note_drift_or_fail(&mut self, what: String) -> Result<(), Break> {
        if !self.repairs() {
            let drift = self.desired.settings.drift;
            let has_own = self.desired.manifest["metadata"]["annotations"][DRIFT_ANNOTATION].is_string();
            let source = if has_own { "its item" } else { "the class" };
            return Err(fail(Reason::Drifted, format!("{what}; not repaired, because {source} has drift: {drift:?}")));
        }
        self.findings.drift = Some(what);
        Ok(())
    }

    /// Records an object of ours that already has the wanted edit. What differs in it is drift, so a comparison follows.
    pub(super) async fn continue_as_repair(&mut self, live: LiveObject) -> Break {
        let Desired { identity, hash, version, .. } = self.desired;
        let is_restored = live.annotations.get(RENDERED_ANNOTATION).is_some_and(|mark| mark != hash);
        if is_restored {
            // The binding may only record a hash that the object has.
            let marks = json!({ OWNER_UID_ANNOTATION: self.namespace_uid(), RENDERED_ANNOTATION: hash });
            let patch = json!({ "metadata": { "annotations": marks } });
            if let Err(end) = self.patch(&live.uid, patch).await {
                return end;
            }
        }

        let hashes = Hashes { manifest: hash.clone(), fields: live.fields.unwrap_or_default() };
        self.recorded = State::Applied { uid: live.uid, hashes };
        self.findings.updated_uid = None;
        if let Some(record) = self.pass.records.object_mut(identity) {
            record.state = self.recorded.clone();
            record.version.clone_from(version);
        }
        Break::Retry(Attempt::Inspect)
    }

    /// Whether this refusal of an apply can be due to drift, while it is not known that the write is an edit. A role
    /// binding is replaced if need be, whatever the cause.
    pub(super) fn may_be_refused_repair(&self, reason: Reason) -> bool {
        matches!(reason, Reason::ApplyConflict | Reason::ImmutableField | Reason::InvalidManifest)
            && !self.findings.was_compared
            && !self.is_taking_over
            && !is_role_binding(&self.desired.identity)
    }

    /// Whether only a replacement could repair the object, and that would lose what is in it (class.md C149).
    pub(super) fn is_refused_repair(&self, reason: Reason) -> bool {
        // The remedy for a volume claim that has grown is another one.
        let holds_data = self.desired.identity.group_kind().holds_data();
        match reason {
            _ if !self.findings.was_compared || holds_data => false,
            Reason::InvalidManifest => true,
            Reason::ImmutableField => !self.desired.owns_its_name(),
            _ => false,
        }
    }

    /// The failure of a repair that the API server refuses with these words.
    pub(super) fn drifted(&self, refusal: &str) -> Break {
        fail(Reason::Drifted, drift::refused_repair(self.findings.drift.as_deref(), &self.other_writers, refusal))
    }
}
