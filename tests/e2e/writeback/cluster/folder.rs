//! Which changes are written to the folder.

use std::time::Duration;

use anyhow::{Result, ensure};
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_shared::api::{GitTarget, WatchRule};
use nsclass_testkit::{eventually, holds_for};
use serde_json::json;

use crate::helpers::writeback::{SETTINGS, Stage};

#[tokio::test]
async fn f51_a_live_change_is_committed_and_keeps_comments() -> Result<()> {
    let stage = Stage::open("f51-place").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    let status = stage.ready().await?;
    ensure!(stage.commits()? == 1, "equal content must not cause a commit: {:?}", stage.origin.log()?);
    ensure!(status["rules"] == 1 && status["documents"] == 2, "{status:#}");

    stage.put("pay", "one", "debug").await?;
    let text = stage.file_says("apps/settings.yaml", "level: debug").await?;
    ensure!(text == SETTINGS.replacen("level: info # or", "level: debug # or", 1), "{text}");
    let log = stage.origin.log()?;
    ensure!(log.len() == 2, "{log:?}");
    ensure!(log[0].subject == format!("[UPDATE] v1/configmaps {}/one", stage.name("pay")), "{:?}", log[0]);
    ensure!(log[0].committer == "Operator", "{:?}", log[0]);
    stage.until("WatchRule", "pay", "maps", "Ready", "True", "Streaming").await?;
    stage.until("GitProvider", "pay", "origin", "Ready", "True", "").await?;
    Ok(())
}

