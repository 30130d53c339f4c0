//! The reconcile of a namespace. It is deterministic: it has no I/O and no clock of its own, and sends its requests to
//! a [`Cluster`]. The controller, `nsclass plan` and the histories each implement that trait, and call [`reconcile`].
//!
//! The [front page](crate) has the glossary. Each module imports only those above it in this table.
//!
//! | module | question | begin with |
//! | --- | --- | --- |
//! | `input` | What should the namespace get ([`Wanted`]), and what is the [`Intent`] of this pass? | `wanted.rs` |
//! | `record` | Why is an object or a field kept, released or deleted? | `rules.rs` |
//! | `access` | Who gets, keeps and loses a role? | `table.rs` |
//! | `status` | What do the binding and the [`Report`] say? | `binding.rs` |
//! | `pace` | Is a removal large, and when is it the turn of this namespace? | `size.rs` |
//! | `pass` | In which order are the requests sent? | `converge` in `pass.rs` |
//!
//! A pass can stop before or after any request, because the process dies. Nothing in memory is needed then: the next
//! pass starts from the binding. These invariants make that safe, and the workspace's
//! `tests/histories/tests/histories/crashes.rs` checks them:
//! - An object is in the stored inventory before it is created, and leaves it only after it is gone or released.
//! - Before an object is removed, its entry forgets what was applied. A pass that wants the object again then looks
//!   whether it exists.
//! - Each delete has a UID as precondition. It is only for an object whose marks name the object itself, or for one
//!   that has taken the name of a guardrail, grant or copy of ours and cannot be overwritten.
//! - In the desired state there are no requests. A pass that is interrupted and repeated has the result of an
//!   uninterrupted one.

mod access;
pub(crate) mod input;
pub mod pace;
pub(crate) mod pass;
pub(crate) mod record;
pub(crate) mod status;

pub use input::{
    basis::Basis,
    intent::{Intent, intent},
    observed::{
        ClassState, Coverage, LabelledBy, NamespaceFacts, NamespaceState, Observed, Rendering, Search, Suspect,
        Suspended, Waiting,
    },
    own::last_applied,
    rebuild::damage,
    situation::Situation,
    target::{Lookups, Target},
    version::{History, Version},
    wanted::{RuntimeFacts, Subject, Wanted, suspension},
};
pub use pace::classes::Paces;
pub use pass::{
    cluster::{Cluster, Confirmation, Trial},
    label::PendingLabel,
    look::is_read_whole,
    reconcile,
};
pub use status::{
    binding::is_doubtful,
    progress::Progress,
    report::{Repair, Report, Requeue, failure_message},
};
