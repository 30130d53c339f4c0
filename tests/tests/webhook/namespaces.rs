//! Warnings about the keys of a namespace. No write of a namespace is refused.

use anyhow::{Result, ensure};
use http::Method;
use nsclass_testkit::{
    ControlPlane, World, eventually,
    webhook::{ServingFiles, Timeout, Webhook, ask_about_namespaces},
};
use serde_json::{Value, json};

use crate::{
    helpers::webhook::{Stage, config_map, says},
    webhook::items::warnings,
};

const NAMESPACES: &str = "/api/v1/namespaces";

/// Creates the class `team`, and waits until a new namespace gets a warning about an input of the class that it includes.
async fn create_classes(world: &World) -> Result<()> {
    let mut item = config_map("a");
    item["data"] = json!({ "admins": "{{ .Inputs.admins }}", "tier": "{{ .Inputs.tier }}" });
    let inputs = json!({ "admins": { "required": true }, "tier": { "enum": ["dev", "prod"], "default": "prod" } });
    world.class("base", json!({ "inputs": inputs, "resources": [item] })).await?;
    world.class("team", json!({ "includes": [world.name("base")] })).await?;
    let labels = json!({ "nsclass.io/name": world.name("team") });
    let new = json!({ "metadata": { "generateName": world.name("new"), "labels": labels } });
    eventually("a new namespace gets a warning", async || {
        let said = warnings(world.client(), Method::POST, format!("{NAMESPACES}?dryRun=All"), &new).await?;
        says(&said, &["var.nsclass.io/admins is required", &format!("nsclass explain {}", world.name("new"))])
    })
    .await
}

/// The warnings about a change of metadata, which must be allowed.
async fn patch(world: &World, namespace: &str, metadata: Value) -> Result<String> {
    warnings(world.client(), Method::PATCH, format!("{NAMESPACES}/{namespace}"), &json!({ "metadata": metadata })).await
}

fn key(name: &str, value: &str) -> Value {
    json!({ "annotations": { format!("var.nsclass.io/{name}"): value } })
}

#[tokio::test]
async fn a29_a_write_gets_warnings_about_the_slips_and_bad_values_that_it_introduces() -> Result<()> {
    let stage = Stage::open("a29").await?;
    create_classes(&stage).await?;
    stage.namespace("shop").of_class("team").annotation("var.nsclass.io/admins", "ops").create().await?;
    let write = async |metadata| patch(&stage, &stage.name("shop"), metadata).await;

    let slip = "does not read var.nsclass.io/admnis; did you mean var.nsclass.io/admins?";
    says(&write(key("admnis", "devs")).await?, &[slip])?;
    // The API server drops a warning that has a line break.
    let said = write(key("tier", "q\na")).await?;
    says(&said, &["var.nsclass.io/tier cannot be", "nsclass explain"])?;
    ensure!(said.lines().count() == 1 && !said.contains("prod"), "{said}");
    assert_eq!(write(key("admins", "devs")).await?, "");

    assert_eq!(write(json!({ "labels": { "nsclass.io/team": "heron" } })).await?, "");
    let moved = write(json!({ "labels": { "nsclass.io/team": "ibis" } })).await?;
    says(&moved, &["own keys hide the values of the new team", "var.nsclass.io/admins"])?;

    write(json!({ "labels": { "nsclass.io/home": "blue" }, "annotations": { "nsclass.io/inherited-keys": "var.nsclass.io/admins" } })).await?;
    says(&write(key("admins", "ops")).await?, &["var.nsclass.io/admins is a copy from the home blue"])?;

    let said = write(json!({ "labels": { "nsclass.io/name": stage.name("base") } })).await?;
    says(&said, &[slip, "var.nsclass.io/tier cannot be"])?;
    let said = write(json!({ "labels": { "nsclass.io/name": stage.name("taem") } })).await?;
    says(&said, &["which does not exist; see nsclass explain"])?;
    assert_eq!(write(json!({ "labels": { "nsclass.io/name": null } })).await?, "");
    Ok(())
}

#[tokio::test]
async fn a29_c159_a_write_gets_warnings_about_bad_and_mistyped_overrides() -> Result<()> {
    let stage = Stage::open("a29-overrides").await?;
    let spec = json!({ "limits": [{ "type": "Container", "default": { "memory": "256Mi" } }] });
    let range = json!({ "apiVersion": "v1", "kind": "LimitRange", "metadata": { "name": "defaults" }, "spec": spec });
    stage.class("team", json!({ "resources": [range] })).await?;
    stage.namespace("shop").of_class("team").create().await?;
    let write = async |key: &str, entries: &str| {
        let uri = format!("{NAMESPACES}/{}?dryRun=All", stage.name("shop"));
        warnings(stage.client(), Method::PATCH, uri, &json!({ "metadata": { "annotations": { key: entries } } })).await
    };

    for (key, entries, words) in [
        ("limits.nsclass.io/default", "Container.max.memory=1Gi", "did you mean limits.nsclass.io/defaults?"),
        ("limit.nsclass.io/defaults", "Container.max.memory=1Gi", "did you mean limits.nsclass.io/defaults?"),
        ("limits.nsclass.io/defaults", "Container.max.memory=1GB", "has no valid value"),
        ("limits.nsclass.io/defaults", "Container.max.memory=1Mi", "does not fit the other fields"),
    ] {
        eventually(words, async || says(&write(key, entries).await?, &[words])).await?;
    }
    assert_eq!(write("limits.nsclass.io/defaults", "Container.max.memory=1Gi").await?, "");
    Ok(())
}

#[tokio::test]
async fn a29_only_keys_of_namespaces_with_a_class_are_sent_and_no_failure_refuses_them() -> Result<()> {
    let (cp, files) = (ControlPlane::exclusive().await?, ServingFiles::new()?);
    let (webhook, world) = (Webhook::start(&cp, &files, "").await?, World::new(&cp, "a29"));
    let (shop, url) = (world.name("shop"), format!("https://{}/admit/namespaces", webhook.address()));
    world.namespace("shop").of_class("team").create().await?;
    ask_about_namespaces(&cp, &url, files.ca(), Timeout::Generous).await?;
    create_classes(&world).await?;

    let calls = async || webhook.metric(r#"nsclass_admission_gate_total{outcome="in_scope"}"#).await;
    let before = calls().await?;
    world.namespace("plain").annotation("var.nsclass.io/tier", "qa").create().await?;
    patch(&world, "kube-system", json!({ "labels": { "nsclass.io/name": world.name("team") } })).await?;
    patch(&world, &shop, json!({ "finalizers": ["example.com/keep"] })).await?;
    ensure!(before.is_some() && calls().await? == before, "the webhook was called");

    ask_about_namespaces(&cp, &url, files.ca(), Timeout::Shipped).await?;
    webhook.program().pause()?;
    assert_eq!(patch(&world, &shop, key("tier", "hangs")).await?, "");
    webhook.program().resume()?;

    // An older replica does not know the path.
    ask_about_namespaces(&cp, &format!("{url}-unknown"), files.ca(), Timeout::Generous).await?;
    eventually("the path is unknown", async || {
        patch(&world, &format!("{shop}?dryRun=All"), key("tier", "qa")).await?;
        ensure!(webhook.metric(r#"nsclass_admission_failures_total{category="no_such_path"}"#).await?.is_some());
        Ok(())
    })
    .await?;
    assert_eq!(patch(&world, &shop, key("tier", "old")).await?, "");

    webhook.program().kill()?;
    assert_eq!(patch(&world, &shop, key("tier", "down")).await?, "");
    Ok(())
}
