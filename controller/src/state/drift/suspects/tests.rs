use std::time::Duration;

use nsclass_reconcile::{
    namespace::{Repair, Requeue},
    object::Failure,
};
use nsclass_shared::reason::Reason;

use super::{super::object_state::Metadata, *};

const OVER_AFTER: Duration = Duration::from_mins(1);

fn object(name: &str) -> ObjectIdentity {
    ObjectIdentity { group: String::new(), kind: "ConfigMap".into(), namespace: Some("pay".into()), name: name.into() }
}

fn entry(name: &str) -> InventoryEntry {
    let mut entry = InventoryEntry::reserved(&object(name), "v1");
    entry.uid = "u".into();
    entry.applied = "rendered-fields".into();
    entry
}

/// The metadata after our apply.
fn as_recorded() -> Metadata {
    Metadata {
        uid: "u".into(),
        rendered: Some("rendered".into()),
        fields: Some("fields".into()),
        ..Metadata::default()
    }
}

/// The state after another client took over our fields.
fn changed(revision: u64) -> ObjectState {
    ObjectState::There(Metadata { fields: None, revision: revision.to_string(), ..as_recorded() })
}

fn report(cleared: &[&str], repaired: &[&str], failed: &[&str]) -> Report {
    let repair =
        |name: &&str| Repair { object: object(name), what: "it was deleted".into(), done: !failed.contains(name) };
    Report {
        failures: failed.iter().map(|name| Failure::of(&object(name), Reason::Forbidden, "no".into())).collect(),
        notes: vec![],
        requeue: Requeue::Rest,
        lost: false,
        created: vec![],
        deleted: vec![],
        kept_with_data: vec![],
        repairs: repaired.iter().chain(failed).map(repair).collect(),
        cleared: cleared.iter().map(|name| object(name)).collect(),
    }
}

#[test]
fn c34_a_suspect_stays_until_a_reconcile_clears_it() {
    let mut all = Suspects::default();
    let now = Instant::now();
    let inventory = [entry("a"), entry("b")];
    assert_eq!(all.note("pay", &object("a"), changed(1), &entry("a"), now), Some(Wake::Now));
    assert_eq!(all.note("pay", &object("a"), changed(1), &entry("a"), now), None, "the same state again");
    assert_eq!(all.begin("pay", now).suspects.keys().collect::<Vec<_>>(), [&object("a")]);
    assert_eq!(all.end("pay", None, &inventory, now), None, "a reconcile that did nothing");
    assert_eq!(all.begin("pay", now).suspects.len(), 1);
    assert_eq!(all.end("pay", Some(&report(&["a"], &[], &[])), &inventory, now), None);
    assert!(all.namespaces.is_empty());
}

#[test]
fn c31_states_reported_during_a_reconcile_are_compared_with_the_inventory_after_it() {
    let mut all = Suspects::default();
    let now = Instant::now();
    all.begin("pay", now);
    let gone = |uid: &str| ObjectState::Gone(uid.into());
    assert_eq!(all.defer_during_pass("pay", &object("a"), gone("u")), None);
    assert_eq!(all.defer_during_pass("pay", &object("b"), gone("v")), None);
    assert_eq!(all.end("pay", None, &[entry("a"), entry("b")], now), Some(Wake::Now));
    assert_eq!(all.begin("pay", now).suspects.keys().collect::<Vec<_>>(), [&object("a")]);
    // An object that is no longer in the inventory is not a suspect.
    all.end("pay", None, &[entry("b")], now);
    assert!(all.namespaces.is_empty());
    assert_eq!(all.defer_during_pass("pay", &object("a"), gone("u")), Some(gone("u")), "no reconcile");
}

#[test]
fn c35_a_conflict_is_reported_immediately_and_its_repairs_are_delayed() {
    let mut all = Suspects::default();
    let now = Instant::now();
    let inventory = [entry("a")];
    let mut wakes = vec![];
    for round in 1..=5 {
        all.note("pay", &object("a"), changed(round), &entry("a"), now);
        assert!(!all.begin("pay", now).suspects[&object("a")].waits);
        wakes.push(all.end("pay", Some(&report(&["a"], &["a"], &[])), &inventory, now));
    }
    // The second repair shows the conflict, so the next reconcile reports it.
    assert_eq!(
        wakes,
        [
            None,
            Some(Wake::Now),
            Some(Wake::At(now + OVER_AFTER)),
            Some(Wake::At(now + OVER_AFTER)),
            Some(Wake::At(now + OVER_AFTER))
        ]
    );
    let Some(Wake::At(due)) = all.note("pay", &object("a"), changed(9), &entry("a"), now) else {
        panic!("the repair must be delayed")
    };
    assert!(due > now);
    let drift = all.begin("pay", now);
    assert!(drift.suspects[&object("a")].waits && drift.contested[&object("a")] == "it was deleted");
    assert_eq!(all.end("pay", Some(&report(&[], &[], &[])), &inventory, now), Some(Wake::At(due)));
    assert!(!all.begin("pay", due).suspects[&object("a")].waits);
    let Some(Wake::At(over)) = all.end("pay", Some(&report(&["a"], &["a"], &[])), &inventory, due) else {
        panic!("no reconcile is due when the conflict is over")
    };
    assert!(over >= due + Duration::from_mins(1));
    assert!(all.begin("pay", over).contested.is_empty());
    assert_eq!(all.end("pay", None, &inventory, over), None);
    assert!(all.namespaces.is_empty());
}

