//! Parses YAML strictly, with the byte range of every value.
//!
//! [`parse`] returns a [`File`] with its [`Document`]s, numbered from 1 in file order (F06). Each has a tree of
//! [`Node`]s, which know their byte ranges, so that an edit can change them in place.
//!
//! - An [`Error`] has the document, line and column. File size, nesting, and the numbers of values and documents are
//!   limited. Files that Go's YAML readers and YAML 1.2 interpret differently (Unicode line separators, text on a `---`
//!   line, …) are refused.
//! - [`Document::features`] lists what some readers refuse, such as duplicate keys, anchors and tags. Callers decide
//!   what they accept.
//! - [`Document::to_value`] converts a document to JSON as [`Reader::Kubernetes`] or [`Reader::Kustomize`] reads it
//!   (F38). Aliases are expanded up to a limit. Numbers are formatted as in Go: `1.0` is `1`.
//!
//! Trees borrow from the bytes and need about fifty bytes per node. Keep the bytes and parse again instead of keeping
//! trees.

mod block;
mod build;
mod characters;
mod error;
mod features;
pub(crate) mod lines;
mod locate;
mod node;
mod portable;
pub(crate) mod resolve;
mod tabs;
mod timestamp;
mod value;

pub use build::parse;
pub use error::{Error, ErrorKind};
pub use features::{Feature, FeatureKind};
pub use lines::Position;
pub use node::{Content, Document, Entry, File, Item, Mapping, Node, Properties, Scalar, Sequence, Span, Style};
pub use resolve::Reader;
pub use value::{ValueError, ValueErrorKind};

/// The largest supported file, in bytes. An object in the API server has at most 1.5 MiB, a bundle of CRDs a few MiB.
pub(crate) const MAX_BYTES: usize = 16 << 20;
/// The most documents in one file, empty ones included.
pub const MAX_DOCUMENTS: usize = 10_000;
/// The most values in one file, about as many as ordinary YAML of [`MAX_BYTES`] contains.
pub(crate) const MAX_NODES: usize = 2_000_000;
/// The deepest nesting of mappings and sequences. Real objects stay below 60. `nsclass-shared` cuts objects that are
/// nested deeper than its `MOST_LEVELS`, and those must not be written, so this limit is lower.
pub const MAX_DEPTH: usize = 96;
