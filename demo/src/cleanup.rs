//! Cleans up a cluster that the demo did not start.
//!
//! Before the demo, no object had the names that it uses (see `preflight`), so every object with such a name is from the demo. Usually the
//! controller removes its finalizers; if it has ended or does not finish, the demo removes them.

mod by_hand;
mod thing;

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::{
    api::coordination::v1::Lease, apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client, ResourceExt,
    api::{DynamicObject, ListParams},
    core::ApiResource,
};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding},
    names::{controller_lease, writeback_lease},
};
use nsclass_testkit::{OPERATOR_NAMESPACE, eventually_within};

use crate::{
    examples::{CLASSES, Examples, NAMESPACES, PROBES},
    preflight::{Preflight, cluster_role},
    stage::Stage,
};
use nsclass_testkit::Screen;
use thing::Thing;

/// How long all deletions may take. Deleting a namespace takes a while on a busy cluster.
const DEADLINE: Duration = Duration::from_secs(90);

/// Deletes everything that the demo created, and checks that it is gone.
///
/// # Errors
/// If an object remains; the error says which one, and how to delete it.
pub async fn clean_up(stage: &Stage, before: &Preflight, screen: &Screen) -> Result<()> {
    screen.step("Cleaning up", "Everything that the demo created is deleted.");
    let client = &stage.client;
    let asked_for = [namespaces(client)?, classes(client)?];
    for things in &asked_for {
        let arguments: Vec<String> = things.iter().map(Thing::argument).collect();
        screen.command(&format!("kubectl delete {}", arguments.join(" \\\n       ")));
        for thing in things {
            thing.delete().await?;
        }
    }
    let all = [asked_for.concat(), bindings(client)?, cluster_roles(client)?].concat();
    let is_released = tokio::select! {
        gone = until_gone(screen, &all), if stage.has_controller() => gone.is_ok(),
        () = stage.controllers_ended(), if stage.has_controller() => false,
        else => false,
    };
    if !is_released {
        screen.say("The controller does not remove its finalizers; the demo removes them.");
        by_hand::remove_finalizers(&all).await?;
        until_gone(screen, &all).await.with_context(|| remedy(&all))?;
    }
    screen.tick("its namespaces, classes, bindings and cluster roles are deleted");
    if let Some(pair) = stage.pair.get() {
        pair.terminate().await?;
    }
    if let Some(writer) = stage.writer.get() {
        writer.program().terminate().await?;
    }
    let places = place(client, before);
    for thing in &places {
        thing.delete().await?;
    }
    until_gone(screen, &places).await.with_context(|| remedy(&places))?;
    let mut definitions = definitions(client, &Examples::prefixed().names_in(PROBES)?);
    definitions.extend(crds_to_delete(client, before, screen).await?);
    for definition in &definitions {
        definition.delete().await?;
    }
    until_gone(screen, &definitions).await.with_context(|| remedy(&definitions))?;
    let titles: Vec<String> = definitions.iter().map(Thing::argument).collect();
    screen.tick(&format!("the CRDs that it installed are deleted: {}", titles.join(", ")));
    screen.end_step();
    Ok(())
}

async fn until_gone(screen: &Screen, things: &[Thing]) -> Result<()> {
    let look = async || {
        let mut there = Vec::new();
        for thing in things {
            if let Some(found) = thing.find().await? {
                there.push(format!("{} (finalizers {:?})", thing.argument(), found.finalizers()));
            }
        }
        ensure!(there.is_empty(), "still there: {}", there.join(", "));
        Ok(())
    };
    let looking = eventually_within(DEADLINE, "everything that the demo created is deleted", look);
    screen.while_waiting("deleting everything that the demo created", String::new, looking).await
}

fn remedy(things: &[Thing]) -> String {
    let arguments: Vec<String> = things.iter().map(Thing::argument).collect();
    format!("these objects remain; delete them yourself: kubectl delete {}", arguments.join(" "))
}

fn namespaces(client: &Client) -> Result<Vec<Thing>> {
    let resource = ApiResource::erase::<k8s_openapi::api::core::v1::Namespace>(&());
    Ok(things(client, &resource, Examples::prefixed().names_in(NAMESPACES)?))
}

/// The Leases of the controllers and the writer, and their namespace if the demo created it.
fn place(client: &Client, before: &Preflight) -> Vec<Thing> {
    let resource = ApiResource::erase::<Lease>(&());
    let api = Api::namespaced_with(client.clone(), OPERATOR_NAMESPACE, &resource);
    let lease = |name| Thing { api: api.clone(), kind: "lease".to_owned(), name };
    let mut things = vec![lease(controller_lease("default")), lease(writeback_lease("default"))];
    if !before.has_operator_namespace {
        let resource = ApiResource::erase::<k8s_openapi::api::core::v1::Namespace>(&());
        things.push(Thing::new(client, &resource, OPERATOR_NAMESPACE.to_owned()));
    }
    things
}

fn classes(client: &Client) -> Result<Vec<Thing>> {
    let mut classes = Vec::new();
    for file in CLASSES {
        let names = Examples::prefixed().names_in(file)?;
        classes.extend(things(client, &ApiResource::erase::<NamespaceClass>(&()), names));
    }
    Ok(classes)
}

fn bindings(client: &Client) -> Result<Vec<Thing>> {
    let names = Examples::prefixed().names_in(NAMESPACES)?;
    Ok(things(client, &ApiResource::erase::<NamespaceClassBinding>(&()), names))
}

fn cluster_roles(client: &Client) -> Result<Vec<Thing>> {
    let names = Examples::prefixed().names_in(NAMESPACES)?;
    let resource = ApiResource::erase::<k8s_openapi::api::rbac::v1::ClusterRole>(&());
    Ok(things(client, &resource, names.iter().map(|namespace| cluster_role(namespace)).collect()))
}

fn definitions(client: &Client, names: &[String]) -> Vec<Thing> {
    things(client, &ApiResource::erase::<CustomResourceDefinition>(&()), names.to_vec())
}

fn things(client: &Client, resource: &ApiResource, names: Vec<String>) -> Vec<Thing> {
    names.into_iter().map(|name| Thing::new(client, resource, name)).collect()
}

/// The CRDs of the operator that the demo installed. Deleting a CRD deletes all its objects, so it is kept if another user has created
/// objects in the meantime.
async fn crds_to_delete(client: &Client, before: &Preflight, screen: &Screen) -> Result<Vec<Thing>> {
    for crd in &before.missing {
        let version = crd.spec.versions.first().map_or("", |version| &version.name);
        let gvk = kube::api::GroupVersionKind::gvk(&crd.spec.group, version, &crd.spec.names.kind);
        let resource = ApiResource::from_gvk_with_plural(&gvk, &crd.spec.names.plural);
        let objects: Api<DynamicObject> = Api::all_with(client.clone(), &resource);
        match objects.list_metadata(&ListParams::default().limit(1)).await {
            Ok(list) if list.items.is_empty() => {}
            Ok(list) => {
                let names: Vec<String> = list.items.iter().map(ResourceExt::name_any).collect();
                screen.say(&format!(
                    "Another user has created {} {}, so the operator's CRDs are kept.",
                    gvk.kind,
                    names.join(", ")
                ));
                return Ok(Vec::new());
            }
            // Interrupted before the CRD was served or installed.
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(error) => bail!("{}: {error}", crd.name_any()),
        }
    }
    Ok(definitions(client, &before.missing.iter().map(ResourceExt::name_any).collect::<Vec<_>>()))
}
