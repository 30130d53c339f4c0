//! The chart on a real API server, and the metrics of an installation.

mod chart;
mod metrics;
