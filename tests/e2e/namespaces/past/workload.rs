//! A Deployment for the examples, before and after two edits.

use serde_json::{Value, json};

/// `apiVersion`, kind and resource.
pub(super) const DEPLOYMENT: [&str; 3] = ["apps/v1", "Deployment", "deployments"];

/// The item after this many edits.
pub(super) fn deployment(edits: usize) -> Value {
    let probe = json!({ "httpGet": { "path": "/", "port": 80 } });
    let mut web = json!({ "name": "web", "image": "web" });
    if edits < 2 {
        web["env"] = json!([{ "name": "LAST", "value": "a" }]);
    }

    let labels = json!({ "app": "web" });
    let mut spec = json!({ "selector": { "matchLabels": labels }, "template": { "metadata": { "labels": labels } } });
    spec["template"]["spec"] = if edits == 0 {
        web["readinessProbe"] = probe.clone();
        web["livenessProbe"] = probe;
        json!({
            "containers": [web, { "name": "sidecar", "image": "proxy" }],
            "volumes": [{ "name": "files", "configMap": { "name": "web" } }],
        })
    } else {
        // None of these is valid beside the defaults of what it replaces.
        spec["strategy"] = json!({ "type": "Recreate" });
        web["livenessProbe"] = json!({ "tcpSocket": { "port": 80 } });
        json!({ "containers": [web], "volumes": [{ "name": "files", "emptyDir": {} }] })
    };
    json!({ "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "web" }, "spec": spec })
}
