//! Objects in other namespaces (class.md C26).

use anyhow::{Context, Result, ensure};
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, World, eventually};
use serde_json::{Value, json};

use super::life::{TEAMS, annotate, crew, groups};
use super::{GRANT, MAP, Object, annotated, item, map};
use crate::namespaces::classes::stage::{follows, items, says};
use crate::namespaces::plan::nsclass;
use crate::turn::Turn;

/// A world whose namespace `hub` is a permitted target.
async fn open(cp: &ControlPlane, prefix: &str) -> Result<(World, Operator)> {
    let world = World::new(cp, prefix);
    let permit = ["*/ConfigMap", "rbac.authorization.k8s.io/*/RoleBinding"]
        .map(|kind| format!("{kind} in {}", world.name("hub")));
    let scope =
        json!({ "namespaceSelector": { "matchExpressions": [{ "key": "outside", "operator": "DoesNotExist" }] } });
    let config = json!({ "policy": { "permit": permit }, "scope": scope }).to_string();
    Ok((world, Operator::start(cp, OperatorOptions { config, ..OperatorOptions::default() }).await?))
}

fn in_hub(world: &World, mut item: Value) -> Value {
    item["metadata"]["namespace"] = json!(world.name("hub"));
    item
}

fn project(world: &World, name: &str) -> Value {
    in_hub(world, item(MAP, name, json!({ "data": { "for": "{{ .Namespace.Name }}" } })))
}

