//! Ordinary edits of live objects arrive in an overlay.

use anyhow::{Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_testkit::assets::{self, KUSTOMIZE};
use serde_json::json;

use crate::helpers::writeback::Stage;

const BASE: &str = "\
{apiVersion: v1, kind: ConfigMap, metadata: {name: one}, data: {level: '${PASSWORD}'}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: two}, data: {level: info}}
";
const OVERLAY: &str = "\
resources: [../base]
configMapGenerator: [{name: app, envs: [app.env], options: {disableNameSuffixHash: true}}]
";

#[tokio::test]
async fn f42_f75_f78_edits_arrive_in_an_overlay_and_substituted_values_do_not() -> Result<()> {
    let kustomize = tokio::task::spawn_blocking(|| assets::find(&KUSTOMIZE)).await??;
    let stage = Stage::open("f78").await?;
    let (namespace, maps) = (stage.name("pay"), stage.maps("pay"));
    let person = stage.origin.person("admin")?;
    person.remove("apps/settings.yaml")?;
    person.write("base/kustomization.yaml", "resources: [maps.yaml]\n")?;
    person.write("base/maps.yaml", BASE)?;
    person.write("apps/kustomization.yaml", &format!("namespace: {namespace}\n{OVERLAY}"))?;
    person.write("apps/app.env", "# Logging\nlevel=info\n")?;
    person.push("Use a base")?;
    stage.put("pay", "one", "hunter2").await?;
    stage.put("pay", "app", "info").await?;
    stage.put("pay", "new", "warn").await?;

    let _writer = stage.writer_with_programs(&[kustomize]).await?;
    stage.provider("pay", json!({})).await?;
    let spec = json!({ "overlays": "Allowed", "newPatches": "Allowed", "newFiles": "Contextual" });
    stage.target("pay", "apps", spec).await?;
    stage.rule("pay", "maps", &["configmaps"], json!({ "name": "apps" })).await?;
    stage.file_says(&format!("apps/{namespace}/core/configmaps/new.yaml"), "level: warn").await?;
    stage.file_says("apps/kustomization.yaml", "configmaps/new.yaml").await?;

    let set = async |key: &str, value: &str| {
        maps.patch("one", &PatchParams::default(), &Patch::Merge(json!({ "data": { key: value } }))).await
    };
    set("color", "red").await?;
    stage.put("pay", "app", "debug").await?;
    stage.prune("two").await?;
    let patch = stage.file_says("apps/configmap-one.patch.yaml", "color").await?;
    ensure!(patch.ends_with("data:\n  color: red\n"), "{patch}");
    stage.file_says("apps/app.env", "# Logging\nlevel=debug\n").await?;
    stage.file_says("apps/configmap-two.delete.patch.yaml", "$patch: delete").await?;

    // Changes are written in order, so the copy was decided when the second change has arrived.
    set("copy", "hunter2").await?;
    stage.put("pay", "two", "debug").await?;
    stage.file_says("apps/configmap-two.patch.yaml", "level: debug").await?;
    let files = stage.origin.files()?;
    ensure!(files["base/maps.yaml"] == BASE && !files["apps/kustomization.yaml"].contains("delete"), "{files:?}");
    let history = stage.origin.git(["log", "--patch", "main"])?;
    ensure!(!history.contains("hunter2"), "{history}");
    Ok(())
}
