//! Decides what a namespace needs (class.md C01–C03, C08, C42–C44 and scope.md S32–S35).

use std::sync::Arc;

use nsclass_shared::{
    api::{BindingStatus, InventoryEntry, MAX_INVENTORY, ObjectsGone, OnDelete, OptOutDelay},
    reason::Reason,
    scope::Verdict,
};

use super::rebuild::{Rebuild, rebuild};
use crate::{
    catalog::ClassFacts,
    namespace::input::{
        observed::{ClassState, NamespaceFacts, NamespaceState, Observed, Rendering, Suspended},
        situation::Situation,
    },
};

/// The purpose of a pass.
#[derive(Clone, Debug)]
pub enum Intent {
    /// Do nothing: the namespace has no objects of ours and requests none, or it is unknown whether it is managed.
    Nothing,
    /// Do nothing, because another instance manages this binding.
    OtherInstance(String),
    /// Write a repaired inventory and do nothing else.
    Rebuild(Vec<InventoryEntry>, String),
    /// Do nothing, because the inventory is corrupted and cannot be repaired now.
    Damaged(String),
    /// Release the binding of a namespace that left the scope, and keep its objects.
    OutOfScope(NamespaceFacts),
    /// Take over a binding without an instance, because the namespace is in our scope.
    TakeOverBinding(NamespaceFacts),
    /// The namespace is gone. Delete its objects outside it, then the binding.
    Collect,
    /// The namespace is being deleted. Delete its objects outside it and remove our finalizer; create and repair
    /// nothing.
    Terminate(NamespaceFacts),
    /// The namespace was deleted and recreated. Delete the outside objects of the previous one first.
    Renew(NamespaceFacts),
    /// Leave the class now: delete or release all objects, then delete the binding.
    LeaveNow(NamespaceFacts, Departure),
    /// Wait to [leave](Self::LeaveNow), because `optOutDelay` has not passed or it is not the turn of the namespace.
    /// Objects are repaired.
    LeaveLater(NamespaceFacts, Departure),
    /// The class cannot be applied. Keep the objects, repair them to what was applied last, and report the reason.
    Hold(NamespaceFacts, Reason, String),
    /// Wait for the reconcile of the class.
    AwaitsClass,
    /// Apply the class.
    Converge(Box<Convergence>),
}

/// The goal of [`Intent::Converge`].
#[derive(Clone, Debug)]
pub struct Convergence {
    /// The namespace.
    pub namespace: NamespaceFacts,
    /// The name of the class.
    pub class: String,
    /// The settings of the class.
    pub facts: ClassFacts,
    /// The rendered objects.
    pub rendering: Arc<Rendering>,
    /// `onDelete` for objects that only the previous class had.
    pub departing: OnDelete,
}

/// When and how the objects of a namespace are removed.
#[derive(Clone, Debug, PartialEq)]
pub struct Departure {
    /// Since when and until when they wait, and the cause.
    pub gone: ObjectsGone,
    /// Whether to delete or keep them.
    pub on_delete: OnDelete,
    /// Whether a selector has let the namespace go. `Orphan` then keeps no grants and copies (class.md C51).
    pub is_deselected: bool,
}

impl Departure {
    /// Whether the grants and copies of the class stay too.
    pub(crate) fn keeps_access(&self) -> bool {
        self.on_delete == OnDelete::Orphan && !self.is_deselected
    }
}

impl Intent {
    /// The namespace, if it is managed and its objects can change.
    pub(crate) fn namespace(&self) -> Option<&NamespaceFacts> {
        match self {
            Self::Converge(goal) => Some(&goal.namespace),
            Self::Hold(namespace, ..) | Self::LeaveLater(namespace, _) | Self::LeaveNow(namespace, _) => {
                Some(namespace)
            }
            _ => None,
        }
    }

    /// The class as rendered, if it is applied.
    pub fn rendering(&self) -> Option<&Rendering> {
        if let Self::Converge(goal) = self { Some(&goal.rendering) } else { None }
    }

    /// Whether the namespace has a class or asks for one, so that it is not left without any.
    pub(crate) fn has_class(&self) -> bool {
        matches!(self, Self::Converge(_) | Self::Hold(..))
    }

    /// Whether a selector has left the namespace without a class.
    pub(crate) fn is_deselected(&self) -> bool {
        matches!(self, Self::LeaveNow(_, departure) | Self::LeaveLater(_, departure) if departure.is_deselected)
    }

    /// The `onDelete` for what leaves the namespace and has none of its own.
    pub(crate) fn on_delete(&self) -> OnDelete {
        match self {
            Self::Converge(goal) => goal.departing,
            Self::LeaveNow(_, departure) | Self::LeaveLater(_, departure) => departure.on_delete,
            // The outside objects of a deleted namespace go whatever its class says, or a new namespace with that name
            // would inherit them.
            _ => OnDelete::Delete,
        }
    }
}

