//! The newest known version of each binding: from the watch, or from our own last write.
//!
//! A **binding** records the class and the objects of one namespace. A **deferred** binding is in this cache but not
//! written yet, so that an edit of a class reaches the other namespaces sooner.

mod guarded;

use std::{
    collections::{HashMap, HashSet},
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, Instant},
};

use kube::{Api, Client, ResourceExt, core::ObjectMeta};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{api::NamespaceClassBinding, mutex::lock};
use thiserror::Error;

pub(crate) use guarded::Guarded;
use guarded::Unreadable;

/// How long the write of a binding is deferred at most. A large edit of a class can take minutes. If the leader stops
/// before the write, the next leader applies these objects again. Each process visits the bindings in a different
/// order, so an edit makes progress even if leaders keep restarting.
const LONGEST_DEFERRAL: Duration = Duration::from_mins(5);

/// The binding exists but cannot be decoded, so nothing may be changed in its namespace.
#[derive(Error, Debug)]
#[error("could not decode the binding: {0}")]
pub struct Damaged(String);

/// Bindings by namespace. They include our own writes before the watch reports them.
#[derive(Debug, Default)]
pub struct Bindings(Mutex<Cache>);

#[derive(Debug, Default)]
struct Cache {
    known: HashMap<String, CachedBinding>,
    /// Namespaces whose binding is being written. The watch may report the write before the response arrives.
    writing: HashSet<String>,
    /// The resourceVersions that were known when the current list began.
    before_list: HashMap<String, u64>,
}

/// The newest version of a binding.
#[derive(Debug)]
struct CachedBinding {
    /// Its resourceVersion, or that of the last write if it is deferred.
    version: u64,
    content: Content,
    /// Since when it waits to be written.
    deferred: Option<Instant>,
}

#[derive(Debug)]
enum Content {
    Readable(Arc<NamespaceClassBinding>),
    Damaged(Box<Unreadable>),
    /// The binding with this UID was deleted, and the watch has not reported that yet.
    Deleted(Option<String>),
}

impl CachedBinding {
    fn of(binding: Arc<NamespaceClassBinding>) -> Self {
        Self { version: version(&binding.metadata), content: Content::Readable(binding), deferred: None }
    }

    fn seen(seen: Guarded) -> Self {
        match seen.0 {
            Ok(binding) => Self::of(binding.into()),
            Err(damaged) => Self {
                version: version(&damaged.metadata),
                content: Content::Damaged(Box::new(damaged)),
                deferred: None,
            },
        }
    }

    fn binding(&self) -> Option<&Arc<NamespaceClassBinding>> {
        if let Content::Readable(binding) = &self.content { Some(binding) } else { None }
    }

    fn uid(&self) -> Option<&str> {
        match &self.content {
            Content::Readable(binding) => binding.metadata.uid.as_deref(),
            Content::Damaged(damaged) => damaged.metadata.uid.as_deref(),
            Content::Deleted(uid) => uid.as_deref(),
        }
    }

    fn delete(&mut self) {
        self.content = Content::Deleted(self.uid().map(ToOwned::to_owned));
        self.deferred = None;
    }
}

impl Bindings {
    /// The binding of a namespace.
    ///
    /// # Errors
    /// The binding exists but cannot be decoded.
    pub fn get(&self, namespace: &str) -> Result<Option<Arc<NamespaceClassBinding>>, Damaged> {
        match self.cache().known.get(namespace).map(|known| &known.content) {
            Some(Content::Readable(binding)) => Ok(Some(binding.clone())),
            Some(Content::Damaged(damaged)) => Err(Damaged(damaged.error.clone())),
            Some(Content::Deleted(_)) | None => Ok(None),
        }
    }

    /// Calls `inspect` with the binding of a namespace, without a copy. Returns `None` if there is no readable binding.
    /// `inspect` must not call methods of `Bindings`, because that would deadlock.
    pub(crate) fn read<R>(&self, namespace: &str, inspect: impl FnOnce(&NamespaceClassBinding) -> R) -> Option<R> {
        self.cache().known.get(namespace).and_then(CachedBinding::binding).map(|binding| inspect(binding))
    }

