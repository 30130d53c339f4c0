//! What a role binding gives.

use nsclass_shared::names::ELSEWHERE_ANNOTATION;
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
