//! Objects in other namespaces (class.md C26).

use anyhow::{Context, Result, ensure};
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, World, eventually, install::STAND_INS};
use serde_json::{Value, json};

use super::{
    GRANT, MAP, Object, annotated, item,
    life::{TEAMS, annotate, crew, groups},
    map,
};
use crate::helpers::{
    classes::{follows, items, says},
    plans::nsclass,
};

/// A world whose namespace `hub` is a permitted target.
async fn open(cp: &ControlPlane, prefix: &str) -> Result<(World, Operator)> {
    let world = World::new(cp, prefix);
    let permit = ["*/ConfigMap", "argoproj.io/*/AppProject", "rbac.authorization.k8s.io/*/RoleBinding"]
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
    let cp = ControlPlane::exclusive().await?;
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

    // A change while its namespace is out of scope is repaired on the return.
    world.label("pay", "outside", Some("yes")).await?;
    eventually("the binding is given up", async || {
        world.binding("pay").await?.filter(|binding| binding.spec.instance.is_empty()).context("it is managed")
    })
    .await?;
    there.patch(json!({ "data": { "for": "others" } })).await?;
    world.label("pay", "outside", None).await?;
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
    let cp = ControlPlane::exclusive().await?;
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
    let cp = ControlPlane::exclusive().await?;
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
    let cp = ControlPlane::exclusive().await?;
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
    let cp = ControlPlane::exclusive().await?;
    let (world, _operator) = open(&cp, "c26-move").await?;
    let class = world.class("std", items(&[map("moves"), map("goes")])).await?;
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &class).await?;
    world.class("std", items(&[project(&world, "moves")])).await?;
    says(&world.not_ready("pay", "ApplyFailed").await?, &["--for 10m: ConfigMap moves"])?;
    records(&world, "pay", &["pay/moves"]).await?;
    world.namespace("hub").create().await?;
    records(&world, "pay", &["hub/moves"]).await?;
    Object(&world, "pay", MAP, "moves").goes().await
}

const PROJECT: [&str; 3] = ["argoproj.io/v1alpha1", "AppProject", "appprojects"];
const REPOS: &str = "var.nsclass.io/repos";

/// Gives `pay` a project with the groups a to d and one repository, and a role binding that reads the same groups.
async fn with_lists(cp: &ControlPlane, world: &World, drift: &str) -> Result<()> {
    cp.apply_yaml(STAND_INS).await?;
    let each = |key: &str| [format!("{{{{ .Namespace.Annotations.{key} | each }}}}")];
    let spec = json!({ "spec": { "roles": [{ "groups": each(TEAMS) }], "repos": each(REPOS) } });
    let class = world
        .class(
            "std",
            json!({ "drift": drift, "resources": [in_hub(world, item(PROJECT, "team", spec)), crew("view")] }),
        )
        .await?;
    world.namespace("hub").create().await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "a,b,c,d").annotation(REPOS, "shop").create().await?;
    follows(world, "pay", &class).await.map(drop)
}

/// Waits until the condition `AccessRemains` has these words, or is gone.
async fn remains(world: &World, words: Option<&str>) -> Result<()> {
    eventually(format!("AccessRemains says {words:?}"), async || {
        let status = world.binding("pay").await?.and_then(|binding| binding.status).context("no status")?;
        match (status.remaining_access(), words) {
            (Some(said), Some(words)) => says(said, &[words]),
            (None, None) => Ok(()),
            (said, _) => anyhow::bail!("{said:?}"),
        }
    })
    .await
}

