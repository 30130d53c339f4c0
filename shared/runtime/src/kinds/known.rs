//! The cached responses of API discovery, and how long they stay fresh.
//!
//! The entry of a served kind is fresh until its group changes. A *negative* result (the kind is not served, or its
//! server is unreachable) also expires after a short time.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use kube::{
    api::ApiResource,
    core::{Status, Version as ApiVersion, discovery::verbs},
};
use nsclass_shared::{
    identity::{GroupResource, Gvk},
    kinds::Scope,
};
use tokio::time::Instant;

/// How long a negative result stays fresh. A new CRD in the group invalidates it at once.
const NEGATIVE_TTL: Duration = Duration::from_secs(10);
/// The same shortly after the group has changed: discovery shows a CRD a moment after its last event, and no further
/// event follows. Not zero, because thousands of namespaces may wait for one kind.
const NEGATIVE_TTL_AFTER_CHANGE: Duration = Duration::from_millis(250);
/// How long a change of a group may take to show in discovery.
const MAX_DISCOVERY_LAG: Duration = Duration::from_secs(10);

/// Group and version.
pub(super) type GroupVersion = (String, String);

/// The latest response for each version of each group.
#[derive(Clone, Debug, Default)]
pub(super) struct DiscoveryCache {
    versions: BTreeMap<GroupVersion, DiscoveredVersion>,
    /// Whether everything was listed once: what is missing since then is not served.
    pub(super) is_complete: bool,
    /// When the kinds of each group last changed.
    changed: HashMap<String, Instant>,
}

/// One version of a group.
#[derive(Clone, Debug)]
pub(super) struct DiscoveredVersion {
    /// As they were last listed; none where the API server does not serve the version.
    pub(super) kinds: Arc<[DiscoveredKind]>,
    /// The error, if an aggregated API server serves this version and cannot be reached.
    pub(super) unreachable: Option<Box<Status>>,
    /// When the request was sent.
    pub(super) asked: Instant,
}

/// One kind in one version.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct DiscoveredKind {
    pub(super) resource: ApiResource,
    pub(super) scope: Scope,
    is_watchable: bool,
}

impl DiscoveredKind {
    pub(super) fn new(
        group: &str,
        version: &str,
        kind: String,
        plural: String,
        is_namespaced: bool,
        allowed: &[String],
    ) -> Self {
        let api_version = if group.is_empty() { version.to_owned() } else { format!("{group}/{version}") };
        let group = group.to_owned();
        let version = version.to_owned();
        Self {
            resource: ApiResource { group, version, api_version, kind, plural },
            scope: if is_namespaced { Scope::Namespaced } else { Scope::ClusterScoped },
            is_watchable: [verbs::LIST, verbs::WATCH].iter().all(|verb| allowed.iter().any(|allowed| allowed == verb)),
        }
    }
}

impl DiscoveredVersion {
    /// The answer that there is no such version.
    pub(super) fn not_served(asked: Instant) -> Self {
        Self { kinds: Arc::default(), unreachable: None, asked }
    }

    pub(super) fn scope(&self, kind: &str) -> Scope {
        match (&self.unreachable, self.find(kind)) {
            (Some(_), _) => Scope::Unreachable,
            (None, found) => found.map_or(Scope::NotServed, |kind| kind.scope),
        }
    }

    fn find(&self, kind: &str) -> Option<&DiscoveredKind> {
        self.kinds.iter().find(|known| known.resource.kind == kind)
    }
}

impl DiscoveryCache {
    /// Where objects of this kind live, as far as that is known.
    pub(super) fn scope(&self, gvk: &Gvk) -> Scope {
        let missing = if self.is_complete { Scope::NotServed } else { Scope::Unknown };
        self.version(gvk).map_or(missing, |version| version.scope(&gvk.kind))
    }

    /// The cached scope of a kind. `None` if it is missing or stale, so that the caller should request it.
    pub(super) fn fresh_scope(&self, gvk: &Gvk, now: Instant) -> Option<Scope> {
        let version = self.unchanged_version(gvk)?;
        let scope = version.scope(&gvk.kind);
        if scope.is_served() {
            return Some(scope);
        }

        let since_change = self.changed.get(&gvk.group).map(|changed_at| now - *changed_at);
        let age = now - version.asked;
        (age < negative_ttl(since_change)).then_some(scope)
    }

