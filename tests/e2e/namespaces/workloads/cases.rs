//! Random namespaces: their workloads, and their quota and LimitRange before and after an edit.

use fastrand::Rng;
use serde_json::{Map, Value, json};

pub(super) const PRIORITY: &str = "c127-high";

/// Each resource with its sizes, the smallest first. Few sizes make amounts meet their limits often.
const SIZES: [(&str, [&str; 5]); 3] = [
    ("cpu", ["100m", "500m", "1", "1100m", "2"]),
    ("memory", ["128Mi", "512Mi", "1Gi", "1500M", "4Gi"]),
    ("ephemeral-storage", ["1Gi", "2Gi", "3Gi", "4Gi", "8Gi"]),
];

/// The entries that a quota can have, each with its values.
const HARD: [(&str, &[&str]); 10] = [
    ("pods", &["1", "2", "3", "20"]),
    ("count/pods", &["2", "3", "4", "20"]),
    ("cpu", &["1", "2", "4", "100"]),
    ("requests.cpu", &["1500m", "3", "5", "100"]),
    ("limits.cpu", &["2", "4", "8", "100"]),
    ("memory", &["1Gi", "4Gi", "100Gi"]),
    ("requests.memory", &["2Gi", "6Gi", "100Gi"]),
    ("limits.memory", &["4Gi", "8Gi", "100Gi"]),
    ("requests.ephemeral-storage", &["2Gi", "6Gi"]),
    ("requests.example.com/gpu", &["0", "1", "2"]),
];

/// The same for Services and volume claims. A namespace has at most one of each.
const OTHER_HARD: [(&str, &[&str]); 8] = [
    ("services", &["1", "2"]),
    ("count/services", &["1", "2"]),
    ("services.loadbalancers", &["1", "2"]),
    ("services.nodeports", &["1", "2"]),
    ("persistentvolumeclaims", &["1", "2"]),
    ("requests.storage", &["1Gi", "2Gi"]),
    ("fast.storageclass.storage.k8s.io/requests.storage", &["1Gi", "2Gi"]),
    ("slow.storageclass.storage.k8s.io/persistentvolumeclaims", &["0"]),
];

/// The specs of a quota and of a LimitRange. Each can be null.
#[derive(Clone, Debug)]
pub(super) struct Limits {
    pub(super) quota: Value,
    pub(super) range: Value,
}

#[derive(Clone, Debug)]
pub(super) struct Workload {
    /// `Recreate` is a Deployment with this strategy, and `Finished` is a pod.
    pub(super) kind: &'static str,
    pub(super) name: String,
    pub(super) pod: Value,
    /// Whether it gets a pod, if the namespace admits that.
    pub(super) runs: bool,
}

#[derive(Debug)]
pub(super) struct Case {
    pub(super) before: Limits,
    pub(super) after: Limits,
    /// Those that the class does not manage.
    pub(super) others: Limits,
    pub(super) workloads: Vec<Workload>,
    pub(super) has_service_and_claim: bool,
}

