//! The policies of `deploy/policies` on a real API server: who may set the class of a namespace, and change guarded keys, bindings and
//! marks, with every type of request; and that the policies do not block anything else.

pub(crate) mod ask;
mod authors;
mod bindings;
mod class_label;
mod class_taken;
mod controller;
mod copies;
mod git_secrets;
mod guarded_keys;
mod included;
mod kept;
mod label_values;
mod lock;
mod lock_all;
mod many_keys;
mod marks;
mod network_policies;
mod protect_first;
mod require_class;
mod rule_authors;
mod stage;
mod types;
mod users;
mod ways;
mod webhook;
