//! The loop of the controller around the product's decisions, without I/O and with a clock of the test.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::api::{ApiResource, DynamicObject};
use nsclass_shared::api::{Assessment, ClassStatus, NamespaceClass};
use nsclass_shared::class::copy::{Content, Source};
use nsclass_shared::config::Config;
use nsclass_shared::plan::class_status::{ClassNow, NamespaceSummary, class_status};
use nsclass_shared::plan::pace::Pace;
use nsclass_shared::plan::rollout::{RolloutState, Wait};
use nsclass_shared::plan::{Outcome, Pass, Requeue, Step};
use nsclass_shared::wanted::Catalog;
use serde_json::{Value, json};

use super::model::{CLASS, Item, NAMESPACES, OUTSIDE};
use super::server::Place;
use crate::plan::classes::{Classes, Environment};
use crate::plan::report::Report;
use crate::plan::{Cluster, Edit, ExistingObjects, compare};

pub(super) type Places = BTreeMap<&'static str, Place>;

pub(super) struct Operator {
    pub(super) environment: Environment,
    pub(super) classes: BTreeMap<String, DynamicObject>,
    pub(super) places: Places,
    pub(super) paces: BTreeMap<String, Pace>,
    /// Whether something happens later without an event.
    pub(super) is_waiting: bool,
    /// The namespaces that have finished a reconcile since the last event, with no removal left to wait for.
    pub(super) finished: BTreeSet<&'static str>,
}

fn class(name: &str) -> DynamicObject {
    DynamicObject::new(name, &ApiResource::erase::<NamespaceClass>(&()))
}

impl Operator {
    pub(super) fn new() -> Self {
        let scope = json!({ "scope": { "namespaceSelector": { "matchExpressions": [{ "key": OUTSIDE, "operator": "DoesNotExist" }] } } });
        let settings = Config::parse(&scope.to_string()).unwrap().settings().unwrap();
        let environment = Environment { settings, ..crate::plan::tests::environment() };
        let places = NAMESPACES.map(|name| (name, Place::new(name))).into();
        Self {
            environment,
            classes: BTreeMap::new(),
            places,
            paces: BTreeMap::new(),
            is_waiting: false,
            finished: BTreeSet::new(),
        }
    }

    pub(super) fn write_class(&mut self, name: &str, spec: Value) {
        let class = self.classes.entry(name.to_owned()).or_insert_with(|| class(name));
        class.metadata.creation_timestamp.get_or_insert(Time(self.environment.now));
        *class.metadata.generation.get_or_insert(0) += 1;
        class.data["spec"] = spec;
    }

    pub(super) fn delete_class(&mut self, name: &str) {
        if let Some(class) = self.classes.get_mut(name) {
            class.metadata.deletion_timestamp = Some(Time(self.environment.now));
        }
    }

    /// What `nsclass plan` says about this spec.
    pub(super) fn plan(&self, name: &str, spec: Value) -> Report {
        let bindings =
            self.places.iter().filter_map(|(name, place)| Some(((*name).to_owned(), place.binding.clone()?)));
        let namespaces = self.places.values().map(Place::namespace).collect();
        let cluster = Cluster { classes: self.classes.clone(), namespaces, bindings: bindings.collect() };
        let mut changed = class(name);
        changed.data["spec"] = spec;
        let edit = Edit { changed: [(name.to_owned(), changed)].into(), ..Edit::default() };
        compare(&cluster, &edit, &self.environment, &ExistingObjects::new()).unwrap().0
    }

    /// Reconciles until nothing changes. Then deleted classes are gone.
    pub(super) fn settle(&mut self, mut cut: Option<usize>) {
        self.finished.clear();
        for _ in 0..20 {
            let before = (self.places.clone(), self.classes.clone());
            self.is_waiting = false;
            self.round(cut.unwrap_or(usize::MAX));
            if cut.take().is_none() && before.0 == self.places {
                self.classes.retain(|_, class| class.metadata.deletion_timestamp.is_none());
                if before.1 == self.classes {
                    return;
                }
            }
        }
        panic!("the operator writes although nothing changes");
    }

    /// Reconciles every namespace, with at most so many requests, and then every class.
    fn round(&mut self, requests: usize) {
        let Self { environment, classes: stored, places, paces, is_waiting, finished } = self;
        let existing =
            ["vault"].into_iter().chain(places["n0"].objects.contains_key(Item::Login.name()).then_some("n0"));
        let source =
            |namespace: &str| Source { kind: "Secret".into(), namespace: namespace.into(), name: "login".into() };
        let login = json!({ "data": { "user": "YQ==", "password": "Yg==" } });
        environment.sources = existing.map(|it| (source(it), Ok(Content::of(it, "1", &login).into()))).collect();
        let (classes, now) = (Classes::new(stored, environment), environment.now);
        for (name, place) in &mut *places {
            let namespace = classes.labelled(&place.namespace()).into_owned();
            place.namespace_mut()["metadata"] = json!(namespace.metadata);
            let mut situation = classes.situation(&namespace, place.binding.as_ref());
            situation.observed.suspects = place.suspects();
            let mut pass = Pass::begin(situation);
            for _ in 0..requests {
                let outcome = match pass.next_step() {
                    Some(Step::AskPace { class }) => paces
                        .entry(class)
                        .or_default()
                        .ask(name, || NAMESPACES.len(), 10, now)
                        .map_or(Outcome::Done, Outcome::Wait),
                    Some(step) => place.answer(&step),
                    None => break,
                };
                pass.record(outcome);
            }
            *is_waiting |= pass.waits_for_turn() || matches!(pass.report().requeue, Requeue::At(_));
            if requests == usize::MAX && !pass.waits_for_turn() {
                finished.insert(name);
                for pace in paces.values_mut() {
                    pace.is_through(name);
                }
            }
        }
        let catalog = classes.catalog;
        for (name, class) in stored {
            let requests = |place: &&Place| {
                let labels = &place.objects["Namespace"]["metadata"]["labels"];
                labels[CLASS] == *name && labels[OUTSIDE].is_null()
            };
            let bindings = places.values().filter(requests).filter_map(|place| place.binding.as_deref());
            let namespaces: Vec<_> = bindings.map(NamespaceSummary::of).collect();
            let (before, is_accepted) = (ClassStatus::of(class), catalog.is_accepted(class));
            let mut rollout = (before.as_ref().map(RolloutState::of).unwrap_or_default(), Wait::Applying);
            let last = catalog.composed(class, &environment.settings.guarded);
            if !is_accepted || (last.rollout.is_some() && catalog.suspended_part(name).is_some()) {
                rollout = rollout.0.frozen(last.revision);
            } else {
                rollout = rollout.0.next(name, last.rollout.as_ref(), last.revision, &namespaces, now);
                *is_waiting |= rollout.1 != Wait::Over;
                environment.revisions.entry(name.clone()).or_default().insert(last.revision, last);
            }
            let state = ClassNow {
                name,
                generation: class.metadata.generation.unwrap_or_default(),
                accepted: Assessment { status: Some(is_accepted), reason: String::new(), message: String::new() },
                suspended: catalog.suspended_part(name).is_some(),
                removals: None,
                selection: None,
                rollout,
                instance: "default",
                elsewhere: &[],
            };
            class.data["status"] = json!(class_status(before.as_ref(), &state, &namespaces, now));
        }
    }
}
