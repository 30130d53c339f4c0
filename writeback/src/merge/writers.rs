//! Tells from `managedFields` who changed a field (folders.md F37).
//!
//! Only the changes of a **person** are written to Git. An **applier** is a tool that applies manifests, such as Flux,
//! or any manager that is not known. [`super::managers`] has the names.
//!
//! Each manager lists the fields that it owns in the format `FieldsV1`:
//!
//! ```yaml
//! f:spec:                  # `f:` is a key of a mapping
//!   f:containers:
//!     k:{"name":"web"}:    # `k:` is the element of a list that has these keys
//!       .: {}              # the element itself
//!       f:image: {}
//! ```
//!
//! A removed field has no owner. An applier has removed it if the time of the applier's last write has advanced with
//! the same event.

use jiff::Timestamp;
use nsclass_shared::names::FIELD_MANAGER;
use serde_json::{Map, Value};

use super::{
    key::Key,
    managers::{Managers, Role},
    origin::{Manager, Origin},
    shape::{PathStep, Shape, is_collection, is_replicas},
};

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

/// What a manager owns of a field. The deeper its entry reaches, the better it shows who set the value, so later
/// variants outrank earlier ones. The examples are for the field `spec.selector`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Share {
    Nothing,
    /// A structure around the field, which is atomic or was empty: `f:spec: {}`.
    Ancestor,
    /// The field as one value: `f:selector: {}`.
    Field,
    /// Fields inside it: `f:selector: {f:app: {}}`. A manager with `Field` then owns only the empty structure.
    Children,
}

/// The managers of one object.
pub(super) struct Writers<'a> {
    object: &'a Value,
    managers: Vec<(Writer, &'a Manager)>,
    /// See [`Origin::is_anonymous`].
    is_anonymous: bool,
    /// When an applier last wrote the object, in Unix seconds, or 0.
    pub(super) applied_at: i64,
    /// Who has removed the fields that are gone since the previous version of the object.
    pub(super) remover: Writer,
    /// Whether an autoscaler scales the object, if that is known.
    is_autoscaled: Option<bool>,
    /// Whether `managedFields` shows every field that a person has set. It does not if it is empty, or if a person
    /// has used another API version, whose paths can differ.
    pub(super) is_complete: bool,
}

impl<'a> Writers<'a> {
    /// `previously_applied_at` is [`Self::applied_at`] of the previous version.
    /// `is_listed` means that the object comes from a list, so versions in between can have been missed.
    pub(super) fn new(
        object: &'a Value,
        origin: &'a Origin,
        listed: &Managers,
        previously_applied_at: i64,
        is_listed: bool,
    ) -> Self {
        let writer = |manager| match listed.role(manager, origin) {
            Role::Person => Writer::Person,
            Role::Applier | Role::Unknown => Writer::Applier,
            Role::Controller => Writer::Controller,
        };
        let managers: Vec<_> = origin.managers.iter().map(|manager| (writer(manager), manager)).collect();
        let is_anonymous = origin.is_anonymous();

        let appliers = managers.iter().filter(|(writer, _)| *writer == Writer::Applier);
        let applied_at = appliers.filter_map(|(_, manager)| Some(manager.time?.as_second())).max().unwrap_or_default();
        let remover = match (applied_at > previously_applied_at, is_listed) {
            (false, _) if is_anonymous => Writer::Nobody,
            (false, _) => Writer::Person,
            (true, false) => Writer::Applier,
            (true, true) => Writer::Unclear,
        };
        Self { object, managers, is_anonymous, applied_at, remover, is_autoscaled: Some(false), is_complete: false }
    }

    /// Adds the `apiVersion` of the object, and whether an autoscaler scales it. If one does, every manager of the
    /// subresource `scale` counts as a controller.
    pub(super) fn with_version_and_autoscaler(mut self, version: &Value, is_autoscaled: Option<bool>) -> Self {
        let is_person_of_other_version = |(writer, manager): &(Writer, &Manager)| {
            *writer == Writer::Person && !manager.version.is_empty() && *version != manager.version
        };
        self.is_complete = !self.managers.is_empty() && !self.managers.iter().any(is_person_of_other_version);
        for (writer, manager) in &mut self.managers {
            if is_autoscaled == Some(true) && manager.subresource == "scale" {
                *writer = Writer::Controller;
            }
        }
        Self { is_autoscaled, ..self }
    }

