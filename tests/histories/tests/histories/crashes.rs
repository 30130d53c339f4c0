//! Property tests of `nsclass_reconcile::namespace` with random histories. A small model of a cluster executes the steps, loses
//! responses, and interrupts passes. The suites in `tests/` use a real server.

use std::collections::BTreeSet;

use nsclass_reconcile::{
    namespace::Requeue,
    request::{Outcome, Step},
};
use nsclass_shared::{api::OnDelete, scope::Verdict};
use proptest::{
    collection::{btree_set, vec},
    prelude::*,
};

use crate::one_namespace::{Event, GRANTS, RESTRICTION, World};

/// A grant with a finalizer is emptied once, and not again by each pass that checks whether it is gone.
#[test]
fn c41_a_grant_with_a_finalizer_is_emptied_once() {
    let mut world = World::default();
    let grant = crate::one_namespace::GRANT;
    for event in [Event::Edit(1, [grant].into(), 0), Event::Label(Some(1)), Event::AddFinalizer(grant)] {
        world.apply(&event);
        world.settle();
    }
    world.apply(&Event::Edit(1, [crate::one_namespace::RESTRICTION].into(), 0));
    let steps = (0..5).flat_map(|_| world.steps_of_one_pass_here());
    assert_eq!(steps.filter(|step| matches!(step, Step::Revoke { .. })).count(), 1);
    assert!(world.content_of(grant).is_some(), "its finalizer keeps it");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(nsclass_needs::size(100, 400)))]

    /// Wherever a pass is interrupted, and whichever responses are lost, the result is that of an uninterrupted run.
    /// After every step, the model checks that all objects of ours are in the inventory.
    #[test]
    fn fault01_an_interrupted_pass_has_the_same_result_when_repeated(
        events in vec(crate::one_namespace::event(), 1..12),
        cuts in vec((0_usize..14, any::<bool>()), 0..12),
    ) {
        let mut calm = World::default();
        let mut stormy = World::default();
        for (i, event) in events.iter().enumerate() {
            calm.apply(event);
            stormy.apply(event);
            calm.settle();
            if let Some(&(after, lose_answer)) = cuts.get(i) {
                stormy.run_cut(after, lose_answer);
            }
            stormy.settle();
            prop_assert_eq!(calm.summary(), stormy.summary(), "after {:?}", &events[..=i]);
        }
    }

    /// The same is true if another event interrupts a pass.
    #[test]
    fn fault01_events_during_a_pass_do_not_change_the_result(
        history in vec((crate::one_namespace::event(), 0_usize..14, any::<bool>()), 1..14),
    ) {
        let mut world = World::default();
        for (event, after, lose_answer) in &history {
            world.apply(event);
            world.run_cut(*after, *lose_answer);
        }
        world.apply(&Event::ReleaseFinalizers);
        world.apply(&Event::Scope(true));
        world.settle();
        // If a pass dies between an apply and its record, and the class is reverted, only the live object shows the
        // difference.
        world.verify();
        world.settle();
        world.check_converged();
    }

    /// A namespace that waits keeps its objects. Afterwards, it has the same result as one that did not wait.
    #[test]
    fn c47_a_waiting_namespace_keeps_its_objects_until_its_turn(events in vec(crate::one_namespace::event(), 1..12)) {
        let (mut calm, mut waits) = (World::default(), World::default());
        waits.removals_wait = true;
        for event in &events {
            calm.apply(event);
            calm.settle();
            waits.apply(event);
            // The model fails if a namespace is emptied before its turn.
            waits.settle();
        }
        waits.removals_wait = false;
        for world in [&mut calm, &mut waits] {
            world.apply(&Event::Scope(true));
            world.apply(&Event::ReleaseFinalizers);
            world.apply(&Event::Later);
            world.settle();
            world.check_converged();
        }
    }

    /// Waiting objects are kept, however often the namespace is reconciled.
    #[test]
    fn c47_waiting_objects_are_kept_over_any_number_of_passes(
        before in btree_set(0_usize..6, 1..6), after in btree_set(0_usize..6, 1..6), class in 0_usize..2,
    ) {
        let mut world = World::default();
        world.apply(&Event::Edit(0, before, 0));
        world.apply(&Event::Label(Some(0)));
        world.settle();
        world.removals_wait = true;
        world.apply(&Event::Edit(class, after, 1));
        world.apply(&Event::Label(Some(class)));
        world.steps_of_one_pass_here();
        let left = world.objects();
        world.settle();
        world.apply(&Event::Later);
        world.settle();
        let there = world.objects();
        prop_assert!(left.iter().all(|object| there.contains(object)), "{left:?} became {there:?}");
        world.removals_wait = false;
        world.settle();
        world.check_converged();
    }

    /// A namespace is marked as soon as its guardrails exist, and stays so until it leaves its class.
    #[test]
    fn c67_a_namespace_is_marked_once_its_guardrails_exist(
        items in btree_set(0_usize..6, 1..6), failing in btree_set(0_usize..6, 0..4),
    ) {
        let guardrail = crate::one_namespace::RESTRICTION;
        let mut world = World::default();
        let mut protected_after = |events: Vec<Event>| {
            for event in &events {
                world.apply(event);
            }
            world.settle();
            world.is_protected()
        };
        let begins = [Event::Edit(0, items.clone(), 0), Event::Failing(failing.clone()), Event::Label(Some(0))];
        prop_assert_eq!(protected_after(begins.into()), !(items.contains(&guardrail) && failing.contains(&guardrail)));
        prop_assert!(protected_after(vec![Event::Failing(BTreeSet::new())]));
        prop_assert!(protected_after(vec![Event::Edit(0, items, 1), Event::Failing([guardrail].into())]));
        prop_assert!(protected_after(vec![Event::Label(None)]));
        prop_assert!(!protected_after(vec![Event::Later]));
    }

    /// A failed item does not affect other items, except that old guardrails and the first grants wait for new guardrails.
    #[test]
    fn c36_a_failed_item_does_not_affect_others(
        before in btree_set(0_usize..6, 1..6), after in btree_set(0_usize..6, 1..6), failing in btree_set(0_usize..6, 1..4),
    ) {
        let run = |failing: BTreeSet<usize>| {
            let mut world = World::default();
            world.apply(&Event::Edit(0, before.clone(), 0));
            world.apply(&Event::Label(Some(0)));
            world.settle();
            world.apply(&Event::Failing(failing));
            world.apply(&Event::Edit(0, after.clone(), 1));
            world.settle();
            world
        };
        let (sound, failed) = (run(BTreeSet::new()), run(failing.clone()));
        for item in (0..6).filter(|item| !failing.contains(item)) {
            let is_kept_restriction = item == RESTRICTION && !after.contains(&item);
            let lacks_guardrail = after.contains(&RESTRICTION) && failed.content_of(RESTRICTION).is_none();
            if lacks_guardrail && GRANTS.contains(&item) && !GRANTS.iter().any(|grant| before.contains(grant)) {
                prop_assert_eq!(failed.content_of(item), None, "item {}", item);
            } else if !is_kept_restriction {
                prop_assert_eq!(sound.content_of(item), failed.content_of(item), "item {}", item);
            }
        }
        for item in failing.iter().filter(|item| before.contains(item) && after.contains(item)) {
            prop_assert!(failed.content_of(*item).is_some(), "item {} cannot be rendered, and was removed", item);
        }
    }

    #[test]
    fn c31_in_the_desired_state_there_are_no_steps(events in vec(crate::one_namespace::event(), 1..12)) {
        let mut world = World::default();
        for event in &events {
            world.apply(event);
        }
        world.settle();
        prop_assert_eq!(world.steps_of_one_pass(), vec![]);
    }

    /// One pass that checks our objects undoes all changes by others, and then there is nothing more to do.
    #[test]
    fn c34_one_pass_repairs_all_changes_by_others(
        items in btree_set(0_usize..6, 1..5), drifts in vec(crate::one_namespace::drift(), 1..8),
    ) {
        let mut world = World::default();
        world.apply(&Event::Edit(0, items, 0));
        world.apply(&Event::Label(Some(0)));
        world.settle();
        for drift in &drifts {
            world.apply(drift);
        }
        world.heal();
        prop_assert_eq!(world.remaining_drift(), Vec::<String>::new());
        world.check_converged();
        prop_assert_eq!(world.steps_of_one_pass(), vec![]);
    }

    /// Objects are repaired even if the class is invalid, or if the namespace requests a class that does not exist.
    #[test]
    fn c50_objects_are_repaired_while_nothing_new_can_be_applied(
        items in btree_set(0_usize..6, 1..5), drifts in vec(crate::one_namespace::drift(), 1..8), absent: bool,
    ) {
        let mut world = World::default();
        world.apply(&Event::Edit(0, items, 0));
        world.apply(&Event::Label(Some(0)));
        world.settle();
        world.apply(&if absent { Event::Label(Some(1)) } else { Event::Failing((0..6).collect()) });
        world.settle();
        for drift in &drifts {
            world.apply(drift);
        }
        world.heal();
        prop_assert_eq!(world.remaining_drift(), Vec::<String>::new());
        prop_assert_eq!(world.steps_of_one_pass(), vec![]);
        // Nothing is left to repair afterwards.
        world.apply(&if absent { Event::Label(Some(0)) } else { Event::Failing(BTreeSet::new()) });
        world.settle();
        world.check_converged();
    }
}

