//! Checks the rights of Argo CD.

use anyhow::{Result, ensure};
use k8s_openapi::api::authorization::v1::SubjectAccessReview;
use kube::{Api, api::PostParams};
use nsclass_testkit::{ControlPlane, eventually};
use serde_json::json;

/// Waits until `argocd-server` may impersonate this account, and checks that it may not impersonate the default one.
pub(crate) async fn ensure_argocd_server_impersonates_only(
    cp: &ControlPlane,
    namespace: &str,
    account: &str,
) -> Result<()> {
    let may_impersonate = async |name: &str| {
        let asked =
            json!({ "namespace": namespace, "resource": "serviceaccounts", "name": name, "verb": "impersonate" });
        let spec = json!({ "user": "system:serviceaccount:argocd:argocd-server", "resourceAttributes": asked });
        let review: SubjectAccessReview = serde_json::from_value(json!({ "spec": spec }))?;
        let answer = Api::all(cp.admin()).create(&PostParams::default(), &review).await?;
        anyhow::Ok(answer.status.is_some_and(|status| status.allowed))
    };
    eventually(format!("argocd-server may impersonate {account}"), async || {
        ensure!(may_impersonate(account).await?);
        Ok(())
    })
    .await?;
    ensure!(!may_impersonate("default").await?, "argocd-server may impersonate other accounts");
    Ok(())
}
