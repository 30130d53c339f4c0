use std::time::Duration;

use proptest::{collection::vec, prelude::*};

use super::*;

fn open_keys() -> Keys {
    let mut keys = Keys::default();
    keys.open();
    keys
}

#[test]
fn s23_a_queue_drops_keys_until_it_is_opened() {
    let mut keys = Keys::default();
    let now = Instant::now();
    keys.add("a");
    keys.add_to("flow", "a");
    keys.add_at("b", now);
    keys.open();
    assert_eq!((keys.take(now), keys.next_due()), (None, None));
    keys.add("a");
    assert_eq!(keys.take(now).as_deref(), Some("a"));
}

#[test]
fn a_key_is_processed_by_one_worker_at_a_time_and_again_if_it_was_added_meanwhile() {
    let mut keys = open_keys();
    let now = Instant::now();
    keys.add("a");
    keys.add("a");
    keys.add("b");
    assert_eq!(keys.take(now).as_deref(), Some("a"));
    keys.add("a");
    assert_eq!(keys.take(now).as_deref(), Some("b"));
    assert_eq!(keys.take(now), None);
    keys.done("a");
    assert_eq!(keys.take(now).as_deref(), Some("a"));
    keys.done("a");
    assert_eq!(keys.take(now), None);
}

#[test]
fn a_key_can_begin_out_of_turn_unless_it_waits_or_is_being_processed() {
    let mut keys = open_keys();
    let now = Instant::now();
    assert!(keys.begin("a") && !keys.begin("a"));
    keys.add("a");
    assert_eq!(keys.take(now), None);
    keys.done("a");
    assert!(!keys.begin("a"));
    assert_eq!(keys.take(now).as_deref(), Some("a"));
}

#[test]
fn c31_a_key_is_followed_while_others_of_its_flow_wait_and_an_urgent_one_never_is() {
    let mut keys = open_keys();
    let now = Instant::now();
    for key in ["a", "b", "c"] {
        keys.add_to("flow", key);
    }
    keys.add("c");
    let taken: Vec<_> = (0..3).filter_map(|_| keys.take(now).map(|key| (keys.is_followed(&key), key))).collect();
    assert_eq!(taken, [(false, "c".to_owned()), (true, "a".to_owned()), (true, "b".to_owned())]);
    assert_eq!(keys.take(now), None);
    assert!(!keys.is_followed("a") && !keys.is_followed("b"));
    assert!(keys.is_busy());
    keys.done("a");
    assert!(keys.is_busy(), "b is the last one of its flow");
    keys.done("b");
    assert!(!keys.is_busy(), "c is urgent");
    keys.add_at("d", now);
    assert_eq!(keys.take(now).as_deref(), Some("d"));
    assert!(!keys.is_busy(), "d was delayed");
}

#[test]
fn the_earlier_due_time_counts_and_an_urgent_add_replaces_it() {
    let mut keys = open_keys();
    let now = Instant::now();
    let soon = now + Duration::from_secs(1);
    let late = now + Duration::from_secs(9);
    keys.add_at("a", late);
    keys.add_at("a", soon);
    keys.add_at("a", late);
    assert_eq!(keys.next_due(), Some(soon));
    assert_eq!(keys.take(now), None);
    assert_eq!(keys.take(soon).as_deref(), Some("a"));
    keys.done("a");
    assert_eq!(keys.take(late), None);
    keys.add_at("a", late);
    keys.add("a");
    assert_eq!(keys.take(now).as_deref(), Some("a"));
    keys.done("a");
    assert_eq!((keys.take(late), keys.next_due()), (None, None));
}

#[test]
fn c36_one_changed_label_and_a_small_class_do_not_wait_for_the_ten_thousand_namespaces_of_another_class() {
    let mut keys = open_keys();
    let now = Instant::now();
    (0..10_000).for_each(|i| keys.add_to("big", &format!("big-{i}")));
    (0..10).for_each(|i| keys.add_to("small", &format!("small-{i}")));
    keys.add("big-9999");
    assert_eq!(keys.take(now).as_deref(), Some("big-9999"), "a label of one of them changed");
    let next: Vec<String> = (0..20).filter_map(|_| keys.take(now)).collect();
    assert_eq!(next.iter().filter(|key| key.starts_with("small")).count(), 10, "{next:?}");
    assert_eq!(keys.depth(), 10_000 - 11);
}

