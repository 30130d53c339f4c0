//! The dry run that must pass before an object is deleted to be created again (class.md C48).
//!
//! The API server finds that the name is taken only after validation and admission. But the old object also has its
//! addresses and its share of a quota, and these must not count against the new one.

use std::{collections::BTreeMap, sync::Arc};

use nsclass_quantity::nanos;
use serde_json::Value;

use crate::{
    class::rank::Rank,
    reason::Reason,
    reconcile::namespace::{Desired, Refusal},
};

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
pub(crate) fn is_obstacle(desired: &Desired, refusal: &Refusal) -> bool {
    let is_harmless_quota = refusal.reason == Reason::QuotaExceeded
        && (desired.rank() != Rank::Plain || deletion_makes_room(&refusal.message));
    !is_harmless_quota
}

/// Reads `exceeded quota: NAME, requested: pods=1, used: pods=2, limited: pods=2`. A quota of 0 has the same words as a
/// full one, but the old object is then above its limit.
fn deletion_makes_room(message: &str) -> bool {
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
        (Some(used), Some(limited)) => requested <= used && used <= limited,
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{class::ItemSettings, identity::ObjectIdentity};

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
            assert_eq!(is_obstacle(&desired("Pod", &json!({})), &refusal), expected, "{refusal:?}");
            assert!(!is_obstacle(&desired("LimitRange", &json!({})), &refusal));
        }
    }
}
