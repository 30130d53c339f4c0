//! Watches the stored revisions of classes and keeps a hash of each item.
//!
//! A **revision** is a version of a class that the controller has saved in a `NamespaceClassRevision`. An **item** is an
//! entry of `spec.resources`. No check refuses an item that a revision has, so that users can always
//! restore a revision.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    mem::{discriminant, take},
    pin::pin,
    sync::{Arc, Mutex},
};

use futures::StreamExt;
use kube::{
    Api, Client, ResourceExt,
    core::ApiResource,
    runtime::watcher::{self, Event},
};
use nsclass_runtime::{TextObject, Unscoped, WATCH_SECONDS, sentence, watch_in_pages};
use nsclass_shared::{
    api::NamespaceClassRevision,
    class::parse::{CompiledItem, ReadClass},
    json::Json,
    mutex::lock,
    names::REVISION_LABEL,
};
use serde_json::value::RawValue;
use tokio_util::sync::CancellationToken;

use super::stored::PAGE_SIZE;

/// The hashes of the items in each revision, by the name of its object.
type Hashes = BTreeMap<String, Vec<u64>>;

#[derive(Default)]
struct RevisionCache {
    /// `None` before the first complete list.
    hashes: Option<Hashes>,
    /// Why the watch has failed, until its next event.
    failure: Option<String>,
}

/// The items of the stored revisions. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct StoredRevisions(Arc<Mutex<RevisionCache>>);

impl StoredRevisions {
    /// Whether the first list has completed or failed.
    pub(crate) fn was_tried(&self) -> bool {
        let cache = lock(&self.0);
        cache.hashes.is_some() || cache.failure.is_some()
    }

    /// Why the revisions cannot be listed. Always `None` once a list has succeeded.
    pub(crate) fn failure(&self) -> Option<String> {
        let cache = lock(&self.0);
        if cache.hashes.is_some() { None } else { cache.failure.clone() }
    }

    /// Whether a revision has this item in this class, if that is known. The revisions of all classes count, because the
    /// revision of a class also has the specs of its included classes.
    pub(super) fn contain(&self, class: &str, item: &CompiledItem<'_>) -> Option<bool> {
        let hash = hash_of(class, item);
        Some(lock(&self.0).hashes.as_ref()?.values().any(|hashes| hashes.contains(&hash)))
    }

    /// Follows the revisions in the operator's namespace until shutdown.
    pub(crate) async fn follow(
        self,
        client: Client,
        namespace: String,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let api: Api<TextObject> =
            Unscoped::OwnNamespace.api_with(client, &namespace, &ApiResource::erase::<NamespaceClassRevision>(&()));
        let config = watcher::Config::default().labels(REVISION_LABEL).timeout(WATCH_SECONDS).page_size(PAGE_SIZE);
        let mut events = pin!(watch_in_pages(api, config).take_until(shutdown.cancelled()));
        let mut relist = Hashes::new();
        while let Some(event) = events.next().await {
            match event {
                Ok(event) => self.on_event(event, &mut relist),
                Err(error) => self.on_error(&error),
            }
        }
        Ok(())
    }

    /// Updates the cache. `relist` collects a list in progress, which replaces the cache when it is complete.
    fn on_event(&self, event: Event<TextObject>, relist: &mut Hashes) {
        match event {
            Event::Init => relist.clear(),
            Event::InitApply(revision) => {
                relist.insert(revision.name_any(), item_hashes(&revision));
            }
            Event::InitDone => *lock(&self.0) = RevisionCache { hashes: Some(take(relist)), failure: None },
            Event::Apply(revision) => {
                let hashes = item_hashes(&revision);
                let mut cache = lock(&self.0);
                cache.failure = None;
                cache.hashes.get_or_insert_default().insert(revision.name_any(), hashes);
            }
            Event::Delete(revision) => {
                let mut cache = lock(&self.0);
                cache.failure = None;
                cache.hashes.get_or_insert_default().remove(&revision.name_any());
            }
        }
    }

    /// Records a failure of the watch. Of several failures in a row, only the first is logged.
    fn on_error(&self, error: &watcher::Error) {
        let why = sentence(error);
        let previous_failure = lock(&self.0).failure.replace(why.clone());
        if previous_failure.is_none() {
            tracing::warn!(kind = "NamespaceClassRevision", why, "watch failed; restarting it");
        }
    }
}

/// The hashes of all items in a revision. Its `spec.classes` maps class names to specs.
fn item_hashes(revision: &TextObject) -> Vec<u64> {
    let spec = revision.fields().unwrap_or_default().get("spec").copied();
    let classes = spec.and_then(|spec| fields_of(spec).remove("classes"));
    let specs = classes.map(fields_of).unwrap_or_default();

    let mut hashes = Vec::new();
    for (name, spec) in specs {
        if let Ok(class) = ReadClass::of_text(&name, spec.get()) {
            hashes.extend(class.compiled.items().iter().map(|item| hash_of(&name, item)));
        }
    }
    hashes
}

/// The fields of a JSON object, without parsing their values. Any other value has none.
fn fields_of(object: &RawValue) -> BTreeMap<String, &RawValue> {
    serde_json::from_str(object.get()).unwrap_or_default()
}

/// Hashes an item together with the name of its class. A collision only turns a refusal into a warning.
fn hash_of(class: &str, item: &CompiledItem<'_>) -> u64 {
    let mut hasher = DefaultHasher::new();
    class.hash(&mut hasher);
    hash_json(item.manifest(), &mut hasher);
    hasher.finish()
}

fn hash_json(value: &Json<'_>, hasher: &mut DefaultHasher) {
    discriminant(value).hash(hasher);
    match value {
        Json::Null => {}
        Json::Bool(bool) => bool.hash(hasher),
        Json::Number(number) => number.hash(hasher),
        Json::Text(text) => text.hash(hasher),
        Json::List(list) => {
            list.len().hash(hasher);
            for inner in list {
                hash_json(inner, hasher);
            }
        }
        Json::Map(map) => {
            map.len().hash(hasher);
            for (key, inner) in map.iter() {
                key.hash(hasher);
                hash_json(inner, hasher);
            }
        }
    }
}
