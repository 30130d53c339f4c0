//! Write-back end to end, with other tools, and during outages and takeovers.

mod cluster;
mod repositories;
