//! A team claims namespaces while the classes change. Each write is checked against what the manual says.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use kube::core::{ObjectMeta, PartialObjectMetaExt};
use nsclass_shared::api::{ClaimSpec, NamespaceClaim};
use nsclass_shared::claims::{Home, Rules, Unlicensed, Write};
use nsclass_shared::scope::WatchedNamespace;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

use crate::World;
use crate::model::{CLASS, Item, Model, OUTSIDE, SIZE, gives};
use crate::server::merge;

const BUDGET: &str = "nsclass.io/budget";
const SUSPEND: &str = "nsclass.io/suspend";
const TTL: SignedDuration = SignedDuration::from_mins(20);

#[derive(Clone, Debug)]
pub(crate) enum Event {
    /// Creates a claim with a class, and with a ttl or not. If it exists, it is renewed.
    Claim(String, &'static str, bool),
    Drop(String),
    Delete(String),
    /// Namespaces that are being deleted disappear.
    Gone,
    /// Claims lose their status.
    Restore,
    Home(Value),
    Licence(Option<Unlicensed>),
    Later,
}

pub(crate) fn events() -> impl Strategy<Value = Vec<Event>> {
    let name = "blue--[a-e]";
    let set = |field: &'static str, key: &'static str, values: &'static [Option<&'static str>]| {
        select(values).prop_map(move |value| Event::Home(json!({ "metadata": { field: { key: value } } })))
    };
    let event = prop_oneof![
        10 => (name, select(vec!["one", "two"]), any::<bool>()).prop_map(|(name, class, ttl)| Event::Claim(name, class, ttl)),
        2 => name.prop_map(Event::Drop),
        2 => name.prop_map(Event::Delete),
        5 => select(vec![Event::Gone, Event::Gone, Event::Later, Event::Later, Event::Restore]),
        1 => set("labels", "claims.nsclass.io/one", &[None, Some("1"), Some("3"), Some("many")]),
        1 => select(vec![None, None, Some(Unlicensed::New(String::new())), Some(Unlicensed::All(String::new()))]).prop_map(Event::Licence),
        1 => set("labels", SIZE, &[None, Some("big")]),
        1 => set("labels", OUTSIDE, &[None, None, Some("yes")]),
        1 => set("annotations", BUDGET, &[None, Some("pods=3"), Some("pods=8"), Some("pods")]),
        1 => set("annotations", SUSPEND, &[None, None, Some("true")]),
    ];
    prop::collection::vec(event, 0..6)
}

pub(crate) struct Team {
    home: Home,
    /// For each namespace that was claimed with a ttl, the time of its creation.
    starts: BTreeMap<String, Timestamp>,
    now: Timestamp,
}

fn patch(namespace: &mut WatchedNamespace, patch: &Value) {
    let mut value = json!(namespace);
    merge(&mut value, patch);
    *namespace = serde_json::from_value(value).unwrap();
}

impl Team {
    pub(crate) fn new() -> Self {
        let labels = json!({ "claims.nsclass.io/one": "2", "claims.nsclass.io/two": "2" });
        let metadata = json!({ "name": "blue", "labels": labels, "annotations": { BUDGET: "pods=6" } });
        let namespace = serde_json::from_value(json!({ "metadata": metadata })).ok();
        Self {
            home: Home { name: "blue".into(), namespace, ..Home::default() },
            starts: BTreeMap::new(),
            now: Timestamp::UNIX_EPOCH,
        }
    }

    /// With `cut`, the leader is killed after so many writes, before it writes a status.
    pub(crate) fn play(&mut self, events: &[Event], world: &World, cut: Option<usize>) {
        for event in events {
            self.happen(event.clone());
        }
        let rules = Rules { catalog: &world.operator.classes, settings: &world.operator.settings, now: self.now };
        for _ in 0..4 {
            let decision = self.home.decide(rules);
            for (name, write) in decision.writes.iter().take(cut.unwrap_or(usize::MAX)) {
                self.write(name, write, &world.model);
            }
            if cut.is_some() {
                return;
            } else if decision.writes.is_empty() {
                for (name, claim) in &mut self.home.claims {
                    claim.status = Some(decision.statuses[name].clone());
                }
                let again = self.home.decide(rules);
                return assert!(again.writes.is_empty() && again.statuses == decision.statuses, "it writes at rest");
            }
        }
        panic!("the home does not come to rest");
    }

