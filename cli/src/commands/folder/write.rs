use std::{collections::HashSet, process::ExitCode};

use anyhow::Result;
use nsclass_manifests::{
    changeset,
    plan::{Change, FileChange, Override, Plan, Policy, Refusal, plan},
};
use similar::TextDiff;

use super::{
    args::{Target, Write},
    check, exit,
    load::Loaded,
};
use crate::{
    escape::one_line,
    output::{Output, Style},
};

/// Plans the changes, shows them, and writes them unless this is a dry run. If one change is refused, nothing is
/// written, because a partial change would be a surprise on the command line.
pub(super) fn run(
    target: &Target,
    loaded: &Loaded,
    policy: Policy,
    changes: &[Change],
    write: &Write,
    out: &mut Output,
) -> Result<ExitCode> {
    if !loaded.folder.verdict().is_valid() {
        check::findings(loaded.folder.verdict().refusals(), out)?;
    }

    let planned = plan(&loaded.folder, &loaded.kinds, &loaded.options, policy, changes, &HashSet::new());
    let plan = match planned {
        Ok(plan) => plan,
        Err(refusal) => return refused(&[refusal], out),
    };
    if !plan.refused.is_empty() {
        let refusals: Vec<Refusal> = plan.refused.into_iter().map(|(_, refusal)| refusal).collect();
        return refused(&refusals, out);
    }

    for (_, kept) in &plan.kept {
        out.line(format!("{}: {kept}", out.paint(Style::Warning, "kept")))?;
    }
    check::findings(&plan.notes, out)?;
    if !plan.overrides.is_empty() {
        let fields: Vec<String> = plan.overrides.iter().map(|field| one_line(&field.to_string())).collect();
        out.complain(Style::Warning, "note", &format!("{}:\n  {}", Override::CONSEQUENCE, fields.join("\n  ")));
    }

    if plan.is_empty() {
        out.line("nothing to write: the folder matches the live objects")?;
        return Ok(exit(true));
    }
    if write.dry_run {
        diff(&plan, out)?;
    } else {
        changeset::write(&target.directory, &plan)?;
        out.line(plan.to_string().trim_end())?;
    }
    Ok(exit(true))
}

fn refused(refusals: &[Refusal], out: &mut Output) -> Result<ExitCode> {
    for refusal in refusals {
        let category = out.paint(Style::Quiet, &format!("({})", refusal.category()));
        out.line(format!("{}: {refusal} {category}", out.paint(Style::Bad, "refused")))?;
    }
    Ok(exit(false))
}

/// Prints the changes like `diff -u`, so that `patch` and `git apply` accept them.
fn diff(plan: &Plan, out: &mut Output) -> Result<()> {
    for (path, FileChange { before, after }) in &plan.files {
        let text = |bytes: &Option<std::sync::Arc<[u8]>>| {
            bytes.as_deref().map(|bytes| String::from_utf8_lossy(bytes).into_owned())
        };
        let name = |prefix: &str, text: &Option<String>| match text {
            Some(_) => format!("{prefix}/{path}"),
            None => "/dev/null".to_owned(),
        };

        let before = text(before);
        let after = text(after);
        let old_name = name("a", &before);
        let new_name = name("b", &after);
        let before = before.unwrap_or_default();
        let after = after.unwrap_or_default();
        let unified_diff = TextDiff::from_lines(&before, &after)
            .unified_diff()
            .context_radius(3)
            .header(&old_name, &new_name)
            .to_string();

        for line in unified_diff.lines() {
            let painted = match line.as_bytes().first() {
                Some(b'+') => out.paint(Style::Good, line),
                Some(b'-') => out.paint(Style::Bad, line),
                Some(b'@') => out.paint(Style::Quiet, line),
                _ => line.to_owned(),
            };
            out.line(painted)?;
        }
    }
    Ok(())
}
