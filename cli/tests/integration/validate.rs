//! `nsclass validate`, as a user runs it.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const CLASS: &str = "apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  adoption: Adopt
  includes:
  inputs:
    size: { enum: [small, large], default: small, description: }
    groups: { type: list, default: [devs] }
  resources:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: team, labels: { size: '{{ .Inputs.size }}' } }
      roleRef: { kind: ClusterRole, name: edit }
      subjects:
        - { nsclass.io/for-each: .Inputs.groups, kind: Group, name: '{{ .Item }}' }
";
const NAMESPACE: &str = "apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: { nsclass.io/name: team }
  annotations:
    var.nsclass.io/size: large
    var.nsclass.io/groups:
";

/// The exit code, and what is printed to standard error.
fn nsclass(files: &[(&str, &str)], arguments: &str) -> (i32, String) {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let file = directory.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }
    let mut command = Command::new(env!("CARGO_BIN_EXE_nsclass"));
    let output = command.args(arguments.split_whitespace()).current_dir(&directory).output().unwrap();
    assert!(!arguments.starts_with("validate") || output.stdout.is_empty());
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

fn with(right: &str, wrong: &str, arguments: &str) -> (i32, String) {
    let [class, namespace] = [CLASS, NAMESPACE].map(|text| text.replace(right, wrong));
    nsclass(&[("c.yaml", &class), ("n.yaml", &namespace)], arguments)
}

#[test]
fn c124_a_note_fails_no_check_and_a_field_without_a_value_is_absent() {
    for arguments in ["validate -f c.yaml", "validate -f .", "render --strict -f ."] {
        let (code, said) = with("", "", arguments);
        assert!(code == 0 && said.starts_with("note: ") && said.lines().count() == 1, "{arguments}: {said}");
    }
}

#[test]
fn c67_a_manifest_with_the_label_that_admits_pods_fails() {
    let copied = "{ nsclass.io/name: team, nsclass.io/protected: 'false' }";

    let (code, said) = with("{ nsclass.io/name: team }", copied, "validate -f c.yaml -f n.yaml");

    assert_eq!(code, 1);
    assert!(said.contains("n.yaml:5") && said.contains("would admit pods before the guardrails"), "{said}");
}

#[test]
fn c124_a_directory_without_a_file_to_read_is_an_error() {
    let files = [("c.yaml", CLASS), ("teams/shop/n.yaml", NAMESPACE)];
    let (code, said) = nsclass(&files, "validate -f c.yaml -f teams");
    assert!(code == 2 && said.contains("teams has no YAML or JSON file") && said.contains("-R"), "{said}");
    assert_eq!(nsclass(&files, "validate -R -f c.yaml -f teams").0, 0);
}

#[test]
fn c124_a_note_names_a_file_that_only_recursion_would_check() {
    let files = [("c.yaml", CLASS), ("teams/n.yaml", NAMESPACE)];
    for (arguments, has_note) in
        [("validate -f .", true), ("validate -R -f .", false), ("validate -f . -f ./teams", false)]
    {
        let (code, said) = nsclass(&files, arguments);
        assert_eq!((code, said.contains("such as ./teams/n.yaml; add -R")), (0, has_note), "{arguments}: {said}");
    }
}

#[cfg(unix)]
#[test]
fn c124_a_note_names_a_linked_directory_that_is_not_read() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    fs::create_dir_all(path("classes/teams")).unwrap();
    fs::create_dir(path("outside")).unwrap();
    fs::write(path("classes/c.yaml"), CLASS).unwrap();
    fs::write(path("outside/n.yaml"), NAMESPACE).unwrap();
    std::os::unix::fs::symlink("..", path("classes/teams/loop")).unwrap();
    std::os::unix::fs::symlink("../../outside", path("classes/teams/shop")).unwrap();

    let note = "links to directories are not followed, such as classes/teams/shop;";
    for (arguments, has_note) in [
        ("validate -R -f classes", true),
        ("validate -f classes", true),
        ("plan -R --base classes -f classes", true),
        ("validate -R -f classes -f classes/teams/shop", false),
        ("validate -R -f .", false),
    ] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_nsclass"));
        let output = command.args(arguments.split_whitespace()).current_dir(&directory).output().unwrap();
        let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!((output.status.code(), said.contains(note)), (Some(0), has_note), "{arguments}: {said}");
        assert_eq!(said.contains("links to directories"), has_note, "{arguments}: {said}");
    }
}

