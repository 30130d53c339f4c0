//! Judges the guardrails of one namespace. Each gets a [`Cell`], and JSON has the peers and limits behind it.

use std::{cmp::Reverse, collections::BTreeSet};

use super::{
    cell::{Cell, Coverage},
    objects::{LiveObjects, Metadata, Object, OtherKind},
};
use anyhow::{Context, Result};
use kube::ResourceExt;
use nsclass_shared::{
    names::MANAGED_LABEL,
    scope::WatchedNamespace,
    text::{few, first_few},
};
use serde::Serialize;

use crate::guardrails::{
    level::Level,
    limits::{Limit, Quota, Scope},
    traffic::{
        manifest,
        policy::{Direction, Peer, Permit, Policy, Port},
        reach::Reach,
    },
};

/// How many limits the verdict of a quota names.
const SHOWN_LIMITS: usize = 2;

#[derive(Default, Serialize)]
pub(super) struct Traffic {
    #[serde(flatten)]
    pub(super) cell: Cell,
    peers: Option<Vec<AllowedPeer>>,
}

#[derive(Serialize)]
struct AllowedPeer {
    policy: String,
    /// The selector for the pods of the namespace. Empty for all pods.
    pods: String,
    peer: String,
    ports: Vec<String>,
    everybody: bool,
}

#[derive(Default, Serialize)]
pub(super) struct Quotas {
    #[serde(flatten)]
    pub(super) cell: Cell,
    /// The verdict for a table, with only CPU, memory and pods. `None` if there is nothing to shorten.
    #[serde(skip)]
    pub(super) short_verdict: Option<String>,
    limits: Option<Vec<QuotaLimit>>,
}

#[derive(Serialize)]
struct QuotaLimit {
    quota: String,
    resource: String,
    hard: String,
    scopes: BTreeSet<Scope>,
}

/// The cells of one namespace. By default, everything is unknown.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Verdicts {
    pub(super) ingress: Traffic,
    pub(super) egress: Traffic,
    pub(super) quota: Quotas,
    pub(super) pod_security: Cell,
    pub(crate) notes: Vec<String>,
}

impl Verdicts {
    pub(crate) const TITLES: [&str; 4] = ["Ingress", "Egress", "Quota", "Pod Security"];

    pub(super) fn of(namespace: &WatchedNamespace, objects: &LiveObjects) -> Self {
        let name = namespace.name_any();
        let level = Level::of(namespace.labels());
        let pod_security = match level.0 {
            Some(word) if level.rank().is_some_and(|rank| rank > 0) => Cell::new(word, Coverage::Full),
            Some(word) => Cell::new(word, Coverage::Absent),
            // The default of the cluster can be stricter than `privileged`.
            None => Cell::new("unset", Coverage::Partial),
        };
        let mut verdicts = Self { pod_security, ..Self::default() };

        match objects.policies.in_namespace(&name).map(parse_policies) {
            Some(Ok(policies)) => {
                verdicts.ingress = traffic(&policies, Direction::Ingress, &mut verdicts.notes);
                verdicts.egress = traffic(&policies, Direction::Egress, &mut verdicts.notes);
            }
            Some(Err(error)) => verdicts.notes.push(format!("{error:#}")),
            None => {}
        }
        for kind in &objects.other_kinds {
            verdicts.add_doubt(&name, kind);
        }

        match objects.quotas.in_namespace(&name).map(quotas) {
            Some(Ok(quota)) => verdicts.quota = quota,
            Some(Err(error)) => verdicts.notes.push(format!("{error:#}")),
            None => {}
        }
        verdicts
    }

    /// In the order of [`Self::TITLES`].
    pub(crate) fn cells(&self) -> [&Cell; 4] {
        [&self.ingress.cell, &self.egress.cell, &self.quota.cell, &self.pod_security]
    }

    /// Such policies can both allow and deny, so `open` is as uncertain as `limited`.
    fn add_doubt(&mut self, namespace: &str, kind: &OtherKind) {
        if let Some(namespaces) = &kind.namespaces {
            if !namespaces.contains(namespace) {
                return;
            }
            self.notes.push(format!("{} are not evaluated", kind.name));
        }

        self.egress.cell.add_doubt_of(kind);
        if !kind.is_only_for_egress {
            self.ingress.cell.add_doubt_of(kind);
        }
    }
}

struct LivePolicy<'a> {
    metadata: &'a Metadata,
    policy: Policy,
    /// A direction that has rules, although `policyTypes` lacks it. Some network plugins enforce these rules.
    disputed: Option<Direction>,
}

fn parse_policies(objects: &[Object]) -> Result<Vec<LivePolicy<'_>>> {
    let mut policies = Vec::new();
    for object in objects {
        let Metadata { name, namespace, .. } = &object.metadata;
        let spec: serde_json::Value = object.spec()?;
        let policy =
            manifest::parse(&spec, namespace).with_context(|| format!("NetworkPolicy {name} cannot be read"))?;

        let is_disputed =
            |direction: &Direction| policy.rules(*direction).is_none() && !spec[direction.to_string()][0].is_null();
        let disputed = Direction::BOTH.into_iter().find(is_disputed);
        policies.push(LivePolicy { metadata: &object.metadata, policy, disputed });
    }
    Ok(policies)
}

