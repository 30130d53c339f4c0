//! Watches the classes and keeps an [`Outline`] of each: the few facts that reviews of other classes and of namespaces
//! need. A review does not see a change that the watch has not reported yet.

use std::{
    pin::pin,
    sync::{Arc, Mutex},
};

use futures::StreamExt;
use kube::{
    Api, Client, Resource, ResourceExt,
    core::ApiResource,
    runtime::watcher::{self, Event},
};
use nsclass_runtime::{TextObject, WATCH_SECONDS, watch_in_pages};
use nsclass_shared::{
    api::NamespaceClass,
    class::{render::keys::ClassKeys, rights::to_suspend},
    mutex::lock,
};
use prometheus::IntCounter;
use tokio_util::sync::CancellationToken;

use super::{
    includes::{Graph, Outline, has_max_ttl, includes},
    state,
};
use crate::reviewed_object::ReviewedObject;

/// The number of classes on one page of a list. Pages are small, because a class can be a megabyte in size, and most of
/// the pod's memory is needed for reviews.
pub(super) const PAGE_SIZE: u32 = 5;

/// The stored classes, or nothing before their first complete list. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct StoredClasses(Arc<Mutex<Option<Graph>>>);

impl StoredClasses {
    /// Whether the first list of classes is complete.
    pub(crate) fn is_listed(&self) -> bool {
        lock(&self.0).is_some()
    }

    /// Calls `inspect` while holding the lock. Returns `None` before the first complete list.
    pub(super) fn read<T>(&self, inspect: impl FnOnce(&Graph) -> T) -> Option<T> {
        lock(&self.0).as_ref().map(inspect)
    }

    /// Whether the classes are listed, and none has this name.
    pub(crate) fn lacks(&self, name: &str) -> bool {
        self.read(|graph| !graph.0.contains_key(name)).unwrap_or(false)
    }

    /// The labels and annotations that each class reads from its namespaces.
    /// The caller can compare them without holding the lock.
    pub(crate) fn keys(&self) -> Vec<Arc<ClassKeys>> {
        self.read(|graph| graph.0.values().filter_map(|class| class.keys.clone()).collect()).unwrap_or_default()
    }

    #[cfg(test)]
    pub(crate) fn only(class: TextObject) -> Self {
        let stored = Self::default();
        stored.on_event(Event::Apply(class), &mut Graph::default());
        stored
    }

    /// Follows the classes until shutdown, and counts the `errors` of the watch.
    pub(crate) async fn follow(
        self,
        client: Client,
        errors: IntCounter,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let api: Api<TextObject> = Api::all_with(client, &ApiResource::erase::<NamespaceClass>(&()));
        let events = watch_in_pages(api, watcher::Config::default().timeout(WATCH_SECONDS).page_size(PAGE_SIZE));
        let mut events = pin!(events.take_until(shutdown.cancelled()));
        let mut relist = Graph::default();
        while let Some(event) = events.next().await {
            match event {
                Ok(event) => self.on_event(event, &mut relist),
                // Without their CRD, there are no classes.
                Err(watcher::Error::InitialListFailed(kube::Error::Api(status))) if status.code == 404 => {
                    lock(&self.0).get_or_insert_default();
                }
                Err(error) => {
                    errors.inc();
                    tracing::warn!(kind = "NamespaceClass", %error, "watch failed; restarting it");
                }
            }
        }
        Ok(())
    }

    /// Updates the outlines. `relist` collects a list in progress, which replaces all outlines when it is complete.
    fn on_event(&self, event: Event<TextObject>, relist: &mut Graph) {
        match event {
            Event::Init => relist.0.clear(),
            Event::InitApply(class) => {
                relist.0.insert(class.name_any(), outline(&class));
            }
            Event::InitDone => *lock(&self.0) = Some(std::mem::take(relist)),
            Event::Apply(class) => {
                let outline = outline(&class);
                lock(&self.0).get_or_insert_default().0.insert(class.name_any(), outline);
            }
            Event::Delete(class) => {
                lock(&self.0).get_or_insert_default().0.remove(&class.name_any());
            }
        }
    }
}

/// Builds the outline of a stored class. A class that cannot be read includes nothing.
fn outline(object: &TextObject) -> Outline {
    let fields = object.fields().unwrap_or_default();
    let metadata = fields.get("metadata").and_then(|text| serde_json::from_str(text.get()).ok()).unwrap_or_default();
    let class = state::of(ReviewedObject { metadata, spec: fields.get("spec").copied() }, &object.name_any());
    let readable = class.class.as_ref().ok();

    Outline {
        includes: includes(&class).to_vec(),
        suspended: class.suspended,
        has_max_ttl: has_max_ttl(&class),
        waits_for_health: readable.is_some_and(|class| class.compiled.waits_for_health()),
        deleting: object.meta().deletion_timestamp.is_some(),
        to_suspend: to_suspend(&class),
        keys: readable.map(|class| Arc::new(ClassKeys::with_lists(&class.compiled))),
    }
}
