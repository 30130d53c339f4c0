//! Creates, updates or repairs one object of a class (class.md C31, C33, C34).
//!
//! The work is a short series of *attempts*. The record of the object in the binding decides how the first attempt
//! begins. An attempt succeeds, fails, or names the next attempt: for example a read, if a creation finds that the name
//! is taken.
//!
//! The binding can be late or lost, so the object itself says what a write is. If its mark `nsclass.io/rendered` is not
//! the wanted hash, the write is an *edit*, under every `drift`. Otherwise it is a *repair*.
//!
//! An *exact* object must not have fields that others added.
//!
//! This file creates and updates. The files of its folder adopt, repair and recreate, and reduce a role binding.

mod adopt;
mod recreate;
mod repair;
mod role_binding;

use nsclass_shared::{
    api::{Adoption, Drift, Immutable},
    class::render::Fallback,
    identity::rank::Rank,
    names::{LEFT_BEHIND_ANNOTATION, OBJECT_NAMESPACE_LABEL},
    reason::Reason,
};
use serde_json::{Value, json};

use crate::{
    inventory::{
        exceptions::{names_object, released},
        object::State,
    },
    live::{
        marks,
        object::{LiveObject, Ownership},
        role_binding::is_role_binding,
    },
    namespace::{
        access::condition::Holders,
        input::intent::Intent,
        pass::{Pass, Stop, binding, cluster::Cluster},
    },
    object::{Desired, Refusal},
    request::{Cause, Outcome, Precondition, Purpose, Step},
};

/// If another client keeps changing or replacing the object, the next pass continues.
const MAX_ATTEMPTS: u8 = 6;

/// The result for an object that has not failed.
#[derive(Debug)]
pub(super) enum Applied {
    Unchanged,
    /// The object may differ, and is not repaired: not yet, or because its item ignores drift.
    NotRepaired,
    /// The object matches the class. `fields` is the hash of our entry in `managedFields`.
    Written {
        uid: String,
        fields: String,
    },
}

/// How much is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    Whole,
    /// An existing object stays as it is.
    IfMissing,
}

/// What the attempts have learned about the object, also if they fail.
#[derive(Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(super) struct Findings {
    /// The change by another client that was to be undone.
    pub(super) drift: Option<String>,
    pub(super) was_created: bool,
    /// The live content was compared with the manifest.
    pub(super) was_compared: bool,
    /// The object existed, with our marks.
    pub(super) was_ours: bool,
    /// The role binding may have lost subjects or be gone, although its update has failed. The next pass must read the
    /// role binding instead of trusting its record.
    pub(super) was_reduced: bool,
    /// The object was deleted, so that it can be created again.
    pub(super) was_deleted: bool,
    /// Whether a write was sent, and not only reads and dry runs.
    pub(super) was_write_sent: bool,
    /// The UID for which an update was sent.
    pub(super) updated_uid: Option<String>,
    /// The fields in which the update has left the values of others.
    pub(super) left_out: Vec<Vec<String>>,
    /// For a role binding: the subjects that keep a role which the manifest does not give them. `None` if these
    /// subjects are unknown, and empty if there are none.
    pub(super) holders: Option<Holders>,
}

/// How an attempt begins.
enum Attempt {
    Create,
    /// Read the object to learn who owns it, and then update it.
    Read,
    /// Update the object with this UID.
    Update(String),
    /// Compare the object with the manifest, and repair drift.
    Inspect,
    /// Delete the object, so that a later attempt can create it.
    Recreate,
}

/// Why an attempt ends without a result.
enum Break {
    /// Continue with the given attempt.
    Retry(Attempt),
    /// The object has failed. The pass goes on with the next object.
    Fail(Refusal),
    /// The whole pass ends.
    Stop(Stop),
}

impl From<Stop> for Break {
    fn from(stop: Stop) -> Self {
        Self::Stop(stop)
    }
}

