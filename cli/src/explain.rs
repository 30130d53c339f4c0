//! `nsclass explain`: why a namespace has the objects that it has, and what is wrong with them (class.md C81). It works
//! whether the operator runs or not, and shows as much as the permissions of the user allow.

mod causes;
pub(crate) mod claims;
mod explanation;
mod look;
mod objects;

use std::process::ExitCode;

use anyhow::{Context, Result, anyhow, bail};
use clap::Args as ClapArgs;
use k8s_openapi::api::core::v1::Event;
use nsclass_shared::class::inputs::InputValue;
use nsclass_shared::plan::failure_message;

use crate::cluster::block_on;
use crate::connection::connect;
use crate::escape::one_line;
use crate::output::{Output, Style};
use crate::preview::classes::Classes;
use crate::preview::items;
use crate::preview::reader::{Operator, Reader};
use crate::words;
pub(crate) use explanation::{Explained, Explanation};
pub(crate) use look::look;
use objects::fields;

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass explain payments                            # its class, its inputs, and the state of every object
  nsclass explain payments networkpolicy/allow-dns    # where each field of an object comes from
  nsclass explain -n payments netpol/allow-dns        # the same

The command only reads, with your own permissions, and says which permission would show more.

Exit code 0: everything is as it should be; 1: something is not, or you may not see enough to tell;
2: the command failed.")]
pub(crate) struct Explain {
    /// The namespace; by default that of -n, or of the context
    #[arg(value_name = "NAMESPACE")]
    first: Option<String>,
    /// An object of its class, to show where each field comes from
    #[arg(value_name = "KIND/NAME")]
    object: Option<String>,
    /// The namespace, as with kubectl
    #[arg(short, long, value_name = "NAME", value_parser = words::namespace)]
    namespace: Option<String>,
    #[command(flatten)]
    operator: Operator,
}

impl Explain {
    /// The namespace and the object.
    fn subject(&self, default: &str) -> Result<(String, Option<&str>)> {
        let chosen = self.namespace.as_deref().unwrap_or(default).to_owned();
        let Some(first) = self.first.as_deref() else { return Ok((chosen, None)) };
        match words::namespace(first) {
            Ok(name) if self.namespace.is_some() && name != chosen => {
                bail!("pass either the namespace {name} or -n {chosen}")
            }
            Ok(name) => Ok((name, self.object.as_deref())),
            Err(_) if words::class(first).is_ok() => {
                bail!("this command explains namespaces; for a class, run nsclass rollout status {first}")
            }
            Err(_) if first.contains('/') && self.object.is_none() => Ok((chosen, Some(first))),
            Err(why) => Err(anyhow!("{first}: {why}")),
        }
    }
}

/// Prints the explanation.
pub(crate) fn run(command: &Explain, out: &mut Output) -> Result<ExitCode> {
    block_on(explain(command, out))
}

async fn explain(command: &Explain, out: &mut Output) -> Result<ExitCode> {
    let mut reader = Reader::new(connect().await?);
    let (namespace, object) = command.subject(reader.client.default_namespace())?;
    let (seen, stored) = look(&reader, &namespace).await?;
    let environment = reader.environment(&command.operator, stored.values()).await?;
    let classes = Classes::new(&stored, &environment);
    if let Some(object) = object {
        let found = objects::called(&reader, &seen.objects, object).await;
        let found = found.with_context(|| {
            let hint = objects::like(&seen.objects, object).map(|it| format!("; did you mean {it}?"));
            format!("no object {object} of a class was found in namespace {}{}", seen.name, hint.unwrap_or_default())
        })?;
        fields(found, seen.namespace.as_ref(), seen.binding.as_deref(), &classes, out)?;
        return Ok(ExitCode::SUCCESS);
    }
    let is_complete = seen.missing.is_empty();
    let mut explanation = seen.explain(&classes);
    if let Some(class) = explanation.class_name.as_ref().filter(|_| explanation.has_wrong_item()) {
        let parts = stored.iter().filter(|(name, _)| classes.has_part(class, &[(*name).clone()].into()));
        let parts = parts.map(|(name, class)| (name.clone(), class.clone())).collect();
        items::check(&reader.client, &*environment.kinds, &parts, &parts, &mut explanation.notes).await;
    }
    explanation.notes.append(&mut reader.notes);
    print(&explanation, out)?;
    out.data(&explanation.data(is_complete))?;
    Ok(ExitCode::from(u8::from(!(is_complete && explanation.is_fine()))))
}

