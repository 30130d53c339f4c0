//! The reasons that are no failure, in the alerts and the Grafana dashboard. The rest of these files is written by hand.

use std::fs;

use anyhow::{Context, Result};
use nsclass_shared::reason::Reason;
use nsclass_testkit::helm::chart_file;

use crate::tree::GeneratedFile;

pub(crate) fn files() -> Result<Vec<GeneratedFile>> {
    Ok(vec![with_reasons("alerts.yaml", "\"")?, with_reasons("dashboard.json", "\\\"")?])
}

fn with_reasons(name: &str, quote: &str) -> Result<GeneratedFile> {
    let text =
        fs::read_to_string(chart_file(&format!("files/{name}"))).with_context(|| format!("cannot read {name}"))?;
    let matcher = format!("reason!~{quote}");
    let missing = || format!("{name} has no matcher {matcher}…{quote}");
    let (before, rest) = text.split_once(&matcher).with_context(missing)?;
    let (_, after) = rest.split_once(quote).with_context(missing)?;
    let reasons: Vec<_> =
        Reason::ALL.iter().filter(|reason| !reason.is_failure()).map(|reason| reason.as_str()).collect();
    // A new binding has no reason yet.
    let text = format!("{before}{matcher}{}|unknown{quote}{after}", reasons.join("|"));
    Ok(GeneratedFile { name: format!("files/{name}"), text })
}
