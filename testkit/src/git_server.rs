//! Real Git servers on loopback: bare repositories ([`Origin`]) behind smart HTTP over TLS ([`Https`]) and behind sshd ([`Ssh`]), and
//! users who push to them ([`Person`]).

mod cgi;
mod https;
mod origin;
mod person;
mod rights;
mod sshd;

use std::path::PathBuf;

pub use https::{BROKEN, Fault, Https};
pub use origin::{Logged, Origin};
pub use person::Person;
pub use rights::Right;
pub use sshd::{KeyPair, Ssh};

/// The full path of git. To look for a program in another `PATH`, Rust forks, which is slow in the large process of the suites.
pub fn git_program() -> PathBuf {
    crate::assets::find_installed("git").unwrap_or_else(|| "git".into())
}

/// A file with two objects in different styles: comments, a flow map, quotes.
pub const SETTINGS: &str = "\
# Owned by team A.
apiVersion: v1
kind: ConfigMap
metadata:
  name: one
data:
  level: info # or debug
---
apiVersion: v1
kind: ConfigMap
metadata: {name: two}
data: {level: 'info'} # as it stands
";
