//! Property tests of the index with random histories of a small cluster.

use std::collections::{BTreeMap, BTreeSet};

use proptest::{collection::vec, prelude::*, sample::Index as Choice};

use super::*;
use crate::testing::seen;

const OWN: &str = "nsclass-system";
const NAMES: [&str; 4] = ["blue", "green", "red", OWN];
const TEAMS: [&str; 3] = ["a", "b", "c"];

/// An event in the cluster or in the process that watches it.
#[derive(Clone, Debug)]
enum Event {
    /// A namespace is created or labelled.
    Label(usize, usize),
    Remove(usize),
    /// The watch delivers any earlier event, possibly not for the first time.
    Tell(Choice),
    /// A list begins and fails after this many namespaces.
    BrokenRelist(usize),
    /// A complete list, with an event in the middle of it.
    Relist(Choice),
    SetRule(usize),
    Publish,
}

fn event() -> impl Strategy<Value = Event> {
    let name = 0..NAMES.len();
    prop_oneof![
        5 => (name.clone(), 0..TEAMS.len()).prop_map(|(name, team)| Event::Label(name, team)),
        2 => name.clone().prop_map(Event::Remove),
        8 => any::<Choice>().prop_map(Event::Tell),
        1 => name.prop_map(Event::BrokenRelist),
        1 => any::<Choice>().prop_map(Event::Relist),
        1 => (0..4_usize).prop_map(Event::SetRule),
        4 => Just(Event::Publish),
    ]
}

fn rule(number: usize) -> ScopeRule {
    let values = |teams: &[&str]| teams.iter().map(|&team| team.to_owned()).collect::<Vec<_>>();
    let in_teams = |teams: &[&str]| {
        let expression = k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelectorRequirement {
            key: "team".into(),
            operator: "In".into(),
            values: Some(values(teams)),
        };
        let selector = k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector {
            match_expressions: Some(vec![expression]),
            ..Default::default()
        };
        Pick::Selected(Selector::compile(&selector).unwrap())
    };
    let pick = match number {
        0 => in_teams(&["a"]),
        1 => in_teams(&["a", "b"]),
        2 => Pick::Named(["blue".to_owned(), "red".to_owned()].into()),
        _ => Pick::Every,
    };
    ScopeRule::new(OWN, pick)
}

#[derive(Clone, Debug)]
struct Namespace {
    name: &'static str,
    uid: String,
    revision: u64,
    labels: BTreeMap<String, String>,
}

impl Namespace {
    fn seen(&self) -> WatchedNamespace {
        seen(self.name, &self.uid, self.revision, &self.labels)
    }
}

/// The cluster, its history, and the index, which knows a part of it.
struct World {
    live: BTreeMap<&'static str, Namespace>,
    history: Vec<(bool, Namespace)>,
    revision: u64,
    rule: ScopeRule,
    index: Index,
}

impl World {
    fn new() -> Self {
        Self { live: BTreeMap::new(), history: Vec::new(), revision: 0, rule: rule(0), index: Index::new(rule(0)) }
    }

    fn happen(&mut self, event: &Event) {
        match event {
            Event::Label(name, team) => {
                self.revision += 1;
                let name = NAMES[*name];
                let uid = self.live.get(name).map_or_else(|| format!("uid-{}", self.revision), |n| n.uid.clone());
                let labels = [("team".to_owned(), TEAMS[*team].to_owned())].into();
                let namespace = Namespace { name, uid, revision: self.revision, labels };
                self.live.insert(name, namespace.clone());
                self.history.push((true, namespace));
            }
            Event::Remove(name) => {
                if let Some(mut namespace) = self.live.remove(NAMES[*name]) {
                    self.revision += 1;
                    namespace.revision = self.revision;
                    self.history.push((false, namespace));
                }
            }
            Event::Tell(choice) => self.tell(*choice),
            Event::BrokenRelist(after) => {
                self.index.relist_begins();
                self.live.values().take(*after).for_each(|namespace| self.index.relist_holds(namespace.seen()));
            }
            Event::Relist(choice) => {
                self.index.relist_begins();
                let live: Vec<_> = self.live.values().cloned().collect();
                for (i, namespace) in live.iter().enumerate() {
                    if i == 1 {
                        self.tell(*choice);
                    }
                    self.index.relist_holds(namespace.seen());
                }
                self.index.relist_done();
            }
            Event::SetRule(number) => {
                let before = std::mem::replace(&mut self.rule, rule(*number));
                let now = rule(*number);
                assert_eq!(self.index.set_rule(now), before != self.rule);
            }
            Event::Publish => self.publish(),
        }
    }

