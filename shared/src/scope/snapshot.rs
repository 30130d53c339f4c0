//! An immutable view of all known namespaces, which tells readers whether a namespace is managed.

use std::sync::Arc;

use rpds::HashTrieMapSync;

use super::{Digest, Entry, ScopeRule, Verdict, WatchedNamespace};

/// A persistent map of namespaces. A new version shares most nodes with the previous one, so updates are cheap.
pub(super) type Entries = HashTrieMapSync<Arc<str>, Entry>;

/// The scope at one time. Load it once for decisions that must be consistent.
#[derive(Clone, Debug)]
pub struct Snapshot {
    pub(super) rule: Arc<ScopeRule>,
    pub(super) entries: Entries,
    /// How many entries are in scope.
    pub(super) in_scope: usize,
    /// The digest of the entries, without the rule.
    pub(super) digest: Digest,
    pub(super) epoch: u64,
    pub(super) generation: u64,
    pub(super) seeded: bool,
}

impl Snapshot {
    /// A snapshot without namespaces.
    pub(crate) fn empty(rule: Arc<ScopeRule>) -> Self {
        let entries = Entries::default();
        Self { rule, entries, in_scope: 0, digest: Digest::default(), epoch: 0, generation: 1, seeded: false }
    }

    /// Whether a namespace is managed. This only reads memory, without locks or I/O (scope.md S06).
    pub fn verdict(&self, namespace: &str) -> Verdict {
        if self.rule.is_always_in_scope(namespace) {
            return Verdict::InScope;
        }
        match self.entries.get(namespace) {
            Some(entry) if entry.in_scope => Verdict::InScope,
            Some(_) => Verdict::OutOfScope,
            None => Verdict::Unknown,
        }
    }

    /// The stored state of a namespace.
    pub fn entry(&self, namespace: &str) -> Option<&Entry> {
        self.entries.get(namespace)
    }

    /// The last known metadata of a namespace.
    pub fn namespace(&self, name: &str) -> Option<&Arc<WatchedNamespace>> {
        self.entry(name).map(Entry::namespace)
    }

    /// All namespaces, in any order.
    pub fn namespaces(&self) -> impl Iterator<Item = &Arc<WatchedNamespace>> {
        self.entries.values().map(Entry::namespace)
    }

    /// All namespaces with their names, in any order.
    pub fn entries(&self) -> impl Iterator<Item = (&str, &Entry)> {
        self.entries.iter().map(|(name, entry)| (name.as_ref(), entry))
    }

    /// All known managed namespaces and the operator's own (S09), in any order.
    pub fn matching(&self) -> impl Iterator<Item = &str> {
        let managed = self.entries().filter(|(_, entry)| entry.in_scope).map(|(name, _)| name);

        // The operator's namespace is managed even before it is observed.
        let own = self.rule.operator_namespace();
        let unobserved_own = if own.is_empty() || self.entries.contains_key(own) { None } else { Some(own) };
        unobserved_own.into_iter().chain(managed)
    }

    /// How many known namespaces have this verdict, without the operator's own.
    pub fn count(&self, verdict: Verdict) -> usize {
        match verdict {
            Verdict::InScope => {
                let has_own = self.entries.contains_key(self.rule.operator_namespace());
                self.in_scope - usize::from(has_own)
            }
            Verdict::OutOfScope => self.entries.size() - self.in_scope,
            Verdict::Unknown => 0,
        }
    }

    /// A digest of the rule, the namespaces and their verdicts. It is the same on all replicas with the same state
    /// (S51).
    pub fn digest(&self) -> Digest {
        self.digest.with(Digest::of_rule(&format!("{}\0{}", self.rule.operator_namespace(), self.rule)))
    }

    /// The sequence number of this snapshot in this process.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// How many rules this process has used: 1 until the scope is changed.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Whether the snapshot has the first complete list. Before that list, any namespace can be missing.
    pub fn is_seeded(&self) -> bool {
        self.seeded
    }

    /// The rule of this snapshot.
    pub fn rule(&self) -> &Arc<ScopeRule> {
        &self.rule
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use jiff::Timestamp;

    use super::*;
    use crate::{
        scope::{Index, Pick},
        testing::seen,
    };

    fn namespace(name: &str, version: u64) -> WatchedNamespace {
        seen(name, &format!("uid-{name}"), version, &std::collections::BTreeMap::new())
    }

    fn listed(rule: ScopeRule, names: &[&str]) -> Index {
        let mut index = Index::new(rule);
        index.relist_begins();
        for name in names {
            index.relist_holds(namespace(name, 1));
        }
        index.relist_done();
        index.publish(Timestamp::UNIX_EPOCH);
        index
    }

    #[test]
    fn s06_a_loaded_snapshot_does_not_change() {
        let pick = Pick::Named(["pay".to_owned()].into());
        let mut index = listed(ScopeRule::new("ops", pick), &["pay", "other"]);
        let loaded = index.snapshot();
        let answers =
            |snapshot: &Snapshot| ["pay", "other", "never-seen", "ops", ""].map(|name| snapshot.verdict(name));
        let expected = [Verdict::InScope, Verdict::OutOfScope, Verdict::Unknown, Verdict::InScope, Verdict::InScope];
        assert_eq!(answers(&loaded), expected);
        // The writer changes everything and publishes it. A loaded snapshot stays the same on any thread.
        index.set_rule(ScopeRule::new("ops", Pick::Named(["other".to_owned()].into())));
        index.delete(&namespace("pay", 2));
        std::thread::scope(|scope| {
            let reader = scope.spawn(|| answers(&loaded));
            index.publish(Timestamp::UNIX_EPOCH);
            assert_eq!(reader.join().unwrap(), expected);
        });
        assert_eq!(answers(&loaded), expected);
        assert_eq!(
            answers(&index.snapshot()),
            [Verdict::Unknown, Verdict::InScope, Verdict::Unknown, Verdict::InScope, Verdict::InScope]
        );
    }

    #[test]
    fn s09_matching_has_known_namespaces_and_the_operators_own_each_once() {
        let names = |index: &Index| index.snapshot().matching().map(str::to_owned).collect::<Vec<_>>();
        let index = listed(ScopeRule::new("ops", Pick::Every), &["pay", "ops", "kube-system"]);
        let found = names(&index);
        assert_eq!(found.len(), 3, "each once: {found:?}");
        assert_eq!(BTreeSet::from_iter(found), BTreeSet::from(["pay", "ops", "kube-system"].map(str::to_owned)));
        let two = ScopeRule::new("ops", Pick::Named(["pay".to_owned(), "not-there".to_owned()].into()));
        assert_eq!(
            BTreeSet::from_iter(names(&listed(two, &["pay", "other"]))),
            BTreeSet::from(["pay", "ops"].map(str::to_owned))
        );
        assert_eq!(names(&listed(ScopeRule::new("", Pick::Every), &[])), Vec::<String>::new());
    }
}
