//! `nsclass import namespaces` on a directory, as a user runs it.

use std::{
    fs,
    process::{Command, Output},
};

use serde_json::{Value, json};

#[test]
fn c93_a_template_is_skipped_and_takes_the_proof_away_only_if_it_can_change_manifests() {
    for (kind, is_proved) in [("Deployment", true), ("Application", false)] {
        let directory = tempfile::tempdir().unwrap();
        let write = |name: &str, text: String| fs::write(directory.path().join(name), text).unwrap();
        for team in ["a", "b", "c"] {
            let namespace = format!("apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {team}\n");
            let metadata = json!({ "name": "compute", "namespace": team });
            let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": { "hard": { "pods": if team == "a" { "2" } else { "1" } } } });
            write(&format!("{team}.yaml"), namespace);
            write(&format!("{team}-quota.json"), quota.to_string());
        }
        write("template.yaml", format!("{{{{- if .Values.on }}}}\nkind: {kind}\n{{{{- end }}}}\n"));
        fs::create_dir_all(directory.path().join("chart/templates")).unwrap();
        write("chart/Chart.yaml", "name: web".to_owned());
        write(
            "chart/templates/a.yaml",
            "{ apiVersion: v1, kind: Namespace, metadata: { name: '{{ .Values.a }}' } }".to_owned(),
        );
        let import = |more: &[&str]| {
            let mut command = Command::new(env!("CARGO_BIN_EXE_nsclass"));
            command.current_dir(&directory).args(["import", "namespaces", "-o", "json", "-R", "-f", "."]);
            command.args(more).output().unwrap()
        };
        let output = import(&[]);
        let (printed, said) =
            (serde_json::from_slice::<Value>(&output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap());
        assert!(output.status.success() && said.contains("not YAML: ./template.yaml"), "{said}");
        assert_eq!(printed["report"]["removableFiles"].as_array().unwrap().len(), if is_proved { 3 } else { 0 });
        let imported = tempfile::NamedTempFile::new().unwrap();
        fs::write(&imported, &output.stdout).unwrap();
        let checked =
            Command::new(env!("CARGO_BIN_EXE_nsclass")).args(["validate", "-f"]).arg(imported.path()).output();
        assert!(checked.as_ref().unwrap().status.success(), "{checked:?}");
        assert_eq!(import(&["-f", "template.yaml"]).status.code(), Some(2), "a file that is named must be YAML");
        assert_eq!(import(&["--write"]).status.success(), is_proved);
        assert_eq!(fs::read_to_string(directory.path().join("a.yaml")).unwrap().contains("nsclass.io/name"), is_proved);
    }
}

#[test]
fn c93_an_import_reads_no_secret_and_edits_no_manifest_with_variables() {
    let directory = tempfile::tempdir().unwrap();
    let mut text = String::new();
    for (team, pods) in [("a", 1), ("b", 1), ("c", 2)] {
        let namespace = format!(
            "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {team}\n  annotations:\n    owner: ${{OWNER}}"
        );
        let metadata = json!({ "name": "main", "namespace": team });
        let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": { "hard": { "pods": pods } } });
        text.extend(["---\n", &namespace, "\n---\n", &quota.to_string(), "\n"]);
    }
    let file = directory.path().join("teams.yaml");
    fs::write(&file, &text).unwrap();

    for (flag, refusal) in [("--kind=secrets", "Secrets are never read"), ("--write", "has variables")] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_nsclass"));
        let output = command.args(["import", "namespaces", flag, "-f"]).arg(&file).output().unwrap();
        let errors = String::from_utf8(output.stderr).unwrap();
        assert!(errors.contains(refusal), "{flag}: {errors}");
    }
    assert_eq!(fs::read_to_string(&file).unwrap(), text);
}

/// Imports `teams.json`, in which three namespaces have a role binding for the group `on call`.
fn import_teams(more: &[&str]) -> Output {
    let mut text = String::new();
    for team in ["a", "b", "c"] {
        let namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": team } });
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": { "name": "admins", "namespace": team },
            "roleRef": { "kind": "ClusterRole", "name": "admin" }, "subjects": [{ "kind": "Group", "name": "on call" }],
        });
        text.extend([namespace.to_string(), binding.to_string()]);
    }
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("teams.json"), text).unwrap();

    let mut command = Command::new(env!("CARGO_BIN_EXE_nsclass"));
    command.current_dir(&directory).args(["import", "namespaces", "-f", "teams.json"]).args(more).output().unwrap()
}

#[test]
fn c93_an_import_prints_no_manifest_of_a_namespace() {
    let output = import_teams(&["-o", "json"]);

    let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
    let kinds: Value = printed["items"].as_array().unwrap().iter().map(|item| item["kind"].clone()).collect();
    assert_eq!(kinds, json!(["NamespaceClass", "NamespaceKeys", "NamespaceKeys", "NamespaceKeys"]));
}

#[test]
fn c93_render_reads_the_keys_of_an_import() {
    let imported = tempfile::NamedTempFile::new().unwrap();
    fs::write(&imported, import_teams(&[]).stdout).unwrap();

    let output = Command::new(env!("CARGO_BIN_EXE_nsclass")).args(["render", "-f"]).arg(imported.path()).output();

    let objects = String::from_utf8(output.unwrap().stdout).unwrap();
    assert_eq!(objects.matches("name: on call").count(), 3, "{objects}");
}

#[test]
fn c93_a_value_of_shared_that_names_nothing_fails_the_import() {
    let output = import_teams(&["--shared", "Group:oncall"]);

    let error = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(output.stdout.is_empty());
    assert!(error.contains("--shared Group:oncall names no subject"), "{error}");
    assert!(error.contains("write one of 'Group:on call'"), "{error}");
}
