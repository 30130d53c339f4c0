//! `nsclass explain`: why a namespace has the objects that it has, and what is wrong with them (class.md C81). It works
//! whether the operator runs or not, and shows as much as the permissions of the user allow.

mod fields;
mod print;
mod tenant;

use std::{collections::BTreeMap, process::ExitCode};

use anyhow::{Context, Result, anyhow, bail};
use clap::Args as ClapArgs;
use kube::{Client, api::DynamicObject};
use nsclass_shared::{class::render::skipped::Skipped, kinds::Kinds};

use crate::{
    cluster::block_on,
    connection::connect,
    explanation::{objects::InspectedObject, read},
    leader,
    output::Output,
    preview::{
        classes::Classes,
        items,
        reader::{Operator, Reader},
    },
    words,
};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  # Its inputs, access and quotas, and the state of every object
  nsclass explain payments

  # Where each field of an object comes from
  nsclass explain payments networkpolicy/allow-dns

  # The same
  nsclass explain -n payments netpol/allow-dns

The command only reads, with your own permissions, and says which permission would show more. It also lists the \
role bindings of the namespace, and marks those that the class does not manage. It shows the verdicts of nsclass \
audit, which do not change its exit code.

To tell the state, it needs get on the namespace, on its binding, and on its classes. A tenant who may not read the \
binding sees the objects of the class, which of them are locked, the quota in use, and the last failure.

An object is marked ok if it follows its class now, !! if it fails, -- if it is kept or differs from its class, \
and ?? if that is unknown.

Exit code 0: everything is as it should be, or a tenant sees no failure; 1: something is not, or you may not see \
enough to tell; 2: the command failed.")]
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
    let (seen, stored, environment) = read(&mut reader, &command.operator, &namespace).await?;
    let classes = Classes::new(&stored, &environment);

    if let Some(object) = object {
        let found = fields::find_object(&reader, &seen.objects, object).await;
        let found =
            found.with_context(|| not_found_message(object, &seen.name, &seen.objects, &seen.skipped(&classes)))?;
        fields::print(found, seen.namespace.as_ref(), seen.binding.as_deref(), &classes, out)?;
        return Ok(ExitCode::SUCCESS);
    }

    let is_complete = seen.is_complete;
    let installation = &command.operator.installation;
    let is_of_other_instance = seen
        .binding
        .as_ref()
        .is_some_and(|binding| !binding.spec.instance.is_empty() && binding.spec.instance != installation.instance);

    let mut explanation = seen.explain(&classes, &mut reader);
    if !is_of_other_instance
        && let Some(absence) = leader::LeaderProbe::new(&reader.client, installation).absence().await
    {
        explanation.notes.insert(0, absence);
    }
    if let Some(class) = explanation.class_name.as_ref()
        && explanation.has_wrong_item()
    {
        let parts = stored.iter().filter(|(name, _)| classes.has_part(class, &[(*name).clone()].into()));
        let parts = parts.map(|(name, class)| (name.clone(), class.clone())).collect();
        explanation.notes.extend(wrong_fields(&reader.client, &*environment.kinds, &parts).await);
    }

    if explanation.is_for_tenant {
        tenant::print(&explanation, out)?;
    } else {
        print::print(&explanation, out)?;
    }
    out.data(&explanation.data(is_complete))?;
    let is_fine = (is_complete && explanation.is_fine()) || explanation.is_fine_for_tenant();
    Ok(if is_fine { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Says why the class gives the namespace no such object, or else suggests a similar name.
fn not_found_message(object: &str, namespace: &str, objects: &[InspectedObject], skipped: &[Skipped]) -> String {
    let (kind, name) = object.split_once('/').unwrap_or_default();
    for item in skipped {
        if item.name == name && words::means(kind, [&item.kind.group, &item.kind.kind, ""]) {
            return format!("namespace {namespace} has no {} {name}: {}", item.kind.kind, item.why);
        }
    }

    let hint = fields::similar_name(objects, object).map(|similar| format!("; did you mean {similar}?"));
    format!("no object {object} of a class was found in namespace {namespace}{}", hint.unwrap_or_default())
}

/// The fields of these classes that do not fit the schemas of their kinds.
async fn wrong_fields(client: &Client, kinds: &dyn Kinds, classes: &BTreeMap<String, DynamicObject>) -> Vec<String> {
    let schemas = match items::read_schemas(client, kinds, classes).await {
        Ok(schemas) => schemas,
        Err(note) => return vec![note],
    };

    let mut notes = Vec::new();
    for (name, class) in classes {
        for item in items::items_of(name, class) {
            let mistakes = schemas.check(&item, kinds.scope(item.gvk()));
            notes.extend(mistakes.iter().map(|mistake| format!("NamespaceClass {name}: {mistake}")));
        }
    }
    notes
}
