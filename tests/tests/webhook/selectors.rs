//! A selector from which a client-side apply has dropped a null.

use anyhow::{Result, ensure};
use http::Request;
use kube::{ResourceExt, api::PostParams};
use nsclass_shared::names::FINALIZER;
use serde_json::json;

use crate::helpers::webhook::{Stage, config_map, denied, says};

#[tokio::test]
async fn c152_a_dropped_null_is_refused_unless_the_class_is_restored() -> Result<()> {
    let stage = Stage::open("c152").await?;
    let mut class = stage.new_class("all", &[config_map("a")])?;
    class.data["spec"]["namespaceSelector"] = json!({ "matchLabels": {} });
    let manifest = json!({ "spec": { "namespaceSelector": { "matchLabels": { "var.nsclass.io/env": null } } } });
    class.annotations_mut().insert("kubectl.kubernetes.io/last-applied-configuration".to_owned(), manifest.to_string());

    let refusal = denied(stage.classes().create(&PostParams { dry_run: true, field_manager: None }, &class).await)?;
    says(&refusal.message, &["spec.namespaceSelector.matchLabels[var.nsclass.io/env]", "has no value"])?;

    class.finalizers_mut().push(FINALIZER.to_owned());
    let request = Request::post("/apis/nsclass.io/v1alpha1/namespaceclasses?dryRun=All");
    let request = request.header("content-type", "application/json").body(serde_json::to_vec(&class)?.into())?;
    let answer = stage.client().send(request).await?;
    ensure!(answer.status() == 201, "{answer:?}");
    let warnings: Vec<&str> = answer.headers().get_all("warning").iter().filter_map(|w| w.to_str().ok()).collect();
    says(&warnings.join(" "), &["has no value", "selects every namespace"])
}
