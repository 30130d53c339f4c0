//! What a role binding gives.

use nsclass_shared::{
    identity::{ObjectIdentity, RBAC_GROUP},
    names::ELSEWHERE_ANNOTATION,
};
use serde::Serialize;
use serde_json::Value;

/// A role of a subject, both as `Kind name`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct Grant {
    pub(crate) subject: String,
    pub(crate) role: String,
}

impl Grant {
    /// What a role binding gives. Other objects give nothing.
    pub(crate) fn all_in(binding: &Value) -> Vec<Self> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let place = match binding["metadata"]["annotations"].get(ELSEWHERE_ANNOTATION) {
            Some(_) => format!(" for namespace {}", text(&binding["metadata"]["namespace"])),
            None if binding["kind"] == "ClusterRoleBinding" => " for the whole cluster".to_owned(),
            None => String::new(),
        };
        let role = format!("{} {}{place}", text(&binding["roleRef"]["kind"]), text(&binding["roleRef"]["name"]));
        let grant = |subject: &Value| {
            let home = Some(text(&subject["namespace"]))
                .filter(|home| subject["kind"] == "ServiceAccount" && !home.is_empty());
            let home = home.map(|home| home + "/").unwrap_or_default();
            Self { subject: format!("{} {home}{}", text(&subject["kind"]), text(&subject["name"])), role: role.clone() }
        };
        binding["subjects"].as_array().into_iter().flatten().map(grant).collect()
    }
}

pub(crate) fn is_role(object: &ObjectIdentity) -> bool {
    object.group == RBAC_GROUP && matches!(object.kind.as_str(), "Role" | "ClusterRole")
}

/// The role that the manifest of this role binding names.
pub(crate) fn bound_role(binding: &ObjectIdentity, manifest: &Value) -> ObjectIdentity {
    let kind = manifest["roleRef"]["kind"].as_str().unwrap_or_default();
    ObjectIdentity {
        group: RBAC_GROUP.to_owned(),
        kind: kind.to_owned(),
        namespace: if kind == "Role" { binding.namespace.clone() } else { None },
        name: manifest["roleRef"]["name"].as_str().unwrap_or_default().to_owned(),
    }
}
