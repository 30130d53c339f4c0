//! Reads the metadata of an object as a reconcile needs it.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::core::ObjectMeta;
use nsclass_reconcile::live::{
    fields::Tree,
    object::{Held, LiveObject},
};
use nsclass_shared::names::FIELD_MANAGER;
use serde_json::Value;

/// The metadata of an object, with its managers.
pub(crate) fn live(metadata: &ObjectMeta) -> LiveObject {
    let entries = || metadata.managed_fields.iter().flatten().filter(|entry| entry.subresource.is_none());
    let fields = |entry: &ManagedFieldsEntry| {
        entry.fields_v1.as_ref().map(|fields| Tree::from(fields.0.clone())).unwrap_or_default()
    };
    let name = |entry: &ManagedFieldsEntry| entry.manager.clone().unwrap_or_default();
    let (own, others): (Vec<_>, Vec<_>) = entries().partition(|entry| name(entry) == FIELD_MANAGER);
    let owners = metadata.owner_references.iter().flatten().map(|owner| format!("{}/{}", owner.kind, owner.name));
    LiveObject {
        uid: metadata.uid.clone().unwrap_or_default(),
        labels: metadata.labels.clone().unwrap_or_default(),
        annotations: metadata.annotations.clone().unwrap_or_default(),
        deleting_since: metadata.deletion_timestamp.as_ref().map(|time| time.0),
        finalizers: metadata.finalizers.clone().unwrap_or_default(),
        managers: entries().map(name).collect(),
        owners: owners.collect(),
        fields: None,
        whole: Value::Null,
        own: own.first().map(|entry| fields(entry)).unwrap_or_default(),
        others: others.into_iter().map(|entry| Held { manager: name(entry), fields: fields(entry) }).collect(),
    }
}
