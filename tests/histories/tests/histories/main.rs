//! The tests that use the API server in memory. They are one program, which is linked once.
#![allow(clippy::unwrap_used, clippy::panic, reason = "helpers of tests fail as tests do")]

mod changed_keys;
mod crashes;
mod named;
mod one_namespace;

use nsclass_histories::events::{Event, Timing, history};
use nsclass_histories::model::CLASSES;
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
        // Chance rarely brings these two together.
        world.play(&Event::Delete("base"), Timing::default());
        world.play(&Event::Recreate { namespace: "n4", from_backup: false, with_binding: false }, Timing::default());
    });
    check_premises();
}