#[test]
fn c124_each_mistake_is_one_finding_with_its_file_and_line() {
    for (right, wrong, code, place, words) in [
        ("size: large", "size: huge", 1, "n.yaml:7", "var.nsclass.io/size cannot be \"huge\""),
        ("size: large", "size:", 1, "n.yaml:7", "var.nsclass.io/size cannot be \"\""),
        ("size: large", "szie: large", 1, "n.yaml:7", "did you mean var.nsclass.io/size?"),
        ("size: large", "tier: large", 1, "n.yaml:7", "does not read var.nsclass.io/tier"),
        ("size: large", "size: 2", 2, "n.yaml:7", "[var.nsclass.io/size] is not a string"),
        ("io/groups:", "io/groups: system:a", 1, "n.yaml:4", "left out of the object"),
        ("io/name: team", "io/name: teem", 1, "n.yaml:5", "did you mean team?"),
        ("kind: NamespaceClass", "kind: NamespaceClas", 1, "c.yaml:2", "must be NamespaceClass"),
        ("includes:", "optOutDelay: soon", 1, "c.yaml:6", "spec.optOutDelay: \"soon\""),
        ("includes:", "labels: { a: b }", 1, "c.yaml:6", "did you mean namespaceMetadata.labels?"),
        ("includes:", "drift: Mend", 1, "c.yaml:6", "spec.drift: must be Repair"),
        ("includes:", "{{- if .Values.a }}", 2, "c.yaml:6", "nsclass.io/when"),
        ("name: edit", "name: '{{ range .Inputs.groups }}{{ . }}{{ end }}'", 1, "c.yaml:14", "nsclass.io/for-each"),
        ("[devs]", "['system:a']", 1, "c.yaml:16", "a default can never work"),
        ("{ size: '{{ .Inputs.size }}", "{ size: '{{ .Inputs.size }} x", 1, "c.yaml:13", "a default can never work"),
        ("name: edit", "name: edit, nsclass.io/when: a", 1, "c.yaml:14", "a condition has no effect here"),
        ("kind: Group,", "kind: Group, nsclass.io/when: .Inputs.size,", 1, "c.yaml:16", "could widen access"),
        ("io/name: team", "io/class: team", 1, "n.yaml:4", "did you mean nsclass.io/name?"),
        ("kind: Namespace\n", "kind: namespace\n", 1, "n.yaml:2", "its kind must be Namespace"),
        ("{{ .Item }}", "{{ . }}", 1, "c.yaml:16", "write .Item"),
        (".Inputs.size }}", ".Values.size }}", 1, "c.yaml:13", "write .Inputs.size"),
        (
            "name: team, labels",
            "name: team, namespace: '{{ .Namespace.Name }}-ci', annotations: { nsclass.io/when: .Inputs.size=small }, labels",
            1,
            "c.yaml:13",
            "never the namespace that gets the object",
        ),
    ] {
        let (found, said) = with(right, wrong, "validate -f c.yaml -f n.yaml");
        let lines: Vec<&str> = said.lines().filter(|line| line.contains(words)).collect();
        assert!(found == code && lines.len() == 1 && lines[0].contains(&format!(": {place}: ")), "{wrong}: {said}");
    }
}

#[test]
fn c123_only_validate_fails_for_a_key_that_is_no_slip_and_only_without_the_flag() {
    let code = |arguments| with("size: large", "tier: large", arguments).0;
    assert_eq!(code("validate -f ."), 1);
    for arguments in
        ["render --strict -f .", "validate -f . --other-keys a,tier", "validate -f . --other-keys var.nsclass.io/tier"]
    {
        assert_eq!(code(arguments), 0, "{arguments}");
    }
}

fn files_below(directory: &Path, end: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.flat_map(|path| if path.is_dir() { files_below(&path, end) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|it| it == end)).collect()
}