    /// Calls `inspect` with each readable binding. `inspect` must not call methods of `Bindings`.
    pub(crate) fn visit(&self, mut inspect: impl FnMut(&NamespaceClassBinding)) {
        self.cache().known.values().filter_map(CachedBinding::binding).for_each(|binding| inspect(binding));
    }

    /// The namespaces whose binding cannot be decoded.
    pub(crate) fn damaged(&self) -> Vec<String> {
        let cache = self.cache();
        let damaged = cache.known.iter().filter(|(_, known)| matches!(known.content, Content::Damaged(_)));
        damaged.map(|(namespace, _)| namespace.clone()).collect()
    }

    /// Takes a version that the watch reports. Returns whether another client wrote it, so that the namespace must be
    /// reconciled. While we write the binding that is unknown, and [`Self::wrote`] reports newer changes instead.
    pub(crate) fn observe(&self, seen: Guarded) -> bool {
        let mut cache = self.cache();
        let namespace = seen.name_any();
        let seen = CachedBinding::seen(seen);
        let known = cache.known.get(&namespace);
        if known.is_some_and(|known| seen.version <= known.version) {
            return false;
        }
        let is_deleted =
            |known: &CachedBinding| matches!(known.content, Content::Deleted(_)) && known.uid() == seen.uid();
        if !known.is_some_and(is_deleted) {
            cache.known.insert(namespace.clone(), seen);
        }
        !cache.writing.contains(&namespace)
    }

    /// Must be called when the watch begins to list all bindings.
    pub(crate) fn list_begins(&self) {
        let mut cache = self.cache();
        cache.before_list = cache.known.iter().map(|(namespace, known)| (namespace.clone(), known.version)).collect();
    }

    /// As [`Self::observe`], for a binding of that list. It replaces what was known before the list began, also if that
    /// has a higher resourceVersion, as after a restore of etcd (scope.md S12).
    pub(crate) fn observe_listed(&self, seen: Guarded) -> bool {
        let mut cache = self.cache();
        let namespace = seen.name_any();
        let before = cache.before_list.remove(&namespace);
        if before.is_some_and(|before| version(kube::Resource::meta(&seen)) < before)
            && cache.known.get(&namespace).map(|known| known.version) == before
        {
            cache.known.remove(&namespace);
        }
        drop(cache);
        self.observe(seen)
    }

    /// Handles the deletion of a binding. A binding that we created since then is kept.
    pub(crate) fn observe_deleted(&self, gone: &Guarded) {
        let mut cache = self.cache();
        let namespace = gone.name_any();
        if cache.known.get(&namespace).is_some_and(|known| known.uid() == gone.uid().as_deref()) {
            cache.known.remove(&namespace);
        }
    }

    /// Drops the bindings that are missing in a new list, and returns their namespaces. They were deleted, or are so
    /// new that the next write detects it.
    pub(crate) fn relisted(&self, listed: &HashSet<String>) -> Vec<String> {
        self.cache().before_list = HashMap::new();
        self.cache()
            .known
            .extract_if(|namespace, _| !listed.contains(namespace))
            .map(|(namespace, _)| namespace)
            .collect()
    }

    /// Must be called before a write. Call [`Self::wrote`] or [`Self::write_failed`] after it.
    pub(crate) fn write_begins(&self, namespace: &str) {
        self.cache().writing.insert(namespace.to_owned());
    }

    /// Records our write. Returns whether the watch already reported a newer change by another client.
    pub(crate) fn wrote(&self, binding: Arc<NamespaceClassBinding>) -> bool {
        let mut cache = self.cache();
        let namespace = binding.name_any();
        let ours = CachedBinding::of(binding);
        cache.writing.remove(&namespace);
        let is_changed = cache.known.get(&namespace).is_some_and(|known| known.version > ours.version);
        if !is_changed {
            cache.known.insert(namespace, ours);
        }
        is_changed
    }

    /// Records that a write failed or that its result is unknown.
    pub(crate) fn write_failed(&self, namespace: &str) {
        self.cache().writing.remove(namespace);
    }

    /// Keeps a binding that is to be written later. Returns `false` if it must be written now: one of this namespace
    /// has waited too long already, or another client changed it.
    pub(crate) fn defer(&self, binding: &Arc<NamespaceClassBinding>) -> bool {
        let mut cache = self.cache();
        let mut unwritten = CachedBinding::of(binding.clone());
        let Some(known) = cache.known.get_mut(&binding.name_any()) else { return false };
        let since = known.deferred.unwrap_or_else(Instant::now);
        let may_defer = known.version == unwritten.version && since.elapsed() < LONGEST_DEFERRAL;
        if may_defer {
            unwritten.deferred = Some(since);
            *known = unwritten;
        }
        may_defer
    }

