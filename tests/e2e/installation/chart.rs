//! The chart: rendered by Helm, refused with contradictory values, and installed on a real API server.

mod absent;
mod argo;
mod audit;
mod check;
mod client_ca;
mod extras;
mod gitops;
mod installed;
mod instances;
mod metrics;
mod package;
mod rbac_check;
mod refused;
mod rendered;
mod rights;
mod sources;
mod stage;
mod start;
mod tokens;
mod values;
mod webhooks;
mod writer;
