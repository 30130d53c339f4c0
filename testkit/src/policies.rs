//! The policies of `deploy/policies`: reads them, and installs them.

use std::fs;

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::LimitRange;
use kube::{
    Api, Client,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, PostParams},
};
use nsclass_shared::{
    api::Drift,
    names::{CLASS_LABEL, DRIFT_ANNOTATION, GROUP, MANAGED_LABEL, OBJECT_ANNOTATION, VERSION},
};
use serde_json::{Value, json};

use crate::{
    ControlPlane,
    install::{apply_yaml, until_rule_denies},
};

const DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/policies");

/// The policies that are always installed; each file is named after its policy, without the operator's name.
pub const POLICIES: [&str; 7] =
    ["namespace-class", "namespace-keys", "bindings", "marks", "rule-authors", "git-secrets", "lock"];

/// Policies that have to be enabled.
pub const OPTIONAL_POLICIES: [&str; 3] = ["require-class", "protect-first", "protect-new"];

/// A user who may write the objects that the policies check, without the operator's own verbs.
const OUTSIDER: &str = "nsclass-outsider";

const OUTSIDERS_RIGHTS: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: nsclass-outsider }
rules:
- { apiGroups: [''], resources: [namespaces, configmaps], verbs: [create] }
- { apiGroups: [''], resources: [limitranges], verbs: [delete] }
- { apiGroups: [nsclass.io], resources: [namespaceclassbindings, clusterwatchrules, gitproviders], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: nsclass-outsider }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: nsclass-outsider }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: nsclass-outsider }]
";

/// The text of a policy's file.
///
/// # Errors
/// When it cannot be read.
pub fn policy(name: &str) -> Result<String> {
    let dir = if OPTIONAL_POLICIES.contains(&name) { format!("{DIR}/optional") } else { DIR.to_owned() };
    let path = format!("{dir}/{name}.yaml");
    fs::read_to_string(&path).with_context(|| format!("{path} cannot be read"))
}

/// The text of a policy with these keys in a variable that is an empty list, as the chart fills it in.
pub fn with_keys(policy: &str, variable: &str, keys: &[&str]) -> String {
    let declared = |list: &str| format!("- name: {variable}\n    expression: {}", json!(list));
    policy.replace(&declared("[]"), &declared(&json!(keys).to_string()))
}

/// A binding called `nsclass-NAME` that applies a policy to what these `matchResources` match.
pub fn binding_of(policy: &str, name: &str, match_resources: &Value) -> Value {
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingAdmissionPolicyBinding",
        "metadata": { "name": format!("nsclass-{name}") },
        "spec": { "policyName": format!("nsclass-{policy}"), "validationActions": ["Deny"], "matchResources": match_resources },
    })
}

impl ControlPlane {
    /// Applies the files of [`POLICIES`] and waits until those that guard something deny. The CRDs must be installed.
    ///
    /// # Errors
    /// When the server refuses one, or one does not take effect.
    pub async fn install_policies(&self) -> Result<()> {
        self.install_policies_for_scope(&[]).await
    }

    /// [`Self::install_policies`] for an operator whose scope reads these labels.
    ///
    /// # Errors
    /// As [`Self::install_policies`].
    pub async fn install_policies_for_scope(&self, labels: &[&str]) -> Result<()> {
        for name in POLICIES {
            let text = with_keys(&policy(name)?, "scopeLabels", labels);
            apply_yaml(&self.admin(), &text).await.with_context(|| format!("the policy {name}"))?;
        }
        self.apply_yaml(OUTSIDERS_RIGHTS).await?;
        let outsider = self.impersonate(OUTSIDER, &[]);
        let name = "nsclass-not-allowed";
        let namespace = |metadata: Value| json!({ "metadata": metadata });
        let trials = [
            ("", "v1", "Namespace", namespace(json!({ "labels": { CLASS_LABEL: name } }))),
            ("", "v1", "Namespace", namespace(json!({ "annotations": { "nsclass.io/suspend": "true" } }))),
            (GROUP, VERSION, "NamespaceClassBinding", json!({ "spec": { "namespaceName": name } })),
            ("", "v1", "ConfigMap", {
                let marks = json!({ OBJECT_ANNOTATION: format!("/ConfigMap/default/{name}") });
                json!({ "metadata": { "labels": { MANAGED_LABEL: "true" }, "annotations": marks } })
            }),
            (GROUP, VERSION, "ClusterWatchRule", {
                let rules = json!([{ "apiGroups": [""], "resources": ["nodes"] }]);
                json!({ "spec": { "targetRef": { "name": name, "namespace": name }, "author": { "user": name }, "rules": rules } })
            }),
            (GROUP, VERSION, "GitProvider", {
                json!({ "spec": { "url": "https://git.example.com/a", "secretRef": { "name": name } } })
            }),
        ];
        for (policy, (group, version, kind, object)) in POLICIES.into_iter().zip(trials) {
            let kind = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
            until_denied(&outsider, &format!("nsclass-{policy}"), &kind, name, object).await?;
        }
        self.until_locked(&outsider, name).await
    }

    /// Waits until the lock denies. It checks existing objects, so this creates one.
    async fn until_locked(&self, outsider: &Client, name: &str) -> Result<()> {
        let marks =
            json!({ OBJECT_ANNOTATION: format!("/LimitRange/default/{name}"), DRIFT_ANNOTATION: Drift::Repair });
        let object = json!({
            "apiVersion": "v1", "kind": "LimitRange", "spec": { "limits": [] },
            "metadata": { "name": name, "labels": { MANAGED_LABEL: "true" }, "annotations": marks },
        });
        self.apply_yaml(&object.to_string()).await?;
        let ranges = |client: &Client| Api::<LimitRange>::namespaced(client.clone(), "default");
        let dry_run = DeleteParams { dry_run: true, ..DeleteParams::default() };
        until_rule_denies("nsclass-lock", async || ranges(outsider).delete(name, &dry_run).await).await?;
        ranges(&self.admin()).delete(name, &DeleteParams::default()).await?;
        Ok(())
    }
}

/// Waits until `policy` denies the creation of an object.
async fn until_denied(client: &Client, policy: &str, kind: &ApiResource, name: &str, mut object: Value) -> Result<()> {
    object["apiVersion"] = json!(kind.api_version);
    object["kind"] = json!(kind.kind);
    object["metadata"]["name"] = json!(name);
    let object: DynamicObject = serde_json::from_value(object)?;
    let api: Api<DynamicObject> = match kind.kind.as_str() {
        "ConfigMap" | "GitProvider" => Api::namespaced_with(client.clone(), "default", kind),
        _ => Api::all_with(client.clone(), kind),
    };
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    until_rule_denies(policy, async || api.create(&dry_run, &object).await).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_of_a_policy_is_listed() {
        let files = |dir: &str| {
            let names = fs::read_dir(dir).unwrap().filter_map(|entry| entry.unwrap().file_name().into_string().ok());
            let mut names: Vec<_> = names.filter_map(|n| n.strip_suffix(".yaml").map(str::to_owned)).collect();
            names.sort();
            names
        };
        let sorted = |names: &[&str]| {
            let mut names = names.to_vec();
            names.sort_unstable();
            names.join(" ")
        };
        assert_eq!(files(DIR).join(" "), sorted(&POLICIES));
        assert_eq!(files(&format!("{DIR}/optional")).join(" "), sorted(&OPTIONAL_POLICIES));
    }
}
