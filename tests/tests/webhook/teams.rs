//! The webhook keeps a team that a namespace names, and warns about edits of teams and of copied keys.

use anyhow::{Result, ensure};
use http::Method;
use kube::{Api, api::DeleteParams};
use nsclass_shared::{api::NamespaceTeam, names::TEAM_LABEL};
use nsclass_testkit::{
    ControlPlane, World, eventually,
    webhook::{ServingFiles, Timeout, Webhook, ask_about_teams},
};
use serde_json::{Value, json};

use crate::{
    helpers::webhook::{config_map, denied, says},
    webhook::items::warnings,
};

#[tokio::test]
async fn a32_a_named_team_stays_and_an_edit_gets_warnings_but_no_outage_blocks_it() -> Result<()> {
    let (cp, files) = (ControlPlane::exclusive().await?, ServingFiles::new()?);
    let (webhook, world) = (Webhook::start(&cp, &files, "").await?, World::new(&cp, "a32"));
    let mut item = config_map("a");
    item["data"] = json!({ "cpu": "{{ .Inputs.cpu }}" });
    world.class("project", json!({ "inputs": { "cpu": { "type": "quantity" } }, "resources": [item] })).await?;
    cp.apply_yaml("{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceTeam, metadata: { name: heron }, spec: {} }")
        .await?;
    let member = world.namespace("prod").of_class("project").label(TEAM_LABEL, "heron");
    member.annotation("var.nsclass.io/cpu", "32").create().await?;
    let url = format!("https://{}/admit/namespaceteams", webhook.address());
    ask_about_teams(&cp, &url, files.ca(), Timeout::Generous).await?;

    let teams = Api::<NamespaceTeam>::all(cp.admin());
    let delete = async || teams.delete("heron", &DeleteParams::default().dry_run()).await;
    let prod = world.name("prod");
    eventually("the deletion is refused", async || says(&denied(delete().await)?.message, &[&prod, "empty its lists"]))
        .await?;

    let edit = async |cpu: Value| {
        let uri = "/apis/nsclass.io/v1alpha1/namespaceteams/heron?dryRun=All".to_owned();
        warnings(cp.admin(), Method::PATCH, uri, &json!({ "spec": { "inputs": { "cpu": cpu } } })).await
    };
    let hidden = format!("var.nsclass.io/cpu hides the changed value in {prod}");
    eventually("a bad value gets a warning", async || says(&edit(json!("lots")).await?, &["cannot be", &hidden]))
        .await?;
    ensure!(!edit(json!(8)).await?.contains("cannot be"));

    let uri = "/apis/nsclass.io/v1alpha1/namespaceteams/heron";
    let write = async |inputs| {
        warnings(cp.admin(), Method::PATCH, uri.to_owned(), &json!({ "spec": { "inputs": inputs } })).await
    };
    write(json!({ "cpu": 8 })).await?;
    let mistyped = write(json!({ "cpu": null, "cpus": 8 })).await?;
    says(&mistyped, &["reads its input cpus", "no longer sets cpu, so the default applies"])?;

    world.label("prod", TEAM_LABEL, None).await?;
    eventually("the team can go", async || Ok(delete().await.map(drop)?)).await?;
    drop(webhook);
    edit(json!(8)).await.map(drop)
}
