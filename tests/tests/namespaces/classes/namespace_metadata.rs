//! Labels and annotations that a class sets on the namespace itself (class.md C56).

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Result, ensure};
use kube::{
    ResourceExt,
    api::{Patch, PatchParams},
};
use nsclass_shared::names::{FIELD_MANAGER, LOCKED_KEYS_ANNOTATION};
use nsclass_testkit::{World, eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, follows, says};

const ENFORCE: &str = "pod-security.kubernetes.io/enforce";
const VERSION: &str = "pod-security.kubernetes.io/enforce-version";

/// A class with a `ConfigMap` and this metadata for its namespaces.
fn class(metadata: &Value, on_delete: &str) -> Value {
    let mut class = without_metadata();
    class["namespaceMetadata"] = metadata.clone();
    class["onDelete"] = json!(on_delete);
    class
}

fn without_metadata() -> Value {
    json!({ "resources": [config_map("a", &json!({}))], "optOutDelay": "0s" })
}

fn enforces(level: &str) -> Value {
    json!({ "labels": { ENFORCE: level } })
}

/// The labels and annotations of the namespace `short`, without those of the API server and the class label.
async fn metadata_of(world: &World, short: &str) -> Result<(BTreeMap<String, String>, BTreeMap<String, String>)> {
    let namespace = world.namespaces().get(&world.name(short)).await?;
    let (mut labels, annotations) = (namespace.labels().clone(), namespace.annotations().clone());
    labels.retain(|key, _| !["kubernetes.io/metadata.name", "nsclass.io/name"].contains(&key.as_str()));
    Ok((labels, annotations))
}

async fn ensure_level(world: &World, short: &str, level: Option<&str>) -> Result<()> {
    let (labels, annotations) = metadata_of(world, short).await?;
    ensure!(labels.get(ENFORCE).map(String::as_str) == level, "{labels:?} {annotations:?}");
    Ok(())
}

#[tokio::test]
async fn c56_a_class_sets_labels_and_annotations_of_its_namespaces() -> Result<()> {
    let world = Stage::open("c56").await?;
    let both = json!({ "labels": { ENFORCE: "baseline" }, "annotations": { "example.com/note": "two words" } });
    world.class("std", class(&both, "Delete")).await?;
    world.namespace("pay").of_class("std").label("own", "kept").create().await?;
    world.ready("pay", "std").await?;
    let (labels, annotations) = metadata_of(&world, "pay").await?;
    ensure!(labels == [("own", "kept"), (ENFORCE, "baseline")].map(|(k, v)| (k.into(), v.into())).into(), "{labels:?}");
    ensure!(annotations["example.com/note"] == "two words", "{annotations:?}");
    ensure!(annotations[LOCKED_KEYS_ANNOTATION] == format!("{ENFORCE},example.com/note"), "{annotations:?}");

    let edited = world.class("std", class(&enforces("restricted"), "Delete")).await?;
    follows(&world, "pay", &edited).await?;
    let (_, annotations) = metadata_of(&world, "pay").await?;
    ensure_level(&world, "pay", Some("restricted")).await?;
    ensure!(!annotations.contains_key("example.com/note"), "{annotations:?}");
    // A removed label is back soon.
    world.label("pay", ENFORCE, None).await?;
    eventually("the label is back", async || ensure_level(&world, "pay", Some("restricted")).await).await?;
    let stays = async || ensure_level(&world, "pay", Some("restricted")).await;
    holds_for(Duration::from_secs(1), "the label stays", stays).await?;
    // Another change of the namespace needs no write.
    let mark = world.mark().await?;
    world.label("pay", "own", Some("changed")).await?;
    holds_for(Duration::from_secs(2), "the label stays", stays).await?;
    let writes = world.asked(mark, "pay").await?.on("namespaces").writes();
    ensure!(writes.is_empty(), "{writes}");

    world.leave("pay").await?;
    eventually("the objects are gone", async || ensure_maps(&world, "pay", &[]).await).await?;
    let (labels, annotations) = metadata_of(&world, "pay").await?;
    ensure!(labels == [("own".to_owned(), "changed".to_owned())].into(), "{labels:?}");
    ensure!(annotations.is_empty(), "{annotations:?}");
    Ok(())
}

