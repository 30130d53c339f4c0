//! Stores the revisions of classes as `NamespaceClassRevision`s in the operator's namespace (class.md C71).
//!
//! A revision has the specs of the class and of all classes that it includes. It has no owner reference, so that a
//! class that is created again finds its history. The leader caches those that are in use, and stores them again if
//! they are deleted.
//!
//! A [`Revision`] is the hash of these specs. Its **number** orders the history. A revision that becomes the latest
//! again gets a new number.

mod old_kind;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    sync::{Arc, Mutex, OnceLock},
};

use kube::{
    Api, Client, ResourceExt,
    api::{ListParams, Patch, PatchParams, PostParams},
};
use nsclass_reconcile::{
    catalog::{Parts, parse_revision},
    class::KeptRevisions,
    rollout::history::RolloutHistory,
};
use nsclass_runtime::{GetIfExists, Unscoped, deletion};
use nsclass_shared::{
    api::{NamespaceClassRevision, Revision, RevisionSpec},
    class::parse::copy::Source,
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
    /// The classes that are known to have no revision of the old kind.
    moved: Mutex<HashSet<String>>,
}

struct CachedRevision {
    specs: Map<String, Value>,
    parts: OnceLock<Arc<Parts>>,
}

impl Revisions {
    /// Reads and writes with this client.
    pub(crate) fn new(client: Client) -> Self {
        Self { client, cache: Mutex::default(), moved: Mutex::default() }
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
            let name = revision.object_name(class);
            // In this order, one of the two reads finds a revision that is being moved.
            let old = self.get_old(namespace, &name).await?;
            if let Some(found) = self.api(namespace).get_if_exists(&name).await?.or(old) {
                cached = Some(self.add_to_cache(class, revision, found.spec.classes));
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
                api.patch_metadata(&revision.object_name(class), &params(), &Patch::Merge(patch)).await?;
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
        stored.sort_by_key(|other| other.spec.number);
        let highest_number = stored.last().map_or(0, |latest| latest.spec.number);

        let mut annotations =
            wanted.map(|wanted| first_annotations(wanted, revision, highest_number + 1)).unwrap_or_default();
        match stored.iter().find(|other| other.name_any() == name) {
            Some(found) if found.spec.number == highest_number => {}
            // An earlier revision is the last one again.
            Some(found) => {
                let first_number =
                    found.annotations().get(FIRST_NUMBER_ANNOTATION).cloned().unwrap_or(found.spec.number.to_string());
                annotations.insert(FIRST_NUMBER_ANNOTATION.to_owned(), first_number);
                let patch =
                    json!({ "metadata": { "annotations": annotations }, "spec": { "number": highest_number + 1 } });
                api.patch_metadata(&name, &params(), &Patch::Merge(patch)).await?;
            }
            None => {
                let classes = specs.clone().into_iter().collect();
                let spec = RevisionSpec { number: highest_number + 1, classes, first_stored_at: None };
                let mut new = NamespaceClassRevision::new(&name, spec);
                let labels = [(REVISION_LABEL, class), (MANAGED_BY_LABEL, "nsclass")];
                new.metadata.labels = Some(labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into());
                new.metadata.annotations = Some(annotations);
                api.create(&PostParams::default(), &new).await?;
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
        lock(&self.moved).remove(class);
    }

    fn cached(&self, class: &str, revision: Revision) -> Option<Arc<CachedRevision>> {
        lock(&self.cache).get(class)?.get(&revision).cloned()
    }

    fn add_to_cache(&self, class: &str, revision: Revision, specs: Map<String, Value>) -> Arc<CachedRevision> {
        let new = || Arc::new(CachedRevision { specs, parts: OnceLock::new() });
        lock(&self.cache).entry(class.to_owned()).or_default().entry(revision).or_insert_with(new).clone()
    }

    fn api(&self, namespace: &str) -> Api<NamespaceClassRevision> {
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
