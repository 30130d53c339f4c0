//! What the check of the network has found, and how that is shown.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use nsclass_shared::text::{and_more, counted, first_few};
use serde::Serialize;

use crate::guardrails::traffic::policy::Allowed;

/// The worst comes first. Only a cut fails `--fail-on network`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) enum Severity {
    Cut,
    MayBeCut,
    Info,
}

impl Severity {
    /// `None` if the traffic is allowed no less than before.
    pub(super) fn of_change(before: Allowed, after: Allowed) -> Option<Self> {
        match (before, after) {
            (Allowed::Yes, Allowed::No) => Some(Self::Cut),
            _ if after < before => Some(Self::MayBeCut),
            _ => None,
        }
    }
}

/// In the order in which they are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) enum Cause {
    OtherKinds,
    NotApplied,
    Dns,
    Connection,
    Isolation,
    Selector,
    Closed,
    Opened,
}

/// Only a loss fails `--fail-on losses`. Losses are shown first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Loss,
    Other,
}

/// A finding without its namespaces.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct Statement {
    severity: Severity,
    #[serde(skip)]
    weight: Weight,
    cause: Cause,
    /// The namespace in which a connection begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    policy: Option<String>,
    /// The part of the message that follows the namespaces.
    #[serde(skip)]
    text: String,
}

impl Statement {
    pub(super) fn new(severity: Severity, cause: Cause, text: String) -> Self {
        // What pods lose with a selector is a statement of its own.
        let weight = if matches!(cause, Cause::Dns | Cause::Connection) { Weight::Loss } else { Weight::Other };
        Self { severity, weight, cause, from: None, policy: None, text }
    }

    pub(super) fn info(cause: Cause, text: String) -> Self {
        Self::new(Severity::Info, cause, text)
    }

    pub(super) fn loss_if(self, is_loss: bool) -> Self {
        Self { weight: if is_loss { Weight::Loss } else { Weight::Other }, ..self }
    }

    pub(super) fn with_policy(self, name: &str) -> Self {
        Self { policy: Some(name.to_owned()), ..self }
    }

    pub(super) fn with_source(self, namespace: &str) -> Self {
        Self { from: Some(namespace.to_owned()), ..self }
    }

    fn message(&self, namespaces: &BTreeSet<String>) -> String {
        let Self { severity, cause, from, text, .. } = self;
        let prefix = match severity {
            Severity::Cut => "cut: ",
            Severity::MayBeCut => "may be cut: ",
            Severity::Info => "",
        };
        let names = first_few(namespaces, ", ");
        let places = match namespaces.len() {
            0 => return text.clone(),
            1 => names,
            count => format!("{} ({names})", counted(count, "namespace")),
        };
        match (from, cause, severity) {
            (Some(from), ..) => format!("{prefix}{from} to {places}, {text}"),
            (_, Cause::Dns, _) => format!("{prefix}DNS in {places}; {text}"),
            (.., Severity::Info) => format!("{places}: {text}"),
            _ => format!("{prefix}in {places}, {text}"),
        }
    }
}

/// One effect of the change, with all namespaces that have it.
#[derive(Debug, Serialize)]
pub(crate) struct Finding {
    #[serde(flatten)]
    statement: Statement,
    namespaces: BTreeSet<String>,
    message: String,
}

impl Finding {
    pub(crate) fn message(&self) -> &str {
        &self.message
    }

    /// The message, if this is a loss.
    pub(crate) fn loss(&self) -> Option<&str> {
        (self.statement.weight == Weight::Loss).then_some(&self.message)
    }

    /// Whether isolated pods gain everybody as a peer.
    pub(crate) fn is_opening(&self) -> bool {
        self.statement.cause == Cause::Opened && self.statement.weight == Weight::Loss
    }

    /// The message for people.
    pub(crate) fn line(&self) -> String {
        if self.is_opening() { format!("opening: {}", self.message) } else { self.message.clone() }
    }

    pub(crate) fn may_be_cut(&self) -> bool {
        self.statement.severity == Severity::MayBeCut
    }

    pub(crate) fn is_cut(&self) -> bool {
        self.statement.severity == Severity::Cut
    }
}

/// Collects the namespaces of each statement.
#[derive(Default)]
pub(super) struct Findings(BTreeMap<Statement, BTreeSet<String>>);

impl Findings {
    pub(super) fn add(&mut self, namespace: &str, statement: Statement) {
        self.0.entry(statement).or_default().insert(namespace.to_owned());
    }

    /// Adds a statement about the whole cluster.
    pub(super) fn add_general(&mut self, statement: Statement) {
        self.0.entry(statement).or_default();
    }

    /// Adds what is cut or lost only `until` something happens.
    pub(super) fn add_temporary(&mut self, meanwhile: Self, until: &str) {
        for (mut statement, mut namespaces) in meanwhile.0 {
            if let Some(lasting) = self.0.get(&statement) {
                namespaces.retain(|name| !lasting.contains(name));
            }
            let matters = statement.severity != Severity::Info || statement.weight == Weight::Loss;
            if matters && !namespaces.is_empty() {
                statement.text += until;
                self.0.insert(statement, namespaces);
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn into_list(self) -> Vec<Finding> {
        let finding = |(statement, namespaces): (Statement, _)| Finding {
            message: statement.message(&namespaces),
            statement,
            namespaces,
        };
        self.0.into_iter().map(finding).collect()
    }
}

/// One line for each finding, if there is `room` for all.
///
/// Otherwise the kinds of finding share the room, so that a thousand lines of one kind hide no other. Those with the
/// most namespaces are chosen, and the rest follow at the end.
pub(crate) fn lines(findings: &[Finding], room: usize) -> Vec<String> {
    struct Line {
        position: usize,
        rank_in_kind: usize,
        text: String,
    }

    let kind = |Finding { statement, .. }: &Finding| (statement.severity, statement.weight, statement.cause);
    let mut lines = Vec::new();
    for alike in findings.chunk_by(|one, next| kind(one) == kind(next)) {
        for (rank_in_kind, text) in lines_of_one_kind(alike, room == usize::MAX).into_iter().enumerate() {
            lines.push(Line { position: lines.len(), rank_in_kind, text });
        }
    }
    lines.sort_by_key(|line| line.rank_in_kind);
    let shown = room.min(lines.len());
    lines[..shown].sort_by_key(|line| line.position);
    lines.into_iter().map(|line| line.text).collect()
}

/// Unless `all` are wanted, connections share a line.
fn lines_of_one_kind(findings: &[Finding], all: bool) -> Vec<String> {
    if !all && findings[0].statement.cause == Cause::Connection {
        let more = findings[1..].iter().map(|finding| finding.namespaces.len()).sum();
        return vec![format!("{}{}", findings[0].message, and_more(more))];
    }
    let mut widest_first = Vec::from_iter(findings);
    widest_first.sort_by_key(|finding| Reverse(finding.namespaces.len()));
    widest_first.into_iter().map(Finding::line).collect()
}
