//! Finds the peers and ports that no rule allows any more, and the rules that now admit every namespace or address.
//!
//! Rules are compared by what they allow, so a renamed policy or a rewritten selector is no finding.

use std::collections::{BTreeSet, HashSet};

use nsclass_shared::text::first_few;

use super::finding::{Cause, Findings, Statement};
use super::policy::{Allowed, Cidr, Direction, Peer, Permit, Port};
use super::selector::{Labels, Selector, sample_pods};
use super::topology::{Topology, Transition};

pub(super) fn check(transition: &Transition<'_>, findings: &mut Findings) {
    let Transition { before, after, changed } = transition;
    for home in changed {
        let samples = sample_pods(transition.pod_selectors(home));
        for direction in Direction::BOTH {
            let mut isolated = samples.clone();
            isolated.retain(|pod| after.side(home, direction).isolates(pod));
            let closing = Difference { of: before, other: after, home, direction, pods: &isolated };
            for (name, traffic) in closing.traffic(|_| true) {
                let text = format!("no rule would allow all {traffic}, as the policy {name} does now");
                findings.add(home, Statement::info(Cause::Closed, text).with_policy(name));
            }
            let opening = Difference { of: after, other: before, home, direction, pods: &samples };
            for (name, traffic) in opening.traffic(is_everybody) {
                let text = format!("the policy {name} would allow {traffic}");
                findings.add(home, Statement::info(Cause::Opened, text).with_policy(name));
            }
        }
    }
}

fn is_everybody(peer: &Peer) -> bool {
    match peer {
        Peer::Anyone => true,
        Peer::Pods { namespaces, .. } => namespaces.is_everything(),
        Peer::Addresses { range, .. } => range.length == 0,
    }
}

/// What the rules `of` one topology allow some pods, and those of the `other` do not.
struct Difference<'a> {
    of: &'a Topology<'a>,
    other: &'a Topology<'a>,
    home: &'a str,
    direction: Direction,
    pods: &'a BTreeSet<Labels>,
}

impl<'a> Difference<'a> {
    /// The name of a policy and its traffic in words, for each peer that `counts`.
    fn traffic(&self, counts: fn(&Peer) -> bool) -> Vec<(&'a str, String)> {
        let Self { home, direction, .. } = *self;
        let others: HashSet<Permit<'_>> = self.other.side(home, direction).permits.iter().copied().collect();
        let mut all = Vec::new();
        for (name, policy) in &self.of.namespaces[home].policies {
            for permit in policy.permits(direction).filter(|permit| counts(permit.peer) && !others.contains(permit)) {
                let ports = first_few(permit.ports.iter().filter(|port| !self.is_covered(permit, port)), ", ");
                if !ports.is_empty() {
                    let peer = permit.peer.describe(home);
                    all.push((name.as_str(), format!("{direction} {} {peer} on {ports}", direction.preposition())));
                }
            }
        }
        all
    }

    fn is_covered(&self, permit: Permit<'a>, port: &Port) -> bool {
        let has_port = |other: &Permit<'_>| other.ports.iter().any(|range| range.contains(port) == Allowed::Yes);
        self.pods.iter().filter(|pod| permit.pods.matches(pod)).all(|pod| {
            let others = self.other.side(self.home, self.direction).permits.iter();
            let peers: Vec<&Peer> =
                others.filter(|other| has_port(other) && other.pods.matches(pod)).map(|other| other.peer).collect();
            match permit.peer {
                _ if peers.contains(&&Peer::Anyone) || peers.contains(&permit.peer) => true,
                Peer::Anyone => false,
                Peer::Pods { namespaces, pods } => self.cover_pods(&peers, namespaces, pods),
                Peer::Addresses { range, except } => peers.iter().any(|peer| covers_addresses(peer, *range, except)),
            }
        })
    }

    fn cover_pods(&self, peers: &[&Peer], namespaces: &'a Selector, pods: &Selector) -> bool {
        let samples = sample_pods(peers.iter().filter_map(|peer| peer.pods()).chain([pods]));
        samples.iter().filter(|pod| pods.matches(pod)).all(|pod| {
            let with_pod = peers.iter().filter(|peer| peer.has_pod(pod) == Allowed::Yes);
            let selectors: Vec<&Selector> = with_pod.filter_map(|peer| peer.namespaces()).collect();
            let is_selected = |name: &str| selectors.iter().any(|selector| self.other.selects(selector, name));
            // Fewer requirements select more, so then no namespace needs to be tried.
            selectors.iter().any(|selector| selector.0.is_subset(&namespaces.0))
                || self.of.selected(namespaces).all(is_selected)
        })
    }
}

fn covers_addresses(peer: &Peer, range: Cidr, except: &[Cidr]) -> bool {
    let Peer::Addresses { range: outer, except: holes } = peer else { return false };
    let takes_nothing = |hole: &Cidr| {
        let overlaps = hole.contains(range) || range.contains(*hole);
        !overlaps || except.iter().any(|own| own.contains(*hole))
    };
    outer.contains(range) && holes.iter().all(takes_nothing)
}
