//! Applies one desired object (class.md C31, C33): decides whether a request is needed, with which precondition, and
//! how to continue after each response.

use serde_json::json;

use super::{
    Desired, Failure, Inspected, LiveObject, ObjectRef, Outcome, Ownership, Precondition, Refused, Step, Suspect, drift,
};
use crate::{
    api::{Adoption, Drift, Immutable, InventoryEntry},
    names::OWNER_UID_ANNOTATION,
    reason::Reason,
};

/// The most reads of one object in one pass. If another client keeps creating and deleting it, the next pass continues.
const MOST_READS: u8 = 3;

/// An object to apply.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(super) struct ApplyTask {
    desired: Desired,
    /// The inventory entry, to compare with the live object.
    entry: InventoryEntry,
    /// A watch saw a change, and the content was not compared since.
    is_suspect: bool,
    state: State,
    reads: u8,
    /// Whether to take over fields of other managers.
    force: bool,
    /// The change by another client that is being undone.
    repair: Option<String>,
    created: bool,
    compared: bool,
    /// The object existed and was ours.
    was_ours: bool,
    /// Another object has the name of a guardrail, grant or copy of ours.
    is_usurped: bool,
    /// It is a guardrail or grant with owner references, by which the garbage collector could be made to delete it.
    has_owners: bool,
    /// The UID of the object that was updated.
    updated: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
enum State {
    /// Compare it with the live object, because a watch saw a change or a periodic check is due.
    Inspect,
    /// Read it, because it is unknown whether it was created, or because it is not the recorded object.
    Read,
    Create,
    Update(String),
    /// Remove what others added. Our own managedFields entry has this hash.
    Replace {
        uid: String,
        fields: String,
    },
    /// Check the marks before the object is deleted and recreated.
    ReadToRecreate,
    Recreate(String),
    /// Remove the owner references of the applied object.
    Detach {
        uid: String,
        fields: String,
    },
    Over(Applied),
}

/// The result.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Applied {
    /// No change was needed.
    Unchanged,
    /// The object differs and is not repaired, either for now or because of the class.
    Waits,
    /// It was applied.
    Now { uid: String, fields: String },
    /// It does not exist, or not as desired.
    Failed(Failure),
}

/// The namespace that the objects are for.
#[derive(Clone, Copy, Debug)]
pub(super) struct Owner<'a> {
    pub(super) namespace: &'a str,
    pub(super) uid: &'a str,
}

impl ApplyTask {
    /// Decides from the inventory, before any request (class.md C31).
    ///
    /// `stored` is the object's entry before this pass. `suspect` is set if the live object must be checked.
    pub(super) fn begin(
        desired: Desired,
        stored: Option<&InventoryEntry>,
        suspect: Option<&Suspect>,
        refused: Option<&Refused>,
    ) -> Self {
        let state = match stored {
            _ if refused.is_some_and(|r| r.hash == desired.hash) => {
                let (reason, message) =
                    refused.map_or((Reason::ApplyFailed, String::new()), |r| (r.reason, r.message.clone()));
                State::Over(Applied::Failed(Failure::of(&desired.identity, reason, message)))
            }
            None => State::Create,
            // It is unknown whether the last create or delete succeeded.
            Some(entry) if entry.uid.is_empty() || entry.applied.is_empty() => State::Read,
            Some(entry) if entry.rendered_hash() != Some(&desired.hash) => State::Update(entry.uid.clone()),
            Some(_) => match suspect {
                Some(suspect) if suspect.waits => State::Over(Applied::Waits),
                Some(_) => State::Inspect,
                None => State::Over(Applied::Unchanged),
            },
        };
        Self {
            entry: stored.cloned().unwrap_or_default(),
            is_suspect: suspect.is_some_and(|suspect| suspect.seen),
            force: desired.settings.drift == Drift::Repair,
            desired,
            reads: 0,
            repair: None,
            state,
            created: false,
            compared: false,
            was_ours: false,
            is_usurped: false,
            has_owners: false,
            updated: None,
        }
    }

