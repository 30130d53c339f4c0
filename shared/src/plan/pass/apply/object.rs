//! The requests for one object of a class (class.md C31, C33, C34). Its record says which comes first. If another client gets in
//! between, the next attempt begins with a read.

mod role_binding;

use serde_json::{Value, json};

use crate::api::{Adoption, Drift, Immutable};
use crate::class::rank::Rank;
use crate::class::render::Fallback;
use crate::names::{ADOPT_FOR_ANNOTATION, OBJECT_NAMESPACE_LABEL, OWNER_UID_ANNOTATION};
use crate::plan::access::condition::Holders;
use crate::plan::input::exceptions::{names_object, released};
use crate::plan::live::role_binding::is_role_binding;
use crate::plan::live::{drift, fields, stateful_set};
use crate::plan::pass::{Pass, Stop, binding};
use crate::plan::record::object::State;
use crate::plan::{Cluster, Desired, Inspected, Intent, LiveObject, Outcome, Ownership, Precondition, Refusal, Step};
use crate::reason::Reason;
use crate::text::first_few;

/// If another client keeps creating and deleting the object, the next pass continues.
const MAX_ATTEMPTS: u8 = 6;

/// How an object is in the end, unless it has failed.
#[derive(Debug)]
pub(super) enum Applied {
    Unchanged,
    /// It may differ, and is not repaired: not yet, or because its class ignores drift.
    NotRepaired,
    /// It is as the class says. `fields` is the hash of our entry in `managedFields`.
    Written {
        uid: String,
        fields: String,
    },
}

/// What was learned about the object on the way.
#[derive(Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(super) struct Findings {
    /// The change by another client that was to be undone.
    pub(super) drift: Option<String>,
    pub(super) was_created: bool,
    /// Its content was compared with the manifest.
    pub(super) was_compared: bool,
    /// It existed, with our marks.
    pub(super) was_ours: bool,
    /// It was changed, although its update has failed.
    pub(super) was_reduced: bool,
    /// It was deleted, so that it can be created again.
    pub(super) was_deleted: bool,
    /// The UID for which an update was sent.
    pub(super) updated_uid: Option<String>,
    /// Who keeps a role that the manifest does not give them, after a role binding was read for that.
    pub(super) holders: Option<Holders>,
}

/// How an attempt begins.
enum Attempt {
    Create,
    Read,
    Update(String),
    Inspect,
    Recreate,
}

/// Why an attempt ends without a result.
enum Break {
    Retry(Attempt),
    Fail(Refusal),
    Stop(Stop),
}

impl From<Stop> for Break {
    fn from(stop: Stop) -> Self {
        Self::Stop(stop)
    }
}

/// One object in one pass.
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
struct Object<'p, 'a, C> {
    pass: &'p mut Pass<'a, C>,
    desired: &'p Desired,
    /// Its record before the first request.
    recorded: State,
    /// Its item cannot be applied now, and it is not known to exist. It is changed only if it turns out to be there, and ours.
    is_doubtful: bool,
    /// Whether an object of others with its name may be taken over.
    adopts: bool,
    /// Whether to take fields from other managers.
    force: bool,
    /// Others may have added fields and hidden that in `managedFields`.
    is_suspect: bool,
    /// Another object has the name of a guardrail, grant or copy of ours.
    is_usurped: bool,
    /// It is a guardrail or grant with owner references, by which the garbage collector could be made to delete it.
    has_owners: bool,
    findings: Findings,
}

