//! Includes that cannot work: a class that includes itself is refused, other circles and missing classes give warnings.

use anyhow::{Result, ensure};
use http::Request;
use kube::api::PostParams;
use nsclass_testkit::eventually;
use serde_json::json;

use crate::helpers::webhook::{Stage, config_map, denied, says};

/// Waits until a dry run in which `base` includes another class is allowed with this warning, or without any.
async fn warns(stage: &Stage, included: &str, warning: Option<&str>) -> Result<()> {
    let uri = format!("/apis/nsclass.io/v1alpha1/namespaceclasses/{}?dryRun=All", stage.name("base"));
    let patch = json!({ "spec": { "includes": [stage.name(included)] } }).to_string();
    eventually(format!("the warning is {warning:?}"), async || {
        let request = Request::patch(&uri).header("content-type", "application/merge-patch+json");
        let answer = stage.client().send(request.body(patch.clone().into_bytes().into())?).await?;
        let said: Vec<&str> = answer.headers().get_all("warning").iter().filter_map(|w| w.to_str().ok()).collect();
        ensure!(answer.status() == 200 && said.len() == usize::from(warning.is_some()), "{answer:?}");
        says(&said.concat(), warning.as_slice())
    })
    .await
}

#[tokio::test]
async fn c61_a_self_include_is_refused_and_circles_and_missing_classes_give_warnings() -> Result<()> {
    let stage = Stage::open("c61").await?;
    let mut own = stage.new_class("own", &[config_map("a")])?;
    own.data["spec"]["includes"] = json!([stage.name("own")]);
    let denial = denied(stage.classes().create(&PostParams::default(), &own).await)?;
    says(&denial.message, &["spec.includes", "includes itself"])?;

    stage.create("base", &[config_map("a")]).await??;
    let missing = format!("{} does not exist", stage.name("team"));
    warns(&stage, "team", Some(&missing)).await?;
    stage.class("team", json!({ "resources": [config_map("b")] })).await?;
    warns(&stage, "team", None).await?;
    stage.class("team", json!({ "includes": [stage.name("base")] })).await?;
    warns(&stage, "team", Some("includes itself through")).await?;
    stage.delete_class("team").await?;
    warns(&stage, "team", Some(&missing)).await
}