#[tokio::test]
async fn c126_a_group_leaves_an_object_whose_item_or_class_fails_and_the_repair_goes_on() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (world, _operator) = open(&cp, "c126-fails").await?;
    with_lists(&cp, &world, "Repair").await?;
    let project = Object(&world, "hub", PROJECT, "team");
    let has = async |groups: &[&str]| {
        project.has("/spec", json!({ "roles": [{ "groups": groups }], "repos": ["shop"] })).await
    };

    annotate(&world, "pay", REPOS, "[unreadable").await?;
    annotate(&world, "pay", TEAMS, "a,b,c").await?;
    has(&["a", "b", "c"]).await?;
    annotate(&world, "pay", REPOS, "").await?;
    remains(&world, Some(r#"still has "shop" in spec.repos. Cause"#)).await?;
    annotate(&world, "pay", TEAMS, "a,b").await?;
    has(&["a", "b"]).await?;
    project.delete().await?;
    has(&["a", "b"]).await?;

    let typo = Patch::Merge(json!({ "metadata": { "labels": { "nsclass.io/name": "typo" } } }));
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &typo).await?;
    world.not_ready("pay", "ClassNotFound").await?;
    annotate(&world, "pay", TEAMS, "a").await?;
    has(&["a"]).await?;
    annotate(&world, "pay", REPOS, "shop").await?;
    // While a switch waits, the binding names all access that stays (C50).
    remains(&world, Some("AppProject team")).await?;
    let back = Patch::Merge(json!({ "metadata": { "labels": { "nsclass.io/name": world.name("std") } } }));
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &back).await?;
    remains(&world, None).await
}

#[tokio::test]
async fn c126_a_removed_group_in_a_list_of_another_manager_is_reported_until_it_is_gone() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (world, _operator) = open(&cp, "c126-ignore").await?;
    with_lists(&cp, &world, "Ignore").await?;
    let project = Object(&world, "hub", PROJECT, "team");
    let with_token =
        async |groups: &[&str]| project.patch(json!({ "spec": { "roles": [{ "groups": groups, "token": 1 }] } })).await;
    with_token(&["a", "b", "c", "d", "by-hand"]).await?;
    annotate(&world, "pay", TEAMS, "a,b,c").await?;
    remains(&world, Some(r#"still has "d" in spec.roles[].groups. Cause"#)).await?;
    world.not_ready("pay", "ApplyConflict").await?;
    with_token(&["a", "b", "c", "by-hand"]).await?;
    remains(&world, None).await
}

#[tokio::test]
async fn c126_an_object_that_is_kept_after_a_mistyped_edit_is_reported() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (world, _operator) = open(&cp, "c126-kept").await?;
    with_lists(&cp, &world, "Repair").await?;
    let spec =
        json!({ "spec": { "roles": [{ "groups": [format!("{{{{ .Namespace.Annotations.{TEAMS} | each }}}}")] }] } });
    let mut moved = item(PROJECT, "renamed", spec.clone());
    moved["metadata"]["namespace"] = json!("typo");
    world.class("std", items(&[moved, crew("view")])).await?;
    says(&world.not_ready("pay", "RenderFailed").await?, &["--for 10m: AppProject team"])?;
    annotate(&world, "pay", TEAMS, "a,b,c").await?;
    remains(&world, Some("AppProject team may still give access that its class does not. Cause: it is kept")).await?;

    world.class("std", items(&[in_hub(&world, item(PROJECT, "team", spec)), crew("view")])).await?;
    Object(&world, "hub", PROJECT, "team").has("/spec/roles/0/groups", json!(["a", "b", "c"])).await?;
    remains(&world, None).await
}

#[tokio::test]
async fn c26_a_refused_rename_keeps_the_old_object_elsewhere_until_removals_are_allowed() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (world, _operator) = open(&cp, "c26-rename").await?;
    let class = world.class("std", items(&[project(&world, "old"), map("old-at-home")])).await?;
    world.namespace("hub").create().await?;
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &class).await?;
    let unrendered = json!({ "data": { "a": "{{ .Namespace.Labels.var.nsclass.io/absent }}" } });
    for (fields, reason) in [(json!({ "dta": {} }), "InvalidManifest"), (unrendered, "RenderFailed")] {
        world
            .class("std", items(&[in_hub(&world, item(MAP, "new", fields.clone())), item(MAP, "new-at-home", fields)]))
            .await?;
        says(&world.not_ready("pay", reason).await?, &["following no key", "--for 10m: ConfigMap old."])?;
        records(&world, "pay", &["hub/old"]).await?;
    }
    nsclass(&cp, &Identity::Admin, &["allow-removals", &world.name("std"), "--for=1h"]).await?;
    Object(&world, "hub", MAP, "old").goes().await
}

