//! What is ours is what the class says (class.md C33, C50, C52, C64).

use anyhow::{Result, ensure};
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::{GRANT, MAP, Object, POLICY, annotated, deny, item, map};
use crate::helpers::classes::{Stage, items, says};

#[tokio::test]
async fn c64_a_copy_has_exactly_the_keys_of_its_source_and_is_taken_back() -> Result<()> {
    let world = Stage::open("c64-exact").await?;
    let [source, copy] = ["platform", "pay"].map(|short| Object(&world, short, MAP, "ca"));
    for object in [&source, &copy] {
        world.namespace(object.1).create().await?;
        object.create(json!({ "data": { "a": "1", "b": "2" } })).await?;
    }
    let resources = [annotated(map("ca"), "from", &format!("{}/ca", world.name("platform")))];
    world.class("std", json!({ "resources": resources, "adoption": "Adopt" })).await?;
    world.join("pay", "std").await?;
    world.ready("pay", "std").await?;
    world.class("std", items(&resources)).await?;
    source.patch(json!({ "data": { "b": null } })).await?;
    copy.has("/data", json!({ "a": "1" })).await?;
    copy.patch(json!({ "data": { "added": "3" } })).await?;
    copy.has("/data", json!({ "a": "1" })).await?;

    // While the namespace is suspended, a tenant is faster than the repair.
    let (api, name, params) = (world.namespaces(), world.name("pay"), kube::api::PatchParams::default());
    let suspend =
        |on: &str| kube::api::Patch::Merge(json!({ "metadata": { "annotations": { "nsclass.io/suspend": on } } }));
    api.patch(&name, &params, &suspend("true")).await?;
    world.not_ready("pay", "Suspended").await?;
    copy.delete().await?;
    copy.create(json!({ "data": { "a": "mine", "more": "mine" } })).await?;
    api.patch(&name, &params, &suspend("false")).await?;
    copy.has("/data", json!({ "a": "1" })).await.map(drop)
}

#[tokio::test]
async fn c33_an_adopted_guardrail_loses_its_owner() -> Result<()> {
    let world = Stage::open("c33-owner").await?;
    world.namespace("pay").create().await?;
    let owner = Object(&world, "pay", MAP, "app").create(json!({})).await?;
    let mut theirs = deny();
    theirs["metadata"]["ownerReferences"] =
        json!([{ "apiVersion": "v1", "kind": "ConfigMap", "name": "app", "uid": owner["metadata"]["uid"] }]);
    let policy = Object(&world, "pay", POLICY, "deny");
    let before = policy.create(theirs).await?;
    world.class("std", json!({ "resources": [deny()], "adoption": "Adopt" })).await?;
    world.join("pay", "std").await?;
    world.ready("pay", "std").await?;
    ensure!(
        policy.has("/metadata/ownerReferences", Value::Null).await?["metadata"]["uid"] == before["metadata"]["uid"]
    );
    Ok(())
}

#[tokio::test]
async fn c50_a_guarded_key_and_an_edit_change_the_role_of_a_grant() -> Result<()> {
    let world = Stage::open("c50-role").await?;
    let spec = |role: &str| {
        items(&[item(
            GRANT,
            "team",
            json!({ "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role } }),
        )])
    };
    world.class("std", spec("{{ .Namespace.Labels.var.nsclass.io/role }}")).await?;
    world.namespace("pay").of_class("std").label("var.nsclass.io/role", "edit").create().await?;
    world.ready("pay", "std").await?;
    world.label("pay", "var.nsclass.io/role", Some("view")).await?;
    let grant = Object(&world, "pay", GRANT, "team");
    grant.has("/roleRef/name", json!("view")).await?;
    world.class("std", spec("admin")).await?;
    grant.has("/roleRef/name", json!("admin")).await?;
    world.ready("pay", "std").await.map(drop)
}

#[tokio::test]
async fn c52_a_restored_object_that_the_class_no_longer_has_is_reported_and_kept() -> Result<()> {
    let world = Stage::open("c52").await?;
    world.class("std", items(&[map("a")])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (name, restored) = (world.name("pay"), Object(&world, "pay", MAP, "old"));
    let labels = json!({ "nsclass.io/managed": "true", "nsclass.io/namespace": name });
    let marks =
        json!({ "nsclass.io/object": format!("/ConfigMap/{name}/old"), "nsclass.io/owner-namespace-uid": "earlier" });
    restored.create(json!({ "metadata": { "labels": labels, "annotations": marks } })).await?;
    says(&world.not_ready("pay", "Unrecorded").await?, &["ConfigMap old", "restored data"])?;
    // The search after a lost binding does not take it either.
    world.bindings().delete(&name, &DeleteParams::default()).await?;
    world.not_ready("pay", "Unrecorded").await?;
    nsclass_testkit::holds_for(std::time::Duration::from_secs(2), "it stays", async || {
        Ok(restored.api().get("old").await.map(drop)?)
    })
    .await?;
    restored.delete().await?;
    world.ready("pay", "std").await.map(drop)
}