/// The state that the attempts for one object share.
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
struct Applier<'p, 'a, C> {
    pass: &'p mut Pass<'a, C>,
    desired: &'p Desired,
    extent: Extent,
    /// The record of the object before the first request.
    recorded: State,
    /// The item cannot be applied now, and its object is not known to exist. The object is updated if it turns out to
    /// exist and to be ours, and is otherwise not created.
    is_doubtful: bool,
    /// The object was an exception until now, so it is taken back under every `adoption`.
    was_exception: bool,
    /// The live object is known to have the wanted edit already.
    has_edit: bool,
    /// The live object was not managed, and is being taken over.
    is_taking_over: bool,
    /// The live object was released for the data of others. It gets the item as an edit that overwrites nothing.
    is_taking_back: bool,
    /// Whether to take fields from other managers.
    force: bool,
    /// Others may have added fields and hidden that in `managedFields`.
    is_suspect: bool,
    /// Another object has the name of a guardrail, grant or copy of ours.
    is_usurped: bool,
    /// The object is a guardrail or grant with owner references. These are removed, because they could make the garbage
    /// collector delete the object.
    has_owners: bool,
    /// The managers that had added content when the object was compared.
    other_writers: Vec<String>,
    findings: Findings,
}

/// Makes the object as `desired` says, with as few requests as its record allows.
pub(super) async fn apply(
    pass: &mut Pass<'_, impl Cluster>,
    desired: &Desired,
    extent: Extent,
) -> Result<(Result<Applied, Refusal>, Findings), Stop> {
    let observed = &pass.situation.observed;
    let identity = &desired.identity;
    // A suspect is an object that is due for a check for drift.
    let suspect = observed.suspects.get(identity);
    // Others could write the object while it was exempt from the class. Now it is taken back, whoever owns it.
    let was_exception =
        !desired.is_elsewhere() && released(observed.status()).any(|entry| names_object(entry, identity));
    let recorded = pass.records.object(identity).map_or(State::New, |record| record.state.clone());
    // The edit of a grant is always forced, so no conflict would show that the object has it already.
    let is_only_edit_forced = desired.rank() == Rank::Grant && desired.settings.drift != Drift::Repair;

    let mut attempt = match (&recorded, suspect) {
        _ if pass.situation.only_reduces(identity) => Attempt::Read,
        (State::New, _) if !was_exception => Attempt::Create,
        (State::Applied { .. }, Some(_)) if extent == Extent::IfMissing && desired.settings.drift == Drift::Repair => {
            Attempt::Read
        }
        (State::Applied { .. }, _) if extent == Extent::IfMissing => {
            return Ok((Ok(Applied::NotRepaired), Findings::default()));
        }
        (State::Applied { hashes, .. }, _) if hashes.manifest != desired.hash && is_only_edit_forced => Attempt::Read,
        (State::Applied { uid, hashes }, _) if hashes.manifest != desired.hash => Attempt::Update(uid.clone()),
        (State::Applied { .. }, None) => return Ok((Ok(Applied::Unchanged), Findings::default())),
        (State::Applied { .. }, Some(suspect)) if suspect.waits && desired.settings.drift == Drift::Repair => {
            return Ok((Ok(Applied::NotRepaired), Findings::default()));
        }
        (State::Applied { .. }, Some(_)) => Attempt::Inspect,
        _ => Attempt::Read,
    };

    let is_being_replaced = pass.records.object(identity).is_some_and(|record| record.awaits_role);
    let is_rendered = pass.intent().rendering().is_some_and(|class| class.has(identity));
    let is_doubtful = recorded.uid().is_none() && !is_being_replaced && !is_rendered;
    let mut applier = Applier {
        pass,
        desired,
        extent,
        recorded,
        is_doubtful,
        was_exception,
        has_edit: false,
        is_taking_over: false,
        is_taking_back: false,
        force: was_exception || desired.settings.drift == Drift::Repair,
        is_suspect: was_exception || suspect.is_some_and(|suspect| suspect.seen),
        is_usurped: was_exception && desired.owns_its_name(),
        has_owners: false,
        other_writers: Vec::new(),
        findings: Findings::default(),
    };

    for _ in 0..MAX_ATTEMPTS {
        match applier.attempt(attempt).await {
            Ok(result) => return Ok((Ok(result), applier.findings)),
            Err(Break::Fail(refusal)) => return Ok((Err(refusal), applier.findings)),
            Err(Break::Stop(stop)) => return Err(stop),
            Err(Break::Retry(next)) => attempt = next,
        }
    }
    let message = "another client keeps changing or replacing it".to_owned();
    Ok((Err(Refusal { reason: Reason::ApplyFailed, message }), applier.findings))
}

