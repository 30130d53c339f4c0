//! A report as text or Markdown.

use std::{
    cmp::Reverse,
    collections::{BTreeSet, HashSet},
    ptr,
};

use nsclass_shared::text::{counted, few, first_few};

use super::{Report, variants};
use crate::{
    alike::places,
    commands::plan::{
        details::Asked,
        effects::{Adoption, Effects, Group},
        findings::{
            effect::{Change, EarlierRevision, Effect},
            exceptions::ExceptedChange,
            network, workloads,
        },
        read::DEFAULT_SETTINGS,
        summary,
        verdict::{CheckResult, Outcome},
    },
    escape,
    output::{Output, Style},
};

/// The most groups that a plan shows, the most entries of a list, and the most lines of a difference. GitHub takes
/// 65,536 characters in a comment.
const MAX_GROUPS: usize = 10;
const MAX_ENTRIES: usize = 20;
const MAX_DIFF_LINES: usize = 60;
const MAX_MARKDOWN_BYTES: usize = 60_000;

/// The report for people. In Markdown, differences are in code blocks. Unless it has `all`, a large one is shortened.
pub(crate) fn readable(report: &Report, markdown: bool, all: bool, out: &Output) -> String {
    if all {
        return with_groups(report, &report.effects.groups, markdown, usize::MAX, out);
    }

    let groups = variants::joined(&report.effects.groups);
    for most_groups in (0..=MAX_GROUPS).rev() {
        let text = with_groups(report, &groups, markdown, most_groups, out);
        if !markdown || text.len() <= MAX_MARKDOWN_BYTES {
            return text;
        }
    }

    // Without groups there is no code block, so the text can end after any line.
    let text = with_groups(report, &groups, markdown, 0, out);
    let end = text.as_bytes()[..MAX_MARKDOWN_BYTES].iter().rposition(|byte| *byte == b'\n').unwrap_or_default();
    format!("{}\n\nThe rest does not fit into a comment. To see it, add --all.", &text[..end])
}

/// The report with so many of the largest groups.
fn with_groups(report: &Report, groups: &[Group], markdown: bool, most_groups: usize, out: &Output) -> String {
    let text = if markdown { escape::markdown } else { escape::one_line };
    let shows_all = most_groups == usize::MAX;
    let most_entries = if shows_all { usize::MAX } else { MAX_ENTRIES };
    let most_lines = if shows_all { usize::MAX } else { MAX_DIFF_LINES };
    let layout = Layout { markdown, text, out, most_entries, most_lines };

    let mut lines = Vec::from_iter(verdict(report, markdown, out));
    if let Some(files) = &report.effects.from_files {
        lines.push(format!("This plan is from files, for {}. It has read no cluster.\n", namespaces(files.namespaces)));
    }
    if groups.len() > most_groups.min(MAX_GROUPS) {
        lines.push(layout.section("Summary", &summary::by_object(&report.effects, text)));
    }

    lines.extend(layout.findings(report));
    lines.extend(layout.groups(groups, most_groups));
    lines.extend(layout.excepted_changes(&report.effects.exceptions.changes, most_groups));
    lines.extend(layout.blocked_items(report));
    lines.extend(conclusion(report, &layout));
    lines.join("\n")
}

/// How the parts of a report are written.
struct Layout<'a> {
    markdown: bool,
    /// Escapes a text for the format.
    text: fn(&str) -> String,
    out: &'a Output,
    most_entries: usize,
    most_lines: usize,
}

