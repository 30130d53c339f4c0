//! The write-back workers with real repositories behind smart HTTP and sshd.

mod budgets;
mod folders;
mod incident;
mod names;
mod overlays;
mod people;
mod waiting;
mod writing;
