//! Missing or incomplete installations.

use anyhow::Result;
use nsclass_shared::{
    api::crds,
    names::{RELEASED_ANNOTATION, controller_lease},
};
use nsclass_testkit::{ControlPlane, OPERATOR_NAMESPACE, install::ensure_namespace};
use serde_json::{Value, json};

use crate::nsclass_smoke::stage::{ensure_clean, ensure_says, smoke};

fn lease(annotations: &Value, spec: &Value) -> String {
    let name = controller_lease("default");
    let metadata = json!({ "name": name, "namespace": OPERATOR_NAMESPACE, "annotations": annotations });
    json!({ "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec }).to_string()
}

#[tokio::test]
async fn missing_parts_are_reported_with_a_remedy() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let result = smoke(&cp, &[]).await?;
    ensure_says(
        &result,
        1,
        &["does not serve NamespaceClass", "Remedy: install the chart, or run kubectl apply -f deploy/crds."],
    )?;

    cp.install_crds(&crds()).await?;
    let result = smoke(&cp, &[]).await?;
    ensure_says(
        &result,
        1,
        &["no controller of instance default has ever run in nsclass-system", "--operator-namespace"],
    )?;

    // As the chart creates it, before a controller leads.
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    cp.apply_yaml(&lease(&json!({}), &json!({}))).await?;
    let result = smoke(&cp, &["--timeout", "2"]).await?;
    ensure_says(&result, 1, &["no controller leads instance default", "it has no holder", "component=controller"])?;

    // The Lease of a dead controller.
    cp.apply_yaml(&lease(&json!({}), &json!({ "holderIdentity": "dead", "leaseDurationSeconds": 15 }))).await?;
    let result = smoke(&cp, &["--timeout", "2"]).await?;
    ensure_says(&result, 1, &["dead holds it but does not renew it"])?;

    cp.apply_yaml(&lease(&json!({ RELEASED_ANNOTATION: "2026-01-01T00:00:00Z" }), &json!({}))).await?;
    let result = smoke(&cp, &[]).await?;
    ensure_says(&result, 1, &["released at 2026-01-01T00:00:00Z", "nsclass release --undo --instance default"])?;
    ensure_clean(&cp).await
}