    /// Who gave the field its live value, or removed it.
    pub(super) fn of(&self, path: &[PathStep], value: Option<&Value>) -> Writer {
        // Kubernetes records a null in place of a structure as a removal.
        let is_removal = |value: &&Value| value.is_null() && self.share(Writer::Person, path) < Share::Field;
        let Some(value) = value.filter(|value| !is_removal(value)) else { return self.remover };
        if self.is_anonymous || self.is_injected(path) {
            return Writer::Nobody;
        }

        let person = self.share(Writer::Person, path);
        let applier = self.share(Writer::Applier, path);
        let controller = self.share(Writer::Controller, path);

        let is_set_by_autoscaler = is_replicas(path) && self.is_autoscaled == Some(true);
        if controller > person.max(applier) || is_set_by_autoscaler {
            return Writer::Controller;
        }

        // If the autoscalers cannot be listed, what looks like a person can be one of them.
        let may_be_set_by_autoscaler = is_replicas(path) && self.is_autoscaled.is_none();
        let is_set_by_no_person = person == Share::Nothing && self.is_complete;
        if applier == Share::Nothing && (may_be_set_by_autoscaler || is_set_by_no_person) {
            return Writer::Nobody;
        }

        self.person_or_applier(person, applier, value)
    }

    /// Decides by their shares of a field whether a person or an applier has given it this value.
    fn person_or_applier(&self, person: Share, applier: Share, value: &Value) -> Writer {
        if person > applier {
            return Writer::Person;
        }
        // The applier owns this very value, even if a person shares it.
        if applier == Share::Field {
            return Writer::Applier;
        }

        // Equal shares prove nothing. Nor do the elements of a list, because somebody else can have removed one. Then
        // the time of the applier's last write decides, as for a removed field.
        let owns_elements = applier == Share::Children && value.is_array();
        if applier == person || owns_elements { self.remover } else { Writer::Applier }
    }

    /// Whether this is an element of a list whose key no manager owns. Admission has added it, whoever has edited it
    /// since.
    pub(super) fn is_injected(&self, path: &[PathStep]) -> bool {
        let Some((PathStep::Item { live_index: Some(index), .. }, above)) = path.split_last() else { return false };
        let lists = self.managers.iter().filter_map(|(_, manager)| descend(&manager.fields, self.object, above));
        let mut is_keyed = false;
        for (fields, list) in lists {
            for (keys, owned) in elements(fields) {
                let is_whole = owned.get(".").is_some() || owned.as_object().is_some_and(Map::is_empty);
                if has_keys(&list[index], &keys)
                    && (is_whole || keys.keys().any(|key| owned.get(format!("f:{key}")).is_some()))
                {
                    return false;
                }
                is_keyed = true;
            }
        }
        is_keyed && self.is_complete
    }

    /// The hashes of the last write of each manager.
    pub(super) fn writes(&self, key: &Key) -> Vec<u64> {
        self.managers.iter().map(|(_, manager)| manager.last_write(key)).collect()
    }

    /// Whether people own this field as one value, such as a list without keys, and only other managers have written
    /// since the `earlier` [writes](Self::writes). Then admission has changed it during one of those writes. Kubernetes
    /// records the owners before admission runs, so the field has kept its owner.
    pub(super) fn is_changed_by_admission(&self, path: &[PathStep], key: &Key, earlier: &[u64]) -> bool {
        // A scaling has no time, so it can always be new.
        let may_be_new = |manager: &Manager| manager.time.is_none() || !earlier.contains(&manager.last_write(key));
        let is_new = |manager: &Manager| manager.time.is_some() && may_be_new(manager);
        let owns = |manager: &&Manager| share(&manager.fields, self.object, path).is_some();

        matches!(self.share(Writer::Person, path), Share::Ancestor | Share::Field)
            && !self.people().filter(owns).any(may_be_new)
            && self.managers.iter().any(|(_, manager)| is_new(manager))
    }

