//! `nsclass suspend` and `nsclass resume`: stop and continue the operator's writes (class.md C39).

use std::process::ExitCode;

use anyhow::Result;
use clap::Args as ClapArgs;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams, Patch},
};
use nsclass_reconcile::catalog::{Catalog, class_of};
use nsclass_shared::{
    api::{GitTarget, NamespaceClass},
    names::{CLASS_LABEL, SUSPEND_ANNOTATION},
    suspension::is_suspended,
    text::counted,
};
use serde_json::json;

use crate::{
    classes::including::RelatedClasses,
    cluster::{block_on, matching_namespaces},
    connection::connect,
    errors, escape,
    managers::by_hand,
    output::{Output, Style},
    words,
};

const WRITE_BACK_NOTE: &str = "if you use write-back, only the GitTargets in a suspended namespace stop. Those in other \
    namespaces go on, and can commit its objects. To stop one, annotate it with nsclass.io/suspend=true";

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  # All namespaces of a class
  nsclass suspend team-standard

  nsclass suspend --namespace payments,checkout
  nsclass resume team-standard

While a class or a namespace is suspended, the operator changes, repairs and deletes nothing there. The GitTargets \
of a suspended namespace make no commits. GitTargets in other namespaces go on.

The commands set and remove the annotation nsclass.io/suspend. Flux and Argo CD leave it alone, unless a manifest \
has that annotation itself. For a namespace, you need the verb manage on its NamespaceClassBinding.")]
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

    let results = block_on(async {
        let client = connect().await?;
        let mut results = Vec::new();
        for name in &names {
            let result = annotate(&client, &resource, name, suspends).await;
            let notes = if suspends || result.is_err() {
                Vec::new()
            } else {
                remaining_suspensions(&client, target, name).await
            };
            results.push(result.map(|is_changed| (is_changed, notes)));
        }
        Ok(results)
    })?;

    let mut succeeded_names = Vec::new();
    for (name, result) in names.iter().zip(results) {
        let title = format!("{kind} {}", escape::one_line(name));
        match result {
            Ok((is_changed, notes)) => {
                let state = match (suspends, is_changed) {
                    (true, true) => "is suspended",
                    (true, false) => "is suspended already; nothing was changed",
                    (false, true) => "is no longer marked as suspended",
                    (false, false) => "was not marked as suspended; nothing was changed",
                };
                out.line(format!("{title} {state}"))?;
                for note in notes {
                    out.line(format!("{}: {note}", out.paint(Style::Warning, "Note")))?;
                }
                succeeded_names.push(name);
            }
            Err(error) => {
                out.complain(Style::Bad, "error", &errors::describe(&anyhow::Error::from(error).context(title)));
            }
        }
    }

    if suspends && target.class.is_none() && !succeeded_names.is_empty() {
        out.line(format!("{}: {WRITE_BACK_NOTE}", out.paint(Style::Warning, "Note")))?;
    }
    out.data(&json!({ "kind": resource.kind, "names": succeeded_names, "suspended": suspends }))?;
    Ok(if succeeded_names.len() == names.len() { ExitCode::SUCCESS } else { ExitCode::from(2) })
}

/// Returns whether that has changed anything, as far as the user may read the object.
async fn annotate(client: &Client, resource: &ApiResource, name: &str, suspends: bool) -> kube::Result<bool> {
    let patch =
        Patch::Merge(json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: suspends.then_some("true") } } }));
    let api = Api::<DynamicObject>::all_with(client.clone(), resource);
    let before = api.get_metadata(name).await.ok();
    api.patch_metadata(name, &by_hand(), &patch).await?;
    Ok(before.is_none_or(|before| is_suspended(before.annotations()) != suspends))
}

/// The other suspensions that stop this class or namespace. It is only advice, so errors are ignored.
async fn remaining_suspensions(client: &Client, target: &Target, name: &str) -> Vec<String> {
    let mut notes = Vec::new();
    let mut class = target.class.clone();
    if class.is_some() {
        let namespaces = matching_namespaces(client, &format!("{CLASS_LABEL}={name}")).await.unwrap_or_default();
        let suspended: Vec<_> = namespaces
            .iter()
            .filter(|namespace| is_suspended(namespace.annotations()))
            .map(ResourceExt::name_any)
            .collect();
        if !suspended.is_empty() {
            let count = counted(suspended.len(), "namespace");
            notes.push(format!(
                "still suspended: {count} of it; run nsclass resume --namespace {}",
                suspended.join(",")
            ));
        }
    } else if let Ok(namespace) = Api::<Namespace>::all(client.clone()).get_metadata(name).await {
        class = class_of(&namespace).map(str::to_owned);
        notes.extend(suspended_targets(client, name).await);
    }

    if let Some(class) = class
        && let Ok(related) = RelatedClasses::with_includes(client, &class).await
        && let Some(part) = related.suspended_part(&class)
    {
        notes.push(format!("nothing is written while NamespaceClass {part} is suspended; run nsclass resume {part}"));
    }
    notes
}

/// Names each `GitTarget` of the namespace that has the annotation itself.
async fn suspended_targets(client: &Client, namespace: &str) -> Vec<String> {
    let api = Api::<GitTarget>::namespaced(client.clone(), namespace);
    let targets = api.list_metadata(&ListParams::default()).await.map(|list| list.items).unwrap_or_default();
    let suspended = targets.iter().filter(|target| is_suspended(target.annotations())).map(ResourceExt::name_any);
    let advice = |name| {
        let command = format!("kubectl annotate gittarget {name} -n {namespace} {SUSPEND_ANNOTATION}-");
        format!("GitTarget {name} is still suspended; run {command}")
    };
    suspended.map(advice).collect()
}
