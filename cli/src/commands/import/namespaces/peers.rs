//! Finds whom a network policy admits.

use nsclass_shared::{
    class::path::{FieldPath, Step},
    identity::{GroupKind, rank::Rank},
    names::FOR_EACH_ANNOTATION,
};
use serde_json::Value;

use super::{paths::scalars, votes::NAME};

/// The lists of rules in a policy, each with the list of peers in a rule.
const DIRECTIONS: [[&str; 2]; 2] = [["ingress", "from"], ["egress", "to"]];

/// The namespaces in which the DNS of a cluster runs.
const DNS_NAMESPACES: [&str; 2] = ["kube-system", "openshift-dns"];

/// The values that stand for every address or pod.
const EVERYBODY: [&str; 3] = ["0.0.0.0/0", "::/0", "all()"];

/// A peer of a rule that allows traffic, in a policy of Kubernetes, Cilium or Calico.
pub(super) struct Peer {
    pub(super) path: FieldPath,
    /// The field of the rule that has it, such as `from` or `toEndpoints`.
    pub(super) rule_field: String,
    /// The texts in it that can name a team. There is at least one.
    pub(super) naming_fields: Vec<FieldPath>,
}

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
        let operator = above.find(policy).and_then(|expression| expression["operator"].as_str());
        matches!(operator, Some("NotIn" | "DoesNotExist"))
    })
}

/// The peers of a policy, except those for its own pods, for everybody, and for the DNS of the cluster.
pub(super) fn of_teams(kind: &GroupKind, manifest: &Value) -> Vec<Peer> {
    if !Rank::is_network_policy(kind) {
        return Vec::new();
    }

    let mut peers: Vec<Peer> = Vec::new();
    for (path, direction, rule_field) in scalars(manifest).iter().filter_map(|field| enclosing_peer(manifest, field)) {
        let Some(peer) = path.find(manifest) else { continue };
        let is_known = peers.last().is_some_and(|last| last.path == path);
        if is_known || is_own_pods(&rule_field, peer) || is_dns(&direction, peer) {
            continue;
        }

        let naming_fields: Vec<FieldPath> = naming_fields(peer).iter().map(|field| path.join(field)).collect();
        if !naming_fields.is_empty() {
            peers.push(Peer { path, rule_field, naming_fields });
        }
    }
    peers
}

/// The peer that has this field, with its direction and its field in the rule. `None` if the rule does not allow.
fn enclosing_peer(manifest: &Value, field: &FieldPath) -> Option<(FieldPath, String, String)> {
    let steps = field.steps();
    // A policy of Cilium can have a list of specs.
    let start = if field.starts_with(&["specs", "*"]) { 2 } else { usize::from(field.starts_with(&["spec"])) };
    let [Step::Key(direction), Step::Index(_), Step::Key(rule_field), below @ ..] = &steps[start..] else {
        return None;
    };
    let prefix =
        |length: usize| steps[..length].iter().fold(FieldPath::default(), |path, step| path.then(step.clone()));

    let rule = prefix(start + 2).find(manifest)?;
    let allows = ["ingress", "egress"].contains(&direction.as_str())
        && rule["action"].as_str().is_none_or(|action| action == "Allow");
    // The entities of Cilium, such as `cluster` or `world`, belong to no team.
    let has_peers = ["from", "to", "source", "destination"].iter().any(|word| rule_field.starts_with(word))
        && !["Ports", "Entities"].iter().any(|word| rule_field.ends_with(word));
    if !allows || !has_peers {
        return None;
    }

    let is_in_list = matches!(below.first(), Some(Step::Index(_)));
    Some((prefix(start + 3 + usize::from(is_in_list)), direction.clone(), rule_field.clone()))
}

/// The texts that say whom a peer admits. If some of them select namespaces, only those count, because a team can give
/// its pods any label.
fn naming_fields(peer: &Value) -> Vec<FieldPath> {
    let mut fields = scalars(peer);
    fields.retain(|field| names_somebody(peer, field));

    let selects_namespaces = |field: &FieldPath| {
        field.steps().iter().any(|step| matches!(step, Step::Key(key) if key.contains("namespace")))
    };
    if fields.iter().any(selects_namespaces) {
        fields.retain(selects_namespaces);
    }
    fields
}

