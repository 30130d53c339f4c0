//! Lets events happen and the operator work, and calls the laws.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use nsclass_reconcile::{catalog::Catalog, namespace::Intent};
use nsclass_shared::api::{ClassStatus, Host, Revision, get_condition};
use serde_json::{Value, json};

use crate::{
    claims::Team,
    events::{Event, History, Timing},
    journal::{Journal, facts_of_class},
    laws::{Laws, list::Law},
    model::{
        CLASS, CLASSES, ENFORCE, EXCEPT, EXCEPT_UNTIL, FUTURE, Item, Model, NAMESPACES, OUTSIDE, PAST, ROLE, Rollout,
        SIZE, SUSPEND, Spec, THINGS, USERS,
    },
    operator::{Input, Operator},
    server::Server,
    view::View,
};

#[derive(Clone)]
pub struct World {
    pub operator: Operator,
    pub model: Model,
    laws: Laws,
    journal: Journal,
    backup: Option<(Operator, Model, Laws)>,
    /// Whether each namespace waits for a time.
    waits: BTreeMap<&'static str, bool>,
    /// What the last reconcile of each namespace began with. With the same, it would do the same: nothing.
    inputs: BTreeMap<&'static str, Input>,
}

impl World {
    /// All namespaces have the class `one`.
    pub fn new(first: [Spec; 3]) -> Self {
        let (operator, model, laws) = (Operator::new(), Model::default(), Laws::default());
        let (journal, waits, inputs) = Default::default();
        let mut world = Self { operator, model, laws, journal, backup: None, waits, inputs };
        for (class, spec) in CLASSES.into_iter().zip(first) {
            world.prepare(&Event::Write(class, spec));
        }
        world.play(&Event::Create(NAMESPACES.to_vec(), "one"), Timing::default());
        world.prepare(&Event::Backup);
        world
    }

    /// Plays a history, and lets time pass until the operator rests. Nothing is suspended or out of scope then.
    pub fn after(history: History) -> Self {
        let (mut world, mut team) = (Self::new(history.first), Team::new());
        for (event, timing, of_team) in &history.events {
            world.play(event, *timing);
            team.play(of_team, &world.operator, &world.model, timing.cut);
        }
        for (class, _) in world.model.suspended.clone() {
            world.prepare(&Event::Suspend(class, false));
        }
        world.play(&Event::Label(NAMESPACES.to_vec(), OUTSIDE, None), Timing::default());
        world.rest();
        world
    }

    pub fn view(&self, namespace: &str) -> View {
        View::of(&self.operator.servers[namespace])
    }

    pub fn status(&self, class: &str) -> Option<ClassStatus> {
        ClassStatus::of(self.operator.classes.objects.get(class)?)
    }

    pub fn is_halted(&self, class: &str) -> bool {
        let status = self.status(class).unwrap_or_default();
        get_condition(&status.conditions, "RolledOut").is_some_and(|it| it.reason == "RolloutHalted")
    }

    /// Whether a class or the one that it includes has the annotation. A deleted class counts while its finalizer holds it (C39).
    pub(crate) fn is_suspended(&self, class: &str) -> bool {
        let stored = &self.operator.classes.objects;
        let is_annotated = |name: &str| {
            stored.get(name).and_then(|class| class.annotations().get(SUSPEND)).is_some_and(|value| value == "true")
        };
        is_annotated(class)
            || (stored.contains_key(class) && self.model.written[class].includes && is_annotated("base"))
    }

    /// The name that the product gives the class as it is now.
    pub fn last_revision(&self, class: &str) -> Option<Revision> {
        let classes = &self.operator.classes;
        Some(classes.composed(&*classes.get(class)?, &self.operator.settings.guarded).revision)
    }

    /// Whether the revision that a namespace has or should have was deleted.
    pub(crate) fn lacks_revision(&self, view: &View) -> bool {
        let status = self.status(view.class()).unwrap_or_default();
        let has = view.revision.filter(|_| view.bound == view.class());
        let due = has.or(status.rollout.map(|progress| progress.previous)).or(status.revision);
        due.is_some_and(|due| !self.operator.revisions.get(view.class()).is_some_and(|all| all.contains_key(&due)))
    }

    /// Each state that the namespace had after a reconcile since the last call.
    pub fn take_trace(&mut self, namespace: &str) -> Vec<View> {
        self.laws.take_trace(namespace)
    }

    /// Fails the test with the events so far, and with what they changed in this namespace or class.
    #[track_caller]
    pub fn fail(&self, subject: &str, why: &str) -> ! {
        self.journal.fail(subject, why)
    }

    fn note_changes(&mut self, name: &'static str, cause: &str) {
        self.journal.note_state(name, cause, || View::of(&self.operator.servers[name]).facts());
    }

