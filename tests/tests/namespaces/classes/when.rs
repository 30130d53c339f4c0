//! Items for some namespaces (class.md C60).

use anyhow::{Result, ensure};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, items, objects, refused, says};

/// A quota for namespaces that match this selector.
fn quota(selector: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ResourceQuota",
        "metadata": { "name": "gpu", "annotations": { "nsclass.io/when": selector } },
        "spec": { "hard": { "requests.nvidia.com/gpu": "2" } },
    })
}

#[tokio::test]
async fn c60_an_object_comes_and_goes_with_the_labels_that_its_item_selects() -> Result<()> {
    let world = Stage::open("c60").await?;
    world.class("std", items(&[quota("var.nsclass.io/gpu in (small, large)"), config_map("a", &json!({}))])).await?;
    world.namespace("pay").of_class("std").label("var.nsclass.io/gpu", "small").create().await?;
    world.namespace("tax").of_class("std").label("gpu", "small").create().await?;
    let has_quota = async |short: &str| {
        let quotas = objects(&world, short, "v1", "ResourceQuota", "resourcequotas");
        Ok::<_, anyhow::Error>(quotas.get_opt("gpu").await?.is_some())
    };
    for (short, expected) in [("pay", true), ("tax", false)] {
        world.ready(short, "std").await?;
        ensure_maps(&world, short, &["a"]).await?;
        ensure!(has_quota(short).await? == expected, "{short}");
    }
    world.label("pay", "var.nsclass.io/gpu", None).await?;
    world.label("tax", "var.nsclass.io/gpu", Some("large")).await?;
    for (short, expected) in [("pay", false), ("tax", true)] {
        eventually(format!("the quota of {short} follows its label"), async || {
            ensure!(has_quota(short).await? == expected, "it does not");
            Ok(())
        })
        .await?;
        let binding = world.ready(short, "std").await?;
        let objects = binding.status.map_or(0, |status| status.inventory.len());
        ensure!(objects == 1 + usize::from(expected), "{short}: {objects} objects");
    }
    Ok(())
}

#[tokio::test]
async fn c60_a_selector_with_a_label_that_tenants_can_set_is_refused() -> Result<()> {
    let world = Stage::open("c60-tenant").await?;
    world.class("std", items(&[quota("tier!=free")])).await?;
    let parts = ["spec.resources[0].metadata.annotations[nsclass.io/when] (v1/ResourceQuota gpu)", "guarded keys"];
    says(&refused(&world, "std").await?, &parts)
}