impl Layout<'_> {
    fn heading(&self, title: &str) -> String {
        let prefix = if self.markdown { "### " } else { "" };
        format!("{prefix}{}", self.out.paint(Style::Strong, title))
    }

    /// A heading with a list, which is shortened if it is long.
    fn section(&self, title: &str, entries: &[String]) -> String {
        let bullet = if self.markdown { "- " } else { "  " };
        let mut section = format!("{}\n\n", self.heading(title));
        for entry in entries.iter().take(self.most_entries) {
            section.extend([bullet, entry.as_str(), "\n"]);
        }

        if entries.len() > self.most_entries {
            let hint = format!("and {} more; to see them, add --all", entries.len() - self.most_entries);
            section.extend([bullet, hint.as_str(), "\n"]);
        }
        section
    }

    /// The sections about workloads, the network, protection and access.
    fn findings(&self, report: &Report) -> Vec<String> {
        let text = self.text;
        let mut sections = Vec::new();
        if !report.details.workloads.is_empty() {
            let findings = workloads::lines(&report.details.workloads);
            let summary = (findings.len() > MAX_GROUPS).then(|| workloads::summary(&report.details.workloads));
            let entries: Vec<String> = summary.iter().chain(&findings).map(|line| text(line)).collect();
            sections.push(self.section("Workloads", &entries));
        }

        if !report.details.network.is_empty() {
            let findings = network::lines(&report.details.network, self.most_entries);
            let entries: Vec<String> = findings.iter().map(|line| text(line)).collect();
            sections.push(self.section("Network", &entries));
        }

        for (title, entries) in [
            ("Exceptions", report.effects.exceptions.lines().map(|line| text(&line)).collect()),
            ("Pod Security", summary::fallen_levels(&report.effects).map(|line| text(&line)).collect()),
            ("Limits", summary::lost_limits(&report.effects).map(|line| text(&line)).collect()),
            ("Access", summary::access(&report.effects, self.most_entries == usize::MAX, text)),
            ("Permissions", summary::all_permissions(&report.effects, text)),
        ] {
            if !entries.is_empty() {
                sections.push(self.section(title, &entries));
            }
        }
        sections
    }

    /// The changes in the largest groups, by class, and a line about the other groups.
    fn groups(&self, all_groups: &[Group], most_groups: usize) -> Vec<String> {
        let mut by_size: Vec<&Group> = all_groups.iter().collect();
        by_size.sort_by_key(|group| Reverse(group.namespaces.len()));
        let hidden = by_size.split_off(most_groups.min(by_size.len()));
        let is_shown = |group: &Group| hidden.is_empty() || by_size.iter().any(|shown| ptr::eq(*shown, group));

        let text = self.text;
        let mut lines = Vec::new();
        for groups in all_groups.chunk_by(|a, b| a.effect.class == b.effect.class) {
            let shown_groups: Vec<&Group> = groups.iter().filter(|group| is_shown(group)).collect();
            if shown_groups.is_empty() {
                continue;
            }

            let count = groups.iter().map(|group| group.namespaces.len()).sum();
            let title = match groups[0].effect.class.as_str() {
                "" => format!("Without a class: {}", namespaces(count)),
                class => format!("NamespaceClass {}: {}", text(class), namespaces(count)),
            };
            lines.push(format!("{}\n", self.heading(&title)));

            let mut list = ChangeList::new(self);
            for Group { namespaces: names, effect } in shown_groups {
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

        if !hidden.is_empty() {
            let count = namespaces(hidden.iter().map(|group| group.namespaces.len()).sum());
            lines
                .push(format!("Not shown: {} with {count}. To see them, add --all.\n", counted(hidden.len(), "group")));
        }
        lines
    }

    fn excepted_changes(&self, changes: &[ExceptedChange], most: usize) -> Vec<String> {
        if changes.is_empty() {
            return Vec::new();
        }

        let bullet = if self.markdown { "- " } else { "  " };
        let mut lines = vec![format!("{}\n", self.heading("Excepted objects that the files change"))];
        for ExceptedChange { object, namespaces, diff } in changes.iter().take(most) {
            lines.push(format!("{bullet}{} in {}", (self.text)(object), places(namespaces)));
            lines.extend(self.diff(diff));
        }
        if changes.len() > most {
            lines.push(format!("{bullet}and {} more; to see them, add --all", changes.len() - most));
        }
        lines.push(String::new());
        lines
    }

    fn blocked_items(&self, report: &Report) -> Vec<String> {
        let text = self.text;
        let mut lines = Vec::new();
        for items in report.details.blocked_items.chunk_by(|a, b| a.class == b.class) {
            let title = format!("NamespaceClass {}: items that cannot be applied", text(&items[0].class));
            lines.push(self.heading(&title));
            let problems: Vec<String> = items.iter().map(|item| item.message.clone()).collect();
            lines.extend(ChangeList::new(self).of(&[], &problems));
        }
        lines
    }

    /// The lines of a difference, indented for an entry of a list.
    fn diff(&self, diff: &str) -> Vec<String> {
        let indent = if self.markdown { "  " } else { "    " };
        let shown_lines = diff.lines().take(self.most_lines);
        let mut lines: Vec<String> = shown_lines.map(|line| format!("{indent}{}", painted(line, self.out))).collect();

        let hidden_count = diff.lines().skip(self.most_lines).count();
        if hidden_count > 0 {
            lines.push(format!("{indent}… {} more; to see them, add --all", counted(hidden_count, "line")));
        }

        if self.markdown {
            let fence = escape::backticks(diff, 3);
            lines.insert(0, format!("{indent}{fence}diff"));
            lines.push(format!("{indent}{fence}"));
        }
        lines
    }
}

/// One line for each value of `--fail-on` that does not pass, failures first, or one line for all. Then what is
/// accepted, and what a pass depends on. `None` without that flag.
fn verdict(report: &Report, markdown: bool, out: &Output) -> Option<String> {
    let verdicts = &report.verdict.results;
    let text = if markdown { escape::markdown } else { escape::one_line };
    let line = |style, title: &str, words: &str| {
        if markdown {
            format!("- **{title}**: {}\n", text(words))
        } else {
            format!("{}: {}\n", out.paint(style, title), text(words))
        }
    };

    let mut lines = String::new();
    let mut not_checked = String::new();
    let mut accepted = String::new();
    let mut passed = Vec::new();
    let mut gaps = Vec::new();
    for CheckResult { check, outcome, .. } in verdicts {
        match outcome {
            Outcome::Failed(cause) => lines += &line(Style::Bad, &format!("Failed ({check})"), cause),
            Outcome::NotChecked(cause) => {
                gaps.push(cause);
                not_checked += &line(Style::Warning, &format!("Not checked ({check})"), cause);
            }
            Outcome::Accepted(cause) => accepted += &line(Style::Warning, &format!("Accepted ({check})"), cause),
            Outcome::Passed => passed.push(check.as_str()),
        }
    }

    lines += &not_checked;
    if lines.is_empty() && !passed.is_empty() {
        let mut clauses: Vec<String> = report.assumptions().map(|(clause, _)| text(clause)).collect();
        clauses.dedup();
        let clauses = first_few(clauses, ", and if ");
        lines = if clauses.is_empty() {
            line(Style::Good, "Passed", &passed.join(", "))
        } else {
            line(Style::Warning, &format!("Passed, if {clauses}"), &passed.join(", "))
        };
    }
    lines += &accepted;
    for (_, words) in report.assumptions().filter(|(_, words)| !gaps.contains(words)) {
        lines += &line(Style::Warning, "Note", words);
    }
    for what in verdicts.iter().flat_map(|verdict| &verdict.not_compared).collect::<BTreeSet<_>>() {
        lines += &line(Style::Warning, "Not compared", what);
    }
    (!lines.is_empty()).then_some(lines)
}

/// Whether the change does something besides writing the objects of classes.
fn has_other_effects(report: &Report) -> bool {
    !report.details.network.is_empty()
        || !report.effects.exceptions.is_empty()
        || !report.details.workloads.is_empty()
        || !report.effects.protection.permissions.is_empty()
        || !report.effects.access.is_empty()
        || report.effects.protection.has_losses()
        || !report.effects.protection.tightenings.is_empty()
        || report.effects.from_files.as_ref().is_some_and(|files| files.edits_namespaces)
}

/// The lines after the groups: removals, what was left out, notes and totals.
fn conclusion(report: &Report, layout: &Layout<'_>) -> Vec<String> {
    let Layout { markdown, text, out, most_entries, .. } = *layout;
    let mut lines = Vec::new();
    let removals = report
        .effects
        .removals()
        .into_iter()
        .map(|(object, count)| format!("{} from {}", text(object), namespaces(count)));
    let removals = few(removals, most_entries, ", ");
    if !removals.is_empty() {
        lines.push(format!("{}: {removals}\n", out.paint(Style::Bad, "Removals")));
    }
    for line in summary::deleted_namespaces(&report.effects).into_iter().chain(summary::other_removals(&report.effects))
    {
        lines.push(format!("{}: {}\n", out.paint(Style::Bad, "Removals"), text(&line)));
    }

    if let Some(Adoption { objects, namespaces, fields }) = &report.details.adoption {
        let verb = if *objects == 1 { "is" } else { "are" };
        let change = if *fields == 1 { "field changes" } else { "fields change" };
        let objects = counted(*objects, "object");
        let namespaces = counted(*namespaces, "namespace");
        lines.push(format!("{objects} in {namespaces} {verb} taken over, {fields} {change}\n"));
    }

    lines.extend(left_out(&report.effects, text, most_entries));
    if let Some(Asked { asked, .. }) = report.details.check.as_ref().filter(|check| !check.asked.is_empty()) {
        lines.push(format!("Asked the API server about {}, except for copies and deletions.\n", listed(asked)));
    }

    let in_verdict: HashSet<&str> = report.assumptions().map(|(_, words)| words.as_str()).collect();
    let is_left_out = |note: &str| in_verdict.contains(note) || (markdown && note == DEFAULT_SETTINGS);
    let notes = report.notes().into_iter().filter(|note| !is_left_out(note));
    lines.extend(notes.map(|note| format!("{}: {}\n", out.paint(Style::Warning, "Note"), text(&note))));
    lines.push(last_line(report));
    lines
}

/// The namespaces and documents that the plan does not cover.
fn left_out(effects: &Effects, text: fn(&str) -> String, most_entries: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for (title, names) in [
        ("Suspended, so not changed until resumed", &effects.suspended),
        ("Out of scope, so not changed", &effects.out_of_scope),
    ] {
        if !names.is_empty() {
            lines.push(format!("{title}: {}\n", listed(names)));
        }
    }
    for (instance, names) in &effects.other_instance {
        lines.push(format!("Managed by the instance {}, so not planned: {}\n", text(instance), listed(names)));
    }
    for (class, names) in &effects.other_class {
        lines.push(format!("Selected by NamespaceClass {}, but with another class: {}\n", text(class), listed(names)));
    }

    if !effects.skipped.is_empty() {
        let kinds =
            few(effects.skipped.iter().map(|(kind, count)| format!("{count} {}", text(kind))), most_entries, ", ");
        let count = counted(effects.skipped.values().sum::<usize>(), "document");
        lines.push(format!(
            "In no class, so compared only if they are policies, limits, roles or bindings: {count} ({kinds})\n"
        ));
    }
    lines
}

fn last_line(report: &Report) -> String {
    if report.effects.has_changes() {
        return summary::totals(&report.effects);
    }
    if has_other_effects(report) {
        return "No object of a class would change.".to_owned();
    }

    let of_which = match report.effects.from_files {
        Some(_) => " of the files",
        None if report.effects.other_instance.is_empty() => "",
        None => " of this instance",
    };
    format!("No namespace{of_which} would change.")
}

/// Lists the changes of one class. Each difference is shown once.
struct ChangeList<'a> {
    layout: &'a Layout<'a>,
    shown: HashSet<&'a Change>,
}

