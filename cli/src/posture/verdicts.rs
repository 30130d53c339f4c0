//! Judges the guardrails of one namespace.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, HashMap},
};

use anyhow::{Context, Result};
use k8s_openapi::api::rbac::v1::{RoleRef, Subject};
use kube::ResourceExt;
use nsclass_shared::{
    names::MANAGED_LABEL,
    scope::WatchedNamespace,
    text::{few, first_few},
};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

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

/// What is needed of an object of any kind. The spec is parsed later, so that one bad object hides no other.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Object {
    pub(super) metadata: Metadata,
    spec: Option<Box<RawValue>>,
    pub(super) role_ref: Option<RoleRef>,
    pub(super) subjects: Option<Vec<Subject>>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Metadata {
    pub(super) name: String,
    pub(super) namespace: String,
    labels: BTreeMap<String, String>,
}

impl Object {
    pub(super) fn spec<T: serde::de::DeserializeOwned>(&self) -> serde_json::Result<T> {
        serde_json::from_str(self.spec.as_ref().map_or("{}", |spec| spec.get()))
    }
}

/// The objects of one kind by namespace, if they were listed.
#[derive(Default)]
pub(super) struct Listed(Option<HashMap<String, Vec<Object>>>);

impl Listed {
    pub(super) fn new(objects: Vec<Object>) -> Self {
        let mut by_namespace: HashMap<String, Vec<Object>> = HashMap::new();
        for object in objects {
            by_namespace.entry(object.metadata.namespace.clone()).or_default().push(object);
        }
        Self(Some(by_namespace))
    }

    pub(super) fn in_namespace(&self, name: &str) -> Option<&[Object]> {
        Some(self.0.as_ref()?.get(name).map_or(&[], Vec::as_slice))
    }
}

/// A kind of network policy that the model cannot evaluate.
pub(super) struct OtherKind {
    pub(super) name: String,
    pub(super) is_only_for_egress: bool,
    /// False if its list or the discovery has failed.
    pub(super) is_listed: bool,
    /// The namespaces that have such policies. `None` if they can apply anywhere.
    pub(super) namespaces: Option<BTreeSet<String>>,
}

#[derive(Default)]
pub(super) struct LiveObjects {
    pub(super) policies: Listed,
    pub(super) quotas: Listed,
    pub(super) limit_ranges: Listed,
    pub(super) role_bindings: Listed,
    pub(super) other_kinds: Vec<OtherKind>,
    /// What makes the verdicts of all namespaces uncertain.
    pub(super) notes: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Grade {
    Pass,
    Gap,
    Uncertain,
    /// A gap or a doubt that is intended. Only a row says this: its cells keep their true grades.
    Accepted,
}

impl Grade {
    pub(super) fn pass_if(passes: bool) -> Self {
        if passes { Self::Pass } else { Self::Gap }
    }
}

/// How much of a guardrail is there. The worst comes last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    Sound,
    Partial,
    /// A quota that limits neither CPU, memory nor pods.
    Slight,
    Absent,
}

#[derive(Serialize)]
pub(crate) struct Cell {
    pub(crate) verdict: String,
    pub(crate) result: Grade,
    /// `None` if something could not be read. Such a verdict cannot be accepted.
    #[serde(skip)]
    pub(super) severity: Option<Severity>,
}

impl Cell {
    fn new(verdict: &str, severity: Severity) -> Self {
        Self {
            verdict: verdict.to_owned(),
            result: Grade::pass_if(severity == Severity::Sound),
            severity: Some(severity),
        }
    }

    fn add_doubt_of(&mut self, kind: &OtherKind) {
        self.add_doubt();
        if !kind.is_listed {
            self.severity = None;
        }
    }

    fn add_doubt(&mut self) {
        if self.result != Grade::Uncertain {
            self.verdict.push('?');
            self.result = Grade::Uncertain;
        }
    }
}

impl Default for Cell {
    fn default() -> Self {
        Self { verdict: "unknown".to_owned(), result: Grade::Uncertain, severity: None }
    }
}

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

/// By default, everything is unknown.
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
            Some(word) if level.rank().is_some_and(|rank| rank > 0) => Cell::new(word, Severity::Sound),
            Some(word) => Cell::new(word, Severity::Absent),
            // The default of the cluster can be stricter than `privileged`.
            None => Cell::new("unset", Severity::Partial),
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

    let severity = match reach {
        Reach::Limited => Severity::Sound,
        Reach::Exposed => Severity::Partial,
        Reach::Open => Severity::Absent,
    };
    let mut cell = Cell::new(reach.word(), severity);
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
        Cell::new("none", Severity::Absent)
    } else if of_compute.is_empty() {
        let severity = if of_pods.is_empty() { Severity::Slight } else { Severity::Partial };
        Cell::new(&format!("only {}", few(others, SHOWN_LIMITS, ", ")), severity)
    } else {
        Cell::new(&few(of_compute.iter().map(in_words).chain(others), SHOWN_LIMITS, ", "), Severity::Sound)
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
