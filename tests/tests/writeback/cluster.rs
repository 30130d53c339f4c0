//! Write-back end to end: the real API server on one side, a real Git server behind TLS on the other, and the operator
//! as a process between them.

mod classes;
mod deletions;
mod faults;
mod folder;
