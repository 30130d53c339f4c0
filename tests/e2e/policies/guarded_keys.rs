//! `namespace-keys.yaml`: setting guarded keys and keys under nsclass.io/ on a namespace requires the verb `manage`.

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_shared::names::{CLASS_LABEL, FINALIZER, LOCKED_KEYS_ANNOTATION};
use nsclass_testkit::{OPERATOR_NAMESPACE, eventually, policies};
use serde_json::{Value, json};

use crate::policies::{
    ask::Ask,
    controller,
    stage::{SCOPE_LABEL, Stage, at},
    ways::Change,
};

const POLICY: &str = "namespace-keys";

fn key<'a>(map: &'a str, key: &'a str, value: Option<&'a str>) -> Change<'a> {
    Change { map, key, value }
}

#[tokio::test]
async fn bad12_a_tenant_cannot_suspend_a_namespace_or_set_guarded_keys() -> Result<()> {
    let stage = Stage::open("bad12-keys").await?;
    let tenant = stage.editor("tenant").await?;
    let name = stage.namespace_with("pay", json!({})).await?;
    let live = stage.live(&at(&name, "")).await?;
    let guarded = [
        ("annotations", "nsclass.io/suspend"),
        ("labels", "nsclass.io/suspend"),
        ("annotations", "nsclass.io/name"),
        ("labels", "var.nsclass.io/team"),
        ("annotations", "var.nsclass.io/team"),
        ("labels", "a.b.nsclass.io/c"),
    ];
    for (map, guarded) in guarded {
        let set = key(map, guarded, Some("true"));
        let place = format!("metadata.{map}[{guarded}]");
        let says = [&*place, &*tenant.user, "verb manage", "NamespaceClassBinding", "ClusterRoleBinding"];
        for way in set.ways(&live) {
            way.denied(&tenant.client, POLICY, &[&says[..], &[&*name]].concat()).await?;
        }
        for creation in set.creations(&stage.name("new")) {
            creation.denied(&tenant.client, POLICY, &says).await?;
        }
    }
    ensure!(stage.live(&at(&name, "")).await? == live, "something was written");

    let trusted = json!({ "annotations": { "nsclass.io/suspend": "true", "var.nsclass.io/team": "blue" } });
    let name = stage.namespace_with("tax", trusted).await?;
    let live = stage.live(&at(&name, "")).await?;
    for way in
        [None, Some("red")].iter().flat_map(|value| key("annotations", "var.nsclass.io/team", *value).ways(&live))
    {
        way.denied(&tenant.client, POLICY, &["metadata.annotations[var.nsclass.io/team]"]).await?;
    }
    let all = Ask::merge(at(&name, ""), json!({ "metadata": { "annotations": null } }));
    all.denied(&tenant.client, POLICY, &["and 1 more"]).await?;
    ensure!(stage.live(&at(&name, "")).await? == live, "something was written");
    Ok(())
}

#[tokio::test]
async fn bad12_a_tenant_cannot_change_the_operators_finalizer() -> Result<()> {
    let stage = Stage::open("bad12-final").await?;
    let tenant = stage.editor("tenant").await?;
    let name = stage.namespace_with("pay", json!({ "finalizers": ["example.com/theirs"] })).await?;
    let finalizers = |list: Value| Ask::merge(at(&name, ""), json!({ "metadata": { "finalizers": list } }));
    let says = ["metadata.finalizers[nsclass.io/finalizer]", "verb manage"];
    finalizers(json!(["example.com/theirs", FINALIZER])).denied(&tenant.client, POLICY, &says).await?;
    let mut whole = stage.live(&at(&name, "")).await?;
    whole["spec"]["finalizers"] = json!(["kubernetes", "nsclass.io/stay"]);
    Ask::put(at(&name, "/finalize"), whole).denied(&tenant.client, POLICY, &["nsclass.io/stay"]).await?;
    finalizers(json!(["example.com/theirs", FINALIZER])).done(&stage.admin).await?;
    finalizers(json!(["example.com/theirs"])).denied(&tenant.client, POLICY, &says).await?;
    // Other finalizers are allowed.
    finalizers(json!([FINALIZER])).done(&tenant.client).await?;
    finalizers(json!([])).done(&stage.admin).await?;
    Ok(())
}

