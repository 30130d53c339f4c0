//! The rules of roles in files.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::rbac::v1::PolicyRule;
use nsclass_shared::class::rights::grant::{Spelled, is_given};
use serde_json::json;

/// A namespace, or `None` for all.
type Place = Option<String>;

/// Rules, sorted so that a question meets only those that can answer it.
#[derive(Default)]
pub(crate) struct Rules {
    by_role: BTreeMap<(Place, String), Vec<PolicyRule>>,
    /// The distinct rules by the name of their object, or by `None` if they are for all objects.
    by_object: BTreeMap<(Place, Option<String>), Vec<PolicyRule>>,
    seen: BTreeSet<(Place, String)>,
}

impl Rules {
    /// Adds the rules of a role, which apply in this namespace or in all.
    pub(crate) fn add(&mut self, namespace: Option<&str>, role: &str, rules: Vec<PolicyRule>) {
        let place = namespace.map(str::to_owned);
        for rule in &rules {
            let is_new = self.seen.insert((place.clone(), json!(rule).to_string()));
            if !is_new {
                continue;
            }

            let mut names: Vec<Option<String>> = rule.resource_names.iter().flatten().cloned().map(Some).collect();
            if names.is_empty() {
                names.push(None);
            }
            for name in names {
                let for_one_name = PolicyRule {
                    api_groups: rule.api_groups.clone(),
                    resources: rule.resources.clone(),
                    verbs: rule.verbs.clone(),
                    resource_names: name.clone().map(|name| vec![name]),
                    non_resource_urls: None,
                };
                self.by_object.entry((place.clone(), name)).or_default().push(for_one_name);
            }
        }
        self.by_role.entry((place, role.to_owned())).or_default().extend(rules);
    }

    pub(super) fn of_role(&self, namespace: Option<&str>, role: &str) -> Vec<PolicyRule> {
        self.by_role.get(&(namespace.map(str::to_owned), role.to_owned())).cloned().unwrap_or_default()
    }

    pub(super) fn give(&self, right: &Spelled) -> bool {
        let mut candidates = Vec::new();
        for place in BTreeSet::from([None, right.namespace.clone()]) {
            for name in BTreeSet::from([None, right.name.clone()]) {
                candidates.extend(self.by_object.get(&(place.clone(), name)).into_iter().flatten().cloned());
            }
        }
        is_given(&candidates, right)
    }
}
