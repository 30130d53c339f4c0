//! `namespace-class.yaml`: setting the label nsclass.io/name requires the verb `use` on the class.
//!
//! `Change::ways` gives every kind of request that makes one change of a namespace: updates, patches and applies.

use anyhow::{Context, Result, ensure};
use kube::Client;
use nsclass_shared::names::CLASS_LABEL;
use serde_json::json;

use crate::policies::{
    ask::Ask,
    stage::{Stage, at},
    ways::Change,
};

const POLICY: &str = "namespace-class";

#[tokio::test]
async fn bad06_putting_a_namespace_into_a_class_requires_the_verb_use() -> Result<()> {
    let stage = Stage::open("bad06").await?;
    let class = stage.name("mine");
    // This user may write namespaces, and may use no class.
    let editor = stage.editor("editor").await?;
    let denial =
        ["metadata.labels[nsclass.io/name]", &*editor.user, "verb use", &*class, "to put", "ClusterRoleBinding"];

    for creation in Change::class(Some(&class)).creations(&stage.name("new")) {
        creation.denied(&editor.client, POLICY, &denial).await?;
    }

    let unlabelled = stage.namespace_with("free", json!({})).await?;
    ensure_denied(&stage, &editor.client, &unlabelled, Some(&class), &denial).await
}

#[tokio::test]
async fn bad06_a_switch_requires_the_verb_use_for_both_classes() -> Result<()> {
    let stage = Stage::open("bad06-switch").await?;
    let allowed_class = stage.name("mine");
    let other_class = stage.name("theirs");
    let member = stage.editor("member").await?;
    member.may_use(&["mine"]).await?;

    let of_other_class = stage.namespace_with("bound", json!({ "labels": { CLASS_LABEL: other_class } })).await?;
    let may_not_leave = [&*member.user, "verb use", &*other_class, "out of it", "resourceNames"];
    ensure_denied(&stage, &member.client, &of_other_class, Some(&allowed_class), &may_not_leave).await?;
    ensure_denied(&stage, &member.client, &of_other_class, None, &may_not_leave).await?;

    let of_allowed_class = stage.namespace_with("ours", json!({ "labels": { CLASS_LABEL: allowed_class } })).await?;
    let may_not_join = [&*member.user, "verb use", &*other_class, "to put"];
    ensure_denied(&stage, &member.client, &of_allowed_class, Some(&other_class), &may_not_join).await
}

/// Tries each kind of request that sets the label to `class`, or removes it. Each is denied with these words.
async fn ensure_denied(
    stage: &Stage,
    user: &Client,
    namespace: &str,
    class: Option<&str>,
    denial: &[&str],
) -> Result<()> {
    let before = stage.live(&at(namespace, "")).await?;
    for request in Change::class(class).ways(&before) {
        request.denied(user, POLICY, denial).await?;
    }
    ensure!(stage.live(&at(namespace, "")).await? == before, "something was written");
    Ok(())
}

#[tokio::test]
async fn bad06_an_apply_without_the_label_counts_as_removing_it() -> Result<()> {
    let stage = Stage::open("bad06-apply").await?;
    let class = stage.name("class");
    let editor = stage.editor("editor").await?;
    // A write of the status of a namespace can change its labels too.
    for (short_name, subresource) in [("main", ""), ("status", "/status")] {
        let name = stage.namespace_with(short_name, json!({})).await?;
        let path = at(&name, subresource);
        Change::class(Some(&class)).by_apply(&name, &path, "setter").done(&stage.admin).await?;

        let removal = Change::class(None).by_apply(&name, &path, "setter");
        removal.denied(&editor.client, POLICY, &[&class, "out of it"]).await?;
        let left = removal.done(&stage.admin).await?;
        ensure!(left["metadata"]["labels"].get(CLASS_LABEL).is_none(), "the same apply removes it: {left}");
    }
    Ok(())
}

#[tokio::test]
async fn bad06_with_the_verb_use_every_request_is_allowed() -> Result<()> {
    let stage = Stage::open("bad06-may").await?;
    let (first, second) = (stage.name("first"), stage.name("second"));
    let member = stage.editor("member").await?;
    member.may_use(&["first", "second"]).await?;
    for creation in Change::class(Some(&first)).creations(&stage.name("new")) {
        creation.dry().done(&member.client).await?;
    }

    let name = stage.name("pay");
    Ask::post(
        "/api/v1/namespaces",
        crate::policies::stage::namespace(json!({ "name": name, "labels": { CLASS_LABEL: first } })),
    )
    .done(&member.client)
    .await?;
    let live = stage.live(&at(&name, "")).await?;
    for change in [Change::class(Some(&second)), Change::class(None)] {
        for request in change.ways(&live) {
            let written = request.clone().dry().done(&member.client).await?;
            let label = written["metadata"]["labels"].get(CLASS_LABEL).and_then(|label| label.as_str());
            ensure!(label == change.value, "{request} made it {label:?}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn writes_that_do_not_change_the_label_need_no_permission() -> Result<()> {
    let stage = Stage::open("leave-alone").await?;
    let name = stage.namespace_with("pay", json!({ "labels": { CLASS_LABEL: stage.name("class") } })).await?;
    let editor = stage.editor("editor").await?;
    let live = stage.live(&at(&name, "")).await?;
    for map in ["labels", "annotations"] {
        for request in (Change { map, key: "team", value: Some("blue") }).ways(&live) {
            request.dry().done(&editor.client).await?;
        }
    }
    // Another manager applies the same value.
    let class = live["metadata"]["labels"][CLASS_LABEL].as_str().context("the label exists")?;
    for request in Change::class(Some(class)).ways(&live) {
        request.dry().done(&editor.client).await?;
    }
    Ok(())
}
