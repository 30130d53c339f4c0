//! The controller's work with the policies installed, and what a tenant can do to it (faults.md, bad input 7 and 12).

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_shared::names::{CLASS_LABEL, FINALIZER};
use nsclass_testkit::{World, eventually};
use serde_json::{Value, json};

use crate::policies::{
    ask::Ask,
    controller,
    lock_all::lock_all,
    stage::{Stage, at},
};

fn map(name: &str, value: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name }, "data": { "value": value } })
}

fn items(items: &[Value]) -> Value {
    json!({ "resources": items })
}

/// The marks and the data of a live `ConfigMap`, under another name.
fn copy_of(live: &Value, name: &str) -> Value {
    let Value::Object(labels) = &live["metadata"]["labels"] else { return Value::Null };
    json!({
        "apiVersion": "v1", "kind": "ConfigMap", "data": live["data"],
        "metadata": { "name": name, "labels": labels, "annotations": live["metadata"]["annotations"] },
    })
}

async fn gone(stage: &Stage, path: &str) -> Result<()> {
    eventually(format!("{path} is gone"), async || {
        ensure!(Ask::get(path).send(&stage.admin).await?.is_err(), "it still exists");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn bad12_objects_with_forged_or_copied_marks_are_never_managed() -> Result<()> {
    let stage = controller::open("bad12").await?;
    let tenant = stage.editor("tenant").await?;
    stage.class("std", items(&[map("ours", "1"), map("also", "1")])).await?;
    let room = stage.namespace("pay").of_class("std").create().await?.name_any();
    let other = stage.namespace("tax").create().await?.name_any();
    stage.ready("pay", "std").await?;
    let path = |room: &str, name: &str| at(room, &format!("/configmaps/{name}"));

    // Copies in the same namespace and in another one, and an object with some of the marks.
    let live = stage.live(&path(&room, "ours")).await?;
    for (room, name) in [(&room, "copy"), (&other, "ours")] {
        Ask::post(at(room, "/configmaps"), copy_of(&live, name)).done(&tenant.client).await?;
    }
    let mut forged = copy_of(&live, "forged");
    forged["metadata"]["annotations"]["nsclass.io/object"] = json!(format!("/ConfigMap/{room}/forged"));
    Ask::post(at(&room, "/configmaps"), forged.clone()).denied(&tenant.client, "marks", &["verb manage"]).await?;
    // An object that was forged before the policies were installed has valid marks, but is in no inventory.
    Ask::post(at(&room, "/configmaps"), forged).done(&stage.admin).await?;

    // The tenant cannot change the binding, its status, or the marks.
    let binding = format!("/apis/nsclass.io/v1alpha1/namespaceclassbindings/{room}");
    let entry = json!({ "group": "", "version": "v1", "kind": "ConfigMap", "namespace": room, "name": "copy", "uid": "u", "applied": "a" });
    let more = json!([{ "op": "add", "path": "/status/inventory/-", "value": entry }]);
    Ask::operations(&binding, more).denied(&tenant.client, "bindings", &["verb manage"]).await?;
    Ask::delete(&binding).denied(&tenant.client, "bindings", &["verb manage"]).await?;
    let unmarked = json!({ "metadata": { "annotations": null, "labels": null } });
    Ask::merge(path(&room, "ours"), unmarked).denied(&tenant.client, "marks", &["verb manage"]).await?;
    let suspend = json!({ "metadata": { "annotations": { "nsclass.io/suspend": "true" } } });
    Ask::merge(at(&room, ""), suspend).denied(&tenant.client, "namespace-keys", &["verb manage"]).await?;

    // The class loses an item, then the namespace leaves the class: only managed objects are deleted.
    stage.class("std", items(&[map("also", "1")])).await?;
    gone(&stage, &path(&room, "ours")).await?;
    stage.class("std", json!({ "resources": [map("also", "1")], "optOutDelay": "0s" })).await?;
    stage.leave("pay").await?;
    gone(&stage, &path(&room, "also")).await?;
    stage.unbound("pay").await?;
    for path in [path(&room, "copy"), path(&other, "ours"), path(&room, "forged")] {
        stage.live(&path).await.context("an unmanaged object was deleted")?;
    }
    Ok(())
}

#[tokio::test]
async fn the_controller_needs_only_the_verb_manage() -> Result<()> {
    let stage = controller::open("works").await?;
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": { "name": "of-{{ .Namespace.Name }}" }, "rules": [],
    });
    stage.class("first", items(&[map("a", "1"), role])).await?;
    stage.class("second", items(&[map("a", "2"), map("b", "2")])).await?;
    let room = stage.namespace("pay").of_class("first").create().await?.name_any();
    stage.ready("pay", "first").await?;
    let held = stage.namespaces().get(&room).await?;
    ensure!(held.finalizers().iter().any(|finalizer| finalizer == FINALIZER), "{:?}", held.finalizers());

    // With the lock on all kinds.
    lock_all(&stage, &room).await?;
    let tenant = stage.editor("tenant").await?;
    let edit = Ask::merge(at(&room, "/configmaps/a"), json!({ "data": { "value": "3" } }));
    eventually("the lock takes effect", async || edit.clone().dry().denied(&tenant.client, "lock", &[]).await).await?;
    stage.join("pay", "second").await?;
    stage.ready("pay", "second").await?;
    stage.join("pay", "first").await?;
    stage.ready("pay", "first").await?;
    gone(&stage, &at(&room, "/configmaps/b")).await?;
    Ask::delete(at(&room, "")).done(&tenant.client).await?;
    stage.gone("pay").await?;
    stage.unbound("pay").await?;
    gone(&stage, &format!("/apis/rbac.authorization.k8s.io/v1/clusterroles/of-{room}")).await
}

#[tokio::test]
async fn c34_guardrails_are_locked_only_with_drift_repair() -> Result<()> {
    let stage = controller::open("repairs").await?;
    let class = |drift: &str| {
        let deny = json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
            "spec": { "podSelector": {}, "policyTypes": ["Ingress"] },
        });
        json!({ "resources": [deny], "drift": drift, "onDelete": "Orphan", "optOutDelay": "0s" })
    };
    stage.class("std", class("Repair")).await?;
    let room = stage.namespace("pay").of_class("std").create().await?.name_any();
    stage.ready("pay", "std").await?;
    let tenant = stage.editor("tenant").await?;
    let path = format!("/apis/networking.k8s.io/v1/namespaces/{room}/networkpolicies/deny");
    let open = Ask::merge(&path, json!({ "spec": { "ingress": [{}] } }));
    let says = ["NamespaceClass", &*stage.name("std"), &*tenant.user, "verb manage", &*room];
    open.denied(&tenant.client, "lock", &says).await?;

    stage.class("std", class("Report")).await?;
    eventually("the tenant may change it", async || open.done(&tenant.client).await).await?;
    stage.class("std", class("Repair")).await?;
    eventually("it is repaired and locked again", async || {
        let spec = stage.live(&path).await?["spec"].clone();
        ensure!(spec["ingress"].is_null(), "{spec}");
        open.clone().dry().denied(&tenant.client, "lock", &says).await
    })
    .await?;

    // Orphaned objects can be changed by the tenant.
    stage.leave("pay").await?;
    stage.unbound("pay").await?;
    open.done(&tenant.client).await.map(drop)
}

