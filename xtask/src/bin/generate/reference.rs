//! The reference in `docs/reference/`, generated from the code, the CRDs, the chart and the examples.

mod command_line;
mod examples;
mod fields;
mod metrics;
mod values;

use anyhow::Result;

use crate::tree::GeneratedFile;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

pub(crate) fn pages() -> Result<Vec<GeneratedFile>> {
    Ok(vec![command_line::page(), examples::page()?, fields::page()?, metrics::page()?, values::page()?])
}
