//! Classes and their namespaces: rollouts, restores, faults and other long waits, and the API server as the judge of the plan.

mod canaries;
mod classes;
mod deleting;
mod drift;
mod fail_safe;
mod past;
mod permissions;
mod plan_from_files;
mod recovery;
mod rollout;
mod undo_with_helm;
mod workloads;
