//! The status of a class. `kubectl explain` shows these doc comments.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::core::DynamicObject;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    Revision, RolloutProgress,
    condition::{conditions_schema, get_condition},
    counts::NamespaceCounts,
};
use crate::reason::Remark;

/// The state of the namespaces of this class. The controller writes it, and `nsclass rollout` can lift a halt in it.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ClassStatus {
    /// The `metadata.generation` that this status is for. If it is lower than that of the class, the last edit has not
    /// been processed yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// How many namespaces request this class. `kubectl get nscb --field-selector spec.className=<name of this class>`
    /// lists them.
    #[serde(default)]
    pub namespaces: NamespaceCounts,
    /// How many objects the annotations `nsclass.io/except` of these namespaces name. Their bindings list them.
    #[serde(default)]
    pub exceptions: super::ExceptionCounts,
    /// The revision that namespaces get. `nsclass rollout history` lists the revisions of a class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<Revision>,
    /// How far that revision has come, until all namespaces get it.
    // The status is merged, so only `null` removes it.
    #[serde(default)]
    pub rollout: Option<RolloutProgress>,
    /// The namespaces that have halted the rollout. They count until they are ready with the revision, also if they are
    /// deleted. `nsclass rollout resume` takes those out that no longer fail.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub halted_by: Option<Vec<String>>,
    /// How many namespaces have left the operator's scope with this class, if any. They keep their objects, are not
    /// updated, and do not count in `namespaces`.
    #[serde(default)]
    #[schemars(with = "Option<i32>", range(min = 0))]
    pub out_of_scope: Option<u32>,
    /// What the controller remembers about the rollouts of this class.
    #[serde(default)]
    pub rollout_record: Option<RolloutRecord>,
    /// A request of `nsclass rollout promote`. The controller removes it when it has acted on it, or when its step is
    /// over.
    #[serde(default)]
    pub promotion: Option<Promotion>,
    /// `Accepted` tells whether the operator found no mistake; an item with one is not applied. `Ready` tells whether
    /// every namespace of the class has its latest revision: it is `Unknown` while an edit is on its way, and `False`
    /// if something fails. `Reconciling` is true while an edit is on its way, and `Stalled` if the class is not
    /// accepted or its rollout is halted.
    /// `CanariesHealthy` exists only while the rollout waits for an item with `nsclass.io/wait-for`.
    /// `NamespacesSelected` tells what `namespaceSelector` does. `RemovalsWaiting` tells how many namespaces wait for
    /// their objects to be removed, and how to stop the removal or speed it up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(schema_with = "conditions_schema")]
    pub conditions: Vec<Condition>,
}

impl ClassStatus {
    /// The status of a class, if it has one that can be read.
    pub fn of(class: &DynamicObject) -> Option<Self> {
        Self::deserialize(class.data.get("status")?).ok()
    }

    /// Why the rollout is halted, if it is.
    pub fn halt(&self) -> Option<&str> {
        let condition = get_condition(&self.conditions, super::conditions::ROLLED_OUT)?;
        (self.rollout.is_some() && condition.reason == Remark::RolloutHalted.as_str()).then_some(&condition.message)
    }

    /// Whether the rollout has not reached a namespace with this revision yet.
    pub fn is_ahead_of(&self, revision: Option<Revision>) -> bool {
        self.rollout.is_some() && self.revision != revision
    }
}

/// What the controller remembers about the rollouts of a class.
// The status is merged, so empty fields are written too.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct RolloutRecord {
    /// When the current rollout began, or the first of those that it has replaced.
    #[serde(default)]
    pub started_at: Option<Time>,
    /// Namespaces that fail with this revision and do not count: a promotion has passed them, or they failed before the
    /// rollout began.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub passed: Vec<String>,
    /// The unfinished edits that this revision has replaced. Failures that began with them still count.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub replaced: Vec<Revision>,
    /// The canaries that have been unhealthy during their step.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub canaries: Vec<CanaryRecord>,
    /// Up to ten revisions that all namespaces had before, the oldest first. A rollout of one of them is an undo.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub earlier_revisions: Vec<Revision>,
}

/// The health of a canary during its step.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct CanaryRecord {
    /// The name of the canary.
    pub namespace: String,
    /// Whether it is healthy now.
    pub healthy: bool,
    /// When `healthy` last changed.
    pub since: Time,
    /// How long it was unhealthy before that time.
    #[schemars(with = "i64", range(min = 0))]
    pub unhealthy_seconds: u64,
    /// Why it was last unhealthy, if it has timed out and has not been healthy for one pause since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timed_out: Option<String>,
}

/// A request to end the current step of a rollout.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct Promotion {
    /// The revision that is being rolled out. The request has no effect on any other.
    pub revision: Revision,
    /// The step to end, as in `rollout.step`.
    #[schemars(with = "i32", range(min = 0))]
    pub step: u32,
    /// Whether to skip all further steps too.
    #[serde(default)]
    pub full: bool,
    /// The namespaces that had halted the rollout. If others halt it too, the request has no effect.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub passes: Vec<String>,
}

impl Promotion {
    /// The request for the rollout in this status, or `None` if there is no rollout.
    pub fn of(status: &ClassStatus, full: bool) -> Option<Self> {
        let passes = status.halted_by.clone().unwrap_or_default();
        Some(Self { revision: status.revision?, step: status.rollout.as_ref()?.step, full, passes })
    }
}
