//! What is written after outages, refusals and restarts, and what never is (folders.md F61, F62).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{
    apps::v1::ControllerRevision,
    autoscaling::v2::HorizontalPodAutoscaler,
    core::v1::{Event, Secret},
};
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams, PostParams};
use nsclass_shared::{
    api::{GitTarget, WatchRule},
    names::{AGREED_STATE_LABEL, agreed_state_key},
};
use nsclass_testkit::{OPERATOR_NAMESPACE, eventually, git_server::Fault};
use serde_json::json;

use crate::helpers::writeback::{SETTINGS, Stage};

const FILE: &str = "apps/settings.yaml";

fn push(stage: &Stage, path: &str, text: &str) -> Result<()> {
    let person = stage.origin.person("jane")?;
    person.write(path, text)?;
    person.push("Edit").map(drop)
}

/// Sets the level of the `ConfigMap` `one`, as Flux does.
async fn apply(stage: &Stage, level: &str) -> Result<()> {
    let map =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "one" }, "data": { "level": level } });
    stage.maps("pay").patch("one", &PatchParams::apply("kustomize-controller").force(), &Patch::Apply(map)).await?;
    Ok(())
}

#[tokio::test]
async fn f63_a_value_that_an_applier_has_patched_in_stays_hidden_from_a_target_that_is_made_again() -> Result<()> {
    let stage = Stage::open("f63-patched").await?;
    apply(&stage, "token=canary").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    stage.put("pay", "two", "saved").await?;
    stage.file_says(FILE, "saved").await?;
    stage.put("pay", "one", "token=canary, edited").await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "False", "Conflict").await?;
    stage.of::<GitTarget>("pay").delete("apps", &DeleteParams::default()).await?;
    stage.until("WatchRule", "pay", "maps", "Ready", "False", "Pending").await?;
    stage.target("pay", "apps", json!({ "conflicts": "KeepLive" })).await?;
    let status = stage.until("GitTarget", "pay", "apps", "Ready", "False", "Conflict").await?.to_string();
    ensure!(status.contains("only the applier knows"), "{status}");
    ensure!(!(status + &stage.origin.git(["log", "-p"])?).contains("canary"));
    Ok(())
}

#[tokio::test]
async fn f61_after_an_outage_only_the_present_is_written() -> Result<()> {
    let stage = Stage::open("f61-outage").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    stage.server.fault(Fault::Broken);
    stage.put("pay", "one", "passing").await?;
    stage.prune("two").await?;
    eventually("the changes are queued, and cannot be pushed", async || {
        let status = stage.status("GitTarget", "pay", "apps").await?;
        ensure!(
            status["conditions"]
                .as_array()
                .into_iter()
                .flatten()
                .any(|it| it["type"] == "Ready" && it["status"] == "False")
        );
        Ok(())
    })
    .await?;
    stage.put("pay", "two", "info").await?;
    stage.put("pay", "one", "debug").await?;
    stage.server.fault(Fault::None);
    ensure!(stage.file_says(FILE, "level: debug").await? == SETTINGS.replace("level: info #", "level: debug #"));
    let history = stage.origin.git(["log", "-p"])?;
    ensure!(!history.contains("passing") && !history.contains("\n-metadata"), "{history}");
    Ok(())
}

#[tokio::test]
async fn f61_an_edit_that_an_applier_undoes_before_its_commit_gets_a_warning() -> Result<()> {
    let stage = Stage::open("f61-undone").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    stage.server.fault(Fault::Broken);
    stage.put("pay", "one", "passing").await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "False", "").await?;
    push(&stage, FILE, &SETTINGS.replace("level: info #", "level: trace #"))?;
    apply(&stage, "trace").await?;
    stage.server.fault(Fault::None);
    eventually("a warning names the field", async || {
        let events = stage.of::<Event>("pay").list(&ListParams::default()).await?.items;
        let undone = events.iter().find(|it| it.reason.as_deref() == Some("EditUndone"));
        let undone = undone.with_context(|| format!("{events:?}"))?;
        let names_field = undone.message.as_ref().is_some_and(|it| it.contains("data.level"));
        ensure!(undone.type_.as_deref() == Some("Warning") && names_field, "{undone:?}");
        Ok(())
    })
    .await?;
    ensure!(!stage.origin.git(["log", "-p"])?.contains("passing"));
    Ok(())
}

#[tokio::test]
async fn f61_queued_changes_that_a_deleted_secret_drops_are_named_in_a_warning() -> Result<()> {
    let stage = Stage::open("f61-dropped").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    stage.server.fault(Fault::Broken);
    stage.put("pay", "one", "queued").await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "False", "").await?;
    stage.of::<k8s_openapi::api::core::v1::Secret>("pay").delete("git", &kube::api::DeleteParams::default()).await?;
    stage.has_event("QueueDropped", "/one are dropped").await
}

#[tokio::test]
async fn f61_a_refused_push_is_still_owed_after_a_commit_and_a_restart() -> Result<()> {
    use std::os::unix::fs::PermissionsExt;
    let stage = Stage::open("f61-refused").await?;
    let writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let hook = stage.origin.path().join("hooks/pre-receive");
    std::fs::create_dir_all(stage.origin.path().join("hooks"))?;
    std::fs::write(&hook, "#!/bin/sh\nexit 1\n")?;
    std::fs::set_permissions(&hook, PermissionsExt::from_mode(0o755))?;
    stage.put("pay", "one", "debug").await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "False", "PushRefused").await?;
    writer.program().terminate().await?;
    std::fs::remove_file(hook)?;
    push(&stage, "README.md", "Hello.\n")?;
    let _next = stage.writer().await?;
    stage.file_says(FILE, "level: debug").await.map(drop)
}

