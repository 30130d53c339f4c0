//! An explanation as text for a terminal.

use std::collections::BTreeSet;

use anyhow::Result;
use nsclass_reconcile::namespace::failure_message;
use nsclass_shared::class::{
    parse::inputs::{InputSource, InputValue},
    render::skipped::Skipped,
};

use crate::{
    escape::one_line,
    explanation::{
        Explained, Explanation, Verdict,
        entitlements::{Row, Table},
    },
    output::{Output, Style},
    posture::Verdicts,
};

pub(super) fn print(explanation: &Explanation, out: &mut Output) -> Result<()> {
    // If the failures are all that the binding says, they have their own lines below, each with its remedy.
    let ready_message = explanation
        .ready
        .as_ref()
        .map(|ready| &*ready.message)
        .filter(|message| failure_message(&explanation.failures).as_deref() != Some(message));
    summary(explanation, ready_message, out)?;

    inputs(explanation, out)?;
    if explanation.has_class() || !explanation.access.entries.is_empty() {
        table(&explanation.access, out)?;
    }
    if explanation.has_class() {
        table(&explanation.quotas, out)?;
    }
    overrides(explanation, out)?;

    objects(explanation, out)?;
    skipped_items(explanation, out)?;
    causes(explanation, ready_message.unwrap_or_default(), out)?;

    if let Some(verdicts) = &explanation.guardrails {
        guardrails(verdicts, out)?;
    }
    exceptions(explanation, out)?;
    claims(explanation, out)?;
    events(explanation, out)?;

    for note in explanation.notes.iter().chain(&explanation.lacking_rights) {
        out.line(format!("\n{}: {}", out.paint(Style::Warning, "Note"), one_line(note)))?;
    }
    Ok(())
}

pub(super) fn heading(title: &str, out: &mut Output) -> Result<()> {
    out.line(format!("\n{}", out.paint(Style::Strong, title)))
}

/// The namespace, its class, its revision and its state.
pub(super) fn summary(explanation: &Explanation, ready_message: Option<&str>, out: &mut Output) -> Result<()> {
    let Explanation { name, class, revision, ready, removal, .. } = explanation;
    out.line(out.paint(Style::Strong, &format!("Namespace {name}")))?;
    if let Some(class) = class {
        out.line(format!("Class: {class}"))?;
    }
    if let Some(team) = &explanation.team {
        out.line(format!("Team: {team}"))?;
    }
    if let Some((revision, is_earlier)) = revision {
        let remark = match &explanation.class_name {
            Some(class) if *is_earlier => format!(
                ", an earlier one, until the rollout of the class reaches this namespace (see nsclass rollout status {class})"
            ),
            _ => String::new(),
        };
        out.line(format!("Revision: {revision}{remark}"))?;
    }

    if let Some(ready) = ready {
        let style = if ready.status == "True" { Style::Good } else { Style::Bad };
        let message = ready_message.map(|message| format!(": {}", one_line(message))).unwrap_or_default();
        let message = message.replacen(". Remedy: ", ".\n  Remedy: ", 1);
        out.line(format!("Ready: {} ({}){message}", out.paint(style, &ready.status), ready.reason))?;
    }
    if let Some(halt) = &explanation.halt {
        out.line(format!("{} {}", out.paint(Style::Bad, "!!"), one_line(halt)))?;
    }
    if let Some(at) = removal {
        out.line(format!("The objects are removed at {at:.0}, except those that onDelete: Orphan keeps"))?;
    }
    Ok(())
}

fn inputs(explanation: &Explanation, out: &mut Output) -> Result<()> {
    if !explanation.inputs.is_empty() {
        heading("Inputs", out)?;
    }
    for InputValue { name, class, description, value, source, bad, .. } in &explanation.inputs {
        let mark = match (bad, source) {
            (Some(_), _) => out.paint(Style::Bad, "!!"),
            (None, InputSource::Unknown) => out.paint(Style::Warning, "??"),
            (None, _) => out.paint(Style::Good, "ok"),
        };
        let value = value.as_ref().map(|value| format!(": {value:?}")).unwrap_or_default();
        let other_class =
            (explanation.class_name.as_ref() != Some(class)).then(|| format!(", for NamespaceClass {class}"));
        out.line(format!("  {mark} {name}{value} ({source}){}", other_class.unwrap_or_default()))?;
        if !description.is_empty() {
            out.line(format!("       {}", one_line(description.trim())))?;
        }
    }
    Ok(())
}

fn overrides(explanation: &Explanation, out: &mut Output) -> Result<()> {
    if !explanation.overrides.is_empty() {
        heading("Overrides", out)?;
    }
    explanation.overrides.iter().try_for_each(|entry| out.line(format!("  {}", one_line(&entry.to_string()))))
}