fn print(explanation: &Explanation, out: &mut Output) -> Result<()> {
    let Explanation { name, class, revision, ready, removal, objects, failures, events, notes, .. } = explanation;
    out.line(out.paint(Style::Strong, &format!("Namespace {name}")))?;
    if let Some(class) = class {
        out.line(format!("Class: {class}"))?;
    }
    if let Some((revision, is_earlier)) = revision {
        let until =
            "an earlier one, until the rollout of the class reaches this namespace (see nsclass rollout status)";
        out.line(format!("Revision: {revision}, {}", if *is_earlier { until } else { "the last one" }))?;
    }
    // If the failures are all that the binding says, they have their own lines below, each with its remedy.
    let message =
        ready.as_ref().map(|ready| &*ready.message).filter(|it| failure_message(failures).as_deref() != Some(it));
    if let Some(ready) = ready {
        let style = if ready.status == "True" { Style::Good } else { Style::Bad };
        let message = message.map(|message| format!(": {}", one_line(message))).unwrap_or_default();
        out.line(format!("Ready: {} ({}){message}", out.paint(style, &ready.status), ready.reason))?;
    }
    if let Some(halt) = &explanation.halt {
        out.line(format!("{} {}", out.paint(Style::Bad, "!!"), one_line(halt)))?;
    }
    if let Some(at) = removal {
        out.line(format!("The objects are removed at {at:.0}, except those with onDelete: Orphan"))?;
    }
    if !explanation.inputs.is_empty() {
        out.line(format!("\n{}", out.paint(Style::Strong, "Inputs")))?;
    }
    for InputValue { name, class, description, value, source, bad, .. } in &explanation.inputs {
        let mark = if bad.is_none() { out.paint(Style::Good, "ok") } else { out.paint(Style::Bad, "!!") };
        let value = value.as_ref().map(|value| format!(": {value:?}")).unwrap_or_default();
        let from = (explanation.class_name.as_ref() != Some(class)).then(|| format!(", for NamespaceClass {class}"));
        out.line(format!("  {mark} {name}{value} ({source}){}", from.unwrap_or_default()))?;
        if !description.is_empty() {
            out.line(format!("       {}", one_line(description.trim())))?;
        }
    }
    out.line(format!("\n{}", out.paint(Style::Strong, "Objects")))?;
    for Explained { identity, faults, others, kept_because, .. } in objects {
        let mark = if faults.is_empty() { out.paint(Style::Good, "ok") } else { out.paint(Style::Bad, "!!") };
        out.line(format!("  {mark} {}{}", identity.readable(), identity.place(name)))?;
        let kept = kept_because.map(|reason| format!("it is kept, because {reason}"));
        for state in faults.iter().chain(&kept).chain(others) {
            out.line(format!("       {}", one_line(state)))?;
        }
    }
    for failure in failures {
        let is_said = |text: &str| message.is_some_and(|message| message.contains(text));
        let (mark, phrase, remedy) = (out.paint(Style::Bad, "!!"), failure.phrase(), failure.reason.remedy());
        if !is_said(&phrase) {
            out.line(format!("  {mark} {}\n       Remedy: {remedy}", one_line(&phrase)))?;
        } else if !is_said(remedy) {
            out.line(format!("  {mark} {}, as above\n       Remedy: {remedy}", failure.reason))?;
        }
    }
    if !explanation.exceptions.is_empty() {
        out.line(format!("\n{}", out.paint(Style::Strong, "Exceptions")))?;
    }
    for exception in &explanation.exceptions {
        out.line(format!("  {}: {}", one_line(&exception.object), exception.state.meaning()))?;
    }
    if !explanation.claims.lines.is_empty() {
        out.line(format!("\n{}", out.paint(Style::Strong, "Claims")))?;
    }
    let claimed = explanation.claims.namespaces.iter().map(|it| format!("{}: {}", it.name, it.state));
    for line in explanation.claims.lines.iter().cloned().chain(claimed) {
        out.line(format!("  {}", one_line(&line)))?;
    }
    let reasons: Vec<&str> =
        failures.iter().map(|it| it.reason.as_str()).chain(ready.iter().map(|it| &*it.reason)).collect();
    let is_repeated = |event: &&Event| event.reason.as_deref().is_some_and(|reason| reasons.contains(&reason));
    let events: Vec<&Event> = events.iter().filter(|event| !is_repeated(event)).collect();
    if !events.is_empty() {
        out.line(format!("\n{}", out.paint(Style::Strong, "Last events")))?;
    }
    for event in events {
        let (reason, message) =
            (event.reason.as_deref().unwrap_or_default(), event.message.as_deref().unwrap_or_default());
        out.line(format!("  {reason}: {}", one_line(message)))?;
    }
    for note in notes {
        out.line(format!("\n{}: {}", out.paint(Style::Warning, "Note"), one_line(note)))?;
    }
    Ok(())
}
