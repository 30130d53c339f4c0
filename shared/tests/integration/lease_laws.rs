//! Property tests of leader election with random clocks, delays, lost messages, pauses, crashes and releases: there are
//! never two leaders, and when the faults end, there is one (scope.md S40–S42).

use std::time::Duration;

use crate::lease_world::{Faults, World};
use proptest::prelude::*;

/// The simulated time of one run.
const RUN: Duration = Duration::from_secs(90);

fn faults() -> impl Strategy<Value = Faults> {
    // Clocks run at 90 to 110 percent, which differ less than the lease and the renew deadline (15 to 10).
    let clocks = proptest::collection::vec((900_u32..=1100, 0_u64..1_000_000), 2..=3);
    let shares = (0_u8..60, 0_u8..60, 0_u8..30, 0_u8..20);
    (clocks, shares, 1_u64..8_000, any::<u64>()).prop_map(
        |(clocks, (lost, lost_answers, watch_lost, interruptions), delay, seed)| Faults {
            clocks,
            lost,
            lost_answers,
            watch_lost,
            interruptions,
            longest_delay: Duration::from_millis(delay),
            seed,
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 192, ..ProptestConfig::default() })]

    #[test]
    fn s41_there_are_never_two_leaders(faults in faults()) {
        let mut world = World::new(&faults);
        let end = world.now() + RUN;
        while world.now() < end {
            world.step();
            let leaders = world.leaders();
            prop_assert!(leaders.len() < 2, "at {:?}: {leaders:?}\n{}", world.now(), world.log());
        }
    }

    #[test]
    fn s40_there_is_a_leader_within_two_leases_after_the_faults_end(faults in faults()) {
        let mut world = World::new(&faults);
        let end = world.now() + RUN / 3;
        while world.now() < end {
            world.step();
        }
        world.heal();
        let end = world.now() + Duration::from_secs(2 * 15 * 11 / 9 + 10);
        while world.now() < end && world.leaders().is_empty() {
            world.step();
        }
        prop_assert_eq!(world.leaders().len(), 1, "{}", world.log());
    }
}

#[test]
fn the_simulation_finds_two_leaders_if_the_rules_are_violated() {
    // With a renew deadline longer than the lease, which the configuration refuses, the simulation must find two
    // leaders.
    let found = (0..200).any(|seed| {
        let clocks = vec![(1000, 0), (1000, 5_000)];
        let longest_delay = Duration::from_secs(1);
        let faults =
            Faults { clocks, lost: 50, lost_answers: 50, watch_lost: 0, interruptions: 5, longest_delay, seed };
        let mut world = World::with_renew_deadline(&faults, Duration::from_secs(25));
        (0..20_000).any(|_| {
            world.step();
            world.leaders().len() > 1
        })
    });
    assert!(found);
}
