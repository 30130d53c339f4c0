//! Every command of `nsclass` goes through the same connection flags, file forms and server errors (class.md C82 to C85).

mod completion;
mod connection;
mod credentials;
mod files;
mod proxies;
mod requests;

use std::{collections::BTreeSet, fs, path::PathBuf};

use anyhow::{Result, ensure};
use nsclass_testkit::{ControlPlane, Identity, Program, ScratchDir, program::Setup};
use serde_json::{Value, json};

/// Each command that can use a cluster, with arguments that make it do so. `@` is the directory of the test.
const WITH_CLUSTER: &[(&str, &str)] = &[
    ("allow-removals", "nsc/none --for 1m"),
    ("audit", ""),
    ("check", "--pre -n other --timeout=1s"),
    ("claim create", "a -n none --class none"),
    ("claim delete", "a -n none"),
    ("claim list", "-n none"),
    ("dashboard", ""),
    ("explain", "-n default"),
    ("folder check", "@/folder --cluster"),
    ("folder delete", "@/folder cm/a --dry-run --cluster"),
    ("folder identify", "@/folder --cluster"),
    ("folder put", "@/folder --dry-run --cluster -f @/objects.yaml"),
    ("folder render", "@/folder --cluster"),
    ("import kyverno", "--cluster -f @/objects.yaml"),
    ("import namespaces", ""),
    ("licence show", ""),
    ("move-in", "-f @/keys.yaml"),
    ("plan", "-f @/objects.yaml"),
    ("rbac-check", ""),
    ("release", "--undo --dry-run --timeout=5m"),
    ("resume", "none"),
    ("rollout history", "nsc/none"),
    ("rollout pause", "none"),
    ("rollout promote", "none --full"),
    ("rollout resume", "none"),
    ("rollout status", "none --timeout=5m -w"),
    ("rollout undo", "none"),
    ("smoke", "--timeout 1"),
    ("suspend", "-n none"),
    ("usage", "-n other"),
];
const WITHOUT_CLUSTER: &[&str] =
    &["completions", "licence issue", "licence keygen", "licence verify", "render", "validate", "version"];

/// Each command that reads manifests, with its arguments before `-f`, its exit code and a part of its output.
const WITH_MANIFESTS: &[(&str, &str, i32, &str)] = &[
    ("folder put", "@/folder --dry-run --api-resources @/kinds", 0, "123e4567"),
    ("import kyverno", "", 0, "name: generated"),
    ("import namespaces", "-f @/classless.yaml", 1, "with a class label: payments"),
    ("move-in", "-f @/keys.yaml", 1, "namespace none: it does not exist"),
    ("plan", "", 1, "ConfigMap settings is new"),
    ("rbac-check", "", 1, "configmaps"),
    ("render", "", 0, "123e4567"),
    ("validate", "", 0, ""),
];

const KEYS: &str = "{ apiVersion: cli.nsclass.io/v1alpha1, kind: NamespaceKeys, metadata: { name: none, labels: { nsclass.io/name: team } } }";

const OBJECTS: &str = "\
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  resources:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: settings }, data: { commit: '123e4567', owner: Zoë } }
---
apiVersion: v1
kind: Namespace
metadata: { name: payments, labels: { nsclass.io/name: team } }
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: policy }
spec:
  rules:
  - name: rule
    match: { resources: { kinds: [Namespace] } }
    generate: { apiVersion: v1, kind: ConfigMap, name: generated, namespace: '{{request.name}}', data: {} }
";

/// A control plane without a controller, and files.
struct Terminal {
    cp: &'static ControlPlane,
    dir: ScratchDir,
    /// The kubeconfig of the admin, which is also in the file `admin`.
    admin: Value,
}

impl Terminal {
    async fn open(name: &str) -> Result<Self> {
        let cp = ControlPlane::shared("command-line").await?;
        cp.install_crds(&nsclass_shared::api::crds()).await?;
        let admin = serde_saphyr::from_str(&fs::read_to_string(cp.kubeconfig(name, &Identity::Admin)?)?)?;
        let terminal = Self { cp, dir: ScratchDir::new("nsclass-terminal-")?, admin };
        terminal.write("admin", terminal.admin.to_string())?;
        terminal.write("objects.yaml", OBJECTS)?;
        terminal.write("classless.yaml", "apiVersion: v1\nkind: Namespace\nmetadata: { name: classless }\n")?;
        terminal.write("keys.yaml", KEYS)?;
        terminal.write("folder/a.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: a }\n")?;
        terminal.write("kinds", "namespaceclasses nsclass.io/v1alpha1 false NamespaceClass\nclusterpolicies kyverno.io/v1 false ClusterPolicy\n")?;
        Ok(terminal)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> Result<PathBuf> {
        let path = self.dir.path().join(name);
        path.parent().map(fs::create_dir_all).transpose()?;
        fs::write(&path, content)?;
        Ok(path)
    }

    /// Writes the file `changed`: a kubeconfig with these fields of the cluster, and perhaps another user.
    fn kubeconfig(&self, cluster: &Value, user: Option<Value>) -> Result<PathBuf> {
        let mut config = self.admin.clone();
        for (field, value) in cluster.as_object().into_iter().flatten() {
            config["clusters"][0]["cluster"][field] = value.clone();
        }
        config["users"][0]["user"] = user.unwrap_or_else(|| json!(self.admin["users"][0]["user"]));
        self.write("changed", config.to_string())
    }

    /// The first file of its `KUBECONFIG` does not exist.
    fn nsclass(&self, line: &str) -> Setup {
        let dir = self.dir.path().display().to_string();
        let words = line.split_whitespace().map(|word| word.replace('@', &dir));
        Program::named("nsclass")
            .args(words)
            .env("KUBECONFIG", format!("{dir}/none:{dir}/admin"))
            .env("KUBECACHEDIR", dir)
    }
}

#[tokio::test]
async fn the_version_is_a_command_and_the_help_begins_with_everyday_commands() -> Result<()> {
    let version = format!("nsclass {}\n", env!("CARGO_PKG_VERSION"));
    for (word, expected) in
        [("version", &*version), ("--version", &version), ("--help", "Everyday Commands:\n  validate ")]
    {
        let program = Program::named("nsclass").arg(word).start().await?;
        ensure!(
            program.wait(nsclass_testkit::GENEROUS).await?.success() && program.stdout()?.contains(expected),
            "{word}"
        );
    }
    Ok(())
}

#[test]
fn every_command_is_in_the_tables() -> Result<()> {
    let sections = include_str!("../../docs/reference/command-line.md").split("\n## ");
    let sections = sections.filter_map(|section| section.strip_prefix("nsclass ")?.split_once('\n'));
    let mut listed: BTreeSet<&str> =
        WITH_CLUSTER.iter().map(|it| it.0).chain(WITHOUT_CLUSTER.iter().copied()).collect();
    for (name, help) in sections.filter(|(_, help)| !help.contains("\nCommands:")) {
        ensure!(listed.remove(name), "add {name} to WITH_CLUSTER or WITHOUT_CLUSTER");
        let reads_manifests = help.contains("--filename") && !name.starts_with("licence");
        ensure!(reads_manifests == WITH_MANIFESTS.iter().any(|it| it.0 == name), "add {name} to WITH_MANIFESTS");
        ensure!(
            help.contains("--output") != ["completions", "dashboard", "validate"].contains(&name),
            "{name}: --output"
        );
    }
    ensure!(listed.is_empty(), "these commands do not exist: {listed:?}");
    Ok(())
}
