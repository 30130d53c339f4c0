//! Folders that are overlays on a shared base.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use nsclass_manifests::identity::LiveId;
use nsclass_testkit::{
    assets::{self, KUSTOMIZE},
    eventually,
    git_server::{Https, Origin},
    says,
};
use nsclass_writeback::branch::Message;
use serde_json::json;

use crate::helpers::repositories::{Live, Stage, Wanted, https};

const WEB: &str = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  selector: {matchLabels: {app: web}}\n  template:\n    metadata: {labels: {app: web}}\n    spec:\n      containers:\n      - name: web\n        image: example.com/web:1.0\n        resources: {limits: {memory: 128Mi}}\n";
const FILES: &[(&str, &str)] = &[
    ("base/kustomization.yaml", "resources: [web.yaml]\n"),
    ("base/web.yaml", WEB),
    ("prod/kustomization.yaml", "# Production\nnamespace: team-a\nresources:\n- ../base\n"),
    ("staging/kustomization.yaml", "namespace: staging\nresources: [../base]\n"),
];

#[tokio::test]
async fn f76_a_live_change_reaches_the_overlay_and_no_other_one() -> Result<()> {
    let kustomize = tokio::task::spawn_blocking(|| assets::find(&KUSTOMIZE)).await??.join("kustomize");
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let render = |overlay: &str| -> Result<String> {
        let directory = tempfile::tempdir()?;
        for (path, text) in origin.files()? {
            let path = directory.path().join(path);
            std::fs::create_dir_all(path.parent().context("a directory")?)?;
            std::fs::write(path, text)?;
        }
        let output = Command::new(&kustomize).arg("build").arg(directory.path().join(overlay)).output()?;
        ensure!(output.status.success(), "{output:?}");
        Ok(String::from_utf8(output.stdout)?)
    };
    let before = render("staging")?;

    let live = Live::with(&[]);
    let id = LiveId {
        group: "apps".into(),
        resource: "deployments".into(),
        namespace: Some("team-a".into()),
        name: "web".into(),
    };
    let web = |memory: &str| {
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "team-a"},
            "spec": {
                "replicas": 1, "selector": {"matchLabels": {"app": "web"}},
                "template": {
                    "metadata": {"labels": {"app": "web"}},
                    "spec": {"containers": [{
                        "name": "web", "image": "example.com/web:1.0", "imagePullPolicy": "IfNotPresent",
                        "resources": {"limits": {"memory": memory}},
                    }]},
                },
            },
        })
    };
    live.put(id.clone(), web("128Mi"));
    let wanted = Wanted { path: "prod", overlays: true, kustomize: kustomize.clone(), ..Wanted::default() };
    let stage = Stage::start(https(&server)?, &live, wanted).await?;
    stage.report("valid", |report| report.repository_valid.status == Some(true)).await?;
    stage.taken().await?;
    ensure!(origin.log()?.len() == 1, "the overlay already matches: {:?}", origin.log()?);

    for memory in ["256Mi", "512Mi"] {
        let change = live.put(id.clone(), web(memory));
        stage.worker.send(Message::Change(change)).await?;
        eventually("the overlay has the new limit", async || {
            let rendered = render("prod")?;
            ensure!(rendered.contains(&format!("memory: {memory}")), "{rendered}; {:?}", stage.recorder.last());
            Ok(())
        })
        .await?;
    }
    ensure!(render("staging")? == before, "staging has changed: {}", render("staging")?);
    let files = origin.files()?;
    ensure!(files["base/web.yaml"] == WEB && files.len() == FILES.len() + 1, "{files:?}");
    ensure!(files["prod/kustomization.yaml"].starts_with(FILES[2].1), "{files:?}");
    let log = origin.log()?;
    ensure!(log.len() == 3 && log[0].subject.contains("web"), "{log:?}");
    stage.stop().await
}

