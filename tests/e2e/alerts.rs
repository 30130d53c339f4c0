//! Alerts and dashboard: each alert fires and stays silent as expected, every query uses existing metrics, and each alert links to its
//! documentation.

mod dashboard;
mod expression;
mod refused_writes;
mod rules;
mod scenarios;
mod series;
mod texts;
mod webhook;
