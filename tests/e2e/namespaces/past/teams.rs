//! What a team has set stays under `drift: Report` and `Ignore`, and is seen also if it was applied as `stringData`.

use anyhow::{Result, ensure};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use super::{
    model::NAME,
    others::{CONFIG_MAP, until_warned},
};
use crate::helpers::{
    classes::{Stage, config_map, follows, for_objects, objects, says},
    plans::planned,
};

fn class(drift: &str, item: &Value) -> Value {
    json!({ "adoption": "Adopt", "drift": drift, "resources": [item] })
}

async fn edit(world: &Stage, drift: &str, item: &Value) -> Result<()> {
    let class = world.class("std", class(drift, item)).await?;
    follows(world, "pay", &class).await.map(drop)
}

#[tokio::test]
async fn c34_a_value_that_was_taken_over_unchanged_follows_an_edit_and_the_plan_says_so() -> Result<()> {
    for drift in ["Report", "Ignore"] {
        let world = Stage::open("c34-unchanged").await?;
        world.namespace("pay").create().await?;
        let [api_version, kind, plural] = CONFIG_MAP;
        let api = objects(&world, "pay", api_version, kind, plural);
        let old = config_map(NAME, &json!({ "proxy": "old" }));
        api.create(&PostParams::default(), &serde_json::from_value(old.clone())?).await?;
        world.join("pay", "std").await?;
        edit(&world, drift, &old).await?;

        let new = config_map(NAME, &json!({ "proxy": "new" }));
        let (report, _) = planned(&world, "std", &class(drift, &new), &["--check"]).await?;
        ensure!(report["groups"][0]["problems"] == json!([]), "{report}");

        edit(&world, drift, &new).await?;
        ensure!(api.get(NAME).await?.data["data"]["proxy"] == "new", "under {drift}");
    }
    Ok(())
}

#[tokio::test]
async fn c80_the_plan_names_the_conflicts_that_the_controller_meets_and_no_others() -> Result<()> {
    let deployment = |image: &str, variables: Value, disks: Value| {
        let labels = json!({ "app": "web" });
        let pod = json!({ "containers": [{ "name": "web", "image": image, "env": variables }], "nodeSelector": disks });
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": NAME },
            "spec": { "selector": { "matchLabels": labels }, "template": { "metadata": { "labels": labels }, "spec": pod } },
        })
    };
    let [old, new] = ["OLD", "NEW"].map(|name| json!({ "name": name, "value": "a" }));
    let disks = json!({ "disk": "fast", "zone": "a" });

    let world = Stage::open("c80-conflicts").await?;
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, "Report", &deployment("one", json!([old]), disks.clone())).await?;

    // As after a restore, another manager holds every field, and so the marks that each edit changes.
    let api = objects(&world, "pay", "apps/v1", "Deployment", "deployments");
    let mut entries = json!(api.get(NAME).await?.metadata.managed_fields);
    entries[0]["manager"] = json!("velero");
    entries[0]["operation"] = json!("Update");
    api.patch(NAME, &PatchParams::default(), &Patch::Merge(json!({ "metadata": { "managedFields": entries } })))
        .await?;

    let problems = async |item: &Value| {
        let (report, _) = planned(&world, "std", &class("Report", item), &["--check"]).await?;
        Ok::<_, anyhow::Error>(report["groups"][0]["problems"].clone())
    };
    for (item, field) in [
        (deployment("two", json!([old]), disks.clone()), r#"containers[name="web"].image"#),
        (deployment("one", json!([old]), json!({ "disk": "fast" })), "nodeSelector"),
    ] {
        let conflict = format!(r#"Deployment web: "velero" owns .spec.template.spec.{field} (ApplyConflict)"#);
        assert_eq!(problems(&item).await?, json!([conflict]));
    }

    let addition = deployment("one", json!([old, new]), disks);
    assert_eq!(problems(&addition).await?, json!([]));
    edit(&world, "Report", &addition).await?;
    assert_eq!(api.get(NAME).await?.data["spec"]["template"]["spec"]["containers"][0]["env"], json!([old, new]));
    Ok(())
}

#[tokio::test]
async fn c34_c80_an_object_that_has_lost_its_managers_gets_an_edit_and_keeps_its_values() -> Result<()> {
    let conflict = r#"ConfigMap web: "before-first-apply" owns .data.proxy (ApplyConflict)"#;
    for (drift, conflicts) in [("Report", json!([conflict])), ("Ignore", json!([]))] {
        let world = Stage::open("c34-lost").await?;
        world.namespace("pay").of_class("std").create().await?;
        edit(&world, drift, &config_map(NAME, &json!({ "proxy": "old" }))).await?;

        let [api_version, kind, plural] = CONFIG_MAP;
        let api = objects(&world, "pay", api_version, kind, plural);
        let lost = json!({ "metadata": { "managedFields": [{}] }, "data": { "mine": "team" } });
        let object = api.patch(NAME, &PatchParams::default(), &Patch::Merge(lost)).await?;
        assert_eq!(object.metadata.managed_fields, None);

        let problems = async |item: &Value| {
            let (report, _) = planned(&world, "std", &class(drift, item), &["--check"]).await?;
            Ok::<_, anyhow::Error>(report["groups"][0]["problems"].clone())
        };
        let change = config_map(NAME, &json!({ "proxy": "new", "added": "a" }));
        let addition = config_map(NAME, &json!({ "proxy": "old", "added": "a" }));
        assert_eq!(problems(&change).await?, conflicts, "under {drift}");
        assert_eq!(problems(&addition).await?, json!([]), "under {drift}");

        edit(&world, drift, if drift == "Ignore" { &change } else { &addition }).await?;
        assert_eq!(api.get(NAME).await?.data["data"], json!({ "proxy": "old", "added": "a", "mine": "team" }));
    }
    Ok(())
}

#[tokio::test]
async fn c31_under_ignore_an_object_that_no_team_has_written_is_not_read() -> Result<()> {
    let world = Stage::open("c31-ignore").await?;
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, "Ignore", &config_map(NAME, &json!({ "k": "0" }))).await?;

    // Until the controller has listed the kind, it reads each object.
    let mut edits = 0;
    eventually("an edit without a read", async || {
        edits += 1;
        let mark = world.mark().await?;
        edit(&world, "Ignore", &config_map(NAME, &json!({ "k": edits.to_string() }))).await?;
        let asked = for_objects(&world.asked(mark, "pay").await?);
        ensure!(asked.iter().map(|request| request.verb.as_str()).eq(["patch"]), "{asked}");
        Ok(())
    })
    .await
}