fn traffic(policies: &[LivePolicy<'_>], direction: Direction, notes: &mut Vec<String>) -> Traffic {
    let reach = Reach::of(policies.iter().map(|live| &live.policy), direction);

    let mut peers = Vec::new();
    let mut opening = Vec::new();
    let mut ranges = BTreeSet::new();
    for LivePolicy { metadata: Metadata { name, namespace, labels }, policy, .. } in policies {
        if reach != Reach::Limited && Reach::of_rules(policy, direction) == reach {
            opening.push(if labels.contains_key(MANAGED_LABEL) {
                name.clone()
            } else {
                format!("{name} (in no class)")
            });
        }
        for Permit { pods, peer, ports } in policy.permits(direction) {
            if let Peer::Addresses { range, .. } = peer
                && !peer.is_everybody()
            {
                // The widest ranges must not be those that a long list hides.
                ranges.insert((range.prefix_len(), range));
            }
            peers.push(AllowedPeer {
                policy: name.clone(),
                pods: pods.to_string(),
                peer: peer.describe(namespace),
                ports: ports.iter().map(ToString::to_string).collect(),
                everybody: peer.is_everybody(),
            });
        }
    }

    if reach == Reach::Exposed {
        notes.push(format!("{direction} by {} on {}", first_few(opening, ", "), exposed_ports(policies, direction)));
    } else if !opening.is_empty() {
        notes.push(format!("{direction} by {}", first_few(opening, ", ")));
    } else if reach == Reach::Open && policies.iter().any(|live| live.policy.rules(direction).is_some()) {
        notes.push(format!("no {direction} policy selects all pods"));
    }
    if !ranges.is_empty() {
        let ranges = first_few(ranges.into_iter().map(|(_, range)| range), ", ");
        notes.push(format!("{direction} {} {ranges}", direction.preposition()));
    }

    let coverage = match reach {
        Reach::Limited => Coverage::Full,
        Reach::Exposed => Coverage::Partial,
        Reach::Open => Coverage::Absent,
    };
    let mut cell = Cell::new(reach.word(), coverage);
    if let Some(live) = policies.iter().find(|live| live.disputed == Some(direction)) {
        notes.push(format!("{} has {direction} rules outside its policyTypes", live.metadata.name));
        cell.add_doubt();
    }
    Traffic { cell, peers: Some(peers) }
}

/// The ports on which everybody is a peer, in words. Only a few are named, so the widest ranges come first.
fn exposed_ports(policies: &[LivePolicy<'_>], direction: Direction) -> String {
    let permits = policies.iter().flat_map(|live| live.policy.permits(direction));
    let ports = permits.filter(|permit| permit.peer.is_everybody()).flat_map(|permit| permit.ports);
    let exposed: BTreeSet<&Port> = ports.filter(|port| direction == Direction::Ingress || !port.is_dns()).collect();
    let mut exposed = Vec::from_iter(exposed);
    exposed.sort_by_key(|port| Reverse(port.count()));

    let describe =
        |port: &Port| if *port == Port::All { "all ports of some pods".to_owned() } else { port.to_string() };
    first_few(exposed.into_iter().map(describe), ", ")
}

fn quotas(objects: &[Object]) -> Result<Quotas> {
    let mut limits = Vec::new();
    let mut of_compute = Vec::new();
    let mut of_pods = Vec::new();
    let mut others = Vec::new();
    for object in objects {
        let name = &object.metadata.name;
        let Quota { scopes, hard } = object.spec().with_context(|| format!("ResourceQuota {name} cannot be read"))?;
        for limit in hard {
            limits.push(QuotaLimit {
                quota: name.clone(),
                resource: limit.resource.clone(),
                hard: limit.written.clone(),
                scopes: scopes.clone(),
            });
            if !scopes.is_empty() {
                others.push(in_words(&limit) + " (scoped)");
            } else if limit.is_cpu_or_memory() {
                of_compute.push(limit);
            } else {
                others.push(in_words(&limit));
                if ["pods", "count/pods"].contains(&limit.key.as_str()) {
                    of_pods.push(limit);
                }
            }
        }
    }

    // Requests come first, and of several limits for a resource the lowest counts.
    of_compute.sort_by_key(|limit| (limit.key.starts_with("limits."), limit.key.clone(), limit.amount));
    of_compute.dedup_by_key(|limit| limit.key.clone());

    let cell = if limits.is_empty() {
        Cell::new("none", Coverage::Absent)
    } else if of_compute.is_empty() {
        let coverage = if of_pods.is_empty() { Coverage::Slight } else { Coverage::Partial };
        Cell::new(&format!("only {}", few(others, SHOWN_LIMITS, ", ")), coverage)
    } else {
        Cell::new(&few(of_compute.iter().map(in_words).chain(others), SHOWN_LIMITS, ", "), Coverage::Full)
    };
    let short_verdict = if limits.is_empty() { None } else { Some(short_verdict(&of_compute, &of_pods)) };
    Ok(Quotas { cell, short_verdict, limits: Some(limits) })
}

/// The first limit for CPU and for memory, and the lowest for pods.
fn short_verdict(of_compute: &[Limit], of_pods: &[Limit]) -> String {
    let pods = of_pods.iter().min_by_key(|limit| limit.amount).map(|limit| format!("pods {}", limit.written));
    if of_compute.is_empty() {
        return format!("only {}", pods.as_deref().unwrap_or("others"));
    }

    let first = |resource: &str| of_compute.iter().find(|limit| limit.key.ends_with(resource)).map(in_words);
    [first("cpu"), first("memory"), pods].into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn in_words(limit: &Limit) -> String {
    format!("{} {}", limit.resource.trim_start_matches("requests."), limit.written)
}
