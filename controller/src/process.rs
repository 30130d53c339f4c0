//! The process: its arguments, its start, and what it checks about itself.

pub mod args;
pub(crate) mod definitions;
pub(crate) mod duplicate_instance;
mod gauges;
pub(crate) mod ready;
mod release;
pub(crate) mod reload;
pub mod run;
pub(crate) mod time;
mod writer;
mod writer_key;
