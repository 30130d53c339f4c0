//! Any change to any document is made exactly or refused. The same checks run in the tests of the crate.
#![no_main]

#[path = "../../tests/integration/laws/mod.rs"]
mod laws;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| laws::fuzz_edit(bytes));
