//! Stand-ins for the APIs of Cilium and Calico, with their names, defaults and subresources.

use anyhow::{Result, ensure};
use nsclass_testkit::{ControlPlane, eventually, mutating_policy_version};
use serde_json::{Value, json};

use crate::policies::ask::Ask;

#[derive(Clone, Copy)]
pub(super) struct Kind {
    group: &'static str,
    version: &'static str,
    name: &'static str,
    plural: &'static str,
    /// Whether the status is a subresource.
    pub(super) has_subresource: bool,
}

pub(super) const CILIUM: Kind = Kind {
    group: "cilium.io",
    version: "v2",
    name: "CiliumNetworkPolicy",
    plural: "ciliumnetworkpolicies",
    has_subresource: true,
};
pub(super) const CALICO: Kind =
    Kind { group: "projectcalico.org", version: "v3", name: "NetworkPolicy", plural: "networkpolicies", ..CILIUM };
pub(super) const CALICO_STORED: Kind =
    Kind { group: "crd.projectcalico.org", version: "v1", has_subresource: false, ..CALICO };

impl Kind {
    pub(super) fn item(&self, spec: &Value) -> Value {
        let api_version = format!("{}/{}", self.group, self.version);
        json!({ "apiVersion": api_version, "kind": self.name, "metadata": { "name": "deny" }, "spec": spec })
    }

    pub(super) fn path(&self, namespace: &str) -> String {
        format!("/apis/{}/{}/namespaces/{namespace}/{}", self.group, self.version, self.plural)
    }

    pub(super) fn definition(&self) -> Value {
        let object = |fields: Value| json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": fields });
        let list = |field: &str, fields: Value| json!({ field: { "type": "array", "items": object(fields) } });
        let default = |field: &str, value: &str| json!({ field: { "type": "string", "default": value } });
        let spec = match self.group {
            "cilium.io" => list("ingress", list("icmps", list("fields", default("family", "IPv4")))),
            "crd.projectcalico.org" => default("tier", "default"),
            _ => json!({}),
        };
        let version = json!({
            "name": self.version, "served": true, "storage": true,
            "subresources": if self.has_subresource { json!({ "status": {} }) } else { json!({}) },
            "schema": { "openAPIV3Schema": object(json!({ "spec": object(spec) })) },
        });
        json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": { "name": format!("{}.{}", self.plural, self.group) },
            "spec": {
                "group": self.group, "scope": "Namespaced", "versions": [version],
                "names": { "kind": self.name, "plural": self.plural },
            },
        })
    }
}

/// Admission does what the storage of Calico's own API server does, which a dry run does not reach: it sets defaults and a label,
/// and refuses to create an object that has a resourceVersion.
const CALICO_SERVER: &str = r#"
apiVersion: MUTATING
kind: MutatingAdmissionPolicy
metadata: { name: calico }
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - { apiGroups: [projectcalico.org], apiVersions: [v3], operations: [CREATE, UPDATE], resources: [networkpolicies] }
  matchConditions: [{ name: is-stored, expression: "!request.dryRun && has(object.spec)" }]
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        [JSONPatch{op: "add", path: "/metadata/labels/projectcalico.org~1tier", value: "default"},
        JSONPatch{op: "add", path: "/spec/tier", value: object.spec.?tier.orValue("default")},
        JSONPatch{op: "add", path: "/spec/types", value: object.spec.?types.orValue([has(object.spec.egress) ? "Egress" : "Ingress"])}]
---
apiVersion: MUTATING
kind: MutatingAdmissionPolicyBinding
metadata: { name: calico }
spec: { policyName: calico }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: calico }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [projectcalico.org], apiVersions: [v3], operations: [CREATE], resources: [networkpolicies] }]
  validations:
  - expression: request.dryRun || !has(object.metadata.resourceVersion)
    message: resourceVersion must not be set for a Create request
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: calico }
spec: { policyName: calico, validationActions: [Deny] }
"#;

pub(super) async fn install(cp: &ControlPlane) -> Result<()> {
    for kind in [CILIUM, CALICO, CALICO_STORED] {
        cp.apply_yaml(&kind.definition().to_string()).await?;
    }
    cp.apply_yaml(&CALICO_SERVER.replace("MUTATING", mutating_policy_version())).await?;
    let (admin, path) = (cp.admin(), format!("{}/deny", CALICO.path("default")));
    let mut trial = CALICO.item(&json!({ "order": 1 }));
    trial["metadata"]["labels"] = json!({ "trial": "yes" });
    let mut with_version = trial.clone();
    with_version["metadata"]["resourceVersion"] = json!("1");
    eventually("admission acts like Calico", async || {
        let stored = Ask::apply(&path, "test", trial.clone()).done(&admin).await?;
        Ask::delete(&path).done(&admin).await?;
        ensure!(stored["spec"]["tier"] == "default", "{stored}");
        let created = Ask::apply(&path, "test", with_version.clone()).done(&admin).await;
        ensure!(created.is_err_and(|error| format!("{error:#}").contains("must not be set")), "it was not refused");
        Ok(())
    })
    .await
}
