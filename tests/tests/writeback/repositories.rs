//! The write-back workers with real repositories behind smart HTTP and sshd.

mod authors;
mod budgets;
mod crashes;
mod credentials;
mod folders;
#[cfg(target_os = "linux")] // Only Linux has mount namespaces.
mod full_disk;
mod incident;
mod names;
mod overlays;
mod people;
mod sealed;
mod servers;
mod stage;
mod writing;
