//! Quick edits of a Deployment that comes from a base: an image, a scale and variables.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use nsclass_manifests::identity::LiveId;
use nsclass_testkit::{
    assets::{self, KUSTOMIZE},
    eventually,
    git_server::Origin,
};
use nsclass_writeback::branch::Message;
use serde_json::{Value, json};

use crate::helpers::repositories::{Live, Stage, Wanted, id, local};

const PATCH: &str = "prod/deployment-web.patch.yaml";

/// The Deployment, with the variable of the base and these.
fn web(image: &str, replicas: u32, variables: &[(&str, &str)]) -> Value {
    let variables = [("ZONE", "east")].iter().chain(variables);
    let env: Value = variables.map(|(name, value)| json!({ "name": name, "value": value })).collect();
    let template = json!({ "spec": { "containers": [{ "name": "app", "image": image, "env": env }] } });
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "web", "namespace": "team-a" },
        "spec": { "replicas": replicas, "template": template },
    })
}

fn web_id() -> LiveId {
    LiveId { group: "apps".into(), ..id("deployments", "web") }
}

struct Incident {
    origin: Origin,
    live: Arc<Live>,
    stage: Stage,
}

impl Incident {
    async fn start() -> Result<Self> {
        let kustomize = tokio::task::spawn_blocking(|| assets::find(&KUSTOMIZE)).await??.join("kustomize");
        let first = web("shop:v1", 2, &[]);
        let origin = Origin::with(&[
            ("base/kustomization.yaml", "resources: [web.yaml]\n"),
            ("base/web.yaml", &first.to_string()),
            ("prod/kustomization.yaml", "resources:\n- ../base\n"),
        ])?;
        let live = Live::with(&[]);
        live.put(web_id(), first);
        let wanted = Wanted { path: "prod", overlays: true, kustomize, ..Wanted::default() };
        let stage = Stage::start(local(&origin)?, &live, wanted).await?;
        stage.report("valid", |report| report.repository_valid.status == Some(true)).await?;
        stage.taken().await?;
        Ok(Self { origin, live, stage })
    }

    /// Changes the Deployment, and waits until a file has these words.
    async fn edit(&self, web: Value, words: &str) -> Result<()> {
        self.stage.worker.send(Message::Change(self.live.put(web_id(), web))).await?;
        self.until_written(words).await
    }

    async fn until_written(&self, words: &str) -> Result<()> {
        eventually(format!("a file has {words}"), async || {
            let files = self.origin.files()?;
            ensure!(files.values().any(|text| text.contains(words)), "{files:?}; {:?}", self.stage.recorder.last());
            Ok(())
        })
        .await
    }

    fn last_message(&self) -> Result<String> {
        self.origin.git(["log", "-1", "--format=%B", "main"])
    }
}

#[tokio::test]
async fn f73_f74_a_refused_image_withholds_all_but_the_replicas_whose_first_override_is_named() -> Result<()> {
    let incident = Incident::start().await?;
    incident.edit(web("shop:v2", 6, &[("LOG", "debug")]), "replicas: 6").await?;
    let message = incident.last_message()?;
    ensure!(message.contains("will not arrive") && message.trim_end().ends_with(": spec.replicas"), "{message}");
    incident.edit(web("shop:v2", 7, &[("LOG", "debug")]), "replicas: 7").await?;
    ensure!(!incident.last_message()?.contains("will not arrive"));
    ensure!(incident.origin.files()?[PATCH].ends_with("spec:\n  replicas: 7\n"));

    let tip = incident.origin.log()?.remove(0).id;
    let report = incident.stage.report("the push is reported", |report| report.revision.as_ref() == Some(&tip)).await?;
    ensure!(report.refused.count == 1 && report.pending == 0, "{report:?}");
    let container = "spec.template.spec.containers[name=app]";
    let waiting = format!("These fields wait: {container}.env[name=LOG], {container}.image");
    ensure!(report.synced.message.ends_with(&waiting), "{report:?}");

    incident.edit(web("shop:v1", 7, &[("LOG", "debug")]), "LOG").await?;
    incident.stage.report("nothing waits", |report| report.synced.status == Some(true)).await?;
    incident.stage.stop().await
}

#[tokio::test]
async fn f72_the_order_that_kustomize_gives_to_variables_is_no_conflict_and_ends_when_it_matters() -> Result<()> {
    let incident = Incident::start().await?;
    let variables = [("LOG", "debug"), ("TRACE", "all"), ("URL", "$(ZONE)")];
    for (last, (name, _)) in variables.iter().enumerate() {
        incident.edit(web("shop:v1", 2, &variables[..=last]), name).await?;
    }
    incident.stage.report("no conflict", |report| report.synced.status == Some(true)).await?;
    let patch = &incident.origin.files()?[PATCH];
    let names: Vec<_> = patch.lines().filter_map(|line| line.trim().strip_prefix("- name: ")).collect();
    ensure!(names == ["ZONE", "LOG", "TRACE", "URL"], "{patch}");
    incident.stage.stop().await
}

#[tokio::test]
async fn f72_an_object_can_be_deleted_right_after_it_got_a_variable() -> Result<()> {
    let incident = Incident::start().await?;
    incident.edit(web("shop:v1", 2, &[("LOG", "debug")]), "LOG").await?;
    let deletion = incident.live.remove(&web_id()).context("no Deployment")?;
    incident.stage.worker.send(Message::Change(deletion)).await?;
    incident.until_written("$patch: delete").await?;
    incident.stage.stop().await
}
