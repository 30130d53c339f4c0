//! Five namespaces with the class `one`, which can include `base`, and all that happens around an undo.

use jiff::SignedDuration;
use kube::ResourceExt;
use nsclass_histories::{
    model::{CLASS, NAMESPACES, OUTSIDE, SUSPEND},
    operator::Operator,
    server::Object,
};
use nsclass_reconcile::catalog::{Catalog, spec_of_revision};
use nsclass_shared::{
    api::{ClassStatus, Host, Promotion, Revision},
    identity::{GroupKind, ObjectIdentity},
};
use serde_json::{Value, json};

use super::{Restored, apply, settle, undo};
use crate::commands::rollout::{pause::pause_patch, revision::RevisionName};

pub(super) const ONE: &str = "one";
pub(super) const BASE: &str = "base";
pub(super) const CLASSES: [&str; 2] = [ONE, BASE];
const CANARY: &str = "n0";
/// The seconds for which each step of a rollout must hold.
pub(super) const STEP: i64 = 60;

/// What an edit gives a class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    Plain(u8),
    /// It has a network policy, whose removal is large.
    Guarded(u8),
    /// The same with `adoption: Adopt`.
    Adopting,
    /// `one` does not include `base`.
    Alone,
    /// The class is not accepted, and gets no revision.
    Invalid,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Event {
    Edit(&'static str, Content),
    /// Changes a field of `one` that is in no revision. The same event changes it back.
    EditField(&'static str),
    Undo(&'static str),
    /// An undo with `--to-revision`, to the revision at this place in the history.
    UndoTo(&'static str, usize),
    /// `nsclass rollout pause` or `resume`.
    Pause(bool),
    /// The same by an edit of the field.
    PauseInFile(bool),
    Promote {
        full: bool,
    },
    /// Whether a controller runs. It starts without memory.
    Controller(bool),
    SuspendClass(bool),
    Suspend(&'static str, bool),
    InScope(&'static str, bool),
    /// Whether the namespace lacks a label that the classes need.
    Failing(&'static str, bool),
    HealthyCanary(bool),
    Wait(i64),
}

#[derive(Clone)]
pub(super) struct World {
    pub(super) operator: Operator,
    pub(super) has_controller: bool,
    /// The answer to the last undo.
    pub(super) answer: Result<Restored, String>,
}

pub(super) fn spec(class: &str, content: Content) -> Value {
    let metadata = json!({ "name": class, "annotations": { "nsclass.io/wait-for": "Ready" } });
    let data = json!({ "content": format!("{content:?}"), "owner": "{{ .Namespace.Labels.owner }}" });
    let mut items =
        vec![json!({ "apiVersion": "example.com/v1", "kind": "Probe", "metadata": metadata, "spec": data })];
    if matches!(content, Content::Guarded(_) | Content::Adopting) {
        let metadata = json!({ "name": class });
        items.push(json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata }));
    }
    let mut spec = json!({ "resources": items });
    if content == Content::Adopting {
        spec["adoption"] = json!("Adopt");
    }
    if content == Content::Invalid {
        spec["includes"] = json!(["absent"]);
    } else if class == ONE && content != Content::Alone {
        spec["includes"] = json!([BASE]);
    }
    spec
}

fn policy(class: &str, namespace: &str) -> ObjectIdentity {
    let kind = GroupKind { group: "networking.k8s.io".into(), kind: "NetworkPolicy".into() };
    ObjectIdentity::new(&kind, Some(namespace), class)
}

impl World {
    pub(super) fn new(has_rollout: bool) -> Self {
        let mut operator = Operator::new();
        for server in operator.servers.values_mut() {
            server.create_namespace(&json!({ CLASS: ONE, "owner": "a" }));
        }
        let mut first = spec(ONE, Content::Plain(0));
        if has_rollout {
            let canary = json!({ "matchLabels": { "kubernetes.io/metadata.name": CANARY } });
            first["rollout"] = json!({ "canary": canary, "steps": [1], "pause": format!("{STEP}s") });
        }
        apply(&mut operator, BASE, spec(BASE, Content::Plain(0)));
        apply(&mut operator, ONE, first);
        settle(&mut operator);
        let world = Self { operator, has_controller: true, answer: Err("no undo has run".to_owned()) };
        assert_eq!(world.status().namespaces.ready, 5, "{:?}", world.status());
        world
    }

    /// Creates by hand the policies that the classes can have.
    pub(super) fn create_older_policies(&mut self) {
        for (name, server) in &mut self.operator.servers {
            for class in CLASSES {
                server.create(policy(class, name), json!({ "metadata": { "name": class } }));
            }
        }
    }

    pub(super) fn play(&mut self, events: impl IntoIterator<Item = Event>) -> &mut Self {
        for event in events {
            self.act(event);
            if self.has_controller {
                settle(&mut self.operator);
            }
        }
        self
    }

    fn act(&mut self, event: Event) {
        let operator = &mut self.operator;
        match event {
            Event::Edit(class, content) => {
                let mut spec = spec(class, content);
                for field in Revision::OTHER_FIELDS {
                    if let Some(value) = operator.classes.objects[class].data["spec"].get(field) {
                        spec[field] = value.clone();
                    }
                }
                apply(operator, class, spec);
            }
            Event::EditField(field) => self.edit_field(field),
            Event::Undo(class) => self.answer = undo(operator, class, None),
            Event::UndoTo(class, place) => {
                let stored = &operator.history[class];
                let number = stored[place % stored.len()].spec.number;
                self.answer = undo(operator, class, Some(RevisionName::Number(number)));
            }
            Event::Pause(paused) => {
                let patch = pause_patch(&operator.classes.objects[ONE], paused);
                self.patch_rollout(&patch);
            }
            Event::PauseInFile(paused) => self.patch_rollout(&json!({ "spec": { "rollout": { "paused": paused } } })),
            Event::Promote { full } => {
                let promotion = Promotion::of(&self.status(), full);
                self.operator.classes.change(ONE, |class| class.data["status"]["promotion"] = json!(promotion));
            }
            Event::Controller(runs) => {
                operator.change_leader();
                self.has_controller = runs;
            }
            Event::SuspendClass(is_suspended) => operator.classes.change(ONE, |class| {
                class.annotations_mut().insert(SUSPEND.to_owned(), is_suspended.to_string());
            }),
            Event::Suspend(name, is_suspended) => self.set_key(name, "annotations", SUSPEND, is_suspended),
            Event::InScope(name, is_in) => self.set_key(name, "labels", OUTSIDE, !is_in),
            Event::Failing(name, fails) => self.set_key(name, "labels", "owner", !fails),
            Event::HealthyCanary(true) => operator.unhealthy.clear(),
            Event::HealthyCanary(false) => _ = operator.unhealthy.entry(CANARY).or_insert(operator.now),
            Event::Wait(seconds) => operator.now += SignedDuration::from_secs(seconds),
        }
    }

    fn edit_field(&mut self, field: &str) {
        let value = match (field, self.edited_fields().contains(&field)) {
            ("rollout", _) if !self.has_rollout() => return,
            ("rollout", false) => json!({ "steps": [2] }),
            ("rollout", true) => json!({ "steps": [1] }),
            ("claims", false) => json!({ "maxTTL": "1h" }),
            (_, false) => json!({ "matchLabels": { "var.nsclass.io/zone": "north" } }),
            (_, true) => Value::Null,
        };
        let mut spec = self.operator.classes.objects[ONE].data["spec"].clone();
        json_patch::merge(&mut spec, &json!({ field: value }));
        apply(&mut self.operator, ONE, spec);
    }

    /// The fields that [`Event::EditField`] has changed, and not changed back.
    pub(super) fn edited_fields(&self) -> Vec<&'static str> {
        let spec = &self.operator.classes.objects[ONE].data["spec"];
        let is_edited = |field: &&str| match *field {
            "rollout" => spec["rollout"]["steps"] == json!([2]),
            other => spec[other].is_object(),
        };
        Revision::OTHER_FIELDS.into_iter().filter(is_edited).collect()
    }

    fn patch_rollout(&mut self, patch: &Value) {
        if self.has_rollout() {
            let mut patched = json!(self.operator.classes.objects[ONE]);
            json_patch::merge(&mut patched, patch);
            self.operator.classes.change(ONE, |class| *class = serde_json::from_value(patched.clone()).unwrap());
            apply(&mut self.operator, ONE, patched["spec"].take());
        }
    }

    fn set_key(&mut self, namespace: &str, map: &str, key: &str, is_set: bool) {
        let patch = json!({ "metadata": { map: { key: is_set.then_some("true") } } });
        self.operator.servers.get_mut(namespace).unwrap().patch(&Host::Namespace.identity(namespace), &patch);
    }

    pub(super) fn has_rollout(&self) -> bool {
        self.operator.classes.objects[ONE].data["spec"].get("rollout").is_some()
    }

    pub(super) fn status(&self) -> ClassStatus {
        ClassStatus::of(&self.operator.classes.objects[ONE]).unwrap()
    }

    pub(super) fn spec(&self, class: &str) -> Value {
        spec_of_revision(&self.operator.classes.objects[class].data["spec"])
    }

    /// The revision of a class as it is, with what it includes.
    pub(super) fn revision(&self, class: &str) -> Revision {
        let specs = self.operator.classes.specs(class);
        Revision::of_classes(specs.iter().map(|(part, spec)| (part.as_str(), Revision::of_spec(spec))))
    }

    /// The specs of both classes if a plain undo of this one ran now.
    pub(super) fn specs_after_undo(&self, class: &'static str) -> [Value; 2] {
        let mut world = self.clone();
        world.act(Event::Undo(class));
        CLASSES.map(|class| world.spec(class))
    }

    pub(super) fn policy(&self, class: &str, namespace: &str) -> Option<&Object> {
        self.operator.servers[namespace].objects.get(&policy(class, namespace))
    }

    pub(super) fn count_policies(&self, class: &str) -> usize {
        NAMESPACES.iter().filter(|name| self.policy(class, name).is_some()).count()
    }

    /// Whether the operator may change this namespace.
    pub(super) fn is_managed(&self, namespace: &str) -> bool {
        let metadata = &self.operator.servers[namespace].host(Host::Namespace).unwrap().json["metadata"];
        self.has_controller
            && self.operator.classes.suspended_part(ONE).is_none()
            && metadata["annotations"][SUSPEND].is_null()
            && metadata["labels"][OUTSIDE].is_null()
    }
}
