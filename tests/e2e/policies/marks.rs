//! `marks.yaml`: only the operator can write marks that name the object itself. Copies of marks on other objects are allowed.

use anyhow::{Result, ensure};
use nsclass_reconcile::live::marks::{Owner, mark};
use nsclass_shared::{
    api::Drift,
    identity::{GroupKind, ObjectIdentity},
    names::FIELD_MANAGER,
};
use serde_json::{Value, json};

use crate::policies::{
    ask::Ask,
    stage::{Stage, at, namespace},
};

pub(crate) const POLICY: &str = "marks";

/// An object with the operator's marks; in core/v1, unless `rest` has another API version.
pub(crate) fn marked(stage: &Stage, kind: &str, room: &str, name: &str, rest: &Value) -> Value {
    let mut object = rest.clone();
    let group = rest["apiVersion"].as_str().and_then(|it| it.split_once('/')).map_or("", |(group, _)| group).to_owned();
    if group.is_empty() {
        object["apiVersion"] = json!("v1");
    }
    object["kind"] = json!(kind);
    object["metadata"] = json!({ "name": name });
    let identity = ObjectIdentity::new(&GroupKind { group, kind: kind.to_owned() }, Some(room), name);
    let class = stage.name("class");
    mark(&mut object, &identity, &Owner { class: &class, namespace: room, uid: "u-1" }, Drift::Repair);
    object
}

#[tokio::test]
async fn bad12_a_tenant_cannot_forge_marks() -> Result<()> {
    let stage = Stage::open("bad12-forge").await?;
    let tenant = stage.editor("tenant").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let maps = at(&room, "/configmaps");
    let forged = marked(&stage, "ConfigMap", &room, "theirs", &json!({}));
    let says = ["verb manage", &*tenant.user, &*room, "/theirs"];
    Ask::post(&maps, forged.clone()).denied(&tenant.client, POLICY, &says).await?;
    let path = format!("{maps}/theirs");
    Ask::apply(&path, "kubectl", forged.clone()).denied(&tenant.client, POLICY, &says).await?;
    // The name is generated after the policies run.
    let mut generated = forged.clone();
    generated["metadata"]["name"] = Value::Null;
    generated["metadata"]["generateName"] = json!("theirs-");
    Ask::post(&maps, generated).dry().done(&tenant.client).await?;

    // Step by step: only the mark that names the object itself is denied.
    let mut object = forged.clone();
    object["metadata"]["annotations"] = json!({ "nsclass.io/owner-namespace-uid": "u-1" });
    Ask::post(&maps, object).done(&tenant.client).await?;
    let annotations = json!({ "metadata": { "annotations": forged["metadata"]["annotations"] } });
    let proof = json!([
        { "op": "add", "path": "/metadata/annotations/nsclass.io~1object", "value": format!("/ConfigMap/{room}/theirs") },
    ]);
    for way in [
        Ask::put(&path, forged.clone()),
        Ask::merge(&path, annotations.clone()),
        Ask::strategic(&path, annotations),
        Ask::operations(&path, proof),
        Ask::apply(&path, "kubectl", forged),
    ] {
        way.denied(&tenant.client, POLICY, &says).await?;
    }
    let live = stage.live(&path).await?;
    ensure!(live["metadata"]["annotations"].get("nsclass.io/object").is_none(), "{live}");
    Ok(())
}

#[tokio::test]
async fn bad12_annotations_without_the_label_are_not_judged_and_the_label_cannot_follow() -> Result<()> {
    let stage = Stage::open("bad12-unlabelled").await?;
    let tenant = stage.editor("tenant").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let forged = marked(&stage, "Service", &room, "web", &json!({ "spec": { "ports": [{ "port": 80 }] } }));
    let mut unlabelled = forged.clone();
    unlabelled["metadata"]["labels"] = json!({});
    Ask::post(at(&room, "/services"), unlabelled).done(&tenant.client).await?;
    for (path, value) in [("/services/web", "true"), ("/services/web/status", "true"), ("/services/web", "")] {
        let label = json!({ "metadata": { "labels": { "nsclass.io/managed": value } } });
        Ask::merge(at(&room, path), label).denied(&tenant.client, POLICY, &["labels[nsclass.io/managed]"]).await?;
    }
    Ask::put(at(&room, "/services/web"), forged).denied(&tenant.client, POLICY, &["verb manage"]).await.map(drop)
}

