//! Reads what the user may see of a namespace.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use anyhow::{Result, bail};
use k8s_openapi::api::{
    core::v1::{Event, Namespace, ResourceQuota},
    rbac::v1::RoleBinding,
};
use kube::{
    Api,
    api::{ApiResource, DynamicObject, ListParams},
};
use nsclass_reconcile::claims::Home;
use nsclass_runtime::GetIfExists;
use nsclass_shared::{
    api::{ClassStatus, NamespaceClass, NamespaceClassBinding},
    identity::GroupKind,
    names::REPORTING_CONTROLLER,
    scope::WatchedNamespace,
};

use super::objects::{self, InspectedObject};
use crate::{
    posture::{self, Verdicts},
    preview::{classes::class_of, reader::Reader},
};

/// How many events are shown.
const MAX_EVENTS: usize = 5;

/// What the user may see.
pub(crate) struct Seen {
    pub(crate) name: String,
    pub(crate) namespace: Option<WatchedNamespace>,
    pub(crate) binding: Option<Arc<NamespaceClassBinding>>,
    pub(super) home: Option<Home>,
    pub(crate) objects: Vec<InspectedObject>,
    /// The exceptions, and the other role bindings and quotas of the namespace.
    pub(super) unmanaged: Vec<InspectedObject>,
    /// The kinds in which the user cannot look for objects.
    pub(super) unlisted: Vec<GroupKind>,
    pub(super) guardrails: Option<Verdicts>,
    pub(super) events: Vec<Event>,
    /// Whether the rollout of the class has not reached the namespace yet, so that it keeps an earlier revision.
    pub(super) is_earlier: bool,
    /// Why it halts the rollout of its class, if it does.
    pub(super) halt: Option<String>,
    /// Whether the user may read the namespace, its binding and its classes.
    pub(crate) is_complete: bool,
    pub(super) may_read_binding: bool,
    /// The rights that would show more.
    pub(super) lacking_rights: Vec<String>,
}

/// Reads a namespace, and all classes, or else its own ones.
pub(super) async fn look(reader: &Reader, name: &str) -> Result<(Seen, BTreeMap<String, DynamicObject>)> {
    let mut lacking_rights = Vec::new();
    let namespace = read_namespace(reader, name, &mut lacking_rights).await?;
    let api: Api<NamespaceClassBinding> = Api::all(reader.client.clone());
    let answer = api.get_if_exists(name).await;
    // A missing binding is no error, so the kind itself is missing.
    if matches!(&answer, Err(kube::Error::Api(status)) if status.code == 404) {
        bail!(
            "the operator is not installed in this cluster; to see the guardrails of the namespace, run nsclass audit {name}"
        );
    }
    let binding = allowed(answer, &mut lacking_rights, &format!("get namespaceclassbinding {name}"))?;
    let may_read_binding = binding.is_some();
    let binding = binding.flatten();
    let classes = read_classes(reader, namespace.as_ref(), binding.as_ref(), &mut lacking_rights).await?;
    let is_complete = lacking_rights.is_empty();

    let (objects, unlisted) = match &binding {
        Some(binding) => (objects::recorded(reader, binding).await?, Vec::new()),
        None if may_read_binding => (Vec::new(), Vec::new()),
        None => objects::labelled(reader, name).await?,
    };
    let unmanaged = read_unmanaged(reader, name, namespace.as_ref(), &objects, &mut lacking_rights).await?;

    let home = match super::claims::read(&reader.client, namespace.as_ref()).await {
        Ok(home) => home,
        Err(error) => allowed(Err(error.downcast()?), &mut lacking_rights, "list namespaces and namespaceclaims")?,
    };

    // Tenants see only the last event in their namespace. It takes the place of a binding that they may not read.
    let admin_events = if may_read_binding { events(reader, name, "default", MAX_EVENTS).await } else { None };
    let events = match admin_events {
        Some(events) => events,
        None => events(reader, name, name, 1).await.unwrap_or_default(),
    };

    let is_earlier = match (&namespace, &binding) {
        (Some(namespace), Some(binding)) => has_earlier_revision(namespace, binding, &classes),
        _ => false,
    };
    let guardrails = match &namespace {
        Some(namespace) => Some(posture::of_namespace(&reader.client, namespace).await),
        None => None,
    };
    let halt = classes.values().find_map(|class| super::causes::halt(name, class));

    let seen = Seen {
        name: name.to_owned(),
        namespace,
        binding: binding.map(Arc::new),
        home,
        objects,
        unmanaged,
        unlisted,
        guardrails,
        events,
        is_earlier,
        halt,
        is_complete,
        may_read_binding,
        lacking_rights,
    };
    Ok((seen, classes))
}

async fn read_namespace(
    reader: &Reader,
    name: &str,
    lacking_rights: &mut Vec<String>,
) -> Result<Option<WatchedNamespace>> {
    let api: Api<Namespace> = Api::all(reader.client.clone());
    let answer = api.get_metadata(name).await;

    // The refusal names the user, who may not be the one that was meant.
    let why =
        if let Err(kube::Error::Api(status)) = &answer { format!(" ({})", status.message) } else { String::new() };
    allowed(answer, lacking_rights, &format!("get namespace {name}{why}"))
}

