//! Creates all watches. Clippy's disallowed-methods forbids creating them elsewhere (scope.md S31).

mod answers;
mod pages;
mod pauses;
mod rebound;

use std::fmt::Debug;

use futures::{Stream, StreamExt, TryStreamExt, pin_mut};
use kube::{
    Api, Resource, ResourceExt,
    runtime::watcher::{self, Config, Event},
};
use nsclass_shared::scope::Verdict;
use prometheus::IntCounterVec;
use serde::de::DeserializeOwned;
use tokio_util::sync::CancellationToken;

use super::ScopeHandle;
pub use answers::noting_answers;
pub use pauses::FailureLog;
use rebound::Rebound;

/// Objects on one page of a list, unless they are known to be small. An object can have 1.5 megabytes, and decoding
/// needs several copies of a page.
pub const PAGE: u32 = 20;

/// Watches a cluster-scoped kind. After an error, the stream restarts the watch with backoff, so errors only need to be
/// logged.
pub fn watch_cluster<K>(api: Api<K>, config: Config) -> impl Stream<Item = watcher::Result<Event<K>>> + Send
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    watch_in_pages(api, config.page_size(PAGE))
}

/// As [`watch_cluster`], with the page size of `config` for large objects.
pub fn watch_in_pages<K>(api: Api<K>, config: Config) -> impl Stream<Item = watcher::Result<Event<K>>> + Send
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    let smallest = config.page_size.unwrap_or(PAGE);
    let api = Rebound::api(api, |client| pages::paging(client, smallest));
    #[allow(clippy::disallowed_methods, reason = "this is the constructor")]
    let events = watcher::watcher(api, config);
    pauses::after_errors(events.map_ok(Rebound::event))
}

/// Watches a kind in the operator's own namespace, which is always in scope (S04).
pub fn watch_own<K>(api: Api<K>, config: Config) -> impl Stream<Item = watcher::Result<Event<K>>> + Send
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    watch_cluster(api, config)
}

/// Watches a namespaced kind. The stream has only objects in scope, and the start and end of each list
/// ([`Event::Init`], [`Event::InitDone`]). `unfiltered` gets every event first. Use it to store objects whose namespace
/// enters the scope later.
pub fn watch_namespaced<K>(
    api: Api<K>,
    config: Config,
    scope: ScopeHandle,
    mut unfiltered: impl FnMut(&Event<K>) + Send,
) -> impl Stream<Item = watcher::Result<Event<K>>> + Send
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    watch_cluster(api, config).filter(move |event| {
        let passes = event.as_ref().map_or(true, |event| {
            unfiltered(event);
            is_in_scope(&scope, event)
        });
        std::future::ready(passes)
    })
}

/// Calls `on` for each event of a watch until shutdown. Errors are logged and counted in `errors` by kind, and the
/// stream restarts the watch.
///
/// # Errors
/// When the stream ends, which it never should.
pub async fn follow_watch<K>(
    kind: &str,
    stream: impl Stream<Item = watcher::Result<Event<K>>> + Send,
    errors: &IntCounterVec,
    shutdown: CancellationToken,
    mut on: impl FnMut(Event<K>),
) -> anyhow::Result<()> {
    pin_mut!(stream);
    let mut log = FailureLog::default();
    loop {
        let event = tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            event = stream.next() => event,
        };
        match event {
            Some(Ok(event)) => on(event),
            Some(Err(error)) => {
                errors.with_label_values(&[kind]).inc();
                if log.is_news(&error) {
                    tracing::warn!(kind, %error, "watch failed; restarting it");
                }
            }
            None => anyhow::bail!("the watch of {kind} ended"),
        }
    }
}

fn is_in_scope<K: Resource>(scope: &ScopeHandle, event: &Event<K>) -> bool {
    match event {
        Event::Apply(object) | Event::InitApply(object) | Event::Delete(object) => {
            scope.verdict(&object.namespace().unwrap_or_default()) == Verdict::InScope
        }
        Event::Init | Event::InitDone => true,
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::ConfigMap;

    use super::*;
    use crate::testing::seen;
    use nsclass_shared::scope::{Index, Pick, ScopeRule};

    #[test]
    fn s31_a_watch_returns_only_objects_in_scope() {
        let mut index = Index::new(ScopeRule::new("own", Pick::Named(["in".to_owned()].into())));
        let labels = std::collections::BTreeMap::new();
        for name in ["in", "out"] {
            index.apply(seen(name, name, 1, &labels));
        }
        index.publish(jiff::Timestamp::UNIX_EPOCH);
        let scope = ScopeHandle::new(index.snapshot());
        let object = |namespace: &str| {
            let mut map = ConfigMap::default();
            map.metadata.namespace = Some(namespace.into());
            map
        };
        for (namespace, passes) in [("in", true), ("own", true), ("out", false), ("never", false)] {
            for event in
                [Event::Apply(object(namespace)), Event::InitApply(object(namespace)), Event::Delete(object(namespace))]
            {
                assert_eq!(is_in_scope(&scope, &event), passes, "{event:?}");
            }
        }
        assert!(is_in_scope::<ConfigMap>(&scope, &Event::Init) && is_in_scope::<ConfigMap>(&scope, &Event::InitDone));
    }

    #[tokio::test]
    async fn a_failed_watch_is_counted_and_continues() {
        let events = [Ok(Event::Init), Err(watcher::Error::NoResourceVersion), Ok(Event::<ConfigMap>::InitDone)];
        let errors = IntCounterVec::new(prometheus::Opts::new("errors", "Errors."), &["kind"]).unwrap();
        let mut seen = 0;
        let stream = futures::stream::iter(events);
        let end = follow_watch("ConfigMap", stream, &errors, CancellationToken::new(), |_| seen += 1).await;
        assert!(end.is_err() && seen == 2 && errors.with_label_values(&["ConfigMap"]).get() == 1);
    }
}