    /// The namespaces whose binding waits to be written; only those that have waited too long if `busy`.
    pub(crate) fn due(&self, busy: bool) -> Vec<String> {
        let is_due = |since: Instant| !busy || since.elapsed() >= LONGEST_DEFERRAL;
        let cache = self.cache();
        let due = cache.known.iter().filter(|(_, known)| known.deferred.is_some_and(is_due));
        due.map(|(namespace, _)| namespace.clone()).collect()
    }

    /// The binding of a namespace, if it waits to be written.
    pub(crate) fn deferred(&self, namespace: &str) -> Option<Arc<NamespaceClassBinding>> {
        self.cache()
            .known
            .get(namespace)
            .filter(|known| known.deferred.is_some())
            .and_then(CachedBinding::binding)
            .cloned()
    }

    /// Records that we deleted a binding.
    pub(crate) fn deleted(&self, binding: &NamespaceClassBinding) {
        // If it is missing, the watch has already reported the deletion.
        if let Some(known) = self.cache().known.get_mut(&binding.name_any()) {
            known.delete();
        }
    }

    /// Reads the binding from the API server. That replaces what was known before, also if it has a higher
    /// resourceVersion.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn refresh(&self, client: &Client, namespace: &str) -> Result<(), kube::Error> {
        let before = self.cache().known.get(namespace).map(|known| known.version);
        let live = Api::<Guarded>::all(client.clone()).get_if_exists(namespace).await?.map(CachedBinding::seen);
        let mut cache = self.cache();
        match (cache.known.get_mut(namespace), live) {
            // A newer version arrived during the request.
            (Some(known), Some(live)) if known.version > live.version && before != Some(known.version) => {}
            (Some(known), None) => known.delete(),
            (_, Some(live)) => drop(cache.known.insert(namespace.to_owned(), live)),
            (None, None) => {}
        }
        Ok(())
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        lock(&self.0)
    }
}

