//! Items that copy a `Secret` or `ConfigMap` of another namespace (class.md C64).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{Event, Secret};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::api::get_condition;
use nsclass_testkit::{World, eventually};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, items, refused, says};

/// An item that copies `NAMESPACE/registry`.
fn copy(namespace: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Secret",
        "metadata": {
            "name": "regcred", "labels": { "own": "yes" },
            "annotations": { "nsclass.io/from": format!("{namespace}/registry") },
        },
    })
}

fn secrets(world: &World, short: &str) -> Api<Secret> {
    Api::namespaced(world.client(), &world.name(short))
}

async fn put(world: &World, of_type: &str, password: &str) -> Result<()> {
    let secret = json!({
        "metadata": { "name": "registry", "labels": { "argocd.argoproj.io/instance": "platform" } },
        "type": of_type, "stringData": { "password": password },
    });
    let sources = secrets(world, "platform");
    sources.delete("registry", &DeleteParams::default()).await.ok();
    sources.create(&PostParams::default(), &serde_json::from_value(secret)?).await?;
    Ok(())
}

async fn set_password(world: &World, short: &str, name: &str, password: &str) -> Result<()> {
    let patch = Patch::Merge(json!({ "stringData": { "password": password } }));
    secrets(world, short).patch(name, &PatchParams::default(), &patch).await?;
    Ok(())
}

/// Waits until the copy in a namespace has this password; returns the copy.
async fn copied(world: &World, short: &str, password: &str) -> Result<Secret> {
    eventually(format!("{short} has the password {password}"), async || {
        let copy = secrets(world, short).get("regcred").await?;
        let data = copy.data.as_ref().and_then(|data| data.get("password")).context("no password")?;
        ensure!(data.0 == password.as_bytes(), "{:?}", String::from_utf8_lossy(&data.0));
        Ok(copy)
    })
    .await
}

/// Waits until the binding of a namespace has this reason; returns the message.
async fn binding_says(world: &World, short: &str, reason: &str) -> Result<String> {
    eventually(format!("the binding of {short} says {reason}"), async || {
        let binding = world.binding(short).await?.context("no binding")?;
        let status = binding.status.context("no status")?;
        let ready = get_condition(&status.conditions, "Ready").context("no condition")?;
        ensure!(ready.reason == reason, "{}: {}", ready.reason, ready.message);
        Ok(ready.message.clone())
    })
    .await
}

#[tokio::test]
async fn c64_a_copy_follows_its_source() -> Result<()> {
    let world = Stage::open("c64").await?;
    let platform = world.namespace("platform").create().await?.name_any();
    world.class("std", items(&[copy(&platform), config_map("a", &json!({}))])).await?;
    for short in ["pay", "tax"] {
        world.namespace(short).of_class("std").create().await?;
    }
    // The other items do not wait for the source.
    let message = binding_says(&world, "pay", "SourceNotFound").await?;
    says(
        &message,
        &["v1/Secret regcred", &format!("Secret {platform}/registry does not exist"), "create that object"],
    )?;
    ensure_maps(&world, "pay", &["a"]).await?;

    put(&world, "Opaque", "hunter2-first").await?;
    for short in ["pay", "tax"] {
        let copy = copied(&world, short, "hunter2-first").await?;
        ensure!(copy.labels().get("own").is_some_and(|own| own == "yes"), "{:?}", copy.labels());
        ensure!(!copy.labels().contains_key("argocd.argoproj.io/instance"), "{:?}", copy.labels());
        world.ready(short, "std").await?;
    }
    set_password(&world, "platform", "registry", "hunter2-second").await?;
    copied(&world, "pay", "hunter2-second").await?;
    // A tenant's change is undone.
    set_password(&world, "tax", "regcred", "hunter2-tenant").await?;
    copied(&world, "tax", "hunter2-second").await?;

    // The type of a Secret is immutable, so the copy is created again.
    let before = copied(&world, "pay", "hunter2-second").await?;
    put(&world, "example.com/login", "hunter2-third").await?;
    let after = copied(&world, "pay", "hunter2-third").await?;
    ensure!(after.type_.as_deref() == Some("example.com/login") && after.uid() != before.uid());

    secrets(&world, "platform").delete("registry", &DeleteParams::default()).await?;
    binding_says(&world, "pay", "SourceNotFound").await?;
    copied(&world, "pay", "hunter2-third").await?;

    // The password is only in the Secrets.
    let events = Api::<Event>::namespaced(world.client(), &world.name("pay")).list(&ListParams::default()).await?;
    let binding = world.binding("pay").await?.context("no binding")?;
    let texts = [json!(binding).to_string(), json!(events.items).to_string(), world.operator.log()?];
    // The last is base64 of the beginning.
    for secret in ["hunter2", "aHVudGVyMi"] {
        ensure!(!texts.iter().any(|text| text.contains(secret)), "{secret} is in a binding, an event or the log");
    }
    Ok(())
}

#[tokio::test]
async fn c64_an_item_with_its_own_data_is_not_a_copy() -> Result<()> {
    let world = Stage::open("c64-data").await?;
    let mut item = copy("platform");
    item["data"] = json!({ "a": "MQ==" });
    world.class("std", items(&[item])).await?;
    says(&refused(&world, "std").await?, &["spec.resources[0].data", "platform/registry", "remove the field"])
}
