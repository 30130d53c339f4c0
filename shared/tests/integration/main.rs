//! Tests of the shared rules, and of the repository as a whole. They are one program, which is linked once.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "helpers of tests fail as tests do"
)]

mod deletions;
mod lease_laws;
mod lease_world;
mod modules;
mod promises;
mod reasons;
mod workspace;
