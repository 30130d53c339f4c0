//! Visits every state that a rollout can reach with a few events (C70 to C72, C78, C125, C131).
//!
//! Each history begins with an edit. Reconciles and the passing of a pause are steps of their own, which come in any
//! order and any number. Only the events are bounded. States are visited by the length of their history, so a broken law
//! prints a shortest one.

mod cluster;

use std::collections::{BTreeMap, HashSet};

use nsclass_histories::{Law, Suite, check_premises};
use nsclass_needs::size;

use cluster::{ClassChange, Cluster, NAMES, Name, NamespaceChange, Simulator};

#[derive(Clone, Copy, Debug)]
enum Step {
    Class(ClassChange),
    /// `kubectl replace --force` with this version.
    CreateAgain(u8),
    Namespace(Name, NamespaceChange),
    ReconcileClass,
    Reconcile(Name),
}

/// What happens without a user.
const ROUND: [Step; 5] = [
    Step::ReconcileClass,
    Step::Reconcile(Name::Canary),
    Step::Reconcile(Name::SecondCanary),
    Step::Reconcile(Name::Production),
    Step::Class(ClassChange::PausePasses),
];

/// For how long each reconcile of the class has found a canary that is well and has the edit.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
enum Trial {
    #[default]
    NotRunning,
    Running,
    Passed,
}

/// What the promises say about the edit that the controller has seen last.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Model {
    edit: u8,
    /// The versions that have finished and were not taken back. The latest is last.
    finished: Vec<u8>,
    is_at_first_step: bool,
    trial: Trial,
    is_promoted: bool,
    /// Whether the edit has left its first step without proof.
    has_escaped: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct State {
    cluster: Cluster,
    model: Model,
}

impl State {
    fn take(&mut self, step: Step, simulator: &mut Simulator) {
        let Self { cluster, model } = self;
        match step {
            Step::Class(change) => {
                model.note_change(change);
                simulator.change_class(cluster, change);
            }
            Step::CreateAgain(version) => {
                simulator.change_class(cluster, ClassChange::Delete);
                for name in NAMES {
                    simulator.reconcile_namespace(cluster, name);
                }
                simulator.change_class(cluster, ClassChange::Create(version));
            }
            Step::Namespace(name, change) => simulator.change_namespace(cluster, name, change),
            Step::Reconcile(name) => simulator.reconcile_namespace(cluster, name),
            Step::ReconcileClass => {
                simulator.reconcile_class(cluster);
                model.note_reconcile(simulator, *cluster);
            }
        }
    }

    fn settle(&mut self, simulator: &mut Simulator) {
        for _ in 0..20 {
            let before = self.cluster;
            for step in ROUND {
                self.take(step, simulator);
            }
            if self.cluster == before {
                return;
            }
        }
        panic!("the cluster does not come to rest");
    }

    fn events(&self, simulator: &Simulator, names: &[Name]) -> Vec<Step> {
        use NamespaceChange::{Fails, Heals, IsDeleted, IsSuspended, IsUnhealthy, LeavesScope, LosesLabel, Returns};

        let class = simulator.class(self.cluster);
        let mut changes = vec![ClassChange::Pause, ClassChange::Resume, ClassChange::Suspend(!class.is_suspended)];
        changes.extend([0, 1, 2].map(ClassChange::Edit));
        // Otherwise the command refuses.
        if class.status.rollout.is_some() && class.version == self.model.edit && !class.is_paused && !class.is_suspended
        {
            changes.push(ClassChange::Promote);
        }

        let mut events: Vec<Step> = changes.into_iter().map(Step::Class).collect();
        events.extend([0, 1, 2].map(Step::CreateAgain));
        for &name in names {
            let mut changes = vec![Fails, IsSuspended, LeavesScope, Heals, IsDeleted];
            if name != Name::Production {
                changes.extend([LosesLabel, Returns, NamespaceChange::WaitsToSwitch, NamespaceChange::GetsInput]);
                changes.extend([NamespaceChange::FailsOtherwise, NamespaceChange::HoldsValue]);
                changes.extend(simulator.waits_for_health.then_some(IsUnhealthy));
            }
            events.extend(changes.into_iter().map(|change| Step::Namespace(name, change)));
        }
        events
    }

    fn healed(mut self, simulator: &mut Simulator) -> Self {
        self.take(Step::Class(ClassChange::Suspend(false)), simulator);
        for name in NAMES {
            self.take(Step::Namespace(name, NamespaceChange::Heals), simulator);
        }
        self
    }

