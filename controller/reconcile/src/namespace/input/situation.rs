//! Everything that a pass begins with. [`Wanted::situation`](super::wanted::Wanted::situation) builds it, from one value
//! for each file of this folder.

pub(crate) mod edit;
pub(super) mod elsewhere;
pub(crate) mod items;
pub(super) mod keys;
pub(super) mod leftovers;
pub(super) mod managed;
pub(super) mod switch;

use std::collections::BTreeSet;

use nsclass_shared::{
    api::{BindingStatus, FieldId},
    class::render::exception::Exceptions,
    identity::ObjectIdentity,
};

use crate::{
    catalog::Successor,
    namespace::input::observed::{ClassState, NamespaceState, Observed, Rendering},
};
use edit::Edit;
use elsewhere::Elsewhere;
use items::Items;
use keys::Keys;
use switch::Switch;

/// The observed state of a namespace, and what follows for its recorded objects from the rest of the cluster.
#[derive(Clone, Debug)]
pub struct Situation {
    /// The namespace, its binding and its class.
    pub observed: Observed,
    /// Recorded objects whose class says `Orphan` by now, or that a class copies. They are not deleted, unless they are
    /// withdrawn grants (class.md C51).
    pub spared: BTreeSet<ObjectIdentity>,
    /// The same for fields.
    pub spared_fields: BTreeSet<FieldId>,
    /// Whether its first grants wait for its guardrails (class.md C79).
    pub guardrails_first: bool,
    /// Whether it gets the label `nsclass.io/protected` if it lacks that (class.md C67).
    pub(crate) gets_label: bool,
    pub(crate) next_end_of_override: Option<jiff::Timestamp>,
    /// The objects that the class does not manage here (class.md C77).
    pub(crate) exceptions: Exceptions,
    pub(crate) keys: Keys,
    pub(crate) items: Items,
    pub(crate) elsewhere: Elsewhere,
    pub(crate) edit: Edit,
    pub(crate) switch: Switch,
}

impl Situation {
    /// The situation of a namespace whose classes are not looked up, so that nothing follows from them. The tests of
    /// single passes begin with it.
    pub fn of_observed(observed: Observed) -> Self {
        Self {
            gets_label: observed.mark_protected,
            next_end_of_override: None,
            observed,
            spared: BTreeSet::new(),
            spared_fields: BTreeSet::new(),
            guardrails_first: false,
            exceptions: Exceptions::default(),
            keys: Keys::default(),
            items: Items::default(),
            elsewhere: Elsewhere::default(),
            edit: Edit::default(),
            switch: Switch::default(),
        }
    }

    /// The successor that the objects of a deleted class wait for.
    pub(crate) fn awaited_successor(&self) -> Option<&Successor> {
        self.switch.successor.as_ref().filter(|successor| successor.is_usable || !self.observed.unpaced)
    }
}

impl Observed {
    /// The status of the binding.
    pub fn status(&self) -> Option<&BindingStatus> {
        self.binding.as_ref()?.status.as_ref()
    }

    /// What the requested class gives, if it is accepted.
    pub(crate) fn rendering(&self) -> Option<&Rendering> {
        if let Some((_, ClassState::Accepted(_, rendering))) = &self.requested { Some(rendering) } else { None }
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

    /// Whether no whole class was applied since the binding was made, or there is no binding.
    pub(crate) fn is_binding_new(&self) -> bool {
        self.status().is_none_or(|status| status.revision.is_none())
    }

    /// Whether the namespace is being left without a class: it has lost its label, or its class is deleted.
    pub(crate) fn loses_its_class(&self) -> bool {
        let is_deleted = self.status().and_then(|status| status.objects_go.as_ref()).is_some_and(|go| go.class_deleted);
        match &self.requested {
            None => true,
            Some((class, _)) if Some(&**class) != self.bound_class() => false,
            Some((_, state)) => {
                matches!(state, ClassState::Deleting(_)) || (is_deleted && matches!(state, ClassState::Absent))
            }
        }
    }

    /// Whether a selector has left the namespace without a class, and that class still exists.
    pub(crate) fn is_deselected(&self) -> bool {
        let lacks_label = matches!(&self.namespace, NamespaceState::Present(facts) if facts.labelled_by.is_none());
        let class_exists = !matches!(self.bound, None | Some(ClassState::Absent | ClassState::Deleting(_)));
        lacks_label && class_exists && self.status().is_some_and(|status| status.selected)
    }

    /// Whether `Orphan` of a class can keep a grant here (class.md C51).
    pub(crate) fn may_orphan_grants(&self) -> bool {
        self.loses_its_class() && !self.is_deselected()
    }

    /// Whether the namespace is on its way from one class to another.
    pub(crate) fn is_switching(&self) -> bool {
        let classes = self.bound_class().zip(self.requested.as_ref());
        classes.is_some_and(|(bound, (requested, _))| bound != requested)
            || self.status().is_some_and(|status| status.switching)
    }
}
