//! Tells from `managedFields` who changed a field (folders.md F37).
//!
//! A field belongs to the manager that set it. A removed field belongs to nobody. An applier removed it if the time of
//! the applier's last write has advanced with the same event.

use serde_json::{Map, Value};

use super::{
    origin::{Manager, Origin},
    shape::{Shape, Step, is_replicas},
};

/// The field managers of Flux, Argo CD and Helm.
const APPLIERS: [&str; 5] =
    ["kustomize-controller", "helm-controller", "argocd-controller", "argocd-application-controller", "helm"];
/// The field managers of the controllers of Kubernetes, autoscalers, Argo Rollouts and Reloader.
const CONTROLLERS: [&str; 5] =
    ["kube-controller-manager", "horizontal-pod-autoscaler", "keda", "rollouts-controller", "Reloader"];

/// Who changed a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Writer {
    /// Anybody whose changes are written.
    Person,
    Applier,
    Controller,
    /// The API server, or admission.
    Nobody,
    /// A person or an applier, while the object was not watched.
    Unclear,
}

/// What a manager owns of a field, from the weakest claim to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Share {
    Nothing,
    /// A structure above it, which is atomic or was empty.
    Above,
    Whole,
    /// Some of its fields. A manager that owns it as a whole then owns only the empty structure.
    Part,
}

/// The managers of one object.
pub(super) struct Writers<'a> {
    object: &'a Value,
    managers: Vec<(Writer, &'a Manager)>,
    /// When an applier last wrote the object, in seconds.
    pub(super) applied: i64,
    /// Who removed fields.
    pub(super) last: Writer,
    /// Whether an autoscaler scales the object, if that is known.
    is_autoscaled: Option<bool>,
    /// Whether the managers tell of every field that a person has set. Those of another API version do not.
    pub(super) is_complete: bool,
}

impl<'a> Writers<'a> {
    /// `before` is [`Self::applied`] of the previous version. Versions can be missing before one that `is_listed`.
    pub(super) fn new(object: &'a Value, origin: &'a Origin, ignored: &[String], before: i64, is_listed: bool) -> Self {
        let writer = |name: &String| match name.as_str() {
            known if CONTROLLERS.contains(&known) => Writer::Controller,
            known if APPLIERS.contains(&known) || ignored.contains(name) => Writer::Applier,
            _ => Writer::Person,
        };
        let managers: Vec<_> = origin.managers.iter().map(|manager| (writer(&manager.name), manager)).collect();
        let appliers = managers.iter().filter(|(writer, _)| *writer == Writer::Applier);
        let applied = appliers.filter_map(|(_, manager)| Some(manager.time?.as_second())).max().unwrap_or_default();
        let last = match (applied > before, is_listed) {
            (false, _) => Writer::Person,
            (true, false) => Writer::Applier,
            (true, true) => Writer::Unclear,
        };
        Self { object, managers, applied, last, is_autoscaled: Some(false), is_complete: false }
    }

    /// Adds what is known besides the managers. `version` is the `apiVersion` of the object.
    pub(super) fn with(mut self, version: &Value, is_autoscaled: Option<bool>) -> Self {
        let is_other = |(writer, manager): &(Writer, &Manager)| {
            *writer == Writer::Person && !manager.version.is_empty() && *version != manager.version
        };
        self.is_complete = !self.managers.is_empty() && !self.managers.iter().any(is_other);
        for (writer, _) in
            self.managers.iter_mut().filter(|it| is_autoscaled == Some(true) && it.1.subresource == "scale")
        {
            *writer = Writer::Controller;
        }
        Self { is_autoscaled, ..self }
    }

