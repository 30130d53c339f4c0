//! The first tier of the suites that need a real API server, in one program: the tests mostly wait, so they run at the same time.
//!
//! The tests of a suite share a control plane: see `ControlPlane::shared`. A test that would disturb others has one to itself for a
//! while: see `ControlPlane::exclusive`.

#[path = "../helpers/mod.rs"]
mod helpers;

mod api;
mod audit;
mod claims;
mod command_line;
mod installation;
mod licence;
mod namespaces;
mod platforms;
mod scope;
mod webhook;
mod writeback;
