//! Deletions on the real control plane: only objects in the inventory that the operator owns are deleted, and nothing gets stuck.

mod namespaces;
mod objects;
