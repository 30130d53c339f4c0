//! Exceptions, and lists of subjects (class.md C76, C77).

use anyhow::{Context, Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_shared::api::{ExceptionCounts, ExceptionState};
use nsclass_testkit::{Identity, World, eventually};
use serde_json::{Value, json};

use super::{GRANT, MAP, Object, POLICY, QUOTA, annotated, deny, item, map};
use crate::helpers::{
    classes::{Stage, class_says, follows, items, says},
    plans::nsclass,
};

const ADMINS: &str = "var.nsclass.io/admins";
const EXCEPT: &str = "nsclass.io/except";
const EXCEPT_UNTIL: &str = "nsclass.io/except-until";
const LOCK: &str = "/metadata/annotations/nsclass.io~1drift";
const RBAC: &str = "rbac.authorization.k8s.io";

fn role(name: &str) -> Value {
    json!({ "apiGroup": RBAC, "kind": "ClusterRole", "name": name })
}

fn groups(names: &[&str]) -> Value {
    names.iter().map(|name| json!({ "apiGroup": RBAC, "kind": "Group", "name": name })).collect()
}

fn admins() -> Value {
    let each = json!({ "nsclass.io/for-each": ADMINS, "kind": "Group", "name": "{{ .Item }}" });
    let metadata = json!({ "labels": { "team": "{{ .Namespace.Labels.team }}" } });
    item(GRANT, "admins", json!({ "metadata": metadata, "roleRef": role("edit"), "subjects": [each] }))
}

async fn annotate(world: &World, annotations: Value) -> Result<()> {
    let patch = Patch::Merge(json!({ "metadata": { "annotations": annotations } }));
    Ok(world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &patch).await.map(drop)?)
}

#[tokio::test]
async fn c76_subjects_follow_their_list_whatever_else_is_wrong() -> Result<()> {
    let world = Stage::open("c76").await?;
    world.class("std", items(&[admins()])).await?;
    world.namespace("pay").of_class("std").label("team", "a").annotation(ADMINS, "web,api,data").create().await?;
    let binding = Object(&world, "pay", GRANT, "admins");
    let uid = binding.has("/subjects", groups(&["web", "api", "data"])).await?["metadata"]["uid"].clone();

    annotate(&world, json!({ ADMINS: "web,system:masters,data" })).await?;
    binding.has("/subjects", groups(&["web", "data"])).await?;
    says(&world.not_ready("pay", "RenderFailed").await?, &["left out", "system:masters"])?;
    // A tenant can remove this label.
    world.label("pay", "team", None).await?;
    annotate(&world, json!({ ADMINS: "data" })).await?;
    binding.has("/subjects", groups(&["data"])).await?;

    world.label("pay", "team", Some("a")).await?;
    annotate(&world, json!({ ADMINS: null })).await?;
    ensure!(binding.has("/subjects", Value::Null).await?["metadata"]["uid"] == uid, "it was created again");
    world.ready("pay", "std").await.map(drop)
}

