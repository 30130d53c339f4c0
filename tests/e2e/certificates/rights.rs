//! Least privilege for certificates and the webhook configuration; the operator's own writes are not validated (admission.md A15).

use anyhow::{Result, ensure};
use nsclass_shared::{class::rights::own::Grant, config::Config};
use nsclass_testkit::{Operator, OperatorOptions, eventually, rights::manifests};
use serde_json::json;

use crate::certificates::stage::{ALONE, Stage, harmless};

#[tokio::test]
async fn a15_permissions_for_its_own_objects_suffice_and_its_writes_are_not_validated() -> Result<()> {
    let stage = Stage::open("a15").await?;
    let config = stage.config("a15", ALONE);
    let own = Config::parse(&config)?.own_objects("a15");
    // Permissions by name where possible: it can read no other `Secret` and change no other configuration.
    stage.cp.apply_yaml(&manifests(&Grant::CONTROLLER, &own, [&stage.name, "controller"], &[])).await?;
    let identity = Some(stage.cp.service_account(&stage.name, "controller").await?);
    let operator =
        Operator::start(stage.cp, OperatorOptions { config, identity, ..OperatorOptions::default() }).await?;
    stage.template(&harmless("a15")).await?;
    stage.in_order("a15").await?;
    let mut edited = stage.configurations().get("a15").await?;
    let conditions = edited.data["webhooks"][0]["matchConditions"].clone();
    let own = "request.userInfo.username != 'system:serviceaccount:ops-a15:controller'";
    ensure!(conditions == json!([{ "name": "not-the-operator", "expression": own }]), "{conditions}");
    // Including the permission to repair it.
    edited.data["webhooks"][0]["matchConditions"] = json!([]);
    stage.configurations().replace("a15", &kube::api::PostParams::default(), &edited).await?;
    eventually("it is repaired", async || {
        let found = stage.configurations().get("a15").await?.data["webhooks"][0]["matchConditions"].clone();
        ensure!(found == conditions, "{found}");
        Ok(())
    })
    .await?;
    let log = operator.log()?;
    let refusals: Vec<&str> =
        log.lines().filter(|line| line.contains("certificate") && line.contains("orbidden")).collect();
    ensure!(refusals.is_empty(), "{refusals:#?}");
    Ok(())
}
