//! A report as text or Markdown.

use std::collections::HashSet;

use nsclass_shared::text::{counted, first_few};

use super::effect::{Action, Change, EarlierRevision, Effect};
use super::report::{Adoption, Asked, Group, Report};
use crate::escape;
use crate::output::{Output, Style};

/// The report for people. In Markdown, differences are in code blocks.
pub(super) fn readable(report: &Report, markdown: bool, out: &Output) -> String {
    let heading = if markdown { "### " } else { "" };
    let text = if markdown { escape::markdown } else { escape::one_line };
    let mut lines = Vec::new();
    for groups in report.groups.chunk_by(|a, b| a.effect.class == b.effect.class) {
        let count = groups.iter().map(|group| group.namespaces.len()).sum();
        let title = format!("NamespaceClass {}: {}", text(&groups[0].effect.class), namespaces(count));
        lines.push(format!("{heading}{}\n", out.paint(Style::Strong, &title)));
        let mut list = ChangeList { markdown, text, out, shown: HashSet::new() };
        for Group { namespaces: names, effect } in groups {
            lines.push(format!(
                "{}: {}{}",
                namespaces(names.len()),
                first_few(names, ", "),
                circumstances(effect, text)
            ));
            lines.extend(list.of(&effect.changes, &effect.problems));
            if let Some(EarlierRevision { revision, changes, then, problems }) = &effect.earlier_revision {
                lines.push(format!("Unless the rollout starts there, revision {revision} comes first:"));
                lines.extend(list.of(changes, problems));
                lines.push("When the rollout arrives:".to_owned());
                lines.extend(list.of(then, &[]));
            }
        }
    }
    for items in report.blocked_items.chunk_by(|a, b| a.class == b.class) {
        let title = format!("NamespaceClass {}: items that cannot be applied", text(&items[0].class));
        lines.push(format!("{heading}{}", out.paint(Style::Strong, &title)));
        let problems: Vec<String> = items.iter().map(|item| item.message.clone()).collect();
        lines.extend(ChangeList { markdown, text, out, shown: HashSet::new() }.of(&[], &problems));
    }
    let removals =
        report.removals().into_iter().map(|(object, count)| format!("{} from {}", text(object), namespaces(count)));
    let removals = removals.collect::<Vec<_>>().join(", ");
    if !removals.is_empty() {
        lines.push(format!("{}: {removals}\n", out.paint(Style::Bad, "Removals")));
    }
    if let Some(Adoption { objects, namespaces, fields }) = &report.adoption {
        let verb = if *objects == 1 { "is" } else { "are" };
        let change = if *fields == 1 { "field changes" } else { "fields change" };
        let (objects, namespaces) = (counted(*objects, "object"), counted(*namespaces, "namespace"));
        lines.push(format!("{objects} in {namespaces} {verb} taken over, {fields} {change}\n"));
    }
    let listed = |names: &[String]| format!("{} ({})", namespaces(names.len()), first_few(names, ", "));
    for (title, names) in [
        ("Suspended, so not changed until resumed", &report.suspended),
        ("Out of scope, so not changed", &report.out_of_scope),
    ] {
        lines.extend((!names.is_empty()).then(|| format!("{title}: {}\n", listed(names))));
    }
    if let Some(Asked { asked, not_asked }) = report.check.as_ref().filter(|check| !check.asked.is_empty()) {
        let others = (*not_asked > 0).then(|| format!(" Not asked: {}; use --check=all.", namespaces(*not_asked)));
        lines.push(format!(
            "Asked the API server about {}, except for copies and deletions.{}\n",
            listed(asked),
            others.unwrap_or_default()
        ));
    }
    lines.extend(report.notes.iter().map(|note| format!("{}: {}\n", out.paint(Style::Warning, "Note"), text(note))));
    let end = if report.groups.is_empty() { "No namespace would change." } else { "Nothing was changed." };
    lines.push(end.to_owned());
    lines.join("\n")
}

/// Lists the changes of one class. Each difference is shown once.
struct ChangeList<'a> {
    markdown: bool,
    text: fn(&str) -> String,
    out: &'a Output,
    shown: HashSet<&'a Change>,
}

impl<'a> ChangeList<'a> {
    fn of(&mut self, changes: &'a [Change], problems: &[String]) -> Vec<String> {
        let Self { markdown, text, out, .. } = *self;
        let (item, indent) = if markdown { ("- ", "  ") } else { ("  ", "    ") };
        // Markdown needs an empty line before a list.
        let mut lines = Vec::from_iter(markdown.then(String::new));
        for change in changes {
            if change.diff.is_empty() {
                lines.push(format!("{item}{}", phrase(change, text)));
            } else if !self.shown.insert(change) {
                lines.push(format!("{item}{}, as above", phrase(change, text)));
            } else {
                lines.push(format!("{item}{}", phrase(change, text)));
                let fence = escape::backticks(&change.diff, 3);
                lines.extend(markdown.then(|| format!("{indent}{fence}diff")));
                lines.extend(change.diff.lines().map(|line| format!("{indent}{}", painted(line, out))));
                lines.extend(markdown.then(|| format!("{indent}{fence}")));
            }
        }
        let blocked = out.paint(Style::Warning, "blocked");
        lines.extend(problems.iter().map(|problem| format!("{item}{blocked}: {}", text(problem))));
        if changes.is_empty() && problems.is_empty() {
            lines.push(format!("{item}no object changes"));
        }
        lines.push(String::new());
        lines
    }
}

fn painted(line: &str, out: &Output) -> String {
    match line.as_bytes().first() {
        Some(b'+') => out.paint(Style::Good, line),
        Some(b'-') => out.paint(Style::Bad, line),
        _ => line.to_owned(),
    }
}

fn namespaces(count: usize) -> String {
    counted(count, "namespace")
}

/// The previous class, and when objects are removed.
fn circumstances(effect: &Effect, text: fn(&str) -> String) -> String {
    let previous = effect.previous_class.as_ref().map(|class| format!("; before, in NamespaceClass {}", text(class)));
    let delay = effect.delay.as_ref().map(|delay| format!("; after {delay}"));
    previous.into_iter().chain(delay).collect()
}

fn phrase(change: &Change, text: fn(&str) -> String) -> String {
    let object = text(&change.object);
    match change.action {
        Action::Create => format!("{object} is new"),
        Action::Update => format!("{object} changes"),
        Action::Adopt if change.fields == Some(0) => format!("{object} is taken over"),
        Action::Adopt => format!("{object} is taken over and changes"),
        Action::Delete => format!("{object} is deleted"),
        Action::Release => format!("{object} stays, but is no longer managed"),
    }
}
