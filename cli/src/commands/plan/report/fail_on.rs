//! What each value of `--fail-on` looks for in a report.

use clap::ValueEnum;
use nsclass_shared::{
    names::POD_SECURITY_LABEL,
    text::{counted, first_few},
};

use super::{Group, Outcome, Report, Verdict, summary};
use crate::{alike::places, commands::plan::findings::network::Finding, guardrails::object::Topic};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum FailOn {
    /// An object cannot be applied, or a class can reach it before its new exception does
    Blocked,
    /// An object or a namespace is deleted, also if only a wrong order does that or if it is held back for now, --check
    /// finds that an object is deleted and created again, a namespace loses its Pod Security level, a subject loses a
    /// role that it gets back later, or an edit of a class takes the last subject from a role binding or empties a
    /// repeated list
    Removals,
    /// A quota or a LimitRange would refuse the next pod of a workload, a new or lower limit is reached by what is in
    /// use, or a pod violates a new Pod Security level, which needs --check
    Workloads,
    /// Pods lose DNS, a connection is cut that a network policy expects, or a selector of a policy is left without a
    /// namespace
    Network,
    /// An existing namespace loses allowed traffic, a role, a permission, a limit, the isolation of pods or a level of
    /// Pod Security, or isolated pods are opened to everybody; also if that lasts only for a while. Or an exception keeps access
    /// that the change takes away
    Losses,
}

/// Something that the plan could not look at.
#[derive(Clone, Debug)]
pub(crate) struct Gap {
    pub(super) checks: Vec<FailOn>,
    pub(super) words: String,
    /// Whether the checks can still pass.
    pub(super) is_tolerated: bool,
    /// Whether it is about objects that the plan leaves out. The verdict then says "Not compared".
    pub(super) is_left_out: bool,
}

impl Gap {
    pub(crate) fn new(checks: &[FailOn], words: String) -> Self {
        Self { checks: checks.to_vec(), words, is_tolerated: false, is_left_out: false }
    }

    pub(crate) fn left_out(checks: &[FailOn], words: String) -> Self {
        Self { is_left_out: true, ..Self::new(checks, words) }
    }

    pub(crate) fn tolerated(checks: &[FailOn], words: String) -> Self {
        Self { is_tolerated: true, ..Self::left_out(checks, words) }
    }
}

/// Something that the plan takes to be true, and that a pass depends on (class.md C142).
#[derive(Debug)]
pub(crate) struct Condition {
    pub(crate) checks: &'static [FailOn],
    /// The words after "Passed, if".
    pub(crate) clause: String,
    /// A sentence with the details.
    pub(crate) words: String,
}

impl FailOn {
    /// The checks that depend on the objects of a topic.
    pub(crate) fn of(topic: Topic) -> &'static [Self] {
        match topic {
            Topic::Access => &[Self::Losses],
            Topic::Limits => &[Self::Workloads, Self::Losses],
            Topic::Traffic => &[Self::Network, Self::Losses],
        }
    }

    /// Why this could not be checked everywhere.
    pub(crate) fn gap(self, report: &Report) -> Option<&String> {
        match self {
            Self::Workloads => report.workloads_not_checked.first(),
            Self::Network => report.network_not_checked.first(),
            Self::Losses => report.losses_not_checked.first(),
            Self::Removals => report.removals_not_checked.first(),
            Self::Blocked => None,
        }
    }

    /// What was found, as the words after "the plan has".
    pub(crate) fn found(self, report: &Report) -> Option<String> {
        let causes = self.causes(report);
        if causes.is_empty() {
            return None;
        }

        let words = match self {
            Self::Blocked if report.blocked_items.is_empty() => "blocked namespaces",
            Self::Blocked => "blocked items",
            Self::Removals => "removals",
            Self::Workloads => "workloads that would be stopped",
            Self::Network => "network traffic that would be cut",
            Self::Losses => &format!("losses: {}", first_few(causes, "; ")),
        };
        Some(words.to_owned())
    }

    /// A sentence for each finding, the worst first.
    fn causes(self, report: &Report) -> Vec<String> {
        match self {
            Self::Blocked => blocked(report),
            Self::Removals => removals(report),
            Self::Workloads => {
                report.workloads.iter().map(|finding| format!("{}: {}", finding.namespace, finding.message)).collect()
            }
            Self::Network => report.network.iter().filter(|finding| finding.is_cut()).map(Finding::line).collect(),
            Self::Losses => losses(report),
        }
    }

    /// A finding says more than a gap, so a value with both has failed.
    fn outcome(self, report: &Report) -> Outcome {
        match (self.causes(report).as_slice(), self.gap(report)) {
            ([], None) => Outcome::Passed,
            ([], Some(gap)) => Outcome::NotChecked(gap.clone()),
            ([only], _) => Outcome::Failed(only.clone()),
            ([first, others @ ..], _) => Outcome::Failed(format!("{first} (and {} more)", others.len())),
        }
    }
}

