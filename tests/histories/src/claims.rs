//! A team claims namespaces while the classes change. Each write is checked against what the manual says.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use json_patch::merge;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{
    ResourceExt,
    core::{ObjectMeta, PartialObjectMetaExt},
};
use nsclass_reconcile::claims::{Home, Rules, Unlicensed, Usage, Write};
use nsclass_shared::{
    api::{ClaimSpec, NamespaceClaim},
    scope::WatchedNamespace,
};
use proptest::{prelude::*, sample::select};
use serde_json::{Value, json};

use crate::{
    laws::list::Law,
    model::{CLASS, Item, Model, OUTSIDE, SIZE, SUSPEND, gives},
    operator::Operator,
};

const BUDGET: &str = "nsclass.io/budget";
const TTL_KEY: &str = "nsclass.io/ttl";
const EXPIRES: &str = "nsclass.io/expires-at";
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
    /// An admin changes the ttl or the expiry of a namespace.
    Admin(String, &'static str, Option<&'static str>),
    /// Whether the API server refuses changes of namespaces.
    Refusing(bool),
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
        3 => (name, select(&[(TTL_KEY, None), (TTL_KEY, None), (TTL_KEY, Some("20m")), (TTL_KEY, Some("40m")), (EXPIRES, Some("1970-01-01T02:00:00Z"))][..]))
            .prop_map(|(name, (key, value))| Event::Admin(name, key, value)),
        1 => prop::bool::weighted(0.4).prop_map(Event::Refusing),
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
    /// For each namespace with a ttl, when it got that.
    starts: BTreeMap<String, Timestamp>,
    /// The last expiry that a namespace or its claim has shown.
    announced: BTreeMap<String, Timestamp>,
    is_refusing: bool,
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
            announced: BTreeMap::new(),
            is_refusing: false,
            now: Timestamp::UNIX_EPOCH,
        }
    }

    /// With `cut`, the leader is killed after so many writes, before it writes a status.
    pub(crate) fn play(&mut self, events: &[Event], operator: &Operator, model: &Model, cut: Option<usize>) {
        for event in events {
            self.happen(event.clone());
        }
        let rules =
            Rules { catalog: &operator.classes, teams: &operator.teams, settings: &operator.settings, now: self.now };
        self.home.failed.clear();
        let stored = |key: (String, _)| Some((key.clone(), operator.revisions.get(&key.0)?.get(&key.1)?.clone()));
        self.home.revisions = self.home.earlier_revisions(rules).into_iter().filter_map(stored).collect();
        for _ in 0..5 {
            let decision = self.home.decide(rules);
            for (name, write) in decision.writes.iter().take(cut.unwrap_or(usize::MAX)) {
                self.write(name, write, model);
            }
            if cut.is_some() {
                return;
            } else if decision.writes.is_empty() {
                for (name, claim) in &mut self.home.claims {
                    let marks = decision.marks.get(name).cloned().unwrap_or(json!({}));
                    let mut annotations = json!(claim.annotations());
                    merge(&mut annotations, &marks);
                    claim.metadata.annotations = serde_json::from_value(annotations).unwrap();
                    let status = claim.status.insert(decision.statuses[name].clone());
                    let shown = status.expires_at.as_ref().filter(|_| status.namespace.is_some());
                    self.announced.extend(shown.map(|at| (name.clone(), at.0)));
                }
                self.check_reported(rules, model);
                let again = self.home.decide(rules);
                return assert!(
                    again.writes.is_empty() && again.marks.is_empty() && again.statuses == decision.statuses,
                    "it writes at rest: {decision:?}\n{again:?}"
                );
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
                *claim.metadata.generation.get_or_insert(0) += 1;
            }
            Event::Drop(name) => {
                claims.remove(&name);
                self.forget_unwritten(&name);
            }
            Event::Admin(name, key, value) => self.change_time(&name, key, value),
            Event::Refusing(is_refusing) => self.is_refusing = is_refusing,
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

    /// A team that deletes its claim gives up a renewal that only the claim has.
    fn forget_unwritten(&mut self, name: &str) {
        self.announced.remove(name);
        let written =
            self.home.members.get(name).and_then(|it| it.annotations().get(EXPIRES)?.parse::<Timestamp>().ok());
        self.announced.extend(written.map(|at| (name.to_owned(), at)));
    }

    fn change_time(&mut self, name: &str, key: &str, value: Option<&str>) {
        let Some(namespace) = self.home.members.get_mut(name) else { return };
        let had = namespace.annotations().get(TTL_KEY).cloned();
        let mut change = json!({ key: value });
        if key == TTL_KEY && had.is_none() && value.is_some() {
            // A policy refuses a new ttl beside the old expiry.
            change[EXPIRES] = Value::Null;
            self.starts.insert(name.to_owned(), self.now);
        } else if value.is_none() {
            self.starts.remove(name);
        }
        patch(namespace, &json!({ "metadata": { "annotations": change } }));
        self.forget_unwritten(name);
    }

    fn write(&mut self, name: &str, write: &Write, model: &Model) {
        let home = json!(self.home.namespace)["metadata"].take();
        match write {
            Write::Patch(_) if self.is_refusing => drop(self.home.failed.insert(name.to_owned(), String::new())),
            Write::Create(metadata) => {
                let old =
                    self.home.members.insert(name.to_owned(), ObjectMeta::clone(metadata).into_response_partial());
                assert!(old.is_none(), "{name} exists");
                self.starts.remove(name);
                let has_ttl = self.home.members[name].annotations().contains_key(TTL_KEY);
                self.starts.extend(has_ttl.then(|| (name.to_owned(), self.now)));
                self.forget_unwritten(name);
                self.check_limits(&home, &self.home.claims[name].spec.class_name, model);
            }
            Write::Patch(change) => patch(self.home.members.get_mut(name).unwrap(), change),
            Write::Expire => {
                let created = *self.starts.get(name).expect("no namespace without a ttl is ever deleted");
                let renewed = self.home.claims.get(name).map_or(created, |claim| claim.spec.renewal.parse().unwrap());
                let is_set_by_admin = self.home.members[name].annotations()[EXPIRES] == "1970-01-01T02:00:00Z";
                Law::ExpiryAfterTtl.assert(name, !is_set_by_admin, created.max(renewed) + TTL <= self.now);
                let announced = self.announced.get(name);
                Law::ExpiryAsAnnounced.assert(name, announced.is_some(), announced <= Some(&self.now));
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
        let count = self.home.members.values().filter(|member| member.labels()[CLASS] == class).count();
        Law::ClaimCount.assert(&self.home.name, true, count <= limit);
        let Some(budget) = home["annotations"][BUDGET].as_str() else { return };
        let budget = budget.strip_prefix("pods=").unwrap().parse().unwrap();
        Law::ClaimBudget.assert(&self.home.name, true, self.pods(model).unwrap() <= budget);
    }

    /// The quotas of a home never exceed its budget unreported.
    fn check_reported(&self, rules: Rules<'_>, model: &Model) {
        let budget = self.home.namespace.as_ref().and_then(|it| it.annotations().get(BUDGET)?.strip_prefix("pods="));
        if budget.zip(self.pods(model)).is_some_and(|(budget, pods)| pods > budget.parse().unwrap()) {
            let usage = Usage::of(&self.home, rules);
            let is_reported = !usage.over_budget().is_empty() || !usage.unknown().is_empty();
            Law::OverBudgetIsReported.assert(&self.home.name, true, is_reported);
        }
    }

    /// What the quotas of its namespaces add up to, if each has one.
    fn pods(&self, model: &Model) -> Option<u32> {
        let pods = |(name, namespace): (&String, &WatchedNamespace)| {
            let quota = gives(&model.written, name, &json!(namespace.labels()))?.remove(&Item::Quota)?;
            Some(quota.split('-').nth(1)?.parse::<u32>().ok()? + if quota.ends_with("big") { 3 } else { 1 })
        };
        self.home.members.iter().map(pods).sum()
    }
}
