//! Compares new and lowered limits with what the quotas of a namespace count.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::core::v1::ResourceQuota;
use kube::api::{ApiResource, DynamicObject};
use kube::{Api, Client};
use nsclass_shared::claims::amount;
use nsclass_shared::identity::ObjectIdentity;
use nsclass_shared::runtime::sentence;
use serde_json::Value;

use super::{Cause, Checked, Finding, Severity};
use crate::pages;

/// What there is to say about the limits besides the findings.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Limits {
    /// Whether a limit is new or lower.
    pub(super) are_stricter: bool,
    /// The resources of such limits whose use is unknown.
    pub(super) uncounted: BTreeSet<String>,
}

pub(super) async fn check(client: &Client, changed: &[(ObjectIdentity, Arc<Value>)], checked: &mut Checked) -> Limits {
    let namespaces: BTreeSet<&str> = changed.iter().filter_map(|(quota, _)| quota.namespace.as_deref()).collect();
    let resource = ApiResource::erase::<ResourceQuota>(&());
    let api: Api<DynamicObject> = match Vec::from_iter(&namespaces)[..] {
        [] => return Limits::default(),
        [only] => Api::namespaced_with(client.clone(), only, &resource),
        _ => Api::all_with(client.clone(), &resource),
    };
    let mut limits = Limits::default();
    match pages::served(async |page| api.list(&page).await).await {
        Ok(listed) => {
            let mut live: BTreeMap<Option<&String>, Vec<&Value>> = BTreeMap::new();
            for quota in &listed {
                live.entry(quota.metadata.namespace.as_ref()).or_default().push(&quota.data);
            }
            for (quota, manifest) in changed {
                let live = live.get(&quota.namespace.as_ref()).map_or(&[][..], Vec::as_slice);
                checked.findings.extend(compare(quota, &manifest["spec"], live, &mut limits));
            }
        }
        Err(error) => {
            let cause = format!("the quotas cannot be listed: {}", sentence(&error));
            for namespace in namespaces {
                checked.add_gap(cause.clone(), namespace);
            }
        }
    }
    limits
}

/// The limits in `spec` that are stricter than those of the `live` quotas of its namespace, and that their use reaches.
fn compare(quota: &ObjectIdentity, spec: &Value, live: &[&Value], limits: &mut Limits) -> Vec<Finding> {
    let alike: Vec<_> = live.iter().filter(|other| scopes(&other["spec"]) == scopes(spec)).collect();
    let mut findings = Vec::new();
    for (resource, limit, written) in entries(&spec["hard"]) {
        let amounts = |part: &'static str, field: &'static str| {
            alike.iter().flat_map(move |other| entries(&other[part][field])).filter(|(name, ..)| *name == resource)
        };
        if amounts("spec", "hard").any(|(_, before, _)| before <= limit) {
            continue;
        }
        limits.are_stricter = true;
        let Some((_, used, used_as_written)) = amounts("status", "used").max_by_key(|(_, used, _)| *used) else {
            limits.uncounted.insert(resource.clone());
            continue;
        };
        // A quota that is only full already stalls a rolling update.
        if used > 0 && used >= limit {
            let (refused, word) = (refused(&resource).to_owned(), if used > limit { "but" } else { "and" });
            let percent = used.saturating_mul(100).checked_div(limit).unwrap_or(i128::MAX);
            findings.push(Finding {
                namespace: quota.namespace.clone().unwrap_or_default(),
                message: format!(
                    "{resource} would be {written}, {word} {used_as_written} are in use; new {refused} will be refused"
                ),
                severity: if used > limit { Severity::ExceededQuota { percent } } else { Severity::FullQuota },
                cause: Cause::Quota {
                    quota: quota.name.clone(),
                    resource: resource.clone(),
                    limit: written,
                    used: used_as_written,
                    refused,
                },
            });
        }
    }
    findings
}

