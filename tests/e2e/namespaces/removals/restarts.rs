//! Removals across restarts, and after the operator's CRD is deleted, on an exclusive control plane.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{Api, api::DeleteParams};
use nsclass_shared::api::crds;
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, World, eventually, holds_for};

use crate::namespaces::removals::{class, fill, having, settles_at, waiting};

#[tokio::test]
async fn c47_c37_neither_a_restart_nor_a_deleted_crd_lets_a_waiting_removal_go() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c47-restart");
    world.class("std", class(&["keep", "one", "two"])).await?;
    let names = fill(&world, 9).await?;
    world.class("std", class(&["keep"])).await?;
    settles_at(&world, &names, "one", 6).await?;
    operator.kill_for_good(&cp).await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    waiting(&world, 6).await?;
    settles_at(&world, &names, "one", 6).await?;

    // Namespaces that lose their label wait too, also after a restart, and the class still reports them.
    for name in &names {
        world.leave(name).await?;
    }
    settles_at(&world, &names, "keep", 9).await?;
    operator.kill_for_good(&cp).await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    waiting(&world, 9).await?;
    settles_at(&world, &names, "keep", 9).await?;

    // The CRD is deleted, and all classes with it. No user has decided to delete these classes.
    let definitions: Api<CustomResourceDefinition> = Api::all(world.client());
    definitions.delete("namespaceclasses.nsclass.io", &DeleteParams::default()).await?;
    eventually("the CRD is deleted", async || {
        ensure!(definitions.get_opt("namespaceclasses.nsclass.io").await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    holds_for(Duration::from_secs(2), "nothing is deleted", async || {
        let (keep, one) = (having(&world, &names, "keep").await?, having(&world, &names, "one").await?);
        ensure!(keep.len() == 9 && one.len() == 6, "{keep:?} {one:?}");
        Ok(())
    })
    .await?;
    let missing = async |count: f64| {
        let found = operator.metric("nsclass_definitions_missing").await?;
        ensure!((found - count).abs() < 0.5, "{found} are missing");
        Ok(())
    };
    eventually("the controller reports it", async || missing(1.0).await).await?;
    cp.install_crds(&crds()).await?;
    eventually("the controller sees it again", async || missing(0.0).await).await?;
    operator.program().ensure_running()
}