/// Makes the object as `desired` says, with as few requests as its record allows.
pub(super) async fn apply(
    pass: &mut Pass<'_, impl Cluster>,
    desired: &Desired,
) -> Result<(Result<Applied, Refusal>, Findings), Stop> {
    let (observed, identity) = (&pass.situation.observed, &desired.identity);
    let suspect = observed.suspects.get(identity);
    // Others could write it while it was an exception. Now it is taken back, whoever has it.
    let was_exception =
        !desired.is_elsewhere() && released(observed.status()).any(|entry| names_object(entry, identity));
    let recorded = pass.records.object(identity).map_or(State::New, |record| record.state.clone());
    let first = match (&recorded, suspect) {
        _ if pass.situation.only_reduces(identity) => Attempt::Read,
        (State::New, _) if !was_exception => Attempt::Create,
        (State::Applied { uid, hashes }, _) if hashes.manifest != desired.hash => Attempt::Update(uid.clone()),
        (State::Applied { .. }, None) => return Ok((Ok(Applied::Unchanged), Findings::default())),
        (State::Applied { .. }, Some(suspect)) if suspect.waits && desired.settings.drift == Drift::Repair => {
            return Ok((Ok(Applied::NotRepaired), Findings::default()));
        }
        (State::Applied { .. }, Some(_)) => Attempt::Inspect,
        _ => Attempt::Read,
    };
    let is_being_replaced = pass.records.object(identity).is_some_and(|record| record.extras.awaits_role);
    let is_doubtful =
        recorded.uid().is_none() && !is_being_replaced && !pass.intent().rendering().is_some_and(|it| it.has(identity));
    let mut object = Object {
        pass,
        desired,
        recorded,
        is_doubtful,
        adopts: was_exception || desired.settings.adoption == Adoption::Adopt,
        force: was_exception || desired.settings.drift == Drift::Repair,
        is_suspect: was_exception || suspect.is_some_and(|suspect| suspect.seen),
        is_usurped: was_exception && desired.owns_its_name(),
        has_owners: false,
        findings: Findings::default(),
    };
    let mut attempt = first;
    for _ in 0..MAX_ATTEMPTS {
        match object.attempt(attempt).await {
            Ok(applied) => return Ok((Ok(applied), object.findings)),
            Err(Break::Fail(refusal)) => return Ok((Err(refusal), object.findings)),
            Err(Break::Stop(stop)) => return Err(stop),
            Err(Break::Retry(next)) => attempt = next,
        }
    }
    let message = "another client keeps creating and deleting it".to_owned();
    Ok((Err(Refusal { reason: Reason::ApplyFailed, message }), object.findings))
}

impl<C: Cluster> Object<'_, '_, C> {
    async fn attempt(&mut self, attempt: Attempt) -> Result<Applied, Break> {
        if let Some(refusal) = self.own_refusal() {
            return Err(match self.after_failed_write(Outcome::Refused(refusal.clone())).await {
                Break::Retry(_) => Break::Fail(refusal),
                end => end,
            });
        }
        let applied = match attempt {
            Attempt::Create => self.create().await,
            Attempt::Read => self.read_and_update().await,
            Attempt::Update(uid) => self.update(uid).await,
            Attempt::Inspect => self.repair().await,
            Attempt::Recreate => self.delete_to_recreate().await,
        }?;
        if let Applied::Written { uid, .. } = &applied
            && std::mem::take(&mut self.has_owners)
        {
            let patch = Step::patch(self.desired.reference(), uid, json!({ "metadata": { "ownerReferences": null } }));
            match self.pass.send(patch).await? {
                Outcome::Done | Outcome::Applied { .. } => {}
                Outcome::PreconditionFailed | Outcome::Read(None) => return Err(Break::Retry(Attempt::Read)),
                other => return Err(Break::Fail(other.into_refusal())),
            }
        }
        Ok(applied)
    }

    async fn create(&mut self) -> Result<Applied, Break> {
        if self.is_doubtful {
            return Ok(Applied::NotRepaired);
        }
        if self.pass.situation.is_leaving_class && self.desired.rank() == Rank::Grant {
            return Err(Break::Fail(self.while_switch_waits("it is not created again")));
        }
        self.findings.updated_uid = None;
        // With the UID of its predecessor in the binding, a crash would leave an object that looks like that of others.
        if self.pass.records.object_mut(&self.desired.identity).is_some_and(|record| record.state.forget_uid()) {
            binding::write_ahead(self.pass).await?;
        }
        match self.pass.send(self.apply_step(Precondition::Absent)).await? {
            Outcome::Applied { uid, fields, .. } => {
                self.findings.was_created = true;
                Ok(Applied::Written { uid, fields })
            }
            // The object may exist although its creation was refused.
            other => Err(self.after_failed_write(other).await),
        }
    }

