//! The webhook with the policies installed: the process with exactly its permissions, and its configuration with a URL.

use anyhow::{Context, Result};
use k8s_openapi::ByteString;
use nsclass_testkit::{
    ControlPlane,
    webhook::{ServingFiles, Timeout, Webhook, template_at},
};
use serde_json::json;

use crate::policies::stage::Stage;

const RIGHTS: &str = "
apiVersion: v1
kind: Namespace
metadata: { name: nsclass-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: nsclass-webhook }
rules:
- { apiGroups: [''], resources: [namespaces], verbs: [get, list, watch] }
- { apiGroups: [nsclass.io], resources: [namespaceclasses], verbs: [list, watch] }
- { apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: nsclass-webhook }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: nsclass-webhook }
subjects: [{ kind: ServiceAccount, namespace: nsclass-system, name: nsclass-webhook }]
";

/// A world whose classes are validated.
pub(crate) async fn open(prefix: &str) -> Result<Stage> {
    let stage = Stage::open(prefix).await?;
    stage.cp.once("webhook", async || start(stage.cp).await).await?.0.program().ensure_running()?;
    Ok(stage)
}

/// Starts the webhook and waits until it is ready, because all classes are validated from then on.
async fn start(cp: &ControlPlane) -> Result<(Webhook, ServingFiles)> {
    cp.apply_yaml(RIGHTS).await?;
    let identity = cp.service_account("nsclass-system", "nsclass-webhook").await?;
    let files = ServingFiles::new()?;
    let webhook = Webhook::start_unready_as(cp, &files, "", &identity).await?;
    webhook.until_ready().await?;
    let mut configuration = template_at(webhook.address(), Timeout::Generous)?;
    for hook in configuration["webhooks"].as_array_mut().context("no webhooks")? {
        hook["clientConfig"]["caBundle"] = json!(ByteString(files.ca().as_bytes().to_vec()));
    }
    cp.apply_yaml(&configuration.to_string()).await?;
    Ok((webhook, files))
}
