//! Any files can be evaluated. The same checks run in the tests of the crate. CONTRIBUTING.md says how to write the seeds.
#![no_main]

#[path = "../../tests/integration/folder_laws/mod.rs"]
mod folder_laws;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    folder_laws::fuzz_scan(bytes);
});
