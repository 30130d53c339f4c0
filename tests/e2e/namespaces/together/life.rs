//! The ordinary life of a class: withdrawn access goes at once, nothing else goes until its successor is understood, and history does not
//! matter (class.md C50, C36, C05).

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    Api,
    api::{Patch, PatchParams, PostParams},
};
use nsclass_testkit::{World, eventually, served};
use serde_json::{Value, json};

use super::{GRANT, MAP, Object, POLICY, annotated, deny, item, map};
use crate::helpers::classes::{Stage, ensure_maps, follows, items, says};

pub(super) const TEAMS: &str = "var.nsclass.io/teams";
pub(super) const RBAC: &str = "rbac.authorization.k8s.io";

/// A role binding for all teams of the namespace.
pub(super) fn crew(role: &str) -> Value {
    let subjects = json!([{ "nsclass.io/for-each": TEAMS, "kind": "Group", "name": "{{ .Item }}" }]);
    item(
        GRANT,
        "crew",
        json!({ "roleRef": { "apiGroup": RBAC, "kind": "ClusterRole", "name": role }, "subjects": subjects }),
    )
}

pub(super) fn groups(names: &[&str]) -> Value {
    names.iter().map(|name| json!({ "apiGroup": RBAC, "kind": "Group", "name": name })).collect()
}

pub(super) async fn annotate(world: &World, short: &str, key: &str, value: &str) -> Result<()> {
    let patch = Patch::Merge(json!({ "metadata": { "annotations": { key: value } } }));
    Ok(world.namespaces().patch(&world.name(short), &PatchParams::default(), &patch).await.map(drop)?)
}

#[tokio::test]
async fn c50_a_removed_team_loses_its_access_while_its_class_cannot_be_applied() -> Result<()> {
    let world = Stage::open("c50-unusable").await?;
    let peer = json!({ "nsclass.io/for-each": TEAMS, "podSelector": { "matchLabels": { "team": "{{ .Item }}" } } });
    let policy = item(POLICY, "teams", json!({ "spec": { "podSelector": {}, "ingress": [{ "from": [peer] }] } }));
    let spec = json!({ "resources": [crew("view"), policy], "optOutDelay": "1h" });
    for short in ["invalid", "deleted", "leaving", "orphaned"] {
        let mut spec = spec.clone();
        spec["onDelete"] = json!(if short == "orphaned" { "Orphan" } else { "Delete" });
        let class = world.class(short, spec).await?;
        world.namespace(short).of_class(short).annotation(TEAMS, "former,stays").create().await?;
        follows(&world, short, &class).await?;
    }
    // The edit that makes the class invalid withdraws nothing by itself.
    world.class("invalid", json!({ "includes": ["mistyped"], "resources": [crew("admin")] })).await?;
    world.delete_class("deleted").await?;
    for short in ["leaving", "orphaned"] {
        world.leave(short).await?;
    }
    for (short, reason) in
        [("orphaned", "OptingOut"), ("invalid", "ClassInvalid"), ("deleted", "OptingOut"), ("leaving", "OptingOut")]
    {
        world.not_ready(short, reason).await?;
        annotate(&world, short, TEAMS, "stays").await?;
    }
    for short in ["invalid", "deleted", "leaving"] {
        let grant = Object(&world, short, GRANT, "crew").has("/subjects", groups(&["stays"])).await?;
        ensure!(grant["roleRef"]["name"] == "view", "{grant}");
        let peers = json!([{ "podSelector": { "matchLabels": { "team": "stays" } } }]);
        Object(&world, short, POLICY, "teams").has("/spec/ingress/0/from", peers).await?;
    }
    Object(&world, "orphaned", GRANT, "crew").has("/subjects", groups(&["former", "stays"])).await.map(drop)
}