#[tokio::test]
async fn f62_the_value_of_a_variable_stays_out_of_git_when_its_object_is_created_again() -> Result<()> {
    let stage = Stage::open("f62-again").await?;
    push(&stage, FILE, &SETTINGS.replace("level: info #", "level: ${LEVEL} #"))?;
    apply(&stage, "canary").await?;
    let writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    stage.put("pay", "two", "a ${B}").await?;
    stage.file_says(FILE, "a $${B}").await?;
    stage.prune("one").await?;
    eventually("its document is removed", async || {
        ensure!(!stage.origin.files()?[FILE].contains("LEVEL"));
        Ok(())
    })
    .await?;
    // The state is saved before each push. Without this one, the next leader could report another conflict.
    stage.put("pay", "three", "later").await?;
    eventually("another object is pushed", async || {
        ensure!(stage.origin.files()?.values().any(|text| text.contains("later")));
        Ok(())
    })
    .await?;
    stage.kill(&writer).await?;
    stage.put("pay", "one", "canary").await?;
    let next = stage.writer().await?;
    let status = stage.until("GitTarget", "pay", "apps", "Ready", "False", "Conflict").await?.to_string();
    ensure!(status.contains("data.level had a variable"), "{status}");
    ensure!(!(status + &stage.origin.git(["log", "-p"])?).contains("canary"));
    eventually("the metric counts the target", async || {
        ensure!(next.metric("nsclass_writeback_targets_not_ready{reason=\"Conflict\"}").await? > 0.5);
        Ok(())
    })
    .await
}

#[tokio::test]
async fn f62_a_target_with_hidden_places_writes_nothing_without_its_key() -> Result<()> {
    let stage = Stage::open("f62-key").await?;
    push(&stage, FILE, &SETTINGS.replace("level: info #", "level: ${LEVEL} #"))?;
    apply(&stage, "canary").await?;
    let writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    // The state is saved before each push. The pushed object is not edited again, because its state is saved only afterwards.
    stage.put("pay", "first", "first").await?;
    stage.file_says(&format!("apps/{}/core/configmaps/first.yaml", stage.name("pay")), "first").await?;
    stage.kill(&writer).await?;

    let secrets: Api<Secret> = Api::namespaced(stage.cp.admin(), OPERATOR_NAMESPACE);
    let (name, delete) = (agreed_state_key(&stage.name("one")), DeleteParams::default());
    let mut key = secrets.get(&name).await?;
    let stopped = async || stage.until("GitTarget", "pay", "apps", "Ready", "False", "StateUnavailable").await;
    secrets.delete(&name, &delete).await?;
    stage.put("pay", "two", "second").await?;
    stage.put("pay", "three", "new").await?;
    let (before, writer) = (stage.origin.tip()?, stage.writer().await?);
    ensure!(stopped().await?.to_string().contains(&name));
    stage.kill(&writer).await?;
    ensure!(stage.origin.tip()? == before);

    // With the key, nothing is lost.
    secrets.delete(&name, &delete).await?;
    key.metadata.resource_version = None;
    secrets.create(&PostParams::default(), &key).await?;
    let writer = stage.writer().await?;
    ensure!(stage.file_says(FILE, "second").await?.contains("${LEVEL}"));
    stage.pushed_but_not_built().await?;
    stage.kill(&writer).await?;

    // The other remedy needs no restart.
    secrets.delete(&name, &delete).await?;
    let _writer = stage.writer().await?;
    let status = stopped().await?.to_string();
    let label = status.split(' ').find(|word| word.starts_with(AGREED_STATE_LABEL)).context("no label is named")?;
    let revisions: Api<ControllerRevision> = Api::namespaced(stage.cp.admin(), OPERATOR_NAMESPACE);
    revisions.delete_collection(&delete, &ListParams::default().labels(label)).await?;
    stage.pushed_but_not_built().await?;
    ensure!(!stage.origin.git(["log", "-p"])?.contains("canary"));
    Ok(())
}

#[tokio::test]
async fn f57_a_document_in_an_older_version_is_compared_in_that_version() -> Result<()> {
    let stage = Stage::open("f57-version").await?;
    let document = format!(
        "apiVersion: autoscaling/v1\nkind: HorizontalPodAutoscaler\nmetadata: {{ name: web, namespace: {} }}\nspec:\n  maxReplicas: 5\n  \
         targetCPUUtilizationPercentage: 50\n  scaleTargetRef: {{ apiVersion: apps/v1, kind: Deployment, name: web }}\n",
        stage.name("pay")
    );
    push(&stage, "web/web.yaml", &document)?;
    stage.cp.apply_yaml(&document).await?;
    let _writer = stage.writer().await?;
    stage.provider("pay", json!({})).await?;
    stage.target("pay", "web", json!({})).await?;
    let rule = json!({
        "targetRef": { "name": "web" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": ["autoscaling"], "resources": ["horizontalpodautoscalers"] }],
    });
    stage.make::<WatchRule>("pay", "web", rule).await?;
    stage.until("GitTarget", "pay", "web", "Ready", "True", "Pushed").await?;
    let cpu = json!({ "type": "Resource", "resource": { "name": "cpu", "target": { "type": "Utilization", "averageUtilization": 70 } } });
    let patch = Patch::Merge(json!({ "spec": { "metrics": [cpu] } }));
    stage.of::<HorizontalPodAutoscaler>("pay").patch("web", &PatchParams::default(), &patch).await?;
    ensure!(
        stage.file_says("web/web.yaml", "Percentage: 70").await?
            == document.replace("Percentage: 50", "Percentage: 70")
    );
    Ok(())
}
