//! Values, lists of strings, and variables in `namespaceMetadata` (class.md C27, C28, C58).

use anyhow::{Result, ensure};
use nsclass_testkit::Identity;
use serde_json::json;

use super::{
    ENFORCE, Kind, MAP, Object, item, level,
    life::{TEAMS, annotate},
    map,
};
use crate::helpers::{
    classes::{Stage, class_says, follows, items, says},
    plans::{nsclass, planned},
};

const ROLE: Kind = ["rbac.authorization.k8s.io/v1", "Role", "roles"];

#[tokio::test]
async fn c28_an_edit_of_a_value_is_planned_applied_and_undone() -> Result<()> {
    let world = Stage::open("c28-edit").await?;
    let about = item(MAP, "about", json!({ "data": { "region": "{{ .Values.region }}" } }));
    let spec = |region: &str| json!({ "values": { "region": region }, "resources": [about, map("other")] });
    let class = world.class("std", spec("north")).await?;
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &class).await?;
    class_says(&world, "std", |_| Ok(())).await?;
    let (plan, changes) = planned(&world, "std", &spec("south"), &[]).await?;
    ensure!(changes.len() == 1 && plan.to_string().contains("south"), "{plan}");

    world.class("std", spec("south")).await?;
    let about = Object(&world, "pay", MAP, "about");
    about.has("/data/region", json!("south")).await?;
    class_says(&world, "std", |_| Ok(())).await?;
    nsclass(world.cp, &Identity::Admin, &["rollout", "undo", &world.name("std")]).await?;
    about.has("/data/region", json!("north")).await.map(drop)
}

#[tokio::test]
async fn c58_a_key_that_cannot_be_rendered_keeps_its_value() -> Result<()> {
    let (world, key) = (Stage::open("c58-kept").await?, "var.nsclass.io/profile");
    let labels = json!({ ENFORCE: "{{ .Namespace.Annotations.var.nsclass.io/profile }}" });
    let class = world.class("std", json!({ "namespaceMetadata": { "labels": labels } })).await?;
    world.namespace("pay").of_class("std").create().await?;
    says(&world.not_ready("pay", "RenderFailed").await?, &[key])?;
    for profile in ["restricted", "baseline"] {
        annotate(&world, "pay", key, profile).await?;
        follows(&world, "pay", &class).await?;
        annotate(&world, "pay", key, "two words").await?;
        says(&world.not_ready("pay", "RenderFailed").await?, &["is not a label value"])?;
        ensure!(level(&world, "pay").await?.as_deref() == Some(profile));
    }
    Ok(())
}

#[tokio::test]
async fn c27_a_rule_goes_with_its_last_name_also_while_its_class_is_invalid() -> Result<()> {
    let world = Stage::open("c27-names").await?;
    let rule = |names: &[&str]| json!({ "apiGroups": [""], "resources": ["secrets"], "verbs": ["get"], "resourceNames": names });
    let rules = [rule(&["{{ .Namespace.Annotations.var.nsclass.io/teams | each }}"]), rule(&["fixed"])];
    let class = world.class("std", items(&[item(ROLE, "reader", json!({ "rules": rules }))])).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "a,b").create().await?;
    follows(&world, "pay", &class).await?;
    class_says(&world, "std", |_| Ok(())).await?;
    let reader = Object(&world, "pay", ROLE, "reader");
    reader.has("/rules", json!([rule(&["a", "b"]), rule(&["fixed"])])).await?;
    world.class("std", json!({ "includes": ["mistyped"] })).await?;
    world.not_ready("pay", "ClassInvalid").await?;
    annotate(&world, "pay", TEAMS, "").await?;
    reader.has("/rules", json!([rule(&["fixed"])])).await.map(drop)
}
