//! A live Deployment, whose `managedFields` follow its writes as in Kubernetes.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{
    rules::{object, owned},
    world::{self, manager},
};

/// The values of a Deployment: `image`, `replicas`, `args` with commas between them, and variables in capitals.
pub(super) type Fields = BTreeMap<String, String>;

/// A field manager, and how it writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Client {
    pub(super) name: &'static str,
    pub(super) operation: &'static str,
}

pub(super) const FLUX: Client = Client { name: world::FLUX, operation: "Apply" };
pub(super) const ROLLBACK: Client = Client::update("kubectl");
pub(super) const APPLY: Client = Client::update("kubectl-client-side-apply");
pub(super) const EDIT: Client = Client::update("kubectl-edit");

impl Client {
    pub(super) const fn update(name: &'static str) -> Self {
        Self { name, operation: "Update" }
    }
}

/// Reads a text like `image=1 A=2`.
pub(super) fn fields(text: &str) -> Fields {
    text.split(' ').filter_map(|pair| pair.split_once('=')).map(|(name, value)| (name.into(), value.into())).collect()
}

pub(super) fn deployment(fields: &Fields) -> Value {
    let mut spec = json!({});
    let mut container = json!({ "name": "web" });
    let mut env = Vec::new();
    for (name, value) in fields {
        match name.as_str() {
            "replicas" => spec["replicas"] = json!(value.parse::<u32>().unwrap()),
            "image" => container["image"] = json!(format!("web:{value}")),
            "args" => container["args"] = value.split(',').collect(),
            _ => env.push(json!({ "name": name, "value": value })),
        }
    }
    if !env.is_empty() {
        container["env"] = env.into();
    }
    spec["template"] = json!({ "spec": { "containers": [container] } });
    object("Deployment", &spec)
}

#[derive(Clone, Debug, Default)]
pub(super) struct Workload {
    pub(super) values: Fields,
    owners: BTreeMap<String, Client>,
    /// When each client last set a value.
    times: BTreeMap<Client, i64>,
    /// Who has created the object, and so owns its container.
    creator: Option<Client>,
    uid: i64,
    pub(super) clock: i64,
}

impl Workload {
    pub(super) fn created_at(second: i64) -> Self {
        Self { uid: second, clock: second, ..Self::default() }
    }

    /// Sets one value. The client owns it if it has changed.
    pub(super) fn set(&mut self, client: Client, name: &str, value: &str) {
        self.creator.get_or_insert(client);
        if self.values.insert(name.into(), value.into()).as_deref() != Some(value) {
            self.clock += 1;
            self.owners.insert(name.into(), client);
            self.times.insert(client, self.clock);
        }
    }

    /// Removes a value, for which Kubernetes records nobody.
    pub(super) fn remove(&mut self, name: &str) {
        self.values.remove(name);
        self.owners.remove(name);
    }

    /// Makes the object equal to `state`. Only an apply gets a new time for a removal.
    pub(super) fn replace(&mut self, client: Client, state: &Fields) {
        let removes = self.values.keys().any(|name| !state.contains_key(name));
        self.values.retain(|name, _| state.contains_key(name));
        self.owners.retain(|name, _| state.contains_key(name));
        if removes && client.operation == "Apply" {
            self.clock += 1;
            self.times.insert(client, self.clock);
        }
        for (name, value) in state {
            self.set(client, name, value);
        }
    }

    /// Scales to or from zero, after which nobody owns the replicas.
    pub(super) fn scale_unrecorded(&mut self, replicas: u32) {
        self.values.insert("replicas".into(), replicas.to_string());
        self.owners.remove("replicas");
    }

    pub(super) fn object(&self) -> Value {
        let entries: Vec<_> = self.times.iter().map(|(client, second)| self.entry(*client, *second)).collect();
        let mut object = owned(deployment(&self.values), &entries);
        object["metadata"]["uid"] = json!(self.uid.to_string());
        object
    }

    fn entry(&self, client: Client, second: i64) -> Value {
        let element = |name: &str| format!("k:{}", json!({ "name": name }));
        let mut spec = json!({ "f:selector": {} });
        let mut container = if self.creator == Some(client) { json!({ ".": {}, "f:name": {} }) } else { Value::Null };
        for (name, _) in self.owners.iter().filter(|(_, owner)| **owner == client) {
            match name.as_str() {
                "replicas" => spec["f:replicas"] = json!({}),
                "image" | "args" => container[format!("f:{name}")] = json!({}),
                _ => container["f:env"][element(name)] = json!({ ".": {}, "f:name": {}, "f:value": {} }),
            }
        }
        if !container.is_null() {
            spec["f:template"]["f:spec"]["f:containers"][element("web")] = container;
        }

        let mut entry = manager(client.name, second, &json!({ "f:spec": spec }));
        entry["operation"] = json!(client.operation);
        entry
    }
}