/// The result for each of the `wanted` values (class.md C142).
pub(crate) fn verdict(wanted: &[FailOn], report: &Report) -> Vec<Verdict> {
    let values = FailOn::value_variants().iter().filter(|value| wanted.contains(value));
    let judge = |value: &FailOn| {
        let left_out = report.not_compared.iter().filter(|gap| gap.checks.contains(value));
        let outcome = value.outcome(report);
        let has_passed = matches!(outcome, Outcome::Passed);
        let conditions = report.conditions.iter().filter(|condition| has_passed && condition.checks.contains(value));
        Some(Verdict {
            check: value.to_possible_value()?.get_name().to_owned(),
            outcome,
            assumptions: conditions.map(|condition| condition.words.clone()).collect(),
            not_compared: left_out.map(|gap| gap.words.clone()).collect(),
        })
    };
    values.filter_map(judge).collect()
}

fn blocked(report: &Report) -> Vec<String> {
    let items = report.blocked_items.iter();
    let mut causes: Vec<String> =
        items.map(|item| format!("NamespaceClass {}: {}", item.class, item.message)).collect();
    causes.extend(report.exceptions.blocked());

    for Group { namespaces, effect } in &report.groups {
        let on_the_way = effect.earlier_revision.iter().flat_map(|earlier| &earlier.problems);
        let problems = effect.problems.iter().chain(on_the_way);
        causes.extend(problems.map(|problem| format!("{}: {problem}", places(namespaces))));
    }
    causes
}

fn removals(report: &Report) -> Vec<String> {
    let mut causes = Vec::new();
    for (object, count) in report.removals() {
        causes.push(format!("{object} is deleted from {}", counted(count, "namespace")));
    }
    causes.extend(summary::other_removals(report));
    if let Some(namespaces) = report.removed_keys.get(POD_SECURITY_LABEL) {
        causes.push(format!("the label {POD_SECURITY_LABEL} is removed from {}", first_few(namespaces, ", ")));
    }

    if causes.is_empty() {
        let paced = report.groups.iter().filter(|group| group.effect.paced.is_some());
        causes.extend(paced.map(|group| format!("most objects leave their class in {}", places(&group.namespaces))));
    }
    causes
}

/// What exceptions keep comes first, and then certain losses. `report.losses` begins with those of the network, whose
/// lines call an opening an opening, and ends with those of exceptions.
fn losses(report: &Report) -> Vec<String> {
    let of_network = report.network.iter().filter(|finding| finding.loss().is_some());
    let (possible, certain): (Vec<&Finding>, Vec<&Finding>) = of_network.partition(|finding| finding.may_be_cut());
    let kept: Vec<String> = report.exceptions.losses().collect();
    let others = report.losses.iter().skip(possible.len() + certain.len()).filter(|loss| !kept.contains(loss)).cloned();
    let [certain, possible] = [certain, possible].map(|findings| findings.into_iter().map(Finding::line));
    kept.iter().cloned().chain(certain).chain(others).chain(possible).collect()
}
