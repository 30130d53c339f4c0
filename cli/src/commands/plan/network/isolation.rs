//! Finds the pods that become isolated, or stop being so. An isolated pod has only the traffic that a rule allows.

use std::collections::BTreeSet;

use super::finding::{Cause, Findings, Statement};
use super::policy::{Allowed, Direction, Permit, Port};
use super::selector::{Labels, describe_pods, sample_pods};
use super::topology::{Topology, Transition};

type Pods<'p> = BTreeSet<&'p Labels>;

pub(super) fn check(transition: &Transition<'_>, findings: &mut Findings) {
    for name in &transition.changed {
        let samples = sample_pods(transition.pod_selectors(name));
        let all: Pods<'_> = samples.iter().collect();
        // Names the pods that are in `new`, and were not in `old`.
        let mut add = |old: &Pods<'_>, new: &Pods<'_>, text: String| {
            let changing: Vec<&Labels> = new.difference(old).copied().collect();
            let subject = match changing.first() {
                None => return,
                Some(first) if first.is_empty() && new.len() == all.len() => "all pods".to_owned(),
                Some(_) => describe_pods(&changing),
            };
            findings.add(name, Statement::info(Cause::Isolation, format!("{subject} {text}")));
        };
        for direction in Direction::BOTH {
            let [old, new]: [Pods<'_>; 2] = transition
                .both()
                .map(|topology| samples.iter().filter(|pod| topology.side(name, direction).isolates(pod)).collect());
            add(&old, &new, format!("become isolated for {direction}"));
            add(&(&all - &old), &(&all - &new), format!("stop being isolated for {direction}"));

            // Within a namespace, one direction matters only if the other is open.
            let closed = |direction| transition.both().map(|topology| closed_at_home(topology, name, direction, &all));
            let [old, new] = closed(direction);
            let [old_opposite, new_opposite] = closed(direction.opposite());
            if old_opposite != all {
                add(&old, &new, format!("become isolated from their own namespace for {direction}"));
            }
            if new_opposite != all {
                add(
                    &(&all - &old),
                    &(&all - &new),
                    format!("stop being isolated from their own namespace for {direction}"),
                );
            }
        }
    }
}

/// The pods that no rule connects with their own namespace, apart from rules for DNS.
fn closed_at_home<'p>(topology: &Topology<'_>, name: &str, direction: Direction, pods: &Pods<'p>) -> Pods<'p> {
    let filter = topology.filter(name, direction, name);
    let connects = |permit: &Permit<'_>| Allowed::from(!permit.ports.iter().all(Port::is_dns));
    pods.iter().copied().filter(|pod| filter.allows(pod, connects) == Allowed::No).collect()
}
