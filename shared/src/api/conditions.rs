//! The types of conditions. `docs/reference/conditions.md` says what each one means.

/// Of every kind: whether everything is as it should be.
pub const READY: &str = "Ready";
/// For tools that wait: the operator is working on a change.
pub const RECONCILING: &str = "Reconciling";
/// For tools that wait: nothing goes on until a person acts.
pub const STALLED: &str = "Stalled";
/// Of a class: whether it is valid.
pub const ACCEPTED: &str = "Accepted";
/// Of a class with a selector: whether its namespaces could be labelled.
pub const NAMESPACES_SELECTED: &str = "NamespacesSelected";
/// Of a class with rollouts: whether all namespaces have its latest revision.
pub const ROLLED_OUT: &str = "RolledOut";
/// Of a class, and only while it is false: the rollout waits for a condition of an object in a canary.
pub const CANARIES_HEALTHY: &str = "CanariesHealthy";
/// Of a class or a binding: large removals wait for their turn.
pub const REMOVALS_WAITING: &str = "RemovalsWaiting";
/// Of a binding, and only while it is true: access that should be gone is not.
pub const ACCESS_REMAINS: &str = "AccessRemains";
/// Of a binding, and only while it is true: the namespace has keys that nothing reads, and that are close to keys which
/// its class reads.
pub const MISTYPED_KEYS: &str = "MistypedKeys";
/// Of a class: some of its namespaces need a licence.
pub const LICENCE_REQUIRED: &str = "LicenceRequired";
/// Of a class, followed by a dot and the name of an instance: some of its namespaces belong to another one.
pub const OTHER_INSTANCE: &str = "OtherInstance";
/// Of a binding: whether this instance of the operator manages the namespace. Of write-back, followed by a dot and the
/// name of an instance: the same.
pub const IN_SCOPE: &str = "InScope";
/// Of write-back: whether the specification is valid.
pub const VALIDATED: &str = "Validated";
/// Of write-back: whether the folder can be written.
pub const REPOSITORY_VALID: &str = "RepositoryValid";
/// Of write-back: whether the watches run.
pub const STREAMING: &str = "Streaming";

/// Types that a stored class or binding can have, and that nothing updates. They are removed, because they would keep
/// their last state forever.
pub const RETIRED: [&str; 2] = ["GuardEngaged", "Drifted"];
