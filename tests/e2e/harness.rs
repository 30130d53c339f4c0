//! Tests of the harness itself, on the real control plane.

mod assets;
mod audit;
mod cleanup;
mod clients;
mod control_plane;
mod crashes;
mod install;
mod program;
mod ps;
mod world;
