//! What the API server and its controllers add to objects does not come back into the folder.

use std::fs;

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_testkit::{ControlPlane, World, eventually};
use serde_json::Value;

use super::folders::put;

/// Applies documents, waits until the controllers have seen them, and puts the live objects back.
async fn ensure_untouched(prefix: &str, documents: &str) -> Result<()> {
    let cp = ControlPlane::shared("writeback").await?;
    let world = World::new(cp, prefix);
    world.namespace("a").create().await?;
    let text = documents.replace("NAMESPACE", &world.name("a"));
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("all.yaml");
    fs::write(&file, &text)?;
    cp.apply_yaml(&text).await?;
    let live = eventually("the controllers have seen every Deployment", async || {
        // Applying the same again changes nothing and returns the objects.
        let live = cp.apply_yaml(&text).await?;
        let is_seen = |object: &kube::api::DynamicObject| {
            let is_deployment = object.types.as_ref().is_some_and(|types| types.kind == "Deployment");
            !is_deployment || object.annotations().contains_key("deployment.kubernetes.io/revision")
        };
        ensure!(live.iter().all(is_seen));
        Ok(live)
    })
    .await?;
    let live = live.iter().map(serde_json::to_value).collect::<Result<Vec<Value>, _>>()?;
    put(folder.path(), &live).await?;
    let after = fs::read_to_string(&file)?;
    ensure!(after == text, "{}", similar::TextDiff::from_lines(&text, &after).unified_diff());
    Ok(())
}

#[tokio::test]
async fn f37_untouched_workloads_change_no_byte() -> Result<()> {
    ensure_untouched("f37w", include_str!("untouched/workloads.yaml")).await
}

#[tokio::test]
async fn f37_untouched_objects_of_other_kinds_change_no_byte() -> Result<()> {
    ensure_untouched("f37o", include_str!("untouched/others.yaml")).await
}