    fn tell(&mut self, choice: Choice) {
        if !self.history.is_empty() {
            let (is_there, namespace) = &self.history[choice.index(self.history.len())];
            if *is_there { self.index.apply(namespace.seen()) } else { self.index.delete(&namespace.seen()) }
        }
    }

    /// Publishes, and checks the changes against the two snapshots.
    fn publish(&mut self) {
        let before = self.index.snapshot();
        let Some(published) = self.index.publish(NOW) else { return };
        let after = published.snapshot;
        assert_eq!(after.epoch(), before.epoch() + 1);
        let changes = &published.changes;
        let told: BTreeMap<_, _> = changes.iter().map(|change| (&*change.namespace, change.direction)).collect();
        assert_eq!(told.len(), changes.len(), "told twice: {changes:?}");
        let expected = NAMES.into_iter().filter_map(|name| {
            let old = before.entry(name);
            let new = after.entry(name);
            let seen = |entry: Option<&Entry>| entry.map(|entry| (entry.revision, entry.in_scope));
            let is_same = old.zip(new).is_some_and(|(old, new)| old.uid() == new.uid());
            let known = is_same || before.rule().is_always_in_scope(name);
            let verdict = if known { before.verdict(name) } else { Verdict::Unknown };
            let direction = Direction::between(verdict, after.verdict(name)).filter(|_| new.is_some());
            (seen(old) != seen(new) || direction.is_some()).then_some((name, direction))
        });
        assert_eq!(told, expected.collect());
        for change in changes {
            assert_eq!(change.epoch, after.epoch());
            if change.direction.is_some() {
                let last = after.entry(&change.namespace).and_then(Entry::last_flip);
                assert_eq!(last.map(|last| last.direction), change.direction);
            }
        }
        check_counts(&after);
    }

    /// Compares the index with that of a new process.
    fn check_as_rebuilt(&mut self) {
        self.publish();
        let mine = self.index.snapshot();
        let mut fresh = Index::new(ScopeRule::clone(mine.rule()));
        fresh.relist_begins();
        self.live.values().for_each(|namespace| fresh.relist_holds(namespace.seen()));
        fresh.relist_done();
        let rebuilt = fresh.publish(NOW).unwrap().snapshot;
        for name in NAMES.into_iter().chain(["", "never"]) {
            assert_eq!(mine.verdict(name), rebuilt.verdict(name), "{name}");
            assert_eq!(mine.entry(name).map(Entry::uid), rebuilt.entry(name).map(Entry::uid), "{name}");
        }
        assert_eq!(mine.digest(), rebuilt.digest());
        check_counts(&mine);
    }
}

const NOW: jiff::Timestamp = jiff::Timestamp::UNIX_EPOCH;

