//! `NamespaceClassBinding`: the durable record of what was applied in one namespace. `kubectl explain` shows these doc
//! comments.

mod failures;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::{CustomResource, KubeSchema};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

pub use failures::{FailedItem, Failures};

use super::{Exception, FieldEntry, Host, OnDelete, OptOutDelay, Revision, condition::MAX_CONDITIONS};
use crate::{
    identity::{GroupKind, Gvk, ObjectIdentity},
    text,
};

/// The most objects that one binding can record. When a class changes, old and new objects count together.
pub const MAX_INVENTORY: usize = 300;

/// Which class's objects are in the namespace.
//
// There is no status subresource (`crd` removes it). The controller is the only writer, so class, inventory and
// conditions change together in one atomic write. There is no `status.observedGeneration` either: without the
// subresource, each write of the status raises `metadata.generation`, so the recorded value would always be one behind.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "nsclass.io",
    version = "v1alpha1",
    kind = "NamespaceClassBinding",
    plural = "namespaceclassbindings",
    shortname = "nscb",
    status = "BindingStatus",
    derive = "PartialEq",
    doc = "Records what the operator applied in one namespace. Look here when something is missing there. A binding \
           has the name of its namespace, and only the controller writes it. To change what a namespace gets, set its \
           label nsclass.io/name or edit the class.",
    printcolumn(
        name = "Class",
        type_ = "string",
        json_path = ".spec.className",
        description = "The class whose objects are in the namespace"
    ),
    printcolumn(
        name = "Ready",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].status",
        description = "Whether the namespace has everything that its class defines"
    ),
    printcolumn(
        name = "Reason",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason",
        description = "Why, in one word; the message of the condition Ready explains it"
    ),
    printcolumn(
        name = "Objects",
        type_ = "integer",
        json_path = ".status.objects",
        description = "How many objects the inventory records"
    ),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    printcolumn(
        name = "Message",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].message",
        priority = 1,
        description = "The cause and the remedy"
    ),
    selectable = ".spec.className",
    validation = Rule::new("self.metadata.name == self.spec.namespaceName").field_path(".spec.namespaceName").message(
        "must equal metadata.name, because a binding has the name of its namespace; only the controller writes \
         bindings, so set the label nsclass.io/name on the namespace instead"
    )
)]
#[serde(rename_all = "camelCase")]
pub struct BindingSpec {
    /// The namespace that this binding is for. Equal to `metadata.name`.
    #[schemars(length(min = 1, max = 63))]
    pub namespace_name: String,
    /// The class whose objects are in the namespace. Empty before the first class is applied. The class that the
    /// namespace requests is in `status.requestedClass`.
    #[serde(default)]
    #[schemars(length(max = 63))]
    pub class_name: String,
    /// The instance of the operator that manages this binding. Other instances do not change it or its objects.
    #[serde(default)]
    #[schemars(length(max = 63))]
    pub instance: String,
    /// Fields of another version of the operator, kept unchanged.
    #[serde(flatten)]
    #[schemars(skip)]
    pub unknown: Unknown,
}