    /// Takes the object over whoever has it now, because its exception has ended (class.md C77).
    pub(super) fn take_back(&mut self) {
        self.desired.settings.adoption = Adoption::Adopt;
        self.is_usurped = self.desired.rank().is_exact() || self.desired.old_is_copy();
        // Others could write it, and hide what they added.
        (self.force, self.is_suspect) = (true, true);
        if matches!(self.state, State::Create) {
            self.state = State::Read;
        }
    }

    /// Whether the inventory had an object of ours with this name.
    fn was_recorded(&self) -> bool {
        !(self.entry.uid.is_empty() && self.entry.applied.is_empty())
    }

    /// Whether the object existed and was ours.
    pub(super) fn was_ours(&self) -> bool {
        self.was_ours
    }

    pub(super) fn desired(&self) -> &Desired {
        &self.desired
    }

    /// Whether the next request creates the object. The inventory must not have a UID then.
    pub(super) fn creates(&self) -> bool {
        self.state == State::Create
    }

    /// The change by another client that this pass undid or tried to undo.
    pub(super) fn repair(&self) -> Option<&str> {
        self.repair.as_deref()
    }

    /// Whether the live object was compared with the desired one.
    pub(super) fn compared(&self) -> bool {
        self.compared
    }

    /// Whether this pass created the object.
    pub(super) fn created(&self) -> bool {
        self.created
    }

    pub(super) fn updated_uid(&self) -> Option<&str> {
        self.updated.as_deref()
    }

    /// The result, once there is one.
    pub(super) fn ended(&self) -> Option<&Applied> {
        if let State::Over(applied) = &self.state { Some(applied) } else { None }
    }

    /// The next request, until there is a result.
    pub(super) fn step(&self) -> Option<Step> {
        let Desired { identity, version, manifest, exact, .. } = &self.desired;
        let object = || ObjectRef { identity: identity.clone(), version: version.clone() };
        let manifest = || manifest.clone();
        let apply = |precondition| {
            Some(Step::Apply { object: object(), manifest: manifest(), precondition, force: self.force })
        };
        match &self.state {
            State::Inspect => {
                Some(Step::Inspect { object: object(), manifest: manifest(), exact: *exact, marks: self.force })
            }
            State::Read | State::ReadToRecreate => Some(Step::Read(object())),
            State::Create => apply(Precondition::Absent),
            State::Update(uid) => apply(Precondition::Uid(uid.clone())),
            State::Replace { uid, .. } => {
                Some(Step::Replace { object: object(), uid: uid.clone(), manifest: manifest() })
            }
            State::Recreate(uid) => Some(Step::Delete { object: object(), uid: uid.clone() }),
            State::Detach { uid, .. } => {
                Some(Step::patch(object(), uid, json!({ "metadata": { "ownerReferences": null } })))
            }
            State::Over(_) => None,
        }
    }

