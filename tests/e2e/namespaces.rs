//! Classes and their namespaces: long waits, and the API server as the judge of the plan.

mod classes;
mod drift;
mod permissions;
mod plan_from_files;
mod undo_with_helm;
mod workloads;