/// What was applied in the namespace, and what is missing. Only the controller writes it.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct BindingStatus {
    /// The class that the namespace requests with its label `nsclass.io/name`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub requested_class: String,
    /// The last known `onDelete` of the class. It applies when the class no longer exists.
    #[serde(default)]
    pub on_delete: OnDelete,
    /// Set while the objects wait to be removed, because the namespace lost its class label or the class was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objects_go: Option<ObjectsGone>,
    /// Set if the `namespaceSelector` of a class gave the namespace the class label that it has, or had last.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub selected: bool,
    /// UID of the namespace that the inventory belongs to. A namespace that is deleted and created again has a new UID
    /// and gets a new inventory.
    #[serde(default, rename = "observedNamespaceUID", skip_serializing_if = "String::is_empty")]
    pub observed_namespace_uid: String,
    /// The `metadata.generation` of the class that was last applied here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_class_generation: Option<i64>,
    /// The revision of the class that was last applied here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<Revision>,
    /// The revision with which the namespace began to fail, as long as it fails. If it gets that revision a second
    /// time, this is the revision that it had in between.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failing_since: Option<Revision>,
    /// Set while the namespace fails. Each of its `items` has `name`, `reason` and a `hash` of the item. An item that
    /// failed before the last edit also has `before`, its hash at that time, and halts no rollout.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "readable")]
    #[schemars(schema_with = "failures_schema")]
    pub failures: Option<Failures>,
    /// Set while objects of a revision that an undo has taken back are left: that revision. They do not wait for a turn.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "readable")]
    pub undone_revision: Option<Revision>,
    /// Set while a large removal waits for the turn of this namespace: when that comes. A new leader keeps this time.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "readable")]
    #[schemars(with = "Option<Time>")]
    pub waits_until: Option<Timestamp>,
    /// Set while the namespace is out of scope: the instance of the operator whose scope it has left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63))]
    pub left_instance: Option<String>,
    /// The variables and values that the last successful rendering used.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub values: BTreeMap<String, String>,
    /// Every object that the operator created in the namespace or is about to create. Only objects in this list are
    /// ever deleted. Each entry has `group` (absent for the core group), `version`, `kind`, `namespace` (absent for
    /// cluster-scoped objects) and `name`. It can also have `uid`, absent until the object is known to exist;
    /// `applied`, hashes of the last applied manifest and of the fields we then owned; `onDelete`, if the item sets it;
    /// `from`, the class that set it instead; `class`, the previous class of an object that waits to be removed;
    /// `renewed`, if it was in an earlier namespace with this name;
    /// `revoked`, if it is a grant that was withdrawn; `awaitsRole`, if it is a role binding
    /// whose new role has not been seen yet; `elsewhere`, if it is in another namespace; `lost`, the elements that have
    /// left its keys and that such an object may still have; and `going`, if its removal has begun.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(schema_with = "inventory_schema")]
    pub inventory: Vec<InventoryEntry>,
    /// Every field that the operator set on the namespace itself or on its service account `default`, or is about to
    /// set. Each entry has `kind`, `field`, `key` and `value`. It can also have `pending`, until the value is known to
    /// be set; `found`, if the value was there before and therefore stays; `earlier`, the labels of Pod Security that
    /// return when the level goes; and `onDelete`, `from`, `going` and `class` as in the inventory.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "readable")]
    #[schemars(schema_with = "fields_schema")]
    pub fields: Vec<FieldEntry>,
    /// The objects that the annotations `nsclass.io/except` and `nsclass.io/except-until` of the namespace name. Each entry
    /// has `object`, `state` and, if it ends by itself, `until`. A grant of the class has `grantUid`, and `endsGrant` if it
    /// goes at the end unless the class still has it. `dropped` says that no class has it any more.
    /// `Active`: the class does not manage the object here. `NoMatch`: the class has no such object for this namespace.
    /// `Ignored`: the namespace is claimed. `Ending`: the annotation no longer names it, and it is not taken back yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "readable")]
    #[schemars(schema_with = "fields_schema")]
    pub exceptions: Vec<Exception>,
    /// The amounts that the annotations under `quota.nsclass.io/` and `limits.nsclass.io/` have changed. Each entry has the
    /// `kind` and `name` of the object, and the name of the `amount`. It can also have `value`, unless the amount is removed;
    /// `classValue`, if the class has that amount; and `until`.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "readable")]
    #[schemars(schema_with = "fields_schema")]
    pub overrides: Vec<super::Override>,
    /// Set while a namespace with the label `nsclass.io/protected` changes its class, until it has the new guardrails
    /// or loses the label.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub switching: bool,
    /// The number of objects in the inventory.
    #[serde(default)]
    #[schemars(with = "i32", range(min = 0))]
    pub objects: u32,
    /// `Ready` tells whether the namespace has everything that its class defines; if not, reason and message say what
    /// is missing and what to do. `InScope` tells whether the operator manages this namespace; if not, existing objects
    /// are kept as they are. `RemovalsWaiting` says what waits to be removed, and until when.
    /// Each condition has `type`, `status`, `reason`, `message` and `lastTransitionTime`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(schema_with = "binding_conditions_schema")]
    pub conditions: Vec<Condition>,
    /// Fields of another version of the operator, kept unchanged.
    #[serde(flatten)]
    #[schemars(skip)]
    pub unknown: Unknown,
}

