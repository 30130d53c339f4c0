//! Decides which live changes are written, without I/O (folders.md F37, F50, F57). A document and its live object are
//! compared with the state in which they last agreed. Without a named change or a request, Git does not change.
//!
//! [`decide()`] handles a batch, [`object`] one object, and [`fields`] its fields. [`writers`] tells who made a change,
//! [`present`] what is true now, [`classes`] what belongs to a class, and [`hidden`] what must stay out of Git.

mod agreed;
mod classes;
mod conflict;
mod decide;
mod deletions;
mod documents;
mod fields;
mod hidden;
mod ignore;
mod key;
mod managers;
mod object;
mod options;
mod origin;
mod present;
mod record;
mod shape;
#[cfg(test)]
mod tests;
mod unseen;
mod unwritten;
mod writers;

pub(crate) use agreed::{Agreed, Records, hides};
pub(crate) use decide::{Decided, decide};
pub(crate) use documents::is_secret;
pub(crate) use key::Key;
pub(crate) use options::{Inputs, Options, Owner};
pub(crate) use origin::Origin;
pub(crate) use present::Present;
pub(crate) use record::Record;
pub(crate) use unwritten::Unwritten;