    /// Whether the edit reaches all namespaces if the user runs the commands that the status names.
    fn finishes(mut self, simulator: &mut Simulator) -> bool {
        self.settle(simulator);
        // After a resume, a rollout without canaries still needs a promotion.
        for _ in 0..2 {
            let Some(command) = simulator.class(self.cluster).advice else { break };
            // While the rollout is paused, `promote` says to resume it first.
            if simulator.class(self.cluster).is_paused {
                self.take(Step::Class(ClassChange::Resume), simulator);
            }
            self.take(Step::Class(command), simulator);
            self.settle(simulator);
        }

        let class = simulator.class(self.cluster);
        let mut versions = NAMES.into_iter().filter_map(|name| simulator.namespace(self.cluster, name).version);
        class.status.rollout.is_none() && versions.all(|version| version == class.version)
    }
}

impl Model {
    fn note_change(&mut self, change: ClassChange) {
        match change {
            ClassChange::Promote => self.is_promoted = self.is_at_first_step,
            ClassChange::PausePasses if self.trial == Trial::Running => self.trial = Trial::Passed,
            _ => {}
        }
    }

    fn note_reconcile(&mut self, simulator: &Simulator, cluster: Cluster) {
        let class = simulator.class(cluster);
        if class.is_suspended {
            self.trial = Trial::NotRunning;
            return;
        }
        if class.version != self.edit {
            *self = Self { edit: class.version, is_at_first_step: true, ..self.at_rest() };
        }

        let step = class.status.rollout.as_ref().map(|progress| progress.step);
        if self.is_at_first_step {
            self.note_canaries(simulator, cluster);
            if step != Some(0) {
                *self = Self { has_escaped: !self.may_spread(), ..self.at_rest() };
            }
        }

        if step.is_none() {
            self.finished = self.finished.iter().copied().take_while(|version| *version != self.edit).collect();
            self.finished.push(self.edit);
        }
    }

    fn note_canaries(&mut self, simulator: &Simulator, cluster: Cluster) {
        let namespaces = NAMES.map(|name| simulator.namespace(cluster, name));
        let mut canaries = namespaces.iter().filter(|namespace| namespace.is_canary);

        if !canaries.any(|canary| canary.is_well && canary.version == Some(self.edit)) {
            self.trial = Trial::NotRunning;
        } else if self.trial == Trial::NotRunning {
            self.trial = Trial::Running;
        }
    }

    fn at_rest(&self) -> Self {
        Self { edit: self.edit, finished: self.finished.clone(), ..Self::default() }
    }

    fn may_spread(&self) -> bool {
        let is_overridden = self.is_promoted || self.finished.contains(&self.edit);
        !self.has_escaped && (!self.is_at_first_step || self.trial == Trial::Passed || is_overridden)
    }
}

/// These namespaces have version 0, and the class was just edited.
fn start(waits_for_health: bool, names: &[Name]) -> (Simulator, State) {
    let (mut simulator, cluster) = Simulator::new(waits_for_health);
    let mut state = State { cluster, model: Model::default() };
    for &name in names {
        state.take(Step::Namespace(name, NamespaceChange::Returns), &mut simulator);
    }

    state.settle(&mut simulator);
    assert_eq!(simulator.namespace(state.cluster, Name::Production).version, Some(0));
    state.take(Step::Class(ClassChange::Edit(1)), &mut simulator);
    (simulator, state)
}

#[allow(clippy::print_stdout, reason = "shown with --nocapture")]
fn search(waits_for_health: bool, names: &[Name], max_events: usize) {
    let (mut simulator, first) = start(waits_for_health, names);
    let mut visited = HashSet::new();
    let mut healed_clusters = HashSet::new();
    // By the number of events, and then of all steps.
    let mut open = BTreeMap::from([((0, 0), vec![(first, Vec::new())])]);

    while let Some(((event_count, length), states)) = open.pop_first() {
        for (state, history) in states {
            if !visited.insert(state.clone()) {
                continue;
            }

            let healed = state.clone().healed(&mut simulator);
            if healed_clusters.insert(healed.cluster) {
                let finishes = healed.finishes(&mut simulator);
                Law::HealedRolloutFinishes.assert(format_args!("Edit(1), {history:?}"), true, finishes);
            }

            let events = if event_count < max_events { state.events(&simulator, names) } else { Vec::new() };
            let events = events.into_iter().map(|event| (event, event_count + 1));
            for (step, next_count) in ROUND.into_iter().map(|step| (step, event_count)).chain(events) {
                let mut next = state.clone();
                next.take(step, &mut simulator);

                let [before, after] =
                    [&state, &next].map(|each| simulator.namespace(each.cluster, Name::Production).version);
                Law::EditNeedsProof.assert(
                    format_args!("Edit(1), {history:?}, {step:?}"),
                    after.is_some() && after != before,
                    // A namespace that has failed can get a finished version late, when it heals.
                    after.is_some_and(|version| next.model.finished.contains(&version))
                        || (after == Some(next.model.edit) && next.model.may_spread()),
                );

                if !visited.contains(&next) {
                    open.entry((next_count, length + 1)).or_default().push((next, [&history[..], &[step]].concat()));
                }
            }
        }
    }

    println!("{} states with up to {max_events} events after the edit", visited.len());
    check_premises(Suite::Search);
}

