//! Histories of one namespace whose overrides are written, mistyped and over, while its class is edited (C157 to C159).

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use nsclass_histories::{
    Law, Suite, Verdict, check_premises,
    model::{CLASS, Item},
    operator::Operator,
    play_random,
    server::Server,
};
use nsclass_needs::size;
use nsclass_shared::api::{Host, get_condition};
use proptest::{prelude::*, sample::select};
use serde_json::{Value, json};

const NAMESPACE: &str = "n1";
const HOUR: SignedDuration = SignedDuration::from_hours(1);

/// By amount and by the hour of its end: the value of an entry.
type Entries = BTreeMap<(&'static str, u8), &'static str>;
const NEVER: u8 = u8::MAX;

#[derive(Clone, Debug)]
enum Event {
    Write(Entries),
    /// Adds a bad entry, until the next write.
    Mistype,
    HourPasses,
    EditClass,
    SetInput(&'static str),
    DeleteQuota,
    LoseBinding,
}

fn event() -> impl Strategy<Value = Event> {
    let entry = (
        (select(vec!["requests.cpu", "pods", "secrets"]), select(vec![1, 2, 3, NEVER, NEVER])),
        select(vec!["16", "64", "none"]),
    );
    prop_oneof![
        5 => prop::collection::vec(entry, 0..5).prop_map(|entries| Event::Write(Entries::from_iter(entries))),
        2 => Just(Event::Mistype),
        3 => Just(Event::HourPasses),
        2 => Just(Event::EditClass),
        1 => select(vec!["3", "5"]).prop_map(Event::SetInput),
        2 => Just(Event::DeleteQuota),
        1 => Just(Event::LoseBinding),
    ]
}

#[derive(Clone)]
struct World {
    operator: Operator,
    start: Timestamp,
    hour: u8,
    entries: Entries,
    is_bad: bool,
    cpu: &'static str,
    edition: u8,
    /// How many overrides the last event has reported as over.
    ended: usize,
}

impl World {
    fn new() -> Self {
        let operator = Operator::new();
        let start = operator.now;
        let mut world =
            Self { operator, start, hour: 0, entries: Entries::new(), is_bad: false, cpu: "2", edition: 0, ended: 0 };
        world.server().create_namespace(&json!({ CLASS: "one" }));
        world.play(&Event::EditClass, None);
        world
    }

    fn server(&mut self) -> &mut Server {
        self.operator.servers.get_mut(NAMESPACE).unwrap()
    }

    fn class(&self) -> Value {
        let hard = json!({ "requests.cpu": "{{ .Inputs.cpu }}", "pods": self.edition.to_string() });
        json!({
            "inputs": { "cpu": { "type": "quantity" } },
            "resources": [{ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": { "hard": hard } }],
        })
    }

    fn annotation(&self) -> String {
        let entry = |(&(amount, end), value): (&(&str, u8), &&str)| match end {
            NEVER => format!("{amount}={value}"),
            hours => format!("{amount}={value} until {}", self.start + HOUR * hours.into()),
        };
        self.entries
            .iter()
            .map(entry)
            .chain(self.is_bad.then(|| "services=lots".to_owned()))
            .collect::<Vec<_>>()
            .join("\n")
    }

    /// With `cut`, the leader is killed after so many requests.
    fn play(&mut self, event: &Event, cut: Option<usize>) {
        match *event {
            Event::Write(ref entries) => (self.entries, self.is_bad) = (entries.clone(), false),
            Event::Mistype => self.is_bad = true,
            Event::HourPasses => self.hour += 1,
            Event::EditClass => self.edition += 1,
            Event::SetInput(cpu) => self.cpu = cpu,
            Event::DeleteQuota => {
                let quota = Item::Quota.identity(NAMESPACE);
                self.server().objects.remove(&quota);
                self.server().seen_deleted = vec![quota];
            }
            Event::LoseBinding => {
                self.operator.change_leader();
                self.server().binding = None;
                self.server().objects.values_mut().for_each(|object| object.is_restored = true);
            }
        }
        let annotations = json!({ "quota.nsclass.io/compute": self.annotation(), "var.nsclass.io/cpu": self.cpu });
        self.server()
            .patch(&Host::Namespace.identity(NAMESPACE), &json!({ "metadata": { "annotations": annotations } }));
        self.operator.now = self.start + HOUR * self.hour.into();
        self.operator.classes.write("one", self.class(), self.operator.now);

        if let Some(requests) = cut {
            self.operator.reconcile_namespace(NAMESPACE, requests, None);
            self.operator.change_leader();
        }
        self.ended = 0;
        for _ in 0..3 {
            self.operator.reconcile_class("one", &self.operator.scope());
            self.ended += self.operator.reconcile_namespace(NAMESPACE, usize::MAX, None).expired_overrides().count();
        }
    }

    /// By amount: the end and the value of the entry that the manual lets count.
    fn in_effect(&self) -> BTreeMap<&str, (u8, &str)> {
        let open = self.entries.iter().filter(|((_, end), _)| *end > self.hour);
        open.rev().map(|(&(amount, end), &value)| (amount, (end, value))).collect()
    }

    fn amounts(&self, overrides: &BTreeMap<&str, (u8, &str)>) -> Value {
        let edition = self.edition.to_string();
        let mut hard = BTreeMap::from([("requests.cpu", self.cpu), ("pods", &edition)]);
        hard.extend(overrides.iter().map(|(amount, (_, value))| (*amount, *value)));
        hard.retain(|_, value| *value != "none");
        json!(hard)
    }

    fn quota(&self) -> &Value {
        let object = self.operator.servers[NAMESPACE].objects.get(&Item::Quota.identity(NAMESPACE));
        object.map_or(&Value::Null, |object| &object.json["spec"]["hard"])
    }
}

fn laws(before: &World, event: &Event, is_cut: bool, after: &World) -> [Verdict; 6] {
    let status = after.operator.servers[NAMESPACE].status().unwrap();
    let ready = get_condition(&status.conditions, "Ready").unwrap();
    let recorded: Vec<_> =
        status.overrides.iter().map(|it| (it.amount.as_str(), it.value.as_deref().unwrap_or("none"))).collect();
    let in_effect = after.in_effect();
    let is_deleted = matches!(event, Event::DeleteQuota);
    let ending = before.in_effect().values().filter(|(end, _)| *end <= after.hour).count();
    [
        (Law::OverrideCounts, !after.is_bad, ready.status == "True" && *after.quota() == after.amounts(&in_effect)),
        (
            Law::OverrideIsRecorded,
            !after.is_bad,
            recorded.into_iter().eq(in_effect.iter().map(|(amount, it)| (*amount, it.1))),
        ),
        (Law::EndIsReportedOnce, !after.is_bad && !before.is_bad && !is_cut, after.ended == ending),
        (Law::BadOverrideIsNamed, after.is_bad, ready.status == "False" && ready.message.contains("services=lots")),
        (Law::BadOverrideKeepsObject, after.is_bad && !is_deleted, after.quota() == before.quota()),
        (Law::BadOverrideLeavesNoGap, after.is_bad && is_deleted, *after.quota() == after.amounts(&BTreeMap::new())),
    ]
}

#[test]
fn c157_c158_c159_a_quota_has_its_overrides_until_they_end_and_is_never_missing_in_any_history() {
    let events = prop::collection::vec((event(), prop::option::weighted(0.2, 0..6_usize)), 0..14);
    let start = World::new();
    play_random(size(100, 1000), &events, |events| {
        let mut world = start.clone();
        for (event, cut) in events {
            let before = world.clone();
            world.play(&event, cut);
            for (law, premise, conclusion) in laws(&before, &event, cut.is_some(), &world) {
                law.assert(format_args!("{event:?}"), premise, conclusion);
            }
        }
    });
    check_premises(Suite::Overrides);
}
