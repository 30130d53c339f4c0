//! The author of a class needs the permissions for its objects (admission.md A01). The real webhook checks them with the real authorizer.

use anyhow::{Result, bail, ensure};
use kube::Client;
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::policies::{ask::Ask, stage::Stage, webhook};

pub(crate) const CLASSES: &str = "/apis/nsclass.io/v1alpha1/namespaceclasses";

pub(crate) fn class(name: &str, items: &[Value]) -> Value {
    json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name },
        "spec": { "resources": items },
    })
}

pub(crate) fn map(value: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": { "value": value } })
}

fn cluster_role() -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": { "name": "reads-{{ .Namespace.Name }}" },
        "rules": [{ "apiGroups": [""], "resources": ["secrets"], "verbs": ["get"] }],
    })
}

fn grant(role: &str) -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "team" },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "team" }],
    })
}

/// Sends it and returns the webhook's denial, which must contain all of `parts`.
pub(crate) async fn refused(client: &Client, ask: &Ask, parts: &[&str]) -> Result<String> {
    let status = match ask.send(client).await? {
        Ok(object) => bail!("{ask} was allowed: {object}"),
        Err(status) => status,
    };
    ensure!(status.code == 403, "{ask}: {} {}", status.code, status.message);
    for part in [&["namespaceclasses.nsclass.io\" denied the request"], parts].concat() {
        ensure!(status.message.contains(part), "{part:?} is not in {}", status.message);
    }
    Ok(status.message)
}

/// Waits until the webhook is called.
pub(crate) async fn in_force(stage: &Stage, client: &Client) -> Result<()> {
    let trial = Ask::post(CLASSES, class(&stage.name("trial"), &[cluster_role()])).dry();
    eventually("classes are validated", async || refused(client, &trial, &[]).await).await.map(drop)
}

#[tokio::test]
async fn a01_a_class_author_needs_the_permissions_for_its_objects() -> Result<()> {
    let stage = webhook::open("a01").await?;
    let tenant = stage.editor("tenant").await?;
    tenant.may(&["get", "create", "update", "patch"], "nsclass.io", "namespaceclasses", &[]).await?;
    in_force(&stage, &tenant.client).await?;
    let name = stage.name("std");
    let path = format!("{CLASSES}/{name}");

    // The stock role `edit` grants this everywhere.
    Ask::post(CLASSES, class(&name, &[map("1")])).done(&tenant.client).await?;
    // A05: every missing permission, in one response.
    let items = [map("2"), cluster_role(), grant("admin"), grant("{{ .Namespace.Name }}")];
    let says = [
        &*format!("user \"{}\"", tenant.user),
        "spec.resources[1] (rbac.authorization.k8s.io/v1/ClusterRole",
        "cannot create, patch, delete, escalate clusterroles.rbac.authorization.k8s.io",
        "spec.resources[2] (rbac.authorization.k8s.io/v1/RoleBinding team): user",
        "cannot bind clusterroles.rbac.authorization.k8s.io/admin",
        "cannot create, patch, delete rolebindings.rbac.authorization.k8s.io",
        "grant you a ClusterRole with this rule by a ClusterRoleBinding",
    ];
    let named = class(&name, &items[..3]);
    for way in [
        Ask::merge(&path, json!({ "spec": named["spec"] })),
        Ask::apply(&path, "kubectl", named.clone()),
        Ask::operations(&path, json!([{ "op": "replace", "path": "/spec", "value": named["spec"] }])),
    ] {
        refused(&tenant.client, &way, &says).await?;
        refused(&tenant.client, &way.dry(), &says).await?;
    }
    // The controller may write the status in between, so that the replacement is a conflict.
    eventually("a replacement is validated", async || {
        let mut whole = stage.live(&path).await?;
        whole["spec"] = named["spec"].clone();
        refused(&tenant.client, &Ask::put(&path, whole), &says).await
    })
    .await?;
    let templated = Ask::merge(&path, json!({ "spec": { "resources": [items[3]] } }));
    refused(&tenant.client, &templated, &["cannot bind clusterroles.rbac.authorization.k8s.io in all namespaces"])
        .await?;

    // Items of an admin are kept when the tenant edits the others, and the tenant may not change them.
    Ask::merge(&path, json!({ "spec": { "resources": [cluster_role(), map("2")] } })).done(&stage.admin).await?;
    Ask::merge(&path, json!({ "spec": { "resources": [map("3"), cluster_role()] } })).done(&tenant.client).await?;
    let mut more = cluster_role();
    more["rules"][0]["verbs"] = json!(["*"]);
    let more = Ask::merge(&path, json!({ "spec": { "resources": [map("3"), more] } }));
    refused(&tenant.client, &more, &["escalate"]).await?;
    // The spec is unchanged, so this is not validated.
    Ask::merge(&path, json!({ "metadata": { "labels": { "team": "blue" } } })).done(&tenant.client).await?;
    // A kind that is not served needs permissions on its group.
    let later = json!({ "apiVersion": "later.example/v1", "kind": "Later", "metadata": { "name": "x" } });
    let later = Ask::merge(&path, json!({ "spec": { "resources": [later] } }));
    refused(&tenant.client, &later, &["cannot create, patch, delete *.later.example"]).await?;
    later.dry().done(&stage.admin).await?;
    Ok(())
}

