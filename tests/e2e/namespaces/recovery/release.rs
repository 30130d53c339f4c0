//! `nsclass release` (class.md C46, scope.md S35).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingWebhookConfiguration, coordination::v1::Lease, core::v1::Secret,
};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, PostParams},
};
use nsclass_shared::names::{FINALIZER, INSTANCE_LABEL, MANAGED_BY_LABEL, RELEASED_ANNOTATION, controller_lease};
use nsclass_testkit::{
    ControlPlane, GENEROUS, Operator, OperatorOptions, Program, World, eventually, holds_for, nsclass,
};
use serde_json::json;

use crate::{
    helpers::leadership::LEASE_TIMES,
    namespaces::recovery::{class, objects},
};

async fn lease(world: &World, instance: &str) -> Result<Lease> {
    let leases: Api<Lease> = Api::namespaced(world.client(), "nsclass-system");
    Ok(leases.get(&controller_lease(instance)).await?)
}

async fn held(world: &World) -> Result<(usize, usize)> {
    let is_held = |finalizers: &[String]| finalizers.iter().any(|finalizer| finalizer == FINALIZER);
    let (mut classes, mut namespaces) = (0, 0);
    for short in ["pay", "tax"] {
        namespaces += usize::from(is_held(world.namespaces().get(&world.name(short)).await?.finalizers()));
    }
    classes += usize::from(is_held(world.classes().get(&world.name("std")).await?.finalizers()));
    Ok((classes, namespaces))
}

