//! Finds the connections that a policy expects, and that the change cuts.
//!
//! The plan sees no traffic. But an ingress rule whose peer selects exactly one other namespace shows that somebody
//! needs this connection.

use std::collections::{BTreeMap, BTreeSet};

use super::finding::{Cause, Findings, Severity, Statement};
use super::policy::{Allowed, DNS_PORT, Direction, Peer, Permit, Port, Protocol};
use super::selector::{Labels, Selector, sample_pods};
use super::topology::{Filter, Transition};

pub(super) fn check(transition: &Transition<'_>, findings: &mut Findings) {
    for target in transition.before.namespaces.keys() {
        for (name, policy) in &transition.after.namespaces[target].policies {
            for permit in policy.permits(Direction::Ingress) {
                let Some(connection) = Connection::expected_by(permit, target, transition) else { continue };
                let Some(severity) = connection.loss(transition) else { continue };
                let doubt = if severity == Severity::Cut {
                    ""
                } else {
                    "; an ipBlock, a named port or further labels of the pods decide"
                };
                let statement = Statement::new(
                    severity,
                    Cause::Connection,
                    format!("which the policy {name} there expects{doubt}"),
                );
                findings.add(target, statement.with_policy(name).with_source(connection.source));
            }
        }
    }
}

struct Connection<'a> {
    source: &'a str,
    source_pods: &'a Selector,
    target: &'a str,
    target_pods: &'a Selector,
    ports: &'a [Port],
}

impl<'a> Connection<'a> {
    /// The connection that a permit expects, if its source exists and one of its ends changes.
    fn expected_by(permit: Permit<'a>, target: &'a str, transition: &Transition<'a>) -> Option<Self> {
        let Peer::Pods { namespaces, pods } = permit.peer else { return None };
        let selected = transition.after.few_selected(namespaces)?;
        let others: Vec<&str> = selected.iter().copied().filter(|name| *name != target).collect();
        let [source] = others[..] else { return None };
        let is_changed = transition.changed.contains(source) || transition.changed.contains(target);
        if !is_changed || !transition.before.namespaces.contains_key(source) {
            return None;
        }
        Some(Self { source, source_pods: pods, target, target_pods: permit.pods, ports: permit.ports })
    }

    fn loss(&self, transition: &Transition<'a>) -> Option<Severity> {
        let egress = transition.both().map(|topology| topology.filter(self.source, Direction::Egress, self.target));
        let ingress = transition.both().map(|topology| topology.filter(self.target, Direction::Ingress, self.source));
        let clients = pods_to_try(self.source_pods, &egress, &ingress);
        let servers = pods_to_try(self.target_pods, &ingress, &egress);
        let permits = egress.iter().chain(&ingress).flat_map(|filter| &filter.permits);
        let ports = self.ports_to_try(permits.flat_map(|permit| permit.ports));

        let [before, after] = [0, 1].map(|time: usize| {
            let pairs = clients.iter().flat_map(|client| servers.iter().map(move |server| (client, server)));
            Allowed::best(pairs.map(|((client, client_exists), (server, server_exists))| {
                let on_any_port = Allowed::best(ports.iter().map(|port| {
                    let sent = egress[time].allows(client, |permit| covers(permit, server, port));
                    let received = ingress[time].allows(server, |permit| covers(permit, client, port));
                    sent.min(received)
                }));
                on_any_port.min(*client_exists).min(*server_exists)
            }))
        });
        Severity::of_change(before, after)
    }

    /// Single ports of the connection. If ranges overlap, the first port of one of them is in all of them.
    fn ports_to_try(&self, of_rules: impl Iterator<Item = &'a Port>) -> BTreeSet<Port> {
        let mut ports = BTreeSet::new();
        for port in of_rules {
            match port {
                Port::All => ports.extend([Port::single(Protocol::Tcp, 1)]),
                Port::Range(protocol, first, _) => {
                    ports.extend([*first, DNS_PORT + 1].map(|number| Port::single(*protocol, number)));
                }
                Port::Named(..) => ports.extend([port.clone()]),
            }
        }
        ports.retain(|port| self.ports.iter().any(|expected| expected.contains(port) == Allowed::Yes));
        // Most policies allow DNS to every address. That must not make every connection look open.
        ports.retain(|port| !port.is_dns() || self.ports.contains(port));
        ports
    }
}

/// The sample pods that a selector matches at one end, each with whether it is taken to exist. A pod that also has the
/// labels of a second selector is only possible.
fn pods_to_try<'a>(selector: &'a Selector, own: &[Filter<'a>], other: &[Filter<'a>]) -> BTreeMap<Labels, Allowed> {
    let selectors = own.iter().flat_map(Filter::own_selectors).chain(other.iter().flat_map(Filter::peer_selectors));
    let (matching, others): (Vec<_>, Vec<_>) =
        sample_pods(selectors).into_iter().partition(|pod| selector.matches(pod));
    let mut pods = BTreeMap::new();
    for pod in matching {
        for other in &others {
            let combined: Labels = other.clone().into_iter().chain(pod.clone()).collect();
            if selector.matches(&combined) {
                pods.entry(combined).or_insert(Allowed::Maybe);
            }
        }
        pods.insert(pod, Allowed::Yes);
    }
    pods
}

/// Whether a permit is for this port, and this pod at the other end.
fn covers(permit: &Permit<'_>, pod: &Labels, port: &Port) -> Allowed {
    let has_port = permit.ports.iter().map(|allowed| match port {
        // A rule for DNS does not keep a port such as `metrics` open.
        Port::Named(_, name) if allowed.is_dns() && !name.contains("dns") => Allowed::No,
        _ => allowed.contains(port),
    });
    Allowed::best(has_port).min(permit.peer.has_pod(pod))
}