    fn happen(&mut self, event: Event) {
        self.now += SignedDuration::from_secs(1);
        let Home { namespace, members, claims, .. } = &mut self.home;
        match event {
            Event::Claim(name, class, ttl) => {
                let spec = ClaimSpec {
                    class_name: class.into(),
                    ttl: ttl.then(|| "20m".parse().unwrap()),
                    renewal: String::new(),
                };
                let claim = claims.entry(name.clone()).or_insert(NamespaceClaim::new(&name, spec));
                claim.metadata.creation_timestamp.get_or_insert(Time(self.now));
                claim.spec.renewal = self.now.to_string();
            }
            Event::Drop(name) => drop(claims.remove(&name)),
            Event::Delete(name) => {
                drop(members.entry(name).and_modify(|it| it.metadata.deletion_timestamp = Some(Time(self.now))));
            }
            Event::Gone => members.retain(|_, it| it.metadata.deletion_timestamp.is_none()),
            Event::Restore => claims.values_mut().for_each(|claim| claim.status = None),
            Event::Home(change) => patch(namespace.as_mut().unwrap(), &change),
            Event::Licence(unlicensed) => self.home.unlicensed = unlicensed,
            Event::Later => self.now += SignedDuration::from_mins(15),
        }
    }

    fn write(&mut self, name: &str, write: &Write, model: &Model) {
        let home = json!(self.home.namespace)["metadata"].take();
        match write {
            Write::Create(metadata) => {
                let old =
                    self.home.members.insert(name.to_owned(), ObjectMeta::clone(metadata).into_response_partial());
                assert!(old.is_none(), "{name} exists");
                self.starts.remove(name);
                self.starts.extend(self.home.claims[name].spec.ttl.map(|_| (name.to_owned(), self.now)));
                self.check_limits(&home, &self.home.claims[name].spec.class_name, model);
            }
            Write::Patch(change) => patch(self.home.members.get_mut(name).unwrap(), change),
            Write::Expire => {
                let created = *self.starts.get(name).expect("no namespace without a ttl is ever deleted");
                let renewed = self.home.claims.get(name).map_or(created, |claim| claim.spec.renewal.parse().unwrap());
                assert!(created.max(renewed) + TTL <= self.now, "{name} is deleted early");
                self.home.members.get_mut(name).unwrap().metadata.deletion_timestamp = Some(Time(self.now));
            }
            Write::Forget => panic!("no history lasts a week"),
        }
        assert!(
            !matches!((&self.home.unlicensed, write), (Some(Unlicensed::All(_)), _) | (Some(_), Write::Create(_))),
            "{write:?} without a licence"
        );
        let is_held = !home["labels"][OUTSIDE].is_null() || !home["annotations"][SUSPEND].is_null();
        assert!(
            !is_held && !model.is_suspended(&self.home.members[name].labels()[CLASS]),
            "{write:?} while suspended or out of scope"
        );
    }

    /// One leader never admits more than a limit allows.
    fn check_limits(&self, home: &Value, class: &str, model: &Model) {
        let limit = home["labels"][format!("claims.nsclass.io/{class}")].as_str().unwrap().parse().unwrap();
        assert!(self.home.members.values().filter(|it| it.labels()[CLASS] == class).count() <= limit);
        let Some(budget) = home["annotations"][BUDGET].as_str() else { return };
        let pods = |(name, namespace): (&String, &WatchedNamespace)| {
            let quota = &gives(&model.written, name, &json!(namespace.labels())).unwrap()[&Item::Quota];
            quota.split('-').nth(1).unwrap().parse::<u32>().unwrap() + if quota.ends_with("big") { 3 } else { 1 }
        };
        assert!(
            self.home.members.iter().map(pods).sum::<u32>() <= budget.strip_prefix("pods=").unwrap().parse().unwrap()
        );
    }
}
