//! Failures during a write.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, Patch, PatchParams},
};
use nsclass_shared::api::{GitProvider, WatchRule};
use nsclass_testkit::{eventually, git_server::Fault, holds_for, served};
use serde_json::{Value, json};

use crate::helpers::writeback::{Stage, definition};

#[tokio::test]
async fn f51_a_killed_leader_loses_and_repeats_no_change() -> Result<()> {
    let stage = Stage::open("f51-killed").await?;
    let writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    // A window that does not end during the test.
    let providers: Api<GitProvider> = stage.of("pay");
    let window = json!({ "spec": { "commit": { "window": "10m" } } });
    providers.patch("origin", &PatchParams::default(), &Patch::Merge(window)).await?;
    let before = stage.commits()?;
    stage.put("pay", "one", "debug").await?;
    holds_for(Duration::from_secs(3), "the change waits in its window", async || {
        ensure!(stage.commits()? == before, "it was committed before its window was over");
        Ok(())
    })
    .await?;
    stage.kill(&writer).await?;
    let short = json!({ "spec": { "commit": { "window": "1s" } } });
    providers.patch("origin", &PatchParams::default(), &Patch::Merge(short)).await?;
    let _next = stage.writer().await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    stage.ready().await?;
    ensure!(stage.commits()? == before + 1, "{:?}", stage.origin.log()?);
    Ok(())
}

#[tokio::test]
async fn f51_after_a_failed_push_each_change_is_committed_once() -> Result<()> {
    let stage = Stage::open("f51-dies").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let before = stage.commits()?;
    stage.server.fault(Fault::DieAfterPush);
    stage.put("pay", "one", "debug").await?;
    eventually("the push has started", async || {
        ensure!(stage.server.pushes() > 0, "not yet");
        Ok(())
    })
    .await?;
    stage.server.fault(Fault::None);
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    stage.ready().await?;
    ensure!(stage.commits()? == before + 1, "{:?}", stage.origin.log()?);
    Ok(())
}

#[tokio::test]
async fn f57_commits_of_users_are_kept_while_objects_change() -> Result<()> {
    let stage = Stage::open("f57-person").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let person = stage.origin.person("jane")?;
    for round in 0..10 {
        stage.put("pay", "one", &format!("v{round}")).await?;
        person.write("README.md", &format!("Round {round}.\n"))?;
        person.push(&format!("Round {round}"))?;
    }
    stage.file_says("apps/settings.yaml", "level: v9 # or debug").await?;
    let log = stage.origin.log()?;
    ensure!(log.iter().filter(|commit| commit.subject.starts_with("Round ")).count() == 10, "{log:?}");
    ensure!(stage.origin.files()?["README.md"] == "Round 9.\n", "the user's last commit is lost");
    Ok(())
}

#[tokio::test]
async fn f23_f50_an_unavailable_api_group_changes_and_deletes_nothing() -> Result<()> {
    let stage = Stage::open("f23-away").await?;
    let (group, namespace) = (stage.group(), stage.name("pay"));
    stage.cp.apply_yaml(&definition(&group).to_string()).await?;
    let kind = ApiResource::from_gvk(&GroupVersionKind::gvk(&group, "v1", "Widget"));
    let widgets: Api<DynamicObject> = Api::namespaced_with(stage.cp.admin(), &namespace, &kind);
    let widget = async |level: &str| {
        let object = json!({
            "apiVersion": format!("{group}/v1"), "kind": "Widget", "metadata": { "name": "big" }, "spec": { "level": level },
        });
        widgets
            .patch("big", &PatchParams::apply("kubectl-edit").force(), &Patch::Apply(object))
            .await
            .context("not served")
    };
    eventually("the kind is served", async || widget("one").await).await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    let widgets_too = json!({
        "targetRef": { "name": "apps" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": [group], "resources": ["widgets"] }],
    });
    stage.make::<WatchRule>("pay", "widgets", widgets_too).await?;
    let path = format!("apps/{namespace}/{group}/widgets/big.yaml");
    stage.file_says(&path, "level: one").await?;
    stage.pushed_but_not_built().await?;

    let services = served::make_unavailable(stage.cp, &group).await?;
    let name = format!("v1.{group}");
    eventually("the group is unavailable", async || {
        let conditions = services.get(&name).await?.data["status"]["conditions"].clone();
        let is_away = |is: &Value| is["type"] == "Available" && is["status"] == "False";
        ensure!(conditions.as_array().is_some_and(|all| all.iter().any(is_away)), "{conditions}");
        Ok(())
    })
    .await?;
    // A rule for a kind that is not served causes a new discovery.
    let nothing = json!({
        "targetRef": { "name": "apps" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": [format!("no-{group}")], "resources": ["gadgets"] }],
    });
    stage.make::<WatchRule>("pay", "gadgets", nothing).await?;
    stage.put("pay", "one", "debug").await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    holds_for(Duration::from_secs(8), "the folder stays valid and keeps its document", async || {
        let status = stage.status("GitTarget", "pay", "apps").await?;
        let conditions = status["conditions"].as_array().context("no conditions")?;
        let valid = conditions.iter().find(|is| is["type"] == "RepositoryValid").context("no such condition")?;
        ensure!(valid["status"] == "True", "{valid}");
        ensure!(stage.origin.files()?.contains_key(&path), "the document was deleted");
        Ok(())
    })
    .await?;

    services.delete(&name, &DeleteParams::default()).await?;
    eventually("the group is served again", async || widget("two").await).await?;
    stage.file_says(&path, "level: two").await?;
    Ok(())
}

#[tokio::test]
async fn f50_a_deletion_waits_while_the_watch_of_most_objects_is_broken() -> Result<()> {
    let stage = Stage::open("f50-broken").await?;
    let group = stage.group();
    let mut crd = definition(&group);
    stage.cp.apply_yaml(&crd.to_string()).await?;
    for name in ["a", "b", "c", "d"] {
        let metadata = json!({ "name": name, "namespace": stage.name("pay") });
        let widget = json!({ "apiVersion": format!("{group}/v1"), "kind": "Widget", "metadata": metadata });
        eventually("the kind is served", async || stage.cp.apply_yaml(&widget.to_string()).await).await?;
    }

    let _writer = stage.writer().await?;
    stage.wire().await?;
    let rule = json!({
        "targetRef": { "name": "apps" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": [group], "resources": ["widgets"] }],
    });
    stage.make::<WatchRule>("pay", "widgets", rule).await?;
    let has_documents = async |count: usize| {
        ensure!(stage.pushed_but_not_built().await?["documents"] == count);
        Ok(())
    };
    eventually("each object has a document", async || has_documents(6).await).await?;

    // An edit of the CRD ends the open watch, and the next one fails.
    let services = served::make_unavailable(stage.cp, &group).await?;
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["description"] = json!("edited");
    let definitions: Api<CustomResourceDefinition> = Api::all(stage.cp.admin());
    definitions.patch(&format!("widgets.{group}"), &PatchParams::default(), &Patch::Merge(crd)).await?;
    stage.until("WatchRule", "pay", "widgets", "Reconciling", "True", "WatchBroken").await?;

    let tip = stage.origin.tip()?;
    stage.prune("one").await?;
    holds_for(Duration::from_secs(12), "the document stays", async || {
        ensure!(stage.origin.tip()? == tip, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await?;

    services.delete(&format!("v1.{group}"), &DeleteParams::default()).await?;
    eventually("the deletion is committed", async || has_documents(5).await).await
}