#[tokio::test]
async fn c56_the_keys_go_with_an_edit_and_stay_with_objects_that_stay() -> Result<()> {
    let world = Stage::open("c56-stay").await?;
    world.class("std", class(&enforces("baseline"), "Delete")).await?;
    world.class("keeps", class(&enforces("baseline"), "Orphan")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.namespace("tax").of_class("keeps").create().await?;
    world.ready("pay", "std").await?;
    world.ready("tax", "keeps").await?;
    let edited = world.class("std", without_metadata()).await?;
    follows(&world, "pay", &edited).await?;
    ensure_level(&world, "pay", None).await?;

    world.leave("tax").await?;
    eventually("the keys are unlocked", async || {
        let (_, annotations) = metadata_of(&world, "tax").await?;
        ensure!(annotations.is_empty(), "{annotations:?}");
        Ok(())
    })
    .await?;
    ensure_level(&world, "tax", Some("baseline")).await?;
    Ok(())
}

#[tokio::test]
async fn c56_a_stricter_level_of_another_manager_is_a_conflict_until_the_class_adopts_it() -> Result<()> {
    let world = Stage::open("c56-conflict").await?;
    let mut spec = class(&enforces("baseline"), "Delete");
    world.class("std", spec.clone()).await?;
    world.namespace("pay").create().await?;
    let name = world.name("pay");
    let theirs = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": { ENFORCE: "restricted" } } });
    world.namespaces().patch(&name, &PatchParams::apply("tenant-tool"), &Patch::Apply(theirs)).await?;
    world.join("pay", "std").await?;
    let message = world.not_ready("pay", "ApplyConflict").await?;
    says(&message, &["namespace metadata", "\"tenant-tool\" owns .metadata.labels", ENFORCE, "adoption: Adopt"])?;
    ensure_maps(&world, "pay", &["a"]).await?;
    ensure_level(&world, "pay", Some("restricted")).await?;

    spec["adoption"] = json!("Adopt");
    let adopting = world.class("std", spec).await?;
    follows(&world, "pay", &adopting).await?;
    ensure_level(&world, "pay", Some("baseline")).await
}

#[tokio::test]
async fn c56_the_level_of_a_class_replaces_weaker_labels_until_the_class_drops_it() -> Result<()> {
    struct Case {
        name: &'static str,
        own: Value,
        of_class: Value,
    }
    let pinned = json!({ ENFORCE: "restricted", VERSION: "v1.33" });
    let unpinned = json!({ ENFORCE: "restricted" });
    let cases = [
        Case { name: "weaker", own: json!({ ENFORCE: "baseline" }), of_class: unpinned.clone() },
        Case { name: "older", own: json!({ ENFORCE: "privileged", VERSION: "v1.9" }), of_class: pinned.clone() },
        Case { name: "only-older", own: json!({ ENFORCE: "restricted", VERSION: "v1.9" }), of_class: pinned },
        Case { name: "unpinned", own: json!({ ENFORCE: "restricted", VERSION: "v1.9" }), of_class: unpinned },
    ];

    let world = Stage::open("c56-weaker").await?;
    for Case { name, own, of_class } in cases {
        world.namespace(name).create().await?;
        let labels = Patch::Merge(json!({ "metadata": { "labels": own } }));
        world.namespaces().patch(&world.name(name), &PatchParams::default(), &labels).await?;

        world.class(name, class(&json!({ "labels": of_class }), "Delete")).await?;
        world.join(name, name).await?;
        world.ready(name, name).await?;
        ensure!(json!(metadata_of(&world, name).await?.0) == of_class, "{name}");

        let dropped = world.class(name, without_metadata()).await?;
        follows(&world, name, &dropped).await?;
        ensure!(json!(metadata_of(&world, name).await?.0) == own, "{name}");
    }
    Ok(())
}

#[tokio::test]
async fn c57_another_value_of_a_trusted_user_is_reported_and_not_overwritten() -> Result<()> {
    let world = Stage::open("c57-changed").await?;
    let mut spec = class(&enforces("restricted"), "Delete");
    spec["adoption"] = json!("Adopt");
    world.class("std", spec).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let name = world.name("pay");
    let patch = Patch::Merge(json!({ "metadata": enforces("privileged") }));
    let by = PatchParams { field_manager: Some("someone".to_owned()), ..PatchParams::default() };
    world.namespaces().patch(&name, &by, &patch).await?;
    says(&world.not_ready("pay", "ApplyConflict").await?, &["\"someone\" owns .metadata.labels"])?;
    ensure_level(&world, "pay", Some("privileged")).await?;
    world.label("pay", ENFORCE, None).await?;
    world.ready("pay", "std").await?;
    ensure_level(&world, "pay", Some("restricted")).await
}

#[tokio::test]
async fn c57_a_value_of_another_revision_that_a_restore_has_left_is_corrected() -> Result<()> {
    let world = Stage::open("c57-other-time").await?;
    world.class("std", class(&enforces("privileged"), "Delete")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (labels, annotations) = metadata_of(&world, "pay").await?;
    let edited = world.class("std", class(&enforces("restricted"), "Delete")).await?;
    follows(&world, "pay", &edited).await?;
    ensure_level(&world, "pay", Some("restricted")).await?;

    // The namespace goes back in time, and its binding does not.
    let restore = Patch::Merge(json!({ "metadata": { "labels": labels, "annotations": annotations } }));
    world.namespaces().patch(&world.name("pay"), &PatchParams::default(), &restore).await?;
    eventually("the level is that of the class", async || ensure_level(&world, "pay", Some("restricted")).await)
        .await?;
    world.ready("pay", "std").await?;
    Ok(())
}

#[tokio::test]
async fn c56_an_apply_with_a_uid_never_creates_a_namespace() -> Result<()> {
    let world = Stage::open("c56-absent").await?;
    let name = world.name("gone");
    let uid = "7d1f9a52-0000-4000-8000-000000000000";
    let body = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "uid": uid } });
    let applied =
        world.namespaces().patch(&name, &PatchParams::apply(FIELD_MANAGER).force(), &Patch::Apply(body)).await;
    ensure!(matches!(&applied, Err(kube::Error::Api(status)) if status.code == 409), "{applied:?}");
    ensure!(world.namespaces().get_opt(&name).await?.is_none(), "it was created");
    Ok(())
}
