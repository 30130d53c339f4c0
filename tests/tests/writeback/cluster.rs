//! Write-back end to end: the real API server on one side, a real Git server behind TLS on the other, and the operator
//! as a process between them.

mod admission;
mod appliers;
mod branches;
mod faults;
mod folder;
mod guide;
mod mutation;
mod overlay;
mod present;
mod readers;
mod rights;
mod scope;
mod signing;
mod stage;
mod standby;
mod suspend;