impl BindingStatus {
    /// The message of the condition `AccessRemains`, if access that should be gone is not.
    pub fn remaining_access(&self) -> Option<&str> {
        super::get_condition(&self.conditions, super::conditions::ACCESS_REMAINS)
            .map(|condition| condition.message.as_str())
    }

    /// What fails in the namespace. `None` if nothing does, or if the stored `failures` are absent or about another
    /// revision.
    pub fn current_failures(&self) -> Option<&Failures> {
        let failures = self.failures.as_ref()?;
        let is_current = self.failing_since.is_some() && self.revision == Some(failures.revision);
        is_current.then_some(failures)
    }

    /// Whether the binding reports this object as failing.
    pub fn is_failing(&self, object: &ObjectIdentity) -> bool {
        let name = object.readable();
        self.current_failures()
            .is_some_and(|failures| failures.items.iter().any(|item| item.name == name && item.group == object.group))
    }

    /// Whether it records fields of the `ServiceAccount` `default`.
    pub fn has_account_fields(&self) -> bool {
        self.fields.iter().any(|entry| entry.id.kind == Host::ServiceAccount)
    }

    /// Whether a removal has begun, and is not finished.
    pub fn is_removing(&self) -> bool {
        self.inventory.iter().any(|entry| entry.going) || self.fields.iter().any(|entry| entry.going)
    }

    /// Whether it records neither objects nor fields.
    pub fn is_empty(&self) -> bool {
        self.inventory.is_empty() && self.fields.is_empty()
    }
}

impl NamespaceClassBinding {
    /// Whether the namespace has objects of this class, including objects that wait to be removed.
    pub fn has_objects_of(&self, class: &str) -> bool {
        self.spec.class_name == class || self.waiting_classes().any(|waiting| waiting == class)
    }

    /// The class whose objects the namespace loses next, if it loses any.
    pub fn losing_class(&self) -> &str {
        self.waiting_classes().next().unwrap_or(&self.spec.class_name)
    }

    /// When the objects of its class are removed, if the namespace leaves that class without asking for another one.
    pub fn leaves_at(&self) -> Option<Timestamp> {
        let status =
            self.status.as_ref().filter(|status| ["", &self.spec.class_name].contains(&&*status.requested_class))?;
        status.objects_go.as_ref().map(|gone| gone.at.0)
    }

    /// When its namespace left the scope, if no instance manages it now, and it was not another instance's.
    pub fn left_scope_at(&self, instance: &str) -> Option<Timestamp> {
        let status =
            self.status.as_ref().filter(|status| status.left_instance.as_ref().is_none_or(|left| left == instance))?;
        let in_scope = super::get_condition(&status.conditions, super::conditions::IN_SCOPE)?;
        (self.spec.instance.is_empty() && in_scope.status == "False").then_some(in_scope.last_transition_time.0)
    }

    /// Whether objects wait to be removed.
    pub fn is_losing(&self) -> bool {
        self.waiting_classes().next().is_some()
    }

    /// The previous class of each object and field that waits to be removed.
    pub fn waiting_classes(&self) -> impl Iterator<Item = &str> {
        let inventory = self.status.iter().flat_map(|status| &status.inventory);
        let fields = self.status.iter().flat_map(|status| &status.fields).map(|entry| entry.class.as_str());
        inventory.map(|entry| entry.class.as_str()).chain(fields).filter(|class| !class.is_empty())
    }
}

