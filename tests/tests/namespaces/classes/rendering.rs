//! Rendering of items (class.md C10–C17), as far as it involves the server.

use anyhow::{Result, ensure};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, config_map, ensure_maps, follows, items, maps, objects, says},
    plans::planned,
};

#[tokio::test]
async fn c12_items_with_missing_variables_are_reported_and_the_others_applied() -> Result<()> {
    let world = Stage::open("c12").await?;
    let first =
        config_map("first", &json!({ "team": "{{ .Namespace.Labels.team }}", "known": "{{ .Namespace.Name }}" }));
    let second = config_map("second", &json!({ "owner": "x-{{ .Namespace.Annotations.example.com/owner }}" }));
    let third = config_map("third", &json!({ "tier": "{{ .Namespace.Labels.tier | default \"small\" }}" }));
    world.class("std", items(&[first, second, third])).await?;
    world.namespace("pay").of_class("std").create().await?;
    let message = world.not_ready("pay", "RenderFailed").await?;
    says(
        &message,
        &[
            "spec.resources[0].data.team (v1/ConfigMap first)",
            "the namespace has no .Namespace.Labels.team",
            "spec.resources[1].data.owner (v1/ConfigMap second)",
            "the namespace has no .Namespace.Annotations.example.com/owner",
        ],
    )?;
    ensure!(!message.contains("tier") && !message.contains("third"), "{message}");
    ensure_maps(&world, "pay", &["third"]).await?;
    world.label("pay", "team", Some("blue")).await?;
    let annotation = json!({ "metadata": { "annotations": { "example.com/owner": "dora" } } });
    let merge = Patch::Merge(annotation);
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &merge).await?;
    world.ready("pay", "std").await?;
    ensure_maps(&world, "pay", &["first", "second", "third"]).await
}

#[tokio::test]
async fn c12_characters_that_only_yaml_minds_arrive_unchanged() -> Result<()> {
    let world = Stage::open("c12-yaml").await?;
    let text = "a \u{2028} b \u{2029} c \u{85} d \u{7f} \\\u{9f} \u{ffff} \u{1f600}";
    world.class("std", items(&[config_map("text", &json!({ "a": "{{ .Namespace.Annotations.text }}" }))])).await?;
    world.namespace("pay").create().await?;
    let annotation = Patch::Merge(json!({ "metadata": { "annotations": { "text": text } } }));
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &annotation).await?;
    world.join("pay", "std").await?;
    world.ready("pay", "std").await?;
    let map = maps(&world, "pay").get("text").await?;
    ensure!(map.data.as_ref().is_some_and(|data| data["a"] == text), "{map:?}");
    // The dry run of a plan sends the same.
    let edit = items(&[config_map("text", &json!({ "b": "{{ .Namespace.Annotations.text }}" }))]);
    let (report, _) = planned(&world, "std", &edit, &["--check=all"]).await?;
    ensure!(report["groups"][0]["problems"] == json!([]), "{report}");
    Ok(())
}

#[tokio::test]
async fn c13_a_whole_value_becomes_a_number_or_a_boolean() -> Result<()> {
    let world = Stage::open("c13").await?;
    let account = json!({
        "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "worker" },
        "automountServiceAccountToken": "{{ .Namespace.Labels.mount | bool }}",
    });
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": { "name": "web" },
        "spec": { "ports": [{ "port": "{{ .Namespace.Labels.port | default \"80\" | int }}" }] },
    });
    world.class("std", items(&[account, service])).await?;
    world.namespace("pay").of_class("std").label("mount", "false").label("port", "8080").create().await?;
    world.namespace("bad").of_class("std").label("mount", "no").label("port", "high").create().await?;
    world.ready("pay", "std").await?;
    let account = objects(&world, "pay", "v1", "ServiceAccount", "serviceaccounts").get("worker").await?;
    ensure!(account.data["automountServiceAccountToken"] == false, "{:?}", account.data);
    let service = objects(&world, "pay", "v1", "Service", "services").get("web").await?;
    ensure!(service.data["spec"]["ports"][0]["port"] == 8080, "{:?}", service.data);
    let message = world.not_ready("bad", "RenderFailed").await?;
    says(
        &message,
        &["automountServiceAccountToken", "\"no\"", ".Namespace.Labels.mount", "\"high\"", "ports[0].port"],
    )?;
    let account = objects(&world, "bad", "v1", "ServiceAccount", "serviceaccounts").get_opt("worker").await?;
    ensure!(account.is_none(), "{account:?}");
    Ok(())
}

