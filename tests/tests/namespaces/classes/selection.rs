//! Classes that select their namespaces (class.md C66).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::ResourceExt;
use nsclass_shared::api::get_condition;
use nsclass_testkit::{World, eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, class_says, config_map, ensure_maps, refused, says};

const ENV: &str = "var.nsclass.io/env";

/// A class for the namespaces of this test with a value of [`ENV`].
fn selecting(world: &World, map: &str, value: &str) -> Value {
    json!({
        "namespaceSelector": { "matchLabels": { ENV: world.name(value) } },
        "resources": [config_map(map, &json!({}))], "optOutDelay": "0s",
    })
}

async fn class_of(world: &World, short: &str) -> Result<Option<String>> {
    Ok(world.namespaces().get(&world.name(short)).await?.labels().get("nsclass.io/name").cloned())
}

/// Waits until the namespace `short` has the class `class`.
async fn gets(world: &World, short: &str, class: Option<&str>) -> Result<()> {
    let expected = class.map(|class| world.name(class));
    eventually(format!("{short} has the class {class:?}"), async || {
        let found = class_of(world, short).await?;
        ensure!(found == expected, "{found:?}");
        Ok(())
    })
    .await
}

async fn stays(world: &World, short: &str, class: Option<&str>) -> Result<()> {
    let expected = class.map(|class| if class.is_empty() { String::new() } else { world.name(class) });
    let is_unchanged = async || {
        let found = class_of(world, short).await?;
        ensure!(found == expected, "{found:?}");
        Ok(())
    };
    holds_for(Duration::from_secs(1), "the label stays", is_unchanged).await
}

#[tokio::test]
async fn c66_namespaces_get_their_class_by_their_labels() -> Result<()> {
    let world = Stage::open("c66").await?;
    let prod = world.name("prod");
    for (short, label) in [("early", Some(&prod)), ("other", None)] {
        let namespace = world.namespace(short);
        label.into_iter().fold(namespace, |namespace, value| namespace.label(ENV, value)).create().await?;
    }
    world.class("std", selecting(&world, "a", "prod")).await?;
    world.namespace("late").label(ENV, &prod).create().await?;
    for short in ["early", "late"] {
        gets(&world, short, Some("std")).await?;
        world.ready(short, "std").await?;
        ensure_maps(&world, short, &["a"]).await?;
    }
    stays(&world, "other", None).await?;

    // A second class selects the same namespaces: they keep the first, and both say so.
    world.class("young", selecting(&world, "b", "prod")).await?;
    for (class, chosen) in [("std", 2), ("young", 0)] {
        let status = class_says(&world, class, |status| {
            let selected = get_condition(&status.conditions, "NamespacesSelected").context("no condition")?;
            ensure!(selected.reason == "SelectorsOverlap", "{}: {}", selected.reason, selected.message);
            Ok(())
        });
        let message = &get_condition(&status.await?.conditions, "NamespacesSelected").context("none")?.message.clone();
        says(message, &[&format!("namespaceSelector: {chosen}"), &world.name("early"), &world.name("late")])?;
    }
    stays(&world, "early", Some("std")).await?;

    // A person's label stays, also an empty one.
    world.label("late", "nsclass.io/name", Some("")).await?;
    stays(&world, "late", Some("")).await?;
    eventually("the objects are gone", async || ensure_maps(&world, "late", &[]).await).await?;

    // Without the first class, nothing changes until it exists again. Without its label, a namespace has no class.
    world.label("early", ENV, None).await?;
    gets(&world, "early", None).await?;
    eventually("the objects are gone", async || ensure_maps(&world, "early", &[]).await).await?;
    world.label("early", ENV, Some(&prod)).await?;
    gets(&world, "early", Some("std")).await
}

#[tokio::test]
async fn c66_a_class_that_is_included_later_does_not_reach_a_namespace_that_is_no_longer_selected() -> Result<()> {
    let world = Stage::open("c66-later").await?;
    let mut spec = selecting(&world, "a", "dev");
    spec["optOutDelay"] = json!("1h");
    world.class("std", spec.clone()).await?;
    for env in ["dev", "prod"] {
        world.namespace(env).label(ENV, world.name(env)).create().await?;
    }
    world.ready("dev", "std").await?;

    spec["namespaceSelector"]["matchLabels"][ENV] = json!(world.name("prod"));
    spec["includes"] = json!([world.name("base")]);
    world.class("std", spec).await?;
    refused(&world, "std").await?;
    world.class("base", json!({ "resources": [config_map("b", &json!({}))] })).await?;

    gets(&world, "dev", None).await?;
    eventually("prod has both", async || ensure_maps(&world, "prod", &["a", "b"]).await).await?;
    ensure_maps(&world, "dev", &["a"]).await
}

#[tokio::test]
async fn c66_a_selector_with_a_label_that_tenants_can_set_is_refused() -> Result<()> {
    let world = Stage::open("c66-tenant").await?;
    let mut class = selecting(&world, "a", "prod");
    class["namespaceSelector"] = json!({ "matchLabels": { "env": "prod" } });
    world.class("std", class).await?;
    says(&refused(&world, "std").await?, &["spec.namespaceSelector", "tenants can set the label env"])?;
    world.namespace("pay").label("env", "prod").create().await?;
    stays(&world, "pay", None).await
}
