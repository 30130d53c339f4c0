//! What a change of network policies, or of the labels of namespaces, would cut or open (class.md C129, C133).
//!
//! ```text
//! live namespaces and policies ──▶ Topology (before) ──┐
//!   └──── with the Changes ──────▶ Topology (after) ───┴─▶ dns, connections, lost_peers, isolation, rules ──▶ findings
//! ```
//!
//! Only `read.rs` does I/O. The pods of teams are not read: sample pods, made from the pod selectors of the policies,
//! stand for them. No check looks at all pairs of namespaces.

mod changes;
mod connections;
mod dns;
mod finding;
mod isolation;
mod lost_peers;
mod read;
mod rules;
mod transition;

use std::collections::BTreeSet;

use anyhow::Result;
use kube::Client;
use nsclass_shared::{scope::WatchedNamespace, text::first_few};

use crate::{
    commands::plan::entry::{Entry, FailOn},
    guardrails::traffic::topology::Topology,
};
use changes::Changes;
pub(crate) use changes::NetworkChanges;
use finding::{Cause, Findings, Statement};
pub(crate) use finding::{Finding, lines};
use read::Live;
use transition::Transition;

/// The result of the check.
#[derive(Default)]
pub(crate) struct Network {
    /// The worst first.
    pub(crate) findings: Vec<Finding>,
    pub(crate) not_checked: Vec<Entry>,
}

/// `listed` has all namespaces, if the plan has listed them already. `new_namespaces` do not exist yet.
pub(crate) async fn check(
    changes: &NetworkChanges,
    client: &Client,
    listed: Option<&[WatchedNamespace]>,
    new_namespaces: &BTreeSet<String>,
) -> Network {
    let is_needed = changes.concerns_others_than(new_namespaces);
    let live = if is_needed { Some(read::read(client, listed, new_namespaces).await) } else { None };
    result(changes, live, new_namespaces)
}

/// The same without a cluster.
pub(crate) fn check_files(
    changes: &NetworkChanges,
    namespaces: &[WatchedNamespace],
    new_namespaces: &BTreeSet<String>,
) -> Network {
    let is_needed = changes.concerns_others_than(new_namespaces);
    let live = if is_needed {
        Some(Live::of_files(namespaces, new_namespaces, changes.namespaces(), &changes.before))
    } else {
        None
    };
    result(changes, live, new_namespaces)
}

fn result(changes: &NetworkChanges, live: Option<Result<Live>>, new_namespaces: &BTreeSet<String>) -> Network {
    let gap = |words| Entry::not_checked(&[FailOn::Network, FailOn::Losses], words);
    let mut network = Network::default();
    for (cause, namespaces) in changes.gaps() {
        let existing = first_few(namespaces.difference(new_namespaces), ", ");
        if !existing.is_empty() {
            network.not_checked.push(gap(format!("the network is not checked in {existing}: {cause}")));
        }
    }

    match live {
        Some(Ok(live)) => network.findings = evaluate(&live, changes),
        Some(Err(error)) => network.not_checked.push(gap(format!("the network is not checked: {error:#}"))),
        None => {}
    }
    network
}

fn evaluate(live: &Live, changes: &NetworkChanges) -> Vec<Finding> {
    let before = Topology::new(&live.namespaces);
    let compare = |changes: &Changes| {
        let mut findings = Findings::default();
        let namespaces = changes.applied_to(&live.namespaces, &live.new_namespaces, &mut findings);
        check_all(&Transition::new(&before, &Topology::new(&namespaces)), live, &mut findings);
        findings
    };
    let mut findings = compare(&changes.at_end);

    let mut temporary_findings = Findings::default();
    if changes.before_rollout != changes.at_end && changes.before_rollout.namespaces().next().is_some() {
        temporary_findings = compare(&changes.before_rollout);
    }
    for mixture in changes.halfway() {
        let namespaces = mixture.applied_to(&live.namespaces, &live.new_namespaces, &mut Findings::default());
        rules::check(&Transition::new(&before, &Topology::new(&namespaces)), live.extent, &mut temporary_findings);
    }
    findings.add_temporary(temporary_findings, ", until the rollout arrives");
    if let Some(while_suspended) = &changes.while_suspended {
        findings.add_temporary(compare(while_suspended), ", until the suspension ends");
    }

    if !live.other_groups.is_empty() && (changes.at_end.has_policies() || !findings.is_empty()) {
        let text = format!(
            "the cluster also serves the policies of {}, which the plan does not read; they can override this result",
            live.other_groups.join(" and ")
        );
        findings.add_general(Statement::info(Cause::OtherKinds, text));
    }
    findings.into_list()
}

fn check_all(transition: &Transition<'_>, live: &Live, findings: &mut Findings) {
    dns::check(transition, &live.dns, findings);
    connections::check(transition, findings);
    lost_peers::check(transition, findings);
    isolation::check(transition, findings);
    rules::check(transition, live.extent, findings);
}

#[cfg(test)]
mod tests;
