//! The environment variables and the configuration of the `git` program: only what it needs.

use std::{
    env,
    ffi::OsString,
    path::{Path, PathBuf},
};

use crate::spec::url::Transport;

/// The variables that git inherits from us: where to find programs, and which proxy to use.
const INHERITED: [&str; 7] = ["PATH", "TMPDIR", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy", "SSL_CERT_FILE"];

/// The variables for every call. `home` is the directory that contains our configuration file `config`.
pub(super) fn variables(home: &Path, repository: &Path) -> Vec<(OsString, OsString)> {
    let mut all: Vec<(OsString, OsString)> =
        INHERITED.iter().filter_map(|name| Some((OsString::from(name), env::var_os(name)?))).collect();
    let own: [(&str, PathBuf); 15] = [
        ("HOME", home.to_owned()),
        ("GIT_DIR", repository.to_owned()),
        ("GIT_CONFIG_GLOBAL", home.join("config")),
        ("GIT_CONFIG_NOSYSTEM", "1".into()),
        ("GIT_ATTR_NOSYSTEM", "1".into()),
        ("GIT_TERMINAL_PROMPT", "0".into()),
        ("GIT_OPTIONAL_LOCKS", "0".into()),
        ("GIT_LITERAL_PATHSPECS", "1".into()),
        ("GIT_NO_REPLACE_OBJECTS", "1".into()),
        // Our copy must not change with the defaults of git.
        ("GIT_DEFAULT_HASH", "sha1".into()),
        ("GIT_DEFAULT_REF_FORMAT", "files".into()),
        ("GIT_SSH_VARIANT", "ssh".into()),
        ("SSH_ASKPASS_REQUIRE", "never".into()),
        // Failures are recognized by the English error messages of git.
        ("LC_ALL", "C".into()),
        ("LANGUAGE", "C".into()),
    ];
    all.extend(own.map(|(name, value)| (name.into(), value.into_os_string())));
    all
}

/// The part of the configuration that is the same for every repository.
pub(super) const CONFIGURATION: &str = "\
[core]
\thooksPath = /dev/null
\tfsmonitor = false
\tlooseCompression = 1
[pack]
\tthreads = 1
\tcompression = 1
[gc]
\tauto = 0
[maintenance]
\tauto = false
[fetch]
\trecurseSubmodules = false
\twriteCommitGraph = false
[push]
\tfollowTags = false
[credential]
\thelper =
[http]
\tfollowRedirects = false
\tlowSpeedLimit = 1
\tlowSpeedTime = 30
[safe]
\tdirectory = *
[protocol]
\tallow = never
";

/// The only protocol that git may use.
pub(super) fn protocol(transport: Transport) -> &'static str {
    match transport {
        Transport::Https => "https",
        Transport::Ssh => "ssh",
        Transport::Local => "file",
    }
}
