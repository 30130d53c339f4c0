//! The metadata of live objects, and who owns them.

use std::collections::BTreeMap;

use jiff::Timestamp;
use nsclass_shared::{
    identity::ObjectIdentity,
    names::{ELSEWHERE_ANNOTATION, MANAGED_LABEL, OBJECT_NAMESPACE_LABEL},
};
use serde_json::{Map, Value, json};

use crate::live::{fields, fields::Tree, marks};

/// The most paths of one manager in a message. Further ones are only counted.
pub(crate) const MAX_PATHS: usize = 2;

/// The metadata of a live object.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LiveObject {
    /// `metadata.uid`.
    pub uid: String,
    /// `metadata.labels`.
    pub labels: BTreeMap<String, String>,
    /// `metadata.annotations`.
    pub annotations: BTreeMap<String, String>,
    /// `metadata.deletionTimestamp`.
    pub deleting_since: Option<Timestamp>,
    /// `metadata.finalizers`.
    pub finalizers: Vec<String>,
    /// The field managers, in the order of `metadata.managedFields`, without duplicates.
    pub managers: Vec<String>,
    /// The owners, as `Kind/name`.
    pub owners: Vec<String>,
    /// Hash of our own `managedFields` entry without its time, if there is one.
    pub fields: Option<String>,
    /// The fields of that entry. Empty if there is none, or if it is too large to analyse.
    pub own: Tree,
    /// The entries of other managers, unless they are too large to analyse.
    pub others: Vec<Held>,
    /// The object itself if it is [read whole](crate::namespace::is_read_whole), and otherwise null.
    pub whole: Value,
}

/// The fields of one manager, as in `managedFields`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Held {
    /// The name of the manager.
    pub manager: String,
    /// All or some of its fields.
    pub fields: Tree,
}

impl Held {
    /// `"manager" VERB .spec.x, .spec.y`, for each manager.
    pub fn phrase(held: &[Self], verb: &str) -> String {
        let describe =
            |held: &Self| format!("{:?} {verb} {}", held.manager, fields::paths(&held.fields.read(), MAX_PATHS));
        held.iter().map(describe).collect::<Vec<_>>().join("; ")
    }
}

/// Who owns a live object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// Its marks name the object itself and this namespace.
    Ours,
    /// Its marks name the object itself, but another namespace.
    AnotherNamespaces,
    /// It has no marks, or marks that were copied from another object.
    Foreign,
}

impl LiveObject {
    /// Who owns this object.
    ///
    /// If the marks name the object and this namespace, the object is ours even if the UID differs. Names of namespaces
    /// are unique, so the UID is that of a previous namespace with the same name, for example after a restore (class.md
    /// C44).
    ///
    /// The admission policy guards the marks only on objects with the label `nsclass.io/managed`. Without it, they can
    /// be forged. An object with the `recorded_uid` of its binding stays ours also without the label.
    pub fn ownership(
        &self,
        recorded_uid: Option<&str>,
        identity: &ObjectIdentity,
        namespace: &str,
        namespace_uid: &str,
    ) -> Ownership {
        let is_proved = self.labels.contains_key(MANAGED_LABEL) || recorded_uid == Some(&self.uid);
        let ours = if is_proved { Ownership::Ours } else { Ownership::Foreign };
        match marks::ownership(&self.labels, &self.annotations, identity, namespace_uid) {
            marks::Ownership::CopiedMarks { .. } | marks::Ownership::Foreign => Ownership::Foreign,
            marks::Ownership::Ours if identity.namespace.is_none() => ours,
            _ if self.belongs_to(identity) == Some(namespace) => ours,
            _ => Ownership::AnotherNamespaces,
        }
    }

    /// The namespace that it would belong to if its marks are right: the one that it is in, unless they say that it is
    /// outside.
    pub fn belongs_to<'o>(&'o self, identity: &'o ObjectIdentity) -> Option<&'o str> {
        let is_elsewhere = self.annotations.contains_key(ELSEWHERE_ANNOTATION);
        let inside = if is_elsewhere { None } else { identity.namespace.as_ref() };
        inside.or(self.labels.get(OBJECT_NAMESPACE_LABEL)).map(String::as_str)
    }

    /// Whether another manager owns the field at a path such as `.spec.ingress`, or something in it.
    pub fn others_own(&self, path: &str) -> bool {
        self.others.iter().any(|held| fields::paths(&held.fields.read(), usize::MAX).contains(path))
    }

    /// Fields that others added.
    pub fn beside(&self) -> Vec<Held> {
        self.of_others(fields::beside)
    }

    /// Fields of `manifest` that others took over from us.
    pub fn taken(&self, manifest: &Value) -> Vec<Held> {
        self.of_others(|theirs, ours| fields::taken(theirs, ours, manifest))
    }

    /// Whether another manager can change a key of this Secret without a change in `managedFields`. An apply of
    /// `stringData` does that.
    pub fn can_change_unseen(&self) -> bool {
        !self.of_others(as_text).is_empty()
    }

    /// The keys among these fields of a Secret that others apply as `stringData`.
    pub(crate) fn applying_as_text(&self, fields: &Value) -> Vec<Held> {
        self.of_others(|theirs, _| as_text(theirs, fields))
    }

    fn of_others(&self, pick: impl Fn(&Value, &Value) -> Option<Value>) -> Vec<Held> {
        if self.others.is_empty() {
            return Vec::new();
        }
        let ours = self.own.read();
        let picked_fields = |held: &Held| {
            let fields = pick(&held.fields.read(), &ours)?.into();
            Some(Held { manager: held.manager.clone(), fields })
        };
        self.others.iter().filter_map(picked_fields).collect()
    }

    /// Owners and field managers, for messages.
    pub fn held_by(&self) -> String {
        let managers = if self.managers.is_empty() { "none".to_owned() } else { self.managers.join(", ") };
        if self.owners.is_empty() {
            format!("field managers: {managers}")
        } else {
            format!("owner: {}; field managers: {managers}", self.owners.join(", "))
        }
    }
}

/// The keys of `data` in `fields` that `theirs` has in `stringData`.
fn as_text(theirs: &Value, fields: &Value) -> Option<Value> {
    let mut keys: Map<String, Value> = theirs["f:stringData"].as_object()?.clone();
    keys.retain(|key, _| key != "." && fields["f:data"].get(key).is_some());
    (!keys.is_empty()).then(|| json!({ "f:data": keys }))
}
