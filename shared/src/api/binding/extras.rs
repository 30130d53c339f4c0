//! Stored fields that the released structs of a binding lack. Programs build those structs, so they cannot grow, and
//! these fields travel in `unknown`. No other file reads or writes that map.

use jiff::Timestamp;
use schemars::Schema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{BindingStatus, Failures, InventoryEntry, Revision, Unknown};
use crate::identity::ObjectIdentity;

const WAITS_UNTIL: &str = "waitsUntil";
const LEFT_INSTANCE: &str = "leftInstance";
const UNDONE_REVISION: &str = "undoneRevision";
const FAILURES: &str = "failures";
const ELSEWHERE: &str = "elsewhere";
const AWAITS_ROLE: &str = "awaitsRole";
const LOST: &str = "lost";

pub(super) fn add_to_status_schema(schema: &mut Schema) {
    let description = "Set while a large removal waits for the turn of this namespace: when that comes. A new leader keeps this time.";
    if let Some(properties) = schema.get_mut("properties") {
        properties[WAITS_UNTIL] = json!({ "description": description, "type": "string", "format": "date-time" });
        let description =
            "Set while the namespace is out of scope: the instance of the operator whose scope it has left.";
        properties[LEFT_INSTANCE] = json!({ "description": description, "type": "string", "maxLength": 63 });
        let description = "Set while objects of a revision that an undo has taken back are left: that revision. They do not wait for a turn.";
        properties[UNDONE_REVISION] = json!({ "description": description, "type": "string", "maxLength": 8 });
        let description = "Set while the namespace fails. Each of its `items` has `name`, `reason` and a `hash` of the item. An \
                           item that failed before the last edit also has `before`, its hash at that time, and halts no rollout.";
        properties[FAILURES] =
            json!({ "description": description, "type": "object", "x-kubernetes-preserve-unknown-fields": true });
    }
}

impl BindingStatus {
    /// When it is the turn of the namespace, if a large removal waits for that.
    pub fn waits_until(&self) -> Option<Timestamp> {
        self.unknown.get(WAITS_UNTIL)?.as_str()?.parse().ok()
    }

    /// The instance whose scope the namespace has left. Earlier releases do not record it.
    pub fn left_instance(&self) -> Option<&str> {
        self.unknown.get(LEFT_INSTANCE)?.as_str()
    }

    /// What fails in the namespace. `None` if nothing does, or an earlier release has written the binding.
    pub(crate) fn failures(&self) -> Option<Failures> {
        let failures = Failures::deserialize(self.unknown.get(FAILURES)?).ok()?;
        let is_current = self.failing_since.is_some() && self.revision == Some(failures.revision);
        is_current.then_some(failures)
    }

    /// Whether the binding reports this object as failing.
    pub fn is_failing(&self, object: &ObjectIdentity) -> bool {
        let name = object.readable();
        self.failures()
            .is_some_and(|failures| failures.items.iter().any(|item| item.name == name && item.group == object.group))
    }

    pub(crate) fn set_failures(&mut self, failures: Option<Failures>) {
        self.unknown.remove(FAILURES);
        self.unknown.extend(failures.map(|failures| (FAILURES.to_owned(), json!(failures))));
    }

    pub(crate) fn undone_revision(&self) -> Option<Revision> {
        self.unknown.get(UNDONE_REVISION)?.as_str()?.parse().ok()
    }

    pub(crate) fn set_undone_revision(&mut self, revision: Option<Revision>) {
        self.unknown.remove(UNDONE_REVISION);
        self.unknown.extend(revision.map(|revision| (UNDONE_REVISION.to_owned(), json!(revision))));
    }

    pub(crate) fn set_left_instance(&mut self, instance: Option<&str>) {
        self.unknown.remove(LEFT_INSTANCE);
        self.unknown.extend(instance.map(|instance| (LEFT_INSTANCE.to_owned(), instance.into())));
    }

    pub(crate) fn set_waits_until(&mut self, turn: Option<Timestamp>) {
        match turn {
            Some(turn) => self.unknown.insert(WAITS_UNTIL.to_owned(), turn.to_string().into()),
            None => self.unknown.remove(WAITS_UNTIL),
        };
    }
}

/// The further fields of an [`InventoryEntry`].
#[derive(Clone, Debug)]
pub(crate) struct EntryExtras {
    /// The object is in another namespace than that of the binding.
    pub(crate) is_elsewhere: bool,
    /// It is a role binding that was replaced for another role, and that role has not been seen yet.
    pub(crate) awaits_role: bool,
    /// What has left the keys of its lists, until the live object is seen without it.
    pub(crate) lost: Vec<LostElement>,
    of_later_releases: Unknown,
}

/// An element that must leave a list of an object in another namespace.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct LostElement {
    /// The path of the list.
    pub(crate) list: Vec<String>,
    pub(crate) value: Value,
}

impl InventoryEntry {
    pub(crate) fn extras(&self) -> EntryExtras {
        let mut rest = self.unknown.clone();
        EntryExtras {
            is_elsewhere: rest.remove(ELSEWHERE).is_some(),
            awaits_role: rest.remove(AWAITS_ROLE).is_some(),
            lost: rest.remove(LOST).and_then(|lost| serde_json::from_value(lost).ok()).unwrap_or_default(),
            of_later_releases: rest,
        }
    }

    pub(crate) fn with_extras(self, extras: &EntryExtras) -> Self {
        let mut unknown = extras.of_later_releases.clone();
        for (field, is_set) in [(ELSEWHERE, extras.is_elsewhere), (AWAITS_ROLE, extras.awaits_role)] {
            if is_set {
                unknown.insert(field.to_owned(), true.into());
            }
        }
        if !extras.lost.is_empty() {
            unknown.insert(LOST.to_owned(), json!(extras.lost));
        }
        Self { unknown, ..self }
    }

    /// Whether its class has put the object into another namespace than that of the binding (class.md C26).
    pub fn is_elsewhere(&self) -> bool {
        self.unknown.contains_key(ELSEWHERE)
    }

    /// This new entry in the binding of the namespace `home`.
    pub(crate) fn for_namespace(mut self, home: &str) -> Self {
        self.unknown.extend(self.identity().elsewhere(home).map(|_| (ELSEWHERE.to_owned(), true.into())));
        self
    }
}
