//! Custom resources: emptied maps, other versions, and another scope.

use anyhow::{Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, World, eventually, served};
use serde_json::{Value, json};

use super::model::{NAME, definition};
use crate::helpers::{
    classes::{Stage, follows, for_objects, objects, says},
    plans::planned,
};

fn class(api_version: &str, spec: &Value) -> Value {
    let item = json!({ "apiVersion": api_version, "kind": "Rule", "metadata": { "name": NAME }, "spec": spec });
    json!({ "adoption": "Adopt", "resources": [item] })
}

async fn edit(world: &World, api_version: &str, spec: &Value) -> Result<()> {
    let class = world.class("std", class(api_version, spec)).await?;
    follows(world, "pay", &class).await.map(drop)
}

fn rules(world: &World, api_version: &str) -> Api<DynamicObject> {
    objects(world, "pay", api_version, "Rule", "rules")
}

/// A namespace with a rule that has a selector and a port.
async fn with_rule(prefix: &str) -> Result<(Stage, String, Value)> {
    let world = Stage::open(prefix).await?;
    let selector = json!({ "type": "object", "additionalProperties": { "type": "string" } });
    let schema = json!({ "type": "object", "properties": { "selector": selector, "port": { "type": "integer", "minimum": 1 } } });
    let group = format!("{prefix}.example.com");
    world.cp.apply_yaml(&definition(&group, "Rule", &[schema.clone(), schema]).to_string()).await?;

    let api_version = format!("{group}/v2");
    let spec = json!({ "selector": { "app": "web" }, "port": 80 });
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, &api_version, &spec).await?;
    Ok((world, api_version, spec))
}

#[tokio::test]
async fn c148_an_edit_to_an_empty_map_gives_an_empty_map_after_a_dry_run_and_the_plan_passes_it() -> Result<()> {
    let (world, api_version, _) = with_rule("c148-empty").await?;
    let emptied = json!({ "selector": {}, "port": 53 });
    let (report, _) = planned(&world, "std", &class(&api_version, &emptied), &["--check"]).await?;
    ensure!(report["groups"][0]["problems"] == json!([]), "{report}");

    let mark = world.mark().await?;
    edit(&world, &api_version, &emptied).await?;
    let asked = for_objects(&world.asked(mark, "pay").await?);
    let verbs: Vec<&str> = asked.iter().map(|request| request.verb.as_str()).collect();
    ensure!(verbs.starts_with(&["get", "patch", "patch", "patch"]), "{asked}");
    ensure!(rules(&world, &api_version).get(NAME).await?.data["spec"] == emptied);
    Ok(())
}

#[tokio::test]
async fn c148_a_refused_edit_leaves_no_old_rule_with_an_empty_selector() -> Result<()> {
    let (world, api_version, before) = with_rule("c148-half").await?;

    for (spec, words) in
        [(json!({ "selector": {}, "port": 0 }), "spec.port"), (json!({ "selector": {}, "prot": 53 }), "spec.prot")]
    {
        world.class("std", class(&api_version, &spec)).await?;
        eventually("the refusal", async || says(&world.not_ready("pay", "InvalidManifest").await?, &[words])).await?;
        ensure!(rules(&world, &api_version).get(NAME).await?.data["spec"] == before);
    }
    Ok(())
}

#[tokio::test]
async fn c148_an_item_moves_to_a_version_with_a_further_default_and_loses_its_dropped_field() -> Result<()> {
    let world = Stage::open("c148-version").await?;
    let old = json!({ "type": "object", "properties": { "key": { "type": "string" }, "old": { "type": "string" } } });
    let mut new = old.clone();
    new["properties"]["policy"] = json!({ "type": "string", "default": "Keep" });
    world.cp.apply_yaml(&definition("version.example.com", "Rule", &[old, new]).to_string()).await?;

    // Another manager holds the fields too, so the edit needs a transfer.
    let spec = json!({ "key": "one", "old": "one" });
    let item = class("version.example.com/v1", &spec)["resources"][0].take();
    world.namespace("pay").create().await?;
    rules(&world, "version.example.com/v1").create(&PostParams::default(), &serde_json::from_value(item)?).await?;
    world.join("pay", "std").await?;
    world.namespace("own").of_class("std").create().await?;
    edit(&world, "version.example.com/v1", &spec).await?;
    world.ready("own", "std").await?;

    let moved = class("version.example.com/v2", &json!({ "key": "two" }));
    let (report, _) = planned(&world, "std", &moved, &["--check=all"]).await?;
    ensure!(report["groups"].as_array().into_iter().flatten().all(|group| group["problems"] == json!([])), "{report}");

    let moved = world.class("std", moved).await?;
    for short in ["pay", "own"] {
        follows(&world, short, &moved).await?;
        let spec =
            objects(&world, short, "version.example.com/v2", "Rule", "rules").get(NAME).await?.data["spec"].take();
        ensure!(spec == json!({ "key": "two", "policy": "Keep" }), "{short}: {spec}");
    }
    Ok(())
}

