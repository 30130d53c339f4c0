//! Stores the revisions of classes as `ControllerRevision`s in the operator's namespace (class.md C71).
//!
//! A revision has the specs of the class and of all classes that it includes. It has no owner reference, so that a
//! class that is created again finds its history. The leader caches those that are in use, and stores them again if
//! they are deleted.
//!
//! A [`Revision`] is the hash of these specs. The field `revision` of a `ControllerRevision` is its **number**, which
//! orders the history. A revision that becomes the latest again gets a new number.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{Arc, Mutex, OnceLock},
};

use k8s_openapi::{api::apps::v1::ControllerRevision, apimachinery::pkg::runtime::RawExtension};
use kube::{
    Api, Client, ResourceExt,
    api::{ListParams, Patch, PatchParams, PostParams, Request},
};
use nsclass_reconcile::{
    catalog::{Parts, parse_revision},
    class::KeptRevisions,
    rollout::history::RolloutHistory,
};
use nsclass_runtime::{GetIfExists, Unscoped, deletion};
use nsclass_shared::{
    api::Revision,
    class::copy::Source,
    json::escaped,
    mutex::lock,
    names::{FIELD_MANAGER, FIRST_NUMBER_ANNOTATION, MANAGED_BY_LABEL, REVISION_LABEL},
};
use serde_json::{Map, Value, json};

/// How many revisions of a class are kept besides those that namespaces have.
const HISTORY_LIMIT: usize = 10;

/// Reads and writes the revisions of classes.
pub struct Revisions {
    client: Client,
    /// The revisions that were read or written and are in use, by class.
    cache: Mutex<HashMap<String, HashMap<Revision, Arc<CachedRevision>>>>,
}

struct CachedRevision {
    specs: Map<String, Value>,
    parts: OnceLock<Arc<Parts>>,
}

impl Revisions {
    /// Reads and writes with this client.
    pub(crate) fn new(client: Client) -> Self {
        Self { client, cache: Mutex::default() }
    }

    /// A revision of a class, or `None` if somebody deleted it.
    ///
    /// # Errors
    /// A request failed.
    pub async fn get(
        &self,
        namespace: &str,
        class: &str,
        revision: Revision,
    ) -> Result<Option<Arc<Parts>>, kube::Error> {
        let mut cached = self.cached(class, revision);
        if cached.is_none() {
            let found = self.api(namespace).get_if_exists(&revision.object_name(class)).await?;
            if let Some(Value::Object(specs)) = found.and_then(|found| found.data).map(|data| data.0) {
                cached = Some(self.add_to_cache(class, revision, specs));
            }
        }
        Ok(cached.map(|cached| cached.parts.get_or_init(|| parse_revision(&cached.specs).into()).clone()))
    }

    /// How far the rollouts of a class had come.
    pub(crate) async fn history(&self, namespace: &str, class: &str) -> Result<RolloutHistory, kube::Error> {
        let stored = self.api(namespace).list(&of_class(class)).await?;
        Ok(RolloutHistory::of(&stored.items))
    }