/// The stored counts are correct, and the operator's own namespace is always in scope (S04, S09).
fn check_counts(snapshot: &Snapshot) {
    let others = || snapshot.entries().filter(|(name, _)| *name != OWN);
    let in_scope = others().filter(|(_, entry)| entry.is_in_scope()).count();
    assert_eq!(snapshot.count(Verdict::InScope), in_scope);
    assert_eq!(snapshot.count(Verdict::InScope) + snapshot.count(Verdict::OutOfScope), others().count());
    assert_eq!(snapshot.verdict(OWN), Verdict::InScope);
    assert_eq!(snapshot.verdict(""), Verdict::InScope);
    let matching: Vec<_> = snapshot.matching().collect();
    let distinct: BTreeSet<_> = matching.iter().copied().collect();
    assert_eq!(matching.len(), distinct.len());
    assert!(distinct.contains(OWN) && !distinct.contains(""));
    assert!(distinct.iter().all(|name| snapshot.verdict(name) == Verdict::InScope));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(600))]

    #[test]
    fn s08_any_order_of_events_and_incomplete_lists_give_the_result_of_a_rebuild(
        events in vec(event(), 1..40),
        order in vec(any::<Choice>(), 0..40),
    ) {
        let mut world = World::new();
        for event in &events {
            world.happen(event);
        }
        // Deliver all events, in any order.
        let mut rest: Vec<usize> = (0..world.history.len()).collect();
        for choice in &order {
            if !rest.is_empty() {
                let next = rest.swap_remove(choice.index(rest.len()));
                let (is_there, namespace) = world.history[next].clone();
                if is_there { world.index.apply(namespace.seen()) } else { world.index.delete(&namespace.seen()) }
            }
        }
        for next in rest {
            let (is_there, namespace) = world.history[next].clone();
            if is_there { world.index.apply(namespace.seen()) } else { world.index.delete(&namespace.seen()) }
        }
        world.check_as_rebuilt();
        // Delivering them again changes nothing.
        let before = world.index.snapshot().epoch();
        for (is_there, namespace) in world.history.clone() {
            if is_there { world.index.apply(namespace.seen()) } else { world.index.delete(&namespace.seen()) }
        }
        world.publish();
        prop_assert_eq!(world.index.snapshot().epoch(), before);
    }

    #[test]
    fn s08_a_complete_list_alone_gives_the_result_of_a_rebuild(events in vec(event(), 1..40)) {
        let mut world = World::new();
        for event in &events {
            world.happen(event);
        }
        let live: Vec<_> = world.live.values().cloned().collect();
        world.index.relist_begins();
        for namespace in &live {
            world.index.relist_holds(namespace.seen());
        }
        world.index.relist_done();
        world.check_as_rebuilt();
    }

    #[test]
    fn fault09_an_incomplete_list_changes_nothing(
        events in vec(event(), 1..30),
        after in 0..NAMES.len(),
    ) {
        let mut world = World::new();
        for event in &events {
            world.happen(event);
        }
        world.publish();
        let before = world.index.snapshot();
        world.happen(&Event::BrokenRelist(after));
        prop_assert!(world.index.publish(NOW).is_none());
        for name in NAMES {
            prop_assert_eq!(world.index.snapshot().verdict(name), before.verdict(name));
        }
    }
}

fn namespace(name: &'static str, uid: &str, revision: u64, team: &str) -> Namespace {
    let labels = [("team".to_owned(), team.to_owned())].into();
    Namespace { name, uid: uid.into(), revision, labels }
}

/// Namespaces that entered or left the scope, by name.
fn flips(published: Option<Published>) -> Vec<(String, Direction)> {
    let changes = published.into_iter().flat_map(|published| published.changes);
    let mut flips: Vec<_> =
        changes.filter_map(|change| Some((change.namespace.to_string(), change.direction?))).collect();
    flips.sort();
    flips
}

#[test]
fn s05_a_namespace_that_was_never_seen_is_unknown_even_after_a_complete_list() {
    let mut index = Index::new(rule(0));
    assert_eq!(index.snapshot().verdict("blue"), Verdict::Unknown);
    assert!(!index.snapshot().is_seeded());
    index.relist_begins();
    index.relist_done();
    let snapshot = index.publish(NOW).unwrap().snapshot;
    assert!(snapshot.is_seeded());
    assert_eq!(snapshot.verdict("blue"), Verdict::Unknown);
}

#[test]
fn s01_without_a_rule_every_namespace_is_in_scope_from_the_start() {
    let mut index = Index::new(rule(3));
    assert_eq!(index.snapshot().verdict("never"), Verdict::InScope);
    index.apply(namespace("blue", "1", 1, "b").seen());
    assert_eq!(flips(index.publish(NOW)), []);
}

