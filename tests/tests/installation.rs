//! One installation of the chart. The second tier has its values, upgrades and removal.

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use nsclass_testkit::{
    ControlPlane, Identity, Operator, World,
    helm::{CHART, Helm, RELEASE, set},
};
use serde_json::json;

use crate::helpers::classes::{config_map, ensure_maps, items};

#[tokio::test]
async fn a_controller_with_the_account_and_the_configuration_of_the_chart_applies_a_class() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let [name, namespace] = RELEASE;
    // No pod runs on this control plane, so neither does a hook or the webhook.
    let install = ["install", name, CHART, "--namespace", namespace, "--create-namespace", "--no-hooks"];
    let values = [r#"rbac.kinds=[{"apiGroups":[""],"resources":["configmaps"]}]"#, r#"webhook.failurePolicy="Ignore""#];
    Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?).run(install.into_iter().chain(set(&values)))?.ok()?;

    let maps: Api<ConfigMap> = Api::namespaced(cp.admin(), namespace);
    let config = maps.get("nsclass-config").await?.data.and_then(|mut data| data.remove("nsclass.yaml"));
    let kubeconfig = cp.kubeconfig("controller", &cp.service_account(namespace, "nsclass-controller").await?)?;
    let _operator = Operator::start_with(kubeconfig, &config.context("no configuration")?, &[]).await?;

    let world = World::new(&cp, "installed");
    world.class("std", items(&[config_map("about", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    ensure_maps(&world, "pay", &["about"]).await
}
