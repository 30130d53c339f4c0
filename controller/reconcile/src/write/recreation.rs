//! The dry run that must pass before an object is deleted to be created again (class.md C48).
//!
//! The API server finds that the name is taken only after validation and admission. But the old object also has its
//! addresses and its share of a quota, and these must not count against the new one.

use std::{collections::BTreeMap, sync::Arc};

use nsclass_quantity::nanos;
use nsclass_shared::{identity::rank::Rank, reason::Reason};
use serde_json::Value;

use crate::object::{Desired, Refusal};

/// The fields of a pod, beside its containers, that decide what it counts for and in which quotas.
const POD_FIELDS_OF_QUOTAS: [&str; 6] =
    ["activeDeadlineSeconds", "affinity", "priorityClassName", "resourceClaims", "resources", "runtimeClassName"];

/// The object to try, without the addresses and ports that the old Service has. "Already allocated" would hide all other
/// refusals.
pub(crate) fn to_try(desired: &Desired, old: &Value) -> Desired {
    let mut desired = desired.clone();
    if !desired.identity.group_kind().is("", "Service") {
        return desired;
    }
    let Some(spec) = Arc::make_mut(&mut desired.manifest).get_mut("spec") else { return desired };

    let old = &old["spec"];
    let old_ports: Vec<&Value> =
        elements(&old["ports"]).map(|port| &port["nodePort"]).chain([&old["healthCheckNodePort"]]).collect();
    let is_old_address = |address: &Value| address != "None" && elements(&old["clusterIPs"]).any(|old| old == address);

    if elements(&spec["clusterIPs"]).chain([&spec["clusterIP"]]).any(is_old_address) {
        remove(spec, "clusterIP");
        remove(spec, "clusterIPs");
    }
    if old_ports.contains(&&spec["healthCheckNodePort"]) {
        remove(spec, "healthCheckNodePort");
    }
    for port in spec.get_mut("ports").and_then(Value::as_array_mut).into_iter().flatten() {
        if old_ports.contains(&&port["nodePort"]) {
            remove(port, "nodePort");
        }
    }
    desired
}

