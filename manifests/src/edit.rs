//! Edits YAML documents in place.
//!
//! - [`edit`] changes a document to a wanted object. The result is a list of [`Change`]s (byte ranges and their new
//!   text), and all other bytes stay the same (F30). Fields that cannot be changed in place, such as an anchor or a
//!   substituted value, keep their bytes and are listed in `Edited::refused`. Callers that do not accept a partial edit
//!   must check that list.
//! - [`remove_document`] removes one document from a file.
//! - [`new_file`] formats an object as a new file.
//! - [`add_resource`] and [`remove_resource`] change one entry of a kustomization's `resources`.
//!
//! Every result is parsed again and compared with the wanted object before it is returned (F32). Documents that are
//! encrypted, or whose layout is unknown, are refused as a whole.

mod ambiguous;
mod block_end;
mod block_text;
mod change;
mod document;
mod emit;
mod extent;
mod flow;
mod item_name;
mod mapping;
mod matching;
mod path;
mod quote;
mod refused;
mod replace;
mod resources;
mod scalar;
mod sequence;
mod verify;
mod walk;

pub use change::Change;
pub(crate) use document::new_document;
pub use document::{Edited, edit, new_file, remove_document};
pub use item_name::{ITEM_KEYS, item_names};
pub(crate) use matching::matching;
pub use refused::{Reason, Refused};
pub(crate) use resources::add_resources;
pub use resources::{add_resource, remove_resource};
