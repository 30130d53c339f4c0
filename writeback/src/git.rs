//! Runs the `git` program.
//!
//! We use the program instead of libgit2 for three reasons. A transfer that hangs can be killed together with its child
//! processes. A push can name the commit that it replaces, so that the server never overwrites the commit of somebody
//! else. And it supports the same servers, ciphers and CAs as the `git` on the users' own machines. libgit2 would also
//! add OpenSSL and libssh2 as a second TLS library. The price is one process for each step, which costs little compared
//! with the network.
//!
//! The program runs without user or system configuration, hooks or prompts, and only with the protocol of the
//! repository (`environment`). Secrets never appear on a command line: `keys` writes them to private files for the
//! duration of a call. There is no checkout: `source` reads files from the object store, and `commit` writes
//! commits to it.

mod address;
pub(crate) mod call;
mod commit;
mod environment;
mod error;
mod follow;
mod history;
mod keys;
mod listing;
mod repository;
mod resolve;
mod sign;
mod source;
mod transfer;
mod user;

pub(crate) use commit::NewCommit;
pub use error::GitError;
pub(crate) use listing::Listing;
pub use repository::{Budget, Repository};
pub use sign::SigningKey;
pub(crate) use source::GitSource;
pub use transfer::Pushed;
pub(crate) use transfer::Tips;