#[tokio::test]
async fn c46_release_stops_the_controller_and_removes_its_finalizers() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c46");
    world.class("std", class(&["a"])).await?;
    for short in ["pay", "tax"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    let before = objects(&world, "pay").await?;
    ensure!(held(&world).await? == (1, 2), "nothing to release: {:?}", held(&world).await?);

    cp.apply_yaml("{ apiVersion: v1, kind: Secret, metadata: { name: own-tls, namespace: nsclass-system } }").await?;
    let said = nsclass(&cp, &["release", "--dry-run", "--delete-certificates-of", "own"]).await?;
    ensure!(Api::<Secret>::namespaced(cp.admin(), "nsclass-system").get_opt("own-tls").await?.is_some());
    ensure!(said.contains("2 namespaces") && said.contains("nothing was changed"), "{said}");
    ensure!(
        held(&world).await? == (1, 2) && lease(&world, "default").await?.annotations().is_empty(),
        "it was no dry run"
    );

    let said = nsclass(&cp, &["release"]).await?;
    ensure!(
        said.contains("no controller leads") && said.contains("2 namespaces") && said.contains("1 class"),
        "{said}"
    );
    ensure!(said.contains("left 2 objects outside their namespaces"), "{said}");
    ensure!(held(&world).await? == (0, 0), "{:?}", held(&world).await?);
    for short in ["pay", "tax"] {
        let binding = world.binding(short).await?.context("no binding")?;
        ensure!(binding.spec.instance.is_empty(), "{:?}", binding.spec);
    }
    ensure!(objects(&world, "pay").await? == before, "an object was deleted");
    operator.program().wait(GENEROUS).await?;
    ensure!(operator.log()?.contains("the instance is released"), "the log does not say why it ended");

    // A restarted controller stays a standby and writes nothing. A second release changes nothing.
    let again = Operator::start(&cp, OperatorOptions::default()).await?;
    let mark = cp.audit().mark().await?;
    nsclass(&cp, &["release"]).await?;
    holds_for(Duration::from_secs(3), "it stays a standby", async || {
        again.program().ensure_running()?;
        ensure!(held(&world).await? == (0, 0), "a finalizer was added again");
        Ok(())
    })
    .await?;
    let writes = cp.audit().since(mark).await?.writes().by_agent("nsclass-controller");
    ensure!(writes.is_empty(), "unexpected requests:\n{writes}");
    let (status, ready) = again.get("/readyz").await?;
    ensure!(status == 503 && ready.contains("the instance is released; nsclass release --undo"), "{status}: {ready}");

    // The namespace and the class can be deleted although no controller leads.
    world.delete_namespace("tax").await?;
    world.gone("tax").await?;
    world.delete_class("std").await?;
    eventually("the class is gone", async || {
        ensure!(world.classes().get_opt(&world.name("std")).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;

    // Uninstalling deletes the Lease while the controller still runs. A controller that has seen the mark must not create a Lease without
    // it.
    let leases: Api<Lease> = Api::namespaced(world.client(), "nsclass-system");
    leases.delete(&controller_lease("default"), &DeleteParams::default()).await?;
    holds_for(Duration::from_secs(5), "the Lease is not created again", async || {
        ensure!(leases.get_opt(&controller_lease("default")).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;

    // After `--undo`, it leads again.
    let said = nsclass(&cp, &["release", "--undo"]).await?;
    ensure!(said.contains("its Lease did not exist and was created without the mark"), "{said}");
    eventually("it leads", async || {
        let lease = lease(&world, "default").await?;
        ensure!(!lease.annotations().contains_key(RELEASED_ANNOTATION), "still marked");
        ensure!(
            lease.spec.and_then(|spec| spec.holder_identity).is_some_and(|holder| !holder.is_empty()),
            "no controller leads"
        );
        Ok(())
    })
    .await
}

#[tokio::test]
async fn s35_another_instance_takes_over_the_bindings_of_a_released_one() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let config = format!("instance: blue\n{LEASE_TIMES}");
    let blue = Operator::start(&cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    let world = World::new(&cp, "s35-dead");
    world.class("std", class(&["a"])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let before = objects(&world, "pay").await?;
    blue.program().kill()?;

    let metadata = json!({ "name": "blue", "labels": { MANAGED_BY_LABEL: "nsclass", INSTANCE_LABEL: "blue" } });
    let hooks: Api<ValidatingWebhookConfiguration> = Api::all(cp.admin());
    hooks.create(&PostParams::default(), &serde_json::from_value(json!({ "metadata": metadata }))?).await?;
    nsclass(&cp, &["release", "--instance", "blue", "--dry-run"]).await?;
    ensure!(hooks.get_opt("blue").await?.is_some(), "the dry run has deleted the webhook configuration");

    nsclass(&cp, &["release", "--instance", "other"]).await?;
    let namespace = world.namespaces().get(&world.name("pay")).await?;
    ensure!(namespace.finalizers() == [FINALIZER], "the release of another instance has freed the namespace");
    let class = world.classes().get(&world.name("std")).await?;
    ensure!(class.finalizers() == [FINALIZER], "the release of another instance has freed the class");
    ensure!(hooks.get_opt("blue").await?.is_some(), "the release of another instance has deleted the configuration");

    let _green = Operator::start(&cp, OperatorOptions::default()).await?;
    holds_for(Duration::from_secs(2), "the binding of another instance is not changed", async || {
        let binding = world.binding("pay").await?.context("no binding")?;
        ensure!(binding.spec.instance == "blue", "{:?}", binding.spec);
        Ok(())
    })
    .await?;

    // Another client adds its finalizer after the command has read the namespace.
    let rival = |_| json!({ "metadata": { "finalizers": [FINALIZER, "example.com/hold"] } });
    let kubeconfig = crate::helpers::front::racing(cp.admin(), http::Method::PATCH, rival).await?;
    let release = Program::named("nsclass").args(["release", "--instance", "blue"]);
    let said = release.env("KUBECONFIG", kubeconfig.path()).exits_with(0).await?;
    let namespace = world.namespaces().get(&world.name("pay")).await?;
    ensure!(namespace.finalizers().contains(&"example.com/hold".to_owned()), "the other finalizer was removed");
    ensure!(said.contains("has expired") && said.contains("freed 1 binding"), "{said}");
    eventually("the other instance takes over the binding", async || {
        let binding = world.ready("pay", "std").await?;
        ensure!(binding.spec.instance == "default", "{:?}", binding.spec);
        Ok(())
    })
    .await?;
    ensure!(objects(&world, "pay").await? == before, "an object was recreated");
    Ok(())
}