impl Situation {
    /// The [`intent`], unless another class is about to take the namespace over, or its old and new objects together do
    /// not fit into an inventory.
    pub(crate) fn intent(&self) -> Intent {
        let intent = match intent(&self.observed) {
            Intent::LeaveNow(namespace, departure) if self.awaited_successor().is_some() => {
                Intent::LeaveLater(namespace, departure)
            }
            Intent::Hold(namespace, Reason::ClassInvalid, invalid) => match &self.switch.waiting {
                Some(switch) => Intent::Hold(namespace, Reason::RenderFailed, switch.message.clone()),
                None => Intent::Hold(namespace, Reason::ClassInvalid, invalid),
            },
            intent => intent,
        };

        let Intent::Converge(goal) = &intent else { return intent };
        let inventory = self.observed.status().map_or(&[][..], |status| &status.inventory);
        let old = inventory.iter().map(InventoryEntry::identity);
        let old = old.filter(|object| !goal.rendering.has(object) && !self.exceptions.covers_object(object));
        let total = old.count() + goal.rendering.desired.len();
        if total <= MAX_INVENTORY {
            return intent;
        }
        let message =
            format!("old and new objects together are {total}, but an inventory can have at most {MAX_INVENTORY}");
        Intent::Hold(goal.namespace.clone(), Reason::InventoryTooLarge, message)
    }
}

/// Decides what to do about the observed state.
pub fn intent(observed: &Observed) -> Intent {
    let binding = observed.binding.as_ref();
    let is_free = binding.is_some_and(|binding| binding.spec.instance.is_empty());
    if let Some(binding) = binding
        && !is_free
        && binding.spec.instance != observed.instance
    {
        return Intent::OtherInstance(binding.spec.instance.clone());
    }

    // Repair an inventory only if the namespace and the binding are ours.
    let is_managed = observed.scope == Verdict::InScope || observed.namespace == NamespaceState::Gone;
    if is_managed && !is_free {
        match rebuild(observed) {
            Some(Rebuild::Write(inventory, why)) => return Intent::Rebuild(inventory, why),
            Some(Rebuild::Wait(why)) => return Intent::Damaged(why),
            None => {}
        }
    }

    let namespace = match &observed.namespace {
        NamespaceState::Gone if binding.is_none() => return Intent::Nothing,
        NamespaceState::Gone => return Intent::Collect,
        NamespaceState::Present(facts) => facts.clone(),
    };
    if namespace.terminating {
        return if binding.is_some() || namespace.held { Intent::Terminate(namespace) } else { Intent::Nothing };
    }

    match observed.scope {
        Verdict::InScope => {}
        // When the scope becomes known, the namespace is reconciled again.
        Verdict::Unknown => return Intent::Nothing,
        Verdict::OutOfScope if binding.is_none() => return Intent::Nothing,
        Verdict::OutOfScope if observed.is_recreated() => return Intent::Collect,
        Verdict::OutOfScope if is_free => return Intent::Nothing,
        Verdict::OutOfScope => return Intent::OutOfScope(namespace),
    }
    if observed.reserved {
        // A reserved namespace that the configuration no longer allows keeps its objects.
        return Intent::Nothing;
    }

    if is_free {
        return Intent::TakeOverBinding(namespace);
    }
    if observed.is_recreated() {
        return Intent::Renew(namespace);
    }

    // Suspension comes after the deletion of outside objects (above), because it would otherwise block the
    // deletion of a namespace.
    if let Some(suspended) = &observed.suspended
        && (binding.is_some() || observed.requested.is_some())
    {
        return Intent::Hold(namespace, Reason::Suspended, suspended.message(&observed.name));
    }

    match (&observed.requested, &observed.unlicensed) {
        (Some((class, ClassState::Accepted(facts, rendering))), None) => Intent::Converge(Box::new(Convergence {
            namespace,
            class: class.clone(),
            facts: *facts,
            rendering: rendering.clone(),
            departing: departing_rule(observed, observed.status()),
        })),
        (Some((_, ClassState::AwaitsClass)), None) => Intent::AwaitsClass,
        _ => leave_or_hold(observed, namespace),
    }
}

/// The intent for a managed namespace that requests no class, or a class that cannot be applied.
fn leave_or_hold(observed: &Observed, namespace: NamespaceFacts) -> Intent {
    let status = observed.status();
    let nothing_is_there = status.is_none_or(BindingStatus::is_empty) && namespace.metadata.is_none();
    // A namespace that requests a class keeps its binding, unless a removal has already started.
    let keeps_binding = observed.requested.is_some() && status.is_none_or(|status| status.objects_go.is_none());
    // What it has stays until the other class that it asks for can be used, also if its own one is deleted.
    let asks_for_another =
        observed.requested.as_ref().is_some_and(|(class, _)| Some(&**class) != observed.bound_class());
    let stays = if nothing_is_there { keeps_binding } else { asks_for_another && !observed.unpaced };

    match (departure(observed, status), &observed.requested) {
        (Some(departure), _) if !stays => {
            let is_due = nothing_is_there || departure.gone.at.0 <= observed.now;
            if is_due { Intent::LeaveNow(namespace, departure) } else { Intent::LeaveLater(namespace, departure) }
        }
        (_, Some((class, state))) => {
            let (reason, mut message) = why_not(class, state, observed.unlicensed.as_deref());
            if let Some(bound) = observed.bound_class()
                && asks_for_another
                && !nothing_is_there
            {
                message = format!("{message}; the objects of NamespaceClass {bound} stay meanwhile");
            }
            Intent::Hold(namespace, reason, message)
        }
        (_, None) => Intent::Nothing,
    }
}

