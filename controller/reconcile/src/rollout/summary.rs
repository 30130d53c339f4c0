//! What a class needs to know about each of its namespaces.

use std::time::Duration;

use jiff::Timestamp;
use nsclass_shared::{
    api::{ExceptionCounts, NamespaceClassBinding, Revision, conditions, get_condition},
    reason::{Reason, Remark},
};

/// The state of one namespace that requests the class.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NamespaceSummary {
    /// The name of the namespace.
    pub namespace: String,
    /// The condition `Ready` of its binding. `None` if it is `Unknown` or missing.
    pub ready: Option<bool>,
    /// The reason of that condition.
    pub reason: String,
    /// The revision of the class that it has.
    pub revision: Option<Revision>,
    /// The revision with which it began to fail, if it fails.
    pub failing_since: Option<Revision>,
    /// Whether objects of a previous class or revision wait to be removed.
    pub is_losing: bool,
    /// Whether the class gives it an edit first.
    pub is_canary: bool,
    /// The objects that have left out an edited value, each with the revision of that edit.
    pub left_out: Vec<(Revision, String)>,
    /// Its exceptions.
    pub exceptions: ExceptionCounts,
}

/// Why a canary is not healthy.
#[derive(Clone, Debug)]
pub struct Unhealthy {
    pub(crate) namespace: String,
    pub(crate) timeout: Duration,
    /// When this changes, the class is written.
    pub(crate) cause: String,
    /// The words of others. They can differ at each read.
    pub(crate) quote: String,
    /// Since when its condition says so, if that is known.
    pub(crate) since: Option<Timestamp>,
    /// A sentence for a halt, if an undo or a correction is not enough.
    pub(crate) advice: Option<&'static str>,
}

impl NamespaceSummary {
    /// Summarises a binding.
    pub fn of(binding: &NamespaceClassBinding) -> Self {
        let status = binding.status.as_ref();
        let ready = status.and_then(|status| get_condition(&status.conditions, conditions::READY));
        // Until a switch is applied, the revision in the binding is one of the previous class.
        let is_switching = status.is_some_and(|status| {
            !status.requested_class.is_empty() && status.requested_class != binding.spec.class_name
        });
        let inventory = status.into_iter().flat_map(|status| &status.inventory);
        let of_objects = inventory.filter_map(|entry| Some((entry.left_out?, entry.identity().readable())));
        let exceptions = status.into_iter().flat_map(|status| &status.exceptions);
        let of_exceptions = exceptions.filter_map(|it| Some((it.left_out?, format!("the exception {}", it.object))));
        let overrides = status.into_iter().flat_map(|status| &status.overrides);
        let of_overrides =
            overrides.filter_map(|it| Some((it.left_out?, format!("the override for {}", it.subject()))));
        Self {
            left_out: of_objects.chain(of_exceptions).chain(of_overrides).collect(),
            revision: status.and_then(|status| status.revision).filter(|_| !is_switching),
            failing_since: status.and_then(|status| status.failing_since),
            is_losing: binding.is_losing(),
            is_canary: false,
            exceptions: status.into_iter().flat_map(|status| &status.exceptions).map(ExceptionCounts::of).sum(),
            namespace: binding.spec.namespace_name.clone(),
            ready: ready.and_then(|c| match c.status.as_str() {
                "True" => Some(true),
                "False" => Some(false),
                _ => None,
            }),
            reason: ready.map(|c| c.reason.clone()).unwrap_or_default(),
        }
    }

    /// Whether the condition has one of these reasons.
    pub fn says(&self, reasons: &[Reason]) -> bool {
        reasons.iter().any(|reason| self.reason == reason.as_str())
    }

    /// Whether it has everything of this revision.
    pub(crate) fn is_ready_with(&self, revision: Revision) -> bool {
        self.ready == Some(true) && self.revision == Some(revision)
    }

    /// The same namespace after it has left the scope. In a rollout, it counts as suspended.
    pub(crate) fn out_of_scope(self) -> Self {
        Self { ready: Some(false), reason: Reason::OutOfScope.to_string(), ..self }
    }

    /// Whether it has left the scope, and not come back.
    pub(crate) fn has_left_scope(&self) -> bool {
        self.ready == Some(false) && self.says(&[Reason::OutOfScope])
    }

    /// Whether the operator leaves it alone, for example because it is suspended or leaves the class.
    pub(crate) fn is_on_hold(&self) -> bool {
        self.has_left_scope() || (self.ready == Some(false) && self.says(&Reason::ON_HOLD))
    }

    /// Whether it fails with an earlier revision, and that failure does not keep it from getting this one.
    pub(crate) fn fails_before_getting(&self, revision: Revision) -> bool {
        let is_stuck = self.revision.is_none() || self.says(&[Reason::InventoryTooLarge]);
        self.ready == Some(false) && !self.is_on_hold() && !is_stuck && self.awaits(Some(revision))
    }

    /// Whether the operator has yet to apply this revision here, and will try without anybody's help.
    pub(crate) fn awaits(&self, revision: Option<Revision>) -> bool {
        let is_held =
            self.says(&[Reason::Suspended, Reason::OptingOut, Reason::LicenceRequired, Reason::InventoryCorrupted])
                || self.reason == Remark::SelectionRefused.as_str();
        self.ready.is_none() || (self.revision != revision && !is_held)
    }
}