    /// Records the outcome of [`Self::step`].
    pub(super) fn record(&mut self, outcome: Outcome, owner: Owner<'_>) {
        if let State::Update(uid) = &self.state {
            self.updated = Some(uid.clone());
        }
        self.state = match (&self.state, outcome) {
            (State::Inspect, Outcome::Read(None)) => self.missing(),
            (State::Inspect, Outcome::Inspected(inspected)) => self.compare(*inspected, owner),
            (State::Read | State::ReadToRecreate | State::Replace { .. }, Outcome::Read(None)) => {
                self.again(State::Create)
            }
            (State::Read, Outcome::Read(Some(live))) => self.found(&live, owner),
            (State::ReadToRecreate, Outcome::Read(Some(live))) => self.found_immutable(&live, owner),
            (State::Replace { fields: expected, .. }, Outcome::Applied { uid, fields, .. }) if fields != *expected => {
                self.again(State::Update(uid))
            }
            (State::Replace { .. }, Outcome::Applied { uid, fields, .. }) => State::Over(Applied::Now { uid, fields }),
            (State::Create, Outcome::Applied { uid, fields, .. }) => {
                self.created = true;
                State::Over(Applied::Now { uid, fields })
            }
            (State::Update(_), Outcome::Applied { uid, fields, extended }) => {
                // Our fields are correct. If the object must be exact, remove the fields that others added.
                if self.desired.exact && self.desired.settings.drift == Drift::Repair && (extended || self.is_suspect) {
                    self.replace(uid, fields)
                } else {
                    State::Over(Applied::Now { uid, fields })
                }
            }
            (State::Detach { uid, fields }, Outcome::Done | Outcome::Applied { .. }) => {
                State::Over(Applied::Now { uid: uid.clone(), fields: fields.clone() })
            }
            (State::Inspect, Outcome::PreconditionFailed) => self.again(State::Inspect),
            (
                State::Create | State::Update(_) | State::Replace { .. } | State::Recreate(_),
                Outcome::PreconditionFailed,
            )
            | (State::Detach { .. }, Outcome::PreconditionFailed | Outcome::Read(None))
            | (State::Recreate(_), Outcome::DeleteAccepted | Outcome::Read(None)) => self.again(State::Read),
            (State::Update(_) | State::Replace { .. }, Outcome::Refused(refusal))
                if refusal.reason == Reason::ImmutableField
                    && (self.desired.settings.immutable == Immutable::Recreate
                        || self.is_usurped
                        || self.entry.recreate)
                    && !self.desired.identity.group_kind().holds_data() =>
            {
                self.again(State::ReadToRecreate)
            }
            // Fields that others added conflict with the desired ones.
            (State::Update(uid), Outcome::Refused(refusal))
                if refusal.reason == Reason::InvalidManifest && self.compared =>
            {
                self.replace(uid.clone(), self.recorded_fields())
            }
            // What others have added is removed all the same.
            (State::Update(uid), Outcome::Refused(refusal))
                if refusal.reason == Reason::AdmissionChanged
                    && self.desired.exact
                    && self.desired.settings.drift == Drift::Repair =>
            {
                self.replace(uid.clone(), self.recorded_fields())
            }
            (_, Outcome::Refused(refusal)) => self.failed(refusal.reason, refusal.message),
            (_, outcome) => self.failed(Reason::ApplyFailed, format!("unexpected answer: {}", outcome.word())),
        };
        if let State::Over(Applied::Now { uid, fields }) = &self.state
            && std::mem::take(&mut self.has_owners)
        {
            self.state = State::Detach { uid: uid.clone(), fields: fields.clone() };
        }
    }

    /// The object does not exist.
    fn missing(&mut self) -> State {
        self.compared = true;
        self.drifted("it was deleted".into(), State::Create)
    }

    /// Compares the content, not only the metadata, because clients that can change the content can also forge the
    /// metadata.
    fn compare(&mut self, inspected: Inspected, owner: Owner<'_>) -> State {
        self.compared = true;
        let Inspected { live, difference } = inspected;
        let is_replaced = live.uid != self.entry.uid;
        self.is_suspect |= is_replaced;
        // If our managedFields entry differs, the watch would miss the next change.
        let is_held = live.fields.as_deref() == self.entry.fields_hash();
        self.has_owners = self.force && self.is_owned(&live);
        match (&difference, self.desired.settings.drift) {
            (Ok(None), _) if self.has_owners && !is_replaced => {
                self.drifted("it had an owner reference".into(), State::Update(live.uid))
            }
            (Ok(None), Drift::Repair) if is_held && !is_replaced => State::Over(Applied::Unchanged),
            (Ok(None), Drift::Report | Drift::Ignore) => {
                let is_ours = live.ownership(&self.desired.identity, owner.namespace, owner.uid) == Ownership::Ours;
                if is_replaced && is_ours {
                    State::Over(Applied::Now { uid: live.uid, fields: self.recorded_fields() })
                } else {
                    State::Over(Applied::Unchanged)
                }
            }
            _ if is_replaced => self.drifted("it was replaced by another object".into(), State::Read),
            // An admission policy now refuses what was applied before. The object is still correct.
            (Err(_), _) if is_held && !self.is_suspect => State::Over(Applied::Unchanged),
            (_, Drift::Ignore) => State::Over(Applied::Waits),
            (Err(refusal), Drift::Report) => self.failed(refusal.reason, refusal.message.clone()),
            // It is unknown whether the object differs. An apply shows that.
            (Err(_), Drift::Repair) if is_held => self.set_back(live.uid),
            (Ok(None), Drift::Repair) => {
                self.is_suspect = false;
                self.drifted(drift::phrase(&self.desired, &live, None), State::Update(live.uid))
            }
            (difference, _) => {
                let difference = difference.as_ref().ok().and_then(Option::as_ref);
                let what = drift::phrase(&self.desired, &live, difference);
                let next = self.set_back(live.uid);
                self.drifted(what, next)
            }
        }
    }

