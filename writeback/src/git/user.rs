//! Gives `ssh` a user. It does not start under a UID that `/etc/passwd` lacks, and a pod can run under any UID with a
//! read-only file system. The library `nss_wrapper` makes it read other files instead.

use std::{env::consts::ARCH, fs, path::Path};

use rustix::process::{getgid, getuid};

/// What `ssh` prints without a user.
pub(super) const MISSING: &str = "No user exists for uid";
/// What to do about it.
pub(super) const REMEDY: &str =
    "ssh needs the library nss_wrapper, or an entry for the controller's UID in /etc/passwd";

/// A user for the UID of this process.
pub(super) struct SubstituteUser {
    /// The path of the library to preload.
    pub library: String,
    /// The contents of the files in place of `/etc/passwd` and `/etc/group`.
    pub passwd: String,
    pub group: String,
}

/// Returns `None` if the system has a user for this process, or lacks the library.
pub(super) fn substitute() -> Option<SubstituteUser> {
    let uid = getuid().as_raw().to_string();
    let gid = getgid().as_raw();
    let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
    if users.lines().any(|line| line.split(':').nth(2) == Some(&uid)) {
        return None;
    }
    let paths = [&format!("lib/{ARCH}-linux-gnu"), "lib64", "lib"].map(|dir| format!("/usr/{dir}/libnss_wrapper.so"));
    Some(SubstituteUser {
        library: paths.into_iter().find(|path| Path::new(path).exists())?,
        passwd: format!("nsclass:x:{uid}:{gid}:nsclass:/nonexistent:/bin/sh\n"),
        group: format!("nsclass:x:{gid}:\n"),
    })
}
