//! The controller with the policies installed, as a `ServiceAccount` with exactly the permissions of the chart; shared by all tests.

use anyhow::Result;
use nsclass_shared::{class::rights::own::Grant, config::Config, identity::RBAC_GROUP};
use nsclass_testkit::{
    OPERATOR_NAMESPACE, Operator, OperatorOptions, PATIENT_LEADER,
    install::ensure_namespace,
    rights::{for_kinds, manifests},
};

use crate::policies::stage::Stage;

/// A world that the controller reconciles.
pub(crate) async fn open(prefix: &str) -> Result<Stage> {
    let stage = Stage::open(prefix).await?;
    let start = async || {
        // Of the operator's own verbs it has `manage` but not `use`: it never sets the label. It also has permissions for the kinds of
        // these tests.
        let account = [OPERATOR_NAMESPACE, "nsclass-controller"];
        let kinds = [
            for_kinds("", &["configmaps", "resourcequotas", "services"]),
            for_kinds("networking.k8s.io", &["networkpolicies"]),
            for_kinds(RBAC_GROUP, &["clusterroles"]),
        ];
        let own = Config::default().own_objects("nsclass");
        ensure_namespace(&stage.cp.admin(), OPERATOR_NAMESPACE).await?;
        stage.cp.apply_yaml(&manifests(&Grant::CONTROLLER, &own, account, &kinds)).await?;
        let identity = Some(stage.cp.service_account(account[0], account[1]).await?);
        let config = format!("controller: {{ markProtected: true }}\n{PATIENT_LEADER}");
        Operator::start(stage.cp, OperatorOptions { config, identity, ..OperatorOptions::default() }).await
    };
    stage.cp.once("operator", start).await?.program().ensure_running()?;
    Ok(stage)
}