/// A list of limited length whose entries the API server does not validate.
///
/// Validating each entry would take a third of each write of a binding at five objects, and more with every object
/// (measured on a real 1.36 API server). It would only help people who edit bindings by hand. The controller treats an
/// invalid entry as a corrupted inventory, deletes nothing, and rebuilds it (class.md C45).
fn entries_schema(most: usize) -> Schema {
    json_schema!({ "maxItems": most, "x-kubernetes-preserve-unknown-fields": true })
}

fn inventory_schema(_: &mut SchemaGenerator) -> Schema {
    entries_schema(MAX_INVENTORY)
}

fn fields_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "x-kubernetes-preserve-unknown-fields": true })
}

fn failures_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
}

/// A damaged value counts as lost, and the rest of the binding stays readable. The keys of a namespace are then read
/// from the namespace again.
fn readable<'de, D: serde::Deserializer<'de>, T: DeserializeOwned + Default>(field: D) -> Result<T, D::Error> {
    Ok(serde_json::from_value(Value::deserialize(field)?).unwrap_or_default())
}

fn binding_conditions_schema(_: &mut SchemaGenerator) -> Schema {
    entries_schema(MAX_CONDITIONS)
}

/// Fields that this version does not know (faults.md, fault 20). They exist only if the installed CRD is from another
/// version, because the API server prunes fields that its CRD does not have.
pub type Unknown = BTreeMap<String, Value>;

/// The planned removal of a namespace's objects.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ObjectsGone {
    /// When the operator first saw that the label or the class is missing.
    pub since: Time,
    /// When the objects are removed, unless the label or the class is back by then.
    pub at: Time,
    /// Whether the class was deleted. Objects are not removed if a class is missing for another reason.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub class_deleted: bool,
}

impl ObjectsGone {
    /// A removal that is due `delay` from now.
    pub fn after(now: Timestamp, delay: OptOutDelay) -> Self {
        // invariant: a delay is at most 30 days, and no clock of ours is within 30 days of the year 9999.
        let at = now.saturating_add(SignedDuration::try_from(delay.0).unwrap_or(SignedDuration::ZERO)).unwrap_or(now);
        Self { since: Time(now), at: Time(at), class_deleted: false }
    }
}

/// One object of the inventory.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "a stored format")]
pub struct InventoryEntry {
    /// The API group. Absent for the core group.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// The version that was last applied. It is not part of the object's identity.
    pub version: String,
    /// The kind, such as `NetworkPolicy`.
    pub kind: String,
    /// The namespace of the object. Absent for cluster-scoped objects.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name of the object.
    pub name: String,
    /// UID of the live object. Absent until the object is known to exist; an object without it is not deleted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub uid: String,
    /// Hash of the rendered manifest, a dash, and hash of our managedFields entry after the last apply. While both
    /// match, nothing is sent to the API server.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub applied: String,
    /// The item's annotation `nsclass.io/on-delete`, which overrides the class. It is recorded here, because a user who
    /// can edit the live object could otherwise keep it from being deleted.
    #[serde(default, rename = "onDelete", skip_serializing_if = "Option::is_none")]
    pub on_delete: Option<OnDelete>,
    /// The class whose `onDelete` was recorded, unless the item's annotation was. It is asked again before the object
    /// is deleted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub from: String,
    /// The object existed in an earlier namespace with this name, so a backup may have brought it back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub renewed: bool,
    /// The object was there before its class, or may have been. It is released and not deleted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub found: bool,
    /// In a canary: the revision with which the object has left out an edited value, because others hold that field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_out: Option<Revision>,
    /// True for a grant or copy that was withdrawn. It is removed without waiting.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub revoked: bool,
    /// The removal that it belongs to has begun, so the rest does not wait for the pace.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub going: bool,
    /// The previous class of an object that waits to be removed at that class's pace.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub class: String,
    /// Its class has put the object into another namespace than that of the binding (class.md C26).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub elsewhere: bool,
    /// It is a role binding that was replaced for another role, and that role has not been seen yet.
    #[serde(default, rename = "awaitsRole", skip_serializing_if = "std::ops::Not::not")]
    pub awaits_role: bool,
    /// What has left the keys of its lists, until the live object is seen without it.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "readable")]
    pub lost: Vec<LostElement>,
    /// Fields of another version of the operator, kept unchanged.
    #[serde(flatten)]
    pub unknown: Unknown,
}

