//! People push, a tool applies a little later, and the operator restarts in between.

use anyhow::{Result, ensure};
use k8s_openapi::api::{
    apps::v1::{ControllerRevision, Deployment},
    autoscaling::v1::HorizontalPodAutoscaler,
    events::v1::Event,
};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use nsclass_shared::{
    api::{GitProvider, GitTarget, WatchRule},
    names::AGREED_STATE_LABEL,
};
use nsclass_testkit::{OPERATOR_NAMESPACE, eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::writeback::{SETTINGS, Stage};

const FILE: &str = "apps/settings.yaml";

fn push(stage: &Stage, path: &str, text: &str) -> Result<()> {
    let person = stage.origin.person("jane")?;
    person.write(path, text)?;
    person.push("Edit")?;
    Ok(())
}

fn by(manager: &str) -> PatchParams {
    PatchParams { field_manager: Some(manager.into()), ..PatchParams::default() }
}

#[tokio::test]
async fn f57_a_conflict_is_reported_until_a_commit_or_keep_live_ends_it() -> Result<()> {
    let stage = Stage::open("f57-conflict").await?;
    let writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let level = |level: &str| SETTINGS.replace("level: info #", &format!("level: {level} #"));
    push(&stage, FILE, &level("trace"))?;
    stage.put("pay", "one", "debug").await?;
    let status = stage.until("GitTarget", "pay", "apps", "Ready", "False", "Conflict").await?.to_string();
    let words = "/one: Git and the live object disagree on data.level";
    ensure!(status.contains(words) && !status.contains("trace") && !status.contains("debug"), "{status}");
    ensure!(stage.commits()? == 2 && writer.metric("nsclass_writeback_conflicts").await? > 0.5);
    eventually("an event names the field", async || {
        let events = stage.of::<Event>("pay").list(&ListParams::default()).await?;
        ensure!(events.iter().any(|event| event.note.as_ref().is_some_and(|note| note.contains(words))));
        Ok(())
    })
    .await?;
    push(&stage, FILE, &level("debug"))?;
    stage.ready().await?;
    ensure!(writer.metric("nsclass_writeback_conflicts").await? < 0.5);

    push(&stage, FILE, &level("trace").replace("'info'", "'fatal'"))?;
    stage.put("pay", "one", "warn").await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "False", "Conflict").await?;
    let keep_live = Patch::Merge(json!({ "spec": { "conflicts": "KeepLive" } }));
    stage.of::<GitTarget>("pay").patch("apps", &by("kubectl"), &keep_live).await?;
    stage.file_says(FILE, &level("warn").replace("'info'", "'fatal'")).await?;
    ensure!(stage.origin.log()?[0].body.contains("replaces"), "{:?}", stage.origin.log()?);
    Ok(())
}

#[tokio::test]
async fn f50_f57_a_new_leader_writes_what_changed_live_and_keeps_what_changed_in_git() -> Result<()> {
    let stage = Stage::open("f57-leader").await?;
    let writer = stage.writer().await?;
    stage.wire().await?;
    let at_once = Patch::Merge(json!({ "spec": { "commit": { "window": "0s" } } }));
    stage.of::<GitProvider>("pay").patch("origin", &by("kubectl"), &at_once).await?;
    stage.ready().await?;
    let path = |name: &str| format!("apps/{}/core/configmaps/{name}.yaml", stage.name("pay"));
    stage.put("pay", "four", "first").await?;
    stage.ask_to_prune("four").await?;
    // So many saves that the earlier revisions are replaced.
    for round in 0..10 {
        let (name, level) = (["three", "four"][round % 2], format!("level-{round}"));
        stage.put("pay", name, &level).await?;
        stage.file_says(&path(name), &level).await?;
    }
    eventually("the last push is reported", async || {
        ensure!(stage.pushed_but_not_built().await?["commit"] == stage.origin.tip()?);
        Ok(())
    })
    .await?;
    stage.kill(&writer).await?;

    let person = stage.origin.person("jane")?;
    let edited = SETTINGS.replace("'info'", "'fatal'");
    person.write(FILE, &edited)?;
    person.remove(&path("three"))?;
    person.push("Edit two and delete three")?;
    stage.put("pay", "one", "debug").await?;
    stage.maps("pay").delete("four", &DeleteParams::default()).await?;
    let _next = stage.writer().await?;
    ensure!(stage.file_says(FILE, "level: debug").await? == edited.replace("level: info #", "level: debug #"));
    eventually("the deletion follows in a commit of its own", async || {
        let files = stage.origin.files()?;
        ensure!(!files.contains_key(&path("three")) && !files.contains_key(&path("four")), "{files:?}");
        Ok(())
    })
    .await?;

    let targets: Api<GitTarget> = stage.of("pay");
    let uid = targets.get("apps").await?.uid().unwrap_or_default();
    let own = ListParams::default().labels(&format!("{AGREED_STATE_LABEL}={uid}"));
    let revisions: Api<ControllerRevision> = Api::namespaced(stage.cp.admin(), OPERATOR_NAMESPACE);
    let stored = revisions.list(&own).await?.items;
    ensure!((1..16).contains(&stored.len()) && !json!(stored).to_string().contains("level-"), "{stored:?}");
    // A new target of the same name has agreed on nothing.
    targets.delete("apps", &DeleteParams::default()).await?;
    stage.target("pay", "apps", json!({})).await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "False", "Conflict").await?;
    stage.file_says(&path("three"), "level-8").await?;
    eventually("the state of the deleted target is deleted", async || {
        ensure!(revisions.list(&own).await?.items.is_empty());
        Ok(())
    })
    .await
}

