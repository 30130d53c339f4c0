//! A class with inputs, and typos in the keys of its namespace (class.md C120, C121).

use anyhow::{Result, ensure};
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_shared::api::NamespaceClassBinding;
use nsclass_testkit::{Identity, eventually, says};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, follows, objects},
    plans::nsclass,
};

const RBAC: &str = "rbac.authorization.k8s.io/v1";

fn class() -> Value {
    json!({
        "values": { "cpu": 8 },
        "inputs": {
            "admins": { "type": "list", "required": true },
            "cpu": { "type": "quantity", "default": "{{ .Values.cpu }}" },
            "open": { "type": "boolean", "default": true },
        },
        "resources": [
            { "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": { "hard": { "cpu": "{{ .Inputs.cpu }}" } } },
            {
                "apiVersion": RBAC, "kind": "RoleBinding",
                "metadata": { "name": "admins", "annotations": { "nsclass.io/when": ".Inputs.open=true" } },
                "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
                "subjects": [{ "nsclass.io/for-each": ".Inputs.admins", "kind": "Group", "name": "{{ .Item }}" }],
            },
        ],
    })
}

#[tokio::test]
async fn c120_c121_a_bad_value_holds_back_first_access_keeps_the_quota_and_lets_a_group_leave() -> Result<()> {
    let world = Stage::open("c121").await?;
    let quotas = objects(&world, "shop", "v1", "ResourceQuota", "resourcequotas");
    let grants = objects(&world, "shop", RBAC, "RoleBinding", "rolebindings");
    let annotate = async |name: &str, value: Option<&str>| {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { format!("var.nsclass.io/{name}"): value } } }));
        world.namespaces().patch(&world.name("shop"), &PatchParams::default(), &patch).await
    };
    let has = async |cpu: &str, admins: Option<usize>| {
        eventually(format!("the quota has {cpu} CPUs, and there are {admins:?} admins"), async || {
            let (quota, grant) = (quotas.get("compute").await?, grants.get_opt("admins").await?);
            ensure!(quota.data["spec"]["hard"]["cpu"] == cpu, "{quota:?}");
            ensure!(
                grant.as_ref().and_then(|grant| grant.data["subjects"].as_array()).map(Vec::len) == admins,
                "{grant:?}"
            );
            Ok(())
        })
        .await
    };
    world.class("team", class()).await?;
    let shop = world.namespace("shop").of_class("team").annotation("var.nsclass.io/admins", "devs,leavers");
    shop.annotation("var.nsclass.io/cpu", "16GB").create().await?;
    let message = world.not_ready("shop", "RenderFailed").await?;
    ensure!(message.contains(r#"var.nsclass.io/cpu cannot be "16GB"; write a quantity"#), "{message}");
    ensure!(grants.get_opt("admins").await?.is_none() && quotas.get_opt("compute").await?.is_none());

    let (_, said) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("shop")]).await?;
    says(&said, &["not there, because it fails or waits: RoleBinding admins"])?;

    annotate("cpu", None).await?;
    has("8", Some(2)).await?;
    annotate("cpu", Some("2")).await?;
    annotate("admins", Some("devs,leavers,system:all")).await?;
    has("2", Some(2)).await?;
    let (_, said) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("shop")]).await?;
    says(&said, &["!! admins: ", "ok cpu: "])?;

    annotate("cpu", Some("lots")).await?;
    annotate("admins", Some("devs")).await?;
    has("2", Some(1)).await?;
    quotas.delete("compute", &DeleteParams::default()).await?;
    has("2", Some(1)).await?;

    annotate("open", Some("True")).await?;
    has("2", None).await
}

#[tokio::test]
async fn c45_c121_a_lost_binding_hides_no_grant_although_every_item_fails() -> Result<()> {
    let world = Stage::open("c121-lost").await?;
    let grants = objects(&world, "shop", RBAC, "RoleBinding", "rolebindings");
    let mut spec = class();
    spec["resources"] = json!([spec["resources"][1]]);
    spec["inputs"]["open"] = json!({});
    spec["resources"][0]["metadata"]["annotations"]["nsclass.io/when"] = json!(".Inputs.open!=false");
    let first = world.class("team", spec.clone()).await?;
    let shop = world.namespace("shop").of_class("team").annotation("var.nsclass.io/admins", "stays,leaves");
    shop.annotation("var.nsclass.io/open", "yes").create().await?;
    follows(&world, "shop", &first).await?;
    spec["inputs"]["open"] = json!({ "type": "boolean" });
    world.class("team", spec).await?;
    world.not_ready("shop", "RenderFailed").await?;
    grants.get("admins").await?;

    Api::<NamespaceClassBinding>::all(world.client()).delete(&world.name("shop"), &DeleteParams::default()).await?;
    let patch = Patch::Merge(json!({ "metadata": { "annotations": { "var.nsclass.io/admins": "stays,joins" } } }));
    world.namespaces().patch(&world.name("shop"), &PatchParams::default(), &patch).await?;
    eventually("only the removed group has lost its role", async || {
        let subjects = grants.get("admins").await?.data["subjects"].take();
        let status = world.binding("shop").await?.and_then(|binding| binding.status).unwrap_or_default();
        ensure!(subjects.as_array().map(Vec::len) == Some(1), "{subjects}");
        says(status.remaining_access().unwrap_or_default(), &[r#"ClusterRole view to Group "stays"."#])
    })
    .await
}