fn elements(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn remove(map: &mut Value, field: &str) {
    if let Some(fields) = map.as_object_mut() {
        fields.remove(field);
    }
}

/// Whether this refusal of the dry run would also meet the real creation. A tenant must not keep an old guardrail or
/// grant by filling a quota.
pub(crate) fn is_obstacle(desired: &Desired, old: &Value, refusal: &Refusal) -> bool {
    let deletion_makes_room = || asks_for_no_more(desired, old) && gets_room(old, &refusal.message);
    let is_harmless_quota =
        refusal.reason == Reason::QuotaExceeded && (desired.rank() != Rank::Plain || deletion_makes_room());
    !is_harmless_quota
}

/// Whether it is evident that no quota counts more for the new object than for the old one. The refusal cannot show
/// that: its `used` is that of the whole namespace, and it names only the first quota.
fn asks_for_no_more(desired: &Desired, old: &Value) -> bool {
    let new_spec = &desired.manifest["spec"];
    let old_spec = &old["spec"];
    match (desired.identity.group.as_str(), desired.identity.kind.as_str()) {
        ("", "Pod") => {
            // A pod that has ended counts for nothing.
            let has_ended = old["status"]["phase"] == "Succeeded" || old["status"]["phase"] == "Failed";
            let has_no_more = |list: &str| containers_ask_for_no_more(&new_spec[list], &old_spec[list]);
            !has_ended
                && POD_FIELDS_OF_QUOTAS.iter().all(|field| new_spec[field] == old_spec[field])
                && has_no_more("containers")
                && has_no_more("initContainers")
        }
        ("", "Service") => {
            let is_internal = new_spec["type"].as_str().is_none_or(|kind| kind == "ClusterIP");
            let has_no_more_ports = elements(&new_spec["ports"]).count() <= elements(&old_spec["ports"]).count();
            is_internal || (new_spec["type"] == old_spec["type"] && has_no_more_ports)
        }
        ("resource.k8s.io", "ResourceClaim") => false,
        // Quotas only count the objects of other kinds.
        _ => true,
    }
}

fn containers_ask_for_no_more(new: &Value, old: &Value) -> bool {
    elements(new).all(|container| {
        let Some(before) = elements(old).find(|before| before["name"] == container["name"]) else { return false };
        let new = &container["resources"];
        let old = &before["resources"];
        let maps = [&new["requests"], &new["limits"], &old["requests"], &old["limits"]];
        let mut resources = maps.into_iter().filter_map(Value::as_object).flat_map(|map| map.keys());

        container["restartPolicy"] == before["restartPolicy"]
            && resources.all(|resource| {
                // A request defaults to its limit.
                let request = new["requests"].get(resource).unwrap_or(&new["limits"][resource]);
                is_at_most(request, &old["requests"][resource])
                    && is_at_most(&new["limits"][resource], &old["limits"][resource])
            })
    })
}

/// An amount that only one side has is unknown, because a `LimitRange` can fill it in.
fn is_at_most(new: &Value, old: &Value) -> bool {
    new == old || nanos(new).zip(nanos(old)).is_some_and(|(new, old)| new <= old)
}

/// Whether the old object gives back a resource of a quota, such as `requests.cpu`. A container that does not name it has
/// none, but a `LimitRange` can give its successor some.
fn gives_back(old: &Value, resource: &str) -> bool {
    let (list, name) = match resource.split_once('.') {
        _ if resource == "pods" || resource.starts_with("count/") => return true,
        Some((list @ ("requests" | "limits"), name)) => (list, name),
        _ => ("requests", resource),
    };
    let mut containers = elements(&old["spec"]["containers"]).chain(elements(&old["spec"]["initContainers"]));
    containers.all(|container| !container["resources"][list][name].is_null())
}

/// Whether the deletion of the old object makes room in the quota that has refused the new one.
///
/// Reads `exceeded quota: NAME, requested: pods=1, used: pods=2, limited: pods=2`. A quota of 0 has the same words as a
/// full one, but the old object is then above its limit.
fn gets_room(old: &Value, message: &str) -> bool {
    let amounts = |label: &str| -> Option<BTreeMap<&str, i128>> {
        let (_, rest) = message.split_once(&format!(", {label}: "))?;
        let list = rest.split(", ").next()?.split(',').map(|entry| entry.split_once('='));
        list.map(|entry| entry.and_then(|(resource, amount)| Some((resource, nanos(&amount.into())?)))).collect()
    };
    let (Some(requested), Some(used), Some(limited)) = (amounts("requested"), amounts("used"), amounts("limited"))
    else {
        return false;
    };

    requested.iter().all(|(resource, requested)| match (used.get(resource), limited.get(resource)) {
        (Some(used), Some(limited)) => requested <= used && used <= limited && gives_back(old, resource),
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use nsclass_shared::{class::parse::ItemSettings, identity::ObjectIdentity};

    fn desired(kind: &str, spec: &Value) -> Desired {
        Desired {
            identity: ObjectIdentity { group: String::new(), kind: kind.into(), namespace: None, name: "web".into() },
            version: "v1".into(),
            manifest: json!({ "spec": spec }).into(),
            hash: String::new(),
            settings: ItemSettings::default(),
            exact: false,
        }
    }

    #[test]
    fn c48_only_the_addresses_and_ports_of_the_old_service_are_left_out() {
        let old = json!({ "spec": { "clusterIPs": ["127.0.0.9"], "ports": [{ "nodePort": 30001 }] } });
        let tried = |spec: Value| to_try(&desired("Service", &spec), &old).manifest["spec"].clone();

        let same =
            json!({ "clusterIP": "127.0.0.9", "ports": [{ "port": 1, "nodePort": 30001 }, { "nodePort": 30002 }] });
        assert_eq!(tried(same), json!({ "ports": [{ "port": 1 }, { "nodePort": 30002 }] }));
        for other in [json!({ "clusterIP": "127.0.0.8" }), json!({ "clusterIP": "None" })] {
            assert_eq!(tried(other.clone()), other);
        }
    }

    #[test]
    fn c48_a_quota_is_an_obstacle_unless_the_deletion_makes_room_or_the_object_is_a_guardrail() {
        for (requested, used, limited, expected) in [
            ("pods=1", "pods=2", "pods=2", false),
            ("cpu=500m,pods=1", "cpu=1,pods=1", "cpu=1,pods=1", false),
            ("pods=1", "pods=1", "pods=0", true),
            ("pods=1", "pods=0", "pods=0", true),
            ("cpu=2,pods=1", "cpu=1,pods=1", "cpu=2,pods=1", true),
            ("pods=1", "pods=1", "po…", true),
        ] {
            let message = format!("exceeded quota: few, requested: {requested}, used: {used}, limited: {limited}");
            let refusal = Refusal { reason: Reason::QuotaExceeded, message };
            assert_eq!(is_obstacle(&desired("Pod", &json!({})), &Value::Null, &refusal), expected, "{refusal:?}");
            assert!(!is_obstacle(&desired("LimitRange", &json!({})), &Value::Null, &refusal));
        }
    }

    #[test]
    fn c48_a_full_quota_is_an_obstacle_unless_the_new_pod_evidently_asks_for_no_more() {
        struct Case {
            name: &'static str,
            resources: Value,
            is_obstacle: bool,
        }
        let pod = |resources: &Value| json!({ "containers": [{ "name": "web", "resources": resources }] });
        let old = json!({ "spec": pod(&json!({ "requests": { "cpu": "200m" }, "limits": { "cpu": "1" } })) });
        // Another quota, which the message does not name, can limit the processors.
        let message = "exceeded quota: few, requested: pods=1, used: pods=2, limited: pods=2".to_owned();
        let refusal = Refusal { reason: Reason::QuotaExceeded, message };

        let cpu = |request: &str, limit: &str| json!({ "requests": { "cpu": request }, "limits": { "cpu": limit } });
        for case in [
            Case { name: "the same in other units", resources: cpu("0.2", "1000m"), is_obstacle: false },
            Case { name: "less", resources: cpu("100m", "500m"), is_obstacle: false },
            Case { name: "a larger request", resources: cpu("500m", "1"), is_obstacle: true },
            Case { name: "a larger limit", resources: cpu("200m", "2"), is_obstacle: true },
            Case {
                name: "the limit becomes the request",
                resources: json!({ "limits": { "cpu": "1" } }),
                is_obstacle: true,
            },
            Case { name: "a LimitRange decides", resources: json!({}), is_obstacle: true },
        ] {
            assert_eq!(
                is_obstacle(&desired("Pod", &pod(&case.resources)), &old, &refusal),
                case.is_obstacle,
                "{}",
                case.name
            );
        }
    }

    #[test]
    fn c48_a_quota_is_an_obstacle_if_a_limit_range_gives_the_new_pod_what_the_old_one_lacks() {
        let message =
            "exceeded quota: few, requested: requests.cpu=900m, used: requests.cpu=1, limited: requests.cpu=1";
        let refusal = Refusal { reason: Reason::QuotaExceeded, message: message.to_owned() };
        let is_obstacle_for = |resources: Value| {
            let spec = json!({ "containers": [{ "name": "web", "resources": resources }] });
            is_obstacle(&desired("Pod", &spec), &json!({ "spec": spec }), &refusal)
        };

        assert!(is_obstacle_for(json!({})));
        assert!(!is_obstacle_for(json!({ "requests": { "cpu": "900m" } })));
    }

    #[test]
    fn c48_a_full_quota_is_an_obstacle_for_a_service_that_needs_more_node_ports() {
        let service = |kind: &str, ports: usize| json!({ "type": kind, "ports": vec![json!({}); ports] });
        let asks_for_more =
            |new: Value, old: Value| !asks_for_no_more(&desired("Service", &new), &json!({ "spec": old }));

        assert!(!asks_for_more(service("NodePort", 1), service("NodePort", 1)));
        assert!(!asks_for_more(service("ClusterIP", 3), service("NodePort", 1)));
        assert!(asks_for_more(service("NodePort", 2), service("NodePort", 1)));
        assert!(asks_for_more(service("LoadBalancer", 1), service("ClusterIP", 1)));
    }
}
