//! A typo in an item must not delete the object that the item had created. And an item that fails must not keep access
//! in place that the class, or a label of the namespace, has revoked (class.md C36).

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_testkit::eventually;
use serde_json::json;

use super::{deny, ensure_grants, grant, policies};
use crate::helpers::classes::{Stage, config_map, follows, items, objects};

#[tokio::test]
async fn c36_c53_a_typo_in_a_kind_deletes_nothing_and_a_bad_element_keeps_no_grant() -> Result<()> {
    let world = Stage::open("c36-typos").await?;
    let mut listed = grant("of-{{ .Item }}");
    listed["metadata"]["annotations"] = json!({ "nsclass.io/for-each": "var.nsclass.io/teams" });
    let map = config_map("settings", &json!({}));
    world.class("std", items(&[deny(), map.clone(), listed.clone(), grant("old")])).await?;
    let mark = world.mark().await?;
    world.namespace("pay").of_class("std").annotation("var.nsclass.io/teams", "blue,no/name").create().await?;
    world.not_ready("pay", "RenderFailed").await?;
    ensure_grants(&world, "pay", &["of-blue", "old"]).await?;
    let confirmations =
        async || anyhow::Ok(world.asked(mark, "pay").await?.verb("get").on("namespaceclassbindings.nsclass.io").len());
    ensure!(confirmations().await? == 0, "a pass that takes nothing away has read its binding");
    let uid = policies(&world, "pay").get("deny").await?.uid();

    let mut typo = deny();
    typo["kind"] = json!("Networkpolicy");
    world.class("std", items(&[typo, map.clone(), listed])).await?;
    eventually("the grant goes", async || ensure_grants(&world, "pay", &["of-blue"]).await).await?;
    ensure!(confirmations().await? > 0, "the removal was not confirmed");

    follows(&world, "pay", &world.class("std", items(&[deny(), map])).await?).await?;
    ensure!(policies(&world, "pay").get("deny").await?.uid() == uid, "it was deleted meanwhile");
    Ok(())
}

#[tokio::test]
async fn c50_a_tenant_keeps_no_grant_by_removing_a_label_that_its_item_needs() -> Result<()> {
    const TEAM: &str = "var.nsclass.io/team";
    let world = Stage::open("c50-tenant").await?;
    let item = |name: &str, groups: &[&str]| {
        let mut item = grant(name);
        item["metadata"]["labels"] = json!({ "cost": "{{ .Namespace.Labels.cost }}" });
        item["subjects"] = groups.iter().map(|group| json!({ "kind": "Group", "name": group })).collect();
        item
    };
    let by_key = item("key", &["{{ .Namespace.Labels.var.nsclass.io/team }}"]);
    let class = world.class("std", items(&[by_key.clone(), item("fixed", &["stays", "goes"])])).await?;
    world.namespace("pay").of_class("std").label("cost", "1").label(TEAM, "red").create().await?;
    follows(&world, "pay", &class).await?;
    world.label("pay", "cost", None).await?;
    world.not_ready("pay", "RenderFailed").await?;
    ensure_grants(&world, "pay", &["fixed", "key"]).await?;

    world.label("pay", TEAM, Some("green")).await?;
    let has_only = async |grant: &str, group: &str| {
        let grants = objects(&world, "pay", "rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings");
        let subjects = grants.get(grant).await?.data["subjects"].take();
        ensure!(subjects.as_array().map(Vec::len) == Some(1) && subjects[0]["name"] == group, "{subjects}");
        Ok(())
    };
    eventually("the subject follows its key", async || has_only("key", "green").await).await?;
    world.class("std", items(&[by_key, item("fixed", &["stays"])])).await?;
    eventually("the subject goes", async || has_only("fixed", "stays").await).await
}