    /// A kind that is served now.
    pub(super) fn kind(&self, gvk: &Gvk) -> Option<&DiscoveredKind> {
        self.unchanged_version(gvk).filter(|version| version.unreachable.is_none())?.find(&gvk.kind)
    }

    /// Why the server of the kind cannot be reached.
    pub(super) fn unreachable(&self, gvk: &Gvk) -> Option<Box<Status>> {
        self.version(gvk)?.unreachable.clone()
    }

    /// Where objects of a kind live that can be listed and watched. While its server cannot be reached, the last list
    /// counts, so that an outage changes nothing.
    pub(super) fn scope_of_watched(&self, resource: &GroupResource) -> Scope {
        match self.preferred(resource) {
            Some(kind) if kind.is_watchable => kind.scope,
            None if !self.is_complete => Scope::Unknown,
            None if self.of_group(&resource.group).any(|(_, version)| version.unreachable.is_some()) => {
                Scope::Unreachable
            }
            _ => Scope::NotServed,
        }
    }

    /// The kind of this name in the version that comes first by the rules of Kubernetes.
    pub(super) fn preferred(&self, resource: &GroupResource) -> Option<&DiscoveredKind> {
        let found = self.of_group(&resource.group).filter_map(|(name, version)| {
            let kind = version.kinds.iter().find(|kind| kind.resource.plural == resource.resource)?;
            Some((ApiVersion::parse(name).priority(), kind))
        });
        found.max_by(|(one, _), (other, _)| one.cmp(other)).map(|(_, kind)| kind)
    }

    /// Every kind in every version, the preferred versions first.
    pub(super) fn all(&self) -> impl Iterator<Item = &DiscoveredKind> {
        let mut versions: Vec<_> = self.versions.iter().collect();
        versions.sort_by_cached_key(|((_, name), _)| Reverse(ApiVersion::parse(name).priority()));
        versions.into_iter().flat_map(|(_, version)| version.kinds.iter())
    }

    /// Stores a response, unless the cache has that of a later request. An unreachable version keeps its kinds.
    pub(super) fn add(&mut self, key: GroupVersion, mut answer: DiscoveredVersion) {
        if let Some(cached) = self.versions.get(&key) {
            if cached.asked > answer.asked {
                return;
            }
            if answer.unreachable.is_some() {
                answer.kinds = cached.kinds.clone();
            }
        }
        self.versions.insert(key, answer);
    }

    /// Stores the result of a full discovery. It can be out of date in calling a server unreachable, so that is ignored
    /// for a version whose kinds are cached.
    pub(super) fn add_all(&mut self, listed: &BTreeMap<GroupVersion, DiscoveredVersion>, asked: Instant) {
        let gone: Vec<_> = self.versions.keys().filter(|key| !listed.contains_key(*key)).cloned().collect();
        for key in gone {
            self.add(key, DiscoveredVersion::not_served(asked));
        }
        for (key, version) in listed {
            let has_kinds = self.versions.get(key).is_some_and(|cached| !cached.kinds.is_empty());
            if version.unreachable.is_none() || !has_kinds {
                self.add(key.clone(), version.clone());
            }
        }
        self.is_complete = true;
    }

    /// Marks the responses to all earlier requests for this group as stale.
    pub(super) fn group_changed(&mut self, group: &str, now: Instant) {
        self.changed.insert(group.to_owned(), now);
    }

    fn version(&self, gvk: &Gvk) -> Option<&DiscoveredVersion> {
        self.versions.get(&(gvk.group.clone(), gvk.version.clone()))
    }

    /// The version, unless its group has changed since it was asked for.
    fn unchanged_version(&self, gvk: &Gvk) -> Option<&DiscoveredVersion> {
        let changed = self.changed.get(&gvk.group);
        self.version(gvk).filter(|version| changed.is_none_or(|changed| version.asked > *changed))
    }

    fn of_group(&self, group: &str) -> impl Iterator<Item = (&str, &DiscoveredVersion)> {
        let begin = (group.to_owned(), String::new());
        let versions = self.versions.range(begin..).take_while(move |((of, _), _)| of == group);
        versions.map(|((_, name), version)| (name.as_str(), version))
    }
}

/// How long a negative result stays fresh, given how long ago the group changed.
fn negative_ttl(changed: Option<Duration>) -> Duration {
    if changed.is_some_and(|ago| ago < MAX_DISCOVERY_LAG) { NEGATIVE_TTL_AFTER_CHANGE } else { NEGATIVE_TTL }
}

#[cfg(test)]
mod tests;
