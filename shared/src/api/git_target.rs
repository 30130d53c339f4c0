//! `GitTarget`: a folder of a repository that rules write to. `kubectl explain` shows these doc comments.
#![allow(clippy::doc_markdown, reason = "kubectl explain shows the comments as they are")]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{BranchName, LocalRef, condition::conditions_schema};

/// A path in `ignoreFields`: a key, and then `.key`, `["key"]`, `[*]` or `[key=value]`.
const FIELD_PATH: &str = r#"^[\w-]+(\.[\w-]+|\["[^"]+"\]|\[\*\]|\[\w+=[^\]]+\])*$"#;

/// The folder, and how files are written in it.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[kube(
    group = "nsclass.io",
    version = "v1alpha1",
    kind = "GitTarget",
    plural = "gittargets",
    shortname = "gitt",
    namespaced,
    status = "GitTargetStatus",
    derive = "PartialEq",
    doc = "A folder of a Git repository that live objects are written back to. WatchRules and ClusterWatchRules \
           select the objects. Existing documents are edited in place and keep their comments. Deleting a GitTarget does \
           not change the folder.",
    printcolumn(name = "Provider", type_ = "string", json_path = ".spec.providerRef.name", description = "The GitProvider"),
    printcolumn(name = "Branch", type_ = "string", json_path = ".spec.branch", description = "The branch"),
    printcolumn(name = "Path", type_ = "string", json_path = ".spec.path", description = "The folder"),
    printcolumn(
        name = "Valid",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"RepositoryValid\")].status",
        description = "Whether the operator understands every file in the folder; it writes only then"
    ),
    printcolumn(
        name = "Ready",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].status",
        description = "Whether the folder matches the live objects"
    ),
    printcolumn(
        name = "Reason",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason",
        description = "Why, in one word; the message of the condition Ready explains it"
    ),
    printcolumn(
        name = "Commit",
        type_ = "string",
        json_path = ".status.commit",
        description = "The last commit that was pushed to the branch or found there",
        priority = 1
    ),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new("self.metadata.name.size() <= 63")
        .message("metadata.name: must have at most 63 characters, because it is used in commits and metrics; choose \
                  a shorter name")
)]
#[serde(rename_all = "camelCase")]
pub struct GitTargetSpec {
    /// The GitProvider in this namespace. This field is immutable.
    #[x_kube(validation = Rule::new("self == oldSelf").message(
        "is immutable, because commits that wait to be pushed belong to this repository; create another GitTarget"
    ))]
    pub provider_ref: LocalRef,
    /// The branch, which the GitProvider must allow. This field is immutable.
    #[x_kube(validation = Rule::new("self == oldSelf").message(
        "is immutable, because commits that wait to be pushed belong to this branch; create another GitTarget"
    ))]
    pub branch: BranchName,
    /// The branch that `branch` starts from and follows, such as a protected `main`. The GitProvider must list it in
    /// `baseBranches`. Its new commits are merged into `branch`, and it wins in a merge conflict. It is never written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base_branch: Option<BranchName>,
    /// The path of the folder from the root of the repository; `.` is the whole repository. The folders of two
    /// GitTargets on one branch cannot overlap. This field is immutable.
    #[schemars(length(min = 1, max = 512))]
    #[x_kube(validation = Rule::new("self == oldSelf").message(
        "is immutable, because the old folder would no longer be updated; create another GitTarget"
    ))]
    #[x_kube(validation = Rule::new(
        "self == '.' || (!self.matches('[\\\\x00-\\\\x1f\\\\x7f-\\\\x{9f}\\\\\\\\\\\\x{200c}-\\\\x{200f}\\\\x{202a}-\\\\x{202e}\\\\x{206a}-\\\\x{206f}\\\\x{feff}]') && \
         !self.matches('(?i)(^|/)[.]git(modules|attributes)?([ .:/]|$)|~[0-9]') && \
         self.split('/').all(part, part != '' && part != '.' && part != '..'))"
    ).message(
        "must be the path of a folder from the root of the repository, such as clusters/prod, or . for the whole \
         repository; it cannot begin or end with a slash, or contain //, . or .., or a name that can mean .git"
    ))]
    pub path: String,
    /// Which objects without a document get one. `OnRequest` adds those with the annotation `nsclass.io/add: "true"`.
    /// `Always` adds every object that somebody has made with kubectl, also a temporary one, or one with a password.
    /// The objects of Flux, Argo CD, Helm, controllers and classes are never added.
    #[serde(default)]
    pub add: Add,
    /// What to do with documents whose live object no longer exists. `Never` keeps them. `OnEvent` deletes a document
    /// if its object had the annotation `nsclass.io/prune: "true"` when it was deleted. `Always` deletes it whoever
    /// has deleted the object, and also documents whose object was never seen, once they are unchanged for an hour.
    #[serde(default)]
    pub prune: Prune,
    /// What to do if a field has changed both in Git and in the live object. `KeepGit` writes nothing to the field, and
    /// reports the conflict until both agree. `KeepLive` writes the live value, and also commits a write that only
    /// removes fields, whoever has made it.
    #[serde(default)]
    pub conflicts: Conflicts,
    /// Whether the tool that applies the folder replaces `${NAME}`, as Flux does with `postBuild`. A live `${NAME}` is
    /// then written as `$${NAME}`. Without this, the operator does so once it has seen a replaced variable in the
    /// folder.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub substituted: bool,
    /// The exact names of further field managers whose changes are written, such as that of a dashboard. By default,
    /// only kubectl edit, patch, set, label, annotate and scale count, and nsclass. Listing `kubectl` or `oc` commits
    /// rollbacks, with their old passwords. Flux, Argo CD, Helm and autoscalers never count as people.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), extend("x-kubernetes-list-type" = "set", "items" = exact_manager_schema()))]
    pub person_managers: Vec<String>,
    /// Field managers that count as tools, also if they are those of kubectl or are in `personManagers`. Their changes
    /// are not written, and no event reports them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 1, max = 128)), extend("x-kubernetes-list-type" = "set"))]
    pub ignore_managers: Vec<String>,
    /// Fields that are never written, such as `spec.replicas`, `metadata.annotations["example.com/build"]` or
    /// `spec.template.spec.containers[*].env[name=BUILD]`. If a document has such a field, it keeps its value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 512), regex(pattern = FIELD_PATH)), extend("x-kubernetes-list-type" = "set"))]
    pub ignore_fields: Vec<String>,
    /// How new documents are written. `Explicit` includes the namespace. `Contextual` lists the file in a
    /// kustomization, also in an overlay, and omits the namespace if the context supplies it.
    #[serde(default)]
    pub new_files: FileStyle,
    /// What to do with existing documents that have no namespace. `Preserve` leaves them without one. `Explicit` adds
    /// the namespace with the next update.
    #[serde(default)]
    pub existing: ExistingFiles,
    /// Whether the folder can be an overlay: a kustomization with bases, patches, images and the like. `Allowed` lets
    /// the program `kustomize` render it, which the image must have. Changes are written into the files of this folder
    /// only, and only if no other object changes.
    #[serde(default)]
    pub overlays: Permission,
    /// Whether an overlay can get a patch in a new file, with its entry in `patches`, to change or delete an object
    /// that comes from a base.
    #[serde(default)]
    pub new_patches: Permission,
    /// The namespace of documents that have none and get none from a kustomization. Valid only while every rule of this
    /// target watches only that namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace_context: Option<NamespaceContext>,
    /// Other namespaces whose WatchRules can use this target. WatchRules in its own namespace always can.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(min = 1, max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub allowed_namespaces: Vec<String>,
}

