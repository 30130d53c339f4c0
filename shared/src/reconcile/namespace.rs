//! The reconcile of a namespace. It is deterministic: it has no I/O and no clock of its own, and sends its requests to
//! a [`Cluster`]. The controller, `nsclass plan` and the histories each implement that trait, and call [`reconcile`].
//!
//! The [parent module](super) has the map and the glossary.
//!
//! | folder | its part |
//! | --- | --- |
//! | `input` | what the namespace should have ([`Wanted`]), the [`Situation`], and its [`Intent`] |
//! | `record` | the objects and fields that the binding records, and the [`Fate`] of each |
//! | `access` | who gets, keeps and loses access, and what is reported about that |
//! | `pace` | whether a removal is large, and when it is the turn of a namespace |
//! | `pass` | the requests, in their order |
//! | `write` | what a request that writes an object contains, and what follows its refusal ([`Write`]) |
//! | `status` | the binding that is written, and the [`Report`] |
//! | `live` | reading and comparing the objects of the API server |
//!
//! A pass can stop before or after any request, because the process dies. Nothing in memory is needed then: the next
//! pass starts from the binding. These invariants make that safe, and `tests/histories/tests/histories/crashes.rs`
//! checks them:
//! - An object is in the stored inventory before it is created, and leaves it only after it is gone or released.
//! - Before an object is removed, its entry forgets what was applied. A pass that wants the object again then looks
//!   whether it exists.
//! - Each delete has a UID as precondition. It is only for an object whose marks name the object itself, or for one
//!   that has taken the name of a guardrail, grant or copy of ours and cannot be overwritten.
//! - In the desired state there are no requests. A pass that is interrupted and repeated has the result of an
//!   uninterrupted one.

mod access;
pub(crate) mod input;
mod live;
pub mod pace;
pub(crate) mod pass;
pub(crate) mod record;
pub(crate) mod status;
mod write;

pub use input::{
    basis::Basis,
    exceptions::Exceptions,
    intent::{Intent, intent},
    observed::{
        ClassState, Coverage, Desired, NamespaceFacts, NamespaceState, Observed, Rendering, Suspect, Suspended, Waiting,
    },
    own::last_applied,
    rebuild::{Search, damage},
    rendering::short_hash,
    situation::Situation,
    version::{History, Lookups, Target, Version},
    wanted::{RuntimeFacts, Subject, Wanted, suspension},
};
pub(crate) use input::{
    intent::{Convergence, Departure},
    observed::allows_removals,
    rendering::{as_last_applied, marked},
    situation::edit::Undone,
};
pub use live::{
    adoption,
    altered::{admission_changed, altered, lacking, opened},
    content, fields,
    host::with_fields,
    marks,
    object::{Held, LiveObject, Ownership},
    role_binding::{cluster_role_of, is_role_binding},
};
pub use pace::classes::Paces;
pub use pass::{
    cluster::{Cause, Cluster, Confirmation, Purpose, Trial},
    look::is_read_whole,
    reconcile,
    step::{Inspected, ObjectRef, Outcome, Precondition, Refusal, Step},
};
pub use record::fate::{Decision, Fate};
pub use status::{
    binding::is_doubtful,
    progress::Progress,
    report::{Failure, Repair, Report, Requeue, UNREACHABLE, failure_message},
};
pub use write::{Write, transfer::shares_fields};
