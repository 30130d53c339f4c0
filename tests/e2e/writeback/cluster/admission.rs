//! Invalid objects without a webhook: each gets one message in the right condition, and the others keep working.

use anyhow::{Result, ensure};
use nsclass_shared::api::WatchRule;
use nsclass_testkit::eventually;
use serde_json::json;

use crate::helpers::writeback::{Stage, definition};

#[tokio::test]
async fn bad20_an_invalid_rule_stalls_only_itself() -> Result<()> {
    let stage = Stage::open("bad20-rules").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    let author = json!({ "user": "test-admin", "groups": ["system:masters"] });
    let many: Vec<String> = (0..64).map(|i| format!("r{i}")).collect();
    for (name, groups, resources, reason) in [
        ("events", json!([""]), json!(["events"]), "KindRefused"),
        ("leases", json!(["coordination.k8s.io"]), json!(["leases"]), "KindRefused"),
        ("own", json!(["nsclass.io"]), json!(["gittargets"]), "KindRefused"),
        ("many", json!(["a.io", "b.io", "c.io"]), json!(many), "TooManyKinds"),
    ] {
        let spec = json!({
            "targetRef": { "name": "apps" }, "author": author, "rules": [{ "apiGroups": groups, "resources": resources }],
        });
        stage.make::<WatchRule>("pay", name, spec).await?;
        stage.until("WatchRule", "pay", name, "Stalled", "True", reason).await?;
    }
    stage.until("WatchRule", "pay", "maps", "Ready", "True", "Streaming").await?;
    stage.put("pay", "one", "debug").await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    Ok(())
}

#[tokio::test]
async fn bad20_a_kind_is_watched_once_its_crd_is_installed() -> Result<()> {
    let stage = Stage::open("bad20-kind").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    let group = stage.group();
    let spec = json!({
        "targetRef": { "name": "apps" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": [group], "resources": ["widgets"] }],
    });
    stage.make::<WatchRule>("pay", "widgets", spec).await?;
    let status = stage.until("WatchRule", "pay", "widgets", "Reconciling", "True", "KindNotFound").await?;
    ensure!(status["kinds"] == 1 && status["streaming"] == 0, "{status:#}");
    stage.until("WatchRule", "pay", "maps", "Ready", "True", "Streaming").await?;
    stage.put("pay", "one", "debug").await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    stage.cp.apply_yaml(&definition(&group).to_string()).await?;
    stage.until("WatchRule", "pay", "widgets", "Ready", "True", "Streaming").await?;
    Ok(())
}

#[tokio::test]
async fn bad21_an_object_with_a_reserved_serde_json_key_affects_only_itself() -> Result<()> {
    let stage = Stage::open("bad21-key").await?;
    let (private, author) =
        ("$serde_json::private::RawValue", json!({ "user": "test-admin", "groups": ["system:masters"] }));
    let (namespace, group) = (stage.name("pay"), stage.group());
    let rules = format!("/apis/nsclass.io/v1alpha1/namespaces/{namespace}/watchrules");
    let widgets = format!("/apis/{group}/v1/namespaces/{namespace}/widgets");
    let rule = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "WatchRule", "metadata": { "name": "bad" },
        "spec": {
            "targetRef": { "name": "apps" }, "author": author,
            "rules": [{ "apiGroups": [""], "resources": ["configmaps"], "labelSelector": { "matchLabels": { private: "x" } } }],
        },
    });
    stage.post(&rules, &rule).await?;
    stage.cp.apply_yaml(&definition(&group).to_string()).await?;
    for (name, spec) in [("bad", json!({ private: 1 })), ("good", json!({ "level": "one" }))] {
        let widget = json!({
            "apiVersion": format!("{group}/v1"), "kind": "Widget", "metadata": { "name": name }, "spec": spec,
        });
        eventually("the kind is served", async || stage.post(&widgets, &widget).await).await?;
    }

    let _writer = stage.writer().await?;
    stage.wire().await?;
    let spec = json!({
        "targetRef": { "name": "apps" }, "author": author, "rules": [{ "apiGroups": [group], "resources": ["widgets"] }],
    });
    stage.make::<WatchRule>("pay", "widgets", spec).await?;
    stage.until("WatchRule", "pay", "maps", "Ready", "True", "Streaming").await?;
    stage.put("pay", "one", "debug").await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    stage.file_says(&format!("apps/{namespace}/{group}/widgets/good.yaml"), "level: one").await?;
    let status = stage.until("GitTarget", "pay", "apps", "Ready", "False", "ObjectsRefused").await?;
    let said = status["conditions"].to_string();
    ensure!(said.contains("one of its keys begins with $serde_json::private::"), "{said}");
    eventually("the rule reports its invalid selector", async || {
        let request = http::Request::get(format!("{rules}/bad")).body(vec![])?;
        let text = stage.cp.admin().request_text(request).await?;
        ensure!(text.contains("SelectorInvalid"), "{text}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn bad20_an_invalid_branch_secret_or_folder_is_reported() -> Result<()> {
    let stage = Stage::open("bad20-target").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    stage.target("pay", "next", json!({ "branch": "next" })).await?;
    stage.until("GitTarget", "pay", "next", "Validated", "False", "BranchNotAllowed").await?;
    stage.target("pay", "apps/web", json!({})).await?;
    let status = stage.until("GitTarget", "pay", "apps-web", "Validated", "False", "TargetConflict").await?;
    ensure!(status["conditions"].to_string().contains("overlaps with folder apps of this branch"), "{status:#}");
    stage.managed_namespace("bare").await?;
    let spec = json!({ "url": stage.server.url(), "secretRef": { "name": "nowhere" } });
    stage.make::<nsclass_shared::api::GitProvider>("bare", "origin", spec).await?;
    stage.until("GitProvider", "bare", "origin", "Validated", "False", "SecretInvalid").await?;
    stage.ready().await?;
    Ok(())
}
