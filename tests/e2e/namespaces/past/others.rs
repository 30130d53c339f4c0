//! What other managers keep, what an edit costs, and what the plan says of it.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::events::v1::Event;
use kube::{
    Api,
    api::{DynamicObject, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_testkit::{eventually, until_rule_denies};
use serde_json::{Value, json};

use super::{
    model::NAME,
    workload::{DEPLOYMENT, deployment},
};
use crate::helpers::{
    classes::{Stage, config_map, follows, for_objects, maps, objects, says},
    plans::{nsclass, planned},
};

pub(super) const CONFIG_MAP: [&str; 3] = ["v1", "ConfigMap", "configmaps"];

/// The class `std`, which has adopted the object of its one item in the namespace `pay`.
async fn adopted(
    prefix: &str,
    [api_version, kind, plural]: [&str; 3],
    item: &Value,
) -> Result<(Stage, Api<DynamicObject>)> {
    let world = Stage::open(prefix).await?;
    world.namespace("pay").create().await?;
    let api = objects(&world, "pay", api_version, kind, plural);
    api.create(&PostParams::default(), &serde_json::from_value(item.clone())?).await?;

    world.class("std", class(item)).await?;
    world.join("pay", "std").await?;
    world.ready("pay", "std").await?;
    Ok((world, api))
}

fn class(item: &Value) -> Value {
    json!({ "adoption": "Adopt", "onDelete": "Orphan", "optOutDelay": "0s", "resources": [item] })
}

async fn edit(world: &Stage, item: &Value) -> Result<()> {
    let class = world.class("std", class(item)).await?;
    follows(world, "pay", &class).await.map(drop)
}

async fn data(world: &Stage) -> Result<Value> {
    Ok(json!(maps(world, "pay").get(NAME).await?.data))
}

pub(super) async fn until_warned(world: &Stage, words: &str) -> Result<()> {
    let events: Api<Event> = Api::namespaced(world.client(), "default");
    let of_namespace =
        ListParams::default().fields(&format!("regarding.name={},reason=FieldLeftBehind", world.name("pay")));
    let event = eventually("the event", async || events.list(&of_namespace).await?.items.pop().context("none")).await?;
    ensure!(event.type_.as_deref() == Some("Warning"), "{event:?}");
    says(&event.note.unwrap_or_default(), &[words])
}

#[tokio::test]
async fn c148_a_field_that_another_manager_applies_stays_and_the_plan_an_event_and_the_log_say_so() -> Result<()> {
    let before = config_map(NAME, &json!({ "old": "1", "wanted": "1" }));
    let (world, api) = adopted("c148-kept", CONFIG_MAP, &before).await?;
    let wanted = Patch::Apply(config_map(NAME, &json!({ "wanted": "1" })));
    api.patch(NAME, &PatchParams::apply("terraform"), &wanted).await?;

    let after = config_map(NAME, &json!({ "new": "1" }));
    let warning = r#"what the class no longer sets stays, because "terraform" holds .data.wanted"#;
    let (report, _) = planned(&world, "std", &class(&after), &["--check"]).await?;
    ensure!(report["notes"][0] == format!("ConfigMap web in {}: {warning}", world.name("pay")), "{report}");

    edit(&world, &after).await?;
    ensure!(data(&world).await? == json!({ "new": "1", "wanted": "1" }));
    until_warned(&world, &format!("ConfigMap web: {warning}")).await?;
    let log = world.operator.log()?;
    let line = log.lines().find(|line| line.contains(&world.name("pay")) && line.contains("a field is left behind"));
    says(line.context("no line")?, &["WARN", "terraform", ".data.wanted"])
}

#[tokio::test]
async fn c148_an_edit_goes_on_if_admission_refuses_the_old_content() -> Result<()> {
    let (world, api) =
        adopted("c148-denied", CONFIG_MAP, &config_map(NAME, &json!({ "old": "1", "v": "bad" }))).await?;
    let policy = format!(
        "apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{ name: {name} }}
spec:
  matchConstraints:
    namespaceSelector: {{ matchLabels: {{ kubernetes.io/metadata.name: {name} }} }}
    resourceRules: [{{ apiGroups: [''], apiVersions: [v1], operations: [UPDATE], resources: [configmaps] }}]
  validations: [{{ expression: \"object.data.?v.orValue('') != 'bad'\" }}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{ name: {name} }}
spec: {{ policyName: {name}, validationActions: [Deny] }}",
        name = world.name("pay")
    );
    world.cp.apply_yaml(&policy).await?;
    let label = Patch::Merge(json!({ "metadata": { "labels": { "a": "b" } } }));
    until_rule_denies(&world.name("pay"), async || api.patch(NAME, &PatchParams::default().dry_run(), &label).await)
        .await?;

    edit(&world, &config_map(NAME, &json!({ "v": "good" }))).await?;
    ensure!(data(&world).await? == json!({ "old": "1", "v": "good" }));
    until_warned(&world, "holds .data.old").await
}

#[tokio::test]
async fn c148_an_adoption_removes_nothing_also_if_an_earlier_class_has_set_it() -> Result<()> {
    let (world, _) = adopted("c148-again", CONFIG_MAP, &config_map(NAME, &json!({ "old": "1", "k": "1" }))).await?;
    world.leave("pay").await?;
    world.unbound("pay").await?;

    world.class("other", class(&config_map(NAME, &json!({ "k": "2" })))).await?;
    world.join("pay", "other").await?;
    world.ready("pay", "other").await?;
    ensure!(data(&world).await? == json!({ "old": "1", "k": "2" }));
    Ok(())
}

#[tokio::test]
async fn c31_c148_only_a_shared_object_is_read_before_an_edit() -> Result<()> {
    let (world, _) = adopted("c148-cost", CONFIG_MAP, &config_map(NAME, &json!({ "old": "1", "k": "1" }))).await?;
    world.namespace("new").of_class("std").create().await?;
    world.ready("new", "std").await?;
    // The watch reports changes in their order, so it has seen the team's key when it has seen the deletion.
    let mine = Patch::Merge(json!({ "data": { "mine": "1" } }));
    maps(&world, "new").patch(NAME, &PatchParams::default(), &mine).await?;
    world.namespace("last").of_class("std").create().await?;
    world.ready("last", "std").await?;
    maps(&world, "last").delete(NAME, &kube::api::DeleteParams::default()).await?;
    eventually("the watch has seen all", async || Ok(maps(&world, "last").get(NAME).await?)).await?;

    let mark = world.mark().await?;
    let class = world.class("std", class(&config_map(NAME, &json!({ "k": "1" })))).await?;
    for (short, expected, writes) in [("new", &["patch"][..], 1), ("pay", &["get", "patch", "patch"], 2)] {
        follows(&world, short, &class).await?;
        let asked = for_objects(&world.asked(mark, short).await?);
        let verbs: Vec<&str> = asked.iter().map(|request| request.verb.as_str()).collect();
        ensure!(verbs.starts_with(expected) && asked.writes().len() == writes, "{short}:\n{asked}");
    }
    Ok(())
}

#[tokio::test]
async fn c80_c148_the_plan_passes_an_edit_that_works_and_finds_mistakes_beside_its_removals() -> Result<()> {
    let (world, _) = adopted("c148-plan", DEPLOYMENT, &deployment(0)).await?;
    let check = async |spec: &Value| {
        Ok::<_, anyhow::Error>(planned(&world, "std", spec, &["--check"]).await?.0["groups"][0].take())
    };

    let mut spec = class(&deployment(1));
    let group = check(&spec).await?;
    ensure!(group["problems"] == json!([]) && group["changes"][0]["possiblyRecreated"].is_null(), "{group}");

    // The dry run has the removals too, so it rules a recreation out.
    spec["immutable"] = json!("Recreate");
    let change = check(&spec).await?["changes"][0].take();
    ensure!(change["possiblyRecreated"].is_null() && change["recreated"].is_null(), "{change}");

    // Real mistakes are still found beside the fields that go.
    for (field, value, problem) in [
        ("replicas", json!(-1), "InvalidManifest"),
        ("replica", json!(1), "InvalidManifest"),
        ("selector", json!({ "matchExpressions": [{ "key": "app", "operator": "Exists" }] }), "ImmutableField"),
    ] {
        let mut wrong = deployment(1);
        wrong["spec"][field] = value;
        says(&check(&class(&wrong)).await?["problems"].to_string(), &[problem])?;
    }
    Ok(())
}

#[tokio::test]
async fn c80_the_plan_refuses_an_edit_that_drops_a_field_and_does_not_fit_a_teams_request() -> Result<()> {
    let limited = |edits, memory: &str| {
        let mut item = deployment(edits);
        item["spec"]["template"]["spec"]["containers"][0]["resources"] = json!({ "limits": { "memory": memory } });
        item
    };
    let (world, api) = adopted("c80-request", DEPLOYMENT, &limited(1, "1Gi")).await?;
    let container = json!({ "name": "web", "resources": { "requests": { "memory": "768Mi" } } });
    let request = Patch::Strategic(json!({ "spec": { "template": { "spec": { "containers": [container] } } } }));
    api.patch(NAME, &PatchParams::default(), &request).await?;

    let (report, _) = planned(&world, "std", &class(&limited(2, "512Mi")), &["--check"]).await?;
    says(
        &report["groups"][0]["problems"].to_string(),
        &["requests: must be less than or equal to memory limit", "InvalidManifest"],
    )
}

#[tokio::test]
async fn c80_the_verdict_names_an_overwritten_field_and_its_manager_but_not_its_value() -> Result<()> {
    let (world, api) = adopted("c80-overwritten", DEPLOYMENT, &deployment(0)).await?;
    let pool = Patch::Merge(json!({ "spec": { "template": { "spec": { "nodeSelector": { "pool": "team-pool" } } } } }));
    api.patch(NAME, &PatchParams { field_manager: Some("team-tool".into()), ..PatchParams::default() }, &pool).await?;

    let mut item = deployment(0);
    item["spec"]["template"]["spec"]["nodeSelector"] = json!({ "kubernetes.io/os": "linux" });
    let (report, _) = planned(&world, "std", &class(&item), &["--check"]).await?;
    let field = ".spec.template.spec.nodeSelector";
    let expected = json!([{ "object": "Deployment web", "field": field, "manager": "team-tool", "namespaces": [world.name("pay")] }]);
    ensure!(report["overwritten"] == expected, "{report}");

    let file = tempfile::NamedTempFile::new()?;
    let manifest = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": world.name("std") }, "spec": class(&item),
    });
    std::fs::write(&file, manifest.to_string())?;
    let arguments = ["plan", "--check", "--fail-on=removals", "-f", file.path().to_str().context("a path")?];
    let (code, text) = nsclass(world.cp, &nsclass_testkit::Identity::Admin, &arguments).await?;
    ensure!(code == 0 && !text.contains("team-pool"), "{code}: {text}");
    says(&text, &["Passed, if no team needs its overwritten values", &format!("{field} of \"team-tool\"")])
}

#[tokio::test]
async fn c80_c148_the_plan_names_a_dropped_field_that_a_team_has_changed_while_no_repair_was_possible() -> Result<()> {
    let budget = |labels: Value, spec: Value| {
        let metadata = json!({ "name": NAME, "labels": labels });
        json!({ "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": metadata, "spec": spec })
    };
    let before = budget(json!({ "tier": "gold" }), json!({ "minAvailable": 1 }));
    let (world, api) =
        adopted("c80-dropped", ["policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"], &before).await?;
    // Only one of the two amounts may be set, so the API server refuses the repair.
    let change = budget(json!({ "tier": "team" }), json!({ "minAvailable": null, "maxUnavailable": 1 }));
    let by_hand = PatchParams { field_manager: Some("kubectl-edit".into()), ..PatchParams::default() };
    api.patch(NAME, &by_hand, &Patch::Merge(change)).await?;
    world.not_ready("pay", "Drifted").await?;

    let after = budget(json!({}), json!({ "unhealthyPodEvictionPolicy": "AlwaysAllow" }));
    let (report, _) = planned(&world, "std", &class(&after), &["--check"]).await?;
    edit(&world, &after).await?;

    let overwritten = report["overwritten"].as_array().context("a list")?;
    let fields: Vec<&Value> = overwritten.iter().map(|entry| &entry["field"]).collect();
    assert_eq!(json!(fields), json!([".metadata.labels.tier"]));
    assert_eq!(json!(api.get(NAME).await?.metadata.labels)["tier"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn c80_a_failing_object_is_planned_if_its_settings_change_and_not_otherwise() -> Result<()> {
    let frozen = |value: &str| {
        let mut item = config_map(NAME, &json!({ "k": value }));
        item["immutable"] = json!(true);
        item
    };
    let (world, _) = adopted("c80-failing", CONFIG_MAP, &frozen("one")).await?;
    let mut spec = class(&frozen("two"));
    world.class("std", spec.clone()).await?;
    world.not_ready("pay", "ImmutableField").await?;

    let (report, changes) = planned(&world, "std", &spec, &["--check"]).await?;
    ensure!(changes.is_empty(), "{report}");

    spec["immutable"] = json!("Recreate");
    let (report, _) = planned(&world, "std", &spec, &["--check"]).await?;
    ensure!(report["groups"][0]["changes"][0]["recreated"] == true, "{report}");
    Ok(())
}

#[tokio::test]
async fn c80_the_plan_of_an_undo_shows_the_repair_that_the_refused_edit_has_blocked() -> Result<()> {
    let mut item = deployment(0);
    item["spec"]["minReadySeconds"] = json!(100);
    let (world, api) = adopted("c80-blocked", DEPLOYMENT, &item).await?;
    let mut typo = item.clone();
    typo["spec"]["template"]["spec"]["containers"][0]["name"] = json!("Web");
    world.class("std", class(&typo)).await?;
    world.not_ready("pay", "InvalidManifest").await?;

    let by_hand = PatchParams { field_manager: Some("kubectl-edit".into()), ..PatchParams::default() };
    let plan_after = async |spec: Value| {
        api.patch(NAME, &by_hand, &Patch::Strategic(json!({ "spec": spec }))).await?;
        let (report, changes) = planned(&world, "std", &class(&item), &["--check"]).await?;
        ensure!(changes.len() == 1 && report["groups"][0]["problems"] == json!([]), "{report}");
        Ok(report)
    };

    // A repair that is not valid does not refuse the undo.
    let report = plan_after(json!({ "minReadySeconds": 10, "progressDeadlineSeconds": 50 })).await?;
    says(&report["notes"].to_string(), &["a repair would fail", "must be greater than minReadySeconds"])?;

    let variable =
        json!({ "name": "LAST", "value": null, "valueFrom": { "fieldRef": { "fieldPath": "metadata.name" } } });
    let pod = json!({ "containers": [{ "name": "web", "env": [variable] }] });
    let report = plan_after(json!({ "progressDeadlineSeconds": 600, "template": { "spec": pod } })).await?;
    let overwritten = report["overwritten"].as_array().context("a list")?;
    let fields: Vec<&Value> = overwritten.iter().map(|entry| &entry["field"]).collect();
    let source = r#".spec.template.spec.containers[name="web"].env[name="LAST"].valueFrom"#;
    assert_eq!(json!(fields), json!([".spec.minReadySeconds", source]));

    edit(&world, &item).await?;
    let spec = api.get(NAME).await?.data["spec"].take();
    assert_eq!(spec["minReadySeconds"], 100);
    assert_eq!(spec["template"]["spec"]["containers"][0]["env"], json!([{ "name": "LAST", "value": "a" }]));
    Ok(())
}

#[tokio::test]
async fn c148_c149_a_refused_edit_changes_nothing_and_after_its_undo_a_team_still_keeps_its_own() -> Result<()> {
    let (world, api) = adopted("c148-refused", DEPLOYMENT, &deployment(0)).await?;
    let container = json!({ "name": "web", "env": [{ "name": "MINE", "value": "b" }] });
    let own =
        Patch::Strategic(json!({ "spec": { "replicas": 4, "template": { "spec": { "containers": [container] } } } }));
    let before = api.patch(NAME, &PatchParams::default(), &own).await?;

    let mut typo = deployment(0);
    typo["spec"]["template"]["spec"]["containers"][0]["name"] = json!("Web");
    world.class("std", class(&typo)).await?;
    world.not_ready("pay", "InvalidManifest").await?;
    ensure!(api.get(NAME).await?.data["spec"] == before.data["spec"]);

    edit(&world, &deployment(0)).await?;
    edit(&world, &deployment(2)).await?;
    let spec = api.get(NAME).await?.data["spec"].take();
    ensure!(spec["replicas"] == 4 && spec["template"]["spec"]["containers"][0]["env"] == container["env"], "{spec}");
    Ok(())
}

#[tokio::test]
async fn c148_a_new_strategy_removes_the_default_rolling_update_and_not_that_of_a_team() -> Result<()> {
    let world = Stage::open("c148-strategy").await?;
    let set = |strategy: Value| {
        let mut set = deployment(0);
        set["kind"] = json!("StatefulSet");
        // With an account, the operator has no other reason to read a workload.
        set["spec"]["template"]["spec"]["serviceAccountName"] = json!("web");
        set["spec"].as_object_mut().unwrap().extend(strategy.as_object().unwrap().clone());
        class(&set)
    };
    let sets = |short| objects(&world, short, "apps/v1", "StatefulSet", "statefulsets");
    world.class("std", set(json!({}))).await?;
    for short in ["pay", "tuned"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    let partition = Patch::Merge(json!({ "spec": { "updateStrategy": { "rollingUpdate": { "partition": 2 } } } }));
    sets("tuned").patch(NAME, &PatchParams::default(), &partition).await?;

    let class = world.class("std", set(json!({ "updateStrategy": { "type": "OnDelete" } }))).await?;
    follows(&world, "pay", &class).await?;
    ensure!(sets("pay").get(NAME).await?.data["spec"]["updateStrategy"] == json!({ "type": "OnDelete" }));
    says(&world.not_ready("tuned", "InvalidManifest").await?, &["rollingUpdate"])?;
    ensure!(sets("tuned").get(NAME).await?.data["spec"]["updateStrategy"]["rollingUpdate"]["partition"] == 2);
    Ok(())
}

#[tokio::test]
async fn c149_a_repair_that_stays_invalid_is_reported_until_the_team_undoes_its_change() -> Result<()> {
    let mut slow = deployment(0);
    slow["spec"]["minReadySeconds"] = json!(100);
    let (world, api) = adopted("c149-refused", DEPLOYMENT, &slow).await?;

    // The time of the class is not valid beside this deadline.
    let faster = json!({ "spec": { "replicas": 3, "minReadySeconds": 10, "progressDeadlineSeconds": 50 } });
    let by_hand = PatchParams { field_manager: Some("kubectl-edit".into()), ..PatchParams::default() };
    let changed = api.patch(NAME, &by_hand, &Patch::Merge(faster)).await?;

    let message = world.not_ready("pay", "Drifted").await?;
    says(&message, &[r#""kubectl-edit" changed .spec.minReadySeconds"#, "must be greater than minReadySeconds"])?;
    let remedy = "Remedy: undo that change in this one object; until then it gets no repair and no edit.";
    ensure!(message.ends_with(remedy), "{message}");
    ensure!(api.get(NAME).await?.data["spec"] == changed.data["spec"]);

    api.patch(NAME, &by_hand, &Patch::Merge(json!({ "spec": { "progressDeadlineSeconds": null } }))).await?;
    world.ready("pay", "std").await?;
    let spec = api.get(NAME).await?.data["spec"].take();
    ensure!(spec["minReadySeconds"] == 100 && spec["replicas"] == 3, "{spec}");
    Ok(())
}

#[tokio::test]
async fn c149_recreate_is_not_for_a_repair() -> Result<()> {
    let item = config_map(NAME, &json!({ "k": "class" }));
    let (world, api) = adopted("c149-frozen", CONFIG_MAP, &item).await?;
    let recreating = world.class("std", json!({ "immutable": "Recreate", "resources": [item] })).await?;
    follows(&world, "pay", &recreating).await?;

    let frozen = json!({ "immutable": true, "data": { "k": "team", "mine": "team" } });
    api.patch(NAME, &PatchParams::default(), &Patch::Merge(&frozen)).await?;

    says(&world.not_ready("pay", "Drifted").await?, &["refuses the repair", "immutable"])?;
    ensure!(data(&world).await? == frozen["data"]);
    Ok(())
}

#[tokio::test]
async fn c149_the_repair_of_a_request_removes_only_the_limit_that_came_with_it() -> Result<()> {
    let mut with_request = deployment(0);
    with_request["spec"]["template"]["spec"]["containers"][0]["resources"] = json!({ "requests": { "cpu": "2" } });
    let (_world, api) = adopted("c149-request", DEPLOYMENT, &with_request).await?;

    // The request of the class is not valid beside this limit.
    let container = json!({ "name": "web", "resources": { "requests": { "cpu": "1" }, "limits": { "cpu": "1", "memory": "1Gi" } } });
    let lower =
        Patch::Strategic(json!({ "spec": { "replicas": 5, "template": { "spec": { "containers": [container] } } } }));
    api.patch(NAME, &PatchParams::default(), &lower).await?;
    eventually("the request is repaired", async || {
        let spec = api.get(NAME).await?.data["spec"].take();
        let expected = json!({ "requests": { "cpu": "2" }, "limits": { "memory": "1Gi" } });
        ensure!(spec["template"]["spec"]["containers"][0]["resources"] == expected && spec["replicas"] == 5, "{spec}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c149_a_repair_removes_the_privileges_that_the_class_forbids_and_keeps_other_additions() -> Result<()> {
    let mut confined = deployment(0);
    confined["spec"]["template"]["spec"]["containers"][0]["securityContext"] =
        json!({ "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] } });
    let (_world, api) = adopted("c149-privileged", DEPLOYMENT, &confined).await?;
    let repaired = json!({ "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] }, "runAsUser": 7 });

    for context in [
        json!({ "allowPrivilegeEscalation": true, "runAsUser": 7, "privileged": true }),
        json!({ "allowPrivilegeEscalation": null, "privileged": true }),
        json!({ "allowPrivilegeEscalation": true, "capabilities": { "add": ["CAP_SYS_ADMIN"] } }),
    ] {
        let containers = [json!({ "name": "web", "securityContext": context })];
        let change = Patch::Strategic(json!({ "spec": { "template": { "spec": { "containers": containers } } } }));
        api.patch(NAME, &PatchParams::default(), &change).await?;
        eventually("the security context is repaired", async || {
            let container = api.get(NAME).await?.data["spec"]["template"]["spec"]["containers"][0].take();
            ensure!(container["securityContext"] == repaired, "after {context}: {container}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}
