//! The tests that use the API server in memory. They are one program, which is linked once.
#![allow(clippy::unwrap_used, clippy::panic, reason = "helpers of tests fail as tests do")]

mod changed_keys;
mod crashes;
mod inputs;
mod named;
mod one_namespace;
mod rollouts;

use nsclass_histories::events::{Event, Timing, history};
use nsclass_histories::model::{CLASSES, Spec};
use nsclass_histories::{World, check_premises, play_random};

/// Histories spend a fifth of their time in the allocator of glibc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[test]
fn c36_c47_c51_c53_c61_c70_c72_c113_c114_the_promises_hold_in_every_history() {
    play_random(200, &history(), |history| {
        let mut world = World::after(history);
        world.finish(CLASSES);
        world.compare_with_new_namespaces();
        create_namespaces_at_bad_times(&mut world);
    });
    check_premises();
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
