//! The settings of one item, what a recreation must prove, and deleted objects under `Ignore` (class.md C34, C48, C151).

use anyhow::{Result, ensure};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_shared::names::EXCEPT_ANNOTATION;
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, World, eventually, until_rule_denies};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, config_map, follows, items, maps, objects, says},
    plans::{nsclass, planned},
};

fn annotated(mut item: Value, annotations: &Value) -> Value {
    item["metadata"]["annotations"] = annotations.clone();
    item
}

fn frozen(name: &str, value: &str, annotations: &Value) -> Value {
    let mut item = annotated(config_map(name, &json!({ "v": value })), annotations);
    item["immutable"] = json!(true);
    item
}

async fn edit(world: &World, spec: Value) -> Result<()> {
    let class = world.class("std", spec).await?;
    follows(world, "pay", &class).await.map(drop)
}

async fn join(world: &World, spec: Value) -> Result<()> {
    world.namespace("pay").of_class("std").create().await?;
    edit(world, spec).await
}

async fn value(world: &World, name: &str) -> Result<Value> {
    Ok(json!(maps(world, "pay").get(name).await?.data)["v"].take())
}

#[tokio::test]
async fn c151_an_edit_of_only_the_annotation_shows_in_the_plan_and_changes_only_its_item() -> Result<()> {
    let world = Stage::open("c151-drift").await?;
    let item = |name| config_map(name, &json!({ "v": "class" }));
    join(&world, items(&[item("seeded"), item("repaired")])).await?;

    let spec = items(&[annotated(item("seeded"), &json!({ "nsclass.io/drift": "Ignore" })), item("repaired")]);
    let (report, changes) = planned(&world, "std", &spec, &[]).await?;
    ensure!(changes.len() == 1, "{report}");
    says(&report["groups"][0]["changes"][0]["diff"].to_string(), &["+    nsclass.io/drift: Ignore"])?;
    edit(&world, spec).await?;

    // The watch reports both changes in their order.
    for name in ["seeded", "repaired"] {
        maps(&world, "pay")
            .patch(name, &PatchParams::default(), &Patch::Merge(json!({ "data": { "v": "team" } })))
            .await?;
    }
    eventually("the repair", async || says(&value(&world, "repaired").await?.to_string(), &["class"])).await?;
    ensure!(value(&world, "seeded").await? == "team");
    Ok(())
}

#[tokio::test]
async fn c48_c151_the_recreate_of_a_class_spares_an_orphan_until_its_item_says_recreate_too() -> Result<()> {
    let world = Stage::open("c151-orphan").await?;
    let class = |value, kept: &Value| json!({ "immutable": "Recreate", "resources": [frozen("kept", value, kept), frozen("other", value, &json!({}))] });
    let orphan = json!({ "nsclass.io/on-delete": "Orphan" });
    join(&world, class("one", &orphan)).await?;

    world.class("std", class("two", &orphan)).await?;
    says(&world.not_ready("pay", "ImmutableField").await?, &["ConfigMap kept", "nsclass.io/immutable: Recreate"])?;
    ensure!(value(&world, "kept").await? == "one" && value(&world, "other").await? == "two");

    edit(&world, class("two", &json!({ "nsclass.io/on-delete": "Orphan", "nsclass.io/immutable": "Recreate" })))
        .await?;
    ensure!(value(&world, "kept").await? == "two");
    Ok(())
}

#[tokio::test]
async fn c48_neither_another_drift_nor_another_class_recreates_an_object_whose_item_is_the_same() -> Result<()> {
    struct Case {
        namespace: &'static str,
        first_drift: &'static str,
        next_class: &'static str,
    }
    let world = Stage::open("c48-same").await?;
    let item = config_map("settings", &json!({ "v": "class" }));
    let class = |drift| json!({ "drift": drift, "immutable": "Recreate", "resources": [item] });

    for Case { namespace, first_drift, next_class } in [
        Case { namespace: "drift", first_drift: "Report", next_class: "drift" },
        Case { namespace: "rename", first_drift: "Repair", next_class: "renamed" },
    ] {
        world.class(namespace, class(first_drift)).await?;
        world.namespace(namespace).of_class(namespace).create().await?;
        world.ready(namespace, namespace).await?;
        // Only a recreation could undo this change of the team.
        let of_team = Patch::Merge(json!({ "immutable": true, "data": { "v": "team" } }));
        let before = maps(&world, namespace).patch("settings", &PatchParams::default(), &of_team).await?;
        world.not_ready(namespace, "Drifted").await?;

        world.class(next_class, class("Repair")).await?;
        world.join(namespace, next_class).await?;

        eventually("the recreation is refused", async || {
            says(&world.not_ready(namespace, "Drifted").await?, &["it differs in an immutable field"])
        })
        .await?;
        ensure!(maps(&world, namespace).get("settings").await?.uid() == before.uid(), "{namespace}: it was recreated");
    }
    Ok(())
}

