//! One namespace in an API server in memory, with its binding and its objects outside it. Their targets never refuse or
//! delete them.

pub(crate) mod answer;

use std::{collections::BTreeMap, sync::Arc};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use nsclass_reconcile::{
    live::object::{Held, LiveObject},
    namespace::is_read_whole,
};
use nsclass_shared::{
    api::{BindingStatus, Host, InventoryEntry, NamespaceClassBinding},
    identity::ObjectIdentity,
    names::OBJECT_ANNOTATION,
    scope::WatchedNamespace,
};
use serde::Deserialize;
use serde_json::{Value, json};

/// An entry of the account `default` that no class has set.
const THEIRS: &str = "theirs";

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Object {
    pub json: Value,
    /// The hash of the operator's entry in `managedFields`.
    pub fields: Option<&'static str>,
    /// Whether another client has added fields, and what `managedFields` shows of that.
    pub extended: Option<Vec<Held>>,
    /// It came from a backup, and no binding has recorded it since.
    pub is_restored: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Server {
    pub name: &'static str,
    /// With the namespace itself and its account.
    pub objects: BTreeMap<ObjectIdentity, Object>,
    pub binding: Option<Arc<NamespaceClassBinding>>,
    /// The binding that the leader has not written yet.
    pub deferred: Option<Arc<NamespaceClassBinding>>,
    /// Whether so many other namespaces wait that the leader defers bindings.
    pub is_busy: bool,
    /// The objects whose deletion a watch has reported.
    pub seen_deleted: Vec<ObjectIdentity>,
    /// Whether admission refuses every apply.
    pub denies_applies: bool,
    /// While a team holds the `spec` of each object: the one that the last apply wanted.
    pub held_spec: Option<Value>,
    /// Grows with each change.
    pub version: u32,
}

pub(crate) fn is_in(object: &ObjectIdentity, namespace: &str) -> bool {
    object.namespace.as_deref() == Some(namespace)
}

impl Object {
    pub fn uid(&self) -> &str {
        self.json["metadata"]["uid"].as_str().unwrap()
    }

    pub fn is_marked(&self) -> bool {
        !self.json["metadata"]["annotations"][OBJECT_ANNOTATION].is_null()
    }

    pub fn is_deleted(&self) -> bool {
        !self.json["metadata"]["deletionTimestamp"].is_null()
    }

    fn has_finalizers(&self) -> bool {
        self.json["metadata"]["finalizers"].as_array().is_some_and(|all| !all.is_empty())
    }

    /// What a read of it returns.
    pub fn live(&self, identity: &ObjectIdentity) -> LiveObject {
        let metadata = ObjectMeta::deserialize(&self.json["metadata"]).unwrap();
        let mut own = self.fields.map(|_| json!({ "f:spec": { "f:content": {} }, "f:rules": {} }));
        // Others add no data here.
        for key in self.json["data"].as_object().into_iter().flat_map(|data| data.keys()) {
            own.get_or_insert_default()["f:data"][format!("f:{key}")] = json!({});
        }
        LiveObject {
            uid: metadata.uid.unwrap(),
            labels: metadata.labels.unwrap_or_default(),
            annotations: metadata.annotations.unwrap_or_default(),
            deleting_since: metadata.deletion_timestamp.map(|time| time.0),
            finalizers: metadata.finalizers.unwrap_or_default(),
            fields: self.fields.map(str::to_owned),
            own: own.unwrap_or_default().into(),
            others: self.extended.clone().unwrap_or_default(),
            whole: if is_read_whole(identity) || identity.kind == "AppProject" {
                self.json.clone()
            } else {
                Value::Null
            },
            ..LiveObject::default()
        }
    }
}

impl Server {
    /// The namespace does not exist yet.
    pub fn new(name: &'static str) -> Self {
        Self { name, ..Self::default() }
    }

    pub fn host(&self, host: Host) -> Option<&Object> {
        self.objects.get(&host.identity(self.name))
    }

    pub fn namespace(&self) -> Option<WatchedNamespace> {
        let mut namespace = WatchedNamespace::deserialize(&self.host(Host::Namespace)?.json).unwrap();
        namespace.metadata.resource_version = Some(self.version.to_string());
        Some(namespace)
    }

    /// Whether the namespace exists, and is not being deleted.
    pub fn is_active(&self) -> bool {
        self.host(Host::Namespace).is_some_and(|namespace| !namespace.is_deleted())
    }

    /// The binding as the leader knows it.
    pub fn known_binding(&self) -> Option<&Arc<NamespaceClassBinding>> {
        self.deferred.as_ref().or(self.binding.as_ref())
    }

    /// The status of the stored binding.
    pub fn status(&self) -> Option<&BindingStatus> {
        self.binding.as_ref()?.status.as_ref()
    }

    pub fn entry(&self, object: &ObjectIdentity) -> Option<&InventoryEntry> {
        self.status()?.inventory.iter().find(|entry| entry.is(object))
    }

    /// Whether an object outside the namespace is recorded for one that is gone, also if another has its name now.
    pub(crate) fn is_left_over(&self, object: &ObjectIdentity) -> bool {
        let uid = self.host(Host::Namespace).filter(|_| self.is_active()).map(Object::uid);
        let is_recorded = self.entry(object).is_some()
            && self.objects.get(object).is_some_and(|it| it.is_marked() && !it.is_restored);
        is_recorded && !is_in(object, self.name) && self.status().map(|it| &*it.observed_namespace_uid) != uid
    }

    /// Creates an object, unless it exists or its namespace does not.
    pub fn create(&mut self, identity: ObjectIdentity, mut json: Value) -> bool {
        let is_possible = !self.objects.contains_key(&identity) && (!is_in(&identity, self.name) || self.is_active());
        if is_possible {
            self.version += 1;
            json["metadata"]["uid"] = json!(format!("uid-{}", self.version));
            self.objects.insert(identity, Object { json, ..Object::default() });
        }
        is_possible
    }

    /// Creates the namespace with its account, unless it exists.
    pub fn create_namespace(&mut self, labels: &Value) {
        let mut namespace = json!({ "metadata": { "name": self.name, "labels": labels } });
        namespace["metadata"]["labels"]["kubernetes.io/metadata.name"] = json!(self.name);
        if self.create(Host::Namespace.identity(self.name), namespace) {
            self.create(Host::ServiceAccount.identity(self.name), json!({ "imagePullSecrets": [{ "name": THEIRS }] }));
        }
    }

    /// Sends a merge patch for an object, if it exists.
    pub fn patch(&mut self, identity: &ObjectIdentity, patch: &Value) {
        if let Some(object) = self.objects.get_mut(identity) {
            json_patch::merge(&mut object.json, patch);
            self.version += 1;
            self.collect();
        }
    }

    /// Deletes an object, or the namespace with its content. Finalizers hold that up.
    pub fn delete(&mut self, identity: &ObjectIdentity) {
        self.patch(identity, &json!({ "metadata": { "deletionTimestamp": "2027-01-01T00:00:00Z" } }));
    }

    /// Deletes the namespace, and creates it again with its content from a backup.
    pub fn restore(&mut self) {
        for object in self.objects.values_mut() {
            self.version += 1;
            (object.json["metadata"]["uid"], object.is_restored) = (json!(format!("uid-{}", self.version)), true);
        }
    }

    /// What the API server and the namespace controller do about deleted objects.
    pub fn collect(&mut self) {
        let (namespace, is_active) = (Host::Namespace.identity(self.name), self.is_active());
        self.objects.retain(|identity, object| {
            let goes = object.is_deleted() || (is_in(identity, self.name) && !is_active);
            !goes || object.has_finalizers() || *identity == namespace
        });
        let is_empty = self.objects.keys().all(|identity| !is_in(identity, self.name));
        if !is_active && is_empty && self.objects.get(&namespace).is_some_and(|it| !it.has_finalizers()) {
            self.objects.remove(&namespace);
        }
    }
}