fn names_somebody(peer: &Value, field: &FieldPath) -> bool {
    let text = field.find(peer).and_then(Value::as_str);
    if text.is_none_or(|text| EVERYBODY.contains(&text)) || is_negated(peer, field) {
        return false;
    }

    let keys =
        field.steps().iter().filter_map(|step| if let Step::Key(key) = step { Some(key.as_str()) } else { None });
    match keys.collect::<Vec<_>>()[..] {
        [.., "matchLabels", _] => true,
        [.., "matchExpressions", "key"] => {
            let mut expression = field.clone();
            expression.pop();
            expression.find(peer).is_some_and(|expression| expression["operator"] == "Exists")
        }
        [.., FOR_EACH_ANNOTATION | "operator" | "except" | "ports" | "notPorts" | "notNets" | "notSelector"] => false,
        _ => true,
    }
}

/// Whether a peer in this field of a rule selects only pods in the namespace of its policy.
fn is_own_pods(rule_field: &str, peer: &Value) -> bool {
    let lacks = |fields: &[&str]| fields.iter().all(|field| peer[field].is_null());
    match rule_field {
        "from" | "to" => lacks(&["namespaceSelector", "ipBlock"]),
        "fromEndpoints" | "toEndpoints" => !peer.to_string().contains("namespace"),
        "source" | "destination" => lacks(&["namespaceSelector", "nets", "services", "domains"]),
        _ => false,
    }
}

/// Whether a peer of the `ingress` or `egress` rules is the DNS of the cluster, which every namespace needs.
fn is_dns(direction: &str, peer: &Value) -> bool {
    // A peer of Cilium is one selector for namespaces and pods.
    let [namespaces, pods] = ["namespaceSelector", "podSelector"].map(|field| peer.get(field).unwrap_or(peer));
    let selects_dns_pods = ["k8s-app", "k8s:k8s-app"].iter().any(|key| pods["matchLabels"][key] == "kube-dns");
    direction == "egress" && (selects_dns_pods || names_dns_namespace(namespaces))
}

fn names_dns_namespace(selector: &Value) -> bool {
    let is_dns = |name: &Value| DNS_NAMESPACES.iter().any(|namespace| name == namespace);
    let names_only_dns = |expression: &Value| {
        expression["operator"] == "In" && expression["values"].as_array().is_some_and(|names| names.iter().all(is_dns))
    };
    selector["matchLabels"].as_object().is_some_and(|labels| labels.values().any(is_dns))
        || selector["matchExpressions"].as_array().is_some_and(|expressions| expressions.iter().any(names_only_dns))
}

/// Whether a policy has a peer outside of a namespace that has no keys.
pub(super) fn admits_outsider(kind: &GroupKind, manifest: &Value) -> bool {
    admits(kind, manifest, |peer| peer[FOR_EACH_ANNOTATION].is_null() && !peer.to_string().contains(NAME))
}

/// Whether a policy has a rule that may be open to everybody.
pub(super) fn may_admit_everybody(kind: &GroupKind, manifest: &Value) -> bool {
    admits(kind, manifest, |peer| naming_fields(peer).is_empty())
}

/// Whether a policy has a peer that `counts`, besides its own pods. A rule without `from` or `to` always counts.
fn admits(kind: &GroupKind, manifest: &Value, counts: fn(&Value) -> bool) -> bool {
    let is_open = |[direction, rule_field]: [&str; 2]| {
        let has_such_peer =
            |peers: &Vec<Value>| peers.iter().any(|peer| !is_own_pods(rule_field, peer) && counts(peer));
        let mut rules = manifest["spec"][direction].as_array().into_iter().flatten();
        rules.any(|rule| rule[rule_field].as_array().is_none_or(has_such_peer))
    };
    Rank::is_network_policy(kind) && DIRECTIONS.into_iter().any(is_open)
}