#[tokio::test]
async fn bad12_a_tenant_cannot_change_the_marks_of_managed_objects() -> Result<()> {
    let stage = Stage::open("bad12-marks").await?;
    let tenant = stage.editor("tenant").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let service = marked(&stage, "Service", &room, "web", &json!({ "spec": { "ports": [{ "port": 80 }] } }));
    Ask::post(at(&room, "/services"), service.clone()).done(&stage.admin).await?;
    let keys = |map: &str| service["metadata"][map].as_object().cloned().unwrap_or_default();
    let mut changes =
        vec![json!({ "labels": { "nsclass.io/new": "x" } }), json!({ "annotations": { "nsclass.io/rendered": "x" } })];
    for map in ["labels", "annotations"] {
        for key in keys(map).keys() {
            changes.push(json!({ map: { key: null } }));
            changes.push(json!({ map: { key: "other" } }));
        }
    }
    for metadata in changes {
        // The status of a Service can change metadata, like that of most built-in kinds.
        for path in [at(&room, "/services/web"), at(&room, "/services/web/status")] {
            for way in [
                Ask::merge(&path, json!({ "metadata": metadata })),
                Ask::strategic(&path, json!({ "metadata": metadata })),
            ] {
                way.denied(&tenant.client, POLICY, &["verb manage", &room, "/Service/"]).await?;
            }
        }
    }
    let bare = json!({ "apiVersion": "v1", "kind": "Service", "metadata": { "name": "web" }, "spec": service["spec"] });
    Ask::put(at(&room, "/services/web"), bare).denied(&tenant.client, POLICY, &["verb manage"]).await?;
    // Other fields can be changed: that is drift, which is repaired.
    let other = json!({ "metadata": { "labels": { "team": "x" }, "annotations": { "xnsclass.io/object": "x" } } });
    Ask::merge(at(&room, "/services/web"), other).done(&tenant.client).await?;
    let manager = stage.editor("manager").await?;
    manager.may_manage(&[&room]).await?;
    let gone = json!({ "metadata": { "annotations": { "nsclass.io/object": null } } });
    Ask::merge(at(&room, "/services/web"), gone).done(&manager.client).await?;
    Ok(())
}

#[tokio::test]
async fn bad12_copied_marks_can_be_created_changed_and_removed() -> Result<()> {
    let stage = Stage::open("bad12-copy").await?;
    let tenant = stage.editor("tenant").await?;
    let (room, other) = (stage.namespace_with("pay", json!({})).await?, stage.namespace_with("tax", json!({})).await?);
    let mut copy = marked(&stage, "ConfigMap", &room, "about", &json!({}));
    for (room, name) in [(&room, "copy"), (&other, "about")] {
        copy["metadata"]["name"] = json!(name);
        copy["metadata"]["namespace"] = Value::Null;
        Ask::post(at(room, "/configmaps"), copy.clone()).done(&tenant.client).await?;
        let path = at(room, &format!("/configmaps/{name}"));
        Ask::merge(&path, json!({ "metadata": { "labels": { "nsclass.io/class": "x" } } }))
            .done(&tenant.client)
            .await?;
        Ask::merge(&path, json!({ "metadata": { "annotations": null, "labels": null } })).done(&tenant.client).await?;
    }
    // An object of another kind with the same name is another object.
    let mut secret = copy.clone();
    secret["kind"] = json!("Secret");
    secret["metadata"]["name"] = json!("about");
    Ask::post(at(&room, "/secrets"), secret).done(&tenant.client).await?;
    Ok(())
}

#[tokio::test]
async fn marks_of_cluster_scoped_objects_require_manage_on_all_bindings() -> Result<()> {
    let stage = Stage::open("marks-cluster").await?;
    let name = stage.name("kept");
    let one = stage.editor("one").await?;
    one.may_manage(&[&name]).await?;
    let all = stage.editor("all").await?;
    all.may_manage(&[]).await?;
    // Any cluster-scoped kind that users may write: here, a namespace.
    let forged = Ask::post(
        "/api/v1/namespaces",
        namespace(
            json!({ "name": name, "labels": { "nsclass.io/managed": "true" }, "annotations": { "nsclass.io/object": format!("/Namespace//{name}") } }),
        ),
    );
    forged.denied(&one.client, POLICY, &["all NamespaceClassBindings"]).await?;
    forged.dry().done(&all.client).await?;
    Ok(())
}

#[tokio::test]
async fn bad12_a_tenant_cannot_use_the_operators_field_manager() -> Result<()> {
    let stage = Stage::open("bad12-name").await?;
    let tenant = stage.editor("tenant").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let ours = marked(&stage, "ConfigMap", &room, "ours", &json!({ "data": { "a": "ours" } }));
    let path = at(&room, "/configmaps/ours");
    Ask::apply(&path, FIELD_MANAGER, ours).done(&stage.admin).await?;
    let theirs = json!({ "data": { "a": "theirs" } });
    let mut applied = theirs.clone();
    applied["apiVersion"] = json!("v1");
    applied["kind"] = json!("ConfigMap");
    applied["metadata"] = json!({ "name": "ours" });
    let says = ["field manager nsclass-controller", &*tenant.user, "/ours"];
    let in_our_name = format!("{path}?fieldManager={FIELD_MANAGER}");
    Ask::merge(&in_our_name, theirs.clone()).denied(&tenant.client, POLICY, &says).await?;
    // A change of other fields with the tenant's own field manager is allowed: the operator repairs it.
    Ask::merge(&path, theirs).done(&tenant.client).await?;
    Ask::post(
        at(&room, "/configmaps?fieldManager=nsclass-controller"),
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "their-own" }
        }),
    )
    .done(&tenant.client)
    .await?;
    Ask::apply(&path, FIELD_MANAGER, applied).denied(&tenant.client, POLICY, &["nsclass.io/", &*tenant.user]).await?;
    Ok(())
}