#[tokio::test]
async fn c148_a_dropped_field_goes_although_the_new_version_lacks_a_field_of_the_earlier_manager() -> Result<()> {
    let world = Stage::open("c148-lacks").await?;
    let text = json!({ "type": "string" });
    let old = json!({ "type": "object", "properties": { "key": text, "dropped": text, "legacy": text } });
    let new = json!({ "type": "object", "properties": { "key": text, "dropped": text, "policy": { "type": "string", "default": "Keep" } } });
    let mut crd = definition("lacks.example.com", "Rule", &[old, new]);
    for (index, is_stored) in [true, false].into_iter().enumerate() {
        crd["spec"]["versions"][index]["storage"] = json!(is_stored);
    }
    world.cp.apply_yaml(&crd.to_string()).await?;

    let earlier = json!({ "key": "one", "dropped": "one", "legacy": "one" });
    let item = class("lacks.example.com/v1", &earlier)["resources"][0].take();
    world.namespace("pay").create().await?;
    rules(&world, "lacks.example.com/v1").create(&PostParams::default(), &serde_json::from_value(item)?).await?;
    world.join("pay", "std").await?;
    edit(&world, "lacks.example.com/v1", &json!({ "key": "one", "dropped": "one" })).await?;

    edit(&world, "lacks.example.com/v2", &json!({ "key": "two" })).await?;
    let spec = rules(&world, "lacks.example.com/v2").get(NAME).await?.data["spec"].take();
    ensure!(spec == json!({ "key": "two" }), "{spec}");
    Ok(())
}

#[tokio::test]
async fn c148_an_item_follows_its_class_after_the_crd_has_lost_the_old_version() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c148-removed");
    let free = json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true });
    let mut crd = definition("removed.example.com", "Rule", &[free.clone(), free]);
    cp.apply_yaml(&crd.to_string()).await?;
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, "removed.example.com/v1", &json!({ "key": "one", "old": "one" })).await?;

    crd["spec"]["versions"] = json!([crd["spec"]["versions"][1]]);
    cp.apply_yaml(&crd.to_string()).await?;
    world.not_ready("pay", "KindNotFound").await?;

    edit(&world, "removed.example.com/v2", &json!({ "key": "two" })).await?;
    let spec = rules(&world, "removed.example.com/v2").get(NAME).await?.data["spec"].take();
    ensure!(spec == json!({ "key": "two" }), "{spec}");
    Ok(())
}

#[tokio::test]
async fn c42_a_namespace_goes_although_the_kind_of_its_object_has_got_another_scope() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let start = async || Operator::start(&cp, OperatorOptions::default()).await;
    let world = World::new(&cp, "c42-scope");
    let namespaced = served::definition("scope.example.com", "Rule");
    let mut cluster_scoped = namespaced.clone();
    cluster_scoped["spec"]["scope"] = json!("Cluster");
    cp.apply_yaml(&cluster_scoped.to_string()).await?;

    let operator = start().await?;
    let item = json!({ "apiVersion": "scope.example.com/v1", "kind": "Rule", "metadata": { "name": "{{ .Namespace.Name }}" } });
    world.class("std", json!({ "resources": [item] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    operator.program().terminate().await?;

    let definitions: Api<CustomResourceDefinition> = Api::all(cp.admin());
    definitions.delete("rules.scope.example.com", &DeleteParams::default()).await?;
    eventually("the CRD is gone", async || {
        ensure!(definitions.get_opt("rules.scope.example.com").await?.is_none());
        Ok(())
    })
    .await?;
    cp.apply_yaml(&namespaced.to_string()).await?;
    world.delete_namespace("pay").await?;

    let _operator = start().await?;
    eventually("the namespace is gone", async || {
        ensure!(world.namespaces().get_opt(&world.name("pay")).await?.is_none(), "{:?}", world.binding("pay").await?);
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c34_c148_a_value_that_a_team_has_set_in_another_version_stays_when_an_edit_drops_another_field() -> Result<()>
{
    let scaler = |minimum: Value| {
        let target = json!({ "name": "cpu", "target": { "type": "Utilization", "averageUtilization": 70 } });
        let mut spec = json!({
            "maxReplicas": 5, "scaleTargetRef": { "apiVersion": "apps/v1", "kind": "Deployment", "name": NAME },
            "metrics": [{ "type": "Resource", "resource": target }],
        });
        if !minimum.is_null() {
            spec["minReplicas"] = minimum;
        }
        json!({ "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": { "name": NAME }, "spec": spec })
    };
    let ignoring = |item: Value| json!({ "adoption": "Adopt", "drift": "Ignore", "resources": [item] });
    let world = Stage::open("c148-hold").await?;
    let scalers = |version| objects(&world, "pay", version, "HorizontalPodAutoscaler", "horizontalpodautoscalers");

    // The object is adopted, so the edit needs a patch of managedFields.
    world.namespace("pay").create().await?;
    scalers("autoscaling/v2").create(&PostParams::default(), &serde_json::from_value(scaler(json!(2)))?).await?;
    world.join("pay", "std").await?;
    follows(&world, "pay", &world.class("std", ignoring(scaler(json!(2)))).await?).await?;
    let by_team = PatchParams { field_manager: Some("kubectl-patch".into()), ..PatchParams::default() };
    let tuning = Patch::Merge(json!({ "spec": { "targetCPUUtilizationPercentage": 30 } }));
    scalers("autoscaling/v1").patch(NAME, &by_team, &tuning).await?;

    let edited = world.class("std", ignoring(scaler(Value::Null))).await?;
    eventually("the controller has tried the edit", async || {
        let status = world.binding("pay").await?.and_then(|binding| binding.status).unwrap_or_default();
        ensure!(status.observed_class_generation == edited.metadata.generation, "{status:?}");
        Ok(())
    })
    .await?;

    let tuned = scalers("autoscaling/v1").get(NAME).await?;
    assert_eq!(tuned.data["spec"]["targetCPUUtilizationPercentage"], 30);
    Ok(())
}