/// The documents with a class, by its name.
fn classes(text: &str) -> impl Iterator<Item = (String, String)> {
    let documents = text.split("\n---\n").filter(|it| it.lines().any(|line| line == "kind: NamespaceClass"));
    documents.map(|document| {
        let name = document.split_once("\nmetadata:").unwrap().1.split_once("name: ").unwrap().1;
        (name.split([' ', ',', '\n']).next().unwrap().to_owned(), document.to_owned())
    })
}

#[test]
fn c124_every_example_and_every_class_of_the_guide_is_valid() {
    let read = |path: &PathBuf| fs::read_to_string(path).unwrap();
    let examples: Vec<String> =
        files_below(&Path::new(ROOT).join("deploy/examples"), "yaml").iter().map(read).collect();
    let mut pages = files_below(&Path::new(ROOT).join("docs"), "md");
    pages.retain(|page| !page.ends_with("reference/examples.md"));
    pages.sort();
    let pages: Vec<String> = [Path::new(ROOT).join("README.md")].iter().chain(&pages).map(read).collect();
    let blocks = pages.iter().flat_map(|page| page.split("```yaml\n").skip(1).filter_map(|it| it.split("```").next()));
    let all: Vec<_> = examples.iter().map(String::as_str).chain(blocks).flat_map(classes).collect();
    assert!(all.len() > 40, "only {} classes were found", all.len());
    let by_name: BTreeMap<_, _> = all.iter().cloned().collect();
    // The guide says that custom kinds and objects in other namespaces need these two flags.
    let kinds = "probes example.com/v1 true Probe\nappprojects argoproj.io/v1alpha1 true AppProject\n\
        certificates cert-manager.io/v1 true Certificate\nciliumnetworkpolicies cilium.io/v2 true CiliumNetworkPolicy\n\
        kustomizations kustomize.toolkit.fluxcd.io/v1 true Kustomization\nprometheusrules monitoring.coreos.com/v1 true PrometheusRule\n";
    for (name, class) in &all {
        let permit = class.lines().find_map(|line| line.split_once("policy.permit: ")).map_or("[]", |it| it.1);
        let (mut text, config) = (class.clone(), format!("policy: {{ permit: {permit} }}"));
        let mut included = vec![name.as_str()];
        while let Some((name, more)) = by_name.iter().find(|(name, _)| {
            let lists = text.split("includes:").skip(1).filter_map(|rest| rest.split(']').next());
            !included.contains(&name.as_str())
                && lists.flat_map(|list| list.split([' ', '[', ','])).any(|it| it == *name)
        }) {
            included.push(name);
            text = format!("{text}\n---\n{more}");
        }
        let files = [("c.yaml", text.as_str()), ("config", &config), ("kinds", kinds)];
        let (code, said) = nsclass(&files, "validate -f c.yaml --config config --api-resources kinds");
        assert_eq!(code, 0, "{name}: {said}");
    }
}

/// With `latest`, an upgrade of Kubernetes can tighten the level in every namespace at once.
#[test]
fn every_example_and_snippet_that_enforces_pod_security_pins_its_version() {
    let root = Path::new(ROOT);
    let mut files = files_below(&root.join("deploy/examples"), "yaml");
    files.extend(files_below(&root.join("docs"), "md"));
    files.push(root.join("README.md"));
    let mut count = 0;
    for file in files {
        let text = fs::read_to_string(&file).unwrap().replace(['"', '\''], "").replace('=', ": ");
        for snippet in text.split("```").flat_map(|block| block.split("\n---\n")) {
            let levels = snippet.matches("pod-security.kubernetes.io/enforce: ").count();
            let pins = snippet.matches("pod-security.kubernetes.io/enforce-version: v1.").count();
            assert!(pins >= levels, "{} does not pin enforce-version:\n{snippet}", file.display());
            count += levels;
        }
    }
    assert!(count >= 3, "only {count} levels were found");
}

