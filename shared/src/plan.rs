//! The reconcile of a namespace as a pure state machine: it takes observed facts and returns one step at a time.
//!
//! ```text
//! Observed ──begin──▶ Pass ──next_step──▶ Step ──(the controller executes it)──▶ Outcome ──record──▶ Pass … ──▶ Report
//! ```
//!
//! A [`Pass`] is one reconcile. It does no I/O and does not read a clock. The controller executes each
//! [`Pass::next_step`] and records its outcome. A test can therefore interrupt a pass before and after any step, and
//! start a new one from the state of the server.
//!
//! Invariants, each a property test in `tests/histories/tests/histories/crashes.rs`:
//! - an object is in the stored inventory before it is created (class.md C30);
//! - a pass never deletes an object that it applied;
//! - each delete has a UID as precondition, and is only for an object whose marks name the object itself (C40);
//! - in the desired state there are no steps, and a pass that is interrupted and repeated has the same result as an
//!   uninterrupted one.

mod altered;
mod apply;
mod binding_status;
pub mod class_status;
pub mod content;
mod drift;
mod emptying;
mod exceptions;
pub mod fields;
mod host;
mod host_fields;
mod intent;
mod live;
mod look;
pub mod marks;
mod observed;
pub mod pace;
mod paces;
mod pass;
mod protected;
mod prune;
mod pull_secrets;
mod rebuild;
mod rendering;
mod report;
pub mod rollout;
mod situation;
mod step;
mod summary;
mod tasks;

pub use altered::{admission_changed, altered, opened};
pub use binding_status::is_doubtful;
pub use exceptions::Exceptions;
pub use host::with_fields;
pub use intent::{Convergence, Departure, Intent, intent};
pub use live::{Held, LiveObject, Ownership};
pub use look::is_read_whole;
pub use observed::{
    AppliedMetadata, ClassFacts, ClassState, Coverage, Desired, NamespaceFacts, NamespaceState, Observed, Refused,
    Rendering, Suspect, Suspended, Waiting, allows_removals, is_suspended,
};
pub use paces::Paces;
pub use pass::Pass;
pub use pull_secrets::{has_pull_secrets, with_pull_secrets};
pub use rebuild::{Search, damage};
pub use rendering::{protection, rendering, short_hash};
pub use report::{Failure, Repair, Report, Requeue, UNREACHABLE, without_failures};
pub use situation::Situation;
pub use step::{Inspected, ObjectRef, Outcome, Precondition, Refusal, Step};
