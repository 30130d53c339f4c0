//! `optional/require-class.yaml`: matching namespaces must have a class (admission.md A07). Here it applies only to namespaces with a
//! label of this test.

use anyhow::{Result, ensure};
use nsclass_shared::names::CLASS_LABEL;
use nsclass_testkit::{eventually, policies};
use serde_json::json;

use crate::policies::{
    ask::Ask,
    stage::{Stage, at, namespace},
    ways::Change,
};

const POLICY: &str = "require-class";

#[tokio::test]
async fn a07_a_matching_namespace_must_have_a_class() -> Result<()> {
    let stage = Stage::open("a07").await?;
    let class = stage.name("class");
    let member = stage.editor("member").await?;
    member.may_use(&["class"]).await?;
    // Created before the policy.
    let old = stage.namespace_with("old", json!({ "labels": { "a07": "yes" } })).await?;
    let plain = stage.namespace_with("plain", json!({})).await?;
    let policy = policies::policy(POLICY)?;
    stage.cp.apply_yaml(policy.split("\n---\n").next().unwrap_or_default()).await?;
    let narrowed = json!({ "namespaceSelector": { "matchLabels": { "a07": "yes" } } });
    stage.cp.apply_yaml(&policies::binding_of(POLICY, POLICY, &narrowed).to_string()).await?;

    let (new, fresh) = (stage.name("new"), stage.name("fresh"));
    let post = |labels: serde_json::Value| {
        Ask::post("/api/v1/namespaces", namespace(json!({ "name": new, "labels": labels })))
    };
    let says = ["metadata.labels[nsclass.io/name]", &*new, "must have a class", &*member.user];
    let without = post(json!({ "a07": "yes" }));
    eventually("the policy takes effect", async || without.clone().dry().denied(&member.client, POLICY, &says).await)
        .await?;
    without.denied(&member.client, POLICY, &says).await?;
    // Also for the admin.
    without.denied(&stage.admin, POLICY, &["must have a class"]).await?;
    post(json!({ "a07": "yes", CLASS_LABEL: "" })).denied(&stage.admin, POLICY, &["must have a class"]).await?;
    Ask::apply(at(&fresh, ""), "kubectl", namespace(json!({ "name": fresh, "labels": { "a07": "yes" } })))
        .denied(&member.client, POLICY, &[&fresh])
        .await?;
    post(json!({ "a07": "no" })).dry().done(&member.client).await?;
    post(json!({ "a07": "yes", CLASS_LABEL: class })).done(&member.client).await?;

    // Every request that removes the class is denied, even with the verb `use`.
    let live = stage.live(&at(&new, "")).await?;
    for way in Change::class(None).ways(&live) {
        way.denied(&member.client, POLICY, &says).await?;
    }
    // Namespaces that begin to match, or keep matching, need a class.
    let matching = Change { map: "labels", key: "a07", value: Some("yes") };
    matching.by_apply(&plain, &at(&plain, ""), "kubectl").denied(&member.client, POLICY, &[&plain]).await?;
    let note = json!({ "metadata": { "annotations": { "note": "x" } } });
    Ask::merge(at(&old, ""), note.clone()).denied(&member.client, POLICY, &[&old]).await?;
    Ask::merge(at(&new, ""), note).done(&member.client).await?;
    Change::class(Some(&class)).by_apply(&old, &at(&old, ""), "kubectl").dry().done(&member.client).await?;

    // Deleting and recreating the namespace does not help; a namespace without a class can be deleted.
    for (short, name) in [("new", &new), ("old", &old)] {
        Ask::delete(at(name, "")).done(&member.client).await?;
        stage.gone(short).await?;
    }
    without.denied(&member.client, POLICY, &says).await?;
    ensure!(Ask::get(at(&new, "")).send(&stage.admin).await?.is_err(), "it exists again");
    Ok(())
}
