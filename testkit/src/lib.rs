//! The test harness of Namespace Class: starts a real control plane in seconds, and has helpers for tests.
//!
//! [`ControlPlane::start`] starts kube-apiserver, etcd and kube-controller-manager on loopback. [`ControlPlane::shared`] returns the one
//! that all tests of a suite share; each test uses names of its own ([`World`]). [`ControlPlane::exclusive`] gives one test a control plane
//! that an earlier test has used, and resets it first. [`eventually`] waits for a state and shows the last one, [`Audit`] counts requests
//! by user, and [`Program`] runs our own binaries. All processes and files are removed when the test process ends, however it ends.
#![allow(clippy::print_stderr, clippy::print_stdout, reason = "the harness talks to the person at the terminal")]

pub mod assets;
pub mod audit;
pub mod browser;
pub mod claims;
pub mod control_plane;
pub mod cpu;
mod crashes;
mod eventually;
mod flux;
pub mod git_server;
mod gitea;
pub mod hand_kept;
pub mod helm;
mod http;
pub mod install;
mod interrupt;
mod key;
pub mod node;
mod operator;
pub mod policies;
mod process;
pub mod program;
mod progress;
mod prometheus;
pub mod released;
pub mod replica;
pub mod rights;
mod screen;
pub mod served;
mod state;
pub mod webhook;
mod world;

pub use audit::Audit;
pub use browser::Browser;
pub use control_plane::{
    Cache, ControlPlane, Exclusive, Identity, Options, Revisions, Slot, Snapshot, mutating_policy_version,
};
pub use eventually::{GENEROUS, eventually, eventually_within, holds_for, says};
pub use flux::Flux;
pub use gitea::Gitea;
pub use http::{http_get, http_send};
pub use install::until_rule_denies;
pub use interrupt::Interrupts;
pub use nsclass_needs::{lacks, size};
pub use operator::{OPERATOR_NAMESPACE, Operator, OperatorOptions, PATIENT_LEADER};
pub use process::{Process, ScratchDir};
pub use program::{Program, nsclass};
pub use prometheus::{Prometheus, check_metrics, promtool, series_value};
pub use replica::Replica;
pub use screen::Screen;
pub use world::World;
