//! Finds out what is true now, before queued changes are written (folders.md F61).

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::{autoscaling::v1::HorizontalPodAutoscaler, core::v1::Namespace};
use kube::{
    api::{GetParams, ListParams, Request},
    core::{PartialObjectMeta, Resource},
};
use nsclass_manifests::{folder::Folder, identity::LiveId};
use nsclass_runtime::{KeepManagedFields, Scoped, ScopedClient};
use nsclass_shared::{class::render::exception::Exceptions, names::CLASS_LABEL};
use serde::de::IgnoredAny;
use serde_json::Value;

use super::{Waiting, Worker};
use crate::{
    branch::target_state::TargetState,
    change::{
        TargetKey, Unfit, What,
        batch::{Step, Work},
    },
    merge::{Origin, Present},
    store::{StoreError, request},
};

impl Worker {
    /// The latest state of all queued objects, by target.
    pub(super) fn queued(&self) -> BTreeMap<TargetKey, Present> {
        let mut by_target: BTreeMap<TargetKey, Present> = BTreeMap::new();
        for batch in &self.batches {
            let present = by_target.entry(batch.target.clone()).or_default();
            present.window = self.remote.window;
            match &batch.work {
                Work::Changes(steps) | Work::Deletions(steps) => steps.iter().for_each(|step| present.change(step)),
                Work::Resync(list) => present.list(list),
            }
        }

        if let Some(present) = self.window.target().and_then(|target| by_target.get_mut(target)) {
            self.window.changes().iter().for_each(|step| present.change(step));
        }

        for waiting in &self.waiting {
            match waiting {
                Waiting::Change(change, since) => {
                    let step = Step { id: change.id.clone(), what: change.what.clone(), seen: Some(since.into_std()) };
                    if let Some(present) = by_target.get_mut(&change.target) {
                        present.change(&step);
                    }
                }
                Waiting::Resync(list) => {
                    if let Some(present) = by_target.get_mut(&list.target) {
                        present.list(list);
                    }
                }
            }
        }

        for (target, present) in &mut by_target {
            if let Some(entry) = self.targets.get(target) {
                present.interrupted.clone_from(&entry.interrupted);
            }
        }
        by_target
    }
}

/// Adds what only the API server knows.
pub(super) async fn ask(client: &ScopedClient, entry: &TargetState, present: &mut Present) -> Result<(), StoreError> {
    let Some(judged) = entry.writable() else { return Ok(()) };

    read_namespaces(client, entry, &judged.folder, present).await?;

    // The watch says nothing about an object that is back without the labels that its rule selects.
    for (id, what) in present.objects.iter_mut().filter(|(_, what)| matches!(what, What::Delete)) {
        let Some(path) = path_of(&judged.folder, id) else { continue };
        if !entry.agreed.has_selectors(id) {
            continue;
        }
        let exists = get::<IgnoredAny>(client, id.namespace.as_deref(), path, &id.name).await?.is_some();
        if exists {
            *what = What::Refuse(Unfit::Unreadable);
        }
    }

    for (id, what) in &present.objects {
        let What::Put(object) = what else { continue };
        let LiveId { namespace, name, .. } = id;
        let can_scale = object["spec"]["replicas"].is_number() || Origin::attached(object).was_scaled();
        if can_scale
            && let Some(namespace) = namespace
            && !present.autoscaled.contains_key(namespace)
        {
            present.autoscaled.insert(namespace.clone(), autoscaled(client, namespace).await?);
        }

        let has_other_version =
            judged.folder.find(id).is_some_and(|placed| object["apiVersion"] != *placed.record().api_version);
        if has_other_version && let Some(path) = path_of(&judged.folder, id) {
            let found: Option<Value> = get(client, namespace.as_deref(), path, name).await?;
            if let Some(converted) = found {
                present.converted.insert(id.clone(), Origin::cleaned(&converted).into());
            }
        }
    }
    Ok(())
}

/// Reads the namespaces that have lost an object, or have one that could get a new document.
async fn read_namespaces(
    client: &ScopedClient,
    entry: &TargetState,
    folder: &Folder,
    present: &mut Present,
) -> Result<(), StoreError> {
    let deleted_ids = entry.agreed.records.keys().filter(|id| present.is_deleted(id));
    let new_ids = present.objects.iter().filter_map(|(id, what)| match what {
        What::Put(object) if folder.find(id).is_none() && !Origin::attached(object).is_derived => Some(id),
        _ => None,
    });
    let names: BTreeSet<_> = deleted_ids.chain(new_ids).filter_map(|id| id.namespace.clone()).collect();

    for name in names {
        let found: Option<PartialObjectMeta<Namespace>> =
            get(client, None, Namespace::url_path(&(), None), &name).await?;
        let metadata = found.map(|namespace| namespace.metadata).unwrap_or_default();

        let labels = metadata.labels.unwrap_or_default();
        if labels.get(CLASS_LABEL).is_some_and(|class| !class.is_empty()) {
            let exceptions = Exceptions::of(&labels, &metadata.annotations.unwrap_or_default(), jiff::Timestamp::now());
            present.class_exceptions.insert(name.clone(), exceptions);
        }

        let uid = if metadata.deletion_timestamp.is_none() { metadata.uid } else { None };
        present.namespaces.insert(name, uid);
    }
    Ok(())
}

/// The path of the object's kind on the API server, in the version of its document.
fn path_of(folder: &Folder, id: &LiveId) -> Option<String> {
    let version = &*folder.find(id)?.record().api_version;
    let root = if id.group.is_empty() { "api" } else { "apis" };
    let within = id.namespace.as_ref().map(|name| format!("namespaces/{name}/")).unwrap_or_default();
    let is_plain = version.chars().all(|c| c.is_ascii_alphanumeric() || "./-".contains(c));
    is_plain.then(|| format!("/{root}/{version}/{within}{}", id.resource))
}

/// `None` if the object does not exist in this version, or may not be read.
async fn get<T: serde::de::DeserializeOwned>(
    client: &ScopedClient,
    namespace: Option<&str>,
    path: String,
    name: &str,
) -> Result<Option<T>, StoreError> {
    let Ok(mut get) = Request::new(path).get(name, &GetParams::default()) else { return Ok(None) };
    get.extensions_mut().insert(KeepManagedFields);
    known(request(client.read(namespace, get)).await)
}

async fn autoscaled(client: &ScopedClient, namespace: &str) -> Result<Option<Vec<(String, String)>>, StoreError> {
    let list = request(client.list::<HorizontalPodAutoscaler>(&(), Some(namespace), &ListParams::default())).await;
    let target = |autoscaler: HorizontalPodAutoscaler| {
        autoscaler.spec.map(|spec| (spec.scale_target_ref.kind, spec.scale_target_ref.name))
    };
    Ok(known(list)?.map(|list| list.into_iter().filter_map(target).collect()))
}

fn known<T>(answer: Result<Scoped<T>, StoreError>) -> Result<Option<T>, StoreError> {
    match answer {
        Ok(Scoped::InScope(found)) => Ok(Some(found)),
        Err(error) if !error.has_code(403) && !error.has_code(404) => Err(error),
        _ => Ok(None),
    }
}
