//! An edit or the deletion of a class that would delete most objects of its namespaces (class.md C47).

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_shared::names::ALLOW_REMOVALS_ANNOTATION;
use nsclass_testkit::{Operator, World, eventually};

use crate::namespaces::removals::{allow_removals, class, fill, having, no_namespace_waits, settles_at, waiting};

#[tokio::test]
async fn c47_removing_one_of_several_items_is_not_limited() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-one");
    world.class("std", class(&["keep", "also", "drop"])).await?;
    let names = fill(&world, 8).await?;
    world.class("std", class(&["keep", "also"])).await?;
    eventually("it is deleted everywhere", async || {
        ensure!(having(&world, &names, "drop").await?.is_empty());
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c47_a_rename_is_limited_only_if_the_new_object_is_refused() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-rename");
    world.class("std", class(&["a"])).await?;
    let names = fill(&world, 8).await?;
    world.class("std", class(&["b"])).await?;
    settles_at(&world, &names, "a", 0).await?;

    let mut refused = class(&["c"]);
    refused["resources"][0]["data"]["bad key"] = "x".into();
    world.class("std", refused).await?;
    waiting(&world, 5).await?;
    settles_at(&world, &names, "b", 5).await?;

    world.class("std", class(&["b"])).await?;
    no_namespace_waits(&world).await?;
    settles_at(&world, &names, "b", 8).await.map(drop)
}

#[tokio::test]
async fn c47_an_edit_that_removes_most_items_is_limited() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-edit");
    world.class("std", class(&["keep", "one", "two"])).await?;
    let names = fill(&world, 8).await?;

    // Three of eight namespaces lose the removed items. Other changes are applied everywhere.
    world.class("std", class(&["keep"])).await?;
    let left = settles_at(&world, &names, "one", 5).await?;
    let message = waiting(&world, 5).await?;
    ensure!(message.contains("undo the change") && message.contains("nsclass allow-removals"), "{message}");
    for name in &names {
        world.ready(name, "std").await?;
    }

    // After the edit is undone, no namespace waits, and deleted objects are created again.
    world.class("std", class(&["keep", "one", "two"])).await?;
    no_namespace_waits(&world).await?;
    settles_at(&world, &names, "one", 8).await?;
    ensure!(left.len() == 5, "{left:?}");

    // After the same edit and `nsclass allow-removals`, all are deleted.
    world.class("std", class(&["keep"])).await?;
    waiting(&world, 8).await?;
    allow_removals(cp, &world, "std").await?;
    eventually("all of them are deleted", async || {
        ensure!(having(&world, &names, "one").await?.is_empty() && having(&world, &names, "two").await?.is_empty());
        Ok(())
    })
    .await?;
    no_namespace_waits(&world).await
}

#[tokio::test]
async fn c47_removals_after_the_deletion_of_a_class_are_limited() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-deletion");
    world.class("std", class(&["a"])).await?;
    let names = fill(&world, 6).await?;
    world.delete_class("std").await?;
    let left = settles_at(&world, &names, "a", 3).await?;
    let message = world.not_ready(&left[0], "OptingOut").await?;
    ensure!(
        message.contains("was deleted") && message.contains("restore the label nsclass.io/name or the class"),
        "{message}"
    );
    eventually("the class is deleted", async || {
        ensure!(world.classes().get_opt(&world.name("std")).await?.is_none(), "the class still exists");
        Ok(())
    })
    .await?;
    world.class("std", class(&["a"])).await?;
    settles_at(&world, &names, "a", 6).await?;
    for name in &names {
        world.ready(name, "std").await?;
    }
    Ok(())
}

#[tokio::test]
async fn c47_allow_removals_lifts_the_limit_for_a_deleted_class() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-hurry");
    world.class("std", class(&["a"])).await?;
    world.class("other", class(&["a"])).await?;
    world.namespace("other").of_class("other").create().await?;
    world.ready("other", "other").await?;
    let names = fill(&world, 5).await?;
    world.delete_class("std").await?;
    settles_at(&world, &names, "a", 2).await?;
    allow_removals(cp, &world, "std").await?;
    settles_at(&world, &names, "a", 0).await?;
    let other = world.namespaces().get(&world.name("other")).await?;
    ensure!(!other.annotations().contains_key(ALLOW_REMOVALS_ANNOTATION), "{other:?}");
    ensure!(allow_removals(cp, &world, "typo").await.is_err(), "an unknown class is accepted");
    Ok(())
}
