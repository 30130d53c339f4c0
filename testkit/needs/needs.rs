//! The first test of `cargo test --workspace`: names everything that the others need and cannot put into the cache themselves.

use std::env;
use std::path::PathBuf;
use std::process::Command;

/// Programs of which one is enough, and what to install. With `apt-get`, the tests unpack a package into their cache.
const PROGRAMS: [(&[&str], &str); 10] = [
    (&["go"], "Go 1.26 or later, which builds the control plane, Helm, kustomize and sops"),
    (&["git"], "git"),
    (&["curl"], "curl"),
    (&["ps"], "ps (Debian: procps)"),
    (&["ssh"], "the OpenSSH client (Debian: openssh-client)"),
    (&["google-chrome", "chromium"], "google-chrome or chromium on PATH, for the dashboard (Debian: chromium)"),
    (&["chromedriver"], "chromedriver, for the dashboard (Debian: chromium-driver)"),
    (&["sshd", "apt-get"], "the OpenSSH server; it need not run"),
    (&["prometheus", "apt-get"], "prometheus, for the alerts"),
    (&["promtool", "apt-get"], "promtool, for the alerts"),
];
const USER_NAMESPACES: &str =
    "user namespaces, for the test of a full disk (Ubuntu: sysctl kernel.apparmor_restrict_unprivileged_userns=0)";

#[test]
fn this_machine_has_what_the_tests_need() {
    let path = env::var_os("PATH").unwrap_or_default();
    let dirs: Vec<PathBuf> = env::split_paths(&path).chain(["/usr/sbin".into()]).collect();
    let exists = |program: &&str| dirs.iter().any(|dir| dir.join(program).is_file());
    let mut missing: Vec<&str> =
        PROGRAMS.iter().filter(|(programs, _)| !programs.iter().any(exists)).map(|(_, what)| *what).collect();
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
