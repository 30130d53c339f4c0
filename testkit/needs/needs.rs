//! The first test of `cargo test --workspace`: names everything that the others need and cannot put into the cache themselves.

use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

/// Programs of which one is enough, and what to install.
type Need = (&'static [&'static str], &'static str);

const TOOLS: [Need; 1] = [(&["git"], "git")];
/// With `apt-get`, the tests unpack these into their cache.
const PACKAGES: [Need; 6] = [
    (&["curl"], "curl"),
    (&["ps"], "ps"),
    (&["ssh"], "the OpenSSH client"),
    (&["sshd"], "the OpenSSH server; it need not run"),
    (&["prometheus"], "prometheus, for the alerts"),
    (&["promtool"], "promtool, for the alerts"),
];
/// The same, except on Ubuntu, whose package of Chromium only installs a snap.
const BROWSER: [Need; 2] = [
    (&["google-chrome", "chromium"], "google-chrome or chromium on PATH, for the dashboard"),
    (&["chromedriver"], "chromedriver, for the dashboard"),
];
const USER_NAMESPACES: &str =
    "user namespaces, for the test of a full disk (Ubuntu: sysctl kernel.apparmor_restrict_unprivileged_userns=0)";

#[test]
fn this_machine_has_what_the_tests_need() {
    let path = env::var_os("PATH").unwrap_or_default();
    let dirs: Vec<PathBuf> = env::split_paths(&path).chain(["/usr/sbin".into()]).collect();
    let exists = |program: &&str| dirs.iter().any(|dir| dir.join(program).is_file());
    let mut needs = TOOLS.to_vec();
    if !exists(&"apt-get") {
        needs.extend(PACKAGES);
    }
    if !exists(&"apt-get") || fs::read_to_string("/etc/os-release").is_ok_and(|release| release.contains("ubuntu")) {
        needs.extend(BROWSER);
    }
    let mut missing: Vec<&str> =
        needs.iter().filter(|(programs, _)| !programs.iter().any(exists)).map(|(_, what)| *what).collect();
    let unshare = Command::new("unshare").args(["--user", "--map-root-user", "--mount", "true"]).output();
    if cfg!(target_os = "linux") && !unshare.is_ok_and(|output| output.status.success()) {
        missing.push(USER_NAMESPACES);
    }
    assert!(
        missing.is_empty(),
        "\nThe tests need:\n- {}\nAdd `--no-fail-fast` to run the other tests anyway.\n",
        missing.join("\n- ")
    );
}
