//! The checks of an installation that `nsclass check` and `nsclass smoke` share, and the report of their results.

pub(crate) mod failure;
mod operator;
pub(crate) mod report;
pub(crate) mod wait;
mod webhook;

use std::time::Duration;

use kube::Client;

use crate::installation::Installation;

/// The installation that is checked.
pub(crate) struct Subject<'a> {
    pub(crate) client: Client,
    pub(crate) installation: &'a Installation,
    pub(crate) timeout: Duration,
}