#[test]
fn c124_a_list_with_only_optional_elements_gets_a_warning_if_the_item_can_fail_without_them() {
    const ON: &str = "nsclass.io/when: .Inputs.debug=true";
    let validate = |items: &str| {
        let class = format!(
            "apiVersion: nsclass.io/v1alpha1\nkind: NamespaceClass\nmetadata: {{ name: team }}\nspec:\n  \
             inputs: {{ debug: {{ type: boolean, default: true }} }}\n  resources: [{items}]\n"
        );
        nsclass(&[("c.yaml", &class)], "validate -f c.yaml")
    };
    let pod = |annotations: &str, containers: &str| {
        format!(
            "{{ apiVersion: v1, kind: Pod, metadata: {{ name: a, annotations: {{ {annotations} }} }}, \
             spec: {{ containers: [{containers}] }} }}"
        )
    };
    let with_env = |more: &str| format!("{{ name: a, env: [{{ {ON}, name: A }}{more}] }}");

    for more in ["", ", { nsclass.io/when: var.nsclass.io/stage!=prod, name: B }"] {
        let (code, said) = validate(&pod("", &with_env(more)));
        assert_eq!((code, said.lines().count()), (1, 1), "{said}");
        for words in
            ["c.yaml:6", "spec.containers[0].env ", "add an element without a condition, or write a whole item"]
        {
            assert!(said.contains(words), "{said}");
        }
    }
    for harmless in [
        // The two remedies.
        pod("", &with_env(", { name: B }")),
        [pod(ON, "{ name: a, env: [{ name: A }] }"), pod("", "{ name: a }")].join(", "),
        // No namespace gets the list without an element.
        pod("", &with_env(", { nsclass.io/when: .Inputs.debug=false, name: B }")),
        pod(ON, &with_env("")),
        pod("", &format!("{{ name: a }}, {{ {ON}, name: b, env: [{{ {ON}, name: A }}] }}")),
        // The rule goes with its last port.
        format!(
            "{{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{ name: a }}, \
             spec: {{ egress: [{{ ports: [{{ {ON}, port: 25 }}] }}] }} }}"
        ),
    ] {
        assert_eq!(validate(&harmless), (0, String::new()), "{harmless}");
    }

    let remedy = "nsclass.io/allow-empty: spec.containers[0].env";
    let custom = |annotations: &str| pod(annotations, &with_env("")).replace("v1", "example.com/v1");
    assert!(validate(&custom("")).1.contains(remedy));
    let (_, said) = validate(&custom("nsclass.io/allow-empty: 'spec.containers[0].env'"));
    assert!(!said.contains("every element") && !said.contains("error"), "{said}");
}

#[test]
fn c152_a_selector_that_an_unset_variable_has_widened_fails_the_check_and_the_plan() {
    let class = |selector: &str| CLASS.replace("  includes:\n", &format!("  namespaceSelector: {selector}\n"));
    let [narrow, unset, emptied, all] = [
        "{ matchLabels: { var.nsclass.io/env: dev } }",
        "{ matchLabels: { var.nsclass.io/env: } }",
        "{ matchLabels: {} }",
        "{}",
    ]
    .map(class);
    let files = [("narrow.yaml", &*narrow), ("unset.yaml", &unset), ("emptied.yaml", &emptied), ("all.yaml", &all)];

    let null = "error: unset.yaml:6: NamespaceClass team: spec.namespaceSelector.matchLabels[var.nsclass.io/env]: has no value";
    for (arguments, code, words) in [
        ("validate -f unset.yaml", 1, null),
        ("plan --base narrow.yaml -f unset.yaml", 2, null),
        (
            "validate -f emptied.yaml",
            0,
            "note: emptied.yaml:6: NamespaceClass team: spec.namespaceSelector.matchLabels: is empty",
        ),
        ("plan --base narrow.yaml -f emptied.yaml", 2, "to select every namespace, write namespaceSelector: {}"),
        ("plan --base narrow.yaml -f all.yaml", 0, ""),
        ("plan --base unset.yaml -f narrow.yaml", 0, ""),
    ] {
        let (actual, said) = nsclass(&files, arguments);
        assert!(actual == code && said.contains(words), "{arguments}: {actual}: {said}");
    }
}

