//! `nsclass suspend` and `nsclass resume`: stop and continue the operator's writes (class.md C39).

use std::process::ExitCode;

use anyhow::Result;
use clap::Args as ClapArgs;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{ApiResource, DynamicObject, Patch};
use kube::{Api, Client};
use nsclass_shared::api::v1alpha1::NamespaceClass;
use nsclass_shared::names::SUSPEND_ANNOTATION;
use nsclass_shared::text::url_segment;
use serde_json::json;

use crate::cluster::block_on;
use crate::connection::connect;
use crate::managers::by_hand;
use crate::output::{Output, Style};
use crate::{errors, escape, words};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass suspend team-standard                         # all namespaces of a class
  nsclass suspend --namespace payments,checkout
  nsclass resume team-standard

While a class or a namespace is suspended, the operator changes, repairs and deletes nothing there.
The commands set and remove the annotation nsclass.io/suspend. Flux and Argo CD leave it alone,
unless a manifest has that annotation itself. For a namespace, you need the verb manage on its
NamespaceClassBinding.")]
pub(crate) struct Target {
    /// The name of the class
    #[arg(required_unless_present = "namespace", conflicts_with = "namespace", value_parser = words::class)]
    class: Option<String>,
    /// The names of namespaces, instead of a class
    #[arg(short, long, value_name = "NAME", value_delimiter = ',', value_parser = words::namespace)]
    namespace: Vec<String>,
}

/// Sets or removes the annotation. One namespace that fails does not keep it from the others.
pub(crate) fn run(target: &Target, suspends: bool, out: &mut Output) -> Result<ExitCode> {
    let (resource, kind) = match target.class {
        Some(_) => (ApiResource::erase::<NamespaceClass>(&()), "NamespaceClass"),
        None => (ApiResource::erase::<Namespace>(&()), "namespace"),
    };
    let names: Vec<&String> = target.class.iter().chain(&target.namespace).collect();
    let results = block_on(async { Ok(annotate(connect().await?, &resource, &names, suspends).await) })?;
    let mut done = Vec::new();
    for (name, result) in names.iter().zip(results) {
        let what = format!("{kind} {}", escape::one_line(name));
        match result {
            Ok(()) => {
                out.line(format!(
                    "{what} is {}",
                    if suspends { "suspended" } else { "no longer marked as suspended" }
                ))?;
                done.push(name);
            }
            Err(error) => {
                out.complain(Style::Bad, "error", &errors::describe(&anyhow::Error::from(error).context(what)));
            }
        }
    }
    out.data(&json!({ "kind": resource.kind, "names": done, "suspended": suspends }))?;
    Ok(if done.len() == names.len() { ExitCode::SUCCESS } else { ExitCode::from(2) })
}

async fn annotate(client: Client, resource: &ApiResource, names: &[&String], suspends: bool) -> Vec<kube::Result<()>> {
    let patch =
        Patch::Merge(json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: suspends.then_some("true") } } }));
    let (api, mut results) = (Api::<DynamicObject>::all_with(client, resource), Vec::new());
    for name in names {
        results.push(api.patch_metadata(&url_segment(name), &by_hand(), &patch).await.map(drop));
    }
    results
}