    /// Whether one of the people who have set the field has this kind of entry.
    pub(super) fn is_set_with(&self, path: &[PathStep], is_of_kind: impl Fn(&Manager) -> bool) -> bool {
        let highest = Some(self.share(Writer::Person, path));
        self.people().any(|manager| is_of_kind(manager) && share(&manager.fields, self.object, path) == highest)
    }

    /// Whether a person has set the field or a part of it.
    pub(super) fn has_edited(&self, path: &[PathStep]) -> bool {
        self.share(Writer::Person, path) >= Share::Field
    }

    /// When a person last wrote the object, in seconds. 0 if that is not known.
    pub(super) fn edited_at(&self) -> i64 {
        self.people().filter_map(|manager| Some(manager.time?.as_second())).max().unwrap_or_default()
    }

    /// Whether no applier owns the field, and a person who owns it has written the object after this Unix second.
    pub(super) fn is_only_of_person_since(&self, path: &[PathStep], second: i64) -> bool {
        let mut owners =
            self.people().filter(|manager| share(&manager.fields, self.object, path) >= Some(Share::Ancestor));
        // Kubernetes records no time for `kubectl scale`. A later apply would have taken the field from that manager,
        // so the scaling is at least as recent as the last apply.
        let has_written = |manager: &Manager| manager.time.map_or(self.applied_at, Timestamp::as_second) > second;
        !self.has_applied(path) && owners.any(has_written)
    }

    fn people(&self) -> impl Iterator<Item = &Manager> {
        self.managers.iter().filter(|(writer, _)| *writer == Writer::Person).map(|(_, manager)| *manager)
    }

    /// A list that is merged as one field, without what admission has added.
    fn without_injected(&self, path: &[PathStep], value: &Value, live: Option<&Value>) -> Value {
        let step = |index| PathStep::Item { name: String::new(), live_index: Some(index) };
        match (value, live) {
            (Value::Array(items), Some(Value::Array(live))) if items.len() == live.len() => {
                let own =
                    items.iter().enumerate().filter(|(index, _)| !self.is_injected(&[path, &[step(*index)]].concat()));
                own.map(|(_, item)| item.clone()).collect()
            }
            _ => value.clone(),
        }
    }

    /// The value without the fields in it that nobody owns, or only a class, and without the labels and annotations of
    /// tools.
    pub(super) fn owned(&self, path: &mut Vec<PathStep>, value: &Value, live: Option<&Value>) -> Value {
        let shape = if self.is_complete { Shape::of(&[Some(value), live]) } else { None };
        let Some(shape) = shape else {
            return self.without_injected(path, value, live);
        };
        let children = shape.children(Some(value));
        let live = shape.children(live);

        let mut owned_children = Vec::new();
        for name in &children.names {
            let Some(child) = children.get(name) else { continue };
            path.push(live.step(shape, name));
            let is_key_of_tool =
                matches!(&path[..], [PathStep::Key(first), _, _] if first == "metadata") && !self.has_edited(path);
            let is_owned = live.get(name).is_none()
                || (self.of(path, Some(child)) != Writer::Nobody && !self.is_of_class(path) && !is_key_of_tool);
            if is_owned {
                let owned_part = self.owned(path, child, live.get(name));
                // A list of only injected elements is not an empty list that a person has set.
                let has_lost_all_elements = owned_part != *child && owned_part.as_array().is_some_and(Vec::is_empty);
                let has_lost_all_keys =
                    is_collection(name) && owned_part != *child && owned_part.as_object().is_some_and(Map::is_empty);
                if !has_lost_all_elements && !has_lost_all_keys {
                    owned_children.push((name, owned_part));
                }
            }
            path.pop();
        }

        let entries = owned_children.into_iter();
        if shape == Shape::Mapping { entries.collect() } else { entries.map(|(_, item)| item).collect() }
    }

