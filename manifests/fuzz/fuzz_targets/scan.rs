//! Any files can be evaluated. The same checks run in the tests of the crate. The seeds are the example folders as
//! text, and the first command writes them. In `manifests/`:
//!
//! ```sh
//! NSCLASS_RECORD=1 cargo test --test integration folder_seeds
//! cargo +nightly fuzz run scan fuzz/corpus/scan fuzz/seeds_scan
//! ```
#![no_main]

#[path = "../../tests/integration/folder_laws/mod.rs"]
mod folder_laws;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    folder_laws::fuzz_scan(bytes);
});