#[tokio::test]
async fn c42_c137_a_grant_of_an_included_orphaning_class_goes_with_its_namespace_and_check_finds_it_after_a_restore()
-> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (world, _operator) = open(&cp, "c42-grant").await?;
    let mut annotated_grant = annotated(in_hub(&world, crew("view")), "on-delete", "Orphan");
    annotated_grant["metadata"]["name"] = json!("annotated");
    let resources = [in_hub(&world, crew("view")), annotated_grant, project(&world, "data")];
    world.class("base", json!({ "onDelete": "Orphan", "resources": resources })).await?;
    let class = world.class("std", json!({ "includes": [world.name("base")], "resources": [map("own")] })).await?;
    world.namespace("hub").create().await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "a").create().await?;
    follows(&world, "pay", &class).await?;
    let marked = Object(&world, "pay", MAP, "own").get().await?["metadata"].take();
    let grant = Object(&world, "hub", GRANT, "crew");
    let mut backup = grant.get().await?;
    world.delete_namespace("pay").await?;
    grant.goes().await?;
    eventually("the binding is gone", async || {
        world.binding("pay").await?.is_none().then_some(()).context("it exists")
    })
    .await?;
    for kept in [Object(&world, "hub", GRANT, "annotated"), Object(&world, "hub", MAP, "data")] {
        ensure!(!kept.get().await?.is_null(), "{} was deleted", kept.3);
    }

    backup["metadata"]
        .as_object_mut()
        .context("no metadata")?
        .retain(|field, _| ["name", "namespace", "labels", "annotations"].contains(&&**field));
    cp.apply_yaml(&backup.to_string()).await?;
    let (_, said) = nsclass(&cp, &Identity::Admin, &["check", "--timeout=1"]).await?;
    says(
        &said,
        &[&format!(
            "RoleBinding crew in namespace {} belongs to namespace {}, which no longer exists",
            world.name("hub"),
            world.name("pay")
        )],
    )?;
    ensure!(said.matches("namespace c42-grant-pay").count() == 1 && !grant.get().await?.is_null(), "{said}");

    // The namespace comes back without a class. The objects that were released on purpose are not named.
    world.namespace("pay").create().await?;
    let (_, said) = nsclass(&cp, &Identity::Admin, &["check", "--timeout=1"]).await?;
    let [pay, hub] = ["pay", "hub"].map(|short| world.name(short));
    let warning = &format!(
        "namespace {pay} has objects of a class and no binding, so nothing updates or removes them: \
         RoleBinding crew in namespace {hub}. Give it"
    );
    ensure!(said.matches(warning).count() == 1 && !grant.get().await?.is_null(), "{said}");

    // It is also restored under another name.
    world.namespace("copy").create().await?;
    let metadata = json!({ "labels": marked["labels"], "annotations": marked["annotations"] });
    Object(&world, "copy", MAP, "own").create(json!({ "metadata": metadata })).await?;
    let (_, said) = nsclass(&cp, &Identity::Admin, &["check", "--timeout=1"]).await?;
    says(&said, &[&format!("namespace {} has objects of a class and no binding", world.name("copy"))])
}

#[tokio::test]
async fn c42_c45_the_damaged_binding_of_an_earlier_namespace_takes_only_its_grants_along() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (world, operator) = open(&cp, "c45-earlier").await?;
    let class = world.class("std", items(&[in_hub(&world, crew("view")), project(&world, "data")])).await?;
    world.class("other", items(&[map("other")])).await?;
    world.namespace("hub").create().await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "a").create().await?;
    follows(&world, "pay", &class).await?;
    let data = Object(&world, "hub", MAP, "data");
    let before = data.get().await?;

    operator.kill_for_good(&cp).await?;
    let (name, params) = (world.name("pay"), PatchParams::default());
    world.namespaces().patch(&name, &params, &Patch::Merge(json!({ "metadata": { "finalizers": null } }))).await?;
    world.delete_namespace("pay").await?;
    world.gone("pay").await?;
    world.namespace("pay").of_class("other").create().await?;
    world.bindings().patch(&name, &params, &Patch::Merge(json!({ "status": { "inventory": [] } }))).await?;

    let (_, _operator) = open(&cp, "c45-earlier").await?;
    records(&world, "pay", &["pay/other"]).await?;
    Object(&world, "hub", GRANT, "crew").goes().await?;
    ensure!(!before.is_null() && data.get().await? == before, "the ConfigMap was changed or deleted");
    Ok(())
}
