//! `nsclass smoke` without a cluster. The suite `nsclass_smoke` tests it with one.

use std::process::Command;

/// The exit code and the output.
fn smoke(arguments: &[&str]) -> (i32, String) {
    let nowhere = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_nsclass"));
    command.arg("smoke").args(arguments).env("KUBECONFIG", nowhere.path().join("none"));
    let output = command.env_remove("KUBERNETES_SERVICE_HOST").output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout) + &text(output.stderr))
}

#[test]
fn the_help_describes_checks_objects_permissions_and_exit_codes() {
    let (code, said) = smoke(&["--help"]);
    assert_eq!(code, 0);
    let said = said.replace('\n', " ");
    for word in [
        "What it checks",
        "What it creates",
        "deleted at the end",
        "permissions of a cluster admin",
        "--grant",
        "Exit code 0",
    ] {
        assert!(said.contains(word), "{word}: {said}");
    }
}

#[test]
fn without_a_cluster_it_exits_with_2() {
    let (code, said) = smoke(&[]);
    assert_eq!(code, 2, "{said}");
    assert!(said.contains("cannot find a cluster: set KUBECONFIG"), "{said}");
}

#[test]
fn a_label_without_a_value_is_refused() {
    let (code, said) = smoke(&["--label", "team"]);
    assert_eq!(code, 2, "{said}");
    assert!(said.contains("use the form KEY=VALUE"), "{said}");
}