impl<'a> ChangeList<'a> {
    fn new(layout: &'a Layout<'a>) -> Self {
        Self { layout, shown: HashSet::new() }
    }

    fn of(&mut self, changes: &'a [Change], problems: &[String]) -> Vec<String> {
        let Layout { markdown, text, out, .. } = *self.layout;
        let bullet = if markdown { "- " } else { "  " };
        let mut lines = Vec::new();
        if markdown {
            // Markdown needs an empty line before a list.
            lines.push(String::new());
        }

        for change in changes {
            if change.diff.is_empty() && change.values.is_empty() {
                lines.push(format!("{bullet}{}", phrase(change, text)));
            } else if self.shown.contains(change) {
                lines.push(format!("{bullet}{}, as above", phrase(change, text)));
            } else {
                lines.push(format!("{bullet}{}", phrase(change, text)));
                if !change.diff.is_empty() {
                    lines.extend(self.layout.diff(&change.diff));
                }
                let indent = if markdown { "  - " } else { "    " };
                lines.extend(change.values.iter().map(|values| format!("{indent}{}", text(values))));
                self.shown.insert(change);
            }
        }

        let blocked = out.paint(Style::Warning, "blocked");
        lines.extend(problems.iter().map(|problem| format!("{bullet}{blocked}: {}", text(problem))));
        if changes.is_empty() && problems.is_empty() {
            lines.push(format!("{bullet}no object changes"));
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

/// The number of these namespaces, with the first few names.
fn listed(names: &[String]) -> String {
    format!("{} ({})", namespaces(names.len()), first_few(names, ", "))
}

/// The previous class, and when objects are removed.
fn circumstances(effect: &Effect, text: fn(&str) -> String) -> String {
    let previous = effect.previous_class.as_ref().map(|class| format!("; before, in NamespaceClass {}", text(class)));
    let delay = effect.delay.as_ref().map(|delay| format!("; after {delay}"));
    previous.into_iter().chain(delay).collect()
}

fn phrase(change: &Change, text: fn(&str) -> String) -> String {
    let because = change.reason.map(|reason| format!(", because {reason}")).unwrap_or_default();
    format!("{} {}{because}", text(summary::object(change)), summary::verb(change))
}
