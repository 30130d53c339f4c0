//! What a pass begins with. All of it is read before the first request.
//!
//! | file | question |
//! | --- | --- |
//! | `wanted.rs` | What does the namespace get? This is where the others are called. |
//! | `version.rs` | Which revision of its class is that, and how much of it? |
//! | `target.rs` | Which keys, kinds and sources is the class rendered with? |
//! | `rendering.rs` | How does a rendered object get its marks and its hash? |
//! | `exceptions.rs` | Which objects are taken out of the class here? |
//! | `own.rs`, `undone.rs` | What does the namespace keep while its class cannot be applied, and what does an undo take back? |
//! | `observed.rs`, `situation.rs` | Which facts does the pass get? |
//! | `intent.rs` | What is the pass for: to apply a class, to leave it, or to wait? |
//! | `basis.rs` | Were the caches up to date? |
//! | `rebuild.rs` | How is a damaged inventory repaired? |

pub(crate) mod basis;
pub(crate) mod exceptions;
pub(crate) mod intent;
pub(crate) mod observed;
pub(crate) mod own;
pub(crate) mod rebuild;
pub(crate) mod rendering;
pub(crate) mod situation;
pub(crate) mod target;
mod undone;
pub(crate) mod version;
pub(crate) mod wanted;
