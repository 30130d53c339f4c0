//! Names that a URL must encode (class.md C16).

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_shared::names::EXCEPT_ANNOTATION;
use nsclass_testkit::{Identity, eventually};
use serde_json::{Value, json};

use super::{GRANT, Object, item, map};
use crate::helpers::{
    classes::{Stage, follows, items, says},
    plans::{nsclass, planned},
};

/// Without encoding, the requests for two of them would be for the role binding `other`.
const NAMES: [&str; 5] = ["Site Admins", "büro", "other?a=b", "other#a", "a\u{1b}[2J\nforged"];

fn fields(group: &str) -> Value {
    let rbac = "rbac.authorization.k8s.io";
    json!({
        "roleRef": { "apiGroup": rbac, "kind": "ClusterRole", "name": "view" },
        "subjects": [{ "apiGroup": rbac, "kind": "Group", "name": group }],
    })
}

#[tokio::test]
async fn c16_c84_objects_with_unusual_names_are_created_updated_repaired_explained_and_deleted() -> Result<()> {
    let world = Stage::open("c16-names").await?;
    let spec = |group: &str| items(&NAMES.map(|name| item(GRANT, name, fields(group))));
    let pay = world.name("pay");
    let objects = NAMES.map(|name| Object(&world, "pay", GRANT, name));
    world.namespace("pay").of_class("std").create().await?;
    let other = Object(&world, "pay", GRANT, "other");
    let untouched = other.create(fields("others")).await?;
    follows(&world, "pay", &world.class("std", spec("one")).await?).await?;

    let (report, changes) = planned(&world, "std", &spec("two"), &["--check"]).await?;
    let names: BTreeSet<_> = changes.iter().map(|(_, name, _)| name.as_str()).collect();
    ensure!(names == NAMES.into() && report["groups"][0]["problems"] == json!([]), "{report}");
    follows(&world, "pay", &world.class("std", spec("two")).await?).await?;
    for object in &objects {
        object.has("/subjects/0/name", json!("two")).await?;
        object.patch(fields("intruders")).await?;
        object.has("/subjects/0/name", json!("two")).await?;
    }

    let (_, explained) = nsclass(world.cp, &Identity::Admin, &["explain", &pay]).await?;
    let (_, removal) = nsclass(world.cp, &Identity::Admin, &["plan", "--delete", &world.name("std")]).await?;
    for text in [explained, removal] {
        says(&text, &NAMES[..4])?;
        ensure!(!text.contains('\u{1b}') && !text.contains("\nforged") && !text.contains("cannot"), "{text}");
    }
    let (_, one) = nsclass(world.cp, &Identity::Admin, &["explain", &pay, "RoleBinding/other#a"]).await?;
    ensure!(one.contains("two") && !one.contains("others"), "{one}");

    let except = json!({ "metadata": { "annotations": { EXCEPT_ANNOTATION: "RoleBinding/Site Admins" } } });
    world.namespaces().patch(&pay, &PatchParams::default(), &Patch::Merge(except)).await?;
    objects[0].has("/metadata/labels", Value::Null).await?;
    world.class("std", items(&[map("a")])).await?;
    eventually("all but the exception are deleted", async || {
        for object in &objects[1..] {
            ensure!(object.get().await?.is_null(), "{} exists", object.3);
        }
        Ok(())
    })
    .await?;
    ensure!(!objects[0].get().await?.is_null() && other.get().await? == untouched);
    Ok(())
}
