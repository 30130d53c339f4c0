//! `NamespaceClass`, which admins write. `kubectl explain` shows these doc comments.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ClaimRules, Item, NamespaceMetadata, OptOutDelay, Rollout,
    class_status::ClassStatus,
    input::{InputSpec, Literal, MAX_DECLARATIONS},
};

/// The objects that each namespace of this class gets, and how they are managed.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "nsclass.io",
    version = "v1alpha1",
    kind = "NamespaceClass",
    root = "NamespaceClass",
    plural = "namespaceclasses",
    shortname = "nsc",
    status = "ClassStatus",
    derive = "PartialEq",
    doc = "A set of manifests for namespaces. Each namespace with the label nsclass.io/name=<name of this class> \
           gets these objects. The operator updates them when the class changes, and removes them when the namespace \
           leaves the class.",
    printcolumn(
        name = "Accepted",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Accepted\")].status",
        description = "Whether the operator found no mistake in the class; the condition Accepted says what is wrong"
    ),
    printcolumn(
        name = "Includes",
        type_ = "string",
        json_path = ".spec.includes",
        description = "Classes whose items this class has too"
    ),
    printcolumn(
        name = "Namespaces",
        type_ = "integer",
        json_path = ".status.namespaces.total",
        description = "Namespaces that request this class"
    ),
    printcolumn(
        name = "Ready",
        type_ = "integer",
        json_path = ".status.namespaces.ready",
        description = "Namespaces that have everything that their revision of the class defines"
    ),
    printcolumn(
        name = "Failing",
        type_ = "integer",
        json_path = ".status.namespaces.failing",
        description = "Namespaces where something is missing; the condition Ready names the first few"
    ),
    printcolumn(
        name = "Rollout",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"RolledOut\")].reason",
        description = "The state of the latest rollout in steps; the condition RolledOut says more"
    ),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    printcolumn(
        name = "Out-of-scope",
        type_ = "integer",
        json_path = ".status.outOfScope",
        priority = 1,
        description = "Namespaces that have left the scope with this class"
    ),
    validation = Rule::new("self.metadata.name.size() <= 63").message(
        "metadata.name: must have at most 63 characters, because namespaces name their class in a label; choose a \
         shorter name"
    )
)]
#[serde(rename_all = "camelCase")]
pub struct ClassSpec {
    /// Names of other classes whose `resources` and `namespaceMetadata` this class has too. An item in `resources`
    /// replaces an included one with the same group, kind and name. Included items keep the settings `adoption`,
    /// `drift`, `immutable` and `onDelete` of their own class. You need the verb `use` on each class that you include.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 20), inner(length(min = 1, max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub includes: Vec<String>,
    /// The manifests of the objects that each namespace of the class gets: at most 100 items and 1 MiB in total,
    /// including those of `includes`. If several items are for the same object (group, kind, namespace and name), the
    /// first whose `nsclass.io/when` matches is used. If the class is larger than 256 KiB, use
    /// `kubectl apply --server-side`.
    ///
    /// String values can contain variables in double braces: `.Inputs.<name>`, `.Values.<key>`, `.Namespace.Name`,
    /// `.Namespace.UID`, `.Namespace.Labels.<key>`, `.Namespace.Annotations.<key>` and `.Class.Name`. Give a default
    /// for a label or annotation that some namespaces do not have: `{{ .Namespace.Labels.tier | default "small" }}`. If
    /// the expression is the whole value, it can end in `| int` or `| bool` to produce a number or a boolean.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 100), extend("x-kubernetes-list-type" = "atomic"))]
    pub resources: Vec<Item>,
    /// Constants that the items and `namespaceMetadata` of this class use as `.Values.<key>`. At most 100, each with at
    /// most 4096 characters. Each is a string or an integer, so put booleans and decimal fractions in quotes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = MAX_DECLARATIONS))]
    pub values: BTreeMap<String, Literal>,
    /// What this class takes from each namespace, at most 100. The input NAME is the annotation or label
    /// `var.nsclass.io/NAME`, which tenants cannot set. Items and `namespaceMetadata` use it as `.Inputs.NAME`. An item
    /// that reads a bad value is not applied.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = MAX_DECLARATIONS))]
    pub inputs: BTreeMap<String, InputSpec>,
    /// Labels and annotations that each namespace of the class gets itself, such as
    /// `pod-security.kubernetes.io/enforce`. Values can use variables that tenants cannot set.
    /// In the namespace, only users with the verb
    /// `manage` on its binding can change these keys. They are removed with the objects of the class.
    ///
    /// If another field manager already set one of the keys to another value, that key is not set, and the binding
    /// names that manager. With `adoption: Adopt`, the class takes the key over. A weaker level or an older version of
    /// Pod Security is always replaced. Keys under `nsclass.io`, guarded keys
    /// and labels that the operator's scope selects by are refused.
    #[serde(default, skip_serializing_if = "NamespaceMetadata::is_empty")]
    pub namespace_metadata: NamespaceMetadata,
    /// Namespaces that get this class by their labels. Each managed namespace that matches and has no label
    /// `nsclass.io/name` gets that label, as long as it matches. To keep a namespace out, set its label to another
    /// class or to an empty value. `{}` selects all managed namespaces, without reserved ones. If several classes
    /// match, the oldest is used.
    ///
    /// Only labels that tenants cannot set are allowed: guarded keys and `kubernetes.io/metadata.name`. You need to be
    /// able to patch namespaces. You also need the verb `use` on this class, and so does the controller (value
    /// `rbac.namespaceSelectors` of the chart). Values of `kubernetes.io/metadata.name` can be patterns, such as
    /// `team-*`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace_selector: Option<LabelSelector>,
    /// What to do if an object with the name of an item already exists and is not from this class. `Refuse` leaves it
    /// unchanged and reports `NotOwned`; the other items are still applied. `IfEqual` takes it over only if that changes
    /// none of its fields, and later releases it instead of deleting it, unless it is a guardrail, a grant or a copy.
    /// `Adopt` overwrites it. An object of another namespace or another instance of the operator is never taken over.
    #[serde(default)]
    pub adoption: Adoption,
    /// What to do when a user or another controller changes a field that this class sets. `Repair` restores it within
    /// seconds. `Report` keeps the change and reports it in a condition and an event. `Ignore` keeps the change.
    /// The annotation `nsclass.io/drift` of an item overrides this, except for guardrails and grants.
    #[serde(default)]
    pub drift: Drift,
    /// What happens to the objects when a namespace leaves the class, or when the class is deleted. `Delete` deletes
    /// them. `Orphan` keeps them, and the operator no longer manages them. Both happen after `optOutDelay`. A
    /// namespace that `namespaceSelector` lets go keeps no grants and copies. The
    /// annotation `nsclass.io/on-delete` of an item overrides this for its object. A `PersistentVolumeClaim` is deleted
    /// only if its item has that annotation with the value `Delete`.
    #[serde(default)]
    pub on_delete: OnDelete,
    /// What to do when an edit of the class changes an immutable field, such as the `type` of a `Secret`.
    /// `Report` leaves the object unchanged and reports `ImmutableField`. `Recreate` deletes the object with all that
    /// it owns, such as its pods, and creates it again. It never deletes a volume or volume claim, an object whose item
    /// says `Orphan`, or a `StatefulSet` whose retention policy for volume claims says `Delete`. A role binding that gets
    /// another role is always created again. The annotation `nsclass.io/immutable` sets this for one item, which is safer.
    #[serde(default)]
    pub immutable: Immutable,
    /// How long to keep the objects after a namespace loses its class label or the class is deleted. If the label or
    /// the class is back before that, nothing is removed. Write whole hours, minutes and seconds in that order, such as
    /// `90s`, `5m` or `1h30m`, up to `720h`.
    #[serde(default)]
    pub opt_out_delay: OptOutDelay,
    /// How an edit of this class, or of a class that it includes, reaches the namespaces. They get it in steps, and
    /// keep the previous revision until then. Without it, the class has the rollout of the first included class that has
    /// one. If there is none, or with `rollout: {}`, all get an edit at once. Changes of `rollout` and
    /// `namespaceSelector` apply at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<Rollout>,
    /// Rules for the namespaces that teams claim with this class. Classes that include this one do not get them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claims: Option<ClaimRules>,
}

/// What to do if an object with the name of an item already exists.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Adoption {
    /// Leave it unchanged and report `NotOwned`.
    #[default]
    Refuse,
    /// Take it over only if that changes none of its fields.
    IfEqual,
    /// Take it over, unless it belongs to another namespace or another instance of the operator.
    Adopt,
}

/// What to do when a user or another controller changes a field that the class sets.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Drift {
    /// Restore the field.
    #[default]
    Repair,
    /// Keep the change and report it.
    Report,
    /// Keep the change.
    Ignore,
}

/// What happens to the objects when a namespace leaves the class.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OnDelete {
    /// Delete them.
    #[default]
    Delete,
    /// Keep them, without our labels and annotations.
    Orphan,
}

/// What to do when an edit of the class changes an immutable field.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Immutable {
    /// Leave the object unchanged and report `ImmutableField`.
    #[default]
    Report,
    /// Delete the object and create it again. Never done for a kind that holds data.
    Recreate,
}

#[cfg(test)]
mod tests;