impl<C: Cluster> Applier<'_, '_, C> {
    async fn attempt(&mut self, attempt: Attempt) -> Result<Applied, Break> {
        if let Some(refusal) = self.own_refusal() {
            // The manifest is not sent, but a role binding may still have to lose subjects.
            let next = self.after_failed_write(Outcome::Refused(refusal.clone())).await;
            return Err(match next {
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

        if self.has_owners
            && let Applied::Written { uid, .. } = &applied
        {
            self.has_owners = false;
            self.patch(uid, json!({ "metadata": { "ownerReferences": null } })).await?;
        }
        if self.is_taking_back
            && let Applied::Written { uid, .. } = &applied
        {
            self.patch(uid, json!({ "metadata": { "annotations": { LEFT_BEHIND_ANNOTATION: null } } })).await?;
        }
        Ok(applied)
    }

    async fn patch(&mut self, uid: &str, patch: Value) -> Result<(), Break> {
        let patch = Step::patch(self.desired.reference(), uid, patch);
        match self.write(patch).await? {
            Outcome::Done | Outcome::Applied { .. } => Ok(()),
            Outcome::PreconditionFailed | Outcome::Read(None) => Err(Break::Retry(Attempt::Read)),
            other => Err(Break::Fail(other.into_refusal())),
        }
    }

    async fn create(&mut self) -> Result<Applied, Break> {
        if self.is_doubtful {
            return Ok(Applied::NotRepaired);
        }
        if self.pass.situation.switch.is_leaving_class && self.desired.rank() == Rank::Grant {
            return Err(Break::Fail(self.while_leaving("it is not created again")));
        }

        self.findings.updated_uid = None;
        // Remove the old UID from the binding first. Otherwise the new object would not look like ours after a crash.
        if let Some(record) = self.pass.records.object_mut(&self.desired.identity) {
            let had_uid = record.state.forget_uid();
            if had_uid {
                binding::write_ahead(self.pass).await?;
            }
        }

        match self.write(self.apply_step(Precondition::Absent)).await? {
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
        if self.extent == Extent::IfMissing {
            return match self.ownership(&live) {
                Ownership::Ours => Ok(Applied::NotRepaired),
                _ => Err(fail(Reason::NotOwned, "it is not taken over while its override is bad".to_owned())),
            };
        }
        if self.is_doubtful {
            self.is_doubtful = false;
            if self.ownership(&live) != Ownership::Ours {
                return Ok(Applied::NotRepaired);
            }
        }

        self.has_owners = self.has_unwanted_owners(&live);
        if live.deleting_since.is_some() && is_role_binding(&self.desired.identity) && self.may_take(&live) {
            self.reduce_deleted_role_binding(&live).await?;
        }
        ensure_not_being_deleted(&live)?;

        match self.ownership(&live) {
            Ownership::Ours => {
                self.findings.was_ours = true;
                let observed = &self.pass.situation.observed;
                if observed.binding.is_none() || (self.recorded == State::New && observed.is_binding_new()) {
                    self.pass.progress.report.lost = true;
                }
                // A forced apply is its own repair, and only a refusal makes a comparison necessary.
                self.has_edit = !self.is_edit(&live);
                if !self.force && self.has_edit {
                    return Err(self.continue_as_repair(live).await);
                }
            }
            Ownership::Foreign if self.may_take_back(&live) => self.prepare_taking_back().await?,
            Ownership::Foreign => {
                self.prepare_takeover(&live).await?;
                self.is_taking_over = true;
            }
            Ownership::AnotherNamespaces => {
                let whose = live.labels.get(OBJECT_NAMESPACE_LABEL).map_or("", String::as_str);
                return Err(fail(Reason::NotOwned, format!("it already exists and belongs to namespace {whose:?}")));
            }
        }
        self.update(live.uid).await
    }

    /// Whether a write of this object is an edit, and not a repair.
    fn is_edit(&self, live: &LiveObject) -> bool {
        // We have taken something out of this guardrail or grant, or admission has. Its mark does not show that.
        let is_incomplete = self.desired.rank() != Rank::Plain && matches!(self.recorded, State::Unverified { .. });
        let by_mark = if self.ownership(live) == Ownership::Ours { self.desired.is_edit_of(live) } else { None };
        let by_record = || self.recorded.hashes().is_none_or(|hashes| hashes.manifest != self.desired.hash);
        is_incomplete || by_mark.unwrap_or_else(by_record)
    }

    /// Sets our fields. If the object must be exact, then removes the fields that others added.
    async fn update(&mut self, uid: String) -> Result<Applied, Break> {
        let outcome = self.write(self.apply_step(Precondition::Uid(uid.clone()))).await?;
        self.findings.updated_uid = Some(uid.clone());
        if let Outcome::Applied { left_out, .. } = &outcome {
            self.findings.left_out.clone_from(left_out);
        }
        let must_be_exact = self.desired.exact && self.repairs();
        match outcome {
            Outcome::Applied { uid, fields, extended, .. } if must_be_exact && (extended || self.is_suspect) => {
                self.replace(uid, fields).await
            }
            Outcome::Applied { uid, fields, .. } => Ok(Applied::Written { uid, fields }),
            // Admission may have changed our fields because of what others added.
            Outcome::Refused(Refusal { reason: Reason::AdmissionChanged, .. }) if must_be_exact => {
                self.replace(uid, self.recorded_fields()).await
            }
            Outcome::Refused(Refusal { reason: Reason::InvalidManifest, .. })
                if must_be_exact && self.findings.was_compared =>
            {
                self.replace(uid, self.recorded_fields()).await
            }
            Outcome::Refused(refusal) if self.is_refused_repair(refusal.reason) => Err(self.drifted(&refusal.message)),
            Outcome::Refused(refusal) if self.may_be_refused_repair(refusal.reason) => {
                let live = self.read().await?;
                if self.ownership(&live) == Ownership::Ours && !self.is_edit(&live) {
                    return Err(self.continue_as_repair(live).await);
                }
                Err(self.after_failed_write(Outcome::Refused(refusal)).await)
            }
            other => Err(self.after_failed_write(other).await),
        }
    }

    /// Makes the object equal to the manifest. An update follows unless our entry in `managedFields` then has the hash
    /// `expected`.
    async fn replace(&mut self, uid: String, expected: String) -> Result<Applied, Break> {
        self.is_suspect = false;
        let object = self.desired.reference();
        let manifest = self.desired.manifest.clone();
        match self.write(Step::Replace { object, uid, manifest }).await? {
            Outcome::Applied { uid, fields, .. } if fields == expected => Ok(Applied::Written { uid, fields }),
            Outcome::Applied { uid, .. } => Err(Break::Retry(Attempt::Update(uid))),
            Outcome::Read(None) => Err(Break::Retry(Attempt::Create)),
            other => Err(self.after_failed_write(other).await),
        }
    }

    /// Decides how to go on after a failed write. A refused role binding first loses the access that it should not
    /// give.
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

    /// Sends the deletion. Returns how to go on.
    async fn delete(&mut self, live: &LiveObject) -> Result<Break, Stop> {
        let step = Step::Delete { object: self.desired.reference(), uid: live.uid.clone() };
        let outcome = self.pass.send_for(Purpose::Remove("an immutable field changes"), step).await?;
        self.findings.was_deleted |= matches!(outcome, Outcome::Read(None) | Outcome::DeleteAccepted);
        Ok(match outcome {
            Outcome::Read(None) => Break::Retry(Attempt::Create),
            Outcome::DeleteAccepted | Outcome::PreconditionFailed => Break::Retry(Attempt::Read),
            other => Break::Fail(other.into_refusal()),
        })
    }

    /// The live object. If there is none, the next attempt creates it.
    async fn read(&mut self) -> Result<LiveObject, Break> {
        match self.pass.send(Step::Read(self.desired.reference())).await? {
            Outcome::Read(Some(live)) => Ok(*live),
            Outcome::Read(None) => Err(Break::Retry(Attempt::Create)),
            other => Err(Break::Fail(other.into_refusal())),
        }
    }

    /// Sends a write, together with what the attempts have learned about its purpose.
    async fn write(&mut self, step: Step) -> Result<Outcome, Stop> {
        let purpose = match &self.findings.drift {
            Some(drift) => Purpose::Repair(drift),
            None if self.is_taking_over => Purpose::Adopt,
            None => Purpose::Converge,
        };
        self.findings.was_write_sent = true;
        let drift = Some(self.desired.settings.drift);
        self.pass.write(Cause { purpose, drift, spares_others: self.spares_others(), ..Cause::default() }, step).await
    }

    /// See [`Cause::spares_others`].
    fn spares_others(&self) -> bool {
        if self.is_usurped || self.adoption() == Adoption::Adopt {
            return false;
        }
        let may_be_edit = self.repairs() && !self.has_edit && !self.findings.was_compared;
        self.is_taking_over || self.is_taking_back || (may_be_edit && !self.is_all_ours())
    }

    /// Whether no value of others has a place in the object.
    fn is_all_ours(&self) -> bool {
        self.desired.exact || self.desired.owns_its_name() || self.desired.is_elsewhere()
    }

    fn apply_step(&self, precondition: Precondition) -> Step {
        let object = self.desired.reference();
        let mut manifest = self.desired.manifest.clone();
        let rendering = self.pass.situation.observed.rendering();
        if let Some(class) = rendering.and_then(|rendering| rendering.included.get(&object.identity)) {
            marks::add_item_class(&mut manifest, self.desired.rank(), class);
        }

        // A grant is always forced. Its subjects and its rules are one field each, and while a tenant owned that field,
        // nobody could lose access (class.md C50).
        Step::Apply { object, manifest, precondition, force: self.force || self.desired.rank() == Rank::Grant }
    }

    /// Whether the live object is ours, or is an unmanaged object that we may overwrite (see `is_usurped`).
    fn may_take(&self, live: &LiveObject) -> bool {
        let ownership = self.ownership(live);
        ownership == Ownership::Ours || (ownership == Ownership::Foreign && self.is_usurped)
    }

    /// Why the operator itself refuses to send the manifest, if it does. A role binding can then only lose subjects.
    fn own_refusal(&self) -> Option<Refusal> {
        let (reason, message) = if self.pass.situation.elsewhere.unpermitted.contains(&self.desired.identity) {
            (Reason::ApplyFailed, "policy.permit no longer allows it")
        } else if matches!(self.fallback(), Some(Fallback::SubjectsOnly { .. })) {
            (Reason::RenderFailed, "it keeps its role, and gains no subject")
        } else if self.pass.situation.only_reduces(&self.desired.identity) {
            return Some(self.while_leaving("it gives no new access"));
        } else {
            return None;
        };
        Some(Refusal { reason, message: message.into() })
    }

    /// A refusal for a namespace that waits to switch or leave its class. The refusal repeats the reason for that wait,
    /// so that the binding shows only one problem to fix.
    fn while_leaving(&self, what: &str) -> Refusal {
        let reason = if let Intent::Hold(_, reason, _) = self.pass.intent() { *reason } else { Reason::OptingOut };
        let is_switch = self.pass.situation.switch.is_leaving_class;
        let when = if is_switch { "the switch of class waits" } else { "the namespace is leaving its class" };
        Refusal { reason, message: format!("{what} while {when}") }
    }

    fn fallback(&self) -> Option<&Fallback<Desired>> {
        self.pass.situation.fallback(&self.desired.identity)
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

    fn has_unwanted_owners(&self, live: &LiveObject) -> bool {
        self.desired.rank().is_exact() && !live.owners.is_empty()
    }

    fn namespace_uid(&self) -> &str {
        self.pass.intent().namespace().map_or("", |namespace| &namespace.uid)
    }

    fn ownership(&self, live: &LiveObject) -> Ownership {
        live.ownership(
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
    let finalizers = if live.finalizers.is_empty() {
        String::new()
    } else {
        format!(" and waits for the finalizers {}", live.finalizers.join(", "))
    };
    let message = format!("it is being deleted{finalizers}; it will be recreated afterwards");
    Err(fail(Reason::ApplyFailed, message))
}

fn fail(reason: Reason, message: String) -> Break {
    Break::Fail(Refusal { reason, message })
}