/// When existing objects are removed: after their namespace loses its label or their class is deleted, and a delay has
/// passed.
///
/// A missing class counts as deleted only if the binding recorded its deletion. It can also be missing because its CRD
/// was deleted, its finalizer was removed by force, or a backup was restored. A deleted class keeps its finalizer until
/// all bindings have recorded the deletion.
pub(crate) fn departure(observed: &Observed, status: Option<&BindingStatus>) -> Option<Departure> {
    observed.binding.as_ref()?;
    let pending = status.and_then(|status| status.objects_go.clone());
    let class = observed.class_of_objects();
    let class_deleted = match class {
        Some(ClassState::Deleting(_)) => true,
        Some(ClassState::Absent) => pending.as_ref().is_some_and(|gone| gone.class_deleted),
        _ => false,
    };
    if observed.requested.is_some() && !class_deleted {
        return None;
    }

    let facts = class.and_then(ClassState::facts);
    let delay = facts.map_or(OptOutDelay::default(), |facts| facts.opt_out_delay);
    let gone = pending.unwrap_or_else(|| ObjectsGone::after(observed.now, delay));
    let on_delete = on_leaving(class, status);
    Some(Departure { gone: ObjectsGone { class_deleted, ..gone }, on_delete, is_deselected: observed.is_deselected() })
}

/// Objects stay if the binding says `Orphan`, or their class does now (class.md C51).
fn on_leaving(class: Option<&ClassState>, status: Option<&BindingStatus>) -> OnDelete {
    match (class.and_then(ClassState::facts).map(|facts| facts.on_delete), status.map(|status| status.on_delete)) {
        (Some(OnDelete::Orphan), _) | (_, Some(OnDelete::Orphan)) | (None, None) => OnDelete::Orphan,
        _ => OnDelete::Delete,
    }
}

/// What to do with objects that are no longer in the class. If the namespace leaves a class, `onDelete` of that class
/// decides, even if a class with the same name was created since. If the class was edited, they are deleted.
fn departing_rule(observed: &Observed, status: Option<&BindingStatus>) -> OnDelete {
    let as_last_seen = status.map_or(OnDelete::Delete, |status| status.on_delete);
    let was_deleted = status.and_then(|status| status.objects_go.as_ref()).is_some_and(|gone| gone.class_deleted);
    match &observed.bound {
        Some(class) => on_leaving(Some(class), status),
        None if was_deleted => as_last_seen,
        None => OnDelete::Delete,
    }
}

/// Why a class is not applied.
fn why_not(name: &str, state: &ClassState, unlicensed: Option<&str>) -> (Reason, String) {
    match (state, unlicensed) {
        (ClassState::Deleting(_), _) => (Reason::ClassNotFound, format!("NamespaceClass {name} is being deleted")),
        (ClassState::Invalid(why), _) => (Reason::ClassInvalid, format!("NamespaceClass {name} is invalid: {why}")),
        (ClassState::Absent, _) => (Reason::ClassNotFound, format!("NamespaceClass {name} does not exist")),
        (_, why) => (Reason::LicenceRequired, why.unwrap_or("a licence is needed").to_owned()),
    }
}

impl Observed {
    /// Whether the pass may change the objects and fields of a namespace that stays. It may not while the namespace is
    /// suspended or waits for a licence, except to let it leave its class.
    pub(crate) fn allows_writes(&self, intent: &Intent) -> bool {
        let is_stopped = self.suspended.is_some() || self.unlicensed.is_some();
        intent.namespace().is_some() && (!is_stopped || matches!(intent, Intent::LeaveNow(..)))
    }

    /// The class of the existing objects.
    fn class_of_objects(&self) -> Option<&ClassState> {
        let bound = self.binding.as_ref().map(|binding| &binding.spec.class_name)?;
        let requested = self.requested.as_ref().filter(|(name, _)| name == bound).map(|(_, state)| state);
        requested.or(self.bound.as_ref())
    }
}

impl Suspended {
    fn message(&self, namespace: &str) -> String {
        let (what, argument) = match self {
            Self::Namespace => ("the namespace".to_owned(), format!("--namespace {namespace}")),
            Self::Class(class) => (format!("NamespaceClass {class}"), class.clone()),
        };
        format!(
            "{what} has the annotation nsclass.io/suspend, so nothing is written in this namespace until you run nsclass resume {argument}"
        )
    }
}

impl ClassState {
    /// The settings of the class, if it can be read.
    pub fn facts(&self) -> Option<&ClassFacts> {
        match self {
            Self::Deleting(facts) | Self::Accepted(facts, _) => Some(facts),
            Self::Invalid(_) | Self::Absent | Self::AwaitsClass => None,
        }
    }
}
