//! Parses, checks and renders classes.
//!
//! - An *item* is one manifest in `spec.resources`. *Rendering* turns it into the objects of one namespace.
//! - A *key* is a label or an annotation of a namespace. Tenants cannot set a [guarded](parse::guarded) key.
//! - A [`Finding`](finding::Finding) is an error or a warning. A *fault* is an error that stops the whole class.
//!
//! Each module imports only those above it.
//!
//! | module | what it does |
//! | --- | --- |
//! | [`path`] | names a field of a manifest |
//! | [`finding`] | errors and warnings for the author of a class |
//! | [`budget`] | the size limits of a class |
//! | [`parse`] | reads the text of a class, and adds the classes that it includes |
//! | [`check`] | reviews a class without a namespace |
//! | [`render`] | makes the objects of one namespace, and judges its keys and exceptions |
//! | [`rights`] | the permissions that a class requires |

pub mod budget;
pub mod check;
pub mod finding;
pub mod parse;
pub mod path;
pub mod render;
pub mod rights;
