//! Random histories of all features of classes together. The operator's decisions run against a cluster in memory, and are
//! compared with a model that shares no code with them. A new feature adds its items to `model` and its events here.
//!
//! `PROPTEST_CASES` sets the number of histories, and `PROPTEST_RNG_SEED` the seed.

mod claims;
mod laws;
mod model;
mod operator;
mod server;

use std::collections::BTreeSet;

use jiff::SignedDuration;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value, json};

use model::{CLASSES, ITEMS, Item, Model, NAMESPACES, Spec};
use operator::Operator;

/// What people do. A list of namespaces is a script that changes them at once.
#[derive(Clone, Debug)]
enum Event {
    Write(&'static str, Spec),
    Orphan(&'static str),
    Delete(&'static str),
    Suspend(&'static str, bool),
    Label(Vec<&'static str>, &'static str, Option<&'static str>),
    /// The namespace is deleted and created again: from a backup or empty, with its binding or without.
    Recreate {
        namespace: &'static str,
        from_backup: bool,
        with_binding: bool,
    },
    NewLeader,
    Later,
}

fn spec() -> impl Strategy<Value = Spec> {
    let flags = [0.7, 0.15, 0.3, 0.3].map(prop::bool::weighted);
    (subsequence(ITEMS.to_vec(), 1..=ITEMS.len()), 0..3_u8, flags).prop_map(
        |(mut items, value, [includes, orphans, selects, rolls])| {
            // One item gives both objects.
            let users = [Item::UserA, Item::UserB];
            if items.extract_if(.., |item| users.contains(item)).count() > 0 {
                items.extend(users);
            }
            Spec { items, value, includes, orphans, selects, rolls }
        },
    )
}

fn event() -> impl Strategy<Value = Event> {
    let class = || select(CLASSES.to_vec());
    let label = |key: &'static str, values: &'static [Option<&'static str>]| {
        let namespaces = subsequence(NAMESPACES.to_vec(), 1..=NAMESPACES.len());
        (namespaces, select(values)).prop_map(move |(namespaces, value)| Event::Label(namespaces, key, value))
    };
    prop_oneof![
        6 => (class(), spec()).prop_map(|(class, spec)| Event::Write(class, spec)),
        2 => class().prop_map(Event::Orphan),
        2 => class().prop_map(Event::Delete),
        1 => (class(), any::<bool>()).prop_map(|(class, on)| Event::Suspend(class, on)),
        5 => label(model::CLASS, &[None, Some("one"), Some("two")]),
        2 => label(model::SIZE, &[None, Some("big")]),
        2 => label(model::ROLE, &[None, Some("view"), Some("edit")]),
        3 => label(model::USERS, &[None, Some("A"), Some("B, A"), Some(r#"["B"]"#)]),
        1 => label(model::OUTSIDE, &[None, Some("yes")]),
        3 => (select(NAMESPACES.to_vec()), any::<[bool; 2]>()).prop_map(|(namespace, [from_backup, with_binding])| Event::Recreate { namespace, from_backup, with_binding }),
        1 => Just(Event::NewLeader),
        3 => Just(Event::Later),
    ]
}

struct World {
    operator: Operator,
    model: Model,
    /// Namespaces that were restored without their bindings. They may keep objects that no class has.
    unrecorded: BTreeSet<&'static str>,
}

impl World {
    /// Lets the event happen and the operator work, and checks the laws. With `cut`, the first reconcile of each namespace
    /// is interrupted after so many requests.
    fn play(&mut self, event: &Event, cut: Option<usize>) {
        let earlier = laws::observe(&self.operator);
        self.happen(event);
        let before = laws::observe(&self.operator);
        self.operator.settle(cut);
        laws::check_event(self, [&earlier, &before, &laws::observe(&self.operator)]);
    }

    fn happen(&mut self, event: &Event) {
        let Self { operator, model, unrecorded } = self;
        match event {
            Event::Write(class, spec) => {
                operator.write_class(class, spec.manifest(class));
                model.write(class, Some(spec.clone()));
            }
            Event::Orphan(class) => {
                if let Some(spec) = model.classes.get(class).cloned() {
                    self.happen(&Event::Write(class, Spec { orphans: true, ..spec }));
                }
            }
            Event::Delete(class) => {
                operator.delete_class(class);
                model.write(class, None);
            }
            Event::Suspend(class, on) => {
                if let Some(object) = operator.classes.get_mut(*class) {
                    object.metadata.annotations = Some([("nsclass.io/suspend".to_owned(), on.to_string())].into());
                    model.suspended.insert(class, *on);
                }
            }
            Event::Label(namespaces, key, value) => {
                let patch: Value = json!({ "metadata": { "labels": { *key: value } } });
                for namespace in namespaces {
                    server::merge(operator.places.get_mut(namespace).unwrap().namespace_mut(), &patch);
                }
            }
            Event::Recreate { namespace, from_backup, with_binding } => {
                let place = operator.places.get_mut(namespace).unwrap();
                place.recreate(*from_backup, *with_binding);
                // Outside the scope, the binding of the previous namespace is deleted.
                let keeps_binding =
                    *with_binding && place.namespace_mut()["metadata"]["labels"][model::OUTSIDE].is_null();
                unrecorded.extend((*from_backup && !keeps_binding).then_some(namespace));
            }
            Event::NewLeader => operator.paces.clear(),
            Event::Later => operator.environment.now += SignedDuration::from_mins(15),
        }
    }

    /// Lets time pass until no delay, pace or rollout is left.
    fn rest(&mut self) {
        for _ in 0..20 {
            if !self.operator.is_waiting {
                return laws::check_rest(self);
            }
            self.play(&Event::Later, None);
        }
        panic!("the operator does not come to rest");
    }
}

fn cases() -> u32 {
    std::env::var("PROPTEST_CASES").map_or(200, |cases| cases.parse().unwrap())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(), max_shrink_time: 20_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn c47_c51_c61_c80_c113_c114_the_promises_hold_in_every_history(
        first in [spec(), spec(), spec()],
        events in prop::collection::vec((event(), prop::option::weighted(0.3, 0..8_usize), claims::events()), 0..14),
        (class, last) in (select(CLASSES.to_vec()), spec()),
    ) {
        let mut world = World { operator: Operator::new(), model: Model::default(), unrecorded: BTreeSet::new() };
        for (class, spec) in CLASSES.into_iter().zip(first) {
            world.happen(&Event::Write(class, spec));
        }
        world.play(&Event::Label(NAMESPACES.to_vec(), model::CLASS, Some("one")), None);
        let mut team = claims::Team::new();
        for (event, cut, of_team) in &events {
            world.play(event, *cut);
            team.play(of_team, &world, *cut);
        }
        for class in CLASSES {
            world.happen(&Event::Suspend(class, false));
        }
        world.play(&Event::Label(NAMESPACES.to_vec(), model::OUTSIDE, None), None);
        world.rest();

        // A plan refuses a class whose include is missing.
        let class = if world.model.classes.contains_key("base") { class } else { "base" };
        let (planned, before) = (world.operator.plan(class, last.manifest(class)), world.operator.places.clone());
        world.play(&Event::Write(class, last), None);
        world.rest();
        laws::check_plan(&planned, &before, &world.operator.places);

        // Chance rarely brings these two together.
        world.play(&Event::Delete("base"), None);
        world.play(&Event::Recreate { namespace: "n4", from_backup: false, with_binding: false }, None);
    }
}
