//! Checks that the policies in the API server restrict tenants. It impersonates a user who has permissions only in the
//! namespace of this run.

use anyhow::{Context, Result};
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingAdmissionPolicy,
    core::v1::ConfigMap,
    rbac::v1::{Role, RoleBinding},
};
use kube::Api;
use nsclass_runtime::GetIfExists;
use nsclass_shared::names::{MANAGED_LABEL, OBJECT_ANNOTATION};
use serde_json::json;

use super::{
    Outcome,
    trial::{Trial, creating, dry_run},
};
use crate::checks::{failure::Failure, wait::until};

const POLICY: &str = "nsclass-marks";
const TENANT: &str = "nsclass-smoke-tenant";
const FORGED: &str = "forged";

impl Trial<'_> {
    /// The marks determine what the operator may change and delete, so tenants must not be able to set them.
    pub(super) async fn marks_cannot_be_forged(&self) -> Result<Outcome> {
        let policies: Api<ValidatingAdmissionPolicy> = Api::all(self.client.clone());
        let policy =
            policies.get_if_exists(POLICY).await.with_context(|| format!("ValidatingAdmissionPolicy {POLICY}"))?;
        if policy.is_none() {
            return Ok(Outcome::Skipped(
                "the policies are not installed (deploy/policies), so tenants can choose their class and forge marks"
                    .to_owned(),
            ));
        }

        self.grant_tenant_permissions().await.context("cannot create the tenant's Role")?;
        let config_maps: Api<ConfigMap> = Api::namespaced(self.impersonating(TENANT).await?, &self.name);
        let mark = format!("/ConfigMap/{}/{FORGED}", self.name);
        let forged: ConfigMap = serde_json::from_value(json!({
            "metadata": { "name": FORGED, "labels": { MANAGED_LABEL: "true" }, "annotations": { OBJECT_ANNOTATION: mark } },
        }))?;

        let attempt = until(self.timeout(), async || {
            Ok(match config_maps.create(&dry_run(), &forged).await {
                Ok(_) => Err("the API server accepts them".to_owned()),
                Err(kube::Error::Api(status)) if status.message.contains(POLICY) => Ok(None),
                Err(kube::Error::Api(status)) if status.message.contains("cannot impersonate") => {
                    Ok(Some(status.message))
                }
                // New permissions do not apply immediately.
                Err(kube::Error::Api(status)) if status.code == 403 => Err(status.message),
                Err(error) => return Err(error).context("cannot create a ConfigMap in a dry run"),
            })
        });

        match attempt.await? {
            Ok(None) => Ok(Outcome::Passed(format!("a tenant cannot forge marks: {POLICY} rejects them"))),
            Ok(Some(why)) => Ok(Outcome::Skipped(format!("cannot check whether a tenant can forge marks: {why}"))),
            Err(problem) => Err(Failure::error(
                format!(
                    "a tenant can forge the marks of a managed object, although the policy {POLICY} exists: {problem}"
                ),
                format!(
                    "check that ValidatingAdmissionPolicyBinding {POLICY} exists and has the action Deny; to restore it, run helm \
                     upgrade with policies.enabled, or kubectl apply -f deploy/policies"
                ),
            )),
        }
    }

    /// Grants the tenant permissions in the namespace of this run, which are deleted with it.
    async fn grant_tenant_permissions(&self) -> Result<()> {
        let roles: Api<Role> = Api::namespaced(self.client.clone(), &self.name);
        let bindings: Api<RoleBinding> = Api::namespaced(self.client.clone(), &self.name);
        let role = serde_json::from_value(json!({
            "metadata": { "name": TENANT },
            "rules": [{ "apiGroups": [""], "resources": ["configmaps"], "verbs": ["create"] }],
        }))?;
        let binding = serde_json::from_value(json!({
            "metadata": { "name": TENANT },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": TENANT },
            "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": TENANT }],
        }))?;
        roles.create(&creating(), &role).await?;
        bindings.create(&creating(), &binding).await?;
        Ok(())
    }
}
