//! Nothing of a team's is overwritten or deleted unless the class asks for that (class.md C33, C34, C48).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{core::v1::ConfigMap, events::v1::Event};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::names::{LEFT_BEHIND_ANNOTATION, MANAGED_LABEL};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, config_map, ensure_maps, follows, items, maps, objects, says},
    plans::planned,
};

fn class(adoption: &str, resources: &[Value]) -> Value {
    json!({ "adoption": adoption, "resources": resources })
}

fn annotated(mut item: Value, key: &str, value: &str) -> Value {
    item["metadata"]["annotations"][key] = json!(value);
    item
}

async fn edit(world: &Stage, spec: Value) -> Result<()> {
    let class = world.class("std", spec).await?;
    follows(world, "pay", &class).await.map(drop)
}

async fn create_as_team(world: &Stage, name: &str, data: &Value) -> Result<ConfigMap> {
    Ok(maps(world, "pay").create(&PostParams::default(), &serde_json::from_value(config_map(name, data))?).await?)
}

async fn set_as_team(world: &Stage, name: &str, data: Value) -> Result<ConfigMap> {
    Ok(maps(world, "pay").patch(name, &PatchParams::default(), &Patch::Merge(json!({ "data": data }))).await?)
}

async fn data(world: &Stage, name: &str) -> Result<Value> {
    Ok(json!(maps(world, "pay").get(name).await?.data))
}

async fn ensure_released(world: &Stage, name: &str, expected: &Value) -> Result<()> {
    let map = maps(world, "pay").get(name).await?;
    ensure!(!map.labels().contains_key(MANAGED_LABEL) && json!(map.data) == *expected, "{map:?}");
    Ok(())
}

#[tokio::test]
async fn c33_if_equal_takes_over_only_what_it_does_not_change() -> Result<()> {
    let world = Stage::open("c33-equal").await?;
    world.namespace("pay").create().await?;
    let equal = create_as_team(&world, "equal", &json!({ "k": "v", "more": "theirs" })).await?;
    let other = create_as_team(&world, "other", &json!({ "k": "not-shown" })).await?;
    let protected =
        annotated(config_map("equal", &json!({ "k": "v" })), "kustomize.toolkit.fluxcd.io/prune", "disabled");
    let spec = class("IfEqual", &[protected, config_map("other", &json!({ "k": "v" }))]);

    world.class("std", json!({ "namespaceMetadata": { "labels": { "a": "b" } } })).await?;
    world.join("pay", "std").await?;
    world.ready("pay", "std").await?;
    for flag in ["--check", "--adopt"] {
        let (report, _) = planned(&world, "std", &spec, &[flag]).await?;
        let problems = report["groups"][0]["problems"].as_array().context("problems")?;
        ensure!(problems.len() == 1, "{flag}: {report}");
        says(&problems[0].to_string(), &["ConfigMap other", "differs in .data.k", "NotOwned"])?;
    }

    world.class("std", spec).await?;
    let message = world.not_ready("pay", "NotOwned").await?;
    says(&message, &["ConfigMap other", "differs in .data.k"])?;
    ensure!(!message.contains("not-shown") && !message.contains("ConfigMap equal"), "{message}");
    ensure!(maps(&world, "pay").get("other").await? == other, "it was changed");
    let taken = maps(&world, "pay").get("equal").await?;
    ensure!(taken.labels().contains_key(MANAGED_LABEL) && taken.data == equal.data, "{taken:?}");
    Ok(())
}

#[tokio::test]
async fn c33_what_if_equal_took_over_is_released_unless_it_is_a_guardrail_or_its_item_says_delete() -> Result<()> {
    let world = Stage::open("c33-found").await?;
    world.namespace("pay").create().await?;
    let content = json!({ "k": "v" });
    for name in ["found", "unwanted"] {
        create_as_team(&world, name, &content).await?;
    }
    let quota = json!({
        "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": { "hard": { "cpu": "1000m" } },
    });
    let quotas = objects(&world, "pay", "v1", "ResourceQuota", "resourcequotas");
    quotas.create(&PostParams::default(), &serde_json::from_value(quota.clone())?).await?;

    let unwanted = annotated(config_map("unwanted", &content), "nsclass.io/on-delete", "Delete");
    world.join("pay", "std").await?;
    edit(&world, class("IfEqual", &[config_map("found", &content), unwanted, config_map("made", &content), quota]))
        .await?;

    // The record counts, and not today's setting.
    edit(&world, json!({ "adoption": "Refuse", "namespaceMetadata": { "labels": { "a": "b" } } })).await?;
    ensure_maps(&world, "pay", &["found"]).await?;
    ensure_released(&world, "found", &content).await?;
    ensure!(quotas.get_opt("compute").await?.is_none(), "the quota stays");
    Ok(())
}