    /// Updates the object if it is ours, or may become ours.
    async fn read_and_update(&mut self) -> Result<Applied, Break> {
        let live = self.read().await?;
        if std::mem::take(&mut self.is_doubtful) && self.ownership(&live) != Ownership::Ours {
            return Ok(Applied::NotRepaired);
        }
        self.has_owners = self.has_owners(&live);
        if live.deleting_since.is_some() && is_role_binding(&self.desired.identity) && self.may_take(&live) {
            self.reduce_deleted_role_binding(&live).await?;
        }
        ensure_not_being_deleted(&live)?;
        let home = &self.pass.situation.observed.name;
        let was_recorded = self.recorded.uid().is_some() || self.recorded.hashes().is_some();
        match self.ownership(&live) {
            Ownership::Ours => {
                self.findings.was_ours = true;
                self.pass.progress.report.lost |= self.pass.situation.observed.binding.is_none();
                let is_restored =
                    live.annotations.get(OWNER_UID_ANNOTATION).is_some_and(|uid| uid != self.namespace_uid());
                // What tenants may change comes back from a backup as it is, unless access may have been withdrawn since.
                let may_give_more = self.desired.rank() == Rank::Grant && self.pass.situation.has_changed_keys;
                if is_restored && !self.repairs() && !may_give_more {
                    return Ok(Applied::Written { uid: live.uid, fields: String::new() });
                }
            }
            // A tenant must not get the name by creating the object again faster than we do.
            Ownership::Foreign if was_recorded && self.desired.owns_its_name() && self.force => self.is_usurped = true,
            // Otherwise a user who chooses the name of a namespace could take any object of the target.
            Ownership::Foreign
                if self.desired.is_elsewhere() && live.annotations.get(ADOPT_FOR_ANNOTATION) != Some(home) =>
            {
                let consent = format!("adoption also needs the annotation {ADOPT_FOR_ANNOTATION}={home} on it");
                return Err(fail(Reason::NotOwned, format!("it already exists ({}); {consent}", live.held_by())));
            }
            Ownership::Foreign if self.adopts => self.force = true,
            Ownership::Foreign => {
                self.note_subjects_of_others(&live);
                return Err(fail(Reason::NotOwned, format!("it already exists ({})", live.held_by())));
            }
            Ownership::AnotherNamespaces => {
                let whose = live.labels.get(OBJECT_NAMESPACE_LABEL).map_or("", String::as_str);
                return Err(fail(Reason::NotOwned, format!("it already exists and belongs to namespace {whose:?}")));
            }
        }
        self.update(live.uid).await
    }

    /// Sets our fields. If the object must be exact, it then removes those of others.
    async fn update(&mut self, uid: String) -> Result<Applied, Break> {
        let outcome = self.pass.send(self.apply_step(Precondition::Uid(uid.clone()))).await?;
        self.findings.updated_uid = Some(uid.clone());
        let must_be_exact = self.desired.exact && self.repairs();
        match outcome {
            Outcome::Applied { uid, fields, extended } if must_be_exact && (extended || self.is_suspect) => {
                self.replace(uid, fields).await
            }
            Outcome::Applied { uid, fields, .. } => Ok(Applied::Written { uid, fields }),
            // Fields that others added conflict with ours. Or admission changes ours, and theirs must go all the same.
            Outcome::Refused(Refusal { reason, .. })
                if (reason == Reason::InvalidManifest && self.findings.was_compared)
                    || (reason == Reason::AdmissionChanged && must_be_exact) =>
            {
                self.replace(uid, self.recorded_fields()).await
            }
            Outcome::Refused(refusal) if refusal.reason == Reason::ApplyConflict && self.ignores() => {
                self.update_the_rest(uid, refusal).await
            }
            other => Err(self.after_failed_write(other).await),
        }
    }