/// An element that must leave a list of an object in another namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostElement {
    /// The path of the list.
    pub list: Vec<String>,
    /// The element.
    pub value: Value,
}

impl InventoryEntry {
    /// The entry of an object that is about to be created.
    pub fn reserved(identity: &ObjectIdentity, version: &str) -> Self {
        Self {
            group: identity.group.clone(),
            version: version.to_owned(),
            kind: identity.kind.clone(),
            namespace: identity.namespace.clone().unwrap_or_default(),
            name: identity.name.clone(),
            ..Self::default()
        }
    }

    /// This new entry in the binding of the namespace `home`.
    #[must_use]
    pub fn for_namespace(self, home: &str) -> Self {
        Self { elsewhere: self.identity().elsewhere(home).is_some(), ..self }
    }

    /// The identity of the object, which does not include the version.
    pub fn identity(&self) -> ObjectIdentity {
        ObjectIdentity {
            group: self.group.clone(),
            kind: self.kind.clone(),
            namespace: (!self.namespace.is_empty()).then(|| self.namespace.clone()),
            name: self.name.clone(),
        }
    }

    /// Whether the entry is for this object. It compares without allocating, because inventories are searched entry by
    /// entry.
    pub fn is(&self, identity: &ObjectIdentity) -> bool {
        self.name == identity.name
            && self.kind == identity.kind
            && text::same(&self.namespace, identity.namespace.as_deref().unwrap_or_default())
            && text::same(&self.group, &identity.group)
    }

    /// Group and kind.
    pub fn group_kind(&self) -> GroupKind {
        GroupKind { group: self.group.clone(), kind: self.kind.clone() }
    }

    /// Group, version and kind of the last apply.
    pub fn gvk(&self) -> Gvk {
        Gvk { group: self.group.clone(), version: self.version.clone(), kind: self.kind.clone() }
    }

    /// Hash of the last applied manifest.
    pub fn rendered_hash(&self) -> Option<&str> {
        self.applied.split_once('-').map(|(rendered, _)| rendered)
    }

    /// Hash of our managedFields entry after the last apply.
    pub fn fields_hash(&self) -> Option<&str> {
        self.applied.split_once('-').map(|(_, fields)| fields)
    }

    /// Whether the object is known to exist, or may have been restored.
    pub fn was_created(&self) -> bool {
        self.has_uid() || self.renewed
    }

    /// Whether it is the `ServiceAccount` `default`, which a stored inventory can have. It is never deleted.
    pub fn is_default_account(&self) -> bool {
        self.group.is_empty() && self.kind == "ServiceAccount" && self.name == "default"
    }

    /// Whether the object existed when the operator last saw it.
    pub fn has_uid(&self) -> bool {
        !self.uid.is_empty()
    }

    /// Whether the last apply is known to have succeeded, and nothing has been begun since.
    pub fn is_applied(&self) -> bool {
        self.has_uid() && !self.applied.is_empty()
    }

    /// The class at whose pace the object waits to be removed.
    pub fn waits_with(&self) -> Option<&str> {
        Some(self.class.as_str()).filter(|class| !class.is_empty())
    }

    /// Whether the object is cluster-scoped, so that it outlives the namespace.
    pub fn is_cluster_scoped(&self) -> bool {
        self.namespace.is_empty()
    }

    /// Whether the object would outlast the namespace of the binding.
    pub fn is_outside(&self) -> bool {
        self.is_cluster_scoped() || self.elsewhere
    }
}