/// Refuses the creation of `ConfigMap`s with the value `bad` in the namespace `pay`.
async fn refuse_bad_creations(world: &Stage) -> Result<()> {
    let policy = format!(
        "apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{ name: {name} }}
spec:
  matchConstraints:
    namespaceSelector: {{ matchLabels: {{ kubernetes.io/metadata.name: {name} }} }}
    resourceRules: [{{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [configmaps] }}]
  validations: [{{ expression: \"object.data.?v.orValue('') != 'bad'\", message: no bad values }}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{ name: {name} }}
spec: {{ policyName: {name}, validationActions: [Deny] }}",
        name = world.name("pay")
    );
    world.cp.apply_yaml(&policy).await?;

    let probe = serde_json::from_value(config_map("probe", &json!({ "v": "bad" })))?;
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    until_rule_denies(&world.name("pay"), async || maps(world, "pay").create(&dry_run, &probe).await).await.map(drop)
}

#[tokio::test]
async fn c48_an_object_stays_while_admission_refuses_its_replacement_and_the_plan_says_so() -> Result<()> {
    let world = Stage::open("c48-refused").await?;
    let class = |value| items(&[frozen("fixed", value, &json!({ "nsclass.io/immutable": "Recreate" }))]);
    join(&world, class("one")).await?;
    refuse_bad_creations(&world).await?;

    let (report, _) = planned(&world, "std", &class("bad"), &["--check"]).await?;
    says(&report["groups"][0]["problems"].to_string(), &["its replacement is refused", "no bad values"])?;
    ensure!(report["groups"][0]["changes"][0]["recreated"].is_null(), "{report}");

    world.class("std", class("bad")).await?;
    says(&world.not_ready("pay", "AdmissionDenied").await?, &["its replacement is refused", "no bad values"])?;
    ensure!(value(&world, "fixed").await? == "one");
    Ok(())
}

#[tokio::test]
async fn c48_a_copy_stays_while_admission_refuses_its_replacement() -> Result<()> {
    let world = Stage::open("c48-copy").await?;
    world.namespace("home").create().await?;
    let sources = maps(&world, "home");
    let create_source = async |value| {
        sources.create(&PostParams::default(), &serde_json::from_value(frozen("source", value, &json!({})))?).await?;
        Ok::<_, anyhow::Error>(())
    };
    create_source("one").await?;
    let copy = |owner: &str| {
        let annotations = json!({ "nsclass.io/from": format!("{}/source", world.name("home")), "owner": owner });
        items(&[
            json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "copy", "annotations": annotations } }),
        ])
    };
    join(&world, copy("blue")).await?;
    refuse_bad_creations(&world).await?;

    let (report, _) = planned(&world, "std", &copy("red"), &["--check"]).await?;
    says(&report["notes"].to_string(), &["copies get no dry run", "ConfigMap copy"])?;

    // A new copy meets an object of the team.
    maps(&world, "pay")
        .create(&PostParams::default(), &serde_json::from_value(frozen("theirs", "team", &json!({})))?)
        .await?;
    let mut renamed = copy("blue");
    renamed["resources"][0]["metadata"]["name"] = json!("theirs");
    says(&planned(&world, "std", &renamed, &["--check"]).await?.0["groups"].to_string(), &["NotOwned"])?;
    renamed["adoption"] = json!("Adopt");
    says(
        &planned(&world, "std", &renamed, &["--check"]).await?.0["notes"].to_string(),
        &["overwrites an object of others"],
    )?;

    sources.delete("source", &DeleteParams::default()).await?;
    create_source("bad").await?;
    says(&world.not_ready("pay", "AdmissionDenied").await?, &["its replacement is refused"])?;
    ensure!(value(&world, "copy").await? == "one");
    Ok(())
}

