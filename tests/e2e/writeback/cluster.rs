//! Write-back end to end: the real API server on one side, a real Git server behind TLS on the other, and the operator
//! as a process between them.

mod absent_rule;
mod admission;
mod appliers;
mod branches;
mod classes;
mod deletions;
mod faults;
mod folder;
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
