//! Reads what the user may see of a namespace.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Result;
use k8s_openapi::api::core::v1::{Event, Namespace};
use kube::Api;
use kube::api::{DynamicObject, ListParams};
use nsclass_shared::api::{ClassStatus, NamespaceClassBinding};
use nsclass_shared::claims::Home;
use nsclass_shared::identity::GroupKind;
use nsclass_shared::names::REPORTING_CONTROLLER;
use nsclass_shared::scope::WatchedNamespace;
use nsclass_shared::text::url_segment;

use super::objects::{self, Found};
use crate::preview::classes::class_of;
use crate::preview::reader::Reader;

/// How many events are shown.
const MAX_EVENTS: usize = 5;

/// What the user may see.
pub(crate) struct Seen {
    pub(super) name: String,
    pub(super) namespace: Option<WatchedNamespace>,
    pub(super) binding: Option<Arc<NamespaceClassBinding>>,
    pub(super) home: Option<Home>,
    pub(super) objects: Vec<Found>,
    pub(super) excepted: Vec<Found>,
    /// The kinds in which the user cannot look for objects.
    pub(super) unlisted: Vec<GroupKind>,
    pub(super) events: Vec<Event>,
    /// Whether the rollout of the class has not reached the namespace yet, so that it keeps an earlier revision.
    pub(super) is_earlier: bool,
    /// Why it halts the rollout of its class, if it does.
    pub(super) halt: Option<String>,
    /// Which permissions would show more.
    pub(super) missing: Vec<String>,
}

/// Reads a namespace, and all classes.
pub(crate) async fn look(reader: &Reader, name: &str) -> Result<(Seen, BTreeMap<String, DynamicObject>)> {
    let mut missing = Vec::new();
    let api: Api<Namespace> = Api::all(reader.client.clone());
    let namespace = allowed(api.get_metadata(&url_segment(name)).await, &mut missing, "get namespaces")?;
    let api: Api<NamespaceClassBinding> = Api::all(reader.client.clone());
    let binding =
        allowed(api.get_opt(&url_segment(name)).await, &mut missing, "get namespaceclassbindings.nsclass.io")?;
    let classes = match reader.classes().await {
        Ok(classes) => classes,
        Err(error) => {
            let error = error.downcast::<kube::Error>()?;
            allowed(Err(error), &mut missing, "list namespaceclasses.nsclass.io")?.unwrap_or_default()
        }
    };
    let (objects, unlisted) = match &binding {
        Some(Some(binding)) => (objects::recorded(reader, binding).await?, Vec::new()),
        Some(None) => (Vec::new(), Vec::new()),
        None => objects::labelled(reader, name).await?,
    };
    let mut excepted = match &namespace {
        Some(namespace) => objects::excepted(reader, namespace).await?,
        None => Vec::new(),
    };
    excepted.retain(|found| objects.iter().all(|other| other.object.identity != found.object.identity));
    let home = match super::claims::read(&reader.client, namespace.as_ref()).await {
        Ok(home) => home,
        Err(error) => allowed(Err(error.downcast()?), &mut missing, "list namespaces and namespaceclaims.nsclass.io")?,
    };
    // For tenants, the last event in their namespace takes the place of the binding.
    let events = if binding.is_some() {
        events(reader, name, "default", MAX_EVENTS).await
    } else {
        events(reader, name, name, 1).await
    };
    let is_earlier =
        namespace.as_ref().zip(binding.as_ref().and_then(Option::as_ref)).is_some_and(|(namespace, binding)| {
            let class = class_of(namespace)
                .filter(|class| *class == binding.spec.class_name)
                .and_then(|class| classes.get(class));
            let status = class.and_then(ClassStatus::of);
            let has = binding.status.as_ref().and_then(|status| status.revision);
            status.is_some_and(|status| status.is_ahead_of(has))
        });
    let binding = binding.flatten().map(Arc::new);
    let halt = classes.values().find_map(|class| super::causes::halt(name, class));
    Ok((
        Seen {
            name: name.to_owned(),
            namespace,
            binding,
            home,
            objects,
            excepted,
            unlisted,
            events,
            is_earlier,
            halt,
            missing,
        },
        classes,
    ))
}

/// The answer, or nothing if the user lacks a permission, which is noted.
fn allowed<T>(answer: kube::Result<T>, missing: &mut Vec<String>, right: &str) -> Result<Option<T>> {
    match answer {
        Ok(answer) => Ok(Some(answer)),
        Err(kube::Error::Api(status)) if status.code == 403 => {
            missing.push(format!("with the permission to {right}, you see more"));
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

/// The last events of the operator about the namespace.
async fn events(reader: &Reader, namespace: &str, stored_in: &str, most: usize) -> Vec<Event> {
    let api: Api<Event> = Api::namespaced(reader.client.clone(), stored_in);
    let about = format!("involvedObject.kind=Namespace,involvedObject.name={namespace}");
    // Events are only additional information.
    let found = api.list(&ListParams::default().fields(&about)).await.map(|events| events.items).unwrap_or_default();
    let mut events: Vec<Event> =
        found.into_iter().filter(|event| event.reporting_component.as_deref() == Some(REPORTING_CONTROLLER)).collect();
    events.sort_by_key(|event| {
        let repeated = event.series.as_ref().and_then(|series| series.last_observed_time.as_ref());
        repeated.or(event.event_time.as_ref()).map(|time| time.0)
    });
    events.split_off(events.len().saturating_sub(most))
}