#[tokio::test]
async fn c77_an_exception_is_left_alone_and_shown_and_taken_back_when_it_ends() -> Result<()> {
    let world = Stage::open("c77").await?;
    let broken = item(QUOTA, "few", json!({ "spec": { "hard": { "pods": "{{ .Namespace.Labels.pods }}" } } }));
    world.class("std", items(&[deny(), admins(), map("about"), broken])).await?;
    let namespace = world.namespace("pay").of_class("std").label("team", "a").annotation(ADMINS, "web");
    namespace.annotation(EXCEPT, "ResourceQuota/few,ConfigMap/about").create().await?;
    world.ready("pay", "std").await?;
    let [policy, binding, about] =
        [(POLICY, "deny"), (GRANT, "admins"), (MAP, "about")].map(|(kind, name)| Object(&world, "pay", kind, name));
    ensure!(about.get().await?.is_null(), "an exception was created");
    let locked = policy.has(LOCK, json!("Repair")).await?;

    // The list is longer than other annotations that the controller keeps, and the subject goes with the same write.
    let all = "ResourceQuota/few,ConfigMap/about,NetworkPolicy/deny,rolebinding/admins,NetworkPolicy/dney";
    annotate(&world, json!({ EXCEPT: all, ADMINS: null })).await?;
    policy.has(LOCK, Value::Null).await?;
    ensure!(binding.has(LOCK, Value::Null).await?["subjects"] == groups(&["web"]), "an exception was revoked");
    policy.patch(json!({ "spec": { "ingress": [{}] } })).await?;
    binding.delete().await?;
    binding.create(json!({ "roleRef": role("admin"), "subjects": groups(&["all"]) })).await?;
    about.create(json!({})).await?;
    class_says(&world, "std", |status| {
        ensure!(
            status.exceptions == ExceptionCounts { active: 4, unused: 1 } && status.namespaces.ready == 1,
            "{status:?}"
        );
        Ok(())
    })
    .await?;
    let (code, explained) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("pay")]).await?;
    says(&explained, &["NetworkPolicy/deny: not managed here", "NetworkPolicy/dney: matches no object"])?;
    ensure!(code == 0, "{explained}");
    let series = format!("nsclass_exceptions{{class=\"{}\",state=\"NoMatch\"}}", world.name("std"));
    eventually(&series, async || (world.operator.metric(&series).await? > 0.0).then_some(()).context("none")).await?;
    policy.has("/spec/ingress", json!([{}])).await?;

    annotate(&world, json!({ EXCEPT: "ResourceQuota/few", ADMINS: "api" })).await?;
    ensure!(policy.has("/spec", locked["spec"].clone()).await?["metadata"]["uid"] == locked["metadata"]["uid"]);
    ensure!(binding.has("/roleRef", role("edit")).await?["subjects"] == groups(&["api"]));
    about.has(LOCK, json!("Repair")).await?;
    eventually("only one exception is left", async || {
        let status = world.ready("pay", "std").await?.status.context("no status")?;
        ensure!(status.exceptions.iter().map(|it| it.state).eq([ExceptionState::Active]), "{status:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c77_an_exception_has_no_effect_in_a_claimed_namespace() -> Result<()> {
    let world = Stage::open("c77-claimed").await?;
    world.class("std", items(&[deny()])).await?;
    let namespace = world.namespace("pay").of_class("std").label("nsclass.io/home", world.name("home"));
    namespace.annotation(EXCEPT, "NetworkPolicy/deny").create().await?;
    let status = world.ready("pay", "std").await?.status.context("no status")?;
    ensure!(status.exceptions.iter().map(|it| it.state).eq([ExceptionState::Ignored]), "{status:?}");
    Object(&world, "pay", POLICY, "deny").has(LOCK, json!("Repair")).await.map(drop)
}

#[tokio::test]
async fn c77_a_typo_in_an_entry_keeps_the_object_of_the_team() -> Result<()> {
    let world = Stage::open("c77-typo").await?;
    world.class("std", items(&[map("about")])).await?;
    world.namespace("pay").of_class("std").annotation(EXCEPT, "ConfigMap/about").create().await?;
    world.ready("pay", "std").await?;
    let about = Object(&world, "pay", MAP, "about");
    about.create(json!({})).await?;

    // The second write shows that the exception also outlasts the pass that has recorded the typo.
    for (entries, unused) in [("ConfigMap/abuot", 1), ("ConfigMap/abuot,Secret/later", 2)] {
        annotate(&world, json!({ EXCEPT: entries })).await?;
        class_says(&world, "std", |status| {
            ensure!(status.exceptions == ExceptionCounts { active: 1, unused }, "{status:?}");
            Ok(())
        })
        .await?;
        ensure!(about.get().await?.pointer(LOCK).is_none(), "the class has taken it back");
    }

    annotate(&world, json!({ EXCEPT: "Secret/later" })).await?;
    about.has(LOCK, json!("Repair")).await.map(drop)
}

#[tokio::test]
async fn c77_a_grant_that_its_class_has_dropped_goes_at_the_end_of_its_exception() -> Result<()> {
    let world = Stage::open("c77-dropped").await?;
    let grant = |name| item(GRANT, name, json!({ "roleRef": role("view"), "subjects": groups(&["web"]) }));
    let orphaned = annotated(grant("orphaned"), "on-delete", "Orphan");
    world.class("std", items(&[deny(), grant("vendor"), grant("lasting"), grant("replaced"), orphaned])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let [vendor, lasting, replaced, orphaned] =
        ["vendor", "lasting", "replaced", "orphaned"].map(|name| Object(&world, "pay", GRANT, name));
    let until = |end: &str| ["vendor", "replaced", "orphaned"].map(|name| format!("RoleBinding/{name}{end}")).join(",");

    // The team makes a role binding of its own under one name, and the class drops all four items.
    annotate(&world, json!({ EXCEPT: "RoleBinding/lasting", EXCEPT_UNTIL: until("=2099-01-01T00:00:00Z") })).await?;
    replaced.has(LOCK, Value::Null).await?;
    replaced.delete().await?;
    replaced.create(json!({ "roleRef": role("admin"), "subjects": groups(&["team"]) })).await?;
    follows(&world, "pay", &world.class("std", items(&[deny()])).await?).await?;

    // A typo neither ends these exceptions, nor makes them last.
    for typo in [":2099-01-01T00:00:00Z", " 2099-01-01T00:00:00Z", "=tomorrow"] {
        annotate(&world, json!({ EXCEPT_UNTIL: until(typo) })).await?;
        let entry = format!("RoleBinding/vendor{}", typo.replace("=tomorrow", "\""));
        eventually(typo, async || says(&world.not_ready("pay", "RenderFailed").await?, &[&entry])).await?;
    }
    ensure!(!vendor.get().await?.is_null(), "it was deleted before the end");

    annotate(&world, json!({ EXCEPT: null, EXCEPT_UNTIL: until("=2020-01-01T00:00:00Z") })).await?;
    eventually("the exceptions are over", async || {
        let status = world.ready("pay", "std").await?.status.context("no status")?;
        ensure!(status.exceptions.is_empty(), "{status:?}");
        Ok(())
    })
    .await?;

    ensure!(vendor.get().await?.is_null(), "the access has outlived its exception");
    ensure!(!lasting.get().await?.is_null(), "an exception without an end has lost its object");
    ensure!(!replaced.get().await?.is_null(), "the role binding of the team was deleted");
    ensure!(!orphaned.get().await?.is_null(), "an orphan was deleted");
    Ok(())
}

#[tokio::test]
async fn c77_a_namespace_without_a_class_reports_a_mistyped_end_of_its_grant() -> Result<()> {
    let world = Stage::open("c77-left").await?;
    let mut spec = items(&[item(GRANT, "vendor", json!({ "roleRef": role("view"), "subjects": groups(&["web"]) }))]);
    spec["optOutDelay"] = json!("0s");
    world.class("std", spec).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let vendor = Object(&world, "pay", GRANT, "vendor");
    let ends_at =
        async |end: &str| annotate(&world, json!({ EXCEPT_UNTIL: format!("RoleBinding/vendor={end}") })).await;

    ends_at("2099-01-01T00:00:00Z").await?;
    vendor.has(LOCK, Value::Null).await?;
    world.leave("pay").await?;
    eventually("the binding has no class", async || {
        let binding = world.binding("pay").await?.context("no binding")?;
        ensure!(binding.spec.class_name.is_empty(), "{binding:?}");
        Ok(())
    })
    .await?;

    ends_at("2099-01-01").await?;
    says(&world.not_ready("pay", "RenderFailed").await?, &["its time cannot be read"])?;
    ensure!(!vendor.get().await?.is_null(), "it was deleted before the end");

    ends_at("2020-01-01T00:00:00Z").await?;
    eventually("the grant and the binding are gone", async || {
        ensure!(vendor.get().await?.is_null() && world.binding("pay").await?.is_none());
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c77_an_exception_stays_while_its_entry_stands_under_a_mistyped_key() -> Result<()> {
    const TYPO: &str = "nsclass.io/except-untill";
    let world = Stage::open("c77-key").await?;
    let grant = item(GRANT, "vendor", json!({ "roleRef": role("view"), "subjects": groups(&["web"]) }));
    world.class("std", items(&[grant])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let vendor = Object(&world, "pay", GRANT, "vendor");
    annotate(&world, json!({ EXCEPT: "RoleBinding/vendor" })).await?;
    vendor.has(LOCK, Value::Null).await?;

    annotate(&world, json!({ EXCEPT: null, TYPO: "RoleBinding/vendor=2099-01-01T00:00:00Z" })).await?;

    eventually("the exception is marked", async || {
        let status = world.ready("pay", "std").await?.status.context("no status")?;
        ensure!(matches!(&status.exceptions[..], [only] if only.mistyped), "{status:?}");
        Ok(())
    })
    .await?;
    vendor.has(LOCK, Value::Null).await?;

    annotate(&world, json!({ TYPO: null })).await?;
    vendor.has(LOCK, json!("Repair")).await.map(drop)
}
