//! Edits that must arrive whole, or say why they do not (class.md C34, C48, C148).

use anyhow::{Result, ensure};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_shared::names::SUSPEND_ANNOTATION;
use serde_json::{Value, json};

use super::model::{NAME, definition};
use crate::helpers::classes::{Stage, class_says, follows, objects, says};

/// Gives the class of the namespace `pay` this one item, and waits until the namespace is ready with it.
async fn edit(world: &Stage, drift: &str, item: &Value) -> Result<()> {
    let class = world.class("std", json!({ "drift": drift, "resources": [item] })).await?;
    follows(world, "pay", &class).await.map(drop)
}

async fn open_with(prefix: &str, drift: &str, item: &Value) -> Result<Stage> {
    let world = Stage::open(prefix).await?;
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, drift, item).await?;
    Ok(world)
}

async fn patch_as_team(api: &Api<DynamicObject>, patch: Value) -> Result<()> {
    let by_team = PatchParams { field_manager: Some("kubectl-patch".into()), ..PatchParams::default() };
    api.patch(NAME, &by_team, &Patch::Merge(patch)).await?;
    Ok(())
}

fn item(api_version: &str, kind: &str, content: &Value) -> Value {
    let mut item = content.clone();
    item["apiVersion"] = json!(api_version);
    item["kind"] = json!(kind);
    item["metadata"]["name"] = json!(NAME);
    item
}

#[tokio::test]
async fn c50_under_ignore_the_last_subject_goes_although_a_team_has_added_another() -> Result<()> {
    const RBAC: &str = "rbac.authorization.k8s.io/v1";
    let group = |name| json!({ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": name });
    let role = json!({ "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" });
    let with_vendor = item(RBAC, "RoleBinding", &json!({ "roleRef": role, "subjects": [group("vendor")] }));
    let world = open_with("c50-last", "Ignore", &with_vendor).await?;
    let bindings = objects(&world, "pay", RBAC, "RoleBinding", "rolebindings");
    patch_as_team(&bindings, json!({ "subjects": [group("vendor"), group("friends")] })).await?;

    edit(&world, "Ignore", &item(RBAC, "RoleBinding", &json!({ "roleRef": role }))).await?;

    let subjects = bindings.get(NAME).await?.data["subjects"].take();
    ensure!(subjects.is_null(), "{subjects}");
    Ok(())
}

#[tokio::test]
async fn c34_c54_under_ignore_a_quota_that_was_raised_by_hand_stays_ready_through_an_edit() -> Result<()> {
    let quota =
        |secrets| item("v1", "ResourceQuota", &json!({ "spec": { "hard": { "pods": "5", "secrets": secrets } } }));
    let world = open_with("c34-raised", "Ignore", &quota("10")).await?;
    let quotas = objects(&world, "pay", "v1", "ResourceQuota", "resourcequotas");
    patch_as_team(&quotas, json!({ "spec": { "hard": { "pods": "50" } } })).await?;

    edit(&world, "Ignore", &quota("20")).await?;

    assert_eq!(quotas.get(NAME).await?.data["spec"]["hard"], json!({ "pods": "50", "secrets": "20" }));
    Ok(())
}

#[tokio::test]
async fn c48_each_usual_rule_of_an_immutable_field_leads_to_a_recreation_and_an_invalid_value_does_not() -> Result<()> {
    let fixed = |message: Option<&str>| json!({ "type": "string", "x-kubernetes-validations": [{ "rule": "self == oldSelf", "message": message }] });
    let fields = json!({
        "bare": fixed(None), "capital": fixed(Some("Immutable field")), "modified": fixed(Some("cannot be modified")),
        "mode": { "type": "string", "enum": ["Mutable", "Immutable"] },
    });
    let schema = json!({ "type": "object", "properties": fields });
    let world = Stage::open("c48-rules").await?;
    world.cp.apply_yaml(&definition("fixed.example.com", "Queue", &[schema.clone(), schema]).to_string()).await?;
    let queues = objects(&world, "pay", "fixed.example.com/v2", "Queue", "queues");
    let content = json!({
        "metadata": { "annotations": { "nsclass.io/immutable": "Recreate" } },
        "spec": { "bare": "a", "capital": "a", "modified": "a", "mode": "Mutable" },
    });
    let mut queue = item("fixed.example.com/v2", "Queue", &content);
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, "Repair", &queue).await?;

    for field in ["bare", "capital", "modified"] {
        queue["spec"][field] = json!("b");
        edit(&world, "Repair", &queue).await?;
        assert_eq!(queues.get(NAME).await?.data["spec"][field], "b");
    }

    queue["spec"]["mode"] = json!("Other");
    world.class("std", json!({ "resources": [queue] })).await?;
    let message = world.not_ready("pay", "InvalidManifest").await?;
    ensure!(!message.contains("differs in an immutable field"), "{message}");
    Ok(())
}

#[tokio::test]
async fn c148_a_service_that_drops_its_headless_address_is_reported_or_recreated() -> Result<()> {
    let headless = item("v1", "Service", &json!({ "spec": { "clusterIP": "None", "ports": [{ "port": 80 }] } }));
    let world = open_with("c148-headless", "Repair", &headless).await?;
    let services = objects(&world, "pay", "v1", "Service", "services");
    let mut with_address = item("v1", "Service", &json!({ "spec": { "ports": [{ "port": 80 }] } }));

    world.class("std", json!({ "resources": [with_address] })).await?;
    says(&world.not_ready("pay", "ImmutableField").await?, &["spec.clusterIP"])?;

    with_address["metadata"]["annotations"] = json!({ "nsclass.io/immutable": "Recreate" });
    edit(&world, "Repair", &with_address).await?;
    assert_ne!(services.get(NAME).await?.data["spec"]["clusterIP"], "None");
    Ok(())
}

#[tokio::test]
async fn c148_a_dropped_field_goes_although_it_was_changed_during_a_suspension() -> Result<()> {
    let settings = |data: Value| item("v1", "ConfigMap", &json!({ "data": data }));
    let world = open_with("c148-suspended", "Repair", &settings(json!({ "debug": "off", "host": "a" }))).await?;
    let config_maps = objects(&world, "pay", "v1", "ConfigMap", "configmaps");
    let suspend = async |value: Option<&str>| {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: value } } }));
        world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &patch).await
    };
    suspend(Some("true")).await?;
    world.not_ready("pay", "Suspended").await?;

    // The team now holds `debug`, so an apply without that key would leave it.
    patch_as_team(&config_maps, json!({ "data": { "debug": "on", "mine": "team" } })).await?;
    let edited = world.class("std", json!({ "resources": [settings(json!({ "host": "a" }))] })).await?;
    class_says(&world, "std", |status| {
        ensure!(status.observed_generation == edited.metadata.generation, "{status:?}");
        Ok(())
    })
    .await?;
    suspend(None).await?;
    follows(&world, "pay", &edited).await?;

    assert_eq!(config_maps.get(NAME).await?.data["data"], json!({ "host": "a", "mine": "team" }));
    Ok(())
}