    /// Who gave the field its live value, or removed it.
    pub(super) fn of(&self, path: &[Step], value: Option<&Value>) -> Writer {
        // Kubernetes records a null in place of a structure as a removal.
        let is_removal = |value: &&Value| value.is_null() && self.share(Writer::Person, path) < Share::Whole;
        let Some(value) = value.filter(|value| !is_removal(value)) else { return self.last };
        let [person, applier, controller] =
            [Writer::Person, Writer::Applier, Writer::Controller].map(|writer| self.share(writer, path));
        match applier {
            _ if controller > person.max(applier) => Writer::Controller,
            _ if is_replicas(path) && self.is_autoscaled == Some(true) => Writer::Controller,
            Share::Nothing if is_replicas(path) && self.is_autoscaled.is_none() => Writer::Nobody,
            Share::Nothing if person == Share::Nothing && self.is_complete => Writer::Nobody,
            _ if person > applier => Writer::Person,
            Share::Whole => Writer::Applier,
            // Somebody else can have removed an item.
            Share::Part if value.is_array() => self.last,
            _ if applier > person => Writer::Applier,
            _ => self.last,
        }
    }

    /// The value without the fields in it that nobody owns.
    pub(super) fn owned(&self, path: &mut Vec<Step>, value: &Value, live: Option<&Value>) -> Value {
        let Some(shape) = Shape::of(&[Some(value), live]).filter(|_| self.is_complete) else { return value.clone() };
        let (own, live) = (shape.children(Some(value)), shape.children(live));
        let kept = own.names.iter().filter_map(|name| {
            let child = own.get(name)?;
            path.push(live.step(shape, name));
            let is_owned = live.get(name).is_none() || self.of(path, Some(child)) != Writer::Nobody;
            let kept = is_owned.then(|| (name, self.owned(path, child, live.get(name))));
            path.pop();
            kept
        });
        if shape == Shape::Mapping { kept.collect() } else { kept.map(|(_, item)| item).collect() }
    }

    /// Whether an applier set the field or a part of it.
    pub(super) fn has_applied(&self, path: &[Step]) -> bool {
        self.share(Writer::Applier, path) >= Share::Whole
    }

    /// Whether a server-side apply had this very field. The other writes also own the defaults that they got.
    pub(super) fn has_sent(&self, path: &[Step]) -> bool {
        let mut applies = self.managers.iter().filter(|(_, manager)| manager.operation == "Apply");
        applies.any(|(_, manager)| share(&manager.fields, self.object, path) >= Some(Share::Whole))
    }

    /// Whether this is the field of the replicas, and no autoscaler targets the object.
    pub(super) fn is_scaled_by_hand(&self, path: &[Step]) -> bool {
        is_replicas(path) && self.is_autoscaled == Some(false)
    }

    /// Whether the object comes from an applier, which has done more than to annotate or scale it.
    pub(super) fn is_from_applier(&self) -> bool {
        let has_content = |manager: &Manager| {
            manager.fields.as_object().is_some_and(|fields| fields.keys().any(|key| key != "f:metadata"))
        };
        self.managers.iter().any(|(writer, manager)| {
            *writer == Writer::Applier
                && manager.subresource.is_empty()
                && (manager.operation == "Apply" || self.managers.len() == 1 || has_content(manager))
        })
    }

    fn share(&self, writer: Writer, path: &[Step]) -> Share {
        let own = self.managers.iter().filter(|(own, _)| *own == writer);
        own.filter_map(|(_, manager)| share(&manager.fields, self.object, path)).max().unwrap_or(Share::Nothing)
    }
}

/// Follows a path through a set of fields in the format `FieldsV1`, and through the object.
fn share(fields: &Value, object: &Value, path: &[Step]) -> Option<Share> {
    let fields = fields.as_object()?;
    let Some((step, rest)) = path.split_first() else {
        return Some(if fields.is_empty() { Share::Whole } else { Share::Part });
    };
    match step {
        _ if fields.is_empty() => Some(Share::Above),
        Step::Key(key) => share(fields.get(&format!("f:{key}"))?, object.get(key)?, rest),
        Step::Item { live_index, .. } => {
            let item = object.get((*live_index)?)?;
            let is_item = |name: &str| {
                let keys = name.strip_prefix("k:").and_then(|keys| serde_json::from_str::<Map<_, _>>(keys).ok());
                keys.is_some_and(|keys| keys.iter().all(|(key, value)| item[key] == *value))
            };
            share(fields.iter().find(|(name, _)| is_item(name))?.1, item, rest)
        }
    }
}
