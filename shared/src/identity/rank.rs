//! The order of applying and pruning (class.md C32): guardrails are applied first and removed last, grants are applied
//! last and removed first.

/// A kind that is a guardrail or a grant.
#[derive(Clone, Copy, Debug)]
pub struct RankedKind {
    /// Its rank.
    pub rank: Rank,
    /// The API group. Empty for the core group.
    pub group: &'static str,
    /// The kind, spelled as in manifests.
    pub kind: &'static str,
    /// The resource.
    pub plural: &'static str,
}

/// All guardrails and grants. `cargo generate` writes the rules of the lock and the list in the guide from this table.
///
/// Calico's staged policies are not in it, because they enforce nothing.
pub const RANKED_KINDS: &[RankedKind] = &[
    ranked(Rank::Restriction, "", "ResourceQuota", "resourcequotas"),
    ranked(Rank::Restriction, "", "LimitRange", "limitranges"),
    ranked(Rank::Restriction, "networking.k8s.io", "NetworkPolicy", "networkpolicies"),
    ranked(Rank::Restriction, "cilium.io", "CiliumNetworkPolicy", "ciliumnetworkpolicies"),
    ranked(Rank::Restriction, "projectcalico.org", "NetworkPolicy", "networkpolicies"),
    ranked(Rank::Restriction, "crd.projectcalico.org", "NetworkPolicy", "networkpolicies"),
    ranked(Rank::Grant, "rbac.authorization.k8s.io", "Role", "roles"),
    ranked(Rank::Grant, "rbac.authorization.k8s.io", "RoleBinding", "rolebindings"),
    ranked(Rank::Grant, "rbac.authorization.k8s.io", "ClusterRole", "clusterroles"),
    ranked(Rank::Grant, "rbac.authorization.k8s.io", "ClusterRoleBinding", "clusterrolebindings"),
];

const fn ranked(rank: Rank, group: &'static str, kind: &'static str, plural: &'static str) -> RankedKind {
    RankedKind { rank, group, kind, plural }
}

/// The position of a kind in the order of applying. Pruning uses the reverse order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// Guardrails: network policies, quotas and limit ranges.
    Restriction,
    /// All other kinds.
    Plain,
    /// `Role`, `RoleBinding` and their cluster-scoped forms.
    Grant,
}

impl Rank {
    /// Whether this is a network policy of Kubernetes, Cilium or Calico: a guardrail that also gives access.
    pub fn is_network_policy(kind: &crate::identity::GroupKind) -> bool {
        Self::of(&kind.group, &kind.kind) == Self::Restriction && kind.kind.ends_with("NetworkPolicy")
    }

    /// Whether fields that others add to these objects are removed by default (class.md C34). Guardrails and grants are
    /// useless if others can extend them.
    pub fn is_exact(self) -> bool {
        self != Self::Plain
    }

    /// Whether a kind has the name of a guardrail, in any letter case and group.
    pub fn resembles_guardrail(kind: &str) -> bool {
        ["NetworkPolicy", "ResourceQuota", "LimitRange"].iter().any(|guardrail| guardrail.eq_ignore_ascii_case(kind))
    }

    /// The rank of a kind.
    pub fn of(group: &str, kind: &str) -> Self {
        RANKED_KINDS
            .iter()
            .find(|ranked| ranked.kind == kind && ranked.group == group)
            .map_or(Self::Plain, |ranked| ranked.rank)
    }
}