/// The name of a field manager, which is no pattern. The API server does not apply the rule to a list that stays as it
/// was stored.
fn exact_manager_schema() -> Value {
    json!({
        "type": "string",
        "minLength": 1,
        "maxLength": 128,
        "x-kubernetes-validations": [{
            "rule": "!self.matches('[*?^$|[]')",
            "messageExpression": "self + ' is a pattern, which matches no field manager; list each manager by its exact name'",
        }],
    })
}

/// Which objects without a document get one.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Add {
    /// Those with the annotation `nsclass.io/add: "true"`.
    #[default]
    OnRequest,
    /// All that somebody has made with kubectl.
    Always,
}

/// What to do with documents whose live object no longer exists.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Prune {
    /// Keep them.
    Never,
    /// Delete a document if its object had the annotation `nsclass.io/prune: "true"` when it was deleted.
    #[default]
    OnEvent,
    /// Delete them after any deletion. If their object was never seen, wait until they are unchanged for an hour.
    Always,
}

/// What to do if a field has changed both in Git and in the live object.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Conflicts {
    /// Keep the value in Git, and report the conflict.
    #[default]
    KeepGit,
    /// Write the live value.
    KeepLive,
}

/// How new documents are written.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FileStyle {
    /// With the namespace.
    #[default]
    Explicit,
    /// Without the namespace, if a kustomization sets it.
    Contextual,
}

/// What to do with existing documents that have no namespace.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ExistingFiles {
    /// Leave them without a namespace.
    #[default]
    Preserve,
    /// Add the namespace with the next update.
    Explicit,
}

/// Whether something is allowed.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Permission {
    /// No.
    #[default]
    Denied,
    /// Yes.
    Allowed,
}

/// The namespace of documents that have none and get none from a kustomization.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
pub struct NamespaceContext {
    /// How the namespace is given. `Fixed` means by its name.
    #[serde(rename = "type")]
    pub kind: ContextKind,
    /// The name of the namespace.
    #[schemars(length(min = 1, max = 63), regex(pattern = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub namespace: String,
}

/// How the namespace is given.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum ContextKind {
    /// By its name.
    Fixed,
}

/// The state of the folder. Only the controller writes it.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct GitTargetStatus {
    /// The `metadata.generation` that this status is for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// The last commit that was pushed to the branch or found there.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub commit: String,
    /// The number of documents in the folder that are Kubernetes objects.
    #[serde(default)]
    #[schemars(with = "i32", range(min = 0))]
    pub documents: u32,
    /// The number of rules that use this target and are allowed to.
    #[serde(default)]
    #[schemars(with = "i32", range(min = 0))]
    pub rules: u32,
    /// The number of live objects that are not written because they were refused, such as Secrets.
    #[serde(default)]
    #[schemars(with = "i32", range(min = 0))]
    pub refused: u32,
    /// `Validated` tells whether the spec is valid and no other GitTarget uses the folder. `RepositoryValid` tells
    /// whether the operator understands every file in the folder. `Streaming` tells whether all objects are watched.
    /// `Ready` tells whether the folder matches the live objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(schema_with = "conditions_schema")]
    pub conditions: Vec<Condition>,
}