#[test]
fn c36_a_pass_with_outdated_input_ends_and_is_retried_with_backoff() {
    let mut world = World::default();
    world.apply(&Event::Edit(0, [1].into(), 0));
    world.apply(&Event::Label(Some(0)));
    let pass = world.pass(world.observe(), |_, number, step| {
        assert!(number == 1 && matches!(step, Step::WriteBinding(_)), "{step:?}");
        Some(Outcome::Stale)
    });
    let pass = pass.unwrap();
    assert_eq!(pass.report().requeue, Requeue::Backoff);
}

/// Histories. The process dies while it handles the last event.
fn scenarios() -> Vec<(&'static str, Vec<Event>)> {
    let everything = || (0..6).collect();
    let filled = || vec![Event::Edit(0, everything(), 0), Event::Label(Some(0))];
    let with = |mut events: Vec<Event>, more: Vec<Event>| {
        events.extend(more);
        events
    };
    vec![
        ("first convergence", filled()),
        ("an edit that changes content", with(filled(), vec![Event::Edit(0, everything(), 1)])),
        (
            "an edit that grows",
            vec![Event::Edit(0, [1].into(), 0), Event::Label(Some(0)), Event::Edit(0, everything(), 1)],
        ),
        ("an edit that shrinks", with(filled(), vec![Event::Edit(0, [1, 4].into(), 1)])),
        ("a switch", with(filled(), vec![Event::Edit(1, [0, 1, 5].into(), 0), Event::Label(Some(1))])),
        ("opting out", with(filled(), vec![Event::Label(None), Event::Later])),
        ("a class deleted", with(filled(), vec![Event::DeleteClass(0)])),
        ("the end of a deleted class", with(filled(), vec![Event::DeleteClass(0), Event::Later])),
        (
            "a class deleted that leaves its objects",
            with(filled(), vec![Event::SetOnDelete(0, OnDelete::Orphan), Event::DeleteClass(0), Event::Later]),
        ),
        ("a namespace deleted", with(filled(), vec![Event::DeleteNamespace])),
        ("a namespace made again", with(filled(), vec![Event::DeleteNamespace, Event::MakeNamespace])),
        (
            "a deletion that a finalizer blocks",
            with(filled(), vec![Event::AddFinalizer(2), Event::Edit(0, [1].into(), 1)]),
        ),
        (
            "an unmanaged object with the name of an item",
            vec![Event::ForeignObject(1), Event::Edit(0, everything(), 0), Event::Label(Some(0))],
        ),
    ]
}

