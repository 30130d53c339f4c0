//! The input of a pass. All of it is read before the pass begins.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_shared::{
    api::Override,
    api::{FieldId, Host, NamespaceClassBinding, NamespaceMetadata},
    class::render::overrides::BadOverride,
    class::{
        finding::Finding,
        parse::{IncludedKeys, template::Cast},
        render::Fallbacks,
    },
    config::NamespaceFinalizer,
    identity::{GroupKind, ObjectIdentity},
    names,
    reason::Reason,
    scope::{Verdict, WatchedNamespace},
};

use crate::{
    catalog::ClassFacts,
    live::{host, object::LiveObject},
    object::{Desired, Failure, ObjectRef},
};

/// The observed state of a namespace.
#[derive(Clone, Debug)]
pub struct Observed {
    /// The current time.
    pub now: Timestamp,
    /// The name of the namespace.
    pub name: String,
    /// The name of our instance.
    pub instance: String,
    /// The namespace itself.
    pub namespace: NamespaceState,
    /// Whether the namespace is managed, according to the same version of its labels.
    pub scope: Verdict,
    /// Whether this is a reserved namespace that the configuration does not allow (class.md C07).
    pub reserved: bool,
    /// The class that the namespace requests with its label.
    pub requested: Option<(String, ClassState)>,
    /// The class of the existing objects, if it is not the requested one.
    pub bound: Option<ClassState>,
    /// Why the namespace waits for a licence (scope.md S60, S61), if it does.
    pub unlicensed: Option<String>,
    /// Where writes are suspended, if they are (class.md C39).
    pub suspended: Option<Suspended>,
    /// When a namespace has our finalizer (class.md C42).
    pub namespace_finalizer: NamespaceFinalizer,
    /// Whether namespaces get the label `nsclass.io/protected` when their guardrails exist (class.md C67).
    pub mark_protected: bool,
    /// The binding, as stored.
    pub binding: Option<Arc<NamespaceClassBinding>>,
    /// The only existing objects that the pass compares with the live ones: those for which a watch saw a change, and
    /// periodically all of them.
    pub suspects: BTreeMap<ObjectIdentity, Suspect>,
    /// Objects that were changed again after a repair (class.md C35), with a description of the change.
    pub contested: BTreeMap<ObjectIdentity, String>,
    /// What the watches know about the kinds in the inventory.
    pub coverage: Coverage,
    /// Whether removals are currently not slowed down (class.md C47).
    pub unpaced: bool,
    /// The objects [as they were last applied](crate::namespace::input::rendering::as_last_applied). While no class can be applied, they are
    /// still repaired, if their manifest has the hash in the inventory.
    pub last_applied: Vec<Desired>,
    /// Objects that were found by our labels, if the inventory can be incomplete (class.md C45).
    pub search: Option<Search>,
    /// Objects with our marks that were not in the inventory when a watch saw them.
    pub unrecorded: Vec<ObjectRef>,
}

/// An object to compare with the live one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Suspect {
    /// Whether a watch saw a change. Otherwise it is a periodic check.
    pub seen: bool,
    /// Whether the object is changed repeatedly and its next repair is not due yet.
    pub waits: bool,
}

/// Where the annotation `nsclass.io/suspend: "true"` is set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Suspended {
    /// On the namespace.
    Namespace,
    /// On the class that the namespace has or requests.
    Class(String),
}

/// Whether the annotations of a class or a namespace lift the pace of removals now (class.md C47).
pub(crate) fn allows_removals(annotations: &BTreeMap<String, String>, now: Timestamp) -> bool {
    let until = annotations.get(names::ALLOW_REMOVALS_ANNOTATION).and_then(|until| until.parse::<Timestamp>().ok());
    until.is_some_and(|until| now < until)
}

/// The namespace in the API server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NamespaceState {
    /// It exists.
    Present(NamespaceFacts),
    /// It does not exist, proved by a `NotFound` or by a complete list.
    Gone,
}

/// The properties of a namespace that a pass needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamespaceFacts {
    /// `metadata.uid`.
    pub uid: String,
    /// Whether it is being deleted.
    pub terminating: bool,
    /// Whether it has our finalizer.
    pub held: bool,
    /// Whether it has the label `nsclass.io/protected`.
    pub protected: bool,
    /// Who has set its class label. `None` if it has none, not even an empty one.
    pub labelled_by: Option<LabelledBy>,
    /// What the operator applied to its labels and annotations, if a class sets some.
    pub metadata: Option<AppliedMetadata>,
}

