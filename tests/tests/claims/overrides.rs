//! The budget counts the overrides of a claimed namespace, and a home passes none on (class.md C159).

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::Api;
use nsclass_shared::api::{NamespaceClassBinding, get_condition};
use nsclass_testkit::{eventually, says};
use serde_json::json;

use crate::helpers::claims::{Team, shared};

#[tokio::test]
async fn c159_the_budget_counts_an_override_and_none_cannot_lift_it() -> Result<()> {
    let (cp, _operator) = shared().await?;
    let home = Team::new(cp, "raised", 2, "cpu=3").await?;
    let name = home.name("a");
    let set = async |namespace: &str, entries: &str| {
        home.set(namespace, json!({ "annotations": { "quota.nsclass.io/cheap": entries } })).await
    };
    let until_cpu = async |cpu: &str| {
        eventually(format!("it has {cpu} CPUs"), async || {
            let quota = json!(Api::<ResourceQuota>::namespaced(cp.admin(), &name).get("cheap").await?);
            ensure!(quota["spec"]["hard"]["requests.cpu"] == cpu, "{quota}");
            Ok(())
        })
        .await
    };
    set("raised", "requests.cpu=2").await?;
    home.claim("a", "1h").await?;
    until_cpu("1").await?;

    set(&name, "requests.cpu=3").await?;
    until_cpu("3").await?;
    home.claim("b", "1h").await?;
    home.says("b", "OverBudget").await?;

    set(&name, "requests.cpu=none").await?;
    eventually("the binding names the entry", async || {
        let status = Api::<NamespaceClassBinding>::all(cp.admin()).get(&name).await?.status.unwrap_or_default();
        let ready = get_condition(&status.conditions, "Ready").map(|ready| ready.message.as_str());
        says(ready.unwrap_or_default(), &["requests.cpu=none", "budget"])
    })
    .await?;
    until_cpu("3").await?;
    home.says("b", "OverBudget").await.map(drop)
}