/// An operation on a queue.
#[derive(Clone, Debug)]
enum Event {
    Urgent(u8),
    Bulk(u8, u8),
    Later(u8, u8),
    Take,
    Done,
}

fn events() -> impl Strategy<Value = Vec<Event>> {
    let key = 0..12_u8;
    vec(
        prop_oneof![
            key.clone().prop_map(Event::Urgent),
            (0..3_u8, key.clone()).prop_map(|(flow, key)| Event::Bulk(flow, key)),
            (key, 0..20_u8).prop_map(|(key, at)| Event::Later(key, at)),
            Just(Event::Take),
            Just(Event::Done),
        ],
        0..200,
    )
}

proptest! {
    #[test]
    fn c36_no_key_is_lost_duplicated_or_processed_by_two_workers(events in events()) {
        let mut keys = open_keys();
        let start = Instant::now();
        let mut owed = BTreeSet::new();
        let mut working = Vec::new();
        let name = |key: u8| format!("k{key}");
        for (millis, event) in (0_u64..).zip(events) {
            let now = start + Duration::from_millis(millis);
            match event {
                Event::Urgent(key) => { keys.add(&name(key)); owed.insert(name(key)); }
                Event::Bulk(flow, key) => { keys.add_to(&format!("f{flow}"), &name(key)); owed.insert(name(key)); }
                Event::Later(key, wait) => {
                    keys.add_at(&name(key), now + Duration::from_millis(wait.into()));
                    owed.insert(name(key));
                }
                Event::Take => if let Some(key) = keys.take(now) {
                    prop_assert!(owed.remove(&key), "{key} was not added");
                    prop_assert!(!working.contains(&key), "{key} is already being processed");
                    working.push(key);
                },
                Event::Done => if let Some(key) = working.pop() { keys.done(&key); },
            }
        }
        let end = start + Duration::from_secs(9);
        for key in &working {
            keys.done(key);
        }
        while let Some(key) = keys.take(end) {
            prop_assert!(owed.remove(&key), "{key} was taken twice");
            keys.done(&key);
        }
        prop_assert_eq!(owed, BTreeSet::new());
        prop_assert!(keys.depth() == 0 && keys.flows.is_empty() && keys.turns.is_empty() && keys.due.is_empty());
    }

    #[test]
    fn c36_an_urgent_key_waits_only_for_other_urgent_keys(
        before in 0..40_usize, bulk in 0..400_usize, flows in 1..5_usize,
    ) {
        let mut keys = open_keys();
        let now = Instant::now();
        (0..bulk).for_each(|i| keys.add_to(&format!("f{}", i % flows), &format!("bulk-{i}")));
        (0..before).for_each(|i| keys.add(&format!("urgent-{i}")));
        keys.add("mine");
        let taken = std::iter::from_fn(|| keys.take(now)).position(|key| key == "mine").unwrap();
        let turns_of_others = (before + 1) / usize::try_from(URGENT_IN_A_ROW).unwrap();
        prop_assert!(taken <= before + turns_of_others, "{taken} keys were before it");
    }

    #[test]
    fn c36_each_flow_has_its_turn_despite_urgent_keys_and_longer_flows(
        ahead in 0..20_usize, flows in 0..5_usize,
    ) {
        let mut keys = open_keys();
        let now = Instant::now();
        (0..flows).for_each(|f| (0..500).for_each(|i| keys.add_to(&format!("f{f}"), &format!("f{f}-{i}"))));
        (0..ahead).for_each(|i| keys.add_to("mine", &format!("ahead-{i}")));
        keys.add_to("mine", "mine");
        let mut urgent = 0;
        let taken = std::iter::from_fn(|| {
            // Add urgent keys faster than they are taken.
            (0..8).for_each(|_| { urgent += 1; keys.add(&format!("urgent-{urgent}")); });
            keys.take(now)
        });
        let most = (ahead + 1) * (flows + 1) * (usize::try_from(URGENT_IN_A_ROW).unwrap() + 1);
        let position = taken.take(most + 1).position(|key| key == "mine");
        prop_assert!(position.is_some_and(|p| p < most), "{position:?} of at most {most}");
    }
}
