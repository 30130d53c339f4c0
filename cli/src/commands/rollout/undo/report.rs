//! Prints what an undo has done, and how to go on.

use std::{
    collections::{BTreeMap, BTreeSet},
    process::ExitCode,
};

use anyhow::Result;
use jiff::{SignedDuration, Timestamp};
use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{catalog::Catalog, rollout::promote_command};
use nsclass_shared::{
    api::{ClassStatus, Revision},
    suspension::is_suspended,
    text::counted,
};

use super::{
    commit,
    decide::{Pace, SELECTOR, Undo},
    difference,
    facts::{Facts, contains_spec},
    guardrails,
    history::{Histories, History},
    write::WriteOutcome,
};
use crate::{
    commands::rollout::{appliers::notes_on_writers, revision::title},
    escape::one_line,
    output::{Output, Style},
    revisions::{latest_since, specs},
};

pub(super) fn print<'a>(
    facts: &Facts,
    histories: &Histories<'a>,
    undo: &Undo<'a>,
    outcomes: &[WriteOutcome],
    dry_run: bool,
    out: &mut Output,
) -> Result<ExitCode> {
    let is_to_commit = outcomes.iter().any(|outcome| matches!(outcome, WriteOutcome::ToCommit(_)));
    if is_to_commit {
        out.reserve_for_manifests();
    }
    let suffix = if dry_run { " (dry run)" } else { "" };
    let mut manifests = Vec::new();
    let mut paced = BTreeSet::new();
    for (change, outcome) in undo.changes.iter().zip(outcomes) {
        let name = &change.name;
        match (outcome, &change.before) {
            (WriteOutcome::Created, _) | (_, None) => {
                out.line(format!("NamespaceClass {name} created again{suffix}"))?;
            }
            (WriteOutcome::ToCommit(applied), Some(class)) => {
                out.line(commit::advice(applied.tool.name, class, change.spec()))?;
                manifests.push(commit::manifest_for_git(class, applied, change.spec()));
                paced.insert(name.clone());
            }
            (WriteOutcome::Restored { missing_right, is_handed_back }, Some(class)) => {
                out.line(format!("NamespaceClass {name} restored{suffix}"))?;
                let mut notes = Vec::new();
                if let Some(why) = why_paced(undo, missing_right.as_deref()) {
                    notes.push(format!("the undo does not lift the pace of removals, because {why}"));
                    paced.insert(name.clone());
                }
                notes.extend(notes_on_writers(class, *is_handed_back));
                notes.extend(note_on_other_classes(facts, name));
                for note in notes {
                    out.line(format!("{}: {}", out.paint(Style::Warning, "Note"), one_line(&note)))?;
                }
            }
        }
    }
    summarise(facts, &histories[&*facts.name], undo, suffix, out)?;
    for warning in unrestored_fields(histories, undo) {
        out.line(format!("{}: {warning}", out.paint(Style::Warning, "Warning")))?;
    }

    let name = &facts.name;
    if is_to_commit && difference::removes_items(name, &facts.classes.specs(name), &undo.after.specs(name)) {
        out.line(commit::KEEP_RIGHTS)?;
    }
    let when = if is_to_commit { " once the commit is applied" } else { "" };
    for line in advice(facts, histories, undo, &paced, when) {
        out.line(line)?;
    }
    if is_to_commit {
        out.manifests(&manifests)?;
    }
    Ok(ExitCode::from(u8::from(is_to_commit)))
}

/// One sentence for each field that was different with the restored revision, and that no revision stores.
pub(super) fn unrestored_fields<'a>(histories: &Histories<'a>, undo: &Undo<'a>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (class, history) in histories {
        for field in undo.unrestored_fields(class, history) {
            let effect = if field == SELECTOR { " So the old items reach today's namespaces." } else { "" };
            warnings.push(format!(
                "{field} of NamespaceClass {class} has changed since the restored revision, and an undo cannot restore \
                 it.{effect} If you do not want that, edit the field back."
            ));
        }
    }
    warnings
}

