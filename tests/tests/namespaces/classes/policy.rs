//! Items that a class must not have (class.md C14, C15, C19–C23), without admission.

use anyhow::{Result, ensure};
use nsclass_testkit::{Identity, eventually};
use serde_json::{Value, json};

use crate::{
    helpers::{
        classes::{Stage, config_map, ensure_maps, follows, items, objects, refused, says},
        plans::nsclass,
    },
    namespaces::classes::configuration::Configured,
};

const RBAC: &str = "rbac.authorization.k8s.io/v1";

/// Checks for each case that a class with this item and a valid one is refused, with these words in the message.
async fn ensure_each_is_refused(world: &Stage, reason: &str, cases: &[(&str, Value, &[&str])]) -> Result<()> {
    for (short, item, _) in cases {
        world.class(short, items(&[config_map("beside", &json!({})), item.clone()])).await?;
        world.namespace(short).of_class(short).create().await?;
    }
    for (short, _, parts) in cases {
        let message = world.not_ready(short, reason).await?;
        says(&message, &[&["spec.resources[1]"], *parts].concat())?;
        says(&refused(world, short).await?, parts)?;
        ensure_maps(world, short, &["beside"]).await?;
    }
    Ok(())
}

fn with(mut item: Value, field: &str, value: &Value) -> Value {
    item["metadata"][field] = value.clone();
    item
}

#[tokio::test]
async fn bad08_an_item_with_metadata_that_a_class_cannot_set_is_not_applied() -> Result<()> {
    let world = Stage::open("bad08").await?;
    let map = || config_map("bad", &json!({}));
    let owner = json!([{ "apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": "6e2a5f4c-0000-4000-8000-000000000000" }]);
    let role = json!({ "apiVersion": RBAC, "kind": "ClusterRole", "metadata": { "name": "x-{{ .Namespace.Name }}" } });
    ensure_each_is_refused(
        &world,
        "InvalidManifest",
        &[
            ("owner", with(map(), "ownerReferences", &owner), &["metadata.ownerReferences", "remove the field"]),
            (
                "finalizer",
                with(map(), "finalizers", &json!(["example.com/x"])),
                &["metadata.finalizers", "remove the field"],
            ),
            ("generate", with(map(), "generateName", &json!("x-")), &["metadata.generateName", "remove the field"]),
            ("uid", with(map(), "uid", &json!("6e2a5f4c")), &["metadata.uid", "remove the field"]),
            ("version", with(map(), "resourceVersion", &json!("1")), &["metadata.resourceVersion", "remove the field"]),
            ("forged", with(map(), "labels", &json!({ "nsclass.io/managed": "true" })), &["reserved for the operator"]),
            ("scope", with(role, "namespace", &json!("default")), &["metadata.namespace", "is cluster-scoped"]),
        ],
    )
    .await
}

#[tokio::test]
async fn bad08_an_item_in_another_namespace_is_not_rendered() -> Result<()> {
    let world = Stage::open("bad08-ns").await?;
    world
        .class(
            "std",
            items(&[config_map("a", &json!({})), with(config_map("b", &json!({})), "namespace", &json!("default"))]),
        )
        .await?;
    world.namespace("pay").of_class("std").create().await?;
    let message = world.not_ready("pay", "RenderFailed").await?;
    says(&message, &["spec.resources[1].metadata.namespace", r#"policy.permit lacks "*/ConfigMap in default""#])?;
    ensure_maps(&world, "pay", &["a"]).await
}

#[tokio::test]
async fn c22_a_class_cannot_have_kinds_that_are_denied_by_default() -> Result<()> {
    let world = Stage::open("c22").await?;
    let object = |api_version: &str, kind: &str, name: &str, fields: Value| {
        let mut item = fields;
        item["apiVersion"] = json!(api_version);
        item["kind"] = json!(kind);
        item["metadata"]["name"] = json!(name);
        item
    };
    let aggregated = json!({ "metadata": { "labels": { "rbac.authorization.k8s.io/aggregate-to-view": "true" } } });
    ensure_each_is_refused(
        &world,
        "GVKDenied",
        &[
            ("binding", object(RBAC, "ClusterRoleBinding", "x", json!({})), &["ClusterRoleBinding x", "built-in rule"]),
            (
                "list",
                object("v1", "ConfigMapList", "x", json!({ "items": [] })),
                &["v1/ConfigMapList", "not part of a list"],
            ),
            ("namespace", object("v1", "Namespace", "x", json!({})), &["v1/Namespace", "cannot create namespaces"]),
            (
                "own",
                object("nsclass.io/v1alpha1", "NamespaceClass", "x", json!({})),
                &["nsclass.io/v1alpha1/NamespaceClass"],
            ),
            (
                "webhook",
                object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "x", json!({})),
                &["ValidatingWebhookConfiguration", "admission for the whole cluster"],
            ),
            (
                "priority",
                object("scheduling.k8s.io/v1", "PriorityClass", "x", json!({ "value": 1 })),
                &["PriorityClass", "built-in rule"],
            ),
            (
                "view",
                object(RBAC, "ClusterRole", "x-{{ .Namespace.Name }}", aggregated),
                &["ClusterRole", "such as view"],
            ),
            ("root-ca", object("v1", "ConfigMap", "kube-root-ca.crt", json!({})), &["ConfigMap kube-root-ca.crt"]),
        ],
    )
    .await
}

#[tokio::test]
async fn c23_an_item_whose_rendered_values_are_denied_is_not_applied() -> Result<()> {
    let world = Stage::open("c23-value").await?;
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "s", "annotations": { "kubernetes.io/service-account.name": "default" } },
        "type": "{{ .Namespace.Annotations.type | default \"Opaque\" }}",
    });
    world.class("std", items(&[config_map("a", &json!({})), secret])).await?;
    world.namespace("bad").of_class("std").annotation("type", "kubernetes.io/service-account-token").create().await?;
    world.namespace("good").of_class("std").create().await?;
    world.ready("good", "std").await?;
    says(
        &world.not_ready("bad", "GVKDenied").await?,
        &["spec.resources[1].kind (v1/Secret s)", "tokens that do not expire"],
    )?;
    ensure_maps(&world, "bad", &["a"]).await
}

