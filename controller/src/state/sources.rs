//! Caches the **sources**: the `Secret`s and `ConfigMap`s that classes copy (class.md C64).

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex},
};

use nsclass_shared::{
    class::parse::copy::{self, Content, Source},
    mutex::lock,
    reason::Reason,
};
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;

/// The content of a source, or why it cannot be copied.
pub type SourceResult = Result<Arc<Content>, (Reason, String)>;

/// What the watches know about each source.
#[derive(Debug, Default)]
pub struct Sources {
    known: Mutex<HashMap<Source, watch::Sender<Option<SourceResult>>>>,
    /// Notified when somebody needs a source that is not watched yet.
    pub added: Notify,
    /// Cancelled when the watches have ended.
    pub(crate) unwatched: CancellationToken,
}

impl Sources {
    /// The content of these sources. Waits for the first response of the API server about each.
    pub(crate) async fn read(&self, sources: BTreeSet<Source>) -> copy::Sources {
        let mut all = copy::Sources::new();
        for source in sources {
            let mut receiver = self.subscribe(&source);
            let result = receiver.wait_for(Option::is_some).await.ok().and_then(|result| result.clone());
            all.extend(result.map(|result| (source, result)));
        }
        all
    }

    /// Like [`Self::read`], but fails if no watch is left to answer. An incomplete result would fail the copies.
    pub(crate) async fn read_while_watched(&self, sources: BTreeSet<Source>) -> Result<copy::Sources, kube::Error> {
        tokio::select! {
            biased;
            all = self.read(sources) => Ok(all),
            () = self.unwatched.cancelled() => Err(kube::Error::Service("the controller is stopping".into())),
        }
    }

    fn subscribe(&self, source: &Source) -> watch::Receiver<Option<SourceResult>> {
        let mut known = lock(&self.known);
        let sender = known.entry(source.clone()).or_insert_with(|| {
            self.added.notify_one();
            watch::Sender::default()
        });
        sender.subscribe()
    }

    /// The sources that somebody needs.
    pub(crate) fn known(&self) -> Vec<Source> {
        lock(&self.known).keys().cloned().collect()
    }

    /// Forgets a source that no class copies any more.
    pub(crate) fn forget(&self, source: &Source) {
        lock(&self.known).remove(source);
    }

    /// Records what a watch found. Returns whether existing copies are outdated.
    pub(crate) fn record(&self, source: &Source, new: SourceResult) -> bool {
        let known = lock(&self.known);
        let Some(sender) = known.get(source) else { return false };
        let mut are_copies_outdated = false;
        sender.send_if_modified(|old| {
            are_copies_outdated = match (&old, &new) {
                (Some(Ok(old)), Ok(new)) => !old.is_same(new),
                // If a watch fails, the last content is still the best one.
                (Some(Ok(_)), Err((reason, _))) => *reason == Reason::SourceNotFound,
                (Some(old), new) => old != new,
                // Readers still wait for this first result, so they have copied nothing yet.
                (None, _) => false,
            };
            let must_store = are_copies_outdated || old.is_none();
            if must_store {
                *old = Some(new);
            }
            must_store
        });
        are_copies_outdated
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn c64_only_other_content_makes_copies_outdated() {
        let sources = Sources::default();
        let source = Source { kind: "Secret".into(), namespace: "platform".into(), name: "regcred".into() };
        let _subscribed = sources.subscribe(&source);
        let content =
            |version: &str, key: &str| Ok(Arc::new(Content::of("uid", version, &json!({ "data": { "key": key } }))));
        let missing = || Err((Reason::SourceNotFound, String::new()));
        let failed = || Err((Reason::ApplyFailed, String::new()));
        let news = [
            (failed(), false),
            (content("1", "a"), true),
            (content("2", "a"), false),
            (failed(), false),
            (content("3", "b"), true),
            (missing(), true),
            (missing(), false),
            (content("4", "b"), true),
        ];
        for (step, (found, are_copies_outdated)) in news.into_iter().enumerate() {
            assert_eq!(sources.record(&source, found), are_copies_outdated, "step {step}");
        }
        let read = sources.read([source.clone()].into()).await;
        assert_eq!(read[&source], content("4", "b"));
    }
}
