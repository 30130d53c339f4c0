//! `nsclass rollout status`: waits for a class, and for the classes that include it (class.md C75).

use std::{process::ExitCode, time::Duration};

use anyhow::{Context, Result};
use kube::Client;
use nsclass_reconcile::{catalog::Catalog, class::refused_write, rollout::promote_command};
use nsclass_runtime::sentence;
use nsclass_shared::api::{ClassStatus, NamespaceClassRevision, NamespaceCounts, Revision};
use serde::Serialize;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{
    namespaces::ClassNamespaces,
    progress::{self, Progress},
    revision::{RevisionName, title},
};
use crate::{
    classes::including::RelatedClasses,
    escape::one_line,
    installation::Installation,
    leader::LeaderProbe,
    output::{Output, Style},
    revisions::revisions,
};

/// How far the edit has come in the namespaces of one class.
#[derive(Serialize)]
struct Standing {
    class: String,
    progress: Progress,
    message: String,
    namespaces: NamespaceCounts,
    #[serde(rename = "outOfScope")]
    out_of_scope: u32,
    #[serde(rename = "removalsWaiting", skip_serializing_if = "Option::is_none")]
    removals_waiting: Option<String>,
    /// The one that its namespaces get, once the controller has processed the last edit.
    #[serde(skip)]
    revision: Option<Revision>,
    #[serde(skip)]
    line: String,
}

/// How far the edit has come in a class, and in the classes that include it.
struct Report {
    own: Standing,
    included_by: Vec<Standing>,
    lacks_leader: bool,
}

/// What the command has printed last, so that it prints only changes.
#[derive(Default)]
struct Printed {
    revision: Option<Revision>,
    revision_number: Option<i64>,
    lines: Vec<String>,
}

pub(super) async fn run(
    client: &Client,
    name: &str,
    installation: &Installation,
    watch: bool,
    timeout: Duration,
    out: &mut Output,
) -> Result<ExitCode> {
    let start = Instant::now();
    let mut printed = Printed::default();
    let mut classes = RelatedClasses::list(client, name, out).await?;
    let namespaces = or_warn(ClassNamespaces::list(client, &classes, name).await, out);

    let mut leader = LeaderProbe::new(client, installation);
    loop {
        let own = Standing::of(&classes, name).with_context(|| format!("NamespaceClass {name} was deleted"))?;
        if let Some(hash) = own.revision
            && printed.revision != Some(hash)
        {
            // The user may not have the right to list revisions.
            let stored = revisions(client, &installation.operator_namespace, name).await.unwrap_or_default();
            printed.print_revision(hash, &stored, out)?;
        }

        let leader_absence = leader.absence().await;
        let mut report = Report::new(own, &classes, leader_absence);
        if report.worst().progress == Progress::Complete {
            let behind = or_warn(namespaces.first_behind(client, &classes, installation).await, out);
            if let Some(namespace) = behind {
                report.own.wait_because(format!("namespace {namespace} is not ready with the latest revision yet"));
            }
        }
        printed.print_new_lines(report.lines(), out)?;

        let is_waiting = watch && report.worst().progress == Progress::Underway;
        if !is_waiting {
            if let Some(error) = &leader.error {
                let text = format!("it is unknown whether a controller leads: {}", one_line(&sentence(error)));
                out.complain(Style::Warning, "warning", &text);
            }
            out.data(&report.data(&printed))?;
            return Ok(report.exit_code());
        }
        if !timeout.is_zero() && start.elapsed() > timeout {
            out.data(&report.data(&printed))?;
            out.complain(Style::Bad, "error", &format!("the rollout is not over after {timeout:?}"));
            return Ok(ExitCode::from(1));
        }

        sleep(Duration::from_secs(1)).await;
        classes.read_again(client).await?;
    }
}

/// A user who may read only classes still gets an answer.
fn or_warn<T: Default>(result: Result<T>, out: &Output) -> T {
    result.unwrap_or_else(|error| {
        let cause = sentence(error.as_ref());
        let text = format!("namespaces that were just labelled may not be counted: {}", one_line(&cause));
        out.complain(Style::Warning, "warning", &text);
        T::default()
    })
}

impl Printed {
    fn print_revision(&mut self, hash: Revision, history: &[NamespaceClassRevision], out: &mut Output) -> Result<()> {
        let stored = RevisionName::Hash(hash).find(history);
        out.line(format!("Revision {}", stored.map_or_else(|| hash.to_string(), title)))?;
        self.revision = Some(hash);
        self.revision_number = stored.map(|stored| stored.spec.number);
        Ok(())
    }

    fn print_new_lines(&mut self, lines: Vec<String>, out: &mut Output) -> Result<()> {
        for line in lines.iter().filter(|line| !self.lines.contains(*line)) {
            out.line(line)?;
        }
        out.flush_now()?;
        self.lines = lines;
        Ok(())
    }
}

impl Report {
    fn new(mut own: Standing, classes: &RelatedClasses, leader_absence: Option<String>) -> Self {
        // Without a leader, the status can be out of date.
        let lacks_leader = leader_absence.is_some();
        if let Some(absence) = leader_absence {
            if own.progress == Progress::Failed {
                own.line = format!("{}; {absence}", own.line);
            } else {
                own.wait_because(absence);
            }
        }

        // Until the controller has processed the edit, the number of namespaces can be out of date too.
        let included_by = classes
            .including(&own.class)
            .filter_map(|other| Standing::of(classes, other))
            .filter(|other| other.namespaces.total + other.out_of_scope > 0 || other.progress == Progress::Underway)
            .collect();
        Self { own, included_by, lacks_leader }
    }