async fn limit_services(world: &World, limit: &str) -> Result<()> {
    let quotas = objects(world, "pay", "v1", "ResourceQuota", "resourcequotas");
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "few" }, "spec": { "hard": { "services": limit } } });
    quotas.patch("few", &PatchParams::apply("test"), &Patch::Apply(quota)).await?;
    eventually("the quota is enforced", async || {
        let status = quotas.get("few").await?.data["status"].take();
        ensure!(status["hard"]["services"] == limit && status["used"]["services"] == "1", "{status}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c48_a_service_is_recreated_with_its_node_port_in_a_full_quota_but_not_in_one_of_zero() -> Result<()> {
    let world = Stage::open("c48-quota").await?;
    let class = |spec: Value| {
        let service = json!({ "apiVersion": "v1", "kind": "Service", "metadata": { "name": "web" }, "spec": spec });
        items(&[annotated(service, &json!({ "nsclass.io/immutable": "Recreate" }))])
    };
    let services: Api<DynamicObject> = objects(&world, "pay", "v1", "Service", "services");
    join(
        &world,
        class(json!({ "type": "LoadBalancer", "loadBalancerClass": "example.com/one", "ports": [{ "port": 80 }] })),
    )
    .await?;
    let before = services.get("web").await?;
    let spec = &before.data["spec"];
    let edited = class(json!({
        "type": "LoadBalancer", "loadBalancerClass": "example.com/two", "clusterIP": spec["clusterIP"],
        "ports": [{ "port": 80, "nodePort": spec["ports"][0]["nodePort"] }],
    }));

    limit_services(&world, "0").await?;
    world.class("std", edited.clone()).await?;
    says(&world.not_ready("pay", "QuotaExceeded").await?, &["its replacement is refused"])?;
    ensure!(services.get("web").await?.uid() == before.uid());

    limit_services(&world, "1").await?;
    edit(&world, edited).await?;
    ensure!(services.get("web").await?.data["spec"]["loadBalancerClass"] == "example.com/two");
    Ok(())
}

#[tokio::test]
async fn c34_under_ignore_a_deleted_object_stays_deleted_until_an_exception_ends_or_its_item_changes() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c34-deleted");
    let class = |seeded: &str, other: &str| {
        let seeded = annotated(config_map("seeded", &json!({ "v": seeded })), &json!({ "nsclass.io/drift": "Ignore" }));
        items(&[seeded, config_map("other", &json!({ "v": other }))])
    };
    let delete = async |name| maps(&world, "pay").delete(name, &DeleteParams::default()).await;
    join(&world, class("one", "one")).await?;

    // The next controller finds both missing, so the repair of one shows that it has seen the other.
    operator.program().terminate().await?;
    delete("seeded").await?;
    delete("other").await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    eventually("the repair", async || value(&world, "other").await).await?;
    edit(&world, class("one", "two")).await?;
    ensure!(maps(&world, "pay").get_opt("seeded").await?.is_none());

    let (code, explained) = nsclass(&cp, &Identity::Admin, &["explain", &world.name("pay")]).await?;
    ensure!(code == 0, "{explained}");
    says(
        &explained.split_whitespace().collect::<Vec<_>>().join(" "),
        &["it was deleted", "add ConfigMap/seeded to the annotation"],
    )?;

    let except = async |objects: Option<&str>| {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { EXCEPT_ANNOTATION: objects } } }));
        world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &patch).await
    };
    except(Some("ConfigMap/seeded")).await?;
    let has_left_the_inventory = async || {
        let binding = json!(world.binding("pay").await?);
        ensure!(!binding["status"]["inventory"].to_string().contains("seeded"), "{binding}");
        Ok(())
    };
    eventually("the exception", has_left_the_inventory).await?;
    except(None).await?;
    eventually("it is back", async || value(&world, "seeded").await).await?;

    delete("seeded").await?;
    edit(&world, class("two", "two")).await?;
    ensure!(value(&world, "seeded").await? == "two");
    Ok(())
}

#[tokio::test]
async fn c34_under_ignore_a_deleted_guardrail_is_still_a_failure() -> Result<()> {
    let world = Stage::open("c34-guardrail").await?;
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "few" }, "spec": { "hard": { "pods": "1" } } });
    join(&world, json!({ "drift": "Ignore", "resources": [quota] })).await?;

    objects(&world, "pay", "v1", "ResourceQuota", "resourcequotas").delete("few", &DeleteParams::default()).await?;
    says(&world.not_ready("pay", "Drifted").await?, &["ResourceQuota few: it was deleted"])
}
