//! `lock.yaml`: only the operator changes and deletes the guardrails and grants of a class, and other controllers can still work with
//! them.

use anyhow::{Result, ensure};
use nsclass_shared::{identity::rank::Rank, names::DRIFT_ANNOTATION};
use nsclass_testkit::eventually;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::policies::{
    ask::Ask,
    marks::marked,
    stage::{Stage, at},
    users::TestUser,
};

pub(crate) const POLICY: &str = "lock";

const NETWORKING: &str = "networking.k8s.io/v1";
const RBAC: &str = "rbac.authorization.k8s.io/v1";

/// A user who may do everything with every object, but has none of the operator's own verbs.
async fn owner<'a>(stage: &'a Stage, short: &str) -> Result<TestUser<'a>> {
    let owner = stage.editor(short).await?;
    let verbs = ["get", "create", "update", "patch", "delete", "deletecollection", "bind", "escalate"];
    owner.may(&verbs, "*", "*", &[]).await?;
    Ok(owner)
}

/// Creates an object of a class, as the operator would; returns its path. Without a namespace, it is cluster-scoped.
async fn make(stage: &Stage, room: &str, api_version: &str, kind: &str, mut object: Value) -> Result<String> {
    ensure!(Rank::of(api_version.split_once('/').map_or("", |(group, _)| group), kind) != Rank::Plain, "{kind}");
    object["apiVersion"] = json!(api_version);
    let name = stage.name("ours");
    let api = if api_version == "v1" { "/api/v1".to_owned() } else { format!("/apis/{api_version}") };
    let place = if room.is_empty() { api } else { format!("{api}/namespaces/{room}") };
    let plural =
        if kind == "NetworkPolicy" { "networkpolicies".to_owned() } else { format!("{}s", kind.to_lowercase()) };
    let mut object = marked(stage, kind, room, &name, &object);
    object["metadata"]["namespace"] = if room.is_empty() { Value::Null } else { json!(room) };
    Ask::post(format!("{place}/{plural}"), object).done(&stage.admin).await?;
    Ok(format!("{place}/{plural}/{name}"))
}

