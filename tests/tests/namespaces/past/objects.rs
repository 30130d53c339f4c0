//! The items of the law, the edits of their class, and what a team adds to their objects.

use serde_json::{Value, json};

/// `apiVersion`, kind and resource. Each kind has one object, with the name [`NAME`].
pub(super) const KINDS: [[&str; 3]; 7] = [
    ["v1", "ConfigMap", "configmaps"],
    ["v1", "Secret", "secrets"],
    ["v1", "ServiceAccount", "serviceaccounts"],
    ["v1", "Service", "services"],
    ["apps/v1", "Deployment", "deployments"],
    ["rbac.authorization.k8s.io/v1", "Role", "roles"],
    ["past.example.com/v1", "Store", "stores"],
];
pub(super) const NAME: &str = "web";

/// The JSON pointers that each edit removes, by kind. The first also removes an annotation of every item.
const EDITS: [&[(&str, &str)]; 2] = [
    &[
        ("ConfigMap", "/data/old"),
        ("Secret", "/data/old"),
        ("ServiceAccount", "/imagePullSecrets"),
        ("Service", "/spec/ports/1"),
        ("Deployment", "/spec/template/spec/containers/1"),
        ("Deployment", "/spec/template/spec/containers/0/readinessProbe"),
        ("Deployment", "/spec/template/spec/containers/0/livenessProbe/httpGet"),
        ("Deployment", "/spec/template/spec/volumes/0/configMap"),
        ("Role", "/rules/1"),
        ("Store", "/spec/shelves/1"),
        ("Store", "/spec/free/data/größe"),
    ],
    // The last keys and elements of the class, beside those of the team.
    &[
        ("ConfigMap", "/data"),
        ("Secret", "/data"),
        ("Deployment", "/spec/template/spec/containers/0/env"),
        ("Store", "/spec/free/data"),
        ("Store", "/spec/shelves"),
    ],
];
pub(super) const NUMBER_OF_EDITS: usize = EDITS.len();

/// A kind with a list that has keys and defaults, and with a part that has no schema.
pub(super) fn store_definition() -> Value {
    let shelf = json!({ "name": { "type": "string" }, "size": { "type": "integer", "default": 1 } });
    let spec = json!({
        "shelves": {
            "type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
            "items": { "type": "object", "required": ["name"], "properties": shelf },
        },
        "free": { "type": "object", "x-kubernetes-preserve-unknown-fields": true },
    });
    let mut definition = nsclass_testkit::served::definition("past.example.com", "Store");
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"] =
        json!({ "type": "object", "properties": { "spec": { "type": "object", "properties": spec } } });
    definition
}

/// The item of a kind after this many edits.
pub(super) fn item([api_version, kind, _]: [&str; 3], edits: usize) -> Value {
    let mut item = first_content(kind);
    item["apiVersion"] = json!(api_version);
    item["kind"] = json!(kind);
    item["metadata"] = json!({ "name": NAME });
    if edits == 0 {
        item["metadata"]["annotations"] = json!({ "example.com/cloud-role": "admin" });
        return item;
    }

    for (_, pointer) in EDITS[..edits].iter().copied().flatten().filter(|(of_kind, _)| *of_kind == kind) {
        let removed = remove(&mut item, pointer);
        assert!(removed.is_some(), "the {kind} has no {pointer}");
    }
    if kind == "Deployment" {
        // None of these is valid beside the defaults of what it replaces.
        item["spec"]["strategy"] = json!({ "type": "Recreate" });
        let pod = &mut item["spec"]["template"]["spec"];
        pod["containers"][0]["livenessProbe"]["tcpSocket"] = json!({ "port": 80 });
        pod["volumes"][0]["emptyDir"] = json!({});
    }
    item
}

fn first_content(kind: &str) -> Value {
    match kind {
        "ConfigMap" => json!({ "data": { "old": "a", "last": "a" } }),
        "Secret" => json!({ "data": { "old": "YQ==", "last": "YQ==" } }),
        "ServiceAccount" => json!({ "imagePullSecrets": [{ "name": "old" }] }),
        "Service" => json!({ "spec": {
            "clusterIP": "None", "ports": [{ "name": "http", "port": 80 }, { "name": "old", "port": 81 }],
        } }),
        "Deployment" => {
            let probe = json!({ "httpGet": { "path": "/", "port": 80 } });
            let web = json!({
                "name": "web", "image": "web", "env": [{ "name": "LAST", "value": "a" }],
                "readinessProbe": probe, "livenessProbe": probe,
            });
            let pod = json!({
                "containers": [web, { "name": "sidecar", "image": "proxy" }],
                "volumes": [{ "name": "files", "configMap": { "name": NAME } }],
            });
            let labels = json!({ "app": "web" });
            let template = json!({ "metadata": { "labels": labels }, "spec": pod });
            json!({ "spec": { "selector": { "matchLabels": labels }, "template": template } })
        }
        "Role" => {
            let rule = |resource: &str| json!({ "apiGroups": [""], "resources": [resource], "verbs": ["get"] });
            json!({ "rules": [rule("pods"), rule("secrets")] })
        }
        _ => json!({ "spec": {
            "shelves": [{ "name": "last" }, { "name": "old" }], "free": { "data": { "größe": "a", "last": "a" } },
        } }),
    }
}

fn remove(item: &mut Value, pointer: &str) -> Option<Value> {
    let (parent, step) = pointer.rsplit_once('/')?;
    match item.pointer_mut(parent)? {
        Value::Array(list) => Some(list.remove(step.parse().ok()?)),
        map => map.as_object_mut()?.remove(step),
    }
}

/// Adds to an object or a manifest what is the team's own.
pub(super) fn add_own(object: &mut Value) {
    object["metadata"]["annotations"]["example.com/owner"] = json!("team");
    match object["kind"].as_str().unwrap_or_default() {
        "ConfigMap" => object["data"]["mine"] = json!("b"),
        "Secret" => object["stringData"]["mine"] = json!("b"),
        "Deployment" => {
            object["spec"]["replicas"] = json!(4);
            let env = &mut object["spec"]["template"]["spec"]["containers"][0]["env"];
            let mut variables = env.as_array().cloned().unwrap_or_default();
            variables.push(json!({ "name": "MINE", "value": "b" }));
            *env = json!(variables);
        }
        "Store" => object["spec"]["free"]["data"]["café"] = json!("b"),
        _ => {}
    }
}

/// Changes by hand what the class sets.
pub(super) fn change_by_hand(object: &mut Value) {
    object["metadata"]["annotations"]["example.com/cloud-role"] = json!("other");
    match object["kind"].as_str().unwrap_or_default() {
        "ConfigMap" | "Secret" => object["data"]["old"] = json!("Yw=="),
        "Service" => object["spec"]["ports"][1]["port"] = json!(8081),
        "Deployment" => {
            let pod = &mut object["spec"]["template"]["spec"];
            pod["containers"][0]["readinessProbe"] = json!({ "tcpSocket": { "port": 80 } });
            pod["containers"][0]["env"][0] =
                json!({ "name": "LAST", "valueFrom": { "fieldRef": { "fieldPath": "metadata.name" } } });
            pod["volumes"][0] = json!({ "name": "files", "secret": { "secretName": NAME } });
        }
        "Role" => object["rules"][0]["verbs"] = json!(["*"]),
        "Store" => object["spec"]["free"]["data"]["größe"] = json!("c"),
        _ => {}
    }
}