    /// Whether only our controller has set this field of a Namespace, or of the `ServiceAccount` `default`.
    fn is_of_class(&self, path: &[PathStep]) -> bool {
        let is_set_by_class = self.managers.iter().any(|(writer, manager)| {
            *writer == Writer::Controller
                && manager.name == FIELD_MANAGER
                && share(&manager.fields, self.object, path) >= Some(Share::Field)
        });
        is_set_by_class && !self.has_edited(path) && !self.has_applied(path)
    }

    /// Whether an applier set the field or a part of it.
    pub(super) fn has_applied(&self, path: &[PathStep]) -> bool {
        self.share(Writer::Applier, path) >= Share::Field
    }

    /// Whether a server-side apply had this very field. The other writes also own the defaults that they got.
    pub(super) fn has_sent(&self, path: &[PathStep]) -> bool {
        let mut applies = self.managers.iter().filter(|(_, manager)| manager.operation == "Apply");
        applies.any(|(_, manager)| share(&manager.fields, self.object, path) >= Some(Share::Field))
    }

    /// Whether a person has written the object, or can have made it without being recorded.
    pub(super) fn shows_person(&self) -> bool {
        self.people().next().is_some() || (self.managers.is_empty() && !self.is_anonymous)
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

    /// The highest share of a field among the managers that count as this writer.
    fn share(&self, writer: Writer, path: &[PathStep]) -> Share {
        let managers = self.managers.iter().filter(|(role, _)| *role == writer);
        managers.filter_map(|(_, manager)| share(&manager.fields, self.object, path)).max().unwrap_or(Share::Nothing)
    }
}

/// Whether a manager's `FieldsV1` has any field of this content. The content lacks what is never written, such as
/// finalizers.
pub(super) fn owns_any(fields: &Value, content: &Value) -> bool {
    let Some(fields) = fields.as_object() else { return false };
    fields.iter().any(|(name, inner)| match name.strip_prefix("f:") {
        Some(key) => content.get(key).is_some_and(|value| !value.is_object() || owns_structure(inner, value)),
        None => false,
    })
}

fn owns_structure(fields: &Value, content: &Value) -> bool {
    fields.as_object().is_some_and(Map::is_empty) || owns_any(fields, content)
}

/// What one manager's `FieldsV1` owns at a path, if anything. The object supplies the keys of list elements.
fn share(fields: &Value, object: &Value, path: &[PathStep]) -> Option<Share> {
    let is_empty = fields.as_object()?.is_empty();
    match path.split_first() {
        None => Some(if is_empty { Share::Field } else { Share::Children }),
        Some(_) if is_empty => Some(Share::Ancestor),
        Some((step, rest)) => {
            let (fields, object) = descend(fields, object, std::slice::from_ref(step))?;
            share(fields, object, rest)
        }
    }
}

/// The set of fields at a path, and the value there.
fn descend<'v>(fields: &'v Value, object: &'v Value, path: &[PathStep]) -> Option<(&'v Value, &'v Value)> {
    path.iter().try_fold((fields, object), |(fields, object), step| match step {
        PathStep::Key(key) => Some((fields.get(format!("f:{key}"))?, object.get(key)?)),
        PathStep::Item { live_index, .. } => {
            let item = object.get((*live_index)?)?;
            Some((elements(fields).find(|(keys, _)| has_keys(item, keys))?.1, item))
        }
    })
}

/// The elements in the set of fields of a list: the keys of each, and its own set.
fn elements(fields: &Value) -> impl Iterator<Item = (Map<String, Value>, &Value)> {
    let all = fields.as_object().into_iter().flatten();
    all.filter_map(|(name, owned)| Some((serde_json::from_str(name.strip_prefix("k:")?).ok()?, owned)))
}

fn has_keys(item: &Value, keys: &Map<String, Value>) -> bool {
    keys.iter().all(|(key, value)| item[key] == *value)
}