impl Case {
    pub(super) fn random(rng: &mut Rng) -> Self {
        let has_service_and_claim = rng.u8(..4) == 0;
        let before = Limits { quota: quota(rng, 2, false), range: range(rng, 1) };
        let mut after = before.clone();
        let edits = rng.u8(..3);
        if edits != 0 {
            after.quota = quota(rng, 1, has_service_and_claim);
        }
        if edits != 1 {
            after.range = range(rng, 3);
        }
        if has_service_and_claim && after.range.is_object() {
            let bounds = json!({ "type": "PersistentVolumeClaim", "max": { "storage": pick(rng, &["500Mi", "1Gi"]) } });
            after.range["limits"].as_array_mut().into_iter().for_each(|all| all.push(bounds.clone()));
        }
        // With two defaults for one value, the API server would answer at random.
        let storage = json!({ "limits": [{ "type": "Container", "max": { "ephemeral-storage": "4Gi" } }] });
        let others = Limits {
            quota: if rng.u8(..4) == 0 { quota(rng, 2, false) } else { Value::Null },
            range: if rng.u8(..4) < 2 { storage } else { Value::Null },
        };
        let mut kinds = vec![("Finished", true), ("Pod", true), ("Pod", true), ("Deployment", rng.bool())];
        kinds.extend([("Deployment", false), ("DaemonSet", false), ("CronJob", false)]);
        kinds.push((pick(rng, &["StatefulSet", "Recreate"]), rng.u8(..3) == 0));
        let workload = |(index, (kind, runs)): (usize, (&'static str, bool))| Workload {
            kind,
            name: format!("app{index}"),
            pod: pod(rng, kind),
            runs,
        };
        Self {
            before,
            after,
            others,
            workloads: kinds.into_iter().enumerate().map(workload).collect(),
            has_service_and_claim,
        }
    }
}

fn pick<T: Copy>(rng: &mut Rng, all: &[T]) -> T {
    all[rng.usize(..all.len())]
}

/// Only the `loosest` values of each entry are used if that is more than 1, so that most pods can start before the edit.
fn quota(rng: &mut Rng, loosest: usize, counts_others: bool) -> Value {
    if rng.u8(..5) == 0 {
        return Value::Null;
    }
    let priority = |operator: &str| json!({ "scopeName": "PriorityClass", "operator": operator, "values": [PRIORITY] });
    let (mut spec, entries) = match rng.u8(..16) {
        _ if counts_others => (json!({}), &OTHER_HARD[..]),
        0 => (json!({ "scopes": ["BestEffort"] }), &HARD[..2]),
        1..=3 => {
            let scopes =
                ["NotBestEffort", "Terminating", "NotTerminating", "CrossNamespacePodAffinity", "PriorityClass"];
            (json!({ "scopes": [pick(rng, &scopes)] }), &HARD[..8])
        }
        4 | 5 => {
            (json!({ "scopeSelector": { "matchExpressions": [priority(pick(rng, &["In", "NotIn"]))] } }), &HARD[..8])
        }
        _ => (json!({}), &HARD[..]),
    };
    for _ in 0..rng.u8(1..3) {
        let (resource, values) = pick(rng, entries);
        let from = if loosest > 1 { values.len().saturating_sub(loosest) } else { 0 };
        spec["hard"][resource] = json!(pick(rng, &values[from..]));
    }
    spec
}

/// Each field is set with a chance of `strictness` in eight, and defaults more often. Sorted sizes keep the LimitRange valid.
fn range(rng: &mut Rng, strictness: u8) -> Value {
    if rng.u8(..4) == 0 {
        return Value::Null;
    }
    let (mut container, mut whole) = (json!({ "type": "Container" }), json!({ "type": "Pod" }));
    for (resource, sizes) in &SIZES[..2] {
        let mut chosen = [(); 4].map(|()| rng.usize(..sizes.len()));
        chosen.sort_unstable();
        let chances = [("min", strictness / 2), ("defaultRequest", 3), ("default", 3), ("max", strictness)];
        for ((field, chance), size) in chances.into_iter().zip(chosen) {
            if rng.u8(..8) < chance {
                container[field][resource] = json!(sizes[size]);
            }
        }
        if rng.u8(..16) < strictness && container["min"][resource].is_null() {
            container["maxLimitRequestRatio"][resource] = json!(pick(rng, &["1", "1.1", "2", "4"]));
        }
        if rng.u8(..16) < strictness {
            whole[pick(rng, &["min", "max"])][resource] = json!(pick(rng, sizes));
        }
    }
    json!({ "limits": [container, whole] })
}

fn resources(rng: &mut Rng, sizes: &[(&str, [&str; 5])]) -> Value {
    let mut resources = Value::Object(Map::new());
    for (resource, sizes) in sizes {
        let (request, chance) = (rng.usize(..3), if *resource == "ephemeral-storage" { 1 } else { 5 });
        for (part, size) in [("requests", request), ("limits", rng.usize(request..sizes.len()))] {
            if rng.u8(..8) < chance {
                resources[part][resource] = json!(sizes[size]);
            }
        }
    }
    resources
}

fn pod(rng: &mut Rng, kind: &str) -> Value {
    let is_bare = rng.u8(..6) == 0;
    let container = |rng: &mut Rng, name: &str| {
        let resources = if is_bare { json!({}) } else { resources(rng, &SIZES) };
        json!({ "name": name, "image": "example.invalid/app", "env": [{ "name": "TOKEN", "value": "hush" }], "resources": resources })
    };
    let containers: Vec<_> =
        ["app", "proxy"][..pick(rng, &[1, 1, 2])].iter().map(|name| container(rng, name)).collect();
    let mut pod = json!({ "containers": containers, "initContainers": [] });
    for name in &["first", "second"][..pick(rng, &[0, 0, 0, 1, 2])] {
        let mut init = container(rng, name);
        if rng.bool() {
            init["restartPolicy"] = json!("Always");
        }
        pod["initContainers"].as_array_mut().into_iter().for_each(|all| all.push(init.clone()));
    }
    if is_bare && rng.bool() {
        pod["resources"] = resources(rng, &SIZES[..2]);
    }
    if rng.u8(..10) == 0 {
        pod["containers"][0]["resources"]["limits"]["example.com/gpu"] = json!("1");
    }
    if rng.u8(..3) == 0 {
        pod["priorityClassName"] = json!(PRIORITY);
    }
    if rng.u8(..6) == 0 {
        let term = json!({ "topologyKey": "zone", "namespaceSelector": {} });
        let terms = json!([{ "weight": 1, "podAffinityTerm": term }]);
        pod["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"] = terms;
    }
    if ["Finished", "Pod", "CronJob"].contains(&kind) {
        pod["restartPolicy"] = json!("Never");
        if rng.bool() {
            pod["activeDeadlineSeconds"] = json!(3600);
        }
    }
    pod
}