/// The process dies before each step and after each step, or loses the response to each step, and dies a second time at
/// every point of the following pass.
#[test]
fn fault01_a_crash_at_any_point_does_not_change_the_result() {
    for (name, events) in scenarios() {
        let (last, before) = events.split_last().unwrap();
        let mut start = World::default();
        for event in before {
            start.apply(event);
            start.settle();
        }
        start.apply(last);
        assert!(!start.steps_of_one_pass().is_empty(), "{name}: there are no steps to interrupt");
        let mut calm = start.clone();
        calm.settle();
        let crashes = |world: &World| -> Vec<(usize, bool)> {
            let steps = world.steps_of_one_pass().len() + 2;
            (0..=steps).flat_map(|after| [(after, false), (after, true)]).collect()
        };
        for (after, lost) in crashes(&start) {
            let mut once = start.clone();
            once.run_cut(after, lost);
            for (again, lost_again) in crashes(&once) {
                let mut twice = once.clone();
                twice.run_cut(again, lost_again);
                twice.settle();
                assert_eq!(
                    twice.summary(),
                    calm.summary(),
                    "{name}: cut after {after} steps (answer lost: {lost}), then after {again} (answer lost: {lost_again})"
                );
            }
        }
    }
}

/// A namespace with one object, ready.
fn settled() -> World {
    let mut world = World::default();
    world.apply(&Event::Edit(0, [1].into(), 0));
    world.apply(&Event::Label(Some(0)));
    world.settle();
    world
}