/// Who has set the class label of a namespace (class.md C66).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LabelledBy {
    /// The controller, for the `namespaceSelector` of a class.
    Selector,
    /// Anybody else.
    User,
}

impl NamespaceFacts {
    /// Reads them from the metadata of the namespace.
    pub fn of(namespace: &WatchedNamespace) -> Self {
        let applied = namespace.annotations().get(names::NAMESPACE_METADATA_ANNOTATION);
        let selected = namespace.annotations().get(names::SELECTED_ANNOTATION);
        let author = |label| if Some(label) == selected { LabelledBy::Selector } else { LabelledBy::User };
        Self {
            uid: namespace.uid().unwrap_or_default(),
            terminating: namespace.metadata.deletion_timestamp.is_some(),
            held: namespace.finalizers().iter().any(|finalizer| finalizer == names::FINALIZER),
            protected: namespace.labels().contains_key(names::PROTECTED_LABEL),
            labelled_by: namespace.labels().get(names::CLASS_LABEL).map(author),
            metadata: applied.map(|hash| AppliedMetadata { hash: hash.clone(), labels: namespace.labels().clone() }),
        }
    }
}

/// Labels and annotations that a class set on the namespace itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedMetadata {
    /// Hash of the `namespaceMetadata` that was last applied.
    pub hash: String,
    /// The current labels of the namespace.
    pub labels: BTreeMap<String, String>,
}

/// The state of a class for this namespace.
#[derive(Clone, Debug)]
pub enum ClassState {
    /// It is missing from a complete list, or it cannot be decoded.
    Absent,
    /// It is being deleted.
    Deleting(ClassFacts),
    /// It is invalid, for this reason.
    Invalid(String),
    /// It waits for the reconcile of the class: for our finalizer, without which it could be deleted while it is being
    /// applied, for the state of its rollout, or to learn whether it lets the namespace go.
    AwaitsClass,
    /// It is accepted and rendered for this namespace.
    Accepted(ClassFacts, Arc<Rendering>),
}

/// A class as rendered for a namespace.
#[derive(Clone, Debug, Default)]
pub struct Rendering {
    /// The objects, with their marks, in the order of the class.
    pub desired: Vec<Desired>,
    /// Items that cannot be applied now.
    pub waiting: Vec<Waiting>,
    /// The used variables with their values.
    pub values: BTreeMap<String, String>,
    /// The labels and annotations for the namespace itself.
    pub namespace_metadata: NamespaceMetadata,
    /// Those of them that come from included classes.
    pub included_keys: IncludedKeys,
    /// The item for the `ServiceAccount` `default`, without marks. Only its fields are set.
    pub account: Option<Desired>,
    /// The objects whose `onDelete` is that of an included class, with the name of that class.
    pub included: BTreeMap<ObjectIdentity, String>,
    /// Why these are only the guardrails of the latest accepted revision, if they are. Nothing is removed then.
    pub partial: Option<String>,
    /// Kind and name of the grants from which guarded keys have taken something. They go, unless they can be updated.
    pub revoked: BTreeSet<(GroupKind, String)>,
    /// The grants that can be those of a waiting item without a name: the kind, and a name in which `*` is any text.
    pub unnamed_grants: BTreeSet<(GroupKind, String)>,
    /// The kinds of items that the API server is not known to serve.
    pub unserved: BTreeSet<GroupKind>,
    /// The grants in `desired` that lack a subject or a rule, because an element of a list is not valid. Also the keys
    /// of `namespaceMetadata` that cannot be rendered, and the objects with a bad override.
    pub left_out: Vec<Waiting>,
    /// The objects for which the namespace has overrides.
    pub(crate) overridden: BTreeMap<ObjectIdentity, WithOverrides>,
    /// Kind and name of the objects that were taken out of this rendering, because they are exceptions.
    pub excepted: Vec<(GroupKind, String)>,
    /// Those of them that could be rendered.
    pub excepted_objects: Vec<Desired>,
    /// What the objects that give access follow while their items fail.
    pub(crate) fallbacks: Fallbacks<Desired>,
    /// The objects that give access and whose items fail, as far as their names are known.
    pub(crate) failed_access: Vec<ObjectRef>,
    /// The keys of the inputs that each object is made from, for messages.
    pub(crate) inputs: BTreeMap<ObjectIdentity, String>,
    /// The fields of each object that have an integer or a boolean as text, each with the function that would convert
    /// it.
    pub(crate) lacking_casts: BTreeMap<ObjectIdentity, Vec<(String, Cast)>>,
}

