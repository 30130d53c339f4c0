//! Values and keys that are similar to those of a class (faults.md, bad input 7). Other suites test how the operator handles them.

use anyhow::{Result, ensure};
use nsclass_shared::names::CLASS_LABEL;
use serde_json::json;

use crate::policies::{
    ask::Ask,
    stage::{Stage, at},
    ways::Change,
};

#[tokio::test]
async fn bad07_an_empty_class_label_requires_use_on_the_class_that_is_left_or_on_all() -> Result<()> {
    let stage = Stage::open("bad07-empty").await?;
    let member = stage.editor("member").await?;
    member.may_use(&["team"]).await?;
    let all = stage.editor("all").await?;
    all.may(&["use"], "nsclass.io", "namespaceclasses", &[]).await?;
    let says = ["an empty value", "remove the label"];
    for creation in Change::class(Some("")).creations(&stage.name("new")) {
        creation.denied(&member.client, "namespace-class", &says).await?;
        creation.dry().done(&all.client).await?;
    }
    let name = stage.namespace_with("pay", json!({ "labels": { CLASS_LABEL: stage.name("team") } })).await?;
    let live = stage.live(&at(&name, "")).await?;
    let other = stage.editor("other").await?;
    other.may_use(&["other"]).await?;
    for way in Change::class(Some("")).ways(&live) {
        way.denied(&other.client, "namespace-class", &[&stage.name("team")]).await?;
        way.dry().done(&member.client).await?;
    }
    // Removing the label is allowed.
    Change::class(None).ways(&live)[0].done(&member.client).await?;
    Ok(())
}

#[tokio::test]
async fn bad07_the_verb_use_applies_only_to_the_exact_name() -> Result<()> {
    let stage = Stage::open("bad07-names").await?;
    let team = stage.name("team");
    let member = stage.editor("member").await?;
    member.may_use(&["team"]).await?;
    let name = stage.namespace_with("pay", json!({})).await?;
    let live = stage.live(&at(&name, "")).await?;
    for near in
        [team.to_uppercase(), format!("{team}x"), format!("{team}.x"), team[1..].to_owned(), team.replace('-', "_")]
    {
        for way in Change::class(Some(&near)).ways(&live) {
            way.denied(&member.client, "namespace-class", &[&near]).await?;
        }
    }
    // These are not valid label values, not even for the admin.
    for impossible in ["a".repeat(64), format!("{team} "), format!("{team}/"), "téam".to_owned()] {
        let refused = Change::class(Some(&impossible)).ways(&live)[1].send(&stage.admin).await?;
        ensure!(refused.is_err_and(|status| status.code == 422), "{impossible:?} was taken");
    }
    ensure!(stage.live(&at(&name, "")).await? == live, "the namespace was changed");
    Ok(())
}

#[tokio::test]
async fn bad07_keys_of_other_domains_are_not_guarded() -> Result<()> {
    let stage = Stage::open("bad07-keys").await?;
    let name = stage.namespace_with("pay", json!({})).await?;
    let editor = stage.editor("editor").await?;
    for key in
        ["xnsclass.io/name", "nsclass.io.example.com/name", "nsclass.iox/name", "nsclass.io", "nsclass/name", "name"]
    {
        for map in ["labels", "annotations"] {
            let patch = json!({ "metadata": { map: { key: "value" } } });
            Ask::merge(at(&name, ""), patch).done(&editor.client).await?;
        }
    }
    // Subdomains are guarded.
    let patch = json!({ "metadata": { "labels": { "x.nsclass.io/name": "value" } } });
    Ask::merge(at(&name, ""), patch).denied(&editor.client, "namespace-keys", &["x.nsclass.io/name"]).await?;
    Ok(())
}
