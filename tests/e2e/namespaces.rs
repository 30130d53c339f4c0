//! Classes and their namespaces: rollouts, paced removals, restores, faults and other long waits, features in combination, moving in,
//! and the API server as the judge of the plan.

mod canaries;
mod classes;
mod deleting;
mod drift;
mod fail_safe;
mod kyverno;
mod move_in;
mod past;
mod permissions;
mod plan_from_files;
mod recovery;
mod removals;
mod rollout;
mod together;
mod undo_with_helm;
mod workloads;
