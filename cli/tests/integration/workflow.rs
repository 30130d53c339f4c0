//! Runs the commands of the example workflow on a Git repository (class.md C134).

use std::{fs, path::Path, process::Command};

use nsclass_testkit::assets::{self, KUSTOMIZE};
use serde_json::Value;
use tempfile::{TempDir, tempdir};

const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/examples/pull-requests");

struct Repository {
    directory: TempDir,
    /// The commands of the matrix. By default, those of the example.
    build: Option<String>,
    samples: &'static str,
}

impl Repository {
    /// Checks out the merge of a pull request. Two scripts make its base and its change.
    fn merging(base: &str, change: &str) -> Self {
        let repository = Self { directory: tempdir().unwrap(), build: None, samples: "" };
        let commit = "git add -A; git commit -q --allow-empty -m change";
        let script = format!(
            "git init -q -b main; git config user.name Test; git config user.email test@example.com
             {base}; {commit}; git switch -q -c change; {change}; {commit}
             git switch -q main; git merge -q --no-ff -m merge change"
        );
        let output = repository.shell(&script).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        repository
    }

    fn built_by(self, commands: &str) -> Self {
        Self { build: Some(commands.to_owned()), ..self }
    }

    /// Its Namespaces are not in Git, or only as samples.
    fn with_only_classes(self, samples: &'static str) -> Self {
        Self { samples, ..self.built_by(r#"cp -r classes "$OUT""#) }
    }

    fn shell(&self, script: &str) -> Command {
        let programs = Path::new(env!("CARGO_BIN_EXE_nsclass")).parent().unwrap();
        let kustomize = assets::find(&KUSTOMIZE).unwrap();
        let mut command = Command::new("bash");
        command.args(["-e", "-o", "pipefail", "-c", script]).current_dir(&self.directory).env_clear();
        command
            .env("PATH", format!("{}:{}:{}", programs.display(), kustomize.display(), std::env::var("PATH").unwrap()))
            .env("EXAMPLE", EXAMPLE);
        command
    }

    /// Whether the job passes without labels, and with all. Both summaries must have the words.
    #[track_caller]
    fn passes(&self, words: &str) -> [bool; 2] {
        ["", ALL_LABELS].map(|labels| self.passes_with(labels, words))
    }

    #[track_caller]
    fn passes_with(&self, labels: &str, words: &str) -> bool {
        let workflow = fs::read_to_string(format!("{EXAMPLE}/workflow.yaml")).unwrap();
        let workflow: Value = serde_saphyr::from_str(&workflow).unwrap();
        let script = workflow["jobs"]["plan"]["steps"][3]["run"].as_str().unwrap();
        let default_build = workflow["jobs"]["plan"]["strategy"]["matrix"]["include"][0]["build"].as_str().unwrap();
        let runner = tempdir().unwrap();
        let summary = runner.path().join("summary");
        let mut job = self.shell(script);
        job.env("RUNNER_TEMP", runner.path()).env("GITHUB_STEP_SUMMARY", &summary).env("LABELS", labels);
        job.env("BUILD", self.build.as_deref().unwrap_or(default_build)).env("SAMPLES", self.samples);
        let output = job.output().unwrap();

        let summary = fs::read_to_string(summary).unwrap().replace('\\', "");
        assert!(summary.contains(words), "{output:?}");
        assert_eq!(summary.starts_with("**Failed**"), !output.status.success(), "{summary}");

        let log = String::from_utf8_lossy(&output.stdout);
        let token = log.lines().next().unwrap().strip_prefix("::stop-commands::").unwrap();
        assert!(
            token.len() == 32 && log.ends_with(&format!("::{token}::\n")) && output.stderr.is_empty(),
            "{output:?}"
        );
        output.status.success()
    }
}

const ALL_LABELS: &str = "accept-losses,accept-namespaces,accept-removals,accept-workloads";
const OLD: &str = r#"cp -R "$EXAMPLE"/old/* ."#;
const NEW: &str = r#"cp -R "$EXAMPLE"/new/* ."#;

fn edit_class(substitution: &str) -> String {
    format!(r#"sed '{substitution}' "$EXAMPLE/old/classes/web-team.yaml" >classes/web-team.yaml"#)
}

#[test]
fn c134_the_labels_accept_losses_but_no_mistake_and_no_cut() {
    for (change, words, expected) in [
        (edit_class("s/{ port: 8080 }/&, { port: 8443 }/"), "gain ingress", [true, true]),
        (NEW.to_owned(), "loses ClusterRole admin", [false, true]),
        (edit_class("s/port: 8080/&, protocol: tcp/"), "blocked", [false, false]),
        (edit_class("s/ingress:/egress:/; s/- from:/- to:/"), "cut: DNS", [false, false]),
    ] {
        assert_eq!(Repository::merging(OLD, &change).passes(words), expected, "{change}");
    }
}

#[test]
fn c142_only_its_own_label_accepts_a_deleted_namespace() {
    let base = format!("{OLD}; sed 's/name: shop/name: gone/' namespaces/shop.yaml >namespaces/gone.yaml");
    let repository = Repository::merging(&base, "rm namespaces/gone.yaml");

    assert!(!repository.passes_with("accept-losses,accept-removals,not-accept-namespaces", "also accept namespaces"));
    assert!(repository.passes_with("accept-namespaces,accept-removals", "Accepted (removals)"));
}

#[test]
fn c134_a_sample_of_the_pull_request_counts_for_both_sides() {
    let base = format!("{OLD}; rm -r namespaces");
    let change = edit_class("s/{ port: 8080 }/&, { port: 8443 }/");
    assert_eq!(
        Repository::merging(&base, &change).with_only_classes("").passes("add a sample Namespace"),
        [false, true]
    );
    let with_sample = format!(r#"{change}; cp -R "$EXAMPLE/old/namespaces" samples"#);
    assert_eq!(
        Repository::merging(&base, &with_sample).with_only_classes("samples").passes("gain ingress"),
        [true, true]
    );
}

#[test]
fn c134_an_edited_sample_hides_no_loss() {
    let base = format!("{OLD}; mv namespaces samples");
    let class = edit_class("s/admins:/owners:/; s/Inputs.admins/Inputs.owners/");
    let change = format!(r#"{class}; sed s/admins/owners/ "$EXAMPLE/old/namespaces/shop.yaml" >samples/shop.yaml"#);
    assert_eq!(
        Repository::merging(&base, &change).with_only_classes("samples").passes("loses ClusterRole admin"),
        [false, true]
    );
}

#[test]
fn c134_a_deleted_sample_hides_no_cut() {
    let base = format!("{OLD}; mv namespaces samples");
    let change =
        format!("{}; rm samples/*; touch samples/.gitkeep", edit_class("s/ingress:/egress:/; s/- from:/- to:/"));
    assert_eq!(Repository::merging(&base, &change).with_only_classes("samples").passes("cut: DNS"), [false, false]);
}

#[test]
fn c142_a_command_that_fails_for_the_change_is_a_mistake_also_before_one_that_works() {
    for commands in [
        r#"cp -r no-such-folder "$OUT"; cp -r classes namespaces "$OUT""#,
        r#"kustomize build classes | cat >"$OUT/all.yaml""#,
        r#"cp -r classes namespaces "$OTU/""#,
    ] {
        assert_eq!(
            Repository::merging(OLD, "true").built_by(commands).passes("cannot build the files"),
            [false, false]
        );
    }
    assert_eq!(Repository::merging(OLD, "true").built_by("true").passes("not valid"), [false, false]);
}

#[test]
fn c142_a_linked_folder_is_planned() {
    let linked = format!("{OLD}; mv namespaces real; mkdir namespaces; ln -s ../real namespaces/linked");
    let change = edit_class("s/ingress:/egress:/; s/- from:/- to:/");
    assert_eq!(Repository::merging(&linked, &change).passes("cut: DNS"), [false, false]);
}

#[test]
fn c134_the_first_classes_are_only_validated() {
    assert_eq!(Repository::merging("true", OLD).passes("only validated"), [false, true]);
    let mistyped = format!("{OLD}; {}", edit_class("s/ports/port/"));
    assert_eq!(Repository::merging("true", &mistyped).passes("only validated"), [false, false]);

    let only_namespaces = format!("{OLD}; rm classes/*; touch classes/.gitkeep");
    assert_eq!(Repository::merging(&only_namespaces, OLD).passes("Not checked"), [false, true]);
}

#[test]
fn c142_the_summary_says_why_the_job_fails() {
    let namespace = |labels: &str| {
        format!(
            "echo '{{apiVersion: v1, kind: Namespace, metadata: {{name: lab, labels: {{{labels}}}}}}}' >namespaces/lab.yaml"
        )
    };
    let base = format!("{OLD}; {}", namespace(""));
    for (change, words, expected) in [
        (namespace("pod-security.kubernetes.io/enforce: restricted"), "(workloads)", [false, true]),
        (namespace("nsclass.io/class: web-team"), "nsclass.io/class", [false, false]),
        ("rm -r namespaces".to_owned(), "cannot build the files", [false, false]),
    ] {
        assert_eq!(Repository::merging(&base, &change).passes(words), expected, "{change}");
    }
}

#[test]
fn c142_both_clusters_of_the_gitops_example_are_checked_as_they_are() {
    let workflow = fs::read_to_string(format!("{EXAMPLE}/workflow.yaml")).unwrap();
    let (_, commands) = workflow.lines().find_map(|line| line.split_once("#   ")).unwrap();
    let base = r#"cp -R "$EXAMPLE"/../gitops/* ."#;
    let edit = |file: &str, substitution: &str| format!(r#"sed '{substitution}' "$EXAMPLE/../gitops/{file}" >{file}"#);

    for (cluster, team) in [("north", "shop"), ("south", "ledger")] {
        let passes = |base: &str, change: &str, words: &str| {
            Repository::merging(base, change).built_by(&commands.replace("north", cluster)).passes(words)
        };
        let namespace = format!("clusters/{cluster}/namespaces/{team}.yaml");
        assert_eq!(passes(base, "touch README.md", "**Passed**"), [true, true]);
        assert_eq!(passes(base, &edit(&namespace, "s/-devs/-dev/"), &format!("{team}-devs loses")), [false, true]);
        assert_eq!(passes(base, &edit("classes/developer.yaml", "s|pods/log, ||"), "on pods/log"), [false, true]);
        assert_eq!(passes(&format!("{base}; rm {namespace}"), base, "cannot build the base"), [false, true]);
    }
}