#[tokio::test]
async fn c23_existing_objects_of_a_newly_denied_kind_are_kept() -> Result<()> {
    let world = Stage::open("c23").await?;
    let budget = |min: u8| {
        json!({
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": { "name": "web" },
            "spec": { "minAvailable": min, "selector": { "matchLabels": { "app": "web" } } },
        })
    };
    // Only during this test: no other test uses this kind.
    let map = |v: &str| config_map("a", &json!({ "v": v }));
    let configured = Configured::begin(&world).await?;
    world.class("std", items(&[map("1"), budget(1)])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let budgets = objects(&world, "pay", "policy/v1", "PodDisruptionBudget", "poddisruptionbudgets");
    // Its status belongs to the cluster.
    let ours = async || {
        let found = budgets.get("web").await?;
        anyhow::Ok((found.metadata.uid, found.metadata.labels, found.metadata.annotations, found.data["spec"].clone()))
    };
    let before = ours().await?;
    configured.set("policy: { deny: [policy/v1/PodDisruptionBudget] }")?;
    let message = world.not_ready("pay", "GVKDenied").await?;
    says(
        &message,
        &[
            "spec.resources[1].kind (policy/v1/PodDisruptionBudget web)",
            "\"policy/v1/PodDisruptionBudget\" of policy.deny",
        ],
    )?;
    ensure!(ours().await? == before, "it was changed");
    // An edit of the item waits.
    let edited = world.class("std", items(&[map("2"), budget(2)])).await?;
    says(&refused(&world, "std").await?, &["policy/v1/PodDisruptionBudget is denied"])?;
    ensure!(ours().await? == before, "it was changed");
    configured.set("")?;
    follows(&world, "pay", &edited).await?;
    ensure!(budgets.get("web").await?.data["spec"]["minAvailable"] == 2, "the edit was not applied");
    configured.end().await
}

fn team_binding(group: &str) -> Value {
    json!({
        "apiVersion": RBAC, "kind": "RoleBinding", "metadata": { "name": "team" },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": group }],
    })
}

#[tokio::test]
async fn c19_rbac_objects_cannot_use_values_that_tenants_can_set() -> Result<()> {
    let world = Stage::open("c19").await?;
    let cluster_role = json!({
        "apiVersion": RBAC, "kind": "ClusterRole", "metadata": { "name": "x-{{ .Namespace.Labels.team }}" }, "rules": [],
    });
    ensure_each_is_refused(
        &world,
        "RenderFailed",
        &[
            (
                "subject",
                team_binding("{{ .Namespace.Labels.team | default \"x\" }}"),
                &["subjects[0].name", ".Namespace.Labels.team"],
            ),
            ("name", cluster_role, &["metadata.name", "the name of a cluster-scoped object"]),
        ],
    )
    .await
}

#[tokio::test]
async fn c19_a_stored_guardrail_that_reads_a_key_of_tenants_is_applied_and_fails_the_check() -> Result<()> {
    let world = Stage::open("c19-check").await?;
    let hard = json!({ "pods": "{{ .Namespace.Labels.allowed-pods }}" });
    let quota =
        json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "few" }, "spec": { "hard": hard } });
    world.class("std", items(&[quota])).await?;
    world.namespace("pay").of_class("std").label("allowed-pods", "4").create().await?;
    world.ready("pay", "std").await?;

    let (code, said) = nsclass(world.cp, &Identity::Admin, &["check", "--timeout=1"]).await?;

    ensure!(code == 1, "{said}");
    let remedy = said.lines().find(|line| line.contains("policy.guardedKeys")).unwrap_or(&said);
    says(remedy, &["add these keys", "allowed-pods"])
}

#[tokio::test]
async fn c50_a_role_binding_is_deleted_with_the_guarded_key_that_it_uses() -> Result<()> {
    let world = Stage::open("c50-withdrawn").await?;
    world.class("std", items(&[team_binding("{{ .Namespace.Labels.var.nsclass.io/team }}")])).await?;
    let names: Vec<String> = (0..5).map(|number| format!("n{number}")).collect();
    for name in &names {
        world.namespace(name).of_class("std").label("var.nsclass.io/team", "blue").create().await?;
        world.ready(name, "std").await?;
    }
    for name in &names {
        world.label(name, "var.nsclass.io/team", None).await?;
    }
    for name in &names {
        eventually(format!("the RoleBinding in {name} is deleted"), async || {
            let grant = objects(&world, name, RBAC, "RoleBinding", "rolebindings").get_opt("team").await?;
            ensure!(grant.is_none(), "it still exists");
            Ok(())
        })
        .await?;
        says(&world.not_ready(name, "RenderFailed").await?, &["var.nsclass.io/team"])?;
    }
    Ok(())
}
