//! Runs API discovery in the background: periodically, and after a kind was *missed* (looked up and not found).

use std::{collections::BTreeMap, time::Duration};

use kube::core::{
    Status,
    discovery::v2::{APIGroupDiscovery, APIVersionDiscovery},
};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::{
    ServedKinds,
    known::{DiscoveredKind, DiscoveredVersion, GroupVersion},
};

/// The interval between lists if no kind was missed.
const LIST_INTERVAL: Duration = Duration::from_mins(5);
/// The shortest pause between two lists. Otherwise each admission review of a class whose CRD is missing would cause a
/// list.
const MIN_PAUSE: Duration = Duration::from_secs(2);
/// Longest that a list may take.
const LIST_TIMEOUT: Duration = Duration::from_secs(30);

/// What became of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listed {
    /// It shows other kinds than the last one.
    Changed,
    /// It shows the same.
    Unchanged,
    /// There is none; the last one stays in use.
    Failed,
}

impl ServedKinds {
    /// Whether everything was listed once.
    pub fn is_complete(&self) -> bool {
        self.known.load().is_complete
    }

    /// Has everything listed again soon.
    pub fn list_again(&self) {
        self.missed.notify_one();
    }

    /// Lists everything at once, and again whenever a kind was missed, until shutdown.
    ///
    /// # Errors
    /// None; the signature is that of a supervised task.
    pub async fn follow(
        self,
        mut on_listed: impl FnMut(Listed) + Send,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let mut last_kinds = None;
        loop {
            let answer = tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                answer = timeout(LIST_TIMEOUT, self.list()) => answer,
            };
            let failure = match answer {
                Ok(Ok(())) => None,
                Ok(Err(error)) => Some(error.to_string()),
                Err(_) => Some("no answer in time".to_owned()),
            };

            let listed = if let Some(why) = failure {
                tracing::warn!(why, "API discovery failed; using the previous result");
                Listed::Failed
            } else {
                let kinds = Some(self.all());
                if last_kinds == kinds {
                    Listed::Unchanged
                } else {
                    last_kinds = kinds;
                    Listed::Changed
                }
            };
            on_listed(listed);

            let wait = async {
                sleep(MIN_PAUSE).await;
                let _ = timeout(LIST_INTERVAL, self.missed.notified()).await;
            };
            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                () = wait => {}
            }
        }
    }

    async fn list(&self) -> Result<(), kube::Error> {
        let asked = Instant::now();
        let mut groups = self.client.list_api_groups_aggregated().await?.items;
        groups.extend(self.client.list_core_api_versions_aggregated().await?.items);
        let listed: BTreeMap<GroupVersion, DiscoveredVersion> =
            groups.into_iter().flat_map(|group| versions(group, asked)).collect();
        self.update(|cache| cache.add_all(&listed, asked));
        Ok(())
    }
}

fn versions(group: APIGroupDiscovery, asked: Instant) -> impl Iterator<Item = (GroupVersion, DiscoveredVersion)> {
    let group_name = group.metadata.and_then(|metadata| metadata.name).unwrap_or_default();
    group.versions.into_iter().map(move |listed| {
        let APIVersionDiscovery { version, resources, freshness } = listed;
        let version = version.unwrap_or_default();
        // A group whose server was never reached is listed too, with nothing in it.
        let is_stale = freshness.as_deref() == Some("Stale") || resources.is_empty();

        let kinds = resources.into_iter().map(|resource| {
            let kind = resource.response_kind.and_then(|gvk| gvk.kind).unwrap_or_default();
            let is_namespaced = resource.scope.as_deref() == Some("Namespaced");
            DiscoveredKind::new(
                &group_name,
                &version,
                kind,
                resource.resource.unwrap_or_default(),
                is_namespaced,
                &resource.verbs,
            )
        });

        let unreachable = is_stale.then(|| {
            let why = format!("the server of {group_name}/{version} does not answer the API server");
            Status::failure(&why, "ServiceUnavailable").with_code(503).boxed()
        });
        let discovered = DiscoveredVersion { kinds: kinds.collect(), unreachable, asked };
        ((group_name.clone(), version), discovered)
    })
}
