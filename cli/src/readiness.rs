//! How far a namespace follows its class. The dashboard, `audit` and `check` must agree about that.

use std::collections::BTreeMap;

use nsclass_reconcile::class::status::NamespaceSummary;
use nsclass_shared::{
    api::NamespaceClassBinding, config::Settings, names::CLASS_LABEL, reason::Reason, scope::Verdict,
};

/// The state of a namespace, the most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum State {
    Failing,
    Waiting,
    Leaving,
    OutOfScope,
    Ready,
}

impl State {
    pub(crate) const ALL: [Self; 5] = [Self::Failing, Self::Waiting, Self::Leaving, Self::OutOfScope, Self::Ready];

    pub(crate) fn of(binding: &NamespaceClassBinding) -> Self {
        let summary = NamespaceSummary::of(binding);
        let requests_none = binding.status.as_ref().is_none_or(|status| status.requested_class.is_empty());
        let is_leaving = requests_none && !binding.spec.class_name.is_empty();

        match Reason::named(&summary.reason) {
            Some(Reason::OutOfScope) => Self::OutOfScope,
            Some(reason) if reason.is_failure() => Self::Failing,
            None if summary.ready == Some(false) => Self::Failing,
            Some(Reason::OptingOut | Reason::NamespaceTerminating) => Self::Leaving,
            _ if is_leaving => Self::Leaving,
            _ if summary.ready == Some(true) => Self::Ready,
            _ => Self::Waiting,
        }
    }

    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Failing => "failing",
            Self::Waiting => "waiting",
            Self::Leaving => "leaving",
            Self::OutOfScope => "out-of-scope",
            Self::Ready => "ready",
        }
    }
}

/// Whether a namespace is in scope, is not reserved, and has no class (class.md C147).
pub(crate) fn lacks_class(settings: &Settings, name: &str, labels: &BTreeMap<String, String>) -> bool {
    labels.get(CLASS_LABEL).is_none_or(String::is_empty)
        && settings.scope.judge(name, labels) == Verdict::InScope
        && !settings.is_reserved(name)
}
