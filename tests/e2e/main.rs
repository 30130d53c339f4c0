//! The second tier, which `cargo e2e` runs: the tests that are slow by nature. They run other programs, or wait for a timeout.
//!
//! They get their control planes as the first tier does, and a suite with the same name there has its quick tests.
//!
//! Tests start in the order of their names. `alerts` and `failover` mostly wait, so they stand early, among suites that keep the processors busy.

#[path = "../helpers/mod.rs"]
mod helpers;

mod alerts;
mod certificates;
mod claims;
mod dashboard;
mod demo;
mod failover;
mod guide;
mod harness;
mod installation;
mod namespaces;
mod nsclass_smoke;
mod policies;
mod scope;
mod soak;
mod upgrade;
mod webhook;
mod workflows;
mod writeback;