#[tokio::test]
async fn c50_a_tenant_keeps_no_subject_by_making_its_role_binding_invalid() -> Result<()> {
    let world = Stage::open("c50-refused").await?;
    let mut grant = crew("view");
    grant["metadata"]["labels"] = json!({ "note": "{{ .Namespace.Annotations.note }}" });
    let class = world.class("std", items(&[grant])).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "former,stays").annotation("note", "a").create().await?;
    follows(&world, "pay", &class).await?;
    annotate(&world, "pay", "note", "not a label").await?;
    world.not_ready("pay", "RenderFailed").await?;
    annotate(&world, "pay", TEAMS, "stays,new").await?;
    Object(&world, "pay", GRANT, "crew").has("/subjects", groups(&["stays", "new"])).await?;
    annotate(&world, "pay", "note", "a").await?;
    world.ready("pay", "std").await.map(drop)
}

#[tokio::test]
async fn c50_a_tenant_keeps_no_subject_by_changing_a_role_binding_that_is_not_repaired() -> Result<()> {
    let world = Stage::open("c50-ignored").await?;
    let class = world.class("std", json!({ "drift": "Ignore", "resources": [crew("view")] })).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "former,stays").create().await?;
    follows(&world, "pay", &class).await?;
    let grant = Object(&world, "pay", GRANT, "crew");
    grant.patch(json!({ "subjects": groups(&["former", "stays", "friend"]) })).await?;
    annotate(&world, "pay", TEAMS, "stays").await?;
    grant.has("/subjects", groups(&["stays"])).await.map(drop)
}

