//! The file of `--accept`, which names the gaps that are intended (class.md C146).

use std::collections::BTreeMap;

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::ValueEnum;
use nsclass_shared::{scope::Selector, validity::is_dns_label};
use serde::Deserialize;
use serde_json::Value;
use serde_saphyr::{Spanned, UserMessageFormatter, granit_parser::Parser};
use wildmatch::WildMatch;

use super::table::{Check, Row, Table};
use crate::posture::cell::{Coverage, Grade};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenEntry {
    namespaces: Option<Vec<String>>,
    selector: Option<String>,
    accept: BTreeMap<String, Value>,
    reason: Option<String>,
}

pub(crate) struct IntendedGaps(Vec<Entry>);

struct Entry {
    line: u64,
    namespaces: Namespaces,
    worst: BTreeMap<Check, WorstVerdict>,
    reason: String,
}

enum Namespaces {
    Named(Vec<WildMatch>),
    Selected(Selector),
}

/// The worst verdict that passes.
struct WorstVerdict {
    coverage: Coverage,
    accepts_doubt: bool,
}

impl IntendedGaps {
    pub(crate) fn parse(text: &str) -> Result<Self> {
        refuse_tags(text)?;
        // Many entries can share one anchor.
        let options = serde_saphyr::options! { budget: serde_saphyr::budget! { enforce_alias_anchor_ratio: false } };
        let written: Option<Vec<Spanned<WrittenEntry>>> =
            serde_saphyr::from_str_with_options(text, options).map_err(|error| {
                // The first line has the error and its position. The other lines are an excerpt of the file.
                let message = error.render_with_formatter(&UserMessageFormatter);
                anyhow!("{}", message.lines().next().unwrap_or_default().trim_start_matches("error: "))
            })?;

        let mut entries = Vec::new();
        for entry in written.unwrap_or_default() {
            let line = entry.referenced.line();
            entries.push(Entry::new(entry.value, line).with_context(|| format!("the entry in line {line}"))?);
        }
        Ok(Self(entries))
    }

    /// Marks the accepted gaps. Returns the lines of the entries that accept nothing.
    pub(crate) fn mark(&self, table: &mut Table) -> Vec<u64> {
        let mut unused_lines: Vec<u64> = self.0.iter().map(|entry| entry.line).collect();
        for row in &mut table.rows {
            let selecting: Vec<&Entry> = self.0.iter().filter(|entry| entry.selects(row)).collect();
            for check in Check::ALL {
                for entry in accepting(&selecting, row, check) {
                    row.accepted.entry(check).or_insert_with(|| entry.reason.clone());
                    unused_lines.retain(|line| *line != entry.line);
                }
            }
        }

        table.count_accepted();
        unused_lines
    }
}

/// YAML reads an unquoted `!` as a tag, and drops it. So `! prod` would accept the namespaces that it is meant to exclude.
fn refuse_tags(text: &str) -> Result<()> {
    let mut events = Parser::new_from_str(text).map_while(Result::ok);
    match events.find_map(|(_, span)| span.tag_start()) {
        Some(tag) => bail!("line {}: put quotes around a value that begins with !", tag.line()),
        None => Ok(()),
    }
}

/// The entries that together accept a verdict. One can accept the gap, and another the doubt.
fn accepting<'e>(entries: &[&'e Entry], row: &Row, check: Check) -> Vec<&'e Entry> {
    let those_that = |accepts: &dyn Fn(&WorstVerdict) -> bool| -> Vec<&'e Entry> {
        entries.iter().copied().filter(|entry| entry.worst.get(&check).is_some_and(accepts)).collect()
    };

    let of_gap = those_that(&|worst| worst.covers(row, check));
    let is_certain = row.cell(check).is_none_or(|cell| cell.result != Grade::Uncertain);
    if is_certain || of_gap.is_empty() {
        return of_gap;
    }

    let of_doubt = those_that(&|worst| worst.accepts_doubt);
    if of_doubt.is_empty() { Vec::new() } else { [of_gap, of_doubt].concat() }
}

impl Entry {
    fn new(written: WrittenEntry, line: u64) -> Result<Self> {
        let reason = written.reason.unwrap_or_default().trim().to_owned();
        ensure!(!reason.is_empty(), "it needs a reason");

        let namespaces = match (written.namespaces, written.selector) {
            (Some(names), None) => {
                ensure!(!names.is_empty(), "namespaces must not be empty");
                Namespaces::Named(names.iter().map(|name| name_pattern(name)).collect::<Result<_>>()?)
            }
            (None, Some(selector)) => {
                ensure!(!selector.trim().is_empty(), "selector must not be empty");
                Namespaces::Selected(selector.parse().context("selector")?)
            }
            _ => bail!("it needs either namespaces or a selector, and not both"),
        };

        let mut worst = BTreeMap::new();
        for (key, value) in written.accept {
            let Ok(check) = Check::from_str(&key, false) else {
                bail!("unknown key accept.{key}; use no-class, ingress, egress, quota or pod-security");
            };
            worst.insert(check, WorstVerdict::parse(check, &value).with_context(|| format!("accept.{key}"))?);
        }
        Ok(Self { line, namespaces, worst, reason })
    }

    fn selects(&self, row: &Row) -> bool {
        match &self.namespaces {
            Namespaces::Named(patterns) => patterns.iter().any(|pattern| pattern.matches(&row.name)),
            Namespaces::Selected(selector) => selector.matches(&row.labels),
        }
    }
}

/// Refuses what can match no namespace. Otherwise `!prod` would look like an exclusion, and exclude nothing.
fn name_pattern(text: &str) -> Result<WildMatch> {
    let matching_name = text.replace(['*', '?'], "a");
    ensure!(
        is_dns_label(&matching_name),
        "{text:?} can match no namespace; write a name, with * for any characters. Only a selector can exclude a namespace"
    );
    Ok(WildMatch::new(text))
}

impl WorstVerdict {
    fn parse(check: Check, value: &Value) -> Result<Self> {
        use Coverage::{Absent, Full, Partial, Slight};
        let verdicts: &[(&str, Coverage)] = match check {
            Check::NoClass => &[("false", Full), ("true", Absent)],
            Check::NotReady => bail!("this cannot be accepted; repair the namespace, or take it out of its class"),
            Check::Ingress | Check::Egress => &[
                ("limited", Full),
                ("exposed", Partial),
                ("open", Absent),
                ("limited?", Full),
                ("exposed?", Partial),
                ("open?", Absent),
            ],
            Check::Quota => &[("only pods", Partial), ("only others", Slight), ("none", Absent)],
            Check::PodSecurity => &[("baseline", Full), ("unset", Partial), ("privileged", Absent)],
        };

        let word = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let Some((_, coverage)) = verdicts.iter().find(|(known, _)| *known == word) else {
            let words: Vec<_> = verdicts.iter().map(|(known, _)| *known).collect();
            bail!("{word:?} cannot be accepted; use one of: {}", words.join(", "));
        };
        Ok(Self { coverage: *coverage, accepts_doubt: word.ends_with('?') })
    }

    /// Whether the row needs this verdict to be accepted, and has no worse one.
    fn covers(&self, row: &Row, check: Check) -> bool {
        if matches!(row.grade(check), None | Some(Grade::Pass)) {
            return false;
        }
        let Some(cell) = row.cell(check) else {
            return check == Check::NoClass && self.coverage == Coverage::Absent;
        };

        cell.coverage.is_some_and(|coverage| coverage <= self.coverage)
    }
}
