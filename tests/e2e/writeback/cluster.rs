//! Write-back from the real API server to a real Git server.

mod absent_rule;
mod admission;
mod appliers;
mod branches;
mod guide;
mod kubectl;
mod mutation;
mod overlay;
mod present;
mod readers;
mod rights;
mod scope;
mod signing;
mod standby;
mod suspend;
