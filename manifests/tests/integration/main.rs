//! Tests of the folder engine. They are one program, which is linked once.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "helpers of tests fail as tests do"
)]

mod bad_input;
mod edit_corpus;
mod edit_documents;
mod edit_fuzz;
mod edit_laws;
mod edit_resources;
mod folder_laws;
mod folder_seeds;
mod folders;
mod judge_rules;
mod kustomize_differences;
mod laws;
mod overlays;
mod plan_generated;
mod plan_puts;
mod render_generated;
mod scan_laws;
mod support;
mod yaml_documents;
mod yaml_readers;
mod yaml_scalars;