    /// Makes sure that the `wanted` revisions of a class are stored. `specs` returns the specs of the latest revision.
    pub(crate) async fn store_wanted(
        &self,
        namespace: &str,
        class: &str,
        wanted: &KeptRevisions,
        specs: impl FnOnce() -> BTreeMap<String, Value>,
    ) -> Result<(), kube::Error> {
        let api = self.api(namespace);
        let stored = api.list_metadata(&of_class(class)).await?.items;
        let find = |revision: Revision| stored.iter().find(|object| object.name_any() == revision.object_name(class));

        // Restore deleted revisions that namespaces still use.
        let mut missing = Vec::new();
        for &revision in &wanted.used {
            let is_missing = find(revision).is_none() && Some(revision) != wanted.last;
            if is_missing && let Some(cached) = self.cached(class, revision) {
                missing.push((revision, cached));
            }
        }
        for (revision, cached) in &missing {
            tracing::warn!(class, %revision, "a revision in use was deleted; recording it again");
            let cached_specs: BTreeMap<String, Value> = cached.specs.clone().into_iter().collect();
            self.store_as_latest(namespace, class, *revision, &cached_specs, &wanted.used, None).await?;
        }

        if let Some(cached) = lock(&self.cache).get_mut(class) {
            cached.retain(|revision, _| wanted.used.contains(revision) || wanted.last == Some(*revision));
        }

        // Store the latest revision. A restored revision took the highest number, so the latest then needs a new one.
        let Some(last) = wanted.last else { return Ok(()) };
        if wanted.is_new || !missing.is_empty() || find(last).is_none() {
            self.store_as_latest(namespace, class, last, &specs(), &wanted.used, Some(wanted)).await?;
        } else if self.cached(class, last).is_none() {
            self.add_to_cache(class, last, specs().into_iter().collect());
        }

        // Update the annotations with the progress of rollouts.
        let earlier_unfinished =
            wanted.unfinished.iter().copied().filter(|other| *other != last && find(*other).is_some());
        for revision in earlier_unfinished.chain([last]) {
            let mut changes = wanted.annotations(revision);
            changes.retain(|key, wanted_value| {
                let stored_value = find(revision).and_then(|object| object.annotations().get(*key));
                stored_value != wanted_value.as_ref()
            });
            if !changes.is_empty() {
                let patch = json!({ "metadata": { "annotations": changes } });
                self.amend(namespace, &revision.object_name(class), patch).await?;
            }
        }
        Ok(())
    }

    /// Stores `specs` as the latest revision of a class. Deletes old revisions, except those that are `used`.
    ///
    /// The `wanted` annotations are written in the same request as the new number. After a crash, a newest revision
    /// without them would count as finished.
    async fn store_as_latest(
        &self,
        namespace: &str,
        class: &str,
        revision: Revision,
        specs: &BTreeMap<String, Value>,
        used: &BTreeSet<Revision>,
        wanted: Option<&KeptRevisions>,
    ) -> Result<(), kube::Error> {
        let api = self.api(namespace);
        let name = revision.object_name(class);
        let mut stored = api.list(&of_class(class)).await?.items;
        stored.sort_by_key(|other| other.revision);
        let highest_number = stored.last().map_or(0, |latest| latest.revision);

        let mut annotations =
            wanted.map(|wanted| first_annotations(wanted, revision, highest_number + 1)).unwrap_or_default();
        match stored.iter().find(|other| other.name_any() == name) {
            Some(found) if found.revision == highest_number => {}
            // An earlier revision is the last one again.
            Some(found) => {
                let first_number =
                    found.annotations().get(FIRST_NUMBER_ANNOTATION).cloned().unwrap_or(found.revision.to_string());
                annotations.insert(FIRST_NUMBER_ANNOTATION.to_owned(), first_number);
                let metadata = json!({ "annotations": annotations });
                self.amend(namespace, &name, json!({ "metadata": metadata, "revision": highest_number + 1 })).await?;
            }
            None => {
                let mut new = ControllerRevision { revision: highest_number + 1, ..ControllerRevision::default() };
                new.metadata.name = Some(name.clone());
                let labels = [(REVISION_LABEL, class), (MANAGED_BY_LABEL, "nsclass")];
                new.metadata.labels = Some(labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into());
                new.metadata.annotations = Some(annotations);
                new.data = Some(RawExtension(json!(specs)));
                self.create(namespace, &new).await?;
            }
        }
        self.add_to_cache(class, revision, specs.clone().into_iter().collect());

        let used_names: BTreeSet<String> = used.iter().map(|revision| revision.object_name(class)).collect();
        let newest_first = stored.iter().rev().map(ResourceExt::name_any).filter(|other| *other != name);
        for old_name in newest_first.skip(HISTORY_LIMIT - 1).filter(|other| !used_names.contains(other)) {
            match api.delete(&old_name, &deletion::of_own_object()).await {
                Err(kube::Error::Api(status)) if status.code == 404 => {}
                answer => drop(answer?),
            }
        }
        Ok(())
    }