fn exceptions(explanation: &Explanation, out: &mut Output) -> Result<()> {
    if !explanation.exceptions.is_empty() {
        heading("Exceptions", out)?;
    }
    for exception in &explanation.exceptions {
        out.line(format!("  {}: {}", one_line(&exception.object), exception.meaning()))?;
    }
    Ok(())
}

pub(super) fn claims(explanation: &Explanation, out: &mut Output) -> Result<()> {
    if !explanation.claims.lines.is_empty() {
        heading("Claims", out)?;
    }
    let claimed = explanation.claims.namespaces.iter().map(|claimed| format!("{}: {}", claimed.name, claimed.state));
    for line in explanation.claims.lines.iter().cloned().chain(claimed) {
        out.line(format!("  {}", one_line(&line)))?;
    }
    Ok(())
}

pub(super) fn events(explanation: &Explanation, out: &mut Output) -> Result<()> {
    let events = explanation.other_events();
    if !events.is_empty() {
        heading("Last events", out)?;
    }
    for event in events {
        let reason = event.reason.as_deref().unwrap_or_default();
        let message = event.message.as_deref().unwrap_or_default();
        out.line(event_text(reason, message))?;
    }
    Ok(())
}

/// A message can have a line for each object. Later lines are indented, so that they cannot pass for another event.
fn event_text(reason: &str, message: &str) -> String {
    let lines: Vec<String> = message.lines().map(one_line).collect();
    format!("  {}: {}", one_line(reason), lines.join("\n    "))
}

fn guardrails(verdicts: &Verdicts, out: &mut Output) -> Result<()> {
    heading("Guardrails, by all live objects", out)?;
    for (title, cell) in Verdicts::TITLES.into_iter().zip(verdicts.cells()) {
        out.line(format!("  {title}: {}", one_line(&cell.verdict)))?;
    }
    for note in &verdicts.notes {
        out.line(format!("  ({})", one_line(note)))?;
    }
    Ok(())
}

pub(super) fn table<T: Row>(table: &Table<T>, out: &mut Output) -> Result<()> {
    heading(T::TITLE, out)?;
    for entry in &table.entries {
        let (name, value) = entry.row.cells();
        let object = entry.source();
        out.line(format!("  {}", one_line(&format!("{name}: {value} ({object})"))))?;
    }
    if let Some(remark) = table.remark() {
        out.line(format!("  {}", one_line(&remark)))?;
    }
    Ok(())
}

fn objects(explanation: &Explanation, out: &mut Output) -> Result<()> {
    heading("Objects", out)?;
    for Explained { identity, verdict, faults, remarks, others, .. } in &explanation.objects {
        let mark = match verdict {
            Verdict::Ok => out.paint(Style::Good, "ok"),
            Verdict::Failing => out.paint(Style::Bad, "!!"),
            Verdict::Differs => out.paint(Style::Warning, "--"),
            Verdict::Unknown => out.paint(Style::Warning, "??"),
        };
        out.line(format!("  {mark} {}{}", identity.readable(), identity.place(&explanation.name)))?;
        for state in faults.iter().chain(remarks).chain(others) {
            out.line(format!("       {}", one_line(state)))?;
        }
    }
    Ok(())
}

fn skipped_items(explanation: &Explanation, out: &mut Output) -> Result<()> {
    if !explanation.skipped.is_empty() {
        heading("Items that are left out", out)?;
    }
    for Skipped { kind, name, why, .. } in &explanation.skipped {
        out.line(format!("  {}", one_line(&format!("{} {name}: {why}", kind.kind))))?;
    }
    Ok(())
}

/// The causes and remedies that are not in `ready_message` already.
fn causes(explanation: &Explanation, ready_message: &str, out: &mut Output) -> Result<()> {
    let mut lines = Vec::new();
    let mut remedies = BTreeSet::new();
    for failure in &explanation.failures {
        let phrase = failure.phrase();
        let remedy = failure.remedy();
        let is_new_remedy = remedies.insert(remedy);
        let needs_remedy = is_new_remedy && !ready_message.contains(remedy);
        if !ready_message.contains(&phrase) {
            lines.push(format!("  {}", one_line(&phrase)));
        } else if needs_remedy {
            lines.push(format!("  {}, as above", failure.reason));
        }
        if needs_remedy {
            lines.push(format!("    Remedy: {remedy}"));
        }
    }

    if !lines.is_empty() {
        out.line(format!("\n{}\n{}", out.paint(Style::Strong, "Causes"), lines.join("\n")))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c81_the_lines_of_an_event_are_indented_and_stay_text() {
        assert_eq!(event_text("AccessRemains", "one\ntwo\u{1b}"), "  AccessRemains: one\n    two\\u{1b}");
    }
}
