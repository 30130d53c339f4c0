//! Wrong items, with the controller and the commands (admission.md A19).

use anyhow::{Context, Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_testkit::{
    Identity, ScratchDir, eventually, served,
    webhook::{ServingFiles, Webhook, ask_about_classes},
};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, class_says, config_map, follows, items, says},
    plans::{class, nsclass, plan, planned},
    webhook::denied,
};

fn policy(selector: &str) -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { selector: {}, "policyTypes": ["Ingress"] },
    })
}

#[tokio::test]
async fn a19_a_revision_with_a_wrong_item_can_be_restored() -> Result<()> {
    let (world, files) = (Stage::open("a19-undo").await?, ServingFiles::new()?);
    let webhook = Webhook::start(world.cp, &files, "").await?;
    ask_about_classes(world.cp, "a19-undo-", webhook.address(), files.ca()).await?;
    let name = world.name("std");
    for selector in ["podSelecter", "podSelector"] {
        world.class("std", items(&[policy(selector)])).await?;
        class_says(&world, "std", |status| status.revision.map(drop).context("no revision")).await?;
    }
    let edit = async |selector: &str| {
        let patch = Patch::Merge(json!({ "spec": items(&[policy(selector)]) }));
        world.classes().patch(&name, &PatchParams::default().dry_run(), &patch).await
    };
    eventually("another mistake is refused", async || denied(edit("podSelektor").await)).await?;
    eventually("the webhook has seen the revision", async || Ok(edit("podSelecter").await?)).await?;
    let (code, said) = nsclass(world.cp, &Identity::Admin, &["rollout", "undo", &name, "--to-revision", "1"]).await?;
    ensure!(code == 0, "{said}");
    says(&world.classes().get(&name).await?.data["spec"].to_string(), &["podSelecter"])
}

#[tokio::test]
async fn a19_c80_a_plan_has_blocked_items_also_without_namespaces() -> Result<()> {
    let world = Stage::open("a19-plan").await?;
    let mut misspelt = policy("podSelector");
    misspelt["kind"] = json!("Networkpolicy");
    let wrong = items(&[policy("podSelecter"), misspelt]);
    let (report, _) = planned(&world, "std", &wrong, &["--check"]).await?;
    let blocked = report["blockedItems"].as_array().context("no blocked items")?;
    let paths: Vec<_> = blocked.iter().map(|item| &item["path"]).collect();
    ensure!(paths == ["spec.resources[0].spec.podSelecter", "spec.resources[1].kind"], "{report}");

    let dir = ScratchDir::new("nsclass-plan-")?;
    let file = dir.path().join("class.yaml");
    let metadata = json!({ "name": world.name("std") });
    let class =
        json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": metadata, "spec": wrong });
    std::fs::write(&file, class.to_string())?;
    let command = ["plan", "-f", file.to_str().context("a path")?, "--fail-on", "blocked"];
    let (code, said) = nsclass(world.cp, &Identity::Admin, &command).await?;
    ensure!(code == 3, "{said}");
    says(&said, &["blocked: spec.resources[0].spec.podSelecter", "did you mean podSelector?"])?;

    // A mistake that is stored already is not caused by the change.
    world.class("std", wrong).await?;
    let (code, said) = nsclass(world.cp, &Identity::Admin, &command).await?;
    ensure!(code == 0, "{said}");
    says(&said, &["Note: ", "did you mean podSelector?"])
}

#[tokio::test]
async fn a19_c80_a_field_that_the_crd_lacks_is_blocked_unless_the_files_add_it() -> Result<()> {
    let world = Stage::open("a19-custom").await?;
    let group = format!("{}.example", world.name("group"));
    let definition = |field: &str| {
        let mut definition = served::definition(&group, "Widget");
        definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"] =
            json!({ "type": "object", "properties": { field: { "type": "string" } } });
        definition
    };
    world.cp.install_crds(&[serde_json::from_value(definition("size"))?]).await?;
    let widget =
        json!({ "apiVersion": format!("{group}/v1"), "kind": "Widget", "metadata": { "name": "w" }, "colour": "red" });
    let edited = class(&world, &items(&[widget]));
    let said = eventually("the schema is published", async || {
        plan(&world, &Identity::Admin, &edited, "--fail-on blocked", 3).await
    })
    .await?;
    says(&said, &["blocked: spec.resources[0].colour"])?;
    let both = json!({ "apiVersion": "v1", "kind": "List", "items": [edited, definition("colour")] });
    world.class("std", items(&[config_map("a", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    for flags in ["--fail-on blocked", "--fail-on blocked --check"] {
        says(&plan(&world, &Identity::Admin, &both, flags, 0).await?, &["Note: ", "unknown field", "Widget w is new"])?;
    }
    Ok(())
}

#[tokio::test]
async fn c81_the_remedy_for_a_version_that_is_not_served_is_another_api_version() -> Result<()> {
    let world = Stage::open("c81-version").await?;
    let group = format!("{}.example", world.name("group"));
    world.cp.install_crds(&[serde_json::from_value(served::definition(&group, "Widget"))?]).await?;
    let class = |version: &str| {
        let widget =
            json!({ "apiVersion": format!("{group}/{version}"), "kind": "Widget", "metadata": { "name": "w" } });
        items(&[widget, config_map("a", &json!({}))])
    };
    let first = world.class("std", class("v1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &first).await?;
    world.class("std", class("v1beta1")).await?;
    says(&world.not_ready("pay", "KindNotFound").await?, &["change the item's apiVersion"])?;
    let (_, said) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("pay")]).await?;
    ensure!(!said.contains("ok Widget"), "{said}");
    says(&said, &["ok ConfigMap a", &format!("its kind is served as {group}/v1; change the item's apiVersion")])
}
