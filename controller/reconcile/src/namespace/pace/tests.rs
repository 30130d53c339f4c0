use proptest::prelude::*;

use super::*;

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_second(1_800_000_000 + seconds).unwrap()
}

#[test]
fn c47_three_namespaces_are_emptied_at_once_and_the_others_at_intervals() {
    let mut pace = Pace::default();
    let turns: Vec<_> = (0..6).map(|n| pace.ask(&format!("n{n}"), || 40, 10, at(0))).collect();
    // Four of forty in ten minutes, so one every 150 seconds.
    assert_eq!(turns, [None, None, None, Some(at(150)), Some(at(300)), Some(at(450))]);
    assert_eq!(pace.waits(), Some(Waits { namespaces: 3, until: at(450) }));
    assert_eq!(pace.ask("n4", || 40, 10, at(10)), Some(at(300)), "its turn stays");
    assert_eq!(pace.ask("n0", || 40, 10, at(10)), None, "it has its token until it is through");
    assert_eq!(pace.ask("n3", || 40, 10, at(150)), None);
}

#[test]
fn c47_an_undone_change_does_not_delay_the_next_one() {
    let mut pace = Pace::default();
    let names: Vec<String> = (0..100).map(|n| format!("n{n}")).collect();
    for name in &names {
        pace.ask(name, || 100, 10, at(0));
    }
    for name in &names {
        pace.is_through(name);
    }
    assert_eq!(pace.waits(), None);
    assert_eq!(pace.ask("n7", || 100, 10, at(60)), None, "one token is back after a minute");
    assert_eq!(pace.ask("n8", || 100, 10, at(60)), Some(at(120)));
}

#[test]
fn c47_an_unused_token_is_returned() {
    let mut pace = Pace::default();
    for _ in 0..20 {
        assert_eq!(pace.ask("blocked", || 3, 10, at(0)), None);
        pace.give_back("blocked");
    }
    assert_eq!(["a", "b", "c"].map(|name| pace.ask(name, || 3, 10, at(0))), [None; 3]);
}

#[test]
fn c47_the_rate_is_a_percentage_of_the_namespaces_and_at_least_three() {
    assert_eq!([0, 3, 30, 31, 1_000, 10_000].map(|bound| rate(bound, 10)), [3, 3, 3, 4, 100, 1_000]);
    assert_eq!(rate(50, 100), 50);
}

proptest! {
    /// For any requests, at most the rate plus three namespaces are emptied within ten minutes, and each wait ends.
    #[test]
    fn c47_the_pace_is_never_exceeded_and_every_wait_ends(
        bound in 1_usize..200,
        arrivals in proptest::collection::vec((0_i64..900, 0_u8..10), 1..80),
    ) {
        let mut pace = Pace::default();
        // Time, namespace, and whether the change is undone before its turn.
        let mut asks: BTreeMap<(Timestamp, usize), bool> =
            arrivals.iter().enumerate().map(|(n, (second, dice))| ((at(*second), n), *dice == 0)).collect();
        let mut emptied = Vec::new();
        let mut steps = 0;
        while let Some(((now, n), gives_up)) = asks.pop_first() {
            steps += 1;
            prop_assert!(steps <= 10 * arrivals.len(), "a namespace waits for ever");
            match pace.ask(&n.to_string(), || bound, 10, now) {
                None => {
                    emptied.push(now);
                    pace.is_through(&n.to_string());
                }
                Some(turn) if gives_up => {
                    prop_assert!(turn > now);
                    pace.is_through(&n.to_string());
                }
                Some(turn) => {
                    prop_assert!(turn > now);
                    asks.insert((turn, n), false);
                }
            }
        }
        let most = rate(bound, 10) + 3;
        for (first, begin) in emptied.iter().enumerate() {
            let within = emptied[first..].iter().take_while(|at| **at < *begin + WINDOW).count();
            prop_assert!(within <= most, "{within} of at most {most}");
        }
    }
}