#[tokio::test]
async fn the_verb_manage_can_be_granted_for_one_or_all_namespaces() -> Result<()> {
    let stage = Stage::open("manage").await?;
    let (pay, tax) = (stage.namespace_with("pay", json!({})).await?, stage.namespace_with("tax", json!({})).await?);
    let one = stage.editor("one").await?;
    one.may_manage(&[&pay]).await?;
    let all = stage.editor("all").await?;
    all.may_manage(&[]).await?;
    let set = key("annotations", "nsclass.io/suspend", Some("true"));
    for (name, mine) in [(&pay, true), (&tax, false)] {
        for way in set.ways(&stage.live(&at(name, "")).await?) {
            way.clone().dry().done(&all.client).await?;
            if mine {
                way.dry().done(&one.client).await?;
            } else {
                way.denied(&one.client, POLICY, &[name]).await?;
            }
        }
    }
    for creation in set.creations(&stage.name("new")) {
        creation.clone().dry().done(&all.client).await?;
        creation.denied(&one.client, POLICY, &[]).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c19_keys_listed_in_the_policy_are_guarded() -> Result<()> {
    let stage = Stage::open("c19-keys").await?;
    let tenant = stage.editor("tenant").await?;
    let name = stage.namespace_with("pay", json!({})).await?;
    // A key that no other test uses.
    let owner = format!("{}.example.com/owner", stage.name("keys"));
    let installed = policies::with_keys(&policies::policy(POLICY)?, "scopeLabels", &[SCOPE_LABEL]);
    let listed = policies::with_keys(&installed, "guardedKeys", &[&owner]);
    ensure!(listed.contains(&owner), "the policy no longer has an empty list of guarded keys");
    stage.cp.apply_yaml(&listed).await?;
    let set = Ask::merge(at(&name, ""), json!({ "metadata": { "labels": { &*owner: "blue" } } }));
    let place = format!("metadata.labels[{owner}]");
    eventually("the key is guarded", async || set.clone().dry().denied(&tenant.client, POLICY, &[&place]).await)
        .await?;
    let live = stage.live(&at(&name, "")).await?;
    for way in ["labels", "annotations"].iter().flat_map(|map| key(map, &owner, Some("blue")).ways(&live)) {
        way.denied(&tenant.client, POLICY, &[&owner]).await?;
    }
    set.done(&stage.admin).await?;
    Ok(())
}

#[tokio::test]
async fn c57_a_tenant_cannot_change_the_keys_that_the_class_sets() -> Result<()> {
    let stage = Stage::open("c57").await?;
    let tenant = stage.editor("tenant").await?;
    let (enforce, note) = ("pod-security.kubernetes.io/enforce", "example.com/note");
    let metadata = json!({
        "labels": { enforce: "restricted" },
        "annotations": { note: "a", LOCKED_KEYS_ANNOTATION: format!("{enforce},{note}") },
    });
    let name = stage.namespace_with("pay", metadata).await?;
    let live = stage.live(&at(&name, "")).await?;
    for (map, locked) in [("labels", enforce), ("annotations", note), ("annotations", LOCKED_KEYS_ANNOTATION)] {
        for way in [None, Some("privileged")].iter().flat_map(|value| key(map, locked, *value).ways(&live)) {
            let place = format!("metadata.{map}[{locked}]");
            way.denied(&tenant.client, POLICY, &[&place, &tenant.user, "verb manage", "its class sets"]).await?;
        }
    }
    ensure!(stage.live(&at(&name, "")).await? == live, "something was written");
    for way in key("labels", "pod-security.kubernetes.io/warn", Some("restricted")).ways(&live) {
        way.dry().done(&tenant.client).await?;
    }
    tenant.may_manage(&[&name]).await?;
    for way in key("labels", enforce, Some("baseline")).ways(&live) {
        way.dry().done(&tenant.client).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c57_the_controller_locks_the_keys_that_it_sets() -> Result<()> {
    let stage = controller::open("c57-controller").await?;
    let tenant = stage.editor("tenant").await?;
    let enforce = "pod-security.kubernetes.io/enforce";
    let map = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" } });
    let metadata = json!({ "labels": { enforce: "baseline" } });
    stage.class("std", json!({ "resources": [map], "namespaceMetadata": metadata, "optOutDelay": "0s" })).await?;
    let name = stage.namespace("pay").of_class("std").create().await?.name_any();
    stage.ready("pay", "std").await?;
    let weaker = Ask::merge(at(&name, ""), json!({ "metadata": { "labels": { enforce: null } } }));
    weaker.denied(&tenant.client, POLICY, &[enforce]).await?;
    stage.leave("pay").await?;
    eventually("the key is unlocked", async || {
        let labels = stage.live(&at(&name, "")).await?["metadata"]["labels"].clone();
        ensure!(labels.get(enforce).is_none(), "{labels}");
        Ok(())
    })
    .await?;
    Ask::merge(at(&name, ""), json!({ "metadata": metadata })).done(&tenant.client).await?;
    Ok(())
}

#[tokio::test]
async fn s50_a_namespace_has_at_most_100_labels() -> Result<()> {
    let stage = Stage::open("s50-labels").await?;
    let labels = |count: usize| (0..count).map(|i| (format!("tess/{i}"), json!("x"))).collect::<Value>();
    let tess = stage.editor("tess").await?;
    let name = stage.namespace_with("pay", json!({})).await?;
    // The API server sets one label itself.
    let most = Ask::merge(at(&name, ""), json!({ "metadata": { "labels": labels(99) } }));
    most.done(&tess.client).await?;
    let more = Ask::merge(at(&name, ""), json!({ "metadata": { "labels": labels(100) } }));
    more.denied(&tess.client, "namespace-keys", &["at most 100 labels", "would have 101"]).await?;
    Ok(())
}

#[tokio::test]
async fn c57_a_namespace_with_100_labels_gets_the_labels_of_its_class() -> Result<()> {
    let stage = controller::open("c57-full").await?;
    let enforce = "pod-security.kubernetes.io/enforce";
    let mut labels: Value = (0..98).map(|i| (format!("tenant/{i}"), json!("x"))).collect();
    labels[CLASS_LABEL] = json!(stage.name("std"));
    let name = stage.namespace_with("pay", json!({ "labels": labels })).await?;
    stage.class("std", json!({ "namespaceMetadata": { "labels": { enforce: "restricted" } } })).await?;
    stage.ready("pay", "std").await?;
    let live = stage.namespaces().get(&name).await?;
    ensure!(live.labels().len() > 100 && live.labels()[enforce] == "restricted", "{:?}", live.labels());

    // A tenant can still change labels, and cannot add any, even with the verb on this binding.
    let tenant = stage.editor("tenant").await?;
    tenant.may_manage(&[&name]).await?;
    let set = |key: &str| Ask::merge(at(&name, ""), json!({ "metadata": { "labels": { key: "y" } } }));
    set("tenant/0").done(&tenant.client).await?;
    set("tenant/new").denied(&tenant.client, POLICY, &["at most 100 labels"]).await?;
    Ok(())
}

#[tokio::test]
async fn s11_a_tenant_cannot_change_a_scope_label_of_a_namespace_that_has_a_class() -> Result<()> {
    let stage = Stage::open("s11").await?;
    let (tenant, class) = (stage.editor("tenant").await?, stage.name("std"));
    let place = format!("metadata.labels[{SCOPE_LABEL}]");
    for (short, before, after) in
        [("set", None, Some("a")), ("change", Some("a"), Some("b")), ("remove", Some("a"), None)]
    {
        let labels = before.map_or(json!({}), |value| json!({ SCOPE_LABEL: value }));
        let name = stage.namespace_with(short, json!({ "labels": labels })).await?;
        let change = Ask::merge(at(&name, ""), json!({ "metadata": { "labels": { SCOPE_LABEL: after } } }));
        change.clone().dry().done(&tenant.client).await?;
        stage.label(short, CLASS_LABEL, Some(&class)).await?;
        for way in key("labels", SCOPE_LABEL, after).ways(&stage.live(&at(&name, "")).await?) {
            way.denied(&tenant.client, POLICY, &[&place, "verb manage"]).await?;
        }
        tenant.may_manage(&[&name]).await?;
        change.done(&tenant.client).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a09_the_controller_cannot_give_a_namespace_an_owner() -> Result<()> {
    let stage = controller::open("a09").await?;
    let name = stage.namespace_with("pay", json!({})).await?;
    let owner = json!({ "apiVersion": "v1", "kind": "Namespace", "name": stage.name("gone"), "uid": "0" });
    let own = Ask::merge(at(&name, ""), json!({ "metadata": { "ownerReferences": [owner] } })).dry();
    let controller =
        stage.cp.impersonate(&format!("system:serviceaccount:{OPERATOR_NAMESPACE}:nsclass-controller"), &[]);
    own.denied(&controller, POLICY, &["metadata.ownerReferences", "verb delete"]).await?;

    // Admins and other operators are not affected.
    own.done(&stage.admin).await?;
    let other = stage.new_user("other")?;
    other.may(&["patch"], "", "namespaces", &[]).await?;
    own.done(&other.client).await?;
    Ok(())
}