fn why_paced(undo: &Undo<'_>, missing_right: Option<&str>) -> Option<String> {
    match undo.pace {
        Pace::Lifted => missing_right.map(|answer| format!("you lack a right for that: {answer}")),
        Pace::KeptForRedo => Some(format!("revision {} was taken back or did not finish", title(undo.target))),
        Pace::KeptForAdoption => Some(
            "an undone edit may have adopted objects or labels that existed before it. The undo deletes those too"
                .to_owned(),
        ),
    }
}

/// Names the other classes that get the restored spec of an included class.
fn note_on_other_classes(facts: &Facts, restored: &str) -> Option<String> {
    let others: Vec<&str> = facts.classes.including(restored).filter(|other| *other != facts.name).collect();
    if restored == facts.name || others.is_empty() {
        return None;
    }
    Some(format!("it is also included by {}", others.join(", ")))
}

/// Says which revision the named class has now, what that changes, and which guardrails it loses.
fn summarise(facts: &Facts, history: &History<'_>, undo: &Undo<'_>, suffix: &str, out: &mut Output) -> Result<()> {
    let name = &facts.name;
    for class in &undo.left_alone {
        out.line(format!("NamespaceClass {class} stays as it is, because it was no longer included"))?;
    }
    for revision in &undo.skipped {
        out.line(format!("Revision {} is skipped, because its rollout did not finish", title(revision)))?;
    }
    let result = format!("NamespaceClass {name}: revision {}", title(undo.target));
    if undo.changes.is_empty() {
        return out.line(format!("{result}; it has that already, so nothing was changed"));
    }
    out.line(format!("{result}{suffix}"))?;
    out.line(format!("{}. The undo changes:", age_of_last_edit(history)))?;
    for line in changes(facts, undo) {
        out.line(line)?;
    }

    let mut in_namespaces = undo.undone.clone();
    // Only during a rollout can namespaces have each of the undone revisions.
    if history.before_rollout().is_none() {
        in_namespaces.truncate(1);
    }
    in_namespaces.push(facts.classes.specs(name));
    for line in guardrails::describe(name, &in_namespaces, &undo.after.specs(name)) {
        out.line(one_line(&line))?;
    }
    Ok(())
}

/// What changes in the named class, and then in the other classes that get a restored spec. They can differ, because a
/// class can replace the items that it includes.
pub(super) fn changes(facts: &Facts, undo: &Undo<'_>) -> Vec<String> {
    let describe = |class: &str| difference::describe(class, &facts.classes.specs(class), &undo.after.specs(class));

    let mut classes_by_difference: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
    for class in undo.after.all().iter().filter(|class| class.name_any() != facts.name) {
        if reaches_namespaces_of(undo, class) {
            classes_by_difference.entry(describe(&class.name_any())).or_default().push(class.name_any());
        }
    }

    let mut lines = describe(&facts.name);
    if lines.is_empty() {
        lines.push(format!("  nothing in the namespaces of {}", facts.name));
    }
    for (difference, classes) in classes_by_difference.into_iter().filter(|(difference, _)| !difference.is_empty()) {
        lines.push(format!("In the namespaces of {}, it changes:", classes.join(", ")));
        lines.extend(difference);
    }
    lines
}

fn reaches_namespaces_of(undo: &Undo<'_>, class: &DynamicObject) -> bool {
    let status = ClassStatus::of(class).unwrap_or_default();
    let has_namespaces = status.namespaces.total > 0 || status.out_of_scope.is_some();
    let parts = undo.after.included_in(&class.name_any());
    has_namespaces && undo.changes.iter().any(|change| parts.contains(&change.name))
}

fn age_of_last_edit(history: &History<'_>) -> String {
    if !history.is_last_edit_stored() {
        return "The last edit has no revision, so its age is unknown".to_owned();
    }
    match history.stored.last().and_then(latest_since) {
        Some(time) => format!("The last edit is {} old ({time:.0})", in_words(Timestamp::now().duration_since(time))),
        None => "The age of the last edit is unknown".to_owned(),
    }
}

