//! The rights that Calico asks for. It opens its policies to all users in RBAC, and then checks `get` on the tier of a
//! policy, and the verb on a resource such as `tier.networkpolicies`.

use super::{Object, Right, Verb};
use crate::{class::parse::CompiledItem, identity::Gvk};

const GROUP: &str = "projectcalico.org";
const TIERS: &str = "tiers";
/// The kinds in tiers, each with the resource that Calico checks.
const IN_TIERS: [(&str, &str); 4] = [
    ("NetworkPolicy", "tier.networkpolicies"),
    ("GlobalNetworkPolicy", "tier.globalnetworkpolicies"),
    ("StagedNetworkPolicy", "tier.stagednetworkpolicies"),
    ("StagedGlobalNetworkPolicy", "tier.stagedglobalnetworkpolicies"),
];

/// The resource of a right that discovery does not list. Such a right has it in place of a kind.
pub fn unlisted_resource(gvk: &Gvk) -> Option<String> {
    let is_unlisted = gvk.kind == TIERS || IN_TIERS.iter().any(|(_, resource)| gvk.kind == *resource);
    (gvk.group == GROUP && is_unlisted).then(|| gvk.kind.clone())
}

impl Verb {
    /// The verbs in RBAC that the controller needs for this one. With its native CRDs, Calico checks a patch in a tier
    /// as `update`.
    pub fn for_controller(self, group: &str, resource: &str) -> Vec<&'static str> {
        let is_in_tier = group == GROUP && IN_TIERS.iter().any(|(_, in_tier)| *in_tier == resource);
        if self == Self::Patch && is_in_tier { vec![self.as_str(), "update"] } else { vec![self.as_str()] }
    }
}

/// What these verbs on the objects of an item need in their tier.
pub(super) fn rights(item: &CompiledItem<'_>, verbs: &[Verb]) -> Vec<Right> {
    let gvk = item.gvk();
    let Some((_, resource)) = IN_TIERS.iter().find(|(kind, _)| gvk.group == GROUP && gvk.kind == *kind) else {
        return Vec::new();
    };
    let right = |resource: &str, name, verb| Right {
        object: Object::Kind { gvk: Gvk { kind: resource.to_owned(), ..gvk.clone() }, namespace: None, name },
        verb,
    };
    let tier = tier(item);
    let in_tier = verbs.iter().map(|verb| right(resource, tier.as_ref().map(|tier| format!("{tier}.*")), *verb));
    in_tier.chain([right(TIERS, tier.clone(), Verb::Get)]).collect()
}

/// The tier of a policy. `None` if it can be any: a variable names it, or the name of the policy begins with another
/// one, which older versions of Calico go by.
fn tier(item: &CompiledItem<'_>) -> Option<String> {
    let path = ["spec", "tier"];
    let tier = if item.manifest().at(&path).is_some() { item.constant(&path)? } else { "default".to_owned() };
    let name = item.manifest().at(&["metadata", "name"])?.as_text()?;
    let prefix = name.split("{{").next().and_then(|constant| constant.split_once('.'));
    prefix.is_none_or(|(prefix, _)| prefix == tier).then_some(tier)
}