#[test]
fn c86_one_mistake_in_an_item_is_printed_once_and_points_at_the_class() {
    let class = |request: &str| {
        let limits = format!(
            "[{{ type: Container, default: {{ memory: '{{{{ .Inputs.memory }}}}' }}, defaultRequest: {{ memory: {request} }} }}]"
        );
        let item = format!(
            "{{ apiVersion: v1, kind: LimitRange, metadata: {{ name: '{{{{ .Namespace.Name }}}}-limits' }}, spec: {{ limits: {limits} }} }}"
        );
        let spec = format!("{{ inputs: {{ memory: {{ type: quantity, default: 1Gi }} }}, resources: [{item}] }}");
        format!("{{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceClass, metadata: {{ name: team }}, spec: {spec} }}")
    };
    let namespaces = ["shop", "web", "pay"].map(|name| {
        format!(
            "{{ apiVersion: v1, kind: Namespace, metadata: {{ name: {name}, labels: {{ nsclass.io/name: team }} }} }}"
        )
    });
    let namespaces = namespaces.join("\n---\n");
    let class = class("2Gi");
    let files = [("new.yaml", &*class), ("namespaces.yaml", &*namespaces)];

    let (code, said) = nsclass(&files, "validate -f new.yaml -f namespaces.yaml");

    let errors: Vec<&str> = said.lines().filter(|line| line.contains("is greater than")).collect();
    assert!(code != 0 && errors.len() == 1, "{said}");
    assert!(errors[0].contains("new.yaml:1") && errors[0].contains("in 3 namespaces ("), "{said}");
}

#[test]
fn c155_a_mistake_in_a_team_fails_with_its_line() {
    let team = "apiVersion: nsclass.io/v1alpha1\nkind: NamespaceTeam\nmetadata: { name: heron }\nspec:\n  inputs:\n    size: large\n";
    let member = NAMESPACE.replace("name: team }", "name: team, nsclass.io/team: heron }");
    let validate = |team: &str| nsclass(&[("c.yaml", CLASS), ("n.yaml", &member), ("t.yaml", team)], "validate -f .");

    assert_eq!(validate(team).0, 0);
    for (right, wrong, words) in [
        ("size:", "sise:", "t.yaml:6: no class of NamespaceTeam heron reads its input sise; did you mean size?"),
        ("large", "huge", r#"t.yaml:6: size of NamespaceTeam heron cannot be "huge""#),
        ("inputs:", "input:", "t.yaml:5: NamespaceTeam heron: spec.input: unknown field; did you mean inputs?"),
    ] {
        let (code, said) = validate(&team.replace(right, wrong));
        assert!(code == 1 && said.contains(words), "{said}");
    }
}

#[test]
fn c159_a_bad_or_mistyped_override_fails_with_its_line() {
    let quota =
        "    - { apiVersion: v1, kind: ResourceQuota, metadata: { name: compute }, spec: { hard: { pods: 1 } } }\n";
    let class = CLASS.to_owned() + quota;
    let validate =
        |lines: &str| nsclass(&[("c.yaml", &class), ("n.yaml", &format!("{NAMESPACE}    {lines}\n"))], "validate -f .");

    assert_eq!(validate("quota.nsclass.io/compute: pods=2").0, 0);
    assert_eq!(validate("quota.nsclass.io/compute: pods=2\n    quota.nsclass.io/old: pods=2").0, 0);
    for (line, words) in [
        ("quota.nsclass.io/compute: pods=lots", r#""pods=lots" has no valid value"#),
        ("quota.nsclass.io/compte: pods=2", "did you mean quota.nsclass.io/compute?"),
    ] {
        let (code, said) = validate(line);
        assert!(code == 1 && said.contains("n.yaml:9") && said.contains(words), "{said}");
    }
}

#[test]
fn c83_a_namespace_with_a_garbled_kind_is_named() {
    for (line, words) in [
        ("knid: Namespace", "this document has no kind"),
        ("kind: Namspace", "v1 has no kind \"Namspace\"; did you mean Namespace?"),
    ] {
        let namespace = NAMESPACE.replace("kind: Namespace", line);

        let (code, said) = nsclass(&[("class.yaml", CLASS), ("shop.yaml", &namespace)], "validate -f .");

        assert!(code == 1 && said.contains(words), "{code}: {said}");
    }
}
