//! The write-back workers with real Git servers, credentials and sops.

mod authors;
mod crashes;
mod credentials;
#[cfg(target_os = "linux")] // Only Linux has mount namespaces.
mod full_disk;
mod sealed;
mod servers;
