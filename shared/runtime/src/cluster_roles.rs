//! Tracks which `ClusterRole`s exist (class.md C50). A process that may not list them assumes that every role exists.

use std::{
    collections::BTreeSet,
    mem::take,
    pin::pin,
    sync::{Arc, Mutex},
};

use futures::StreamExt;
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::{
    Api, Client, ResourceExt,
    api::ListParams,
    core::PartialObjectMeta,
    runtime::watcher::{Config, Event},
};
use nsclass_shared::mutex::lock;
use tokio_util::sync::CancellationToken;

use super::{FailureLog, WATCH_SECONDS, watch_cluster};

/// The names of the roles. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct ClusterRoles(Arc<Mutex<RoleCache>>);

#[derive(Debug, Default)]
struct RoleCache {
    names: BTreeSet<String>,
    is_forbidden: bool,
}

impl ClusterRoles {
    /// Whether a role is known not to exist. Only one that the watch has not seen costs a request, because it may be
    /// new.
    pub async fn lack(&self, client: &Client, name: &str) -> bool {
        let (is_seen, is_listed) = {
            let cache = lock(&self.0);
            (cache.is_forbidden || cache.names.contains(name), !cache.names.is_empty())
        };
        // If the request fails, trust the cache, provided that it has been filled.
        !is_seen && Self::lack_now(client, name).await.unwrap_or(is_listed)
    }

    /// Whether the API server says that a role does not exist. It needs only the rights of the watch.
    ///
    /// # Errors
    /// The request failed.
    pub async fn lack_now(client: &Client, name: &str) -> kube::Result<bool> {
        let name = name.replace('\\', r"\\").replace(',', r"\,").replace('=', r"\=");
        let named = ListParams::default().fields(&format!("metadata.name={name}"));
        match Api::<ClusterRole>::all(client.clone()).list_metadata(&named).await {
            Err(kube::Error::Api(status)) if status.code == 403 => Ok(false),
            listed => Ok(listed?.items.is_empty()),
        }
    }

    /// Follows the roles until shutdown. After the first list, it calls `changed` with each name that comes or goes.
    ///
    /// # Errors
    /// Never; this is the result of a supervised task.
    pub async fn follow(
        self,
        client: Client,
        changed: impl Fn(&str),
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let api = Api::<PartialObjectMeta<ClusterRole>>::all(client);
        let mut events =
            pin!(watch_cluster(api, Config::default().timeout(WATCH_SECONDS)).take_until(shutdown.cancelled()));

        let mut relist = BTreeSet::new();
        let mut log = FailureLog::default();
        while let Some(event) = events.next().await {
            let mut cache = lock(&self.0);
            let is_permitted = !matches!(event, Err(_) | Ok(Event::Init));
            if is_permitted {
                cache.is_forbidden = false;
            }

            match event {
                Ok(Event::Init) => relist.clear(),
                Ok(Event::InitApply(role)) => drop(relist.insert(role.name_any())),
                Ok(Event::InitDone) => {
                    let names_before = std::mem::replace(&mut cache.names, take(&mut relist));
                    if !names_before.is_empty() {
                        for name in names_before.symmetric_difference(&cache.names) {
                            changed(name);
                        }
                    }
                }
                Ok(Event::Apply(role)) => {
                    let is_added = cache.names.insert(role.name_any());
                    if is_added {
                        changed(&role.name_any());
                    }
                }
                Ok(Event::Delete(role)) => {
                    let is_removed = cache.names.remove(&role.name_any());
                    if is_removed {
                        changed(&role.name_any());
                    }
                }
                Err(error) if FailureLog::status(&error).is_some_and(|status| status.code == 403) => {
                    let is_news = !cache.is_forbidden;
                    cache.is_forbidden = true;
                    if is_news {
                        tracing::warn!(
                            "not checking that the roles of role bindings exist: grant list and watch on clusterroles"
                        );
                    }
                }
                Err(error) => {
                    let is_news = log.is_news(&error);
                    if is_news {
                        tracing::warn!(kind = "ClusterRole", %error, "watch failed; restarting it");
                    }
                }
            }
        }
        Ok(())
    }
}
