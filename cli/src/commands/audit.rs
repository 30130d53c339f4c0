//! `nsclass audit`: shows which guardrails each namespace has (class.md C143).

mod layout;

use std::{
    io,
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context, Result};
use terminal_size::{Width, terminal_size_of};

use crate::{
    cluster::block_on,
    connection::connect,
    escape::one_line,
    input,
    output::{Format, Output, Style},
    posture::{self, Check, Grade, IntendedGaps, Row, Selection, Table},
    preview::reader::Operator,
    words,
};
use layout::TextRow;

/// How many failing rows the command repeats at its end.
const REPEATED_ROWS: usize = 20;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  nsclass audit
  nsclass audit billing checkout

  # The namespaces of one team
  nsclass audit -l nsclass.io/team=heron

  # Also the peers, limits and role bindings
  nsclass audit -l stage=prod -o json

  # For a nightly job
  nsclass audit --fail-on no-class,not-ready,ingress,egress,quota,pod-security

  # With gaps that are intended
  nsclass audit --fail-on ingress,egress --accept gaps.yaml

The command only reads, with your own permissions. It judges the live objects, whoever has made them, and also works \
where the operator is not installed.

Traffic is limited if only chosen peers are allowed, and exposed if everybody is a peer of some pods or ports. It is \
open if no policy selects all pods, or if one allows everybody everything. A ? means that policies of another kind \
can change the verdict. The command cannot see whether your network plugin enforces policies.

The file of --accept is a list. Each entry has namespaces or a selector, the worst verdicts that pass, and a reason:
  - namespaces: [shop, web-*]
    accept: { ingress: exposed, quota: none }
    reason: Public sites on their own nodes.

Exit code 0: the table was printed; 2: the command failed.

With --fail-on, 0: every judged namespace passes; 3: one does not; otherwise 2 if a named column is uncertain, or if \
nothing was judged.")]
pub(crate) struct Audit {
    /// The namespaces; by default all
    #[arg(value_name = "NAMESPACE", value_parser = words::namespace)]
    names: Vec<String>,
    /// A namespace, as with kubectl
    #[arg(short, long, value_name = "NAME", value_parser = words::namespace)]
    namespace: Vec<String>,
    /// Only the namespaces with these labels
    #[arg(short = 'l', long, value_name = "SELECTOR", conflicts_with_all = ["names", "namespace"])]
    selector: Option<String>,
    /// Exit with 3 if a namespace in scope has one of these gaps
    #[arg(long, value_enum, value_name = "WHAT", value_delimiter = ',')]
    fail_on: Vec<Check>,
    /// A file with the gaps that are intended; they are marked with *, and do not fail
    #[arg(long, value_name = "FILE")]
    accept: Option<PathBuf>,
    #[command(flatten)]
    operator: Operator,
    /// The output format
    #[arg(short, long, value_enum, default_value_t = Format::Text)]
    output: Format,
}

pub(crate) fn run(command: &Audit, out: &mut Output) -> Result<ExitCode> {
    let intended_gaps = command.accept.as_deref().map(read_intended_gaps).transpose()?;
    let selection = Selection {
        names: &[command.names.as_slice(), &command.namespace].concat(),
        labels: command.selector.as_deref().unwrap_or_default(),
        with_details: command.output != Format::Text,
    };
    let mut table = block_on(async { posture::of_cluster(&connect().await?, &command.operator, &selection).await })?;
    let unused_lines = intended_gaps.map(|gaps| gaps.mark(&mut table)).unwrap_or_default();

    match command.output {
        Format::Text => print(&table, out)?,
        Format::Json | Format::Yaml => out.data(&table)?,
    }
    out.flush_now()?;

    // In an audit of some namespaces, an entry can be meant for the others.
    if selection.names.is_empty() && selection.labels.is_empty() {
        for line in unused_lines {
            let advice = "correct or remove it, unless the verdicts of its namespaces are unknown or have a ?";
            let warning = format!("the entry in line {line} accepts nothing; {advice} (--accept)");
            out.complain(Style::Warning, "warning", &warning);
        }
    }

    let (code, causes) = table.judge(&command.fail_on);
    for cause in causes {
        out.complain(Style::Bad, "error", &format!("{cause} (--fail-on)"));
    }
    repeat_failing_rows(&table, &command.fail_on, out);
    Ok(ExitCode::from(code))
}

/// They go to standard error, so that standard output has each namespace once.
fn repeat_failing_rows(table: &Table, checks: &[Check], out: &Output) {
    let failing = table.failing_rows(checks);
    if failing.is_empty() {
        return;
    }

    let mut lines = table_lines(table, failing.iter().copied().take(REPEATED_ROWS), |text, _| text.to_owned());
    if failing.len() > REPEATED_ROWS {
        lines.push(format!("and {} more", failing.len() - REPEATED_ROWS));
    }
    out.complain(Style::Bad, "error", &format!("these rows do not pass:\n{}", lines.join("\n")));
}

fn read_intended_gaps(path: &Path) -> Result<IntendedGaps> {
    IntendedGaps::parse(&input::text(path)?).with_context(|| input::shown(path))
}

fn print(table: &Table, out: &mut Output) -> Result<()> {
    let lines = table_lines(table, &table.rows, |text, grade| match grade {
        Some(Grade::Gap) => out.paint(Style::Bad, text),
        Some(Grade::Uncertain) => out.paint(Style::Warning, text),
        Some(Grade::Pass | Grade::Accepted) | None => text.to_owned(),
    });
    for line in lines {
        out.line(line)?;
    }

    out.line(format!("\n{}", table.summary().join("\n")))?;
    for note in &table.notes {
        out.line(format!("{}: {}", out.paint(Style::Warning, "Note"), one_line(note)))?;
    }
    Ok(())
}

/// These rows of the table, below its titles.
fn table_lines<'t>(
    table: &Table,
    rows: impl IntoIterator<Item = &'t Row>,
    paint: impl Fn(&str, Option<Grade>) -> String,
) -> Vec<String> {
    // Scripts always get the same columns, and one line for each namespace.
    let terminal_width = terminal_size_of(io::stdout()).map(|(Width(width), _)| usize::from(width));
    let mut columns: Vec<(Check, &str)> = Check::ALL.into_iter().zip(Table::titles().skip(1)).collect();
    if terminal_width.is_some() && table.lacks_operator {
        columns.retain(|(check, _)| !matches!(check, Check::NoClass | Check::NotReady));
    }

    let mut titles = vec![("NAMESPACE".to_owned(), None)];
    titles.extend(columns.iter().map(|(_, title)| (title.to_uppercase(), None)));
    let mut text_rows = vec![TextRow { cells: titles, notes: "NOTES".to_owned() }];
    text_rows.extend(rows.into_iter().map(|row| text_row(row, &columns)));
    layout::lines(&text_rows, terminal_width.unwrap_or(usize::MAX), paint)
}

fn text_row(row: &Row, columns: &[(Check, &str)]) -> TextRow {
    let mut cells = vec![(row.name.clone(), None)];
    for (check, _) in columns {
        let grade = row.grade(*check);
        let mark = if grade == Some(Grade::Accepted) { "*" } else { "" };
        cells.push((one_line(row.text(*check)) + mark, grade));
    }

    // Without its state, nothing else would say why the gaps of this row do not count.
    let mut notes = row.verdicts.notes.clone();
    if row.judged == Some(false) && !columns.iter().any(|(check, _)| *check == Check::NotReady) {
        notes.insert(0, row.state.word().to_owned());
    }
    TextRow { cells, notes: one_line(&notes.join("; ")) }
}
