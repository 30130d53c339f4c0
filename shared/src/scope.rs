//! Decides which namespaces are managed (scope.md).
//!
//! - The **scope** is the set of namespaces that the operator manages. A [`ScopeRule`] from the configuration selects
//!   them.
//! - An **observation** is a namespace as a watch event or a list reports it. The [`Index`] collects observations.
//! - A [`Snapshot`] is the scope at one time. It gives a [`Verdict`] for each namespace: in scope, out of scope or
//!   unknown.
//!
//! ```text
//! observations ──▶ Index (one writer) ──publish──▶ Snapshot (immutable, shared) ──verdict──▶ readers
//!                                        └──────▶ changes: the namespaces that differ from before
//! ```
//! Invariants, each a property test in `scope/laws.rs`:
//! - the result does not depend on the order of events or on incomplete lists, and equals that of a rebuild (S08);
//! - changes are exactly the difference between two snapshots (S21);
//! - counts and digest, which are updated with each change, equal those of a rebuild (S51).

mod change;
mod digest;
mod entry;
mod index;
#[cfg(test)]
mod laws;
mod rule;
mod selector;
mod snapshot;
mod tombstones;
mod verdict;

pub use change::{Change, Direction};
pub use digest::Digest;
pub(crate) use entry::LastFlip;
pub use entry::{Entry, WatchedNamespace};
pub use index::{Index, Published};
pub use rule::{Pick, ScopeRule};
pub use selector::Selector;
pub(crate) use selector::SelectorError;
pub use snapshot::Snapshot;
pub use verdict::Verdict;

/// Whether this instance passes the keys of a home on to its namespaces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HomeState {
    /// It does, or the namespace has no home.
    #[default]
    Served,
    /// The home is out of scope, or belongs to another instance.
    Elsewhere,
    /// No namespace has the name of the home, or only a newer one that is no home.
    Gone,
}