    /// Sets only those of our fields that others have not changed.
    async fn update_the_rest(&mut self, uid: String, conflict: Refusal) -> Result<Applied, Break> {
        let taken = self.read().await?.taken(&self.desired.manifest);
        let mut rest = Value::clone(&self.desired.manifest);
        for held in &taken {
            fields::remove(&mut rest, &held.fields.read());
        }
        let (object, precondition) = (self.desired.reference(), Precondition::Uid(uid));
        let step = Step::Apply { object, manifest: rest.into(), precondition, force: false };
        match if taken.is_empty() { Outcome::Refused(conflict) } else { self.pass.send(step).await? } {
            Outcome::Applied { uid, fields, .. } => Ok(Applied::Written { uid, fields }),
            other => Err(self.after_failed_write(other).await),
        }
    }

    /// Makes the object equal to the manifest. If our entry in `managedFields` is not the `expected` one then, an update follows.
    async fn replace(&mut self, uid: String, expected: String) -> Result<Applied, Break> {
        self.is_suspect = false;
        let (object, manifest) = (self.desired.reference(), self.desired.manifest.clone());
        match self.pass.send(Step::Replace { object, uid, manifest }).await? {
            Outcome::Applied { uid, fields, .. } if fields == expected => Ok(Applied::Written { uid, fields }),
            Outcome::Applied { uid, .. } => Err(Break::Retry(Attempt::Update(uid))),
            Outcome::Read(None) => Err(Break::Retry(Attempt::Create)),
            other => Err(self.after_failed_write(other).await),
        }
    }

    async fn after_failed_write(&mut self, outcome: Outcome) -> Break {
        let Desired { identity, settings, .. } = self.desired;
        let may_recreate =
            (settings.immutable == Immutable::Recreate || self.is_usurped) && !identity.group_kind().holds_data();
        match outcome {
            Outcome::PreconditionFailed => Break::Retry(Attempt::Read),
            Outcome::Refused(refusal) if is_role_binding(identity) => {
                self.after_refused_role_binding(refusal).await.unwrap_or_else(Break::Stop)
            }
            Outcome::Refused(Refusal { reason: Reason::ImmutableField, .. }) if may_recreate => {
                Break::Retry(Attempt::Recreate)
            }
            other => Break::Fail(other.into_refusal()),
        }
    }

    /// Deletes an object that no update can correct.
    async fn delete_to_recreate(&mut self) -> Result<Applied, Break> {
        let live = self.read().await?;
        ensure_not_being_deleted(&live)?;
        if !self.may_take(&live) {
            self.note_subjects_of_others(&live);
            return Err(if self.recorded.uid().is_some() {
                fail(
                    Reason::NotOwned,
                    format!("its nsclass.io labels or annotations were removed ({})", live.held_by()),
                )
            } else {
                fail(
                    Reason::ImmutableField,
                    "it differs in an immutable field, and adoption never deletes an object".into(),
                )
            });
        }
        if self.desired.identity.group_kind().is_stateful_set()
            && let Some(danger) = self.danger_to_claims(&live).await
        {
            let message = format!("it differs in an immutable field, and is not recreated, because {danger}");
            return Err(fail(Reason::ImmutableField, message));
        }
        Err(self.delete(&live).await?)
    }

    /// Why the deletion of a `StatefulSet` could delete volume claims, if it could (class.md C48).
    async fn danger_to_claims(&mut self, live: &LiveObject) -> Option<String> {
        if stateful_set::deletes_claims(&live.whole) {
            return Some("the retention policy Delete of the live object could delete its volume claims".to_owned());
        }
        if stateful_set::deletes_claims(&self.desired.manifest) {
            return Some("the retention policy Delete of the item could delete its volume claims".to_owned());
        }
        if !stateful_set::may_still_own_claims(&live.whole) {
            return None;
        }
        match self.pass.cluster.claims_owned_by(self.desired, &live.uid).await {
            Ok(claims) if claims.is_empty() => None,
            Ok(claims) => Some(format!("it still owns the volume claims {}", first_few(claims, ", "))),
            Err(refusal) => Some(format!(
                "the controller must list persistentvolumeclaims to see that it owns none, and cannot: {:.200}",
                refusal.message
            )),
        }
    }

