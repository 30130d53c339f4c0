//! The licence gate (scope.md S60–S62): which namespaces wait when `gate.mode` asks for a licence and none is valid.
//!
//! The decision depends only on the licences, the clock, two creation times (of the namespace and of the operator's
//! Lease), and whether the namespace already has a class. All of this survives a restart, so every leader decides the
//! same. `docs/licence.md` has the rules and the format of a licence.

mod document;
mod gate;
mod key;
mod state;

pub use document::{Licence, sign, verify};
pub use gate::GateMode;
pub(crate) use key::KeyError;
pub use key::{PublicKey, SigningKey};
pub use state::{Document, State, documents, next_change, state};
