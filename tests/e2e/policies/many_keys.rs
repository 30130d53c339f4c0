//! No write makes the policies search an unlimited number of keys (admission.md A26).

use anyhow::Result;
use serde_json::{Value, json};

use crate::policies::{
    ask::Ask,
    marks::marked,
    stage::{Stage, at, namespace},
};

const HUGE: usize = 20_000;

fn keys(count: usize) -> Value {
    (0..count).map(|i| (format!("k{i}"), json!(""))).collect()
}

fn finalizers(count: usize) -> Value {
    (0..count).map(|i| format!("a.b/{i}")).collect()
}

fn change(path: &str, map: &str, keys: Value) -> Ask {
    let mut body = json!({});
    body["metadata"][map] = keys;
    Ask::merge(path, body).dry()
}

/// Makes the API server stop tracking who owns the fields of an object. For [`HUGE`] keys, that tracking takes it so
/// long that a request can time out on a busy machine. These policies do not read the owners.
async fn stop_tracking_owners(stage: &Stage, path: &str) -> Result<()> {
    Ask::merge(path, json!({ "metadata": { "managedFields": [{}] } })).done(&stage.admin).await?;
    Ok(())
}

#[tokio::test]
async fn a26_a_namespace_cannot_be_filled_and_a_full_one_stays_writable() -> Result<()> {
    let stage = Stage::open("a26-namespace").await?;
    let tenant = stage.editor("tenant").await?;
    let path = at(&stage.namespace_with("empty", json!({})).await?, "");
    stop_tracking_owners(&stage, &path).await?;
    change(&path, "annotations", keys(500)).done(&tenant.client).await?;
    change(&path, "finalizers", finalizers(99)).done(&tenant.client).await?;
    for (map, many, says) in [
        ("annotations", keys(501), "at most 500 annotations, and this one would have 501"),
        ("annotations", keys(HUGE), "at most 500 annotations"),
        ("labels", keys(HUGE), "at most 100 labels"),
        ("finalizers", finalizers(100), "at most 100 finalizers, and this one would have 101"),
    ] {
        change(&path, map, many.clone()).denied(&tenant.client, "namespace-keys", &[says]).await?;
        let status = format!("{path}/status");
        change(&status, map, many).denied(&tenant.client, "namespace-keys", &[says]).await?;
    }
    // The keys of such a write are not searched, so the verb on one binding must not be enough for it.
    let mut guarded = keys(600);
    guarded["nsclass.io/ttl"] = json!("1s");
    let manager = stage.editor("manager").await?;
    manager.may_manage(&[&stage.name("empty"), &stage.name("new")]).await?;
    change(&path, "annotations", guarded.clone()).denied(&manager.client, "namespace-keys", &["at most 500"]).await?;
    let new = namespace(json!({ "name": stage.name("new"), "annotations": guarded }));
    Ask::post("/api/v1/namespaces", new).dry().denied(&manager.client, "namespace-keys", &["at most 500"]).await?;

    let full = json!({ "labels": keys(200), "annotations": keys(1000), "finalizers": finalizers(200) });
    let path = at(&stage.namespace_with("full", full).await?, "");
    for map in ["labels", "annotations"] {
        change(&path, map, json!({ "k0": "other", "k1": null, "new": "" })).done(&tenant.client).await?;
        change(&path, map, json!({ "new": "" })).denied(&tenant.client, "namespace-keys", &["remove some"]).await?;
        let swapped = change(&path, map, json!({ "k0": null, "nsclass.io/suspend": "true" }));
        swapped.denied(&tenant.client, "namespace-keys", &["nsclass.io/suspend", "verb manage"]).await?;
    }
    change(&path, "finalizers", finalizers(199)).done(&tenant.client).await?;
    Ok(())
}

#[tokio::test]
async fn a26_a_marked_object_cannot_be_filled_and_a_full_one_stays_writable() -> Result<()> {
    let stage = Stage::open("a26-marks").await?;
    let tenant = stage.editor("tenant").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let (maps, object) = (at(&room, "/configmaps"), marked(&stage, "ConfigMap", &room, "a", &json!({})));
    Ask::post(&maps, object.clone()).done(&stage.admin).await?;
    let path = format!("{maps}/a");
    stop_tracking_owners(&stage, &path).await?;
    change(&path, "finalizers", finalizers(2000)).done(&tenant.client).await?;
    change(&path, "labels", keys(HUGE)).denied(&tenant.client, "marks", &["at most 500 labels"]).await?;
    for map in ["labels", "annotations"] {
        change(&path, map, keys(490)).done(&tenant.client).await?;
        let mut many = keys(600);
        many["nsclass.io/new"] = json!("x");
        change(&path, map, many).denied(&tenant.client, "marks", &["at most 500 labels and 500 annotations"]).await?;

        Ask::merge(&path, json!({ "metadata": { map: keys(1000) } })).done(&stage.admin).await?;
        change(&path, map, json!({ "k0": "other", "k1": null, "new": "" })).done(&tenant.client).await?;
        let swapped = change(&path, map, json!({ "k0": null, "nsclass.io/new": "x" }));
        swapped.denied(&tenant.client, "marks", &["nsclass.io/new", "verb manage"]).await?;
    }

    // As after the adoption of an object that a tenant has filled.
    Ask::merge(&path, json!({ "metadata": { "labels": keys(HUGE) } })).done(&stage.admin).await?;
    change(&path, "labels", json!({ "k0": "other" })).denied(&tenant.client, "marks", &["Beyond 2,000"]).await?;
    change(&path, "annotations", json!({ "k0": "other" })).done(&tenant.client).await?;
    Ask::merge(&path, json!({ "data": { "a": "b" } })).done(&tenant.client).await?;

    // An object with copied marks has no limit, and cannot become a marked one.
    let mut copy = object;
    copy["metadata"]["name"] = json!("copy");
    copy["metadata"]["labels"] = keys(2000);
    copy["metadata"]["labels"]["nsclass.io/managed"] = json!("true");
    Ask::post(&maps, copy).done(&tenant.client).await?;
    let own = json!({ "nsclass.io/object": format!("/ConfigMap/{room}/copy") });
    change(&format!("{maps}/copy"), "annotations", own)
        .denied(&tenant.client, "marks", &["[nsclass.io/object]"])
        .await?;
    Ok(())
}