    /// Lets the event happen. The operator sees it together with the next one.
    fn prepare(&mut self, event: &Event) {
        self.journal.note_event(event, Timing::default());
        self.happen(event);
    }

    /// Lets the event happen, and the operator work until nothing changes.
    pub fn play(&mut self, event: &Event, timing: Timing) {
        self.journal.note_event(event, timing);
        match event {
            Event::Unseen(event, minutes) => self.behind_the_caches(*minutes, |world| world.happen(event)),
            Event::Rewind(minutes) => {
                self.behind_the_caches(*minutes, |world| world.happen(event));
                self.change_leader();
            }
            event => self.happen(event),
        }
        if timing.classes_first {
            self.reconcile_classes();
        }
        if let Some(requests) = timing.cut {
            for name in NAMESPACES {
                self.reconcile_namespace(name, requests);
            }
        }
        if timing.killed {
            self.change_leader();
        }
        for _ in 0..20 {
            let before = self.operator.version();
            for name in NAMESPACES {
                self.reconcile_namespace(name, usize::MAX);
            }
            self.reconcile_classes();
            if before == self.operator.version() {
                let mut laws = std::mem::take(&mut self.laws);
                laws.check_settled(self);
                self.laws = laws;
                return;
            }
        }
        panic!("the operator writes although nothing changes");
    }

    /// Lets time pass until no delay, pace or pause is left. Halted rollouts stay so.
    pub fn rest(&mut self) {
        for _ in 0..20 {
            let pauses = |class| {
                let progress = self.status(class).and_then(|status| status.rollout);
                progress.is_some_and(|it| it.ready_since.is_some()) && !self.is_halted(class)
            };
            if !self.waits.values().any(|waits| *waits) && !CLASSES.into_iter().any(pauses) {
                return self.laws.check_rest(self);
            }
            self.play(&Event::Later(15), Timing::default());
        }
        panic!("the operator does not come to rest");
    }

    /// Lets the rollouts of these classes go on, whatever fails, and the operator come to rest.
    pub fn finish(&mut self, classes: impl IntoIterator<Item = &'static str>) {
        for class in classes {
            self.prepare(&Event::GoOn(class));
        }
        self.play(&Event::Later(0), Timing::default());
        self.rest();
    }

    /// The law that history does not matter: a ready namespace at rest has the objects of a new one with its keys. `n0` is left out,
    /// because it can hold the source of a copy.
    pub fn compare_with_new_namespaces(&mut self) {
        let objects = |world: &Self, name: &str| -> BTreeMap<Item, Value> {
            let things = world.view(name).managed.into_iter().map(|(thing, content)| {
                let mut object = world.operator.servers[name].objects[&thing.identity(name)].json.clone();
                // These name the namespace by its UID.
                (object["metadata"]["uid"], object["metadata"]["annotations"]) = Default::default();
                (thing, if thing.is_field() { content.into() } else { object })
            });
            things.collect()
        };
        for name in &NAMESPACES[1..] {
            let (old, had) = (self.view(name), objects(self, name));
            if old.says("Ready", "True") && !self.lacks_revision(&old) {
                self.play(
                    &Event::Recreate { namespace: name, from_backup: false, with_binding: false },
                    Timing::default(),
                );
                // Without its exceptions, a guardrail can fail, and the first grants wait for it (C50).
                if !self.view(name).says("Ready", "True") {
                    let exceptions = THINGS.into_iter().filter(|thing| thing.is_excepted(&old.labels)).collect();
                    self.play(&Event::Except(vec![name], exceptions), Timing::default());
                }
                let mut new = objects(self, name);
                new.retain(|thing, _| !thing.is_excepted(&old.labels));
                for thing in THINGS {
                    let (law, had, new) = (Law::HistoryDoesNotMatter, json!(had.get(&thing)), json!(new.get(&thing)));
                    if law.is_broken(!had.is_null() || !new.is_null(), had == new) {
                        self.fail(name, &format!("{}: {thing:?} was {had}, and is {new}", law.text()));
                    }
                }
            }
        }
    }

    /// Changes the cluster, and reconciles the namespaces once with the caches from before.
    fn behind_the_caches(&mut self, minutes: i64, change: impl FnOnce(&mut Self)) {
        let cached = self.operator.clone();
        change(self);
        self.operator.now += SignedDuration::from_mins(minutes);
        for name in NAMESPACES {
            self.operator.reconcile_namespace(name, usize::MAX, Some(&cached));
            self.note_changes(name, "reconcile with old caches");
            let mut laws = std::mem::take(&mut self.laws);
            laws.check_outdated_reconcile(self, name);
            self.laws = laws;
        }
        self.inputs.clear();
    }