#[test]
fn c72_c131_a_canary_with_the_name_of_a_deleted_one_has_no_old_failures() {
    use NamespaceChange::{Fails, IsDeleted, Returns};

    let (mut simulator, mut state) = start(false, &ONE_CANARY);
    let [is_deleted, returns, fails] = [IsDeleted, Returns, Fails].map(|change| Step::Namespace(Name::Canary, change));
    for step in [Step::ReconcileClass, is_deleted, returns, Step::Reconcile(Name::Canary), fails] {
        state.take(step, &mut simulator);
    }
    state.settle(&mut simulator);

    assert_eq!(simulator.namespace(state.cluster, Name::Production).version, Some(0));
    assert!(simulator.class(state.cluster).status.halt().is_some());
}

#[test]
fn c72_a_canary_that_has_waited_to_switch_has_no_old_failures() {
    use NamespaceChange::{GetsInput, WaitsToSwitch};

    let (mut simulator, mut state) = start(false, &ONE_CANARY);
    state.take(Step::Namespace(Name::Canary, WaitsToSwitch), &mut simulator);
    state.settle(&mut simulator);
    assert!(simulator.namespace(state.cluster, Name::Canary).is_failing_without_record());
    state.take(Step::Namespace(Name::Canary, GetsInput), &mut simulator);
    state.settle(&mut simulator);

    assert_eq!(simulator.namespace(state.cluster, Name::Production).version, Some(0));
    assert!(simulator.class(state.cluster).status.halted_by.is_some());
}

#[test]
fn c72_a_halt_names_a_command_if_its_canary_comes_back_without_the_label() {
    use NamespaceChange::{Fails, Heals, LosesLabel, WaitsToSwitch};

    let (mut simulator, mut state) = start(false, &ONE_CANARY);
    state.take(Step::Namespace(Name::Canary, Fails), &mut simulator);
    state.settle(&mut simulator);
    for change in [WaitsToSwitch, LosesLabel, Heals] {
        state.take(Step::Namespace(Name::Canary, change), &mut simulator);
    }
    state.settle(&mut simulator);

    assert_eq!(simulator.namespace(state.cluster, Name::Production).version, Some(0));
    assert_eq!(simulator.class(state.cluster).advice, Some(ClassChange::Resume));
    assert!(state.finishes(&mut simulator));
}

#[test]
fn c72_a_failure_with_another_reason_is_new_until_the_old_reason_is_back() {
    use NamespaceChange::{Fails, FailsOtherwise};

    let (mut simulator, mut state) = start(false, &NAMES);
    let mut halted_after = |steps: &[Step]| {
        for step in steps {
            state.take(*step, &mut simulator);
        }
        state.settle(&mut simulator);
        simulator.class(state.cluster).status.halted_by.clone().unwrap_or_default()
    };
    let [fails, fails_otherwise] = [Fails, FailsOtherwise].map(|change| Step::Namespace(Name::Canary, change));

    assert!(halted_after(&[Step::Class(ClassChange::Pause), fails, Step::Reconcile(Name::Canary)]).is_empty());
    assert_eq!(halted_after(&[fails_otherwise]), ["n0"]);
    assert!(halted_after(&[fails]).is_empty());
}

#[test]
fn c131_a_canary_that_keeps_its_own_value_halts_the_rollout() {
    let (mut simulator, mut state) = start(false, &ONE_CANARY);
    state.take(Step::Namespace(Name::Canary, NamespaceChange::HoldsValue), &mut simulator);
    state.settle(&mut simulator);

    assert_eq!(simulator.namespace(state.cluster, Name::Production).version, Some(0));
    let halt = simulator.class(state.cluster).status.halt().unwrap();
    assert!(halt.contains("n0 has left an edited value out of ResourceQuota compute"), "{halt}");
}

const ONE_CANARY: [Name; 2] = [Name::Canary, Name::Production];

#[test]
fn c131_no_order_of_events_carries_an_edit_past_one_canary() {
    search(false, &ONE_CANARY, size(2, 3));
}

#[test]
fn c131_no_order_of_events_carries_an_edit_past_two_canaries() {
    search(false, &NAMES, size(2, 3));
}

#[test]
fn c78_c131_no_order_of_events_carries_an_edit_past_the_health_of_one_canary() {
    search(true, &ONE_CANARY, size(2, 3));
}

#[test]
fn c78_c131_no_order_of_events_carries_an_edit_past_the_health_of_two_canaries() {
    search(true, &NAMES, size(1, 2));
}
