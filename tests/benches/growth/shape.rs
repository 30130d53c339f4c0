//! Classes and namespaces in a shape that a seed chooses. The size changes only how many there are.

use serde_json::{Value, json};

const RBAC: &str = "rbac.authorization.k8s.io";

pub(crate) struct Shape {
    classes: usize,
    namespaces_per_class: usize,
    /// Each class includes the base if its number is a multiple of this.
    includes_every: usize,
    has_selectors: bool,
    /// The kinds of the items of each class.
    kinds: Vec<&'static str>,
    is_json: bool,
}

impl Shape {
    pub(crate) fn new(seed: u64, classes: usize) -> Self {
        let mut dice = fastrand::Rng::with_seed(seed);
        let mut kinds = vec!["NetworkPolicy", "ResourceQuota", "RoleBinding", "ServiceAccount"];
        dice.shuffle(&mut kinds);
        kinds.truncate(dice.usize(2..=4));
        kinds.push("ConfigMap");
        Self {
            classes,
            namespaces_per_class: dice.usize(2..=5),
            includes_every: dice.usize(1..=2),
            has_selectors: dice.bool(),
            kinds,
            is_json: dice.bool(),
        }
    }

    /// The base and all other classes. Each `edit` gives all of them other content.
    pub(crate) fn classes(&self, edit: u32) -> Vec<Value> {
        let class = |name: &str, spec: Value| json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": spec });
        let mut classes = vec![class("base", json!({ "resources": [object("ConfigMap", "base", edit)] }))];
        for number in 0..self.classes {
            let name = format!("class-{number}");
            let items: Vec<Value> = self.kinds.iter().map(|kind| object(kind, "team", edit)).collect();
            let mut spec = json!({ "resources": items });
            if number % self.includes_every == 0 {
                spec["includes"] = json!(["base"]);
            }
            if self.has_selectors {
                spec["namespaceSelector"] = json!({ "matchLabels": { "var.nsclass.io/kind": name } });
            }
            classes.push(class(&name, spec));
        }
        classes
    }

    pub(crate) fn namespace_names(&self) -> impl Iterator<Item = String> {
        (0..self.classes * self.namespaces_per_class).map(|number| format!("team-{number}"))
    }

    pub(crate) fn namespaces(&self, has_class: bool) -> Vec<Value> {
        let namespace = |(number, name): (usize, String)| {
            let class = format!("class-{}", number % self.classes);
            let labels = if has_class { json!({ "nsclass.io/name": class }) } else { json!({}) };
            json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": labels } })
        };
        self.namespace_names().enumerate().map(namespace).collect()
    }

    /// The objects that the classes would give, as plain manifests.
    pub(crate) fn objects(&self, edit: u32) -> Vec<Value> {
        let mut objects = Vec::new();
        for namespace in self.namespace_names() {
            for kind in &self.kinds {
                let mut object = object(kind, "team", edit);
                object["metadata"]["namespace"] = json!(namespace);
                objects.push(object);
            }
        }
        objects
    }

    /// A file with a document for each object.
    pub(crate) fn file(&self, objects: &[Value]) -> String {
        let text = |object: &Value| match serde_saphyr::to_string(object) {
            Ok(yaml) if !self.is_json => yaml,
            _ => format!("{object}\n"),
        };
        objects.iter().map(text).collect::<Vec<_>>().join("---\n")
    }
}

fn object(kind: &str, name: &str, edit: u32) -> Value {
    let (version, mut object) = match kind {
        "NetworkPolicy" => {
            let rule =
                json!({ "from": [{ "podSelector": {} }], "ports": [{ "port": 8000 + edit, "protocol": "TCP" }] });
            let spec = json!({ "podSelector": {}, "policyTypes": ["Ingress"], "ingress": [rule] });
            ("networking.k8s.io/v1", json!({ "spec": spec }))
        }
        "ResourceQuota" => ("v1", json!({ "spec": { "hard": { "pods": (50 + edit).to_string() } } })),
        "RoleBinding" => {
            let role = json!({ "apiGroup": RBAC, "kind": "ClusterRole", "name": "view" });
            let group = json!({ "apiGroup": RBAC, "kind": "Group", "name": format!("readers-{edit}") });
            ("rbac.authorization.k8s.io/v1", json!({ "roleRef": role, "subjects": [group] }))
        }
        "ConfigMap" => ("v1", json!({ "data": { "edit": format!("number {edit}") } })),
        _ => ("v1", json!({})),
    };
    object["apiVersion"] = json!(version);
    object["kind"] = json!(kind);
    object["metadata"] = json!({ "name": name });
    object
}
