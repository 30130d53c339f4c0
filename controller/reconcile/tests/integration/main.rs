//! Tests of the reconcile through its public interface.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "helpers of tests fail as tests do")]

mod answers;
mod versions;
