//! Everything that a pass begins with.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use crate::{
    api::{BindingStatus, FieldId, Revision},
    catalog::Successor,
    class::{
        CompiledClass,
        inputs::BadValue,
        keys::Slip,
        render::{Fallbacks, elsewhere::Lists},
        template::Cast,
    },
    identity::ObjectIdentity,
    reconcile::namespace::{Desired, Exceptions, Intent, NamespaceState, ObjectRef, Observed, Rendering},
};

/// The observed state of a namespace, and what follows for its recorded objects from the rest of the cluster.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub struct Situation {
    /// The namespace, its binding and its class.
    pub observed: Observed,
    /// Recorded objects whose class says `Orphan` by now, or that a class copies. They are not deleted, unless they are
    /// withdrawn grants (class.md C51).
    pub spared: BTreeSet<ObjectIdentity>,
    /// The same for fields.
    pub spared_fields: BTreeSet<FieldId>,
    /// Not used. Every role binding that gets another role is created again.
    pub regranted: BTreeSet<ObjectIdentity>,
    /// Objects with our marks that were not in the inventory when a watch saw them.
    pub unrecorded: Vec<ObjectRef>,
    /// Whether its first grants wait for its guardrails (class.md C79).
    pub guardrails_first: bool,
    /// The objects that the class does not manage here (class.md C77).
    pub(crate) exceptions: Exceptions,
    /// The access that the revision of the namespace gives with today's keys, if no class can be applied.
    pub(crate) own_access: Option<Arc<Rendering>>,
    /// Whether a guarded key has another value than the binding has recorded.
    pub(crate) has_changed_keys: bool,
    /// The recorded guarded keys that have kept their values, and that the class does not use.
    pub(crate) unchanged_keys: BTreeMap<String, String>,
    /// Recorded objects whose element has left its list.
    pub(crate) left_their_list: BTreeSet<ObjectIdentity>,
    /// Recorded objects in other namespaces whose permit was withdrawn. They can only lose subjects, or be removed.
    pub(crate) unpermitted: BTreeSet<ObjectIdentity>,
    /// The repeated lists of objects in other namespaces.
    pub(crate) lists_elsewhere: BTreeMap<ObjectIdentity, Lists>,
    /// The objects in other namespaces whose items cannot be rendered, as far as their names are known.
    pub(crate) unrendered_elsewhere: Vec<ObjectIdentity>,
    pub(crate) successor: Option<Successor>,
    /// The items that cannot be applied, in words that tenants may see.
    pub(crate) failed_items: Vec<String>,
    /// The keys that do not fit the inputs of the class (class.md C121).
    pub(crate) bad_values: Vec<BadValue>,
    /// The keys that look mistyped (class.md C123).
    pub(crate) slips: Vec<Slip>,
    /// About the items of the class, or else of the revision in `own_access`.
    pub(crate) items: ItemFacts,
    pub(crate) waiting_switch: Option<WaitingSwitch>,
    /// Whether the namespace has the label that enforces a Pod Security level.
    pub(crate) has_pod_security: bool,
    /// Whether it asks for another class, and keeps its revision until that can be applied. Access then only shrinks
    /// (class.md C50).
    pub(crate) is_leaving_class: bool,
    /// The home of a claimed namespace.
    pub(crate) home: Option<String>,
    /// The grants that depend on a key which its former home has deleted or changed, each with that key
    /// (class.md C112).
    pub(crate) of_former_home: BTreeMap<ObjectIdentity, String>,
    pub(crate) undone: Option<Undone>,
    /// The revision of the requested class that is due, if all of it can be applied.
    pub(crate) class: Option<Arc<CompiledClass<'static>>>,
    /// The unfinished edits that the rollout of the requested class has replaced (class.md C72).
    pub(crate) replaced_edits: Vec<Revision>,
    /// During a rollout of the requested class: the revisions that all its namespaces had, and that were not taken back.
    pub(crate) finished_revisions: Option<Vec<Revision>>,
}

