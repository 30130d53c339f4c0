//! Schemas for commands that have no cluster: those of `k8s-openapi` for the oldest supported version of Kubernetes, and
//! the fields that were added up to the pinned version. `cargo generate` writes the list of these.

use std::collections::BTreeMap;

use k8s_openapi::{
    Resource,
    api::{apps, autoscaling, batch, core, networking, policy, rbac},
};
use schemars::{JsonSchema, SchemaGenerator};

use serde_json::{Map, Value};

use super::Document;
use crate::identity::Gvk;

/// For each older type, the schemas of its new fields. For each new type, its whole schema.
const NEWER_FIELDS: &str = include_str!("newer_fields.json");

pub(super) fn document() -> Document {
    let (kinds, mut schemas) = oldest();
    // invariant: the file is generated, and a test reads fields of it.
    let newer: Map<String, Value> = serde_json::from_str(NEWER_FIELDS).unwrap_or_default();
    for (name, schema) in newer {
        match schemas.get_mut(&name).and_then(|older| older["properties"].as_object_mut()) {
            Some(fields) => fields.extend(schema["properties"].as_object().cloned().unwrap_or_default()),
            None => _ = schemas.insert(name, schema),
        }
    }

    let shapes =
        schemas.into_iter().map(|(name, schema)| (name, serde_json::from_value(schema).unwrap_or_default())).collect();
    Document { kinds, shapes }
}

/// The name of the schema of each kind, and all schemas by name. Each kind adds the descriptions of its fields to the
/// program, so rare kinds are left out.
pub(super) fn oldest() -> (BTreeMap<Gvk, String>, Map<String, Value>) {
    let kinds = [
        add::<core::v1::ConfigMap>,
        add::<core::v1::LimitRange>,
        add::<core::v1::PersistentVolumeClaim>,
        add::<core::v1::Pod>,
        add::<core::v1::ResourceQuota>,
        add::<core::v1::Secret>,
        add::<core::v1::Service>,
        add::<core::v1::ServiceAccount>,
        add::<apps::v1::DaemonSet>,
        add::<apps::v1::Deployment>,
        add::<apps::v1::StatefulSet>,
        add::<autoscaling::v2::HorizontalPodAutoscaler>,
        add::<batch::v1::CronJob>,
        add::<batch::v1::Job>,
        add::<networking::v1::Ingress>,
        add::<networking::v1::NetworkPolicy>,
        add::<policy::v1::PodDisruptionBudget>,
        add::<rbac::v1::ClusterRole>,
        add::<rbac::v1::ClusterRoleBinding>,
        add::<rbac::v1::Role>,
        add::<rbac::v1::RoleBinding>,
    ];

    let mut generator = SchemaGenerator::default();
    let kinds = kinds.into_iter().map(|add| add(&mut generator)).collect();
    (kinds, generator.take_definitions(false))
}

/// Adds the schema of a kind to the generator. Returns the kind and the name of its schema.
fn add<K: Resource + JsonSchema>(generator: &mut SchemaGenerator) -> (Gvk, String) {
    generator.subschema_for::<K>();
    let gvk = Gvk { group: K::GROUP.to_owned(), version: K::VERSION.to_owned(), kind: K::KIND.to_owned() };
    (gvk, K::schema_name().into_owned())
}
