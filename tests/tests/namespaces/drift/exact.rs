//! Additions to objects to which nothing may be added (class.md C34; the tenant's part of bad input 12).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::rbac::v1::RoleBinding;
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams},
};
use nsclass_testkit::{World, eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, for_objects, items, maps, objects};

fn policy() -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": {}, "policyTypes": ["Ingress"] },
    })
}

fn quota() -> Value {
    json!({
        "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "small" },
        "spec": { "hard": { "pods": "10" } },
    })
}

/// A tenant with the stock role `edit` in the namespace `short`.
async fn editor(world: &Stage, short: &str) -> Result<Client> {
    let user = world.name("editor");
    let binding: RoleBinding = serde_json::from_value(json!({
        "metadata": { "name": "editors" },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user }],
    }))?;
    let bindings: Api<RoleBinding> = Api::namespaced(world.client(), &world.name(short));
    bindings.create(&PostParams::default(), &binding).await?;
    Ok(world.cp.impersonate(&user, &[]))
}

fn policies(world: &World, client: Client, short: &str) -> Api<DynamicObject> {
    let kind = GroupVersionKind::gvk("networking.k8s.io", "v1", "NetworkPolicy");
    let resource = ApiResource::from_gvk_with_plural(&kind, "networkpolicies");
    Api::namespaced_with(client, &world.name(short), &resource)
}

/// Waits until the policy matches the class; returns it.
async fn as_rendered(policies: &Api<DynamicObject>, what: &str) -> Result<DynamicObject> {
    eventually(what, async || {
        let now = policies.get("deny").await?;
        ensure!(now.data["spec"] == json!({ "podSelector": {}, "policyTypes": ["Ingress"] }), "{}", now.data["spec"]);
        Ok(now)
    })
    .await
}

#[tokio::test]
async fn bad12_a_rule_that_a_tenant_adds_to_a_network_policy_is_removed() -> Result<()> {
    let world = Stage::open("bad12-exact").await?;
    world.class("std", items(&[policy(), quota(), config_map("a", &json!({ "k": "1" }))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let recorded = world.binding("pay").await?.context("no binding")?.status.context("no status")?.inventory;
    let tenant = editor(&world, "pay").await?;
    let (theirs, mark) = (policies(&world, tenant.clone(), "pay"), world.mark().await?);
    let open = Patch::Merge(json!({ "spec": { "ingress": [{}] } }));
    theirs.patch("deny", &PatchParams::default(), &open).await?;
    as_rendered(&theirs, "the rule is removed").await?;
    let asked = for_objects(&world.asked(mark, "pay").await?);
    ensure!(asked.writes().len() == 1, "expected one patch:\n{asked}");

    // The tenant also removes our managedFields, and makes several changes in one request.
    let reset = json!({ "metadata": { "managedFields": [{}] }, "spec": { "ingress": [{}] } });
    theirs.patch("deny", &PatchParams::default(), &Patch::Merge(reset)).await?;
    as_rendered(&theirs, "the rule is removed although managedFields are missing").await?;
    let instead = json!({ "spec": { "policyTypes": ["Egress"], "egress": [{}], "ingress": [{}] } });
    theirs.patch("deny", &PatchParams::default(), &Patch::Merge(instead)).await?;
    as_rendered(&theirs, "the changes and additions are undone").await?;

    let quotas = objects(&world, "pay", "v1", "ResourceQuota", "resourcequotas");
    let more = json!({ "spec": { "hard": { "pods": "99", "services": "1" } } });
    quotas.patch("small", &PatchParams::default(), &Patch::Merge(more)).await?;
    eventually("the quota is restored", async || {
        let spec = quotas.get("small").await?.data["spec"].clone();
        ensure!(spec == json!({ "hard": { "pods": "10" } }), "{spec}");
        Ok(())
    })
    .await?;
    // The tenant may add keys to a ConfigMap.
    let extend = Patch::Merge(json!({ "data": { "more": "2" } }));
    maps(&world, "pay").patch("a", &PatchParams::default(), &extend).await?;
    // The quota controller writes the status at the same time, so a repair may need a second attempt. Then there are no more requests.
    eventually("rest", async || {
        let mark = world.mark().await?;
        holds_for(Duration::from_secs(3), "the tenant's addition stays", async || {
            let data = maps(&world, "pay").get("a").await?.data.context("no data")?;
            ensure!(data["more"] == "2", "{data:?}");
            Ok(())
        })
        .await?;
        let asked = world.asked(mark, "pay").await?;
        ensure!(asked.is_empty(), "unexpected requests:\n{asked}");
        Ok(())
    })
    .await?;
    let after = world.binding("pay").await?.context("no binding")?.status.context("no status")?.inventory;
    ensure!(recorded == after, "the inventory changed from {recorded:?} to {after:?}");
    Ok(())
}

#[tokio::test]
async fn c34_an_exact_item_allows_no_additions() -> Result<()> {
    let world = Stage::open("c34-exact").await?;
    let annotated = |name: &str, exact: &str| {
        let mut item = config_map(name, &json!({ "k": "1" }));
        item["metadata"]["annotations"] = json!({ "nsclass.io/exact": exact });
        item
    };
    world.class("std", items(&[annotated("closed", "true"), annotated("open", "false")])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let add = Patch::Merge(json!({
        "data": { "more": "2" }, "binaryData": { "raw": "Mg==" }, "metadata": { "labels": { "theirs": "x" } },
    }));
    for name in ["open", "closed"] {
        maps(&world, "pay").patch(name, &PatchParams::default(), &add).await?;
    }
    eventually("the addition to the exact object is removed", async || {
        let map = maps(&world, "pay").get("closed").await?;
        ensure!(map.data.as_ref().is_some_and(|data| data.len() == 1), "{:?}", map.data);
        ensure!(map.binary_data.is_none(), "{:?}", map.binary_data);
        ensure!(map.labels().contains_key("theirs"), "a label is not drift: {:?}", map.labels());
        Ok(())
    })
    .await?;
    let open = maps(&world, "pay").get("open").await?;
    let data = open.data.context("no data")?;
    ensure!(data["more"] == "2" && open.binary_data.is_some(), "{data:?}");
    Ok(())
}
