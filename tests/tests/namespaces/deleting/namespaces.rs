//! Namespaces that are deleted, and created again.

use anyhow::{Context, Result, ensure};
use k8s_openapi::{
    api::rbac::v1::ClusterRole, apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::api::crds;
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, PATIENT_LEADER, World, eventually};
use serde_json::json;

use crate::helpers::deleting::{cluster_role, config_map, config_maps, ensure_held, role_of};

#[tokio::test]
async fn c42_the_cluster_scoped_objects_of_a_deleted_namespace_are_deleted() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c42");
    world.class("std", json!({ "resources": [cluster_role(), config_map("about", "1")] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    ensure!(role_of(&world, "pay").await?.is_some(), "no ClusterRole");
    ensure_held(&world, "pay", true).await?;

    world.delete_namespace("pay").await?;
    world.gone("pay").await?;
    world.unbound("pay").await?;
    ensure!(role_of(&world, "pay").await?.is_none(), "the ClusterRole still exists");
    Ok(())
}

#[tokio::test]
async fn c42_a_namespace_has_the_finalizer_only_while_it_has_cluster_scoped_objects() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c42-owed");
    world.class("plain", json!({ "optOutDelay": "1s", "resources": [config_map("about", "1")] })).await?;
    world.class("wide", json!({ "resources": [cluster_role()] })).await?;
    world.namespace("pay").of_class("plain").create().await?;
    world.ready("pay", "plain").await?;
    ensure_held(&world, "pay", false).await?;
    world.join("pay", "wide").await?;
    world.ready("pay", "wide").await?;
    ensure_held(&world, "pay", true).await?;
    world.join("pay", "plain").await?;
    world.ready("pay", "plain").await?;
    ensure_held(&world, "pay", false).await?;
    ensure!(role_of(&world, "pay").await?.is_none(), "the ClusterRole still exists");
    Ok(())
}

#[tokio::test]
async fn c42_objects_are_deleted_even_if_the_finalizer_was_removed_by_hand() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c42-forced");
    world.class("std", json!({ "resources": [cluster_role()] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let none = json!({ "metadata": { "finalizers": null } });
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &Patch::Merge(none)).await?;
    world.delete_namespace("pay").await?;
    world.unbound("pay").await?;
    ensure!(role_of(&world, "pay").await?.is_none(), "the ClusterRole still exists");
    Ok(())
}

#[tokio::test]
async fn c43_nothing_is_created_or_repaired_in_a_terminating_namespace() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c43");
    world.class("std", json!({ "resources": [config_map("about", "1")] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    // Another finalizer keeps the namespace terminating.
    let hold = json!({ "metadata": { "finalizers": ["example.com/hold"] } });
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &Patch::Merge(hold)).await?;
    world.delete_namespace("pay").await?;
    world.not_ready("pay", "NamespaceTerminating").await?;
    let mark = cp.audit().mark().await?;
    world.class("std", json!({ "resources": [config_map("about", "2"), config_map("more", "1")] })).await?;
    world.namespace("witness").of_class("std").create().await?;
    world.ready("witness", "std").await?;
    let requests = cp.audit().since(mark).await?.writes().by_agent("nsclass").in_namespace(&world.name("pay"));
    ensure!(requests.is_empty(), "{requests}");
    let free = json!({ "metadata": { "finalizers": null } });
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &Patch::Merge(free)).await?;
    world.unbound("pay").await
}

#[tokio::test]
async fn c44_a_recreated_namespace_gets_new_cluster_scoped_objects() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    // It is paused while a namespace is deleted, which can take longer than the default renew deadline.
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let operator = Operator::start(&cp, options).await?;
    let world = World::new(&cp, "c44");
    world.class("std", json!({ "resources": [cluster_role(), config_map("about", "1")] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let old = role_of(&world, "pay").await?.context("no ClusterRole")?;

    // While the controller is stopped, the namespace is deleted and created again.
    operator.program().pause()?;
    let none = json!({ "metadata": { "finalizers": null } });
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &Patch::Merge(none)).await?;
    world.delete_namespace("pay").await?;
    world.gone("pay").await?;
    let new = world.namespace("pay").of_class("std").create().await?;
    operator.program().resume()?;
    eventually("the binding is for the new namespace", async || {
        let binding = world.ready("pay", "std").await?;
        let seen = binding.status.context("no status")?.observed_namespace_uid;
        ensure!(Some(&seen) == new.uid().as_ref(), "{seen}");
        Ok(())
    })
    .await?;
    let role = role_of(&world, "pay").await?.context("no ClusterRole")?;
    ensure!(role.uid() != old.uid(), "the old ClusterRole was kept");
    ensure!(
        role.annotations()["nsclass.io/owner-namespace-uid"] == new.uid().unwrap_or_default(),
        "{:?}",
        role.metadata
    );
    ensure!(
        config_maps(&world, "pay").get_opt("about").await?.is_some(),
        "the new namespace does not have its objects"
    );
    Ok(())
}

#[tokio::test]
async fn c03_deleting_the_operators_crds_deletes_no_object_of_a_class() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c03-crd");
    let spec = json!({ "resources": [cluster_role(), config_map("about", "1")] });
    world.class("std", spec.clone()).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let before =
        (role_of(&world, "pay").await?.and_then(|r| r.uid()), config_maps(&world, "pay").get("about").await?.uid());

    let definitions: Api<CustomResourceDefinition> = Api::all(world.client());
    for name in ["namespaceclasses.nsclass.io", "namespaceclassbindings.nsclass.io"] {
        definitions.delete(name, &DeleteParams::default()).await?;
        eventually(format!("the CRD {name} is deleted"), async || {
            let there = definitions.get_opt(name).await?;
            ensure!(there.is_none(), "{:?}", there.and_then(|d| d.status).map(|s| s.conditions));
            Ok(())
        })
        .await?;
    }
    let after =
        (role_of(&world, "pay").await?.and_then(|r| r.uid()), config_maps(&world, "pay").get("about").await?.uid());
    ensure!(before == after, "{before:?} became {after:?}");

    cp.install_crds(&crds()).await?;
    world.class("std", spec).await?;
    world.ready("pay", "std").await?;
    let back =
        (role_of(&world, "pay").await?.and_then(|r| r.uid()), config_maps(&world, "pay").get("about").await?.uid());
    ensure!(before == back, "{before:?} became {back:?}");
    Ok(())
}

#[tokio::test]
async fn c44_objects_restored_from_a_backup_are_adopted() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c44-restore");
    let namespace = world.namespace("pay").create().await?;
    let name = world.name("pay");
    // Like restored from a backup: the marks name this namespace, and a UID that no longer exists.
    let restored = |object: &str, of: String| {
        json!({ "metadata": {
            "name": object,
            "labels": { "nsclass.io/managed": "true", "nsclass.io/class": "former", "nsclass.io/namespace": name },
            "annotations": {
                "nsclass.io/object": of, "nsclass.io/owner-namespace-uid": "00000000-dead-4000-8000-000000000000",
            },
        } })
    };
    let maps = config_maps(&world, "pay");
    let map = serde_json::from_value(restored("about", format!("/ConfigMap/{name}/about")))?;
    let before = maps.create(&PostParams::default(), &map).await?;
    let role_name = format!("reader-of-{name}");
    let role = restored(&role_name, format!("rbac.authorization.k8s.io/ClusterRole//{role_name}"));
    let roles: Api<ClusterRole> = Api::all(world.client());
    let role = roles.create(&PostParams::default(), &serde_json::from_value(role)?).await?;
    world.class("std", json!({ "resources": [config_map("about", "1"), cluster_role()] })).await?;
    world.join("pay", "std").await?;
    world.ready("pay", "std").await?;
    ensure!(role_of(&world, "pay").await?.and_then(|now| now.uid()) == role.uid(), "the ClusterRole was recreated");
    let after = maps.get("about").await?;
    ensure!(after.uid() == before.uid(), "recreated instead of adopted");
    ensure!(
        after.annotations().get("nsclass.io/owner-namespace-uid") == namespace.uid().as_ref(),
        "{:?}",
        after.metadata
    );
    ensure!(after.labels()["nsclass.io/class"] == world.name("std"), "{:?}", after.labels());
    Ok(())
}
