//! Classes and their namespaces: objects are applied, kept, repaired and deleted.

mod causes;
mod classes;
mod deleting;
mod drift;
mod inputs;
mod kyverno;
mod mistakes;
mod move_in;
mod network;
mod overrides;
mod plan;
mod removals;
mod teams;
mod together;