#[tokio::test]
async fn c34_an_edit_does_not_overwrite_a_key_that_a_team_has_filled_first() -> Result<()> {
    let world = Stage::open("c34-first").await?;
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, items(&[config_map("app", &json!({ "host": "a" }))])).await?;
    let filled = set_as_team(&world, "app", json!({ "token": "only-copy" })).await?;

    let with_token = [config_map("app", &json!({ "host": "b", "token": "placeholder" }))];
    let (report, _) = planned(&world, "std", &items(&with_token), &["--check"]).await?;
    says(&report["groups"][0]["problems"].to_string(), &["ConfigMap app", ".data.token", "ApplyConflict"])?;

    world.class("std", items(&with_token)).await?;
    says(&world.not_ready("pay", "ApplyConflict").await?, &[".data.token", "remove that field", "adoption: Adopt"])?;
    ensure!(maps(&world, "pay").get("app").await? == filled, "it was changed");

    edit(&world, items(&[config_map("app", &json!({ "host": "a" }))])).await?;
    ensure!(data(&world, "app").await? == json!({ "host": "a", "token": "only-copy" }), "after the undo");

    edit(&world, class("Adopt", &with_token)).await?;
    ensure!(data(&world, "app").await? == with_token[0]["data"], "with Adopt");
    Ok(())
}

#[tokio::test]
async fn c34_the_remedy_for_a_field_that_a_team_has_set_first_lets_the_edit_arrive() -> Result<()> {
    let world = Stage::open("c34-field").await?;
    world.namespace("pay").of_class("std").create().await?;
    let account = json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "app" } });
    edit(&world, items(std::slice::from_ref(&account))).await?;

    let accounts = objects(&world, "pay", "v1", "ServiceAccount", "serviceaccounts");
    let set_role = async |role: Option<&str>| {
        let by_team = PatchParams { field_manager: Some("team".into()), ..PatchParams::default() };
        accounts.patch("app", &by_team, &Patch::Merge(json!({ "metadata": { "annotations": { "role": role } } }))).await
    };
    let with_role = set_role(Some("own")).await?;

    world.class("std", items(&[annotated(account, "role", "platform")])).await?;
    let message = world.not_ready("pay", "ApplyConflict").await?;
    says(&message, &["\"team\" holds .metadata.annotations.role", "remove that field"])?;
    ensure!(accounts.get("app").await? == with_role, "it was changed");

    set_role(None).await?;
    world.ready("pay", "std").await?;
    ensure!(accounts.get("app").await?.annotations()["role"] == "platform");
    Ok(())
}

#[tokio::test]
async fn c34_a_key_that_the_class_has_set_before_is_forced_whoever_has_changed_it() -> Result<()> {
    let world = Stage::open("c34-forced").await?;
    world.namespace("pay").of_class("std").create().await?;
    let spec =
        |drift: &str, host: &str| json!({ "drift": drift, "resources": [config_map("app", &json!({ "host": host }))] });
    edit(&world, spec("Report", "a")).await?;
    set_as_team(&world, "app", json!({ "host": "team" })).await?;
    world.not_ready("pay", "Drifted").await?;

    edit(&world, spec("Repair", "b")).await?;
    ensure!(data(&world, "app").await? == json!({ "host": "b" }));
    Ok(())
}

