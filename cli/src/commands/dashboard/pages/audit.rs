//! The table of `nsclass audit`, with the gaps first (class.md C147).

use std::{cmp::Reverse, collections::HashMap};

use anyhow::Result;
use maud::{Markup, html};

use super::{
    Page, View,
    parts::{callout, command, icon, sentence},
};
use crate::posture::{Check, Grade, Row, Table, Verdicts};

pub(in super::super) fn audit(view: &View<'_>, table: &Result<Table>, fields: &HashMap<String, String>) -> Page {
    let search = fields.get("filter").map(|text| text.trim().to_lowercase()).unwrap_or_default();
    let only_gaps = fields.contains_key("gaps");
    let is_wanted = |row: &Row| {
        let has_gap = Check::ALL.into_iter().any(|check| row.grade(check) == Some(Grade::Gap));
        let mut names = [&row.class, &row.team].into_iter().flatten().chain([&row.name]);
        (has_gap || !only_gaps) && names.any(|name| name.contains(&search))
    };
    let content = html! {
        h1 { "Guardrails" }
        p.soft { "From the live objects, whoever has made them." }
        form action={ (view.home()) "audit" } {
            input type="search" name="filter" value=(search) placeholder="Namespace, class or team" aria-label="Filter";
            label { input type="checkbox" name="gaps" checked[only_gaps]; " Only with gaps" }
            button { "Filter" }
        }
        @match table {
            Ok(table) => (rows(view, table, is_wanted)),
            Err(error) => (callout("failing", &html! {
                strong { "The namespaces cannot be read." }
                p { (nsclass_runtime::sentence(error.as_ref())) }
            })),
        }
        h2 { "In a terminal" }
        (command("nsclass audit"))
    };
    Page { needs_watches: false, ..Page::new("Guardrails", content).below(view.home(), "Overview") }
}

fn rows(view: &View<'_>, table: &Table, is_wanted: impl Fn(&Row) -> bool) -> Markup {
    let count = |row: &Row, grade| Check::ALL.into_iter().filter(|check| row.grade(*check) == Some(grade)).count();
    let mut rows: Vec<&Row> = table.rows.iter().filter(|row| is_wanted(row)).collect();
    rows.sort_by_cached_key(|row| {
        Reverse((count(row, Grade::Gap), count(row, Grade::Uncertain), row.judged != Some(false)))
    });

    html! {
        ul.legend { @for line in table.summary() { li { strong { (line) } } } }
        ul.legend { @for grade in [Grade::Gap, Grade::Uncertain, Grade::Pass] { li { (mark(grade)) (meaning(grade)) } } }
        @for note in &table.notes { (callout("unknown", &html! { p { (sentence(note)) } })) }
        @if rows.is_empty() { p.soft { "No namespace matches." } }
        div.audit { table {
            thead { tr { @for title in Table::titles() { th scope="col" { (title) } } } }
            tbody {
                @for row in rows {
                    tr.soft[row.judged == Some(false)] {
                        th scope="row" { a data-row href=(view.namespace(&row.name)) { (row.name) } }
                        @for check in Check::ALL {
                            td { @if let Some(grade) = row.grade(check) { (mark(grade)) } (row.text(check)) }
                        }
                        td.soft { (row.verdicts.notes.join("; ")) }
                    }
                }
            }
        } }
    }
}

/// The same verdicts, for the page of one namespace.
pub(super) fn of_namespace(verdicts: &Verdicts) -> Markup {
    html! {
        h2 { "Guardrails, by all live objects" }
        ul.rows.facts {
            @for (title, cell) in Verdicts::TITLES.into_iter().zip(verdicts.cells()) {
                li.row { strong { (title) } span { (mark(cell.result)) (cell.verdict) } }
            }
        }
        @for note in &verdicts.notes { p.soft { (sentence(note)) } }
    }
}

/// Each grade has its own shape, and a word for screen readers.
fn mark(grade: Grade) -> Markup {
    let shape = match grade {
        Grade::Pass | Grade::Accepted => "ready",
        Grade::Gap => "failing",
        Grade::Uncertain => "unknown",
    };
    html! { span.mark role="img" aria-label=(meaning(grade)) { (icon(shape)) } }
}

fn meaning(grade: Grade) -> &'static str {
    match grade {
        Grade::Pass => "passes",
        Grade::Gap => "gap",
        Grade::Uncertain => "uncertain",
        Grade::Accepted => "accepted",
    }
}
