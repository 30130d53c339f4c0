//! What the operator does for a namespace, and whether `--fail-on` judges that namespace.

use std::collections::HashMap;

use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{catalog::class_of, class::status::NamespaceSummary};
use nsclass_shared::{
    api::{Exception, ExceptionState, Override},
    config::Settings,
    reason::Reason,
    scope::{Verdict, WatchedNamespace},
    suspension::is_suspended,
};
use serde::{Serialize, Serializer};

use crate::{preview::reader, readiness};

/// What is known of the operator. Where none is installed, no namespace has a binding, and all are in scope.
pub(super) struct Management {
    /// The defaults stand in if the configuration is not known.
    pub(super) settings: Settings,
    /// Whether discovery has shown that no operator is installed.
    pub(super) is_absent: bool,
    pub(super) knows_scope: bool,
    /// `None` if they cannot be listed.
    pub(super) bindings: Option<HashMap<String, Binding>>,
    /// `None` if the Lease cannot be read.
    pub(super) has_leader: Option<bool>,
    pub(super) notes: Vec<String>,
}

/// What is needed of a `NamespaceClassBinding`.
#[derive(Clone)]
pub(super) struct Binding {
    owner: Owner,
    state: readiness::State,
    pub(super) reason: String,
    requested_class: String,
    namespace_uid: String,
    pub(super) exceptions: Vec<Exception>,
    pub(super) overrides: Vec<Override>,
}

#[derive(Clone, Copy, PartialEq)]
enum Owner {
    /// Also if the namespace has left its scope.
    ThisInstance,
    OtherInstance,
    /// The namespace has left the scope of another instance.
    Unmanaged,
}

impl Binding {
    /// A damaged binding fails alone.
    pub(super) fn of(object: DynamicObject, instance: &str) -> Self {
        let is_other = !["", instance].contains(&object.data["spec"]["instance"].as_str().unwrap_or_default());
        let mut summary = Self {
            owner: if is_other { Owner::OtherInstance } else { Owner::ThisInstance },
            state: readiness::State::Failing,
            reason: Reason::InventoryCorrupted.to_string(),
            requested_class: String::new(),
            namespace_uid: String::new(),
            exceptions: Vec::new(),
            overrides: Vec::new(),
        };
        let Ok(binding) = reader::binding(object) else { return summary };

        if binding.spec.instance.is_empty() && binding.left_scope_at(instance).is_none() {
            summary.owner = Owner::Unmanaged;
        }
        summary.state = readiness::State::of(&binding);
        summary.reason = NamespaceSummary::of(&binding).reason;

        let mut status = binding.status.unwrap_or_default();
        status
            .exceptions
            .retain(|exception| matches!(exception.state, ExceptionState::Active | ExceptionState::Ending));
        summary.exceptions = status.exceptions;
        summary.overrides = status.overrides;
        summary.requested_class = status.requested_class;
        summary.namespace_uid = status.observed_namespace_uid;
        summary
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Terminating,
    OtherInstance,
    Reserved,
    NoClass,
    Suspended,
    /// Its binding says that it is ready, but no controller keeps that true.
    Stale,
    Unknown,
    /// One of the states that the dashboard shows too.
    Readiness(readiness::State),
}

impl State {
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Terminating => "terminating",
            Self::OtherInstance => "other-instance",
            Self::Reserved => "reserved",
            Self::NoClass => "no-class",
            Self::Suspended => "suspended",
            Self::Stale => "stale",
            Self::Unknown => "unknown",
            Self::Readiness(state) => state.word(),
        }
    }
}

impl Serialize for State {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.word())
    }
}

impl Management {
    pub(super) fn binding(&self, namespace: &WatchedNamespace) -> Option<&Binding> {
        self.bindings.as_ref()?.get(&namespace.name_any())
    }

    /// The first state that applies.
    pub(super) fn state(&self, namespace: &WatchedNamespace) -> State {
        let name = namespace.name_any();
        let binding = self.binding(namespace);
        let owner = binding.map(|binding| binding.owner);
        // The real configuration can manage a namespace that the assumed one reserves or leaves out.
        let trusts_settings = self.knows_scope || owner != Some(Owner::ThisInstance);

        if namespace.metadata.deletion_timestamp.is_some() {
            State::Terminating
        } else if owner == Some(Owner::OtherInstance) {
            State::OtherInstance
        } else if trusts_settings && self.settings.is_reserved(&name) {
            State::Reserved
        } else if trusts_settings && !self.selects(namespace) {
            State::Readiness(readiness::State::OutOfScope)
        } else if class_of(namespace).is_none() {
            State::NoClass
        } else if is_suspended(namespace.annotations())
            || binding.is_some_and(|binding| binding.reason == Reason::Suspended.as_str())
        {
            State::Suspended
        } else {
            self.state_in_class(namespace)
        }
    }

    fn state_in_class(&self, namespace: &WatchedNamespace) -> State {
        let waiting = State::Readiness(readiness::State::Waiting);
        let Some(binding) = self.binding(namespace) else {
            return if self.bindings.is_some() { waiting } else { State::Unknown };
        };
        if binding.state != readiness::State::Ready {
            return State::Readiness(binding.state);
        }

        let is_current = class_of(namespace) == Some(&binding.requested_class)
            && namespace.metadata.uid.as_ref() == Some(&binding.namespace_uid);
        match self.has_leader {
            _ if !is_current => waiting,
            Some(true) => State::Readiness(readiness::State::Ready),
            Some(false) => State::Stale,
            None => State::Unknown,
        }
    }

    /// Whether the namespace is in scope, or has left it with a class. `None` if that is not known.
    pub(super) fn is_judged(&self, namespace: &WatchedNamespace) -> Option<bool> {
        let owner = self.binding(namespace).map(|binding| binding.owner);
        if namespace.metadata.deletion_timestamp.is_some() {
            return Some(false);
        }
        if owner == Some(Owner::OtherInstance) {
            // If the instance has no configuration, its name can be mistyped.
            return self.knows_scope.then_some(false);
        }
        if owner == Some(Owner::ThisInstance) {
            return Some(true);
        }

        let is_selected = self.selects(namespace);
        let is_in_scope = is_selected && !self.settings.is_reserved(&namespace.name_any());
        let may_have_left = self.bindings.is_none() && (!is_selected || class_of(namespace).is_some());
        (self.knows_scope && (is_in_scope || !may_have_left)).then_some(is_in_scope)
    }

    fn selects(&self, namespace: &WatchedNamespace) -> bool {
        self.settings.scope.judge(&namespace.name_any(), namespace.labels()) == Verdict::InScope
    }
}
