//! Write-back: live objects are written back to Git (folders.md F50 to F60).
//!
//! ```text
//! feeds ─▶ objects ┐
//! served kinds ────┤
//! scope ───────────┼─▶ reconciler: world ─▶ evaluation (pure, crate::rules::world) ─▶ statuses, events
//! readers ─────────┘        │ targets                  │ streams
//!                           ▼                          ▼
//!                        Workers ◀──────Message──── watches
//!     one for each (provider, branch): join the author ▶ window ▶ merge ▶ plan with the folder engine ▶ commit ▶ push ──Reports──▶ reports ─▶ reconciler
//! API server's audit webhook ──▶ audit ──▶ claims ──▲
//! ```
//! [`change`] has the messages to a worker, and [`report`] the results that it returns. [`git`] runs the `git` program.

pub mod audit;
mod batch;
pub mod change;
mod commit_message;
mod feed;
pub mod git;
mod listing;
mod merge;
pub mod metrics;
mod objects;
mod parts;
mod prepare;
mod process;
mod readers;
mod reconciler;
pub mod report;
mod reports;
pub mod rules;
mod run;
pub mod seal;
mod setup;
mod store;
mod stream;
mod streams;
mod target_state;
pub mod text_object;
mod trial;
mod verdict;
mod worker;
pub mod workers;
mod written;

use parts::WriteBack;
pub use process::{Process, PublishEvent};
pub use run::start;
