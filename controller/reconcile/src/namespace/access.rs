//! Who has access through a class, and what is reported about it: the six rules of class.md C50. The earlier rule wins.
//!
//! | rule | decided in |
//! | --- | --- |
//! | 1. Offboarding always takes effect. | `table.rs` |
//! | 2. A role binding keeps only the subjects that its item names today. | `failed.rs` |
//! | 3. A failed item that gives access is still updated. | `failed.rs` |
//! | 4. Any other failed item is frozen. | `failed.rs` |
//! | 5. `AccessRemains` names each object that may give more than its class does. | `remaining.rs`, `condition.rs` |
//! | 6. The first grants wait for valid inputs and for the guardrails. | `first.rs` |
//!
//! The renderer supplies the facts for rules 1 to 4, in `shared/src/class/render/fallback.rs`. Nothing here sends a request.

pub(crate) mod condition;
mod failed;
pub(crate) mod first;
pub(crate) mod remaining;
pub(crate) mod table;
