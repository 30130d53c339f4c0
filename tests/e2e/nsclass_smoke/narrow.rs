//! Operators with few permissions or a small scope, without webhook and policies.

use anyhow::{Result, ensure};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions};

use crate::nsclass_smoke::stage::{ensure_clean, ensure_says, smoke};

/// The controller's own permissions, and a role that aggregates those for classes, as in the chart.
const ROLES: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: narrow }
rules:
- { apiGroups: [""], resources: [namespaces], verbs: [get, list, watch, patch] }
- { apiGroups: [nsclass.io], resources: ["*"], verbs: ["*"] }
- { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, list, watch] }
- { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: narrow }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: narrow }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: narrow }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: narrow-kinds }
aggregationRule:
  clusterRoleSelectors: [{ matchLabels: { rbac.nsclass.io/aggregate-to-controller: default } }]
rules: []
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: narrow-kinds }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: narrow-kinds }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: narrow }]
"#;

#[tokio::test]
async fn missing_permissions_and_labels_can_be_added_for_the_run() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    cp.apply_yaml(ROLES).await?;
    let config = "scope: { namespaceSelector: { matchLabels: { team: in } } }".to_owned();
    let identity = Some(Identity::user("narrow", &[]));
    let operator = Operator::start(&cp, OperatorOptions { config, identity, ..OperatorOptions::default() }).await?;

    let result = smoke(&cp, &["--timeout", "5"]).await?;
    ensure_says(&result, 1, &["it has no binding", "the scope of instance default", "--label KEY=VALUE"])?;
    ensure_clean(&cp).await?;

    let inside = ["--label", "team=in"];
    let result = smoke(&cp, &inside).await?;
    ensure_says(&result, 1, &["the controller cannot create ConfigMaps", "\"narrow\"", "--grant", "rbac.kinds"])?;
    ensure_clean(&cp).await?;

    let (code, said) = smoke(&cp, &[&inside[..], &["--grant"]].concat()).await?;
    ensure!(code == 0, "{code}: {said}");
    let skipped = said.lines().filter(|line| line.starts_with("skipped")).count();
    ensure!(said.contains("all checks that could run passed"), "{said}");
    ensure!(skipped == 2 && said.contains("no webhook configuration") && said.contains("deploy/policies"), "{said}");
    ensure_clean(&cp).await?;
    operator.program().ensure_running()
}
