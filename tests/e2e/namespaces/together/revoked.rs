//! Access ends when its reason ends (class.md C50, C51, C52, C64).

use anyhow::{Result, ensure};
use kube::api::PostParams;
use serde_json::{Value, json};

use super::{
    GRANT, Kind, Object, annotated, item,
    life::{TEAMS, annotate, crew, groups},
};
use crate::helpers::classes::{Stage, follows, items};

const COPY: Kind = ["v1", "ConfigMap", "configmaps"];

fn named(mut item: Value, name: &str) -> Value {
    item["metadata"]["name"] = json!(name);
    item
}

#[tokio::test]
async fn c51_orphan_keeps_a_grant_only_for_a_namespace_that_is_left_without_a_class() -> Result<()> {
    let world = Stage::open("c51-switch").await?;
    let kept = annotated(named(crew("view"), "kept"), "on-delete", "Orphan");
    let imported = json!({ "onDelete": "Orphan", "optOutDelay": "1s", "resources": [crew("view"), kept] });
    let imported = world.class("imported", imported).await?;
    let namespaces = ["switched", "selected", "emptied"];
    for short in namespaces {
        world.namespace(short).of_class("imported").annotation(TEAMS, "former").create().await?;
        follows(&world, short, &imported).await?;
    }
    let names = namespaces.map(|short| world.name(short));
    let selector =
        json!({ "matchExpressions": [{ "key": "kubernetes.io/metadata.name", "operator": "In", "values": names }] });
    let next = json!({ "namespaceSelector": selector, "resources": [named(crew("view"), "next")] });
    let next = world.class("next", next).await?;

    // A selector turns a removed label into a switch.
    world.join("switched", "next").await?;
    world.label("selected", "nsclass.io/name", None).await?;
    for short in ["switched", "selected"] {
        follows(&world, short, &next).await?;
        Object(&world, short, GRANT, "crew").goes().await?;
        Object(&world, short, GRANT, "kept").has("/subjects", groups(&["former"])).await?;
    }

    world.label("emptied", "nsclass.io/name", Some("")).await?;
    world.unbound("emptied").await?;
    Object(&world, "emptied", GRANT, "crew").has("/subjects", groups(&["former"])).await?;
    ensure!(Object(&world, "emptied", GRANT, "next").get().await?.is_null(), "the selector has taken it");
    Ok(())
}

#[tokio::test]
async fn c64_a_copy_goes_when_its_namespace_selects_another_source_and_not_for_a_typo() -> Result<()> {
    const STAGE: &str = "var.nsclass.io/stage";
    let world = Stage::open("c64-other").await?;
    world.namespace("platform").create().await?;
    Object(&world, "platform", COPY, "prod").create(json!({ "data": { "key": "of prod" } })).await?;
    let copy = |source: &str| {
        annotated(item(COPY, "login", json!({})), "from", &format!("{}/{source}", world.name("platform")))
    };
    let by_stage = |of_prod: &str| {
        let when = |source: &str, stage: &str| annotated(copy(source), "when", &format!("{STAGE}={stage}"));
        items(&[when(of_prod, "prod"), when("dev", "dev")])
    };
    let class = world.class("std", by_stage("prod")).await?;
    world.class("other", items(&[copy("dev")])).await?;
    for short in ["by-key", "by-class", "stays"] {
        world.namespace(short).of_class("std").label(STAGE, "prod").create().await?;
        follows(&world, short, &class).await?;
    }

    world.label("by-key", STAGE, Some("dev")).await?;
    world.join("by-class", "other").await?;
    for short in ["by-key", "by-class"] {
        Object(&world, short, COPY, "login").goes().await?;
        world.not_ready(short, "SourceNotFound").await?;
    }

    world.class("std", by_stage("prdo")).await?;
    world.not_ready("stays", "SourceNotFound").await?;
    Object(&world, "stays", COPY, "login").has("/data/key", json!("of prod")).await.map(drop)
}

#[tokio::test]
async fn c52_a_restored_grant_that_the_class_lacks_is_deleted() -> Result<()> {
    let world = Stage::open("c52-grant").await?;
    let class = world.class("std", items(&[crew("view"), named(crew("view"), "vendor")])).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "devs").create().await?;
    follows(&world, "pay", &class).await?;
    let vendor = Object(&world, "pay", GRANT, "vendor");
    let mut backup = vendor.get().await?;
    for field in ["uid", "resourceVersion"] {
        backup["metadata"][field] = Value::Null;
    }
    follows(&world, "pay", &world.class("std", items(&[crew("view")])).await?).await?;

    vendor.api().create(&PostParams::default(), &serde_json::from_value(backup)?).await?;
    vendor.goes().await?;
    world.ready("pay", "std").await.map(drop)
}

#[tokio::test]
async fn c45_a_binding_that_is_lost_during_a_suspension_finds_its_grants_afterwards() -> Result<()> {
    let world = Stage::open("c45-due").await?;
    let mut grant = named(crew("view"), "of-{{ .Item }}");
    grant["subjects"] = json!([{ "kind": "Group", "name": "{{ .Item }}" }]);
    let class = world.class("std", items(&[annotated(grant, "for-each", TEAMS)])).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "vendor").create().await?;
    follows(&world, "pay", &class).await?;

    annotate(&world, "pay", "nsclass.io/suspend", "true").await?;
    world.not_ready("pay", "Suspended").await?;
    let bindings = kube::Api::<nsclass_shared::api::NamespaceClassBinding>::all(world.client());
    bindings.delete(&world.name("pay"), &kube::api::DeleteParams::default()).await?;
    world.not_ready("pay", "Suspended").await?;

    annotate(&world, "pay", TEAMS, "").await?;
    annotate(&world, "pay", "nsclass.io/suspend", "false").await?;
    Object(&world, "pay", GRANT, "of-vendor").goes().await
}