    /// Another client changed the object. `next` repairs it, if the class wants that.
    fn drifted(&mut self, what: String, next: State) -> State {
        if self.desired.settings.drift == Drift::Repair {
            self.repair = Some(what);
            next
        } else {
            self.failed(
                Reason::Drifted,
                format!("{what}; not repaired, because the class has drift: {:?}", self.desired.settings.drift),
            )
        }
    }

    fn set_back(&mut self, uid: String) -> State {
        if self.desired.exact { self.replace(uid, self.recorded_fields()) } else { State::Update(uid) }
    }

    fn recorded_fields(&self) -> String {
        self.entry.fields_hash().unwrap_or_default().to_owned()
    }

    fn replace(&mut self, uid: String, fields: String) -> State {
        self.is_suspect = false;
        State::Replace { uid, fields }
    }

    /// Continues with `next`, unless that happened too often.
    fn again(&mut self, next: State) -> State {
        self.reads += 1;
        if self.reads > MOST_READS {
            self.failed(Reason::ApplyFailed, "another client keeps creating and deleting it".into())
        } else {
            next
        }
    }

    fn is_owned(&self, live: &LiveObject) -> bool {
        self.desired.rank().is_exact() && !live.owners.is_empty()
    }

    fn found(&mut self, live: &LiveObject, owner: Owner<'_>) -> State {
        self.has_owners = self.is_owned(live);
        if let Some(failure) = self.being_deleted(live) {
            return failure;
        }
        match live.ownership(&self.desired.identity, owner.namespace, owner.uid) {
            // What tenants may change comes back from a backup as it is (class.md C44).
            Ownership::Ours
                if self.desired.settings.drift != Drift::Repair
                    && live.annotations.get(OWNER_UID_ANNOTATION).is_some_and(|uid| uid != owner.uid) =>
            {
                self.was_ours = true;
                State::Over(Applied::Now { uid: live.uid.clone(), fields: String::new() })
            }
            Ownership::Ours => {
                self.was_ours = true;
                State::Update(live.uid.clone())
            }
            // A tenant cannot take over the name of a guardrail, grant or copy by recreating it faster than we do
            // (class.md C34).
            Ownership::Foreign
                if self.was_recorded()
                    && (self.desired.rank().is_exact() || self.desired.old_is_copy())
                    && self.force =>
            {
                self.is_usurped = true;
                State::Update(live.uid.clone())
            }
            Ownership::Foreign if self.desired.settings.adoption == Adoption::Adopt => {
                self.force = true;
                State::Update(live.uid.clone())
            }
            Ownership::Foreign => self.failed(Reason::NotOwned, format!("it already exists ({})", live.held_by())),
            Ownership::AnotherNamespaces => {
                let whose = live.labels.get(crate::names::OBJECT_NAMESPACE_LABEL).map_or("", String::as_str);
                self.failed(Reason::NotOwned, format!("it already exists and belongs to namespace {whose:?}"))
            }
        }
    }

    fn found_immutable(&mut self, live: &LiveObject, owner: Owner<'_>) -> State {
        if let Some(failure) = self.being_deleted(live) {
            return failure;
        }
        match live.ownership(&self.desired.identity, owner.namespace, owner.uid) {
            Ownership::Ours => State::Recreate(live.uid.clone()),
            Ownership::Foreign if self.is_usurped => State::Recreate(live.uid.clone()),
            _ => self.failed(
                Reason::NotOwned,
                format!("its nsclass.io labels or annotations were removed ({})", live.held_by()),
            ),
        }
    }

    fn being_deleted(&self, live: &LiveObject) -> Option<State> {
        live.deleting_since?;
        let held = if live.finalizers.is_empty() {
            String::new()
        } else {
            format!(" and waits for the finalizers {}", live.finalizers.join(", "))
        };
        Some(self.failed(Reason::ApplyFailed, format!("it is being deleted{held}; it will be recreated afterwards")))
    }

    fn failed(&self, reason: Reason, message: String) -> State {
        State::Over(Applied::Failed(Failure::of(&self.desired.identity, reason, message)))
    }
}
