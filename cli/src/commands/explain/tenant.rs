//! An explanation as text for a tenant, who may read a namespace but not its binding.

use anyhow::Result;

use super::print::{claims, events, heading, summary, table};
use crate::{
    escape::one_line,
    explanation::{Explained, Explanation, Protection},
    output::{Output, Style},
};

pub(super) fn print(explanation: &Explanation, out: &mut Output) -> Result<()> {
    summary(explanation, None, out)?;
    if !explanation.access.entries.is_empty() {
        table(&explanation.access, out)?;
    }
    if !explanation.quotas.entries.is_empty() {
        table(&explanation.quotas, out)?;
    }
    objects(explanation, out)?;
    claims(explanation, out)?;
    events(explanation, out)?;

    let name = &explanation.name;
    let class =
        explanation.class_name.as_ref().map(|class| format!(" who manages NamespaceClass {class}")).unwrap_or_default();
    out.line(format!("\nFor a change, ask a cluster admin{class}, who sees more with: nsclass explain {name}"))?;
    out.line(format!(
        "{}: you cannot see the kinds that you may not list, nor whether the operator works and the objects are up to date, \
         which needs the permission to get namespaceclassbinding {name}",
        out.paint(Style::Warning, "Note")
    ))
}

fn objects(explanation: &Explanation, out: &mut Output) -> Result<()> {
    if !explanation.objects.is_empty() {
        heading("Objects", out)?;
    }
    for Explained { identity, protection, faults, .. } in &explanation.objects {
        let remark = match protection {
            Protection::Locked => ": locked",
            Protection::Repaired => ": changes are undone",
            Protection::None => "",
        };
        out.line(format!("  {}{remark}", identity.readable()))?;
        for fault in faults {
            out.line(format!("    {} {}", out.paint(Style::Bad, "!!"), one_line(fault)))?;
        }
    }
    Ok(())
}
