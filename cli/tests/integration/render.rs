//! `nsclass render`, as a user runs it.

use std::{
    fs,
    io::Write,
    path::Path,
    process::{Command, Stdio},
};

use tempfile::TempDir;

const CLASS: &str = r#"apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: std
spec:
  resources:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: about
    data:
      team: "{{ .Namespace.Labels.team }}"
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata:
      name: "reader-{{ .Namespace.Name }}"
    rules: []
"#;
const NAMESPACE: &str = "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: pay\n  labels:\n    team: blue\n";

fn files(files: &[(&str, &str)]) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in files {
        fs::write(directory.path().join(name), text).unwrap();
    }
    directory
}

fn render(directory: &Path, arguments: &[&str], input: &str) -> (i32, String, String) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_nsclass"))
        .arg("render")
        .args(arguments)
        .current_dir(directory)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    (output.status.code().unwrap(), text(&output.stdout), text(&output.stderr))
}

#[test]
fn a_class_is_rendered_for_a_namespace_of_a_file_or_of_standard_input() {
    let directory = files(&[("class.yaml", CLASS), ("namespace.yaml", NAMESPACE)]);
    let (code, objects, errors) = render(directory.path(), &["-f", "class.yaml", "-n", "namespace.yaml"], "");
    assert_eq!((code, errors.as_str()), (0, ""));
    insta::assert_snapshot!(objects, @r#"
    ---
    # v1/ConfigMap about
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: about
      namespace: pay
    data:
      team: blue
    ---
    # rbac.authorization.k8s.io/v1/ClusterRole "reader-{{ .Namespace.Name }}"
    apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata:
      name: reader-pay
    rules: []
    "#);
    let streamed = render(directory.path(), &["-f", "class.yaml", "-n", "-"], NAMESPACE);
    assert_eq!(streamed, (0, objects.clone(), String::new()));
    let both = format!("{CLASS}---\n{NAMESPACE}");
    assert_eq!(render(directory.path(), &["-f", "-"], &both), (0, objects, String::new()));
}

#[test]
fn all_errors_are_printed_together_and_no_objects() {
    let class = CLASS.replace("Labels.team", "Lables.team").replace("    rules: []", "      ownerReferences: []");
    let directory = files(&[("class.yaml", class.as_str()), ("namespace.yaml", NAMESPACE)]);
    let (code, objects, errors) = render(directory.path(), &["-f", "class.yaml", "-n", "namespace.yaml"], "");
    assert_eq!((code, objects.as_str()), (1, ""));
    insta::assert_snapshot!(errors, @r#"
    error: spec.resources[0].data.team (v1/ConfigMap about): ".Namespace.Lables.team" is not a variable (at character 4); the variables are .Namespace.Name, .Namespace.UID, .Namespace.Labels.<key>, .Namespace.Annotations.<key>, .Class.Name, .Inputs.<name in spec.inputs> and .Values.<key of spec.values>; for the braces of another tool write {{ "{{" }}, because nsclass.io/template: "false" also turns off these variables (RenderFailed)
    error: spec.resources[1].metadata.ownerReferences (rbac.authorization.k8s.io/v1/ClusterRole "reader-{{ .Namespace.Name }}"): a class cannot set it: the binding owns the objects of a class; remove the field (InvalidManifest)
    "#);
}

#[test]
fn c12_a_label_that_is_missing_is_named() {
    let namespace = NAMESPACE.replace("team: blue", "other: blue");
    let directory = files(&[("class.yaml", CLASS), ("namespace.yaml", namespace.as_str())]);
    let (code, objects, errors) = render(directory.path(), &["-f", "class.yaml", "-n", "namespace.yaml"], "");
    assert_eq!((code, objects.as_str()), (1, ""));
    insta::assert_snapshot!(errors, @r#"error: spec.resources[0].data.team (v1/ConfigMap about): the namespace has no .Namespace.Labels.team; set it on the namespace, or give a default: {{ .Namespace.Labels.team | default "…" }} (RenderFailed)"#);
}

#[test]
fn policy_comes_from_the_operators_configuration_and_kinds_from_the_clusters_list() {
    let class = CLASS.replace("apiVersion: v1\n    kind: ConfigMap", "apiVersion: example.com/v1\n    kind: Widget");
    let kinds = "NAME  SHORTNAMES  APIVERSION  NAMESPACED  KIND\nwidgets  w  example.com/v1  true  Widget\n";
    let config = "policy: { deny: [rbac.authorization.k8s.io/v1/ClusterRole] }\n";
    let directory = files(&[
        ("class.yaml", class.as_str()),
        ("namespace.yaml", NAMESPACE),
        ("kinds", kinds),
        ("nsclass.yaml", config),
    ]);
    let base = ["-f", "class.yaml", "-n", "namespace.yaml"];
    let (code, objects, errors) = render(directory.path(), &base, "");
    assert!(code == 0 && errors.contains("--api-resources") && objects.contains("kind: Widget"), "{errors}");
    let known = render(directory.path(), &[&base[..], &["--api-resources", "kinds"]].concat(), "");
    assert!(known.0 == 0 && known.2.is_empty() && known.1.contains("namespace: pay"), "{known:?}");
    let denied = render(directory.path(), &[&base[..], &["--config", "nsclass.yaml"]].concat(), "");
    assert!(denied.0 == 1 && denied.1.is_empty() && denied.2.contains("policy.deny"), "{denied:?}");
}

#[test]
fn unreadable_files_exit_with_2() {
    let directory = files(&[("class.yaml", CLASS), ("namespace.yaml", NAMESPACE), ("bad.yaml", "a: [")]);
    let error_of = |arguments: &[&str]| {
        let (code, _, errors) = render(directory.path(), arguments, "");
        assert_eq!(code, 2, "{errors}");
        errors
    };
    assert!(error_of(&["-f", "absent.yaml", "-n", "namespace.yaml"]).contains("absent.yaml"));
    assert!(error_of(&["-f", "bad.yaml", "-n", "namespace.yaml"]).contains("bad.yaml"));
    insta::assert_snapshot!(error_of(&["-f", "class.yaml"]), @"error: class.yaml: there is no Namespace in it");
}

#[test]
fn c60_an_item_for_other_namespaces_is_not_printed() {
    let when = "      name: about\n      annotations: { nsclass.io/when: var.nsclass.io/team }";
    let class = CLASS.replace("      name: about", when);
    let rendered = |namespace: &str| render(Path::new("."), &["-f", "-"], &format!("{class}---\n{namespace}"));
    let (code, objects, errors) = rendered(NAMESPACE);
    assert!(code == 0 && !objects.contains("ConfigMap") && objects.contains("reader-pay"), "{objects}{errors}");
    let (code, objects, errors) = rendered(&format!("{NAMESPACE}    var.nsclass.io/team: blue\n"));
    assert!(code == 0 && objects.contains("kind: ConfigMap"), "{objects}{errors}");
}

#[test]
fn c61_a_class_is_rendered_with_those_that_it_includes() {
    let team = "kind: NamespaceClass\nmetadata: { name: team }\nspec: { includes: [std] }\n";
    let all = format!("{CLASS}---\n{team}---\n{NAMESPACE}");
    let (code, objects, errors) = render(Path::new("."), &["-f", "-"], &all);
    assert_eq!((code, errors.as_str()), (0, ""));
    assert!(
        objects.contains("# v1/ConfigMap about in NamespaceClass std\n") && objects.contains("team: blue"),
        "{objects}"
    );
    let (code, objects, errors) = render(Path::new("."), &["-f", "-"], &format!("{team}---\n{NAMESPACE}"));
    assert_eq!((code, objects.as_str()), (1, ""));
    insta::assert_snapshot!(errors, @"error: spec.includes: NamespaceClass std is not in the file; create or correct that class, or remove it from spec.includes (ClassInvalid)");
}

#[test]
fn c56_the_labels_for_the_namespace_itself_are_printed_first() {
    let class = format!("{CLASS}  namespaceMetadata:\n    labels: {{ level: high }}\n");
    let directory = files(&[("class.yaml", class.as_str()), ("namespace.yaml", NAMESPACE)]);
    let (code, objects, errors) = render(directory.path(), &["-f", "class.yaml", "-n", "namespace.yaml"], "");
    assert_eq!((code, errors.as_str()), (0, ""));
    insta::assert_snapshot!(objects.split("---").nth(1).unwrap().trim(), @"
    # labels and annotations of the namespace itself
    apiVersion: v1
    kind: Namespace
    metadata:
      name: pay
      labels:
        level: high
    ");
}

#[test]
fn a19_a_wrong_field_or_kind_gets_a_warning_without_a_cluster() {
    let class = CLASS.replace("    data:", "    date:").replace("kind: ClusterRole", "kind: Clusterrole");
    let (code, objects, errors) = render(Path::new("."), &["-f", "-"], &format!("{class}---\n{NAMESPACE}"));
    assert!(code == 0 && objects.contains("date:"), "{objects}{errors}");
    let lines: Vec<&str> = errors.lines().collect();
    assert_eq!(lines.len(), 2, "{errors}");
    assert!(
        lines[0]
            .starts_with("warning: spec.resources[0].date (v1/ConfigMap about): unknown field (did you mean data?)")
    );
    assert!(lines[1].starts_with("warning: spec.resources[1].kind") && lines[1].contains("did you mean ClusterRole?"));
}

const WITH_INPUTS: &str = "apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  namespaceSelector: { matchLabels: { var.nsclass.io/tenant: web } }
  values: { pods: 10 }
  inputs:
    cpu: { type: quantity, default: 8, enum: [8, 500m] }
  resources:
  - apiVersion: v1
    kind: ResourceQuota
    metadata: { name: compute }
    spec:
      hard:
        cpu: '{{ .Inputs.cpu }}'
        pods: '{{ .Values.pods }}'
        services: '{{ .Namespace.Labels.var.nsclass.io/services | default \"1\" | int }}'
        memory: '{{ .Namespace.Labels.var.nsclass.io/memory | default \"1Gi\" }}'
";

/// Renders for the namespaces `ns-0`, `ns-1` and so on, which have these labels.
fn render_for(classes: &str, labels: &[&str], flags: &[&str]) -> (i32, String, String) {
    let namespace =
        |(index, labels)| format!("---\nkind: Namespace\nmetadata: {{ name: ns-{index}, labels: {{ {labels} }} }}\n");
    let namespaces: String = labels.iter().enumerate().map(namespace).collect();
    render(Path::new("."), &[&["-f", "-"], flags].concat(), &format!("{classes}{namespaces}"))
}

#[test]
fn c124_each_namespace_gets_the_class_of_its_label_or_of_a_selector() {
    let classes = format!("{CLASS}---\n{WITH_INPUTS}");
    let labels = ["nsclass.io/name: std, team: blue", "var.nsclass.io/tenant: web", ""];
    let (code, objects, errors) = render_for(&classes, &labels, &["--strict"]);
    assert_eq!((code, errors.as_str()), (0, "note: Namespace ns-2 has no class\n"));
    assert!(
        objects.contains("# Namespace ns-0: v1/ConfigMap") && objects.contains("# Namespace ns-1: v1/ResourceQuota"),
        "{objects}"
    );
    let (code, objects, errors) = render_for(&classes, &["nsclass.io/name: teem", labels[1]], &[]);
    assert_eq!((code, objects.as_str()), (1, ""));
    assert_eq!(errors, "error: Namespace ns-0: NamespaceClass teem is not in the files; did you mean team?\n");
    assert_eq!(render_for(&classes, &[], &["--strict"]), (0, String::new(), String::new()));
}

#[test]
fn c121_a_bad_value_is_named_once_with_its_key() {
    for key in ["var.nsclass.io/cpu", "var.nsclass.io/memory"] {
        let (code, objects, errors) = render_for(WITH_INPUTS, &[&format!("{key}: lots")], &[]);
        assert_eq!((code, objects.as_str(), errors.matches("lots").count()), (1, "", 1), "{errors}");
        assert!(errors.contains(&format!("the label {key}")), "{errors}");
    }
    let (code, _, errors) = render_for(&WITH_INPUTS.replace("pods: 10", "pods: 1.5"), &[""], &[]);
    assert!(code == 1 && errors.contains("spec.values.pods") && errors.contains("quotes"), "{errors}");
}

#[test]
fn c123_slips_and_changed_spellings_fail_only_a_strict_check() {
    for (right, wrong, labels, words) in [
        ("", "", "var.nsclass.io/cpus: 500m", "did you mean var.nsclass.io/cpu?"),
        ("", "", "nsclass.io/name: teem", "did you mean team?"),
        ("", "", "nsclass.io/nmae: team", "did you mean nsclass.io/name?"),
        ("default: 8", "default: 8, requried: true", "", "requried: unknown field; did you mean required?"),
        ("pods: 10", "pods: 1_000", "", "input:6: spec.values.pods: YAML reads 1_000 as 1000"),
        ("default: 8", "default: 010", "", "spec.inputs.cpu.default: YAML reads 010 as 8"),
        ("500m", "0x10", "", "spec.inputs.cpu.enum: YAML reads 0x10 as 16"),
        ("inputs:", "inputs:\n    a.b: { default: yes }", "", "YAML reads yes as true"),
    ] {
        let class = WITH_INPUTS.replacen(right, wrong, 1);
        assert_eq!(render_for(&class, &[labels], &[]).0, 0, "{words}");
        let (code, objects, errors) = render_for(&class, &[labels], &["--strict"]);
        assert!(code == 1 && objects.is_empty() && errors.contains(words), "{words}: {errors}");
    }
}

#[test]
fn c124_a_class_or_namespace_that_comes_twice_is_an_error_unless_it_is_included() {
    let class = |name: &str, spec: &str| {
        format!(
            "---\n{{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceClass, metadata: {{ name: {name} }}, spec: {spec} }}\n"
        )
    };
    let base = class("base", "{ resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }] }");
    let team = class("team", "{ includes: [base] }");
    let shop = "---\n{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }\n";
    for (again, expected) in [(team.as_str(), 2), (shop, 2), (base.as_str(), 0)] {
        let directory = files(&[("all.yaml", &format!("{base}{team}{shop}{again}"))]);
        let (code, _, errors) = render(directory.path(), &["-f", "all.yaml"], "");
        assert_eq!(code, expected, "{errors}");
    }
}

#[test]
fn the_name_of_a_namespace_in_place_of_its_file_gets_the_right_command() {
    let (code, _, errors) = render(files(&[("a.yaml", CLASS)]).path(), &["-f", "a.yaml", "-n", "checkout"], "");
    assert!(code == 2 && errors.contains("namespace checkout -o yaml | nsclass render -f a.yaml -n -"), "{errors}");
    for (namespace, words) in [("checkout", "nsclass render -f CLASS_FILE -n -"), ("a.yaml", "--filename is missing")] {
        let (code, _, errors) = render(files(&[("a.yaml", CLASS)]).path(), &["-n", namespace], "");
        assert!(code == 2 && errors.contains(words), "{errors}");
    }
}