#[tokio::test]
async fn bad07_similar_names_and_terminating_classes_have_no_effect() -> Result<()> {
    let stage = controller::open("bad07").await?;
    stage.class("std", items(&[map("a", "1")])).await?;
    let class = stage.name("std");
    for (index, near) in [class.to_uppercase(), format!("{class}x"), class[1..].to_owned()].into_iter().enumerate() {
        let short = format!("near{index}");
        stage.namespace(&short).label(CLASS_LABEL, near.clone()).create().await?;
        let message = stage.not_ready(&short, "ClassNotFound").await?;
        ensure!(message.contains(&near), "{message}");
        nothing_in(&stage, &short).await?;
    }
    stage.namespace("empty").label(CLASS_LABEL, "").create().await?;

    // Kept by another finalizer, and then terminating.
    let hold = Patch::Merge(json!({ "metadata": { "finalizers": ["example.com/hold"] } }));
    stage.classes().patch(&class, &PatchParams::default(), &hold).await?;
    stage.classes().delete(&class, &DeleteParams::default()).await?;
    stage.namespace("late").of_class("std").create().await?;
    stage.not_ready("late", "ClassNotFound").await?;
    for short in ["late", "empty"] {
        nothing_in(&stage, short).await?;
    }
    ensure!(stage.binding("empty").await?.is_none(), "an empty label selects no class");
    let remove_finalizers = Patch::Merge(json!({ "metadata": { "finalizers": null } }));
    stage.classes().patch(&class, &PatchParams::default(), &remove_finalizers).await?;
    Ok(())
}

async fn nothing_in(world: &World, short: &str) -> Result<()> {
    let path = at(&world.name(short), "/configmaps?labelSelector=nsclass.io/managed");
    let found = Ask::get(path).done(&world.client()).await?;
    ensure!(found["items"] == json!([]), "{found}");
    Ok(())
}
