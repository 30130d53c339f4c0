//! Fields on the namespace and on its `ServiceAccount` `default` (class.md C56, C57, C59).

use anyhow::{Context, Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use super::{ACCOUNT, ENFORCE, Object, item, level};
use crate::{
    helpers::classes::{Stage, follows, says},
    policies::ask::Ask,
};

fn enforcing(level: &str) -> Value {
    json!({ "namespaceMetadata": { "labels": { ENFORCE: level } }, "optOutDelay": "0s" })
}

fn with_account() -> Value {
    let fields = json!({ "automountServiceAccountToken": false, "imagePullSecrets": [{ "name": "ours" }] });
    json!({ "resources": [item(ACCOUNT, "default", fields)], "optOutDelay": "0s" })
}

#[tokio::test]
async fn c59_fields_of_the_default_account_are_set_repaired_and_taken_back() -> Result<()> {
    let world = Stage::open("c59").await?;
    world.class("std", with_account()).await?;
    world.namespace("pay").of_class("std").create().await?;
    let status = world.ready("pay", "std").await?.status.context("no status")?;
    let account = Object(&world, "pay", ACCOUNT, "default");
    let before = account.has("/automountServiceAccountToken", json!(false)).await?;
    // The class only sets fields, so the account has no entry and no marks.
    ensure!(status.inventory.is_empty() && status.fields.len() == 2, "{status:?}");
    ensure!(before["metadata"]["labels"].is_null() && before["metadata"]["annotations"].is_null(), "{before}");
    account.patch(json!({ "imagePullSecrets": [{ "name": "theirs" }] })).await?;
    account.has("/imagePullSecrets", json!([{ "name": "theirs" }, { "name": "ours" }])).await?;

    world.leave("pay").await?;
    world.unbound("pay").await?;
    let after = account.has("/imagePullSecrets", json!([{ "name": "theirs" }])).await?;
    ensure!(
        after["metadata"]["uid"] == before["metadata"]["uid"] && after["automountServiceAccountToken"].is_null(),
        "{after}"
    );
    Ok(())
}

#[tokio::test]
async fn c59_an_account_that_an_earlier_release_adopted_loses_its_marks_and_its_entry() -> Result<()> {
    let world = Stage::open("c59-adopted").await?;
    let (name, uid) = (world.name("pay"), world.namespace("pay").of_class("std").create().await?.metadata.uid);
    world.not_ready("pay", "ClassNotFound").await?;
    let account = Object(&world, "pay", ACCOUNT, "default");
    let before = account.has("/metadata/name", json!("default")).await?["metadata"]["uid"].take();
    let marks = json!({ "nsclass.io/object": format!("/ServiceAccount/{name}/default"), "nsclass.io/owner-namespace-uid": uid });
    account.patch(json!({ "metadata": { "annotations": marks }, "automountServiceAccountToken": false })).await?;
    let entry = json!({ "version": "v1", "kind": "ServiceAccount", "namespace": name, "name": "default", "uid": before, "applied": "a-b" });
    let binding =
        json!({ "spec": { "className": world.name("std") }, "status": { "inventory": [entry], "objects": 1 } });
    world.bindings().patch(&name, &PatchParams::default(), &Patch::Merge(binding)).await?;

    world.class("std", with_account()).await?;
    ensure!(world.ready("pay", "std").await?.status.is_some_and(|status| status.inventory.is_empty()));
    account.has("/metadata/annotations", Value::Null).await?;
    world.leave("pay").await?;
    ensure!(account.has("/automountServiceAccountToken", Value::Null).await?["metadata"]["uid"] == before);
    Ok(())
}

#[tokio::test]
async fn c59_a_misspelt_field_of_the_account_is_reported() -> Result<()> {
    let world = Stage::open("c59-typo").await?;
    world.class("std", json!({ "resources": [item(ACCOUNT, "default", json!({ "imagePullSecret": [] }))] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    says(&world.not_ready("pay", "InvalidManifest").await?, &["ServiceAccount default", "imagePullSecret"])
}

#[tokio::test]
async fn c57_a_key_follows_its_class_with_a_co_owner_and_after_a_restore() -> Result<()> {
    let world = Stage::open("c57-follows").await?;
    world.class("std", enforcing("baseline")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (admin, path) = (world.client(), format!("/api/v1/namespaces/{}", world.name("pay")));
    let same = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": world.name("pay"), "labels": { ENFORCE: "baseline" } } });
    let backup = Ask::apply(path, "tenant", same).done(&admin).await?["metadata"].take();
    let restored =
        json!({ "name": world.name("restored"), "labels": backup["labels"], "annotations": backup["annotations"] });
    Ask::post("/api/v1/namespaces", json!({ "metadata": restored })).done(&admin).await?;
    world.ready("restored", "std").await?;

    let edited = world.class("std", enforcing("restricted")).await?;
    for short in ["pay", "restored"] {
        follows(&world, short, &edited).await?;
        ensure!(level(&world, short).await?.as_deref() == Some("restricted"), "{short}");
        world.leave(short).await?;
        world.unbound(short).await?;
        ensure!(level(&world, short).await?.is_none(), "{short}");
    }
    Ok(())
}

#[tokio::test]
async fn c01_c57_keys_wait_for_the_delay_and_return_under_every_drift() -> Result<()> {
    let world = Stage::open("c57-delay").await?;
    let metadata = json!({ "labels": { ENFORCE: "restricted" }, "annotations": { "note": "a" } });
    world.class("std", json!({ "namespaceMetadata": metadata, "drift": "Ignore", "optOutDelay": "1h" })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    world.leave("pay").await?;
    world.not_ready("pay", "OptingOut").await?;
    let (admin, path) = (world.client(), format!("/api/v1/namespaces/{}", world.name("pay")));
    for (map, key) in [("labels", ENFORCE), ("annotations", "note")] {
        Ask::merge(&path, json!({ "metadata": { map: { key: null } } })).done(&admin).await?;
        eventually(format!("{key} is back"), async || {
            ensure!(Ask::get(&path).done(&admin).await?["metadata"][map][key] == metadata[map][key]);
            Ok(())
        })
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn c56_each_key_has_the_settings_of_its_own_class() -> Result<()> {
    let world = Stage::open("c56-each").await?;
    let base =
        json!({ "namespaceMetadata": { "labels": { "taken": "class" } }, "adoption": "Adopt", "onDelete": "Orphan" });
    world.class("base", base).await?;
    let labels = json!({ "new": "class", "same": "user", "theirs": "class" });
    world
        .class(
            "std",
            json!({ "includes": [world.name("base")], "namespaceMetadata": { "labels": labels }, "optOutDelay": "0s" }),
        )
        .await?;
    world
        .namespace("pay")
        .of_class("std")
        .label("taken", "user")
        .label("same", "user")
        .label("theirs", "user")
        .create()
        .await?;
    let values = async || {
        let labels = world.namespaces().get(&world.name("pay")).await?.metadata.labels.unwrap_or_default();
        anyhow::Ok(["new", "same", "taken", "theirs"].map(|key| labels.get(key).cloned().unwrap_or_default()))
    };
    says(&world.not_ready("pay", "ApplyConflict").await?, &[".metadata.labels.theirs"])?;
    ensure!(values().await? == ["class", "user", "class", "user"]);
    world.leave("pay").await?;
    world.unbound("pay").await?;
    ensure!(values().await? == ["", "user", "class", "user"]);
    Ok(())
}