#[tokio::test]
async fn a08_changing_guardrails_and_grants_requires_the_verb_manage() -> Result<()> {
    let stage = Stage::open("lock").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let tenant = owner(&stage, "tenant").await?;
    let manager = owner(&stage, "manager").await?;
    manager.may_manage(&[]).await?;

    let view = json!({ "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" });
    let rules = json!({ "rules": [{ "apiGroups": [""], "resources": ["pods"], "verbs": ["get"] }] });
    let subjects = json!({ "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "tess" }] });
    let kinds = [
        (
            "v1",
            "ResourceQuota",
            json!({ "spec": { "hard": { "pods": "1" } } }),
            json!({ "spec": { "hard": { "pods": "99" } } }),
        ),
        (
            "v1",
            "LimitRange",
            json!({ "spec": { "limits": [{ "type": "Pod", "max": { "cpu": "1" } }] } }),
            json!({ "spec": { "limits": [] } }),
        ),
        (NETWORKING, "NetworkPolicy", json!({ "spec": { "podSelector": {} } }), json!({ "spec": { "ingress": [{}] } })),
        (RBAC, "Role", json!({ "rules": [] }), rules.clone()),
        (RBAC, "RoleBinding", json!({ "roleRef": view }), subjects.clone()),
        (RBAC, "ClusterRole", json!({ "rules": [] }), rules),
        (RBAC, "ClusterRoleBinding", json!({ "roleRef": view }), subjects),
    ];
    for (api_version, kind, object, change) in kinds {
        let room = if kind.starts_with("Cluster") { "" } else { &*room };
        let path = make(&stage, room, api_version, kind, object).await?;
        let itself = format!("{kind}/{room}/{}", stage.name("ours"));
        let says =
            [&*itself, "is locked", &*stage.name("class"), &*tenant.user, "verb manage", room, "an input", "repairs"];
        let edit = Ask::merge(&path, change);
        edit.denied(&tenant.client, POLICY, &says).await?;
        Ask::delete(&path).denied(&tenant.client, POLICY, &says).await?;
        // Writing back an unchanged object is allowed, because migration tools do it.
        Ask::put(&path, stage.live(&path).await?).done(&tenant.client).await?;
        edit.done(&manager.client).await?;
        Ask::delete(&path).done(&manager.client).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a08_c16_the_lock_holds_for_unusual_names() -> Result<()> {
    let stage = Stage::open("lock-names").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let (tenant, roles) = (owner(&stage, "tenant").await?, format!("/apis/{RBAC}/namespaces/{room}/roles"));
    for name in ["Site Admins", "büro?#", "a\nb"] {
        let role = marked(&stage, "Role", &room, name, &json!({ "apiVersion": RBAC }));
        Ask::post(&roles, role).done(&stage.admin).await?;
        Ask::delete(format!("{roles}/{}", utf8_percent_encode(name, NON_ALPHANUMERIC)))
            .denied(&tenant.client, POLICY, &[])
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn metadata_and_status_of_a_guardrail_are_locked_too() -> Result<()> {
    let stage = Stage::open("lock-ways").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let tenant = owner(&stage, "tenant").await?;
    let policy = make(&stage, &room, NETWORKING, "NetworkPolicy", json!({ "spec": { "podSelector": {} } })).await?;
    let quota = make(&stage, &room, "v1", "ResourceQuota", json!({ "spec": { "hard": { "pods": "1" } } })).await?;
    let missing_owner = json!({ "apiVersion": "v1", "kind": "ConfigMap", "name": "gone", "uid": "u" });
    let applied =
        json!({ "apiVersion": NETWORKING, "kind": "NetworkPolicy", "spec": { "ingress": [{}], "podSelector": {} } });
    let metadata = |fields: Value| Ask::merge(&policy, json!({ "metadata": fields }));
    for way in [
        // The garbage collector deletes objects whose owner does not exist.
        metadata(json!({ "ownerReferences": [missing_owner] })),
        metadata(json!({ "finalizers": ["example.com/hold"] })),
        metadata(json!({ "managedFields": [{}] })),
        metadata(json!({ "labels": { "a": "b" } })),
        Ask::apply(&policy, "kubectl", applied),
        Ask::delete(policy.rsplit_once('/').map_or("", |(all, _)| all)),
        // The API server enforces the limits in the status.
        Ask::merge(format!("{quota}/status"), json!({ "status": { "hard": { "pods": "99" } } })),
    ] {
        way.denied(&tenant.client, POLICY, &["is locked"]).await?;
    }
    // Objects of a class with drift Report or Ignore are not locked.
    let report = json!({ "metadata": { "annotations": { DRIFT_ANNOTATION: null } } });
    Ask::merge(&policy, report).done(&stage.admin).await?;
    metadata(json!({ "labels": { "a": "b" } })).done(&tenant.client).await?;
    Ask::delete(&policy).done(&tenant.client).await?;
    Ok(())
}

#[tokio::test]
async fn built_in_controllers_can_write_locked_objects() -> Result<()> {
    let stage = Stage::open("lock-cluster").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let tenant = owner(&stage, "tenant").await?;

    // The quota controller and the API server write the status.
    let quota = make(&stage, &room, "v1", "ResourceQuota", json!({ "spec": { "hard": { "secrets": "9" } } })).await?;
    let used = |count: &'static str| {
        let (stage, quota) = (&stage, &quota);
        eventually(format!("{count} Secrets are counted"), async move || {
            let status = stage.live(quota).await?["status"].clone();
            ensure!(status["used"]["secrets"] == count, "{status}");
            Ok(())
        })
    };
    used("0").await?;
    let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "one" } });
    Ask::post(at(&room, "/secrets"), secret).done(&tenant.client).await?;
    used("1").await?;

    // Garbage collection, and an owner that removes its finalizer.
    let owner = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "owner" } });
    let owner = Ask::post(at(&room, "/configmaps"), owner).done(&tenant.client).await?;
    let range = make(&stage, &room, "v1", "LimitRange", json!({ "spec": { "limits": [] } })).await?;
    let reference =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["metadata"]["uid"] });
    let held = json!({ "metadata": { "ownerReferences": [reference], "finalizers": ["example.com/hold"] } });
    Ask::merge(&range, held).done(&stage.admin).await?;
    Ask::delete(at(&room, "/configmaps/owner")).done(&tenant.client).await?;
    eventually("it is terminating", async || {
        let metadata = stage.live(&range).await?["metadata"].clone();
        ensure!(metadata["deletionTimestamp"].is_string(), "{metadata}");
        Ok(())
    })
    .await?;
    Ask::merge(&range, json!({ "metadata": { "finalizers": null } })).done(&tenant.client).await?;
    ensure!(Ask::get(&range).send(&stage.admin).await?.is_err(), "it still exists");

    // A controller-manager whose controllers have no ServiceAccounts of their own.
    let name = "system:kube-controller-manager";
    let manager = json!({ "apiVersion": RBAC, "kind": "RoleBinding", "metadata": { "name": "manager", "namespace": room },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": name }] });
    stage.cp.apply_yaml(&manager.to_string()).await?;
    let policy = make(&stage, &room, NETWORKING, "NetworkPolicy", json!({ "spec": { "podSelector": {} } })).await?;
    let manager = stage.cp.impersonate(name, &[]);
    eventually("it deletes", async || Ask::delete(&policy).dry().done(&manager).await).await?;

    // A tenant can delete the namespace with all its objects.
    Ask::delete(at(&room, "")).done(&tenant.client).await?;
    stage.gone("pay").await
}
