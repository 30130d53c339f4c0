//! What the check of the network has found, and how that is shown.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::text::{and_more, counted, first_few};
use serde::Serialize;

use super::policy::Allowed;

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
    Opened,
    Closed,
}

/// A finding without its namespaces.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct Statement {
    severity: Severity,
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
        Self { severity, cause, from: None, policy: None, text }
    }

    pub(super) fn info(cause: Cause, text: String) -> Self {
        Self::new(Severity::Info, cause, text)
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

    /// Adds what is cut only while the namespaces wait for a rollout.
    pub(super) fn add_temporary_cuts(&mut self, meanwhile: Self) {
        for (mut statement, mut namespaces) in meanwhile.0 {
            if let Some(lasting) = self.0.get(&statement) {
                namespaces.retain(|name| !lasting.contains(name));
            }
            if statement.severity != Severity::Info && !namespaces.is_empty() {
                statement.text += ", until the rollout arrives";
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

/// One line for each finding. Unless `all` are wanted, the connections of one severity share a line.
pub(crate) fn lines(findings: &[Finding], all: bool) -> Vec<String> {
    let share_line = |Finding { statement: one, .. }: &Finding, Finding { statement: next, .. }: &Finding| {
        !all && [one.cause, next.cause] == [Cause::Connection; 2] && one.severity == next.severity
    };
    let line = |alike: &[Finding]| {
        let more = alike[1..].iter().map(|finding| finding.namespaces.len()).sum();
        format!("{}{}", alike[0].message, and_more(more))
    };
    findings.chunk_by(share_line).map(line).collect()
}
