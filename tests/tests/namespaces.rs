//! Classes and their namespaces: objects are applied, kept, repaired and deleted.

mod causes;
mod classes;
mod deleting;
mod drift;
mod inputs;
mod mistakes;
mod network;
mod overrides;
mod plan;
mod teams;
