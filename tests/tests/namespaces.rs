//! Classes and their namespaces: objects are applied, kept, repaired and deleted.

mod canaries;
mod causes;
mod classes;
mod deleting;
mod drift;
mod fail_safe;
mod inputs;
mod kyverno;
mod mistakes;
mod move_in;
mod network;
mod overrides;
mod past;
mod plan;
mod recovery;
mod removals;
mod rollout;
mod teams;
mod together;