#[tokio::test]
async fn f37_changes_of_appliers_and_autoscalers_are_not_written_but_those_of_people_are() -> Result<()> {
    let stage = Stage::open("f37-appliers").await?;
    let web = |tag: u8, env: &[&str]| {
        let env: Value = env.iter().map(|name| json!({ "name": name, "value": "set" })).collect();
        let containers = json!([{ "name": "web", "image": format!("example.com/web:{tag}"), "env": env }]);
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "web", "namespace": stage.name("pay") },
            "spec": {
                "selector": { "matchLabels": { "app": "web" } },
                "template": { "metadata": { "labels": { "app": "web" } }, "spec": { "containers": containers } },
            },
        })
    };
    let (path, text) = ("web/web.yaml", nsclass_manifests::edit::new_file);
    let api: Api<Deployment> = stage.of("pay");
    let apply = async |object| {
        api.patch("web", &PatchParams::apply("kustomize-controller").force(), &Patch::Apply(object)).await
    };
    let scale = async |manager, replicas: u8| {
        api.patch_scale("web", &by(manager), &Patch::Merge(json!({ "spec": { "replicas": replicas } }))).await
    };
    let edit =
        async |manager, spec: Value| api.patch("web", &by(manager), &Patch::Strategic(json!({ "spec": spec }))).await;
    push(&stage, path, &text(&web(2, &["A", "B"])))?;
    apply(web(2, &["A", "B"])).await?;
    let _writer = stage.writer().await?;
    stage.provider("pay", json!({})).await?;
    ensure!(stage.target("pay", "web", json!({ "ignoreFields": ["spec..paused"] })).await.is_err());
    stage.target("pay", "web", json!({ "ignoreManagers": ["pipeline"], "ignoreFields": ["spec.paused"] })).await?;
    let rule = json!({
        "targetRef": { "name": "web" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": ["apps"], "resources": ["deployments"] }],
    });
    stage.make::<WatchRule>("pay", "web", rule).await?;
    stage.until("GitTarget", "pay", "web", "Ready", "True", "Pushed").await?;

    push(&stage, path, &text(&web(3, &["A", "B"])))?;
    let target = json!({ "apiVersion": "apps/v1", "kind": "Deployment", "name": "web" });
    // Nothing acts on it here, because there are no metrics.
    stage.make::<HorizontalPodAutoscaler>("pay", "web", json!({ "maxReplicas": 9, "scaleTargetRef": target })).await?;
    scale("k3s", 5).await?;
    let restart = json!({ "kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z" });
    edit("kubectl-rollout", json!({ "template": { "metadata": { "annotations": restart } } })).await?;
    edit("pipeline", json!({ "minReadySeconds": 9 })).await?;
    edit("kubectl-edit", json!({ "paused": true })).await?;
    holds_for(std::time::Duration::from_secs(3), "nothing is written", async || {
        ensure!(stage.commits()? == 3, "{:?}", stage.origin.files()?);
        Ok(())
    })
    .await?;
    // An older revision, with another image and without a variable.
    apply(web(1, &["A"])).await?;
    let env = json!([{ "name": "A", "$patch": "delete" }]);
    edit("kubectl-patch", json!({ "template": { "spec": { "containers": [{ "name": "web", "env": env }] } } })).await?;
    // Kubernetes records nobody for a removal, so it is made in Git too.
    let status = stage.until("GitTarget", "pay", "web", "Ready", "False", "Conflict").await?.to_string();
    ensure!(status.contains("env[name=A] was removed") && stage.commits()? == 3, "{status}");
    push(&stage, path, &text(&web(3, &["B"])))?;
    stage.until("GitTarget", "pay", "web", "Ready", "True", "Pushed").await?;

    // Kubernetes records no manager for a scale while nobody owns the field.
    stage.of::<HorizontalPodAutoscaler>("pay").delete("web", &DeleteParams::default()).await?;
    scale("kubectl", 6).await?;
    let status = stage.until("GitTarget", "pay", "web", "Ready", "False", "Conflict").await?.to_string();
    ensure!(status.contains("who has changed spec.replicas") && stage.commits()? == 4, "{status}");
    edit("kubectl-edit", json!({ "replicas": 7 })).await?;
    stage.file_says(path, "replicas: 7").await?;
    scale("kubectl", 8).await?;
    let written = stage.file_says(path, "replicas: 8").await?;
    ensure!(written.replace("  replicas: 8\n", "") == text(&web(3, &["B"])), "{written}");
    stage.until("GitTarget", "pay", "web", "Ready", "True", "Pushed").await?;
    Ok(())
}

#[tokio::test]
async fn f39_a_refusal_ends_with_its_rule() -> Result<()> {
    let stage = Stage::open("f39-ends").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.put_secret().await?;
    stage.rule("pay", "secrets", &["secrets"], json!({ "name": "apps" })).await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "False", "ObjectsRefused").await?;
    stage.of::<WatchRule>("pay").delete("secrets", &DeleteParams::default()).await?;
    ensure!(stage.ready().await?["refused"] == 0);
    Ok(())
}
