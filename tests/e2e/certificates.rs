//! Certificates and the webhook configuration, managed by the real controller on a real control plane (admission.md A14–A25).

mod authority;
mod configuration;
mod first;
mod replica;
mod rights;
mod rotation;
mod stage;
