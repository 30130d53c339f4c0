//! Makes the verdict and the exit code from the entries of a plan (class.md C142).
//!
//! The order of the entries decides only which cause is named first.

use clap::ValueEnum;
use nsclass_shared::text::first_few;
use serde::Serialize;

use super::entry::{Entry, FailOn, Found, Gap, Kind};

/// What a reviewer can accept. `blocked` and a cut are mistakes, so they are not among it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Accept {
    /// Removals, apart from deleted namespaces
    Removals,
    /// Together with removals, deleted namespaces too
    Namespaces,
    /// Stopped workloads
    Workloads,
    /// That the network is not checked
    Network,
    /// Losses, apart from a cut
    Losses,
}

/// Whether an entry is accepted for one value of `--fail-on`.
fn is_accepted(entry: &Entry, value: FailOn, accepted: &[Accept]) -> bool {
    let needed = match value {
        FailOn::Blocked => return false,
        FailOn::Removals => Accept::Removals,
        FailOn::Workloads => Accept::Workloads,
        FailOn::Network => Accept::Network,
        FailOn::Losses => Accept::Losses,
    };
    let is_covered = match entry.kind {
        Kind::Found(Found::Cut | Found::CutInFiles) => false,
        Kind::Found(Found::DeletedNamespace) => accepted.contains(&Accept::Namespaces),
        _ => true,
    };
    is_covered && accepted.contains(&needed)
}

#[derive(Debug, Default)]
pub(crate) struct Verdict {
    /// One for each value of `--fail-on`.
    pub(crate) results: Vec<CheckResult>,
    pub(crate) failure: Option<Failure>,
}

#[derive(Debug, Serialize)]
pub(crate) struct CheckResult {
    /// A value of `--fail-on`.
    pub(crate) check: String,
    #[serde(flatten)]
    pub(crate) outcome: Outcome,
    /// What the outcome does not cover.
    #[serde(rename = "notCompared", skip_serializing_if = "Vec::is_empty")]
    pub(crate) not_compared: Vec<String>,
    /// What a pass depends on.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) assumptions: Vec<String>,
}

/// With the first cause.
#[derive(Debug, Serialize)]
#[serde(tag = "result", content = "cause")]
pub(crate) enum Outcome {
    Passed,
    Failed(String),
    NotChecked(String),
    /// It would have failed, or was not checked, and `--accept` names it.
    Accepted(String),
}

/// Why the command fails.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) exit_code: u8,
    pub(crate) message: String,
}

/// The verdict for the `wanted` values. A finding says more than a gap, so a value with both has failed. But the exit
/// code is that of the gap, because more could be wrong.
pub(crate) fn decide(entries: &[Entry], wanted: &[FailOn], accepted: &[Accept]) -> Verdict {
    let values = FailOn::value_variants().iter().filter(|value| wanted.contains(value));
    let results = values.filter_map(|value| result(entries, *value, accepted)).collect();

    let open = wanted.iter().map(|value| (*value, Open::of(entries, *value, accepted)));
    let failure = match open.clone().find_map(|(_, open)| open.gaps.first().copied()) {
        Some(gap) => Some(Failure { exit_code: 2, message: gap.line() }),
        None => open.clone().find_map(|(value, open)| failure(value, &open.findings)),
    };
    Verdict { results, failure }
}

/// What keeps a value from passing.
struct Open<'e> {
    findings: Vec<&'e Entry>,
    gaps: Vec<&'e Entry>,
}

impl<'e> Open<'e> {
    fn of(entries: &'e [Entry], value: FailOn, accepted: &[Accept]) -> Self {
        let [findings, gaps] = [findings(entries, value), gaps(entries, value)].map(|mut all| {
            all.retain(|entry| !is_accepted(entry, value, accepted));
            all
        });
        Self { findings, gaps }
    }
}

fn result(entries: &[Entry], value: FailOn, accepted: &[Accept]) -> Option<CheckResult> {
    let open = Open::of(entries, value, accepted);
    let outcome = if let Some(mut cause) = summary(&open.findings) {
        if value == FailOn::Removals && accepted.contains(&Accept::Removals) {
            cause += "; to intend that, also accept namespaces";
        }
        Outcome::Failed(cause)
    } else if let Some(gap) = open.gaps.first() {
        Outcome::NotChecked(gap.line())
    } else {
        summary(&[findings(entries, value), gaps(entries, value)].concat()).map_or(Outcome::Passed, Outcome::Accepted)
    };

    let has_passed = matches!(outcome, Outcome::Passed | Outcome::Accepted(_));
    let assumed = concerning(entries, value).filter(|entry| has_passed && matches!(entry.kind, Kind::Assumed(_)));
    let left_out = concerning(entries, value).filter(|entry| entry.is_left_out());
    Some(CheckResult {
        check: value.to_possible_value()?.get_name().to_owned(),
        outcome,
        assumptions: assumed.map(|entry| entry.words.clone()).collect(),
        not_compared: left_out.map(|entry| entry.words.clone()).collect(),
    })
}

fn concerning(entries: &[Entry], value: FailOn) -> impl Iterator<Item = &Entry> {
    entries.iter().filter(move |entry| entry.checks.contains(&value))
}

/// What a value fails for, the worst first.
fn findings(entries: &[Entry], value: FailOn) -> Vec<&Entry> {
    let rank = |entry: &Entry| match entry.kind {
        // The check of the network has sorted these.
        Kind::Found(Found::CutInFiles | Found::LostTraffic | Found::Opening) => Some(Found::Cut),
        Kind::Found(found) => Some(found),
        _ => None,
    };
    let mut findings: Vec<&Entry> = concerning(entries, value).filter(|entry| rank(entry).is_some()).collect();
    findings.sort_by_key(|entry| rank(entry));
    findings
}

/// Why a value could not be checked everywhere.
pub(crate) fn gaps(entries: &[Entry], value: FailOn) -> Vec<&Entry> {
    if value == FailOn::Network && entries.iter().any(|entry| entry.kind == Kind::Found(Found::CutInFiles)) {
        return Vec::new();
    }
    let keeps_from_passing = |entry: &&Entry| matches!(entry.kind, Kind::NotChecked(gap) if gap != Gap::Tolerated);
    concerning(entries, value).filter(keeps_from_passing).collect()
}

/// The first entry, and the number of the others.
fn summary(entries: &[&Entry]) -> Option<String> {
    match entries {
        [] => None,
        [only] => Some(only.line()),
        [first, others @ ..] => Some(format!("{} (and {} more)", first.line(), others.len())),
    }
}

fn failure(value: FailOn, findings: &[&Entry]) -> Option<Failure> {
    let first = findings.first()?;
    let what = match value {
        FailOn::Blocked if first.kind == Kind::Found(Found::BlockedItem) => "blocked items",
        FailOn::Blocked => "blocked namespaces",
        FailOn::Removals => "removals",
        FailOn::Workloads => "workloads that would be stopped",
        FailOn::Network => "network traffic that would be cut",
        FailOn::Losses => &format!("losses: {}", first_few(findings.iter().map(|entry| entry.line()), "; ")),
    };
    Some(Failure { exit_code: 3, message: format!("the plan has {what}") })
}

#[cfg(test)]
mod tests;
