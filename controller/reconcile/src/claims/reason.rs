//! The reasons of the condition `Ready` of a claim. It can also have the reason of its binding.

use nsclass_shared::api::Assessment;

/// Why a claim is ready or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClaimReason {
    /// The namespace can be used.
    Usable,
    /// The namespace, or its binding, does not exist yet.
    Creating,
    /// Kubernetes has not written the status of a quota yet.
    QuotaNotEnforced,
    /// The count or the budget of the home is used up.
    OverBudget,
    /// A count, the budget, or the cost of a namespace cannot be read.
    BudgetUnknown,
    /// The name, the class or the ttl is not allowed in this home.
    NotAllowed,
    /// The class does not exist, or is not accepted.
    ClassNotReady,
    /// A namespace with this name does not belong to the home.
    NameTaken,
    /// An earlier namespace with this name is still being deleted.
    Terminating,
    /// The existing namespace has another class, or only one of it and the claim has a ttl.
    Mismatch,
    /// The API server did not accept a change of the namespace.
    WriteFailed,
    /// The home, the namespace or its class is suspended.
    Suspended,
    /// The operator has no valid licence.
    LicenceRequired,
    /// This instance does not manage the namespace.
    OutOfScope,
    /// A user deleted the namespace.
    Lost,
    /// The ttl is over.
    Expired,
}

impl ClaimReason {
    /// The word in the condition.
    pub fn word(self) -> String {
        format!("{self:?}")
    }

    pub(super) fn because(self, message: impl Into<String>) -> Assessment {
        let status = (![Self::Creating, Self::QuotaNotEnforced].contains(&self)).then_some(self == Self::Usable);
        Assessment { status, reason: self.word(), message: message.into() }
    }
}
