//! Classes and their namespaces: objects are applied, kept, repaired and deleted.

mod canaries;
mod causes;
pub(crate) mod classes;
mod deleting;
mod drift;
mod fail_safe;
mod inputs;
mod kyverno;
mod mistakes;
mod move_in;
mod network;
mod past;
mod permissions;
mod plan;
mod plan_from_files;
mod recovery;
mod removals;
mod rollout;
mod together;
mod undo_with_helm;
mod workloads;
