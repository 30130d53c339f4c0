//! Write-back: live objects are written back to Git (folders.md F50 to F60).
//!
//! A **provider** is a repository, a **target** a folder in it, and a **rule** says which objects go there. The
//! **agreed state** is how each document and its object last matched, and so tells which side has changed. The modules
//! follow the flow of a change:
//!
//! | module | job |
//! | --- | --- |
//! | [`spec`] | checks providers, targets and rules, also for the webhook |
//! | `reconcile` | starts the watches and workers that they need, and writes their statuses |
//! | `watch` | turns the events of live objects into messages |
//! | [`author`] | finds who made a change, from audit events |
//! | [`change`] | the changes that a worker receives, and the batches that they become |
//! | `merge` | decides what is written, from the agreed state |
//! | `store` | saves that state in the cluster |
//! | [`branch`] | one worker for each branch, which edits the files, commits and pushes |
//! | [`git`] | runs the `git` program |
//! | [`report`] | what workers and watches tell the reconciler |

pub mod author;
pub mod branch;
pub mod change;
pub mod git;
mod merge;
pub mod metrics;
mod reconcile;
pub mod report;
mod run;
pub mod spec;
mod store;
mod watch;

pub use reconcile::process::{Process, PublishEvent};
pub use run::{ensure_key, start};