fn secret(data: &Value) -> Value {
    json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": NAME }, "stringData": data })
}

fn item(host: &str) -> Value {
    secret(&json!({ "password": "class", "host": host }))
}

async fn with_secret(prefix: &str, drift: &str) -> Result<(Stage, Api<DynamicObject>)> {
    let world = Stage::open(prefix).await?;
    world.namespace("pay").of_class("std").create().await?;
    edit(&world, drift, &item("one")).await?;
    let api = objects(&world, "pay", "v1", "Secret", "secrets");
    Ok((world, api))
}

async fn apply_password(api: &Api<DynamicObject>, password: &str) -> Result<()> {
    api.patch(NAME, &PatchParams::apply("helm"), &Patch::Apply(secret(&json!({ "password": password })))).await?;
    Ok(())
}

async fn has_password(api: &Api<DynamicObject>, password: &str) -> Result<()> {
    let data = api.get(NAME).await?.data["data"].take();
    ensure!(data["password"] == json!(k8s_openapi::ByteString(password.into())), "{data}");
    Ok(())
}

#[tokio::test]
async fn c34_each_apply_of_string_data_is_repaired() -> Result<()> {
    let (_world, api) = with_secret("c34-text-repair", "Repair").await?;

    // The second apply changes no entry of managedFields.
    for password in ["first", "second"] {
        apply_password(&api, password).await?;
        eventually("the repair", async || has_password(&api, "class").await).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c34_under_report_only_another_value_in_string_data_is_drift_and_no_edit_overwrites_it() -> Result<()> {
    let (world, api) = with_secret("c34-text-report", "Report").await?;

    apply_password(&api, "team").await?;
    says(&world.not_ready("pay", "Drifted").await?, &[r#""helm" changed .data.password"#])?;
    apply_password(&api, "class").await?;
    world.ready("pay", "std").await?;

    apply_password(&api, "team").await?;
    world.not_ready("pay", "Drifted").await?;
    world.class("std", class("Report", &item("two"))).await?;
    says(&world.not_ready("pay", "ApplyConflict").await?, &[r#""helm" owns .data.password"#])?;
    has_password(&api, "team").await
}

#[tokio::test]
async fn c34_under_ignore_a_key_in_string_data_is_the_teams_also_when_the_class_drops_it() -> Result<()> {
    let (world, api) = with_secret("c34-text-ignore", "Ignore").await?;
    apply_password(&api, "team").await?;

    edit(&world, "Ignore", &item("two")).await?;
    has_password(&api, "team").await?;
    until_warned(&world, r#"a value of the class is not set, because "helm" holds .data.password"#).await?;

    apply_password(&api, "rotated").await?;
    edit(&world, "Ignore", &secret(&json!({ "host": "three" }))).await?;
    has_password(&api, "rotated").await
}
