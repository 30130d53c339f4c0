use std::time::Duration;

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use nsclass_shared::api::{OptOutDelay, Share};
use proptest::prelude::*;
use serde_json::json;

use super::*;

const CLASS: &str = "std";

/// Namespaces whose reconcile takes no time.
struct Fleet {
    state: RolloutState,
    rollout: Rollout,
    namespaces: Vec<NamespaceSummary>,
    now: Timestamp,
}

fn revision(number: u8) -> Revision {
    Revision::of_spec(&json!(number))
}

fn rollout(steps: Vec<Share>) -> Rollout {
    let pause = OptOutDelay(Duration::from_mins(1));
    Rollout { canary: Some(LabelSelector::default()), steps, pause, max_failing: 0, paused: false }
}

impl Fleet {
    fn new(count: usize, canaries: usize, steps: Vec<Share>) -> Self {
        let namespace = |index| NamespaceSummary {
            namespace: format!("n{index}"),
            ready: Some(true),
            revision: Some(revision(0)),
            is_canary: index < canaries,
            ..NamespaceSummary::default()
        };
        let state = RolloutState { revision: Some(revision(0)), progress: None };
        let mut rollout = rollout(steps);
        rollout.canary.take_if(|_| canaries == 0);
        Self { state, rollout, namespaces: (0..count).map(namespace).collect(), now: Timestamp::UNIX_EPOCH }
    }

    /// Reconciles the class, then its namespaces. Those in `failing` fail with any revision but the first.
    fn reconcile(&mut self, last: Revision, failing: &[&str]) -> Wait {
        let state = std::mem::take(&mut self.state);
        let (state, wait) = state.next(CLASS, Some(&self.rollout), last, &self.namespaces, self.now);
        for summary in &mut self.namespaces {
            summary.revision = state.wanted(CLASS, &summary.namespace, summary.is_canary, summary.revision);
            let fails = summary.revision != Some(revision(0)) && failing.contains(&summary.namespace.as_str());
            summary.ready = Some(!fails);
            summary.failing_since = if fails { summary.failing_since.or(summary.revision) } else { None };
        }
        self.state = state;
        wait
    }

    fn count(&self, revision: Revision) -> usize {
        self.namespaces.iter().filter(|summary| summary.revision == Some(revision)).count()
    }

    fn later(&mut self, seconds: i64) {
        self.now += SignedDuration::from_secs(seconds);
    }
}

#[test]
fn c70_an_edit_reaches_the_canaries_then_each_step_then_all() {
    let mut fleet = Fleet::new(22, 2, vec![Share::Count(1), Share::Percent(50)]);
    let mut counts = Vec::new();
    for _ in 0..4 {
        fleet.reconcile(revision(1), &[]);
        counts.push(fleet.count(revision(1)));
        // The step must be ready for a minute.
        assert_eq!(
            fleet.reconcile(revision(1), &[]),
            if counts.len() == 4 { Wait::Over } else { Wait::Holding(fleet.now + SignedDuration::from_secs(60)) }
        );
        fleet.later(59);
        fleet.reconcile(revision(1), &[]);
        assert_eq!(fleet.count(revision(1)), *counts.last().unwrap());
        fleet.later(1);
    }
    assert_eq!(counts, [2, 3, 12, 22]);
    assert_eq!(fleet.state, RolloutState { revision: Some(revision(1)), progress: None });
}

#[test]
fn c72_a_rollout_halts_while_namespaces_fail_because_of_it() {
    let mut fleet = Fleet::new(10, 1, vec![]);
    // It failed before the edit, so it does not count.
    fleet.namespaces[0].ready = Some(false);
    fleet.namespaces[0].failing_since = Some(revision(0));
    fleet.reconcile(revision(1), &["n0"]);
    assert!(matches!(fleet.reconcile(revision(1), &["n0"]), Wait::Holding(_)));

    let mut fleet = Fleet::new(10, 1, vec![]);
    fleet.reconcile(revision(1), &["n0"]);
    for _ in 0..3 {
        assert_eq!(fleet.reconcile(revision(1), &["n0"]), Wait::Halted(vec!["n0".into()]));
        fleet.later(600);
    }
    assert_eq!(fleet.count(revision(1)), 1);
    // Undone: nobody waits.
    assert_eq!(fleet.reconcile(revision(0), &["n0"]), Wait::Over);
    assert_eq!(fleet.count(revision(0)), 10);
}

#[test]
fn c73_without_steps_or_a_first_revision_all_get_the_class_as_it_is() {
    let fleet = Fleet::new(3, 0, vec![]);
    let unfinished = RolloutProgress { previous: revision(0), step: 1, below: 1, ready_since: None };
    let state = RolloutState { revision: Some(revision(1)), progress: Some(unfinished) };
    let (state, wait) = state.next(CLASS, None, revision(1), &fleet.namespaces, fleet.now);
    assert_eq!((state.progress, wait), (None, Wait::Over));
    let new = [NamespaceSummary { namespace: "n0".into(), ..NamespaceSummary::default() }];
    let first = RolloutState::default().next(CLASS, Some(&fleet.rollout), revision(1), &new, fleet.now);
    assert_eq!(first.0.wanted(CLASS, "n0", false, None), Some(revision(1)));
}