    fn reconcile_namespace(&mut self, name: &'static str, requests: usize) {
        let input = self.operator.input_of(name);
        if self.inputs.insert(name, input) == Some(input) {
            return;
        }
        let pass = self.operator.reconcile_namespace(name, requests, None);
        self.note_changes(name, if pass.has_ended() { "reconcile" } else { "interrupted reconcile" });
        if !pass.has_ended() || pass.report().lost {
            self.inputs.remove(name);
        }
        let is_delayed =
            matches!(pass.intent(), Intent::LeaveLater(_, departure) if departure.gone.at.0 > self.operator.now);
        self.waits.insert(name, pass.waits_for_turn() || is_delayed);
        let mut laws = std::mem::take(&mut self.laws);
        laws.check_reconcile(self, name, &pass);
        self.laws = laws;
    }

    fn reconcile_classes(&mut self) {
        let scope = self.operator.scope();
        for class in CLASSES {
            let before = self.status(class);
            self.operator.reconcile_class(class, &scope);
            let status = || ClassStatus::of(self.operator.classes.objects.get(class)?);
            self.journal.note_state(class, "reconcile", || status().map(facts_of_class).unwrap_or_default());
            let mut laws = std::mem::take(&mut self.laws);
            laws.check_class(self, class, before.as_ref());
            self.laws = laws;
        }
    }

    fn change_leader(&mut self) {
        self.operator.change_leader();
        self.laws.change_leader();
        self.inputs.clear();
    }

    fn happen(&mut self, event: &Event) {
        let now = self.operator.now;
        match event {
            Event::Write(class, spec) => self.write(class, |_| Some(spec.clone())),
            Event::Orphan(class) => self.write(class, |spec| Some(Spec { orphans: true, ..spec? })),
            Event::GoOn(class) => {
                if self.model.rollout(class) == Rollout::Halts {
                    self.write(class, |spec| Some(Spec { rollout: Rollout::GoesOn, ..spec? }));
                }
            }
            Event::Delete(class) => {
                self.operator.classes.change(class, |class| class.metadata.deletion_timestamp = Some(Time(now)));
                self.model.classes.remove(class);
                self.model.suspended.remove(class);
                self.laws.forget_halt(class);
            }
            Event::Rename(old, new) => {
                let Some(spec) = self.model.classes.get(old).cloned() else { return };
                self.happen(&Event::Write(new, spec));
                self.happen(&Event::Delete(old));
            }
            Event::Select(namespaces) => {
                self.happen(&Event::Label(namespaces.clone(), CLASS, None));
                self.happen(&Event::Label(namespaces.clone(), SIZE, Some("big")));
            }
            Event::Suspend(class, on) if self.model.classes.contains_key(class) => {
                let suspend = [(SUSPEND.to_owned(), on.to_string())];
                self.operator.classes.change(class, |class| class.annotations_mut().extend(suspend));
                self.model.suspended.insert(class, *on);
            }
            Event::Suspend(..) => {}
            Event::Label(namespaces, key, value) => self.each(namespaces, |server| label(server, key, *value)),
            Event::Occupy(namespaces, thing) => self.each(namespaces, |server| occupy(server, *thing)),
            Event::Except(namespaces, things) => self.each(namespaces, |server| except(server, things)),
            Event::ExceptUntil(namespaces, things) => {
                let entries: Vec<String> = things.iter().map(|thing| thing.exception() + FUTURE).collect();
                self.each(namespaces, |server| change_ends(server, |_| entries.join(",")));
            }
            Event::ExceptionsEnd(namespaces) => {
                self.each(namespaces, |server| change_ends(server, |entries| entries.replace(FUTURE, PAST)));
            }
            Event::Customise(namespaces) => self.each(namespaces, customise),
            Event::Tidy(namespaces) => self.each(namespaces, tidy),
            Event::Create(namespaces, class) => {
                self.each(namespaces, |it| it.create_namespace(&json!({ CLASS: class, ROLE: "view", USERS: "A,B" })));
            }
            Event::Remove(namespaces) => self.each(namespaces, |it| it.delete(&Host::Namespace.identity(it.name))),
            Event::Recreate { namespace, from_backup, with_binding } => {
                self.each(&[namespace], |server| recreate(server, *from_backup, *with_binding));
            }
            Event::LoseRevisions(class) => {
                self.operator.revisions.entry((*class).to_owned()).or_default().clear();
                self.operator.history.remove(*class);
                self.laws.forget_halt(class);
                self.inputs.clear();
            }
            Event::LoseStatus(class) => self.operator.classes.change(class, |it| it.data["status"] = Value::Null),
            Event::Restore => {
                self.each(&NAMESPACES, |server| {
                    recreate(server, true, false);
                    server.binding = None;
                });
                for class in CLASSES {
                    self.happen(&Event::LoseStatus(class));
                }
                self.change_leader();
            }
            Event::Backup => self.backup = Some((self.operator.clone(), self.model.clone(), self.laws.clone())),
            Event::Rewind(_) => {
                let Some((operator, model, laws)) = self.backup.clone() else { return };
                self.operator.rewind(operator);
                (self.model.classes, self.model.suspended) = (model.classes, model.suspended);
                self.model.written = model.written;
                self.laws.rewind(laws);
            }
            Event::Unseen(event, _) => self.happen(event),
            Event::NewLeader => self.change_leader(),
            Event::Later(minutes) => self.operator.now += SignedDuration::from_mins(*minutes),
        }
        for name in NAMESPACES {
            self.note_changes(name, "event");
        }
        self.laws.note_event(&self.operator);
    }

