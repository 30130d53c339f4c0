//! Tells from `managedFields` who changed a field (folders.md F37).
//!
//! Only the changes of a **person** are written to Git: those of a command that names its change. Nearly every other
//! manager is an **applier**. [`super::managers`] has the names.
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
//! A removed field has no owner, so it belongs to the manager whose entry has advanced in the same write. A write that
//! only removes fields advances no entry.

use jiff::Timestamp;
use nsclass_shared::names::FIELD_MANAGER;
use serde_json::{Map, Value};

use super::{
    managers::Role,
    options::Inputs,
    origin::{Manager, Origin},
    present::LiveVersion,
    record::Record,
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
    /// Anybody: no entry shows that the removal of a field belongs to a person's write.
    Unrecorded,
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

/// A field manager of the object.
#[derive(Clone, Copy)]
struct Entry<'a> {
    manager: &'a Manager,
    role: Role,
    /// See [`Manager::last_write`].
    last_write: u64,
    /// Whether that write came after the agreed state. A scaling has no time, so it is never known to be new.
    is_new: bool,
}

/// The managers of one object.
#[derive(Clone)]
pub(super) struct Writers<'a> {
    pub(super) object: &'a Value,
    entries: Vec<Entry<'a>>,
    /// When a [tool](Role::is_tool) last wrote the object, in Unix seconds, or 0.
    pub(super) applied_at: i64,
    /// When somebody last wrote it [by hand](Role::is_by_hand).
    pub(super) edited_at: i64,
    /// Who has written the object since the agreed state.
    last_writer: Writer,
    /// Who has removed the fields that are gone since then.
    pub(super) remover: Writer,
    /// Whether an autoscaler scales the object, if that is known.
    is_autoscaled: Option<bool>,
    /// Whether `managedFields` shows every field that was set by hand. It does not if it is empty, or if somebody has
    /// used another API version, whose paths can differ.
    pub(super) is_complete: bool,
}

impl<'a> Writers<'a> {
    /// `object` is the content of the `version`, and `before` the agreed state.
    pub(super) fn new(
        inputs: &Inputs<'_>,
        version: LiveVersion<'_>,
        object: &'a Value,
        origin: &'a Origin,
        before: &Record,
    ) -> Self {
        let listed = &inputs.options.managers;
        let is_autoscaled = inputs.present.is_autoscaled(version.id, version.object);
        let entry = |manager: &'a Manager| {
            let may_be_autoscaler = is_autoscaled == Some(true) && manager.subresource == "scale";
            let role = if may_be_autoscaler { Role::Controller } else { listed.role(manager, origin) };
            let last_write = manager.last_write(inputs.key);
            Entry { manager, role, last_write, is_new: manager.time.is_some() && !before.writes.contains(&last_write) }
        };
        let entries: Vec<_> = origin.managers.iter().map(entry).collect();

        let applied_at = listed.last_write(origin, Role::is_tool);
        // `is_new` can also be true of an earlier write whose change has stayed open.
        let has_just_written = |role| {
            let is_unseen = |entry: &Entry<'_>| !before.seen_writes.contains(&entry.last_write);
            entries.iter().any(|entry| entry.role == role && entry.is_new && is_unseen(entry))
        };
        let last_writer = if entries.is_empty() {
            Writer::Nobody
        } else if applied_at > before.applied || has_just_written(Role::Command) {
            if version.is_listed { Writer::Unclear } else { Writer::Applier }
        } else if entries.iter().any(|entry| entry.role == Role::Person && entry.is_new) {
            Writer::Person
        } else {
            Writer::Unrecorded
        };

        // If several writes lie between the two versions, any of them can have removed a field.
        let is_one_write = !version.is_listed && !before.seen_writes.is_empty();
        let is_unproven = last_writer == Writer::Person && !(is_one_write && has_just_written(Role::Person));
        let remover = if is_unproven { Writer::Unrecorded } else { last_writer };