#[test]
fn c131_a_class_that_names_canaries_and_has_none_halts_and_still_returns() {
    let mut fleet = Fleet::new(10, 0, vec![Share::Count(1)]);
    fleet.rollout = rollout(vec![Share::Count(1)]);
    for _ in 0..3 {
        assert_eq!(fleet.reconcile(revision(1), &[]), Wait::Halted(Vec::new()));
        fleet.later(600);
    }
    assert_eq!(fleet.count(revision(1)), 0);
    assert_eq!(fleet.reconcile(revision(0), &[]), Wait::Over);
}

#[test]
fn c131_a_stored_rollout_that_is_past_its_first_step_goes_on_without_a_canary() {
    let mut fleet = Fleet::new(10, 0, vec![Share::Count(1)]);
    fleet.reconcile(revision(1), &[]);
    fleet.rollout = rollout(vec![Share::Count(1)]);
    for _ in 0..3 {
        fleet.reconcile(revision(1), &[]);
        fleet.later(60);
    }
    assert_eq!(fleet.count(revision(1)), 10);
}

#[test]
fn c70_a_paused_rollout_takes_no_step() {
    for canaries in [0, 1] {
        let mut fleet = Fleet::new(10, canaries, vec![Share::Count(1)]);
        fleet.rollout.paused = true;
        for _ in 0..3 {
            fleet.reconcile(revision(1), &[]);
            fleet.later(600);
        }
        assert_eq!(fleet.reconcile(revision(1), &[]), Wait::Paused);
        assert_eq!(fleet.count(revision(1)), canaries);
    }
}

#[test]
fn c71_a_class_that_is_created_again_continues_at_its_step() {
    let mut fleet = Fleet::new(22, 2, vec![Share::Count(1), Share::Percent(50)]);
    // The first time, it is created with an edit that no namespace has.
    fleet.state = RolloutState::default();
    for count in [2, 3, 12, 22] {
        fleet.reconcile(revision(1), &[]);
        fleet.reconcile(revision(1), &[]);
        let lost = std::mem::take(&mut fleet.state);
        fleet.reconcile(revision(1), &[]);
        assert_eq!((&fleet.state, fleet.count(revision(1))), (&lost, count));
        fleet.later(60);
    }
}

#[test]
fn c39_the_time_of_a_suspension_does_not_count_for_a_step() {
    let mut fleet = Fleet::new(10, 1, vec![]);
    fleet.reconcile(revision(1), &[]);
    fleet.reconcile(revision(1), &[]);
    fleet.state = fleet.state.clone().frozen(revision(1)).0;
    fleet.later(600);
    assert_eq!(fleet.reconcile(revision(1), &[]), Wait::Holding(fleet.now + SignedDuration::from_secs(60)));
    assert_eq!(fleet.count(revision(1)), 1);
}

proptest! {
    /// Whatever the steps and the edits in between: each step keeps what earlier ones reached, and every rollout ends.
    #[test]
    fn c70_every_rollout_ends(
        count in 0_usize..30, canaries in 0_usize..5,
        steps in prop::collection::vec(prop_oneof![(0_u32..40).prop_map(Share::Count), (0_u8..=100).prop_map(Share::Percent)], 0..5),
        edits in prop::collection::vec(0_usize..6, 0..4),
    ) {
        let mut fleet = Fleet::new(count, canaries, steps.clone());
        let mut last = 0;
        for passes in edits {
            last += 1;
            for _ in 0..passes {
                let before = fleet.count(revision(last));
                fleet.reconcile(revision(last), &[]);
                prop_assert!(fleet.count(revision(last)) >= before);
                fleet.later(60);
            }
        }
        for _ in 0..2 * (steps.len() + 3) {
            fleet.reconcile(revision(last), &[]);
            fleet.later(60);
        }
        prop_assert_eq!(fleet.count(revision(last)), count);
        prop_assert_eq!(fleet.state.progress, None);
    }
}

#[test]
fn c70_a_pause_goes_on_while_namespaces_come_and_go_and_a_class_without_any_finishes() {
    let mut fleet = Fleet::new(10, 0, vec![Share::Count(1)]);
    fleet.reconcile(revision(1), &[]);
    let until = Wait::Holding(fleet.now + SignedDuration::from_secs(60));
    assert_eq!(fleet.reconcile(revision(1), &[]), until);
    fleet.later(20);
    fleet.namespaces.push(NamespaceSummary { namespace: "new".into(), is_canary: true, ..NamespaceSummary::default() });
    assert_eq!(fleet.reconcile(revision(1), &[]), until, "a new one does not restart it");
    fleet.namespaces.retain(|summary| summary.revision != Some(revision(1)));
    assert_eq!(fleet.reconcile(revision(1), &[]), Wait::Applying);
    assert_eq!((fleet.reconcile(revision(1), &[]), fleet.count(revision(1))), (until, 1), "a successor continues it");
    fleet.namespaces.clear();
    assert_eq!(fleet.reconcile(revision(1), &[]), Wait::Over);
}
