//! The order of applying and pruning (class.md C32): guardrails are applied first and removed last, grants are applied
//! last and removed first.

/// The position of a kind in the order of applying. Pruning uses the reverse order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// `NetworkPolicy`, `ResourceQuota`, `LimitRange`.
    Restriction,
    /// All other kinds.
    Plain,
    /// `Role`, `RoleBinding` and their cluster-scoped forms.
    Grant,
}

impl Rank {
    /// Whether fields that others add to these objects are removed by default (class.md C34). Guardrails and grants are
    /// useless if others can extend them.
    pub fn is_exact(self) -> bool {
        self != Self::Plain
    }

    /// Whether a kind has the name of a guardrail, in any letter case and group.
    pub(crate) fn resembles_guardrail(kind: &str) -> bool {
        ["NetworkPolicy", "ResourceQuota", "LimitRange"].iter().any(|guardrail| guardrail.eq_ignore_ascii_case(kind))
    }

    /// The rank of a kind.
    pub fn of(group: &str, kind: &str) -> Self {
        match (group, kind) {
            ("networking.k8s.io", "NetworkPolicy") | ("", "ResourceQuota" | "LimitRange") => Self::Restriction,
            ("rbac.authorization.k8s.io", "Role" | "RoleBinding" | "ClusterRole" | "ClusterRoleBinding") => Self::Grant,
            _ => Self::Plain,
        }
    }
}
