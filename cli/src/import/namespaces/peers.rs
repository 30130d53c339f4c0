//! Finds whom an item admits: the peers of a network policy, and the subjects of a binding.

use nsclass_shared::class::path::{FieldPath, Step};
use nsclass_shared::class::rank::Rank;
use nsclass_shared::identity::GroupKind;
use nsclass_shared::names::FOR_EACH_ANNOTATION;
use serde_json::Value;

use super::votes::NAME;

/// The lists of rules in a policy, each with the list of peers in a rule.
const DIRECTIONS: [[&str; 2]; 2] = [["ingress", "from"], ["egress", "to"]];

/// Whether the fields of this kind say where traffic may come from or goes to.
pub(super) fn has_addresses(kind: &GroupKind) -> bool {
    Rank::is_network_policy(kind) || ["Service", "Endpoints", "EndpointSlice", "Ingress"].contains(&&*kind.kind)
}

/// The peer of a `NetworkPolicy` that has this field.
pub(super) fn peer_of(kind: &GroupKind, path: &FieldPath) -> Option<FieldPath> {
    let [_, Step::Key(rules), _, Step::Key(peers), _, _, ..] = path.steps() else { return None };
    let is_peer = kind.is("networking.k8s.io", "NetworkPolicy") && DIRECTIONS.contains(&[rules, peers]);
    is_peer.then(|| path.steps()[..5].iter().fold(FieldPath::default(), |peer, step| peer.then(step.clone())))
}

/// Whether this field of a peer says whom it does not admit. Two such peers admit what the other one shuts out.
pub(super) fn is_negated(policy: &Value, path: &FieldPath) -> bool {
    let mut above = FieldPath::default();
    path.steps().iter().any(|step| {
        above = above.clone().then(step.clone());
        let operator = above.find(policy).and_then(|it| it["operator"].as_str());
        matches!(operator, Some("NotIn" | "DoesNotExist"))
    })
}

/// Whether a subject or a peer is the same for all namespaces, and outside of them.
pub(super) fn is_outsider(element: &Value) -> bool {
    let is_own_pods = element.as_object().is_some_and(|peer| peer.keys().eq(["podSelector"]));
    !is_own_pods && element[FOR_EACH_ANNOTATION].is_null() && !element.to_string().contains(NAME)
}

/// Whether an item lets an outsider into a namespace that has no keys. A rule without peers admits everybody.
pub(super) fn admits_outsider(kind: &GroupKind, manifest: &Value) -> bool {
    let has_outsider = |list: &Value| list.as_array().map(|list| list.iter().any(is_outsider));
    let is_open = |[rules, peers]: [&str; 2]| {
        let mut rules = manifest["spec"][rules].as_array().into_iter().flatten();
        rules.any(|rule| has_outsider(&rule[peers]).unwrap_or(true))
    };
    has_outsider(&manifest["subjects"]) == Some(true)
        || (Rank::is_network_policy(kind) && DIRECTIONS.into_iter().any(is_open))
}
