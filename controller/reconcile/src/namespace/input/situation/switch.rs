//! What a namespace has while it cannot get the class that it requests (class.md C50, C66).

use std::{collections::BTreeSet, sync::Arc};

use nsclass_shared::identity::ObjectIdentity;

use crate::{catalog::Successor, namespace::input::observed::Rendering};

#[derive(Clone, Debug, Default)]
pub(crate) struct Switch {
    /// The access that the own revision gives with today's keys, if no class can be applied.
    pub(crate) own_access: Option<Arc<Rendering>>,
    /// Whether it asks for another class, and keeps its revision until that can be applied. Access then only shrinks.
    pub(crate) is_leaving_class: bool,
    /// While it is being left without a class: the role bindings to which today's keys would add a subject.
    pub(crate) gaining: BTreeSet<ObjectIdentity>,
    pub(crate) waiting: Option<WaitingSwitch>,
    pub(crate) successor: Option<Successor>,
}

/// A switch to a class whose inputs are not valid yet. The namespace keeps its revision meanwhile (class.md C50, rule
/// 4).
#[derive(Clone, Debug)]
pub(crate) struct WaitingSwitch {
    pub(crate) message: String,
    /// Whether a guardrail of the new class cannot be rendered.
    pub(crate) lacks_guardrail: bool,
}
