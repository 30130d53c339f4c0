//! Tests of the harness itself, on the real control plane.

mod assets;
mod audit;
mod cleanup;
mod clients;
mod control_plane;
#[cfg(target_os = "linux")] // Kubernetes releases server binaries only for Linux.
mod install;
mod program;
mod ps;
mod world;
