//! The reconcile of a class: its finalizer, its revisions and its status.

pub(crate) mod class_reconcile;