/// The resourceVersion as a number. It increases with each write if the API server uses etcd, and Kubernetes guarantees
/// that since 1.35 (KEP-5504). If it is not a number, it counts as the oldest.
fn version(metadata: &ObjectMeta) -> u64 {
    metadata.resource_version.as_ref().and_then(|version| version.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use nsclass_shared::api::BindingSpec;

    use super::*;

    fn binding(uid: &str, version: u32) -> NamespaceClassBinding {
        let spec = BindingSpec {
            namespace_name: "pay".into(),
            class_name: "std".into(),
            instance: "default".into(),
            ..BindingSpec::default()
        };
        let mut binding = NamespaceClassBinding::new("pay", spec);
        binding.metadata.uid = Some(uid.into());
        binding.metadata.resource_version = Some(version.to_string());
        binding
    }

    fn guarded(uid: &str, version: u32) -> Guarded {
        Guarded(Ok(binding(uid, version)))
    }

    /// The revisions of the visible bindings.
    fn shown(bindings: &Bindings) -> Vec<String> {
        let mut revisions = Vec::new();
        bindings.visit(|binding| revisions.extend(binding.resource_version()));
        assert_eq!(
            bindings.get("pay").unwrap().and_then(|binding| binding.resource_version()),
            revisions.first().cloned()
        );
        revisions
    }

    #[test]
    fn our_write_is_visible_before_the_watch_reports_it_and_a_later_write_by_another_client_wins() {
        let bindings = Bindings::default();
        bindings.wrote(binding("a", 5).into());
        assert_eq!(shown(&bindings), ["5"]);
        assert!(!bindings.observe(guarded("a", 4)) && !bindings.observe(guarded("a", 5)));
        assert_eq!(shown(&bindings), ["5"], "while the watch is behind");
        assert!(bindings.observe(guarded("a", 9)));
        assert_eq!(shown(&bindings), ["9"]);
    }

    #[test]
    fn c31_a_deferred_binding_is_visible_until_it_is_written_or_another_client_writes() {
        let bindings = Bindings::default();
        bindings.observe(guarded("a", 5));
        let class = |bindings: &Bindings| bindings.read("pay", |binding| binding.spec.class_name.clone());
        let mut unwritten = binding("a", 5);
        unwritten.spec.class_name = "later".into();
        assert!(bindings.defer(&unwritten.clone().into()));
        assert_eq!(
            (class(&bindings).as_deref(), bindings.due(false), bindings.due(true)),
            (Some("later"), vec!["pay".to_owned()], vec![])
        );
        assert!(!bindings.observe(guarded("a", 5)) && bindings.observe(guarded("a", 6)));
        assert_eq!((class(&bindings).as_deref(), bindings.deferred("pay")), (Some("std"), None));
        assert!(!bindings.defer(&unwritten.clone().into()), "another client changed it");
        unwritten.metadata.resource_version = Some("6".into());
        assert!(bindings.defer(&unwritten.clone().into()));
        unwritten.metadata.resource_version = Some("7".into());
        bindings.wrote(unwritten.into());
        assert_eq!((class(&bindings).as_deref(), bindings.due(false)), (Some("later"), vec![]));
    }

    #[test]
    fn c45_a_binding_that_another_client_deleted_is_absent_although_we_wrote_it_last() {
        let bindings = Bindings::default();
        bindings.wrote(binding("a", 5).into());
        bindings.observe_deleted(&guarded("a", 7));
        assert_eq!(shown(&bindings), Vec::<String>::new());
        // The deletion of the first binding does not affect the one that we created since.
        bindings.wrote(binding("b", 8).into());
        bindings.observe_deleted(&guarded("a", 7));
        assert_eq!(shown(&bindings), ["8"]);
    }

    #[test]
    fn a_binding_that_we_deleted_is_absent_before_the_watch_reports_it() {
        let bindings = Bindings::default();
        bindings.wrote(binding("a", 5).into());
        bindings.deleted(&binding("a", 5));
        bindings.observe(guarded("a", 5));
        bindings.observe(guarded("a", 6));
        assert_eq!(shown(&bindings), Vec::<String>::new(), "the watch still reports earlier changes");
        assert!(bindings.observe(guarded("b", 7)));
        assert_eq!(shown(&bindings), ["7"], "another client created it again");
        bindings.observe_deleted(&guarded("b", 8));
        bindings.deleted(&binding("b", 7));
        assert!(bindings.cache().known.is_empty(), "the watch reported it before the response");
    }

    #[test]
    fn s12_a_list_replaces_what_was_known_before_it_began_but_not_a_write_since() {
        let bindings = Bindings::default();
        bindings.wrote(binding("a", 9).into());
        bindings.list_begins();
        assert!(bindings.observe_listed(guarded("a", 5)));
        assert_eq!(shown(&bindings), ["5"]);
        bindings.list_begins();
        bindings.wrote(binding("a", 7).into());
        assert!(!bindings.observe_listed(guarded("a", 5)));
        assert_eq!(shown(&bindings), ["7"]);
    }

    #[test]
    fn c45_a_binding_that_was_deleted_while_the_watch_was_down_is_absent() {
        let bindings = Bindings::default();
        bindings.wrote(binding("a", 5).into());
        assert_eq!(bindings.relisted(&HashSet::from(["pay".to_owned()])), Vec::<String>::new());
        assert_eq!(bindings.relisted(&HashSet::new()), ["pay"]);
        assert_eq!(shown(&bindings), Vec::<String>::new());
    }

    #[test]
    fn c36_own_writes_are_distinguished_from_those_of_others_whenever_the_watch_reports_them() {
        let bindings = Bindings::default();
        let is_own = |version| !bindings.observe(guarded("a", version));
        bindings.write_begins("pay");
        assert!(is_own(1), "before the response");
        assert!(!bindings.wrote(binding("a", 1).into()));
        bindings.write_begins("pay");
        assert!(!bindings.wrote(binding("a", 2).into()));
        assert!(is_own(1) && is_own(2), "after the next write");
        assert!(!is_own(3), "written by another client");
        bindings.write_begins("pay");
        assert!(is_own(5), "unknown during a write");
        assert!(bindings.wrote(binding("a", 4).into()), "changed since");
        assert_eq!(shown(&bindings), ["5"]);
    }
}