/// All classes, or only those of the namespace if the user may not list classes.
async fn read_classes(
    reader: &Reader,
    namespace: Option<&WatchedNamespace>,
    binding: Option<&NamespaceClassBinding>,
    lacking_rights: &mut Vec<String>,
) -> Result<BTreeMap<String, DynamicObject>> {
    let error: kube::Error = match reader.classes().await {
        Ok(classes) => return Ok(classes),
        Err(error) => error.downcast()?,
    };
    let is_forbidden = matches!(&error, kube::Error::Api(status) if status.code == 403);
    if !is_forbidden {
        return Err(error.into());
    }

    let requested_class = namespace.and_then(class_of);
    let bound_class = binding.map(|binding| binding.spec.class_name.as_str());
    let names: Vec<&str> = requested_class.into_iter().chain(bound_class).filter(|name| !name.is_empty()).collect();
    if names.is_empty() {
        // Without a class, only the list shows whether a selector gives the namespace one.
        lacking_rights.push("list namespaceclasses".to_owned());
    }
    classes_by_name(reader, &names, lacking_rights).await
}

/// The role bindings, quotas and exceptions of the namespace, each only once. One of the `managed` objects is among them
/// only if the user may list it and not get it.
async fn read_unmanaged(
    reader: &Reader,
    name: &str,
    namespace: Option<&WatchedNamespace>,
    managed: &[InspectedObject],
    lacking_rights: &mut Vec<String>,
) -> Result<Vec<InspectedObject>> {
    let excepted = match namespace {
        Some(namespace) => objects::excepted(reader, namespace).await?,
        None => Vec::new(),
    };
    let answer = objects::all_of::<RoleBinding>(reader, name).await;
    let role_bindings = allowed(answer, lacking_rights, &format!("list rolebindings in {name}"))?;
    let answer = objects::all_of::<ResourceQuota>(reader, name).await;
    let quotas = allowed(answer, lacking_rights, &format!("list resourcequotas in {name}"))?;

    let known = managed.iter().filter(|found| !found.is_unreadable());
    let mut identities: BTreeSet<_> = known.map(|found| found.object.identity.clone()).collect();
    let mut unmanaged: Vec<InspectedObject> =
        role_bindings.into_iter().chain(quotas).flatten().chain(excepted).collect();
    unmanaged.retain(|found| identities.insert(found.object.identity.clone()));
    Ok(unmanaged)
}

/// Whether the rollout of its class has not reached the namespace yet.
fn has_earlier_revision(
    namespace: &WatchedNamespace,
    binding: &NamespaceClassBinding,
    classes: &BTreeMap<String, DynamicObject>,
) -> bool {
    let bound_class = binding.spec.class_name.as_str();
    if class_of(namespace) != Some(bound_class) {
        return false;
    }

    let class_status = classes.get(bound_class).and_then(ClassStatus::of);
    let applied_revision = binding.status.as_ref().and_then(|status| status.revision);
    class_status.is_some_and(|status| status.is_ahead_of(applied_revision))
}

/// These classes and those that they include, as far as they exist and the user may read them.
async fn classes_by_name(
    reader: &Reader,
    names: &[&str],
    lacking_rights: &mut Vec<String>,
) -> Result<BTreeMap<String, DynamicObject>> {
    let api = Api::<DynamicObject>::all_with(reader.client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
    let mut classes = BTreeMap::new();
    let mut visited = BTreeSet::new();
    let mut to_visit: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
    while let Some(name) = to_visit.pop() {
        let is_new = visited.insert(name.clone());
        if !is_new {
            continue;
        }

        let answer = api.get_if_exists(&name).await;
        let class = allowed(answer, lacking_rights, &format!("get namespaceclass {name}"))?;
        if let Some(class) = class.flatten() {
            let includes = class.data["spec"]["includes"].as_array().into_iter().flatten();
            to_visit.extend(includes.filter_map(|part| part.as_str().map(str::to_owned)));
            classes.insert(name, class);
        }
    }
    Ok(classes)
}

/// The answer, or nothing if the user lacks a permission, which is noted.
fn allowed<T>(answer: kube::Result<T>, lacking_rights: &mut Vec<String>, right: &str) -> Result<Option<T>> {
    match answer {
        Ok(answer) => Ok(Some(answer)),
        Err(kube::Error::Api(status)) if status.code == 403 => {
            lacking_rights.push(right.to_owned());
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

/// The last events of the operator about the namespace, if they can be read.
async fn events(reader: &Reader, namespace: &str, stored_in: &str, most: usize) -> Option<Vec<Event>> {
    let api: Api<Event> = Api::namespaced(reader.client.clone(), stored_in);
    let about = format!("involvedObject.kind=Namespace,involvedObject.name={namespace}");
    let found = api.list(&ListParams::default().fields(&about)).await.ok()?;
    let mut events: Vec<Event> =
        found.into_iter().filter(|event| event.reporting_component.as_deref() == Some(REPORTING_CONTROLLER)).collect();
    events.sort_by_key(|event| {
        let repeated = event.series.as_ref().and_then(|series| series.last_observed_time.as_ref());
        repeated.or(event.event_time.as_ref()).map(|time| time.0)
    });
    Some(events.split_off(events.len().saturating_sub(most)))
}