#[tokio::test]
async fn c48_an_object_with_data_of_others_loses_the_keys_of_the_class_until_its_item_returns() -> Result<()> {
    let world = Stage::open("c48-data").await?;
    world.namespace("pay").of_class("std").create().await?;
    let item = |name: &str| config_map(name, &json!({ "host": "db" }));
    let unwanted = annotated(item("unwanted"), "nsclass.io/on-delete", "Delete");
    edit(&world, items(&[item("filled"), item("untouched"), unwanted])).await?;
    for name in ["filled", "unwanted"] {
        set_as_team(&world, name, json!({ "key": "only-copy" })).await?;
    }

    let renamed = items(&[item("new")]);
    let (report, _) = planned(&world, "std", &renamed, &["--check"]).await?;
    let changes = report["groups"][0]["changes"].as_array().context("changes")?;
    let released: Vec<_> = changes.iter().filter(|change| change["action"] == "Release").collect();
    let reason = "it holds data of others; it loses the keys of the class";
    let expected = json!([{ "object": "ConfigMap filled", "action": "Release", "reason": reason }]);
    ensure!(json!(released) == expected, "{report}");

    edit(&world, renamed).await?;
    ensure_maps(&world, "pay", &["filled", "new"]).await?;
    ensure_released(&world, "filled", &json!({ "key": "only-copy" })).await?;
    says(&data_left_behind(&world).await?, &["ConfigMap filled", reason])?;

    // The team has taken the free key, and the returning item does not force.
    set_as_team(&world, "filled", json!({ "host": "own" })).await?;
    world.class("std", items(&[item("filled")])).await?;
    says(&world.not_ready("pay", "ApplyConflict").await?, &[".data.host"])?;

    set_as_team(&world, "filled", json!({ "host": null })).await?;
    world.ready("pay", "std").await?;
    let taken_back = maps(&world, "pay").get("filled").await?;
    ensure!(json!(taken_back.data) == json!({ "host": "db", "key": "only-copy" }));
    ensure!(!taken_back.annotations().contains_key(LEFT_BEHIND_ANNOTATION), "{taken_back:?}");
    Ok(())
}

#[tokio::test]
async fn c48_a_secret_that_cannot_lose_its_keys_is_released_whole() -> Result<()> {
    let world = Stage::open("c48-tls").await?;
    world.namespace("pay").of_class("std").create().await?;
    let pair = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "pair" }, "type": "kubernetes.io/tls",
        "data": { "tls.crt": "YQ==", "tls.key": "Yg==" },
    });
    edit(&world, items(&[pair])).await?;
    let secrets = objects(&world, "pay", "v1", "Secret", "secrets");
    let extended = Patch::Merge(json!({ "data": { "ca.crt": "Yw==" } }));
    let before = secrets.patch("pair", &PatchParams::default(), &extended).await?;

    let without = items(&[config_map("other", &json!({}))]);
    let (report, _) = planned(&world, "std", &without, &["--check"]).await?;
    says(&report["groups"][0]["changes"].to_string(), &["it stays whole"])?;
    edit(&world, without).await?;

    let after = secrets.get("pair").await?;
    ensure!(after.data["data"] == before.data["data"] && !after.labels().contains_key(MANAGED_LABEL), "{after:?}");
    says(&data_left_behind(&world).await?, &["Secret pair", "it stays whole"])
}

async fn data_left_behind(world: &Stage) -> Result<String> {
    let events: Api<Event> = Api::namespaced(world.client(), "default");
    let selected = ListParams::default().fields(&format!("regarding.name={},reason=DataLeftBehind", world.name("pay")));
    let event = eventually("the event", async || events.list(&selected).await?.items.pop().context("none")).await?;
    Ok(event.note.unwrap_or_default())
}

#[tokio::test]
async fn c33_adopt_does_not_overwrite_the_source_of_a_copy() -> Result<()> {
    let world = Stage::open("c33-source").await?;
    world.namespace("pay").create().await?;
    let source = create_as_team(&world, "trust", &json!({ "ca": "real" })).await?;
    let from = json!({ "nsclass.io/from": format!("{}/trust", world.name("pay")) });
    let copy = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "copy", "annotations": from } });
    world.class("copying", items(&[copy])).await?;
    world.namespace("shop").of_class("copying").create().await?;
    world.ready("shop", "copying").await?;

    world.class("std", class("Adopt", &[config_map("trust", &json!({ "ca": "placeholder" }))])).await?;
    world.join("pay", "std").await?;
    says(&world.not_ready("pay", "NotOwned").await?, &["differs in .data.ca", "a class copies it"])?;
    ensure!(maps(&world, "pay").get("trust").await? == source, "it was changed");
    Ok(())
}

#[tokio::test]
async fn c33_adopt_does_not_overwrite_what_a_team_has_put_in_the_place_of_an_ignored_object() -> Result<()> {
    let world = Stage::open("c33-place").await?;
    world.namespace("pay").of_class("std").create().await?;
    let spec = |first: &str| json!({ "adoption": "Adopt", "drift": "Ignore", "resources": [config_map("login", &json!({ "password": first }))] });
    edit(&world, spec("change-me")).await?;
    maps(&world, "pay").delete("login", &DeleteParams::default()).await?;
    let theirs = create_as_team(&world, "login", &json!({ "password": "theirs" })).await?;

    world.class("std", spec("please-change-me")).await?;
    says(&world.not_ready("pay", "NotOwned").await?, &["differs in .data.password", "in the place of"])?;
    ensure!(maps(&world, "pay").get("login").await? == theirs, "it was changed");
    Ok(())
}
