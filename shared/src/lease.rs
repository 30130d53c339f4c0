//! Leader election between the replicas of a process (scope.md S40–S42), with a Lease object.
//!
//! The rules are those of Kubernetes' own components. The holder renews its lease. The others take over only if the
//! lease did not change for its duration. Each write has the observed resourceVersion as precondition. [`Elector`]
//! implements the rules as a pure state machine: it takes observations and responses, and returns the next action. It
//! has no clock; the caller passes the time of its monotonic clock.
//!
//! # Guarantees and assumptions
//! There are never two leaders at the same time, because
//! - a leader stops at [`Timing::renew_deadline`] after it **sent** its last successful write, and
//! - another process takes over only if it has not seen a change for at least [`Timing::lease`], which began after that
//!   write.
//!
//! This assumes that
//! - the API server is linearizable for one object and refuses a write on an old resourceVersion;
//! - during one lease, the monotonic clocks of two processes drift apart by less than the difference between `lease`
//!   and `renew_deadline`, and they continue while a process is paused (a machine whose clock stops is not covered);
//! - identities are unique, and only replicas with similar settings write the Lease.
//!
//! Wall clocks do not matter; the times in the Lease are only for users. If a user deletes or edits the Lease, there
//! can be two leaders until the old one notices, at most one retry period later. This is harmless, because every write
//! is idempotent or has a UID or resourceVersion as precondition.

mod elector;
mod record;
mod refused_watch;
mod timing;

pub use elector::{Action, Elector, Lost, WriteResult};
pub use record::{Record, Write};
pub use refused_watch::RefusedWatch;
pub use timing::{LONGEST_LEASE, Moment, Timing};