    /// Sends the deletion. Returns how to go on.
    async fn delete(&mut self, live: &LiveObject) -> Result<Break, Stop> {
        let outcome = self.pass.send(Step::Delete { object: self.desired.reference(), uid: live.uid.clone() }).await?;
        self.findings.was_deleted |= matches!(outcome, Outcome::Read(None) | Outcome::DeleteAccepted);
        Ok(match outcome {
            Outcome::Read(None) => Break::Retry(Attempt::Create),
            Outcome::DeleteAccepted | Outcome::PreconditionFailed => Break::Retry(Attempt::Read),
            other => Break::Fail(other.into_refusal()),
        })
    }

    /// Compares the content, and not only the metadata: a client that can change the content can also forge the metadata.
    async fn repair(&mut self) -> Result<Applied, Break> {
        let (object, Desired { manifest, exact, .. }) = (self.desired.reference(), self.desired);
        let inspect = Step::Inspect { object, manifest: manifest.clone(), exact: *exact, marks: self.force };
        let inspected = match self.pass.send(inspect).await? {
            Outcome::Inspected(inspected) => Some(*inspected),
            Outcome::Read(None) => None,
            Outcome::PreconditionFailed => return Err(Break::Retry(Attempt::Inspect)),
            other => return Err(Break::Fail(other.into_refusal())),
        };
        self.findings.was_compared = true;
        if let Some(inspected) = inspected {
            return self.undo_difference(inspected).await;
        }
        self.note_drift("it was deleted".into())?;
        self.create().await
    }

    async fn undo_difference(&mut self, Inspected { live, difference }: Inspected) -> Result<Applied, Break> {
        let is_replaced = Some(&*live.uid) != self.recorded.uid();
        // If our entry in `managedFields` differs, the watch would miss the next change.
        let has_our_fields = live.fields.as_ref() == self.recorded.hashes().map(|hashes| &hashes.fields);
        self.is_suspect |= is_replaced;
        self.has_owners = self.force && self.has_owners(&live);
        match (difference, self.desired.settings.drift) {
            (Ok(None), _) if self.has_owners && !is_replaced => {
                self.note_drift("it had an owner reference".into())?;
                return self.update(live.uid).await;
            }
            (Ok(None), Drift::Repair) if has_our_fields && !is_replaced => return Ok(Applied::Unchanged),
            (Ok(None), Drift::Report | Drift::Ignore) if is_replaced && self.ownership(&live) == Ownership::Ours => {
                return Ok(Applied::Written { uid: live.uid, fields: self.recorded_fields() });
            }
            (Ok(None), Drift::Report | Drift::Ignore) => return Ok(Applied::Unchanged),
            _ if is_replaced => {
                self.note_drift("it was replaced by another object".into())?;
                return self.read_and_update().await;
            }
            // An admission policy now refuses what was applied before. The object is still correct.
            (Err(_), _) if has_our_fields && !self.is_suspect => return Ok(Applied::Unchanged),
            (_, Drift::Ignore) => return Ok(Applied::NotRepaired),
            (Err(refusal), Drift::Report) => return Err(Break::Fail(refusal)),
            // It is unknown whether the object differs. A write shows that.
            (Err(_), Drift::Repair) if has_our_fields => {}
            (Ok(None), Drift::Repair) => {
                self.is_suspect = false;
                self.note_drift(drift::phrase(self.desired, &live, None))?;
                return self.update(live.uid).await;
            }
            (difference, _) => {
                self.note_drift(drift::phrase(self.desired, &live, difference.ok().flatten().as_ref()))?;
            }
        }
        if self.desired.exact {
            self.replace(live.uid, self.recorded_fields()).await
        } else {
            self.update(live.uid).await
        }
    }

