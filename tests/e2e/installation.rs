//! The chart on a real API server, and the metrics and alerts of an installation.

mod chart;
mod metrics;
mod monitoring;
