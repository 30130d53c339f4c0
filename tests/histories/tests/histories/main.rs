//! The tests that use the API server in memory. They are one program, which is linked once.
#![allow(clippy::unwrap_used, clippy::panic, reason = "helpers of tests fail as tests do")]

mod access;
mod changed_keys;
mod crashes;
mod inputs;
mod instances;
mod named;
mod one_namespace;
mod overrides;
mod rollouts;
mod teams;

use nsclass_histories::{
    Suite, World, check_premises,
    events::{Event, Timing, history},
    model::{CLASS, CLASSES, Item, NAMESPACES, SIZE, Spec},
    play_random,
};
use nsclass_needs::size;

/// Histories spend a fifth of their time in the allocator of glibc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[test]
fn c36_c47_c51_c53_c61_c70_c72_c113_c114_the_promises_hold_in_every_history() {
    play_random(size(60, 200), &history(), |history| {
        let mut world = World::after(history);
        world.finish(CLASSES);
        world.compare_with_new_namespaces();
        create_namespaces_at_bad_times(&mut world);
    });
    rename_and_suspend();
    deselect_and_end_a_dropped_grant();
    check_premises(Suite::AllFeatures);
}

/// A short run can miss these two premises.
fn rename_and_suspend() {
    let spec = Spec { items: vec![Item::Policy, Item::Map], selects: true, ..Spec::default() };
    let other = Spec { selects: false, ..spec.clone() };
    let mut world = World::new([other.clone(), spec.clone(), other]);
    let edit = Event::Write("two", Spec { value: 1, ..spec });
    let renamed = [Event::Select(NAMESPACES.to_vec()), Event::Rename("one", "two"), Event::Later(1)];
    for event in renamed.into_iter().chain([Event::Suspend("two", true), edit, Event::Suspend("two", false)]) {
        world.play(&event, Timing::default());
    }
    world.finish(CLASSES);
}

/// It can miss these too.
fn deselect_and_end_a_dropped_grant() {
    let spec = |items: &[Item]| Spec { items: items.to_vec(), selects: true, orphans: true, ..Spec::default() };
    let mut world = World::new([spec(&[Item::Data]), spec(&[Item::Crew, Item::Grant]), spec(&[Item::Data])]);
    let all = || NAMESPACES.to_vec();
    let dropped = [Event::ExceptUntil(all(), vec![Item::Grant]), Event::Write("one", spec(&[Item::Crew]))];
    let left = [Event::Select(all()), Event::Label(all(), SIZE, None), Event::Later(15), Event::ExceptionsEnd(all())];
    for event in dropped.into_iter().chain(left) {
        world.play(&event, Timing::default());
    }
    world.finish(CLASSES);
}

/// Chance rarely creates a namespace while its revision is lost, or while its class is broken.
fn create_namespaces_at_bad_times(world: &mut World) {
    let recreate = |namespace| Event::Recreate { namespace, from_backup: false, with_binding: false };
    let mut events = Vec::new();
    if let Some(spec) = world.model.classes.get("one").filter(|spec| spec.rolls() && !spec.includes) {
        let edit = Event::Write("one", Spec { value: (spec.value + 1) % 3, ..spec.clone() });
        events.extend([edit, Event::LoseRevisions("one"), recreate("n3")]);
    }
    for event in events.into_iter().chain([Event::Delete("base"), recreate("n4")]) {
        world.play(&event, Timing::default());
    }
}

#[test]
fn c47_a_namespace_that_waits_and_then_gets_another_class_keeps_its_time() {
    let crew = Spec { items: vec![Item::Crew], ..Spec::default() };
    let one = Spec { items: vec![Item::Level], includes: true, ..Spec::default() };
    let mut world = World::new([crew.clone(), one, crew]);
    for event in [Event::Delete("one"), Event::Later(1)] {
        world.play(&event, Timing::default());
    }

    world.play(&Event::Later(4), Timing { classes_first: false, cut: Some(3), killed: true });
    world.play(&Event::Label(vec!["n4"], CLASS, Some("two")), Timing::default());
    assert!(world.operator.servers["n4"].status().unwrap().waits_until.is_some());
}