fn in_words(age: SignedDuration) -> String {
    let (count, unit) = match age.as_mins() {
        ..2 => (age.as_secs(), "second"),
        2..120 => (age.as_mins(), "minute"),
        120..2880 => (age.as_hours(), "hour"),
        _ => (age.as_hours() / 24, "day"),
    };
    counted(usize::try_from(count).unwrap_or_default(), unit)
}

/// Says what holds the undo up in each class that it concerns. The removals of the `paced` classes keep their pace.
pub(super) fn advice<'a>(
    facts: &Facts,
    histories: &Histories<'a>,
    undo: &Undo<'a>,
    paced: &BTreeSet<String>,
    when: &str,
) -> Vec<String> {
    let mut lines = Vec::new();
    let restored = specs(undo.target);
    for class in undo.after.all() {
        let name = class.name_any();
        if restored.contains_key(&name) && is_suspended(class.annotations()) {
            lines.push(format!("NamespaceClass {name} is suspended, so the undo waits for nsclass resume {name}"));
        }
        if !reaches_namespaces_of(undo, &class) {
            continue;
        }

        let parts = undo.after.included_in(&name);
        let status = ClassStatus::of(&class).unwrap_or_default();
        let revision = undo.after.revision(&name);
        if undo.after.rollout_source(&name).is_some() && goes_in_steps(&status, revision) {
            if let Some(source) = undo.after.paused_by(&name) {
                lines.push(format!("The rollout of {name} is paused. To go on, run nsclass rollout resume {source}"));
            }
            let in_steps = format!("The undo reaches the namespaces of {name} in steps");
            let unfinished = histories.get(&*name).map(|history| undo.unfinished_edits(&name, history));
            let unfinished = unfinished.unwrap_or_default().join(", ");
            if unfinished.is_empty() {
                lines.push(format!("{in_steps}. To skip these{when}, run:"));
                lines.push(format!("  {} --full", promote_command(&name, revision)));
            } else if name == facts.name {
                lines.push(format!("{in_steps}, together with the later edits of {unfinished}."));
            } else {
                lines.push(format!(
                    "{in_steps}, together with an unfinished edit of {unfinished}. To take that back, run:"
                ));
                lines.push(format!("  {}", command_to_take_back(&name, &histories[&*name], undo)));
            }
        }
        if !parts.is_disjoint(paced) {
            lines.push(format!("Large removals in the namespaces of {name} keep their pace. To lift it{when}, run:"));
            lines.push(format!("  nsclass allow-removals {name} --for 1h"));
        }
    }
    lines
}

/// The command that takes back an unfinished edit of an including class. If the undone edit has reached all its
/// namespaces, a plain undo would refuse to bring that back. No revision fits if other edits have finished since.
fn command_to_take_back<'a>(class: &str, history: &History<'a>, undo: &Undo<'a>) -> String {
    let Some((completed, fitting)) = history.completed().zip(undo.last_finished_with_it(history)) else {
        return format!("kubectl edit namespaceclass {class}");
    };
    let is_undone = |name: &String| undo.changes.iter().any(|change| change.name == *name);
    let keeps_finished_edits =
        specs(completed).iter().all(|(name, spec)| is_undone(name) || contains_spec(&specs(fitting), name, spec));
    if fitting.spec.number == completed.spec.number {
        format!("nsclass rollout undo {class}")
    } else if keeps_finished_edits {
        format!("nsclass rollout undo {class} --to-revision {}", fitting.spec.number)
    } else {
        format!("kubectl edit namespaceclass {class}")
    }
}

/// Only the revision that last reached all namespaces comes back at once.
fn goes_in_steps(status: &ClassStatus, revision: Revision) -> bool {
    let completed = status.rollout.as_ref().map(|progress| progress.previous).or(status.revision);
    completed != Some(revision)
}
