//! Real Git servers on loopback: bare repositories ([`Origin`]) behind smart HTTP over TLS ([`Https`]) and behind sshd ([`Ssh`]), and
//! users who push to them ([`Person`]).

mod cgi;
mod https;
mod origin;
mod person;
mod rights;
mod sshd;

pub use https::{BROKEN, Fault, Https};
pub use origin::{Logged, Origin};
pub use person::Person;
pub use rights::Right;
pub use sshd::{KeyPair, Ssh};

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