/// Each resource with its amount, and that amount as it is written.
fn entries(amounts: &Value) -> impl Iterator<Item = (String, i128, String)> {
    amounts.as_object().into_iter().flatten().filter_map(|(resource, quantity)| {
        let (resource, amount) = amount(resource, quantity)?;
        Some((resource, amount, quantity.as_str().map_or_else(|| quantity.to_string(), str::to_owned)))
    })
}

/// What a quota counts, in whichever of its two fields that is written.
fn scopes(spec: &Value) -> BTreeSet<(&str, &str, BTreeSet<&str>)> {
    fn texts(list: &Value) -> impl Iterator<Item = &str> {
        list.as_array().into_iter().flatten().filter_map(Value::as_str)
    }
    let expressions = spec["scopeSelector"]["matchExpressions"].as_array().into_iter().flatten();
    let expressions = expressions
        .filter_map(|it| Some((it["scopeName"].as_str()?, it["operator"].as_str()?, texts(&it["values"]).collect())));
    texts(&spec["scopes"]).map(|scope| (scope, "Exists", BTreeSet::new())).chain(expressions).collect()
}

/// The objects that count for a resource.
fn refused(resource: &str) -> &str {
    match resource.strip_prefix("count/").unwrap_or(resource) {
        "requests.storage" | "persistentvolumeclaims" => "volume claims",
        name if name.contains(".storageclass.storage.k8s.io/") => "volume claims",
        "services" | "services.nodeports" | "services.loadbalancers" => "Services",
        name if name.starts_with("requests.") || name.starts_with("limits.") => "pods",
        name if name.contains(".deviceclass.resource.k8s.io/") => "resource claims",
        name => name,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn said(spec: &Value, live: &[Value]) -> (String, Limits) {
        let quota = ObjectIdentity {
            group: String::new(),
            kind: "ResourceQuota".into(),
            namespace: Some("pay".into()),
            name: "new".into(),
        };
        let mut limits = Limits::default();
        let findings = compare(&quota, spec, &Vec::from_iter(live), &mut limits);
        (findings.into_iter().map(|finding| finding.message).collect(), limits)
    }

    #[test]
    fn c127_a_stricter_limit_counts_if_a_use_above_zero_reaches_it() {
        let live = [json!({
            "spec": { "hard": { "cpu": "8", "pods": "5", "services": "9", "requests.storage": "1Ti", "secrets": "9" } },
            "status": { "used": { "cpu": "6500m", "pods": "5", "services": "2", "requests.storage": "2Gi", "secrets": "0" } },
        })];
        for (hard, expected) in [
            (json!({ "requests.cpu": 4 }), "requests.cpu would be 4, but 6500m are in use; new pods will be refused"),
            (json!({ "services": "2" }), "services would be 2, and 2 are in use; new Services will be refused"),
            (
                json!({ "requests.storage": "0" }),
                "requests.storage would be 0, but 2Gi are in use; new volume claims will be refused",
            ),
            (json!({ "cpu": "6501m", "secrets": "0" }), ""),
            // It was full before.
            (json!({ "pods": "5" }), ""),
        ] {
            assert_eq!(said(&json!({ "hard": hard }), &live).0, expected);
        }
        assert_eq!(said(&json!({ "hard": { "cpu": "9" } }), &live).1, Limits::default());
    }

    #[test]
    fn c127_only_a_quota_with_the_same_scopes_shows_the_use() {
        let live = [
            json!({ "spec": { "scopes": ["Terminating"], "hard": { "pods": "9" } }, "status": { "used": { "pods": "3" } } }),
        ];
        let selector = json!({ "matchExpressions": [{ "scopeName": "Terminating", "operator": "Exists" }] });
        assert!(said(&json!({ "scopeSelector": selector, "hard": { "pods": "1" } }), &live).0.contains("3 are in use"));
        let uncounted = Limits { are_stricter: true, uncounted: ["pods".to_owned()].into() };
        assert_eq!(said(&json!({ "hard": { "pods": "1" } }), &live), (String::new(), uncounted));
    }
}