    fn standings(&self) -> impl Iterator<Item = &Standing> {
        self.included_by.iter().chain([&self.own])
    }

    fn worst(&self) -> &Standing {
        self.standings().max_by_key(|standing| standing.progress).unwrap_or(&self.own)
    }

    fn lines(&self) -> Vec<String> {
        let mut lines: Vec<String> = self
            .included_by
            .iter()
            .map(|other| format!("NamespaceClass {}, which includes it: {}", other.class, other.line))
            .collect();

        // That the class itself is done is not the answer while others are not.
        if self.own.progress != Progress::Complete || self.worst().progress == Progress::Complete {
            lines.push(format!("NamespaceClass {}: {}", self.own.class, self.own.line));
        }

        for standing in self.standings() {
            if let Some(waiting) = &standing.removals_waiting {
                lines.push(format!("NamespaceClass {}: {}", standing.class, one_line(waiting)));
            }
        }
        lines
    }

    fn data(&self, printed: &Printed) -> serde_json::Value {
        let worst = self.worst();
        let mut data = json!({
            "class": self.own.class,
            "progress": worst.progress,
            "message": worst.message,
            "namespaces": self.own.namespaces,
            "outOfScope": self.own.out_of_scope,
            "revision": printed.revision,
            "revisionNumber": printed.revision_number,
        });

        if let Some(waiting) = &self.own.removals_waiting {
            data["removalsWaiting"] = json!(waiting);
        }
        if !self.included_by.is_empty() {
            data["includedBy"] = json!(self.included_by);
        }
        data
    }

    fn exit_code(&self) -> ExitCode {
        let has_failed = self.lacks_leader || self.worst().progress == Progress::Failed;
        ExitCode::from(u8::from(has_failed))
    }
}

impl Standing {
    fn wait_because(&mut self, reason: String) {
        self.progress = Progress::Underway;
        self.message.clone_from(&reason);
        self.line = reason;
    }

    fn of(classes: &RelatedClasses, name: &str) -> Option<Self> {
        let class = classes.get(name)?;
        let specs = classes.specs(name);
        let status = ClassStatus::of(&class).unwrap_or_default();

        let knows_all_includes = specs.len() == classes.included_in(name).len();
        let composed_revision = (specs.len() > 1 && knows_all_includes).then(|| classes.revision(name));
        let may_be_suspended = !knows_all_includes || classes.suspended_part(name).is_some();
        let (progress, message) = progress::of(&status, class.metadata.generation, composed_revision, may_be_suspended);
        let message = &match refused_write(&status, class.metadata.generation) {
            Some(refusal) if !message.contains(refusal) => format!("{message}; {refusal}"),
            _ => message.to_owned(),
        };

        let mut line = one_line(message);
        if progress == Progress::Underway
            && let Some(counts) = progress::counts(&status)
            && !message.contains(counts)
        {
            line = format!("{line}; {counts}");
        }

        let scope_note = super::left_scope(&status);
        let mut suffix = if message.contains(&scope_note) { String::new() } else { scope_note };
        if progress == Progress::Failed
            && progress::is_stranded(&status)
            && let Some(revision) = status.revision
        {
            suffix = format!("{suffix}. To go on without them, run {}", promote_command(name, revision));
        }

        Some(Self {
            class: name.to_owned(),
            progress,
            message: message.to_owned() + &suffix,
            removals_waiting: progress::waiting_removals(&status).map(str::to_owned),
            line: line + &suffix,
            revision: status.revision.filter(|revision| {
                status.observed_generation == class.metadata.generation
                    && composed_revision.is_none_or(|latest| latest == *revision)
            }),
            namespaces: status.namespaces,
            out_of_scope: status.out_of_scope.unwrap_or_default(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c75_an_unfinished_rollout_whose_namespaces_have_all_left_fails_and_offers_a_promotion() {
        let standing = |rollout: serde_json::Value| {
            let conditions = [("Ready", "True"), ("Reconciling", "False"), ("RolledOut", "False")].map(|(kind, status)| {
                json!({ "type": kind, "status": status, "reason": "", "message": "waits", "lastTransitionTime": "2027-01-01T00:00:00Z" })
            });
            let status =
                json!({ "revision": "0000000b", "rollout": rollout, "outOfScope": 2, "conditions": conditions });
            let class = json!({ "metadata": { "name": "std" }, "spec": {}, "status": status });
            Standing::of(&[serde_json::from_value(class).unwrap()].into_iter().collect(), "std").unwrap()
        };
        let stranded = standing(json!({ "previous": "0000000a" }));
        assert_eq!(stranded.progress, Progress::Failed);
        assert!(stranded.line.ends_with("run nsclass rollout promote std --revision 0000000b"), "{}", stranded.line);
        assert_eq!(standing(json!(null)).progress, Progress::Complete);
    }

    #[test]
    fn c75_a_class_that_was_just_resumed_is_waited_for() {
        let progress = |annotations: serde_json::Value, includes: &[&str]| {
            let ready = json!({ "type": "Ready", "status": "False", "reason": "Suspended", "message": "", "lastTransitionTime": "2027-01-01T00:00:00Z" });
            let metadata = json!({ "name": "std", "annotations": annotations });
            let class =
                json!({ "metadata": metadata, "spec": { "includes": includes }, "status": { "conditions": [ready] } });
            Standing::of(&[serde_json::from_value(class).unwrap()].into_iter().collect(), "std").unwrap().progress
        };
        assert_eq!(progress(json!({}), &[]), Progress::Underway);
        assert_eq!(progress(json!({ "nsclass.io/suspend": "true" }), &[]), Progress::Failed);
        assert_eq!(progress(json!({}), &["unreadable"]), Progress::Failed);
    }
}
