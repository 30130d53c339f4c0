//! Watches the stored revisions of classes and keeps a hash of each item, so that a revision can always be restored.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    mem::{discriminant, take},
    pin::pin,
    sync::{Arc, Mutex},
};

use futures::StreamExt;
use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::{
    Api, Client, ResourceExt,
    core::ApiResource,
    runtime::watcher::{self, Event},
};
use nsclass_shared::{
    class::{CompiledItem, ReadClass},
    json::Json,
    mutex::lock,
    names::REVISION_LABEL,
    runtime::{Unscoped, WATCH_SECONDS, sentence, watch_in_pages},
};
use nsclass_writeback::text_object::TextObject;
use serde_json::value::RawValue;
use tokio_util::sync::CancellationToken;

use super::stored::PAGE;

/// The hashes of the items in each revision, by the name of its object.
type Hashes = BTreeMap<String, Vec<u64>>;

#[derive(Default)]
struct Known {
    /// Nothing before the first complete list.
    hashes: Option<Hashes>,
    /// Why the watch has failed, until its next event.
    failure: Option<String>,
}

/// The items of the stored revisions. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct StoredRevisions(Arc<Mutex<Known>>);

impl StoredRevisions {
    pub(crate) fn was_tried(&self) -> bool {
        let known = lock(&self.0);
        known.hashes.is_some() || known.failure.is_some()
    }

    /// Why they were never listed.
    pub(crate) fn failure(&self) -> Option<String> {
        let known = lock(&self.0);
        known.failure.clone().filter(|_| known.hashes.is_none())
    }

    /// Whether it is certain that no revision has this item in this class. The revisions of all classes count, because
    /// each also has the classes that it includes.
    pub(super) fn lack(&self, class: &str, item: &CompiledItem<'_>) -> bool {
        let hash = hash_of(class, item);
        lock(&self.0).hashes.as_ref().is_some_and(|all| !all.values().any(|hashes| hashes.contains(&hash)))
    }

    /// Follows the revisions in the operator's namespace until shutdown.
    pub(crate) async fn follow(self, client: Client, home: String, shutdown: CancellationToken) -> anyhow::Result<()> {
        let api: Api<TextObject> =
            Unscoped::OwnNamespace.api_with(client, &home, &ApiResource::erase::<ControllerRevision>(&()));
        let config = watcher::Config::default().labels(REVISION_LABEL).timeout(WATCH_SECONDS).page_size(PAGE);
        let (mut events, mut relist) =
            (pin!(watch_in_pages(api, config).take_until(shutdown.cancelled())), Hashes::new());
        while let Some(event) = events.next().await {
            match event {
                Ok(Event::Init) => relist.clear(),
                Ok(Event::InitApply(revision)) => drop(relist.insert(revision.name_any(), hashes(&revision))),
                Ok(Event::InitDone) => *lock(&self.0) = Known { hashes: Some(take(&mut relist)), failure: None },
                Ok(Event::Apply(revision)) => {
                    let hashes = hashes(&revision);
                    self.change(|all| drop(all.insert(revision.name_any(), hashes)));
                }
                Ok(Event::Delete(revision)) => self.change(|all| drop(all.remove(&revision.name_any()))),
                Err(error) => {
                    let why = sentence(&error);
                    if lock(&self.0).failure.replace(why.clone()).is_none() {
                        tracing::warn!(kind = "ControllerRevision", why, "watch failed; restarting it");
                    }
                }
            }
        }
        Ok(())
    }

    fn change(&self, change: impl FnOnce(&mut Hashes)) {
        let mut known = lock(&self.0);
        known.failure = None;
        change(known.hashes.get_or_insert_default());
    }
}

/// The data of a revision has the spec of each of its classes.
fn hashes(revision: &TextObject) -> Vec<u64> {
    let data = revision.fields().unwrap_or_default().get("data").copied();
    let specs: BTreeMap<String, &RawValue> =
        data.and_then(|data| serde_json::from_str(data.get()).ok()).unwrap_or_default();
    let mut hashes = Vec::new();
    for (name, spec) in specs {
        if let Ok(class) = ReadClass::of_text(&name, spec.get()) {
            hashes.extend(class.compiled.items().iter().map(|item| hash_of(&name, item)));
        }
    }
    hashes
}

/// A collision only turns a refusal into a warning.
fn hash_of(class: &str, item: &CompiledItem<'_>) -> u64 {
    let mut hasher = DefaultHasher::new();
    class.hash(&mut hasher);
    add(item.manifest(), &mut hasher);
    hasher.finish()
}

fn add(value: &Json<'_>, hasher: &mut DefaultHasher) {
    discriminant(value).hash(hasher);
    match value {
        Json::Null => {}
        Json::Bool(bool) => bool.hash(hasher),
        Json::Number(number) => number.hash(hasher),
        Json::Text(text) => text.hash(hasher),
        Json::List(list) => {
            list.len().hash(hasher);
            for inner in list {
                add(inner, hasher);
            }
        }
        Json::Map(map) => {
            map.len().hash(hasher);
            for (key, inner) in map.iter() {
                key.hash(hasher);
                add(inner, hasher);
            }
        }
    }
}