#[test]
fn s07_a_recreated_namespace_was_unknown_before() {
    let mut index = Index::new(rule(0));
    index.apply(namespace("blue", "1", 1, "a").seen());
    assert_eq!(flips(index.publish(NOW)), [("blue".to_owned(), Direction::Appeared)]);
    // Deleted and recreated between two lists, so there is no event for the deletion.
    index.relist_begins();
    index.relist_holds(namespace("blue", "2", 3, "a").seen());
    index.relist_done();
    assert_eq!(flips(index.publish(NOW)), [("blue".to_owned(), Direction::Appeared)]);
    assert_eq!(index.snapshot().entry("blue").unwrap().uid(), "2");
    // Late events of the first one change nothing.
    index.apply(namespace("blue", "1", 2, "b").seen());
    index.delete(&namespace("blue", "1", 2, "b").seen());
    assert!(index.publish(NOW).is_none());
}

#[test]
fn s10_a_new_rule_is_a_new_generation_and_reports_the_difference() {
    let mut index = Index::new(rule(0));
    for (name, revision, team) in [("blue", 1, "a"), ("green", 2, "b"), ("red", 3, "c")] {
        index.apply(namespace(name, name, revision, team).seen());
    }
    index.publish(NOW);
    assert!(!index.set_rule(rule(0)));
    assert!(index.publish(NOW).is_none());
    assert!(index.set_rule(rule(2)));
    assert_eq!(flips(index.publish(NOW)), [("red".to_owned(), Direction::Entered)]);
    assert_eq!(index.snapshot().generation(), 2);
    assert!(index.set_rule(rule(3)), "every namespace");
    assert_eq!(flips(index.publish(NOW)), [("green".to_owned(), Direction::Entered)]);
    index.set_rule(rule(0));
    let left = ["green", "red"].map(|name| (name.to_owned(), Direction::Left));
    assert_eq!(flips(index.publish(NOW)), left);
}

#[test]
fn fault19_after_ten_thousand_label_changes_the_last_label_wins() {
    let mut index = Index::new(rule(0));
    let names: Vec<String> = (0..10_000).map(|i| format!("n{i}")).collect();
    let mut revision = 0;
    let mut relabel = |index: &mut Index, team: &str| {
        let labels = [("team".to_owned(), team.to_owned())].into();
        for name in &names {
            revision += 1;
            index.apply(seen(name, name, revision, &labels));
        }
    };
    relabel(&mut index, "a");
    assert_eq!(flips(index.publish(NOW)).len(), 10_000);
    for team in ["b", "a", "c", "a", "b"] {
        relabel(&mut index, team);
    }
    let last = flips(index.publish(NOW));
    assert_eq!(last.len(), 10_000, "one flip a namespace, however many changes");
    assert!(last.iter().all(|(_, direction)| *direction == Direction::Left));
    let counts = [Verdict::InScope, Verdict::OutOfScope].map(|verdict| index.snapshot().count(verdict));
    assert_eq!(counts, [0, 10_000]);
    relabel(&mut index, "c");
    assert_eq!(flips(index.publish(NOW)), [], "these labels do not cross the edge");
}

#[test]
fn s12_a_list_replaces_what_was_known_before_it_also_with_lower_versions() {
    let mut index = Index::new(rule(0));
    index.apply(namespace("blue", "1", 8, "a").seen());
    index.delete(&namespace("red", "2", 9, "a").seen());
    index.relist_begins();
    index.relist_holds(namespace("blue", "1", 3, "b").seen());
    index.relist_holds(namespace("red", "2", 4, "a").seen());
    index.relist_done();
    index.apply(namespace("red", "2", 5, "b").seen());
    let snapshot = index.publish(NOW).unwrap().snapshot;
    assert_eq!(["blue", "red"].map(|name| snapshot.entry(name).map(|entry| entry.revision)), [Some(3), Some(5)]);
}

#[test]
fn s10_a_rule_that_changes_during_a_list_holds_for_the_whole_list() {
    let mut index = Index::new(rule(3));
    index.relist_begins();
    index.relist_holds(namespace("green", "1", 1, "b").seen());
    index.relist_holds(namespace("blue", "2", 2, "a").seen());
    index.set_rule(rule(0));
    index.relist_done();
    let snapshot = index.publish(NOW).unwrap().snapshot;
    assert_eq!(["blue", "green"].map(|name| snapshot.entry(name).unwrap().in_scope), [true, false]);
}