#[tokio::test]
async fn c15_fields_that_a_server_adds_are_removed() -> Result<()> {
    let world = Stage::open("c15").await?;
    let dumped = json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
        "metadata": { "name": "web", "creationTimestamp": null },
        "spec": { "minAvailable": 1, "selector": { "matchLabels": { "app": "web" } } },
        "status": { "disruptionsAllowed": 7, "currentHealthy": 7, "desiredHealthy": 7, "expectedPods": 7 },
    });
    world.class("std", items(&[dumped])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let budget = objects(&world, "pay", "policy/v1", "PodDisruptionBudget", "poddisruptionbudgets").get("web").await?;
    ensure!(budget.data["status"]["disruptionsAllowed"] != 7, "{:?}", budget.data);
    ensure!(budget.data["spec"]["minAvailable"] == 1, "{:?}", budget.data);
    let ours = budget.metadata.managed_fields.unwrap_or_default();
    let ours = ours.iter().find(|e| e.manager.as_deref() == Some("nsclass-controller"));
    let fields = ours.and_then(|e| e.fields_v1.as_ref()).map(|f| f.0.to_string()).unwrap_or_default();
    ensure!(fields.contains("f:minAvailable") && !fields.contains("f:status"), "{fields}");
    Ok(())
}

#[tokio::test]
async fn c16_a_rendered_name_must_be_valid_for_its_kind() -> Result<()> {
    let world = Stage::open("c16").await?;
    let map = config_map("of-{{ .Namespace.Labels.team }}", &json!({}));
    world.class("std", items(&[map])).await?;
    world.namespace("pay").of_class("std").label("team", "Blue_1").create().await?;
    let message = world.not_ready("pay", "RenderFailed").await?;
    says(&message, &["spec.resources[0].metadata.name", "\"of-Blue_1\"", "DNS subdomain"])?;
    ensure_maps(&world, "pay", &[]).await?;
    world.label("pay", "team", Some("blue")).await?;
    world.ready("pay", "std").await?;
    ensure_maps(&world, "pay", &["of-blue"]).await
}

#[tokio::test]
async fn c17_two_items_that_render_to_one_object_are_duplicates() -> Result<()> {
    let world = Stage::open("c17").await?;
    let variable = config_map("{{ .Namespace.Labels.app }}", &json!({ "from": "variable" }));
    let class = items(&[config_map("fixed", &json!({ "from": "text" })), variable]);
    let class = world.class("std", class).await?;
    world.namespace("pay").of_class("std").label("app", "fixed").create().await?;
    world.namespace("tax").of_class("std").label("app", "other").create().await?;
    let message = world.not_ready("pay", "DuplicateResource").await?;
    says(&message, &["spec.resources[1]", "is the same object as spec.resources[0] (v1/ConfigMap fixed)"])?;
    // A value that a tenant can set does not replace another item.
    ensure_maps(&world, "pay", &["fixed"]).await?;
    let data = maps(&world, "pay").get("fixed").await?.data.unwrap_or_default();
    ensure!(data["from"] == "text", "{data:?}");
    follows(&world, "tax", &class).await?;
    ensure_maps(&world, "tax", &["fixed", "other"]).await
}

#[tokio::test]
async fn bad10_values_of_tenants_are_rendered_unchanged() -> Result<()> {
    let world = Stage::open("bad10").await?;
    let values = [
        "\"double\" and 'single'",
        "{{ .Namespace.Name }}",
        "{{ \"{{\" }}",
        "${HOME} $(id) `id`",
        "one\ntwo\r\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: forged}\n",
        "!!binary aGFsbG8=",
        "&anchor *alias",
        "yes",
        "0644",
        "null",
        "\u{feff}\u{202e}end",
        "",
    ];
    let names: Vec<String> = (0..values.len()).map(|i| format!("note-{i}")).collect();
    let data: serde_json::Map<String, Value> =
        names.iter().map(|n| (n.clone(), json!(format!("{{{{ .Namespace.Annotations.{n} }}}}")))).collect();
    let mut map = config_map("verbatim", &Value::Object(data));
    map["metadata"]["annotations"] = json!({ "copied": "<{{ .Namespace.Annotations.note-4 }}>" });
    world.class("std", items(&[map])).await?;
    let mut namespace = world.namespace("pay").of_class("std");
    for (name, value) in names.iter().zip(values) {
        namespace = namespace.annotation(name, value);
    }
    namespace.create().await?;
    world.ready("pay", "std").await?;
    let map = maps(&world, "pay").get("verbatim").await?;
    let data = map.data.clone().unwrap_or_default();
    for (name, value) in names.iter().zip(values) {
        ensure!(data[name] == value, "{name}: {:?} instead of {value:?}", data[name]);
    }
    ensure!(map.metadata.annotations.is_some_and(|a| a["copied"] == format!("<{}>", values[4])), "annotation");
    ensure_maps(&world, "pay", &["verbatim"]).await
}
