//! All suites that need a real API server, in one program: the tests mostly wait, so they run at the same time.
//!
//! A suite has a control plane of its own, which starts with its first test and stops after its last: see `ControlPlane::shared`.
//! Tests that start controllers of their own can use it one after another: see `turn::Turn`.

mod api;
mod certificates;
mod claims;
mod command_line;
mod dashboard;
mod demo;
mod denier;
mod front;
mod guide;
mod harness;
mod installation;
mod leadership;
mod licence;
mod namespaces;
mod nsclass_smoke;
mod platforms;
mod policies;
mod scope;
mod soak;
mod turn;
mod upgrade;
mod webhook;
mod workflows;
mod writeback;