/// The revision that an undo takes from the namespace, and what it gives there. That does not wait for the pace
/// (class.md C47).
#[derive(Clone, Debug)]
pub(crate) struct Undone {
    pub(crate) revision: Revision,
    pub(crate) objects: BTreeSet<ObjectIdentity>,
    /// The labels and annotations of the namespace.
    pub(crate) keys: BTreeSet<FieldId>,
}

/// What the renderer says about items, beside their [`Rendering`].
#[derive(Clone, Debug, Default)]
pub(crate) struct ItemFacts {
    pub(crate) fallbacks: Fallbacks<Desired>,
    /// The objects that give access and whose items fail, as far as their names are known.
    pub(crate) failed_access: Vec<ObjectRef>,
    /// The keys of the inputs that each object is made from, for messages.
    pub(crate) inputs: BTreeMap<ObjectIdentity, String>,
    /// The fields of each object that have an integer or a boolean as text, each with the function that would convert
    /// it.
    pub(crate) lacking_casts: BTreeMap<ObjectIdentity, Vec<(String, Cast)>>,
}

/// A switch to a class whose inputs are not valid yet. The namespace keeps its revision meanwhile (class.md C50, rule
/// 4).
#[derive(Clone, Debug)]
pub(crate) struct WaitingSwitch {
    pub(crate) message: String,
    /// Whether a guardrail of the new class cannot be rendered.
    pub(crate) lacks_guardrail: bool,
}

impl From<Observed> for Situation {
    fn from(observed: Observed) -> Self {
        Self {
            observed,
            spared: BTreeSet::new(),
            spared_fields: BTreeSet::new(),
            regranted: BTreeSet::new(),
            unrecorded: Vec::new(),
            guardrails_first: false,
            exceptions: Exceptions::default(),
            own_access: None,
            has_changed_keys: false,
            unchanged_keys: BTreeMap::new(),
            left_their_list: BTreeSet::new(),
            unpermitted: BTreeSet::new(),
            lists_elsewhere: BTreeMap::new(),
            unrendered_elsewhere: Vec::new(),
            successor: None,
            failed_items: Vec::new(),
            bad_values: Vec::new(),
            slips: Vec::new(),
            items: ItemFacts::default(),
            waiting_switch: None,
            has_pod_security: false,
            is_leaving_class: false,
            home: None,
            of_former_home: BTreeMap::new(),
            undone: None,
            class: None,
            replaced_edits: Vec::new(),
            finished_revisions: None,
        }
    }
}

impl Situation {
    /// The successor that the objects of a deleted class wait for.
    pub(crate) fn awaited_successor(&self) -> Option<&Successor> {
        self.successor.as_ref().filter(|successor| successor.is_usable || !self.observed.unpaced)
    }
}

impl Observed {
    /// The status of the binding.
    pub fn status(&self) -> Option<&BindingStatus> {
        self.binding.as_ref()?.status.as_ref()
    }

    /// Whether the binding is that of an earlier namespace with the same name (class.md C44).
    pub(crate) fn is_recreated(&self) -> bool {
        let recorded = self.status().map_or("", |status| &status.observed_namespace_uid);
        !recorded.is_empty() && matches!(&self.namespace, NamespaceState::Present(facts) if facts.uid != recorded)
    }

    /// The class whose objects the namespace has.
    pub(crate) fn bound_class(&self) -> Option<&str> {
        self.binding.as_ref().map(|binding| binding.spec.class_name.as_str()).filter(|class| !class.is_empty())
    }

    /// Whether the pass may change the objects and fields of a namespace that stays. It may not while the namespace is
    /// suspended or waits for a licence, except to let it leave its class.
    pub(crate) fn allows_writes(&self, intent: &Intent) -> bool {
        let is_stopped = self.suspended.is_some() || self.unlicensed.is_some();
        intent.namespace().is_some() && (!is_stopped || matches!(intent, Intent::Leave(..)))
    }

    /// Whether the namespace is on its way from one class to another.
    pub(crate) fn is_switching(&self) -> bool {
        let classes = self.bound_class().zip(self.requested.as_ref());
        classes.is_some_and(|(bound, (requested, _))| bound != requested)
            || self.status().is_some_and(|status| status.switching)
    }
}
