//! `nsclass allow-removals`: temporarily lifts the limit on removals (class.md C47).

use std::process::ExitCode;

use anyhow::{Context, Result, ensure};
use clap::Args as ClapArgs;
use jiff::{SignedDuration, Timestamp, Unit};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client, api::Patch};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding, OptOutDelay},
    names::ALLOW_REMOVALS_ANNOTATION,
};
use serde_json::{Value, json};

use crate::{
    classes::including,
    cluster::block_on,
    connection::connect,
    managers::by_hand,
    output::Output,
    pages::{self, ignore_not_found},
    words,
};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  # All namespaces of a class
  nsclass allow-removals team-standard --for 1h

  # One namespace, even without its class
  nsclass allow-removals --namespace payments --for 10m

  # Limit removals again
  nsclass allow-removals team-standard --for 0s

If many namespaces are about to lose the objects of a class, the operator removes them from three namespaces at \
once, and then from one namespace after the other. This command lifts that limit for a while. It sets the \
annotation nsclass.io/allow-removals-until, which you can also commit together with the change. On a class, this \
requires the permission to delete the kinds of its items, and on a namespace, the verb manage on its \
NamespaceClassBinding.

If the class was deleted, the annotation is set on each namespace that still has objects of it.")]
pub(crate) struct AllowRemovals {
    /// The name of the class
    #[arg(required_unless_present = "namespace", conflicts_with = "namespace", value_parser = words::class)]
    class: Option<String>,
    /// The name of a namespace, instead of a class
    #[arg(short, long, value_name = "NAME", value_parser = words::namespace)]
    namespace: Option<String>,
    /// How long removals are not limited, such as 90s, 10m or 1h30m
    #[arg(long = "for", value_name = "DURATION")]
    span: OptOutDelay,
}

/// Sets the annotation.
pub(crate) fn run(command: &AllowRemovals, out: &mut Output) -> Result<ExitCode> {
    let until = Timestamp::now().round(Unit::Second)?.checked_add(SignedDuration::try_from(command.span.0)?)?;
    let what = block_on(async {
        let client = connect().await?;
        if let Some(class) = &command.class {
            including::warn(&client, class, out).await;
        }
        annotate(client, command, until).await
    })?;
    out.data(&json!({ "class": command.class, "namespace": command.namespace, "until": until }))?;
    out.line(format!("{what}: removals are not limited until {until}"))?;
    Ok(ExitCode::SUCCESS)
}

async fn annotate(client: Client, command: &AllowRemovals, until: Timestamp) -> Result<String> {
    let patch =
        Patch::Merge(json!({ "metadata": { "annotations": { ALLOW_REMOVALS_ANNOTATION: until.to_string() } } }));
    let params = by_hand();
    if let Some(name) = &command.namespace {
        let what = format!("namespace {name}");
        Api::<Namespace>::all(client).patch_metadata(name, &params, &patch).await.with_context(|| what.clone())?;
        return Ok(what);
    }
    let name = command.class.as_deref().unwrap_or_default();
    let what = format!("NamespaceClass {name}");
    let patched = Api::<NamespaceClass>::all(client.clone()).patch_metadata(name, &params, &patch).await;
    let class = ignore_not_found(patched).with_context(|| what.clone())?;
    if class.as_ref().is_some_and(|class| class.metadata.deletion_timestamp.is_none()) {
        return Ok(what);
    }
    // The annotation of a deleted class is gone before its objects are.
    let count = annotate_namespaces(client, name, &patch).await.with_context(|| what.clone())?;
    ensure!(class.is_some() || count > 0, "{what}: not found, and no namespace has objects of it");
    Ok(format!("{} of the deleted {what}", nsclass_shared::text::counted(count, "namespace")))
}

/// Patches the namespaces that have objects of a class. Returns their number.
async fn annotate_namespaces(client: Client, class: &str, patch: &Patch<Value>) -> Result<usize> {
    let bindings = Api::<NamespaceClassBinding>::all(client.clone());
    let namespaces = Api::<Namespace>::all(client);
    let bindings =
        pages::all(async |page| bindings.list(&page).await).await.context("the bindings cannot be listed")?;
    let mut count = 0;
    for binding in bindings.iter().filter(|binding| binding.has_objects_of(class)) {
        let name = &binding.spec.namespace_name;
        let patched = ignore_not_found(namespaces.patch_metadata(name, &by_hand(), patch).await);
        count += usize::from(patched.with_context(|| format!("namespace {name}"))?.is_some());
    }
    Ok(count)
}
