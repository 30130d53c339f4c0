//! An object follows its class and keeps what is a team's, whatever has happened to it before (class.md C34, C148, C149).

mod custom;
mod edits;
mod faults;
mod fields;
mod law;
mod model;
mod others;
mod pasts;
mod prediction;
mod teams;
mod workload;
