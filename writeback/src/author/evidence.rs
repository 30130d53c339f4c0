//! Finds the author of a change in audit events (folders.md F52). A wrong author is worse than none.
//!
//! An audit event has the user and, in the response body, the UID and resourceVersion after the request. Two requests
//! can return the same resourceVersion: one that changed the object, and later ones that changed nothing. Events arrive
//! in batches and out of order, so neither the first event nor a single event is proof. Only these are
//! ([`Strength::Proved`]):
//! - a create request with status 201, because the UID is new;
//! - an update request whose resourceVersion is older than the returned one.
//!
//! A patch is never proof. It is [`Strength::Likely`] if `managedFields` show that a field was set in the second of the
//! request or later, and otherwise [`Strength::Possible`]. Such a claim is used only after the wait, when all events
//! have arrived, and only if no other user has an equally strong claim. Claims about deletions have only the UID,
//! because the response may not contain the last resourceVersion.

mod claims;
mod event;

pub(crate) use claims::{Authorship, Claims};
pub(crate) use event::{AuditEvent, AuditEvents, Claim, Strength};
