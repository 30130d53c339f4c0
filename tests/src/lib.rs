//! The soak test, which the suites and `cargo soak` share. The harness is `nsclass-testkit`, and is re-exported here.
#![allow(clippy::print_stderr, clippy::print_stdout, reason = "the soak talks to the person at the terminal")]

pub mod soak;

pub use nsclass_testkit::*;