#[tokio::test]
async fn f21_a_folder_with_an_unsupported_key_is_not_written_until_it_is_fixed() -> Result<()> {
    let stage = Stage::open("f21-fix").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let admin = stage.origin.person("admin")?;
    let sound = admin.read("apps/kustomization.yaml")?;
    admin.write("apps/kustomization.yaml", &format!("{sound}namePrefix: x-\n"))?;
    admin.push("A prefix")?;
    let status = stage.until("GitTarget", "pay", "apps", "RepositoryValid", "False", "").await?;
    let said = status["conditions"].to_string();
    ensure!(said.contains("namePrefix") && said.contains("kustomization.yaml"), "{said}");
    stage.until("GitTarget", "pay", "apps", "Stalled", "True", "").await?;
    let before = stage.commits()?;
    stage.put("pay", "one", "debug").await?;
    holds_for(Duration::from_secs(3), "nothing is written to a folder that is not valid", async || {
        ensure!(stage.commits()? == before, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await?;
    admin.write("apps/kustomization.yaml", &sound)?;
    admin.push("No prefix")?;
    stage.file_says("apps/settings.yaml", "level: debug").await?;
    stage.ready().await?;
    Ok(())
}

#[tokio::test]
async fn f50_a_document_whose_object_was_never_seen_waits_for_an_applier() -> Result<()> {
    let stage = Stage::open("f50-orphans").await?;
    // A document without a live object, from before the rule existed.
    stage.maps("pay").delete("two", &DeleteParams::default()).await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    // A target can be ready before its rule is watched, and a deletion counts only if the object was seen before.
    stage.until("WatchRule", "pay", "maps", "Ready", "True", "Streaming").await?;
    ensure!(
        stage.origin.files()?["apps/settings.yaml"] == SETTINGS,
        "with OnEvent, a document was deleted without a deletion event"
    );
    stage.prune("one").await?;
    eventually("the document of the deleted object is removed", async || {
        let files = stage.origin.files()?;
        ensure!(!files["apps/settings.yaml"].contains("name: one"), "{}", files["apps/settings.yaml"]);
        ensure!(files["apps/settings.yaml"].contains("name: two"), "{}", files["apps/settings.yaml"]);
        Ok(())
    })
    .await?;
    let always = json!({ "spec": { "prune": "Always" } });
    let targets: kube::Api<GitTarget> = stage.of("pay");
    targets.patch("apps", &PatchParams::default(), &Patch::Merge(always)).await?;
    stage.put("pay", "three", "new").await?;
    stage.file_says(&format!("apps/{}/core/configmaps/three.yaml", stage.name("pay")), "level: new").await?;
    stage.pushed_but_not_built().await?;
    ensure!(stage.origin.files()?["apps/settings.yaml"].contains("name: two"), "it is not an hour old");
    Ok(())
}

#[tokio::test]
async fn f50_watched_deletions_of_most_objects_are_a_conflict_until_the_objects_are_back() -> Result<()> {
    let stage = Stage::open("f50-many").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let names = ["three", "four", "five", "six"];
    for name in names {
        stage.put("pay", name, "info").await?;
    }
    eventually("each object has a document", async || {
        ensure!(stage.pushed_but_not_built().await?["documents"] == 6);
        Ok(())
    })
    .await?;
    let tip = stage.origin.tip()?;
    for name in names {
        stage.ask_to_prune(name).await?;
    }

    // Without the object that is only terminating, the others would be few.
    let maps = stage.maps("pay");
    let set_finalizers = async |finalizers: &[&str]| {
        let patch = json!({ "metadata": { "finalizers": finalizers } });
        maps.patch("six", &PatchParams::default(), &Patch::Merge(patch)).await
    };
    set_finalizers(&["example.com/in-use"]).await?;
    let params = DeleteParams::default();
    futures::future::try_join_all(names.map(|name| maps.delete(name, &params))).await?;
    let status = stage.until("GitTarget", "pay", "apps", "Ready", "False", "Conflict").await?;
    ensure!(status.to_string().contains("one of several that were deleted"), "{status:#}");

    set_finalizers(&[]).await?;
    for name in names {
        stage.put("pay", name, "info").await?;
    }
    stage.pushed_but_not_built().await?;
    ensure!(stage.origin.tip()? == tip, "{:?}", stage.origin.log()?);
    Ok(())
}

#[tokio::test]
async fn f50_with_prune_never_the_log_and_an_event_say_that_a_document_stays() -> Result<()> {
    let stage = Stage::open("f50-never").await?;
    stage.wire().await?;
    let never = json!({ "spec": { "prune": "Never" } });
    stage.of::<GitTarget>("pay").patch("apps", &PatchParams::default(), &Patch::Merge(never)).await?;
    let writer = stage.writer().await?;
    stage.put("pay", "three", "new").await?;
    stage.file_says(&format!("apps/{}/core/configmaps/three.yaml", stage.name("pay")), "level: new").await?;

    stage.prune("one").await?;
    eventually("the log names the object", async || {
        ensure!(writer.log()?.lines().any(|line| line.contains("its document stays") && line.contains("/one")));
        Ok(())
    })
    .await?;
    stage.has_event("DocumentKept", "/one").await?;
    ensure!(stage.origin.files()?["apps/settings.yaml"] == SETTINGS);
    Ok(())
}

#[tokio::test]
async fn f50_objects_deleted_without_a_rule_are_removed_with_the_next_one() -> Result<()> {
    let stage = Stage::open("f50-unwatched").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    for name in ["one", "two"] {
        stage.ask_to_prune(name).await?;
    }
    let label = kube::api::Patch::Merge(json!({ "metadata": { "labels": { "tier": "web" } } }));
    stage.maps("pay").patch("one", &kube::api::PatchParams::default(), &label).await?;
    stage.file_says("apps/settings.yaml", "tier: web").await?;
    eventually("the push is reported", async || {
        ensure!(stage.ready().await?["commit"] == stage.origin.tip()?);
        Ok(())
    })
    .await?;
    let rules: kube::Api<WatchRule> = stage.of("pay");
    rules.delete("maps", &DeleteParams::default()).await?;
    stage.until("GitTarget", "pay", "apps", "Streaming", "False", "NoRules").await?;
    for name in ["one", "two"] {
        stage.maps("pay").delete(name, &DeleteParams::default()).await?;
    }
    let spec = json!({
        "targetRef": { "name": "apps" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": [""], "resources": ["configmaps"], "labelSelector": { "matchLabels": { "tier": "web" } } }],
    });
    stage.make::<WatchRule>("pay", "web", spec).await?;
    eventually("only the document that the new rule selects is removed", async || {
        let text = stage.origin.files()?["apps/settings.yaml"].clone();
        ensure!(!text.contains("name: one") && text.contains("name: two"), "{text}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn f39_a_secret_is_not_written_and_counted() -> Result<()> {
    let stage = Stage::open("f39-secret").await?;
    let _writer = stage.writer().await?;
    stage.provider("pay", json!({})).await?;
    stage.target("pay", "apps", json!({})).await?;
    stage.rule("pay", "both", &["configmaps", "secrets"], json!({ "name": "apps" })).await?;
    stage.has_event("Note", "git is never written, because it is the Secret of a GitProvider").await?;
    ensure!(stage.ready().await?["refused"] == 0);
    stage.put_secret().await?;
    stage.put("pay", "one", "debug").await?;
    stage.file_says("apps/settings.yaml", "level: debug").await?;
    eventually("the Secret is counted as refused", async || {
        let targets: kube::Api<GitTarget> = stage.of("pay");
        let status = targets.get("apps").await?.status.unwrap_or_default();
        ensure!(status.refused == 1, "{status:?}");
        Ok(())
    })
    .await?;
    let all = stage.origin.git(["log", "-p", "--all"])?;
    ensure!(!all.contains("opens-sesame") && !all.contains("b3BlbnMtc2VzYW1l"), "a Secret went to Git");
    Ok(())
}

#[tokio::test]
async fn f60_deleting_a_target_stops_its_writes_and_keeps_the_folder() -> Result<()> {
    let stage = Stage::open("f60-gone").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let targets: kube::Api<GitTarget> = stage.of("pay");
    targets.delete("apps", &DeleteParams::default()).await?;
    stage.until("WatchRule", "pay", "maps", "Ready", "False", "Pending").await?;
    let (commits, files) = (stage.commits()?, stage.origin.files()?);
    stage.put("pay", "one", "debug").await?;
    stage.maps("pay").delete("two", &DeleteParams::default()).await?;
    holds_for(Duration::from_secs(4), "the folder does not change", async || {
        ensure!(stage.commits()? == commits && stage.origin.files()? == files, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await
}