    /// A class that is still being deleted cannot be created again.
    fn write(&mut self, class: &'static str, edit: impl FnOnce(Option<Spec>) -> Option<Spec>) {
        let old = self.model.classes.get(class).cloned();
        let is_going = old.is_none() && self.operator.classes.objects.contains_key(class);
        let Some(spec) = edit(old).filter(|_| !is_going) else { return };
        self.operator.classes.write(class, spec.manifest(class), self.operator.now);
        self.model.orphaning.extend(spec.orphans.then_some(class));
        self.model.written.insert(class, spec.clone());
        self.model.classes.insert(class, spec);
        for class in CLASSES.into_iter().filter(|class| crate::model::parts(&self.model.classes, class).is_some()) {
            let revision = self.last_revision(class).unwrap();
            self.model.revisions.insert((class, revision), self.model.classes.clone());
        }
    }

    fn each(&mut self, namespaces: &[&str], change: impl Fn(&mut Server)) {
        for name in namespaces {
            change(self.operator.servers.get_mut(*name).unwrap());
        }
    }
}

fn label(server: &mut Server, key: &str, value: Option<&str>) {
    server.patch(&Host::Namespace.identity(server.name), &json!({ "metadata": { "labels": { key: value } } }));
}

fn occupy(server: &mut Server, thing: Item) {
    let mut object = json!({ "metadata": { "labels": { "content": "theirs" } } });
    if [Item::Grant, Item::UserA, Item::UserB].contains(&thing) {
        object["roleRef"] = json!({ "kind": "ClusterRole", "name": "view" });
    }
    if thing != Item::Level {
        server.create(thing.identity(server.name), object);
    } else if !View::of(server).things.contains_key(&thing) {
        label(server, ENFORCE, Some("theirs"));
    }
}

fn except(server: &mut Server, things: &[Item]) {
    let text = (!things.is_empty()).then(|| things.iter().map(|it| it.exception()).collect::<Vec<_>>().join(","));
    server.patch(&Host::Namespace.identity(server.name), &json!({ "metadata": { "annotations": { EXCEPT: text } } }));
}

fn change_ends(server: &mut Server, change: impl Fn(&str) -> String) {
    let stored = server.host(Host::Namespace).and_then(|it| it.json["metadata"]["annotations"][EXCEPT_UNTIL].as_str());
    let text = Some(change(stored.unwrap_or_default())).filter(|text| !text.is_empty());
    server.patch(
        &Host::Namespace.identity(server.name),
        &json!({ "metadata": { "annotations": { EXCEPT_UNTIL: text } } }),
    );
}

fn customise(server: &mut Server) {
    let view = View::of(server);
    for thing in THINGS.into_iter().filter(|it| view.has_unmanaged(*it) && it.is_excepted(&view.labels)) {
        let mut patch = json!({ "metadata": { "labels": { "content": "theirs" } } });
        if thing == Item::Grant {
            patch["roleRef"] = json!({ "name": "admin" });
        }
        server.patch(&thing.identity(server.name), &patch);
    }
}

fn tidy(server: &mut Server) {
    let view = View::of(server);
    for thing in THINGS.into_iter().filter(|thing| view.has_unmanaged(*thing)) {
        let identity = thing.identity(server.name);
        match thing {
            Item::Level => label(server, ENFORCE, None),
            Item::Account => server.patch(&identity, &json!({ "metadata": { "labels": null } })),
            Item::PullSecret => {}
            _ => server.delete(&identity),
        }
    }
}

fn recreate(server: &mut Server, from_backup: bool, with_binding: bool) {
    let mut labels: Value = View::of(server).labels;
    let Some(keys) = labels.as_object_mut() else { return };
    if from_backup {
        server.restore();
    } else {
        keys.remove(ENFORCE);
        keys.remove(EXCEPT);
        server.delete(&Host::Namespace.identity(server.name));
        server.patch(&Host::Namespace.identity(server.name), &json!({ "metadata": { "finalizers": null } }));
        // Without its binding, what is left outside is like an object from a backup (C52).
        server.objects.values_mut().for_each(|object| object.is_restored |= !with_binding);
        server.create_namespace(&labels);
    }
    server.binding = server.binding.take().filter(|_| with_binding);
}
