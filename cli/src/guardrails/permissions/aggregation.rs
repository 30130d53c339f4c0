//! Finds the rules of roles. Kubernetes gives an aggregated role the rules of its *parts*: the roles that it selects.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, LazyLock},
};

use nsclass_shared::{
    identity::{ObjectIdentity, RBAC_GROUP},
    scope::Selector,
};
use serde_json::{Value, json};

use super::Rules;
use crate::guardrails::{Objects, grant::is_role};

/// Every cluster has these roles. `view` is a part of `edit`, and `edit` of `admin`.
static STANDARD_ROLES: LazyLock<Objects> = LazyLock::new(|| {
    let label = |role: &str| json!({ format!("{RBAC_GROUP}/aggregate-to-{role}"): "true" });
    let mut roles = Objects::new();
    for (name, whole) in [("view", Some("edit")), ("edit", Some("admin")), ("admin", None)] {
        let role =
            ObjectIdentity { group: RBAC_GROUP.into(), kind: "ClusterRole".into(), namespace: None, name: name.into() };
        let rule = json!({ "clusterRoleSelectors": [{ "matchLabels": label(name) }] });
        roles.insert(role, Arc::new(json!({ "metadata": { "labels": whole.map(label) }, "aggregationRule": rule })));
    }
    roles
});

type Roles<'a> = BTreeMap<&'a ObjectIdentity, &'a Arc<Value>>;

/// The rules of the roles among these objects, and those that the standard roles get from them.
pub(super) fn rules_by_role(objects: &Objects) -> BTreeMap<&ObjectIdentity, Rules<'_>> {
    let mut roles: Roles<'_> = STANDARD_ROLES.iter().collect();
    roles.extend(objects.iter().filter(|(object, _)| is_role(object)));
    roles.keys().map(|&role| (role, rules_of(role, &roles))).collect()
}

/// A part can be aggregated itself, even in a circle.
fn rules_of<'a>(role: &'a ObjectIdentity, roles: &Roles<'a>) -> Rules<'a> {
    let mut collected = Vec::new();
    let mut seen = BTreeSet::from([role]);
    let mut unread = vec![roles[role]];
    while let Some(manifest) = unread.pop() {
        if manifest["aggregationRule"].is_null() {
            collected.extend(manifest["rules"].as_array().into_iter().flatten());
        }

        let compile = |selector: &Value| Selector::compile(&serde_json::from_value(selector.clone()).ok()?).ok();
        for selector in selectors(manifest).iter().filter_map(compile) {
            for (&part, &content) in roles.iter().filter(|(part, _)| part.namespace.is_none()) {
                if selector.picks(|key| content["metadata"]["labels"][key].as_str()) && !seen.contains(part) {
                    seen.insert(part);
                    unread.push(content);
                }
            }
        }
    }
    Rules(collected)
}

pub(crate) fn selectors(role: &Value) -> &[Value] {
    role["aggregationRule"]["clusterRoleSelectors"].as_array().map(Vec::as_slice).unwrap_or_default()
}