/// A quota or a LimitRange for which the namespace has overrides (class.md C157).
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct WithOverrides {
    /// The object with the amounts of the class. It is created if the overrides are bad.
    pub(crate) of_class: Desired,
    pub(crate) result: Result<Vec<Override>, BadOverride>,
}

impl Rendering {
    /// Whether this is one of the objects to apply.
    pub(crate) fn has(&self, object: &ObjectIdentity) -> bool {
        self.desired.iter().any(|desired| desired.identity == *object)
    }

    /// Whether this key of the namespace, or without one any key, cannot be rendered.
    pub(crate) fn lacks_key(&self, key: Option<&FieldId>) -> bool {
        let is_it =
            |item: &Waiting| key.is_none_or(|key| key.kind == Host::Namespace && item.name == Some(host::path(key)));
        self.left_out.iter().any(|item| item.kind.is("", "Namespace") && is_it(item))
    }

    /// The items for this namespace whose kinds the API server is not known to serve.
    pub(crate) fn unknown_items(&self) -> impl Iterator<Item = &Waiting> {
        self.waiting.iter().filter(|item| self.unserved.contains(&item.kind))
    }
}

/// An item that cannot be applied now. Its existing object is kept, and other items are not affected (class.md C36).
#[derive(Clone, Debug, PartialEq)]
pub struct Waiting {
    /// The kind.
    pub kind: GroupKind,
    /// `metadata.name`. If it cannot be rendered, no object of the kind is removed.
    pub name: Option<String>,
    /// Why it cannot be applied.
    pub reason: Reason,
    /// The message, which names the item.
    pub message: String,
    /// Whether it is a grant that a trusted user withdrew by removing a guarded key. Its object is deleted.
    pub withdrawn: bool,
    /// The object as last applied. It is repaired but not updated.
    pub last: Option<Desired>,
}

impl Waiting {
    /// A key of the namespace that cannot be rendered.
    pub(crate) fn of_key(key: &FieldId, finding: &Finding) -> Self {
        let kind = ObjectIdentity::of_namespace("").group_kind();
        let name = Some(host::path(key));
        Self { kind, name, reason: finding.reason, message: finding.to_string(), withdrawn: false, last: None }
    }

    /// Whether it has the kind and the name of this object.
    pub fn is_named(&self, object: &ObjectIdentity) -> bool {
        self.kind.is(&object.group, &object.kind) && self.name.as_ref() == Some(&object.name)
    }

    /// The failure for the status of the binding.
    pub fn failure(&self) -> Failure {
        Failure { object: None, reason: self.reason, message: self.message.clone() }
    }
}

/// What the drift watches know about the kinds in an inventory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    /// Some kinds are not listed yet, so it is unknown whether earlier differences still exist.
    pub partial: bool,
    /// Kinds whose API server is unreachable.
    pub unreachable: BTreeSet<GroupKind>,
}

/// Objects with our labels for the namespace, of all kinds in use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Search {
    /// The complete list.
    Found(Vec<(ObjectRef, LiveObject)>),
    /// Some kinds could not be listed, for this reason.
    Incomplete(String),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c50_a_waiting_item_keeps_its_object_or_all_of_its_kind_if_its_name_is_unknown() {
        let object = |kind: &str, name: &str| {
            ObjectIdentity::new(&GroupKind { group: String::new(), kind: kind.into() }, None, name)
        };
        let waiting = |name: Option<&str>, withdrawn| Waiting {
            kind: GroupKind { group: String::new(), kind: "ConfigMap".into() },
            name: name.map(Into::into),
            reason: Reason::RenderFailed,
            message: String::new(),
            withdrawn,
            last: None,
        };
        let kept = |waiting: Waiting| {
            [("ConfigMap", "a"), ("ConfigMap", "b"), ("Secret", "a")]
                .map(|(kind, name)| waiting.may_give(&object(kind, name)))
        };
        assert_eq!(kept(waiting(Some("a"), false)), [true, false, false]);
        assert_eq!(kept(waiting(None, false)), [true, true, false]);
        assert_eq!(kept(waiting(Some("a"), true)), [false, false, false]);
    }
}