    /// Creates a revision, with the same JSON escapes as the API server's encoder. For a patch, the API server encodes
    /// the immutable `data` again and compares the bytes, so other escapes would make every patch fail.
    async fn create(&self, namespace: &str, revision: &ControllerRevision) -> Result<(), kube::Error> {
        let text = serde_json::to_string(revision).map_err(kube::Error::SerdeError)?;
        let body = escaped(&text, |letter| matches!(letter, '&' | '<' | '>' | '\u{2028}' | '\u{2029}'));
        let request = Request::new(self.api(namespace).resource_url()).create(&PostParams::default(), body.into());
        self.client.request_text(request.map_err(kube::Error::BuildRequest)?).await.map(drop)
    }

    /// Patches a revision. A revision that was stored without the escapes of [`Self::create`] cannot be patched, so it
    /// is deleted and created again.
    ///
    /// If the process stops in between, the latest revision can be stored again from the class. The revision before
    /// it is not at risk, because it was already patched during its own rollout.
    async fn amend(&self, namespace: &str, name: &str, patch: Value) -> Result<(), kube::Error> {
        let api = self.api(namespace);
        let patch = Patch::Merge(patch);
        match api.patch_metadata(name, &params(), &patch).await {
            Err(kube::Error::Api(status)) if status.code == 422 && status.message.contains("field is immutable") => {}
            answer => return answer.map(drop),
        }

        let mut replacement = api.get(name).await?;
        api.delete(name, &deletion::of_own_object()).await?;
        replacement.metadata.resource_version = None;
        replacement.metadata.uid = None;
        self.create(namespace, &replacement).await?;
        api.patch_metadata(name, &params(), &patch).await.map(drop)
    }

    /// The classes of which a revision in use copies this object.
    pub(crate) fn that_copy(&self, source: &Source) -> Vec<String> {
        let copies = |cached: &Arc<CachedRevision>| {
            let parts = cached.parts.get_or_init(|| parse_revision(&cached.specs).into());
            let mut items = parts.values().flat_map(|part| &part.compiled).flat_map(|class| class.items());
            items.any(|item| item.source().as_ref() == Some(source))
        };
        let cache = lock(&self.cache);
        cache.iter().filter(|(_, revisions)| revisions.values().any(copies)).map(|(class, _)| class.clone()).collect()
    }

    /// Drops what is cached of a deleted class.
    pub(crate) fn forget(&self, class: &str) {
        lock(&self.cache).remove(class);
    }

    fn cached(&self, class: &str, revision: Revision) -> Option<Arc<CachedRevision>> {
        lock(&self.cache).get(class)?.get(&revision).cloned()
    }

    fn add_to_cache(&self, class: &str, revision: Revision, specs: Map<String, Value>) -> Arc<CachedRevision> {
        let new = || Arc::new(CachedRevision { specs, parts: OnceLock::new() });
        lock(&self.cache).entry(class.to_owned()).or_default().entry(revision).or_insert_with(new).clone()
    }

    fn api(&self, namespace: &str) -> Api<ControllerRevision> {
        Unscoped::OwnNamespace.api(self.client.clone(), namespace)
    }
}

/// The annotations with which a revision becomes the latest one, under this number.
fn first_annotations(wanted: &KeptRevisions, revision: Revision, number: i64) -> BTreeMap<String, String> {
    let of_rollout = wanted.annotations(revision).into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?)));
    of_rollout.chain(wanted.became_latest.as_ref().map(|record| record.annotation(number))).collect()
}

fn of_class(class: &str) -> ListParams {
    ListParams::default().labels(&format!("{REVISION_LABEL}={class}"))
}

fn params() -> PatchParams {
    PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() }
}