        let is_of_other_version = |Entry { manager, role, .. }: &Entry<'_>| {
            role.is_by_hand() && !manager.version.is_empty() && version.object["apiVersion"] != manager.version
        };
        let is_complete = !entries.is_empty() && !entries.iter().any(is_of_other_version);
        let edited_at = listed.last_write(origin, Role::is_by_hand);
        Self { object, entries, applied_at, edited_at, last_writer, remover, is_autoscaled, is_complete }
    }

    /// The same for a new document. Who asks for that also asks for what `kubectl create` or `apply` has set.
    pub(super) fn with_commands_as_people(&self) -> Self {
        let mut writers = self.clone();
        for entry in writers.entries.iter_mut().filter(|entry| entry.role == Role::Command) {
            entry.role = Role::Person;
        }
        writers
    }

    /// Who gave the field its live value, or removed it.
    pub(super) fn of(&self, path: &[PathStep], value: Option<&Value>) -> Writer {
        // Kubernetes records a null in place of a structure as a removal.
        let is_removal = |value: &&Value| value.is_null() && self.share(is_person, path) < Share::Field;
        let Some(value) = value.filter(|value| !is_removal(value)) else { return self.remover };
        if self.entries.is_empty() || self.is_injected(path) {
            return Writer::Nobody;
        }

        let person = self.share(is_person, path);
        let applier = self.share(is_applier, path);
        let controller = self.share(|role| role == Role::Controller, path);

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
        // The applier owns this very value, even if a person shares it.
        if applier == Share::Field && person <= applier {
            return Writer::Applier;
        }

        // Equal shares prove nothing. Nor do the elements of a list, because somebody else can have removed one.
        let owns_elements = person.max(applier) == Share::Children && value.is_array();
        if applier == person || owns_elements {
            self.last_writer
        } else if person > applier {
            Writer::Person
        } else {
            Writer::Applier
        }
    }

    /// Whether this is an element of a list whose key no manager owns. Admission has added it, whoever has edited it
    /// since.
    pub(super) fn is_injected(&self, path: &[PathStep]) -> bool {
        let Some((PathStep::Item { live_index: Some(index), .. }, above)) = path.split_last() else { return false };
        let lists = self.entries.iter().filter_map(|entry| descend(&entry.manager.fields, self.object, above));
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
    pub(super) fn writes(&self) -> Vec<u64> {
        self.entries.iter().map(|entry| entry.last_write).collect()
    }

    /// Whether people own this field as one value, such as a list without keys, and only other managers have written
    /// since the agreed state. Then admission has changed it during one of those writes. Kubernetes records the owners
    /// before admission runs, so the field has kept its owner.
    pub(super) fn is_changed_by_admission(&self, path: &[PathStep]) -> bool {
        matches!(self.share(is_person, path), Share::Ancestor | Share::Field)
            && !self.owners(path).any(|entry| entry.role == Role::Person && entry.may_be_new())
            && self.entries.iter().any(|entry| entry.is_new)
    }

    /// The commands and unknown managers that have just set this field, or removed it.
    pub(super) fn unlisted(&self, path: &[PathStep], is_removed: bool) -> impl Iterator<Item = (String, Role)> {
        let unlisted = self.entries.iter().filter(|entry| matches!(entry.role, Role::Command | Role::Unknown));
        let has_written = move |entry: &&Entry<'_>| {
            if is_removed { entry.is_new } else { entry.may_be_new() && self.share_of(entry, path).is_some() }
        };
        unlisted.filter(has_written).map(|entry| (entry.manager.name.clone(), entry.role))
    }

    /// Whether a person has set the field or a part of it.
    pub(super) fn has_edited(&self, path: &[PathStep]) -> bool {
        self.share(is_person, path) >= Share::Field
    }

    /// Whether no tool owns the field, and its owner has written the object by hand since this state.
    pub(super) fn is_only_by_hand_since(&self, path: &[PathStep], state: &Record) -> bool {
        let second = state.applied.max(state.edited);
        // Kubernetes records no time for `kubectl scale`. A later apply would have taken the field from that manager,
        // so the scaling is at least as recent as the last apply.
        let has_written = |entry: &Entry<'_>| {
            entry.role.is_by_hand() && entry.manager.time.map_or(self.applied_at, Timestamp::as_second) > second
        };
        self.share(Role::is_tool, path) < Share::Field && self.owners(path).any(has_written)
    }

    /// Whether a manager with such a role has a share of the field, and no applier has a higher one.
    pub(super) fn is_applied_by(&self, has_role: fn(Role) -> bool, path: &[PathStep]) -> bool {
        self.share(has_role, path) >= self.share(is_applier, path).max(Share::Ancestor)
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
        let is_set_by_class = self.entries.iter().any(|entry| {
            entry.role == Role::Controller
                && entry.manager.name == FIELD_MANAGER
                && self.share_of(entry, path) >= Some(Share::Field)
        });
        is_set_by_class && !self.has_edited(path) && !self.has_applied(path)
    }

    /// Whether an applier set the field or a part of it.
    pub(super) fn has_applied(&self, path: &[PathStep]) -> bool {
        self.share(is_applier, path) >= Share::Field
    }

    /// Whether a server-side apply had this very field. The other writes also own the defaults that they got.
    pub(super) fn has_sent(&self, path: &[PathStep]) -> bool {
        let mut applies = self.entries.iter().filter(|entry| entry.manager.operation == "Apply");
        applies.any(|entry| self.share_of(entry, path) >= Some(Share::Field))
    }

    /// Whether somebody has written the object by hand, and no tool has done more than to annotate or scale it.
    pub(super) fn is_made_by_hand(&self) -> bool {
        let has_content = |manager: &Manager| {
            manager.fields.as_object().is_some_and(|fields| fields.keys().any(|key| key != "f:metadata"))
        };
        let is_from_tool = |Entry { manager, role, .. }: &Entry<'_>| {
            role.is_tool() && manager.subresource.is_empty() && (manager.operation == "Apply" || has_content(manager))
        };
        // Kubernetes records nobody for an object that was created without any field.
        let shows_hand = self.entries.is_empty() || self.entries.iter().any(|entry| entry.role.is_by_hand());
        shows_hand && !self.entries.iter().any(is_from_tool)
    }

    fn owners(&self, path: &[PathStep]) -> impl Iterator<Item = &Entry<'a>> {
        self.entries.iter().filter(move |entry| self.share_of(entry, path).is_some())
    }

    /// The highest share of a field among the managers with such a role.
    fn share(&self, has_role: fn(Role) -> bool, path: &[PathStep]) -> Share {
        let entries = self.entries.iter().filter(|entry| has_role(entry.role));
        entries.filter_map(|entry| self.share_of(entry, path)).max().unwrap_or(Share::Nothing)
    }

    fn share_of(&self, entry: &Entry<'_>, path: &[PathStep]) -> Option<Share> {
        share(&entry.manager.fields, self.object, path)
    }
}

impl Entry<'_> {
    fn may_be_new(&self) -> bool {
        self.is_new || self.manager.time.is_none()
    }
}

fn is_person(role: Role) -> bool {
    role == Role::Person
}

fn is_applier(role: Role) -> bool {
    role == Role::Command || role.is_tool()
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