#[test]
fn c08_s35_a_namespace_that_leaves_the_scope_is_released_and_taken_over_when_it_returns() {
    let mut world = settled();
    world.apply(&Event::Scope(false));
    let steps = world.steps_of_one_pass();
    let [Step::WriteBinding(given_up)] = steps.as_slice() else { panic!("{steps:?}") };
    assert_eq!(given_up.spec.instance, "");
    let conditions = &given_up.status.as_ref().unwrap().conditions;
    let in_scope = conditions.iter().find(|c| c.type_ == "InScope").unwrap();
    assert_eq!((in_scope.status.as_str(), in_scope.reason.as_str()), ("False", "OutOfScope"));
    world.settle();
    // Removing the label and editing the class have no effect outside the scope.
    world.apply(&Event::Edit(0, [2].into(), 1));
    world.apply(&Event::Label(None));
    assert_eq!(world.steps_of_one_pass(), vec![]);
    world.apply(&Event::Label(Some(0)));
    world.apply(&Event::Scope(true));
    let steps = world.steps_of_one_pass();
    let [Step::WriteBinding(taken)] = steps.as_slice() else { panic!("{steps:?}") };
    assert_eq!(taken.spec.instance, "default");
    world.settle();
    world.check_converged();
}

#[test]
fn c03_a_recreated_class_with_fewer_items_uses_on_delete_of_the_previous_class() {
    let mut world = World::default();
    for event in [
        Event::Edit(0, [1, 2, 4].into(), 0),
        Event::SetOnDelete(0, OnDelete::Orphan),
        Event::Label(Some(0)),
        Event::DeleteClass(0),
        Event::Edit(0, [1].into(), 0),
    ] {
        world.apply(&event);
        world.settle();
    }
    assert_eq!(world.objects().len(), 2, "only the grant goes, because the namespace has a class");
    assert!(world.content_of(crate::one_namespace::GRANT).is_none());
    world.apply(&Event::Edit(0, [2].into(), 0));
    world.settle();
    assert_eq!(world.objects().len(), 1, "an edit deletes");
}

#[test]
fn s32_nothing_happens_while_the_scope_is_unknown() {
    let mut world = settled();
    world.apply(&Event::Edit(0, [2].into(), 1));
    let mut observed = world.observe();
    observed.scope = Verdict::Unknown;
    assert!(world.pass(observed, |_, _, _| None).is_some(), "it sends a request");
}

#[test]
fn s34_objects_of_an_existing_namespace_outside_the_scope_are_kept() {
    let mut world = settled();
    let objects = world.objects();
    world.apply(&Event::Scope(false));
    world.settle();
    // Deleting the class and the label must not make the namespace look absent.
    world.apply(&Event::DeleteClass(0));
    world.apply(&Event::Label(None));
    world.apply(&Event::Later);
    world.settle();
    assert_eq!(world.objects(), objects);
    assert_eq!(world.steps_of_one_pass(), vec![]);
}
