//! A cache of the kinds that the API server serves, by group and version.
//!
//! The controller can wait: [`ServedKinds::learn`] requests unknown kinds from the API server. The webhook cannot: it
//! uses [`Kinds::scope`], while [`ServedKinds::follow`] lists all kinds in the background. Both can fill the same
//! cache.

mod follow;
mod known;

use std::{collections::HashMap, sync::Arc};

use arc_swap::ArcSwap;
use kube::{Client, api::ApiResource};
use nsclass_shared::{
    identity::{GroupResource, Gvk},
    kinds::{Kinds, Scope},
};
use tokio::{sync::Notify, time::Instant};

pub use follow::Listed;
use known::{DiscoveredKind, DiscoveredVersion, DiscoveryCache};

/// The cache.
#[derive(Clone)]
pub struct ServedKinds {
    client: Client,
    known: Arc<ArcSwap<DiscoveryCache>>,
    missed: Arc<Notify>,
}

impl ServedKinds {
    /// Creates an empty cache.
    pub fn new(client: Client) -> Self {
        Self { client, known: Arc::default(), missed: Arc::default() }
    }

    /// Returns the scopes of these kinds, and requests unknown ones from the API server.
    ///
    /// # Errors
    /// If the API server gives no definite answer. An unreachable server of an aggregated API is no error: its kinds
    /// are [`Scope::Unreachable`].
    pub async fn learn(&self, gvks: impl IntoIterator<Item = Gvk>) -> Result<Scopes, kube::Error> {
        let mut scopes = HashMap::new();
        for gvk in gvks {
            let now = Instant::now();
            let scope = if let Some(scope) = self.known.load().fresh_scope(&gvk, now) {
                scope
            } else {
                let answer = self.discover(&gvk, now).await?;
                let scope = answer.scope(&gvk.kind);
                self.update(|cache| cache.add((gvk.group.clone(), gvk.version.clone()), answer.clone()));
                scope
            };
            scopes.insert(gvk, scope);
        }
        Ok(Scopes(scopes))
    }

    /// The API resource and the scope of a kind, if it is served.
    pub fn resource(&self, gvk: &Gvk) -> Option<(ApiResource, Scope)> {
        self.known.load().kind(gvk).map(|kind| (kind.resource.clone(), kind.scope))
    }

    /// The API resource of a kind in this version, or in another version if this one is not served. `None` means that
    /// the kind is definitely not served.
    ///
    /// # Errors
    /// As [`Self::learn`], and if the server of an aggregated API is unreachable.
    pub async fn resource_in_any_version(&self, gvk: &Gvk) -> Result<Option<ApiResource>, kube::Error> {
        self.learn([gvk.clone()]).await?;
        if let Some(status) = self.known.load().unreachable(gvk) {
            return Err(kube::Error::Api(status));
        }
        if let Some((resource, _)) = self.resource(gvk) {
            return Ok(Some(resource));
        }

        for version in self.versions(&gvk.group).await? {
            let other = Gvk { version, ..gvk.clone() };
            self.learn([other.clone()]).await?;
            if let Some((resource, _)) = self.resource(&other) {
                return Ok(Some(resource));
            }
        }
        Ok(None)
    }

    /// The API resource that `kubectl` would use for this name.
    pub fn preferred(&self, resource: &GroupResource) -> Option<ApiResource> {
        self.known.load().preferred(resource).map(|kind| kind.resource.clone())
    }

    /// The scope of a resource in the last list. Unlike [`Kinds::scope`], a missing one causes no new list.
    pub fn listed_scope(&self, resource: &GroupResource) -> Scope {
        self.known.load().scope_of_watched(resource)
    }

    /// All served kinds in all versions, with the preferred version first.
    pub fn all(&self) -> Vec<(ApiResource, Scope)> {
        self.known.load().all().map(|kind| (kind.resource.clone(), kind.scope)).collect()
    }

    /// Records that the kinds of this group have changed, so that they are requested again.
    pub fn forget_group(&self, group: &str) {
        let now = Instant::now();
        self.update(|cache| cache.group_changed(group, now));
    }

    fn update(&self, change: impl Fn(&mut DiscoveryCache)) {
        self.known.rcu(|cache| {
            let mut cache = DiscoveryCache::clone(cache);
            change(&mut cache);
            cache
        });
    }

    async fn discover(&self, gvk: &Gvk, asked: Instant) -> Result<DiscoveredVersion, kube::Error> {
        let answer = if gvk.group.is_empty() {
            self.client.list_core_api_resources(&gvk.version).await
        } else {
            self.client.list_api_group_resources(&gvk.api_version()).await
        };
        let list = match answer {
            Ok(list) => list,
            // No such group and version: a definite answer.
            Err(kube::Error::Api(status)) if status.code == 404 => return Ok(DiscoveredVersion::not_served(asked)),
            // An aggregated API server may serve the group, so an error concerns only this group. A 429 concerns the
            // whole API server.
            Err(kube::Error::Api(status)) if status.code != 429 && !gvk.group.is_empty() => {
                return Ok(DiscoveredVersion { unreachable: Some(status), ..DiscoveredVersion::not_served(asked) });
            }
            Err(error) => return Err(error),
        };

        let without_subresources = list.resources.into_iter().filter(|resource| !resource.name.contains('/'));
        let kinds = without_subresources.map(|resource| {
            DiscoveredKind::new(
                &gvk.group,
                &gvk.version,
                resource.kind,
                resource.name,
                resource.namespaced,
                &resource.verbs,
            )
        });
        Ok(DiscoveredVersion { kinds: kinds.collect(), unreachable: None, asked })
    }

    async fn versions(&self, group: &str) -> Result<Vec<String>, kube::Error> {
        if group.is_empty() {
            return Ok(vec!["v1".into()]);
        }
        let groups = self.client.list_api_groups().await?;
        let Some(served_group) = groups.groups.into_iter().find(|served| served.name == group) else {
            return Ok(Vec::new());
        };
        Ok(served_group.versions.into_iter().map(|served| served.version).collect())
    }

    /// Lists all kinds again soon, because a kind was not found and may be served by now.
    fn note_missed(&self, scope: Scope) -> Scope {
        if matches!(scope, Scope::NotServed | Scope::Unreachable) {
            self.list_again();
        }
        scope
    }
}

impl Kinds for ServedKinds {
    fn scope(&self, gvk: &Gvk) -> Scope {
        self.note_missed(self.known.load().scope(gvk))
    }
}

/// Kinds that cannot be listed and watched are [`Scope::NotServed`].
impl Kinds<GroupResource> for ServedKinds {
    fn scope(&self, resource: &GroupResource) -> Scope {
        self.note_missed(self.listed_scope(resource))
    }
}

/// The scopes of some kinds at one point in time.
pub struct Scopes(HashMap<Gvk, Scope>);

impl Kinds for Scopes {
    fn scope(&self, gvk: &Gvk) -> Scope {
        self.0.get(gvk).copied().unwrap_or(Scope::Unknown)
    }
}
