//! Write-back with other tools, and during outages and takeovers.

mod cluster;
mod repositories;
