//! `nsclass.io/suspend: "true"` (class.md C39).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, api::DeleteParams};
use nsclass_shared::{api::get_condition, names::SUSPEND_ANNOTATION};
use nsclass_testkit::{Operator, World, eventually, holds_for, nsclass, says};

use crate::namespaces::removals::{class, having, status};

#[tokio::test]
async fn c39_a_suspended_namespace_is_not_reconciled_until_it_is_resumed() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c39");
    world.class("std", class(&["a"])).await?;
    for name in ["pay", "tax"] {
        world.namespace(name).of_class("std").create().await?;
        world.ready(name, "std").await?;
    }
    // A mistyped name keeps no other namespace from being suspended.
    let error = nsclass(cp, &["suspend", "-n", &format!("mistyped,{}", world.name("pay"))]).await.err();
    ensure!(format!("{error:?}").contains("namespace mistyped"), "{error:?}");
    let message = world.not_ready("pay", "Suspended").await?;
    ensure!(message.contains("namespace") && message.contains(SUSPEND_ANNOTATION), "{message}");
    let mark = cp.audit().mark().await?;
    world.class("std", class(&["b"])).await?;
    world.leave("pay").await?;
    let names = ["pay".to_owned(), "tax".to_owned()];
    eventually("the other one follows", async || {
        ensure!(having(&world, &names, "a").await? == ["pay"] && having(&world, &names, "b").await? == ["tax"]);
        Ok(())
    })
    .await?;
    holds_for(Duration::from_secs(3), "the suspended one does not change", async || {
        ensure!(having(&world, &names, "a").await? == ["pay"]);
        Ok(())
    })
    .await?;
    let writes = cp.audit().since(mark).await?.writes().by_agent("nsclass-controller").in_namespace(&world.name("pay"));
    ensure!(writes.is_empty(), "unexpected requests:\n{writes}");
    world.join("pay", "std").await?;
    let command = format!("nsclass resume --namespace {}", world.name("pay"));
    says(&message, &[&command])?;
    says(&nsclass(cp, &["resume", &world.name("std")]).await?, &["nothing was changed", &command])?;
    nsclass(cp, &["resume", "-n", &world.name("pay")]).await?;
    world.ready("pay", "std").await?;
    ensure!(having(&world, &names, "b").await? == names, "it did not follow the class");
    Ok(())
}

#[tokio::test]
async fn c39_a_suspended_class_suspends_its_namespaces_even_while_it_is_deleted() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c39-class");
    world.class("std", class(&["a"])).await?;
    for name in ["pay", "tax"] {
        world.namespace(name).of_class("std").create().await?;
        world.ready(name, "std").await?;
    }
    nsclass(cp, &["suspend", &world.name("std")]).await?;
    let managers = world.classes().get(&world.name("std")).await?.metadata.managed_fields.unwrap_or_default();
    ensure!(managers.iter().any(|entry| entry.manager.as_deref() == Some("nsclass")), "{managers:?}");
    let message = world.not_ready("pay", "Suspended").await?;
    let command = format!("nsclass resume {}", world.name("std"));
    says(&message, &[&command])?;
    says(&nsclass(cp, &["resume", "-n", &world.name("pay")]).await?, &["nothing was changed", &command])?;
    eventually("the class reports it", async || {
        let status = status(&world).await?;
        let ready = get_condition(&status.conditions, "Ready").context("no condition")?;
        ensure!(ready.status == "False" && ready.reason == "Suspended", "{ready:?}");
        Ok(())
    })
    .await?;
    let maps: Api<ConfigMap> = Api::namespaced(world.client(), &world.name("pay"));
    maps.delete("a", &DeleteParams::default()).await?;
    world.namespace("new").of_class("std").create().await?;
    world.not_ready("new", "Suspended").await?;
    world.delete_class("std").await?;
    // The class can be deleted, and its objects are kept.
    eventually("the class is gone", async || {
        ensure!(world.classes().get_opt(&world.name("std")).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    let names = ["tax".to_owned(), "new".to_owned()];
    holds_for(Duration::from_secs(2), "no object is created or deleted", async || {
        ensure!(having(&world, &names, "a").await? == ["tax"]);
        Ok(())
    })
    .await
}