#[tokio::test]
async fn f73_objects_that_share_an_image_are_written_once_they_agree() -> Result<()> {
    let kustomize = tokio::task::spawn_blocking(|| assets::find(&KUSTOMIZE)).await??.join("kustomize");
    let object = |kind: &str, tag: &str| {
        let pod = json!({ "spec": { "containers": [{ "name": "app", "image": format!("shop:{tag}") }] } });
        json!({ "apiVersion": "apps/v1", "kind": kind, "metadata": { "name": "a", "namespace": "team-a" }, "spec": { "template": pod } })
    };
    let kinds = [("Deployment", "deployments"), ("DaemonSet", "daemonsets")];
    let [base, own] = kinds.map(|(kind, _)| object(kind, "base").to_string());
    let origin = Origin::with(&[
        ("base/kustomization.yaml", "resources: [all.yaml]\n"),
        ("base/all.yaml", &base),
        ("prod/own.yaml", &own),
        ("prod/kustomization.yaml", "resources:\n- ../base\n- own.yaml\nimages:\n- name: shop\n  newTag: v1\n"),
    ])?;
    let (server, live) = (Https::start(&origin).await?, Live::with(&[]));
    let id = |resource: &str| LiveId {
        group: "apps".into(),
        resource: resource.into(),
        namespace: Some("team-a".into()),
        name: "a".into(),
    };
    let put = |(kind, resource): (&str, &str), tag: &str| Message::Change(live.put(id(resource), object(kind, tag)));
    let wanted = Wanted { path: "prod", overlays: true, kustomize, ..Wanted::default() };
    let stage = Stage::start(https(&server)?, &live, wanted).await?;
    stage.report("valid", |report| report.repository_valid.status == Some(true)).await?;
    for kind in kinds {
        stage.worker.send(put(kind, "v1")).await?;
    }
    stage.taken().await?;
    stage.worker.send(put(kinds[0], "v2")).await?;
    stage.report("the first is refused", |report| report.refused.count == 1).await?;
    stage.worker.send(put(kinds[1], "v2")).await?;
    stage.report("both are written", |report| report.refused.count == 0 && report.last_push.is_some()).await?;
    let files = origin.files()?;
    ensure!(files.len() == 4 && files["prod/kustomization.yaml"].ends_with("newTag: v2\n"), "{files:?}");

    stage.worker.send(put(kinds[0], "v3")).await?;
    stage.report("the first is refused again", |report| report.refused.count == 1).await?;
    stage.worker.send(Message::Change(live.remove(&id("daemonsets")).unwrap())).await?;
    stage.report("it is written when the other one is gone", |report| report.refused.count == 0).await?;
    let files = origin.files()?;
    ensure!(files["prod/kustomization.yaml"].ends_with("newTag: v3\n"), "{files:?}");
    stage.stop().await
}

#[tokio::test]
async fn f82_a_folder_is_refused_while_a_kustomization_outside_of_it_patches_it() -> Result<()> {
    let origin = Origin::with(crate::helpers::repositories::FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(https(&server)?, &live, Wanted::default()).await?;
    stage.report("valid", |report| report.repository_valid.status == Some(true)).await?;

    // The edit is planned for the earlier tip, and must not be pushed on top of the new one.
    let ann = origin.person("ann")?;
    ann.write("prod/kustomization.yaml", "resources: [../apps]\npatches: [{path: level.yaml}]\n")?;
    ann.push("Patch the folder")?;
    let patched_tip = origin.tip()?;
    stage.set("one", "debug").await?;
    let report = stage.report("refused", |report| report.repository_valid.status == Some(false)).await?;

    says(&report.repository_valid.message, &["prod/kustomization.yaml", "patches", "set overlays to Allowed"])?;
    assert_eq!(origin.tip()?, patched_tip);

    ann.write("prod/kustomization.yaml", "resources: [../apps]\n")?;
    ann.push("Only list the folder")?;
    stage.arrived(&origin).await?;
    stage.stop().await
}

#[tokio::test]
async fn f35_a_target_is_not_ready_while_its_folder_does_not_build_a_new_object() -> Result<()> {
    const NEW_FILE: &str = "team-a/core/configmaps/three.yaml";
    let origin = Origin::with(&[
        ("apps/kustomization.yaml", "resources: []\n"),
        // A file that somebody has put elsewhere can be unlisted on purpose.
        (
            "apps/spare.yaml",
            "{apiVersion: v1, kind: ConfigMap, metadata: {name: one, namespace: team-a}, data: {level: info}}\n",
        ),
    ])?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info")]);
    let stage = Stage::start(https(&server)?, &live, Wanted::default()).await?;
    stage.report("ready", |report| report.synced.status == Some(true)).await?;

    stage.set("three", "debug").await?;
    let report = stage.report("not ready", |report| report.synced.status == Some(false)).await?;

    says(&report.synced.message, &[&format!("kustomization.yaml does not list {NEW_FILE}"), "newFiles: Contextual"])?;
    ensure!(!report.synced.message.contains("spare.yaml"), "{report:?}");
    ensure!(origin.files()?.contains_key(&format!("apps/{NEW_FILE}")));

    let ann = origin.person("ann")?;
    ann.write("apps/kustomization.yaml", &format!("resources: [{NEW_FILE}]\n"))?;
    ann.push("List the new file")?;
    stage.report("ready again", |report| report.synced.status == Some(true)).await?;
    stage.stop().await
}
