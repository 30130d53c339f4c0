//! `nsclass explain`: why a namespace has the objects that it has, and what is wrong with them (class.md C81). It works
//! whether the operator runs or not, and shows as much as the permissions of the user allow.

mod explanation;
mod look;
mod objects;

use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Args as ClapArgs;
use nsclass_shared::plan::Failure;
use nsclass_shared::runtime::connect;

use crate::cluster::block_on;
use crate::output::{Output, Style};
use crate::plan::classes::Classes;
use crate::plan::cluster::{Operator, Reader};
pub(crate) use explanation::{Explained, Explanation};
pub(crate) use look::look;
use objects::fields;

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass explain payments                            # its class, and the state of every object
  nsclass explain payments networkpolicy/allow-dns    # where each field of an object comes from

The command only reads, with your own permissions, and says which permission would show more.

Exit code 0: everything is as it should be; 1: something is not; 2: the command failed.")]
pub(crate) struct Explain {
    /// The namespace
    namespace: String,
    /// An object of its class, to show where each field comes from
    #[arg(value_name = "KIND/NAME")]
    object: Option<String>,
    #[command(flatten)]
    operator: Operator,
}

/// Prints the explanation.
pub(crate) fn run(command: &Explain, out: &mut Output) -> Result<ExitCode> {
    block_on(explain(command, out))
}

async fn explain(command: &Explain, out: &mut Output) -> Result<ExitCode> {
    let mut reader = Reader::new(connect("nsclass").await?);
    let (seen, classes) = look(&reader, &command.namespace).await?;
    let environment = reader.environment(&command.operator, classes.values()).await?;
    let classes = Classes::new(&classes, &environment);
    if let Some(object) = &command.object {
        let found = seen.objects.iter().find(|found| found.is_called(object));
        let found =
            found.with_context(|| format!("no object {object} of a class was found in namespace {}", seen.name))?;
        fields(found, seen.namespace.as_ref(), seen.binding.as_deref(), &classes, out)?;
        return Ok(ExitCode::SUCCESS);
    }
    let mut explanation = seen.explain(&classes);
    explanation.notes.append(&mut reader.notes);
    print(&explanation, out)
}

fn print(explanation: &Explanation, out: &mut Output) -> Result<ExitCode> {
    let Explanation { name, class, revision, ready, removal, objects, failures, events, notes } = explanation;
    out.line(out.paint(Style::Strong, &format!("Namespace {name}")))?;
    if let Some(class) = class {
        out.line(format!("Class: {class}"))?;
    }
    if let Some((revision, is_earlier)) = revision {
        let until =
            "an earlier one, until the rollout of the class reaches this namespace (see nsclass rollout status)";
        out.line(format!("Revision: {revision}, {}", if *is_earlier { until } else { "the last one" }))?;
    }
    if let Some(ready) = ready {
        let style = if ready.status == "True" { Style::Good } else { Style::Bad };
        out.line(format!("Ready: {} ({}): {}", out.paint(style, &ready.status), ready.reason, ready.message))?;
    }
    if let Some(at) = removal {
        out.line(format!("The objects are removed at {at}"))?;
    }
    out.line(format!("\n{}", out.paint(Style::Strong, "Objects")))?;
    for Explained { identity, faults, others, .. } in objects {
        let mark = if faults.is_empty() { out.paint(Style::Good, "ok") } else { out.paint(Style::Bad, "!!") };
        out.line(format!("  {mark} {}", identity.readable()))?;
        for state in faults.iter().chain(others) {
            out.line(format!("       {state}"))?;
        }
    }
    for Failure { object, reason, message } in failures {
        let object = object.as_ref().map(|object| format!("{}: ", object.readable())).unwrap_or_default();
        out.line(format!("  {} {object}{message}\n       Remedy: {}", out.paint(Style::Bad, "!!"), reason.remedy()))?;
    }
    if !events.is_empty() {
        out.line(format!("\n{}", out.paint(Style::Strong, "Last events")))?;
    }
    for event in events {
        let (reason, message) =
            (event.reason.as_deref().unwrap_or_default(), event.message.as_deref().unwrap_or_default());
        out.line(format!("  {reason}: {message}"))?;
    }
    for note in notes {
        out.line(format!("\n{}: {note}", out.paint(Style::Warning, "Note")))?;
    }
    Ok(ExitCode::from(u8::from(!explanation.is_fine())))
}