#[test]
fn c35_a_repair_that_becomes_due_during_a_reconcile_gets_the_next_one() {
    let mut all = Suspects::default();
    let start = Instant::now();
    let inventory = [entry("a")];
    for round in 1..=5 {
        all.note("pay", &object("a"), changed(round), &entry("a"), start);
        all.begin("pay", start);
        all.end("pay", Some(&report(&["a"], &["a"], &[])), &inventory, start);
    }
    let due = start + Duration::from_secs(2);
    assert_eq!(all.note("pay", &object("a"), changed(6), &entry("a"), start), Some(Wake::At(due)));

    let after_due = due + Duration::from_millis(1);
    let no_repair = report(&[], &[], &[]);
    assert!(all.begin("pay", start).suspects[&object("a")].waits);
    assert_eq!(all.end("pay", Some(&no_repair), &inventory, after_due), Some(Wake::At(due)));

    // If that reconcile repairs nothing either, as in a suspension, the controller rests.
    assert!(!all.begin("pay", after_due).suspects[&object("a")].waits);
    assert_eq!(all.end("pay", Some(&no_repair), &inventory, after_due), Some(Wake::At(start + OVER_AFTER)));
}

#[test]
fn c35_a_conflict_ends_when_repairs_stop_although_the_changes_go_on() {
    let mut all = Suspects::default();
    let start = Instant::now();
    let inventory = [entry("a")];
    let mut change_and_reconcile = |second: u64, repaired: &[&str]| {
        let now = start + Duration::from_secs(second);
        all.note("pay", &object("a"), changed(second), &entry("a"), now);
        let is_reported = !all.begin("pay", now).contested.is_empty();
        (is_reported, all.end("pay", Some(&report(repaired, repaired, &[])), &inventory, now))
    };
    change_and_reconcile(0, &["a"]);
    change_and_reconcile(1, &["a"]);
    assert_eq!(change_and_reconcile(30, &[]), (true, Some(Wake::At(start + Duration::from_secs(61)))));
    assert_eq!(change_and_reconcile(61, &[]), (true, Some(Wake::Now)));
    assert_eq!(change_and_reconcile(62, &[]), (false, None));
}

#[test]
fn c35_a_repair_after_the_longest_pause_continues_its_conflict() {
    let mut all = Suspects::default();
    let mut now = Instant::now();
    let mut pause = Duration::ZERO;
    for round in 0..12 {
        if let Some(Wake::At(due)) = all.note("pay", &object("a"), changed(round), &entry("a"), now) {
            pause = due - now;
            // The queue is a second late.
            now = due + Duration::from_secs(1);
        }
        assert_eq!(all.begin("pay", now).contested.is_empty(), round < 2, "round {round}");
        all.end("pay", Some(&report(&["a"], &["a"], &[])), &[entry("a")], now);
    }
    assert_eq!(pause, OVER_AFTER);
}

#[test]
fn c36_a_failed_repair_is_retried_with_the_backoff_of_its_namespace() {
    let mut all = Suspects::default();
    let now = Instant::now();
    let inventory = [entry("a")];
    all.note("pay", &object("a"), changed(1), &entry("a"), now);
    all.begin("pay", now);
    assert_eq!(all.end("pay", Some(&report(&[], &[], &["a"])), &inventory, now), None);
    assert_eq!(all.note("pay", &object("a"), changed(2), &entry("a"), now), None);
    assert_eq!(all.begin("pay", now).suspects.len(), 1, "that retry checks it");
}

#[test]
fn c34_a_suspect_that_matches_the_inventory_again_is_checked_once_more() {
    let mut all = Suspects::default();
    let now = Instant::now();
    assert_eq!(all.note("pay", &object("a"), ObjectState::There(as_recorded()), &entry("a"), now), None);
    all.note("pay", &object("a"), changed(1), &entry("a"), now);
    assert_eq!(all.note("pay", &object("a"), ObjectState::There(as_recorded()), &entry("a"), now), Some(Wake::Now));
    assert_eq!(all.note("pay", &object("a"), ObjectState::There(as_recorded()), &entry("a"), now), None);
}

#[test]
fn c34_a_change_that_is_hidden_during_a_reconcile_is_still_checked() {
    let mut all = Suspects::default();
    let now = Instant::now();
    let inventory = [entry("a")];
    all.begin("pay", now);
    for seen in [changed(1), ObjectState::There(as_recorded())] {
        assert_eq!(all.defer_during_pass("pay", &object("a"), seen), None);
    }
    assert_eq!(all.end("pay", None, &inventory, now), Some(Wake::Now));
    assert_eq!(all.begin("pay", now).suspects.len(), 1);
}

#[test]
fn c34_drift_that_a_class_does_not_repair_is_checked_after_each_change_until_it_is_gone() {
    let mut all = Suspects::default();
    let now = Instant::now();
    let inventory = [entry("a")];
    let mut reported = report(&[], &[], &[]);
    reported.failures.push(Failure::of(&object("a"), Reason::Drifted, "changed".into()));
    // No watch reported it.
    all.begin("pay", now);
    assert_eq!(all.end("pay", Some(&reported), &inventory, now), None);
    assert_eq!(all.begin("pay", now).suspects.len(), 1);
    all.end("pay", Some(&reported), &inventory, now);
    let set_back = || changed(2);
    assert_eq!(all.note("pay", &object("a"), set_back(), &entry("a"), now), Some(Wake::Now));
    assert_eq!(all.note("pay", &object("a"), set_back(), &entry("a"), now), None);
    all.begin("pay", now);
    all.end("pay", Some(&report(&["a"], &[], &[])), &inventory, now);
    assert!(all.namespaces.is_empty());
}