/// Waits until the binding has these objects, as `NAMESPACE/NAME` with the short names of the world.
async fn records(world: &World, short: &str, expected: &[&str]) -> Result<()> {
    eventually(format!("{short} records {expected:?}"), async || {
        let status = world.binding(short).await?.and_then(|it| it.status).context("no status")?;
        let created = status.inventory.iter().filter(|it| it.has_uid());
        let mut found: Vec<_> = created
            .map(|it| {
                format!("{}/{}", it.namespace, it.name)
                    .replace(&world.name("hub"), "hub")
                    .replace(&world.name("pay"), "pay")
            })
            .collect();
        found.sort();
        ensure!(found == expected, "{found:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c26_c42_an_object_elsewhere_waits_for_its_target_is_repaired_and_goes_with_its_namespace() -> Result<()> {
    let cp = Turn::take("elsewhere").await?;
    let (world, _operator) = open(&cp, "c26-life").await?;
    let (name, kept) = (world.name("pay"), annotated(project(&world, "kept"), "on-delete", "Orphan"));
    world.class("std", items(&[project(&world, "{{ .Namespace.Name }}"), map("{{ .Namespace.Name }}"), kept])).await?;
    world.namespace("pay").of_class("std").create().await?;
    says(
        &world.not_ready("pay", "ApplyFailed").await?,
        &[&format!("its namespace {} does not exist", world.name("hub"))],
    )?;
    records(&world, "pay", &["pay/pay"]).await?;

    world.namespace("hub").label("outside", "yes").create().await?;
    annotate(&world, "pay", "nsclass.io/except", &format!("ConfigMap/{name}")).await?;
    records(&world, "pay", &["hub/kept", "hub/pay"]).await?;
    let there = Object(&world, "hub", MAP, &name);
    there.patch(json!({ "data": { "for": "others" } })).await?;
    there.has("/data/for", json!(name)).await?;
    there.delete().await?;
    there.has("/data/for", json!(name)).await?;
    says(&nsclass(&cp, &Identity::Admin, &["explain", &name]).await?.1, &["ConfigMap kept in namespace c26-life-hub"])?;

    world.delete_namespace("pay").await?;
    there.goes().await?;
    Object(&world, "hub", MAP, "kept").has("/metadata/annotations/nsclass.io~1elsewhere", Value::Null).await.map(drop)
}

#[tokio::test]
async fn c26_only_the_namespace_that_an_object_names_can_adopt_it() -> Result<()> {
    let cp = Turn::take("elsewhere").await?;
    let (world, _operator) = open(&cp, "c26-adopt").await?;
    world.namespace("hub").create().await?;
    let there = Object(&world, "hub", MAP, "shared");
    let theirs = there.create(annotated(json!({}), "adopt-for", &world.name("pay"))).await?;
    world.class("careful", items(&[project(&world, "shared")])).await?;
    let class = world.class("std", json!({ "resources": [project(&world, "shared")], "adoption": "Adopt" })).await?;
    world.namespace("tax").of_class("std").create().await?;
    world.namespace("pay").of_class("careful").create().await?;
    says(&world.not_ready("tax", "NotOwned").await?, &["nsclass.io/adopt-for=c26-adopt-tax"])?;
    world.not_ready("pay", "NotOwned").await?;
    ensure!(there.get().await? == theirs);

    world.join("pay", "std").await?;
    follows(&world, "pay", &class).await?;
    world.join("hub", "std").await?;
    world.not_ready("hub", "NotOwned").await?;
    let other = world.class("other", items(&[map("other")])).await?;
    for short in ["hub", "tax"] {
        world.join(short, "other").await?;
        follows(&world, short, &other).await?;
    }
    there.patch(json!({ "data": null })).await?;
    ensure!(there.has("/data/for", json!(world.name("pay"))).await?["metadata"]["uid"] == theirs["metadata"]["uid"]);
    Ok(())
}

#[tokio::test]
async fn c26_c44_c45_an_object_elsewhere_keeps_its_owner_without_bindings_and_serves_no_later_namespace() -> Result<()>
{
    let cp = Turn::take("elsewhere").await?;
    let (world, operator) = open(&cp, "c26-lost").await?;
    let (name, class) =
        (world.name("pay"), world.class("std", items(&[project(&world, "{{ .Namespace.Name }}")])).await?);
    for short in ["hub", "pay"] {
        world.namespace(short).of_class("std").create().await?;
        follows(&world, short, &class).await?;
    }
    let there = Object(&world, "hub", MAP, &name);
    let before = there.get().await?;
    for short in ["hub", "pay"] {
        world.bindings().delete(&world.name(short), &DeleteParams::default()).await?;
        records(&world, short, &[&format!("hub/{short}")]).await?;
        follows(&world, short, &class).await?;
    }
    ensure!(there.get().await? == before);

    operator.kill_for_good(&cp).await?;
    let free = Patch::Merge(json!({ "metadata": { "finalizers": null } }));
    world.namespaces().patch(&name, &PatchParams::default(), &free).await?;
    world.delete_namespace("pay").await?;
    eventually("the name is free", async || world.namespace("pay").create().await).await?;
    let _next = open(&cp, "c26-lost").await?;
    there.goes().await?;
    records(&world, "hub", &["hub/hub"]).await
}

#[tokio::test]
async fn c26_a_withdrawn_permit_deletes_nothing_gives_nothing_and_holds_up_no_removal() -> Result<()> {
    let cp = Turn::take("elsewhere").await?;
    let (world, operator) = open(&cp, "c26-permit").await?;
    world.namespace("hub").create().await?;
    let grant = in_hub(&world, crew("view"));
    let class = world.class("std", items(&[grant.clone(), project(&world, "project")])).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "former,stays").create().await?;
    follows(&world, "pay", &class).await?;

    operator.reconfigure("{}")?;
    says(&world.not_ready("pay", "RenderFailed").await?, &[r#"policy.permit lacks "*/ConfigMap in c26-permit-hub"#])?;
    annotate(&world, "pay", TEAMS, "stays,new").await?;
    let (crew, project) = (Object(&world, "hub", GRANT, "crew"), Object(&world, "hub", MAP, "project"));
    crew.has("/subjects", groups(&["stays"])).await?;
    ensure!(!project.get().await?.is_null());
    world.class("std", items(&[grant])).await?;
    project.goes().await?;
    world.delete_namespace("pay").await?;
    crew.goes().await
}

#[tokio::test]
async fn c26_an_object_that_moves_stays_until_its_target_has_it() -> Result<()> {
    let cp = Turn::take("elsewhere").await?;
    let (world, _operator) = open(&cp, "c26-move").await?;
    let class = world.class("std", items(&[map("moves"), map("goes")])).await?;
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &class).await?;
    world.class("std", items(&[project(&world, "moves")])).await?;
    says(&world.not_ready("pay", "ApplyFailed").await?, &["kept in the old namespace until then: ConfigMap moves"])?;
    records(&world, "pay", &["pay/moves"]).await?;
    world.namespace("hub").create().await?;
    records(&world, "pay", &["hub/moves"]).await?;
    Object(&world, "pay", MAP, "moves").goes().await
}
