//! The content of a Lease.

use std::time::Duration;

use jiff::Timestamp;

/// An observed Lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The resourceVersion.
    pub version: String,
    /// The current holder, unless the Lease was released.
    pub holder: Option<String>,
    /// How long others must wait before they take over, if the Lease says so.
    pub duration: Option<Duration>,
    /// How often the holder changed.
    pub transitions: i32,
    /// When the holder last changed, for users.
    pub acquired: Option<Timestamp>,
    /// Whether a user released the instance, so that there must not be a leader.
    pub released: bool,
}

/// A write of the Lease. It must fail if the Lease has changed since it was observed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// The expected resourceVersion. `None` if there was no Lease, so that the write can only create one.
    pub over: Option<String>,
    /// The new holder, or nothing to release the Lease.
    pub holder: Option<String>,
    /// How long others must wait before they take over.
    pub duration: Duration,
    /// How often the holder changed, including this time.
    pub transitions: i32,
    /// When the holder changed. Nothing means now.
    pub acquired: Option<Timestamp>,
}

impl Record {
    /// The resourceVersion as a number, if it is one. For one object it only increases.
    pub(super) fn revision(&self) -> Option<u64> {
        self.version.parse().ok()
    }
}