#[tokio::test]
async fn a01_a_service_account_needs_the_permissions_as_well() -> Result<()> {
    let stage = webhook::open("a01-robot").await?;
    let room = stage.namespace_with("gitops", json!({})).await?;
    let robot = stage.cp.client(&stage.cp.service_account(&room, "robot").await?);
    let rights = |verbs: &str| {
        format!(
            "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{ name: {room} }}
rules:
- {{ apiGroups: [nsclass.io], resources: [namespaceclasses], verbs: [get, create, patch] }}
- {{ apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], verbs: [{verbs}] }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{ name: {room} }}
roleRef: {{ apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {room} }}
subjects: [{{ kind: ServiceAccount, namespace: {room}, name: robot }}]
"
        )
    };
    let class =
        Ask::apply(format!("{CLASSES}/{}", stage.name("std")), "flux", class(&stage.name("std"), &[cluster_role()]));
    stage.cp.apply_yaml(&rights("create, patch, delete")).await?;
    let who = format!("system:serviceaccount:{room}:robot");
    let lacks = ["cannot escalate clusterroles.rbac.authorization.k8s.io", &*who];
    eventually("the service account lacks one permission", async || refused(&robot, &class, &lacks).await).await?;
    stage.cp.apply_yaml(&rights("create, patch, delete, escalate")).await?;
    eventually("the service account may write the class", async || class.done(&robot).await).await?;
    Ok(())
}

#[tokio::test]
async fn c66_the_author_of_a_selector_needs_to_patch_namespaces() -> Result<()> {
    let stage = webhook::open("c66-author").await?;
    let (author, team) = (stage.new_user("author")?, stage.name("team"));
    author.may(&["create", "patch", "use"], "nsclass.io", "namespaceclasses", &[]).await?;
    in_force(&stage, &author.client).await?;
    Ask::post(CLASSES, class(&team, &[grant("admin")])).done(&stage.admin).await?;
    let selector = json!({ "matchLabels": { "kubernetes.io/metadata.name": stage.name("other") } });
    let mut including = class(&stage.name("mine"), &[]);
    including["spec"] = json!({ "includes": [team], "namespaceSelector": selector });
    let edit = Ask::merge(format!("{CLASSES}/{team}"), json!({ "spec": { "namespaceSelector": selector } }));
    let changes = [edit, Ask::post(CLASSES, including)];
    for change in &changes {
        refused(&author.client, change, &["spec.namespaceSelector", "cannot patch namespaces"]).await?;
    }
    author.may(&["patch"], "", "namespaces", &[]).await?;
    for change in changes {
        change.dry().done(&author.client).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a01_reordering_the_items_for_one_object_is_an_edit_of_them() -> Result<()> {
    let stage = webhook::open("a01-order").await?;
    let (author, team) = (stage.editor("author").await?, stage.name("team"));
    author.may(&["create", "patch"], "nsclass.io", "namespaceclasses", &[]).await?;
    in_force(&stage, &author.client).await?;
    let when = |role: &str| {
        let mut item = grant(role);
        item["metadata"]["annotations"] = json!({ "nsclass.io/when": format!("var.nsclass.io/{role}") });
        item
    };
    Ask::post(CLASSES, class(&team, &[when("view"), when("admin"), map("1")])).done(&stage.admin).await?;
    let order = |items: &[Value]| Ask::merge(format!("{CLASSES}/{team}"), json!({ "spec": { "resources": items } }));
    order(&[map("1"), when("view"), when("admin")]).done(&author.client).await?;
    let swap = order(&[map("1"), when("admin"), when("view")]);
    refused(&author.client, &swap, &["cannot bind clusterroles.rbac.authorization.k8s.io/admin"]).await?;
    Ok(())
}