#[tokio::test]
async fn c40_annotations_without_the_label_count_only_for_the_recorded_object() -> Result<()> {
    let world = Stage::open("c40-label").await?;
    let spec = |maps: &[Value]| json!({ "drift": "Ignore", "resources": maps });
    let named = |name, value: &str| item(MAP, name, json!({ "data": { "a": value } }));
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &world.class("std", spec(&[named("ours", "1"), named("old", "1")])).await?).await?;
    for name in ["ours", "old"] {
        Object(&world, "pay", MAP, name)
            .patch(json!({ "metadata": { "labels": { "nsclass.io/managed": null } } }))
            .await?;
    }
    let (namespace, uid) = (world.name("pay"), world.namespaces().get(&world.name("pay")).await?.metadata.uid);
    let marks =
        json!({ "nsclass.io/object": format!("/ConfigMap/{namespace}/forged"), "nsclass.io/owner-namespace-uid": uid });
    let mut forged = named("forged", "theirs");
    forged["metadata"]["annotations"] = marks;
    let maps: Api<ConfigMap> = Api::namespaced(world.client(), &namespace);
    maps.create(&PostParams::default(), &serde_json::from_value(forged)?).await?;

    world.class("std", spec(&[named("ours", "2"), named("forged", "2")])).await?;
    ensure!(world.not_ready("pay", "NotOwned").await?.contains("forged"));
    Object(&world, "pay", MAP, "ours").has("/metadata/labels/nsclass.io~1managed", json!("true")).await?;
    Object(&world, "pay", MAP, "forged").has("/data/a", json!("theirs")).await?;
    eventually("the recorded object is deleted", async || {
        ensure!(maps.get_opt("old").await?.is_none());
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c36_an_unknown_kind_keeps_everything_but_access_and_removed_elements() -> Result<()> {
    let world = Stage::open("c36-unknown").await?;
    let each = annotated(map("of-{{ .Item }}"), "for-each", TEAMS);
    let class = world.class("std", items(&[deny(), map("old"), crew("view"), each.clone()])).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "a,b").create().await?;
    follows(&world, "pay", &class).await?;
    let typo = item(["networking.k8s.io/v1", "NetworkPolcy", ""], "default-deny", json!({}));
    world.class("std", items(&[typo, each])).await?;
    says(&world.not_ready("pay", "KindNotFound").await?, &["--for 10m: ConfigMap old, NetworkPolicy deny"])?;
    ensure!(Object(&world, "pay", GRANT, "crew").get().await?.is_null(), "the grant stays");
    annotate(&world, "pay", TEAMS, "a").await?;
    eventually("the element goes", async || ensure_maps(&world, "pay", &["of-a", "old"]).await).await?;
    ensure!(!Object(&world, "pay", POLICY, "deny").get().await?.is_null(), "the guardrail is gone");

    annotate(&world, "pay", "nsclass.io/allow-removals-until", "2100-01-01T00:00:00Z").await?;
    eventually("the rest goes", async || ensure_maps(&world, "pay", &["of-a"]).await).await
}

#[tokio::test]
async fn c02_c66_a_renamed_class_takes_nothing_away() -> Result<()> {
    let world = Stage::open("c66-rename").await?;
    let selector = json!({ "matchLabels": { "var.nsclass.io/env": world.name("prod") } });
    let spec = json!({ "namespaceSelector": selector, "resources": [deny()], "optOutDelay": "0s" });
    world.class("old", spec.clone()).await?;
    world.namespace("selected").label("var.nsclass.io/env", world.name("prod")).create().await?;
    world.namespace("labelled").of_class("old").create().await?;
    let mut before = Vec::new();
    for short in ["selected", "labelled"] {
        world.ready(short, "old").await?;
        before.push((short, Object(&world, short, POLICY, "deny").get().await?["metadata"]["uid"].take()));
    }
    // At first the new class has a mistake.
    let mut broken = spec.clone();
    broken["includes"] = json!(["mistyped"]);
    world.class("new", broken).await?;
    world.join("labelled", "new").await?;
    says(&world.not_ready("labelled", "ClassInvalid").await?, &["stay meanwhile"])?;
    world.delete_class("old").await?;
    says(
        &world.not_ready("selected", "OptingOut").await?,
        &["which selects the namespace, is suspended or not accepted"],
    )?;
    eventually("the old class is gone", async || {
        ensure!(world.classes().get_opt(&world.name("old")).await?.is_none(), "it waits");
        Ok(())
    })
    .await?;
    world.class("new", spec).await?;
    for (short, uid) in before {
        world.ready(short, "new").await?;
        Object(&world, short, POLICY, "deny").has("/metadata/uid", uid).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c05_an_edited_policy_gets_the_defaults_of_a_new_one() -> Result<()> {
    let world = Stage::open("c05-defaults").await?;
    world.namespace("pay").of_class("std").create().await?;
    let mut with_egress = deny();
    with_egress["spec"]["egress"] = json!([{ "to": [{ "podSelector": {} }] }]);
    for (policy, types) in
        [(deny(), json!(["Ingress"])), (with_egress, json!(["Ingress", "Egress"])), (deny(), json!(["Ingress"]))]
    {
        follows(&world, "pay", &world.class("std", items(&[policy])).await?).await?;
        let live = Object(&world, "pay", POLICY, "deny").get().await?;
        ensure!(live["spec"]["policyTypes"] == types, "{live}");
    }
    Ok(())
}

#[tokio::test]
async fn c34_with_ignore_an_edit_changes_only_the_fields_that_tenants_have_not_changed() -> Result<()> {
    let world = Stage::open("c34-ignore").await?;
    let spec = |value: &str| json!({ "drift": "Ignore", "resources": [item(MAP, "settings", json!({ "data": { "a": value, "b": value } }))] });
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &world.class("std", spec("1")).await?).await?;
    let settings = Object(&world, "pay", MAP, "settings");
    settings.patch(json!({ "data": { "a": "mine" } })).await?;
    follows(&world, "pay", &world.class("std", spec("2")).await?).await?;
    settings.has("/data", json!({ "a": "mine", "b": "2" })).await.map(drop)
}

#[tokio::test]
async fn c36_a_refused_manifest_is_applied_once_its_definition_allows_it() -> Result<()> {
    let world = Stage::open("c36-upgrade").await?;
    let group = format!("{}.example.com", world.name("later"));
    let define = async |fields: Value| {
        let mut definition = served::definition(&group, "Gadget");
        let schema = json!({ "type": "object", "properties": { "spec": { "type": "object", "properties": fields } } });
        definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"] = schema;
        world.cp.apply_yaml(&definition.to_string()).await
    };
    define(json!({ "size": { "type": "string" } })).await?;
    let gadget = json!({ "apiVersion": format!("{group}/v1"), "kind": "Gadget", "metadata": { "name": "g" }, "spec": { "colour": "red" } });
    world.class("std", items(&[gadget])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.not_ready("pay", "InvalidManifest").await?;
    define(json!({ "colour": { "type": "string" } })).await?;
    world.ready("pay", "std").await.map(drop)
}
