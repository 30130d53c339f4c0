//! One namespace has other amounts, and its objects stay managed (class.md C157 to C160).

use anyhow::{Result, ensure};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Event, ResourceQuota};
use kube::{
    Api,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use nsclass_shared::api::{conditions::MISTYPED_KEYS, get_condition};
use nsclass_testkit::{Identity, eventually, says};
use serde_json::{Value, json};

use crate::helpers::{classes::Stage, plans::nsclass};

const KEY: &str = "quota.nsclass.io/compute";

fn class(pods: &str) -> Value {
    let spec = json!({ "hard": { "requests.cpu": "4", "pods": pods } });
    json!({ "resources": [{ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": spec }] })
}

fn quotas(world: &Stage) -> Api<ResourceQuota> {
    Api::namespaced(world.client(), &world.name("shop"))
}

async fn annotate(world: &Stage, key: &str, entries: &str) -> Result<()> {
    let patch = Patch::Merge(json!({ "metadata": { "annotations": { key: entries } } }));
    world.namespaces().patch(&world.name("shop"), &PatchParams::default(), &patch).await?;
    Ok(())
}

async fn until_it_has(world: &Stage, hard: Value) -> Result<()> {
    eventually(format!("the quota has {hard}"), async || {
        let quota = json!(quotas(world).get("compute").await?);
        ensure!(quota["spec"]["hard"] == hard, "{quota}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c157_c160_an_object_with_an_override_is_repaired_follows_its_class_and_is_shown() -> Result<()> {
    let world = Stage::open("c157").await?;
    world.class("std", class("10")).await?;
    world.namespace("shop").of_class("std").annotation(KEY, "cpu=16, secrets=5").create().await?;
    until_it_has(&world, json!({ "cpu": "16", "pods": "10", "secrets": "5" })).await?;

    let raise = Patch::Merge(json!({ "spec": { "hard": { "cpu": "99" } } }));
    quotas(&world).patch("compute", &PatchParams::default(), &raise).await?;
    until_it_has(&world, json!({ "cpu": "16", "pods": "10", "secrets": "5" })).await?;
    world.class("std", class("20")).await?;
    until_it_has(&world, json!({ "cpu": "16", "pods": "20", "secrets": "5" })).await?;
    for command in ["explain", "audit"] {
        let (_, said) = nsclass(world.cp, &Identity::Admin, &[command, &world.name("shop")]).await?;
        says(&said, &["cpu of ResourceQuota compute is 16 in place of 4"])?;
    }

    annotate(&world, KEY, "pods=none").await?;
    until_it_has(&world, json!({ "requests.cpu": "4" })).await
}

#[tokio::test]
async fn c158_an_entry_ends_by_itself_with_one_event() -> Result<()> {
    let world = Stage::open("c158").await?;
    world.class("std", class("10")).await?;
    world
        .namespace("shop")
        .of_class("std")
        .annotation(KEY, "pods=20, pods=80 until 2099-01-01T00:00:00Z")
        .create()
        .await?;
    until_it_has(&world, json!({ "requests.cpu": "4", "pods": "80" })).await?;

    let soon = Timestamp::now() + SignedDuration::from_secs(8);
    annotate(&world, KEY, &format!("pods=20, pods=80 until {soon}")).await?;
    until_it_has(&world, json!({ "requests.cpu": "4", "pods": "20" })).await?;
    ensure!(Timestamp::now() >= soon, "it has ended early");

    let selector =
        ListParams::default().fields(&format!("reason=OverrideEnded,involvedObject.name={}", world.name("shop")));
    eventually("there is one event", async || {
        let events = Api::<Event>::all(world.client()).list(&selector).await?.items;
        ensure!(events.len() == 1, "{events:?}");
        says(events[0].message.as_deref().unwrap_or_default(), &["pods of ResourceQuota compute"])
    })
    .await
}

#[tokio::test]
async fn c159_a_bad_override_keeps_the_object_and_a_missing_one_gets_the_amounts_of_the_class() -> Result<()> {
    let world = Stage::open("c159").await?;
    world.class("std", class("10")).await?;
    world.namespace("shop").of_class("std").create().await?;
    let policy = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy", "metadata": { "name": world.name("cap") },
        "spec": {
            "matchConstraints": {
                "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": world.name("shop") } },
                "resourceRules": [{ "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["resourcequotas"] }],
            },
            "validations": [{ "expression": "!('secrets' in object.spec.hard)" }],
        },
    });
    let binding = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicyBinding", "metadata": { "name": world.name("cap") },
        "spec": { "policyName": world.name("cap"), "validationActions": ["Deny"] },
    });
    world.cp.apply_yaml(&format!("---\n{policy}\n---\n{binding}")).await?;
    let forbidden = Patch::Merge(json!({ "spec": { "hard": { "secrets": "1" } } }));
    eventually("the policy counts", async || {
        let answer = quotas(&world).patch("compute", &PatchParams::default().dry_run(), &forbidden).await;
        ensure!(matches!(&answer, Err(kube::Error::Api(status)) if status.code == 422), "{answer:?}");
        Ok(())
    })
    .await?;

    for (entry, reason) in [("pods=lots", "RenderFailed"), ("secrets=5", "AdmissionDenied")] {
        annotate(&world, KEY, "pods=20").await?;
        until_it_has(&world, json!({ "requests.cpu": "4", "pods": "20" })).await?;
        world.ready("shop", "std").await?;

        annotate(&world, KEY, entry).await?;
        says(&world.not_ready("shop", reason).await?, &[entry])?;
        until_it_has(&world, json!({ "requests.cpu": "4", "pods": "20" })).await?;
        quotas(&world).delete("compute", &DeleteParams::default()).await?;
        until_it_has(&world, json!({ "requests.cpu": "4", "pods": "10" })).await?;
        says(&world.not_ready("shop", reason).await?, &[entry])?;
    }
    Ok(())
}

#[tokio::test]
async fn c159_an_override_that_names_no_item_is_a_mistyped_key() -> Result<()> {
    let world = Stage::open("c159-typo").await?;
    world.class("std", class("10")).await?;
    world.namespace("shop").of_class("std").annotation("quota.nsclass.io/compte", "pods=20").create().await?;

    let status = world.ready("shop", "std").await?.status.unwrap_or_default();
    let message = get_condition(&status.conditions, MISTYPED_KEYS).map(|condition| condition.message.as_str());
    says(message.unwrap_or_default(), &["did you mean quota.nsclass.io/compute?"])
}