    /// Another client changed the object. That is a failure unless the class repairs drift.
    fn note_drift(&mut self, what: String) -> Result<(), Break> {
        if !self.repairs() {
            let drift = self.desired.settings.drift;
            return Err(fail(Reason::Drifted, format!("{what}; not repaired, because the class has drift: {drift:?}")));
        }
        self.findings.drift = Some(what);
        Ok(())
    }

    /// The live object. If there is none, the next attempt creates it.
    async fn read(&mut self) -> Result<LiveObject, Break> {
        match self.pass.send(Step::Read(self.desired.reference())).await? {
            Outcome::Read(Some(live)) => Ok(*live),
            Outcome::Read(None) => Err(Break::Retry(Attempt::Create)),
            other => Err(Break::Fail(other.into_refusal())),
        }
    }

    fn apply_step(&self, precondition: Precondition) -> Step {
        let (object, manifest) = (self.desired.reference(), self.desired.manifest.clone());
        // Subjects and rules are one field each. If that stayed a tenant's, nobody in it could lose access (C50).
        Step::Apply { object, manifest, precondition, force: self.force || self.desired.rank() == Rank::Grant }
    }

    /// Whether the live object is ours, or has taken a name that only ours may have.
    fn may_take(&self, live: &LiveObject) -> bool {
        let ownership = self.ownership(live);
        ownership == Ownership::Ours || (ownership == Ownership::Foreign && self.is_usurped)
    }

    /// Why the object is treated as if the API server refused its manifest. A role binding can then only lose subjects.
    fn own_refusal(&self) -> Option<Refusal> {
        let (reason, message) = if self.pass.situation.unpermitted.contains(&self.desired.identity) {
            (Reason::ApplyFailed, "policy.permit no longer allows it")
        } else if matches!(self.fallback(), Some(Fallback::SubjectsOnly { .. })) {
            (Reason::RenderFailed, "it keeps its role, and gains no subject")
        } else if self.pass.situation.only_reduces(&self.desired.identity) {
            return Some(self.while_switch_waits("it gives no new access"));
        } else {
            return None;
        };
        Some(Refusal { reason, message: message.into() })
    }

    /// It has the reason for which the switch waits, so that the binding has one remedy.
    fn while_switch_waits(&self, what: &str) -> Refusal {
        let reason = if let Intent::Hold(_, reason, _) = self.pass.intent() { *reason } else { Reason::OptingOut };
        Refusal { reason, message: format!("{what} while the switch of class waits") }
    }

    fn fallback(&self) -> Option<&Fallback<Desired>> {
        self.pass.situation.items.fallback(&self.desired.identity)
    }

    fn repairs(&self) -> bool {
        self.desired.settings.drift == Drift::Repair
    }

    fn ignores(&self) -> bool {
        self.desired.settings.drift == Drift::Ignore
    }

    fn recorded_fields(&self) -> String {
        self.recorded.hashes().map(|hashes| hashes.fields.clone()).unwrap_or_default()
    }

    fn has_owners(&self, live: &LiveObject) -> bool {
        self.desired.rank().is_exact() && !live.owners.is_empty()
    }

    fn namespace_uid(&self) -> &str {
        self.pass.intent().namespace().map_or("", |namespace| &namespace.uid)
    }

    fn ownership(&self, live: &LiveObject) -> Ownership {
        live.ownership_given(
            self.recorded.uid(),
            &self.desired.identity,
            &self.pass.situation.observed.name,
            self.namespace_uid(),
        )
    }
}

fn ensure_not_being_deleted(live: &LiveObject) -> Result<(), Break> {
    if live.deleting_since.is_none() {
        return Ok(());
    }
    let finalizers =
        (!live.finalizers.is_empty()).then(|| format!(" and waits for the finalizers {}", live.finalizers.join(", ")));
    let message = format!("it is being deleted{}; it will be recreated afterwards", finalizers.unwrap_or_default());
    Err(fail(Reason::ApplyFailed, message))
}

fn fail(reason: Reason, message: String) -> Break {
    Break::Fail(Refusal { reason, message })
}
