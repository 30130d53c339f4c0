//! The commands of the guide work as they are written, and the API server accepts its manifests.
//!
//! No pod runs on this control plane, so the controller runs beside it. `cargo smoke` follows the README on a real node.

use std::{env, ffi::OsString, fs, os::unix::fs::symlink, path::PathBuf};

use anyhow::{Context, Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_testkit::{
    ControlPlane, GENEROUS, Identity, OPERATOR_NAMESPACE, Operator, Program, ScratchDir, assets, eventually,
    eventually_within,
    install::{STAND_INS, ensure_accepted, ensure_namespace},
    program, says,
};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{ROOT, pages};
use crate::helpers::{
    argo_cd::ensure_argocd_server_impersonates_only,
    classes::{Stage, follows, objects},
    markdown::{all_blocks, blocks},
};

/// Commands that build or test the project, or need a node for its image or for pods. They are skipped.
const SKIPPED: [&str; 5] = ["docker ", "DOCKER_BUILDKIT=1 docker ", "cargo ", ".ci/run ", "velero "];
/// Kinds of configuration files and of other products, which cannot be applied.
const UNSERVED_KINDS: [&str; 3] = ["AdmissionConfiguration", "Config", "ExternalSecret"];
/// Stand-ins for the programs that need a container engine; they note their calls. Helm is real, but runs no hook and waits for no pod.
const LOCAL_STAND_INS: &str = r#"
mkdir bin
write() { printf '#!/usr/bin/env bash\n%s\n' "$2" >bin/$1; chmod +x bin/$1; }
write docker 'case $1 in
    buildx) [ ! -e no-buildx ] ;;
    build) [ "$DOCKER_BUILDKIT" = 1 ] && [ ! -e no-buildx ] && [ ! -e broken ] && echo "$*" >>calls ;;
esac'
write kind 'if [ -e no-engine ]; then echo "the engine is down" >&2; exit 1; elif [ $1 = get ]; then echo dev; else echo "$*" >>calls; fi'
write minikube 'if [ $1 = status ]; then [ $3 = minikube ]; else echo "$*" >>calls; fi'
write helm "$(type -P helm)"' "${@/--wait/--no-hooks}"'
"#;
/// Stands in for Velero. The API server needs a moment to drop a policy, which is much less than the minute of the gate.
const RESTORE_STAND_IN: &str = r#"
restore_namespace() {
    echo "{ apiVersion: v1, kind: Namespace, metadata: { name: $1, labels: { nsclass.io/name: team } } }" | sed '1i ---' | kubectl create -f -
    kubectl wait serviceaccount/default -n $1 --for=create --timeout=60s
}
velero() {
    restore_namespace restored
    for _ in $(seq 20); do kubectl run web --image web -n restored --dry-run=server && break || sleep 1; done
    kubectl run web --image web -n restored
}
"#;

#[tokio::test]
async fn the_commands_of_the_guide_work_from_the_installation_to_the_removal() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let reader = Reader::at(&cp).await?;
    reader.follow("../README.md", "## Install it").await?;
    let account = cp.service_account(OPERATOR_NAMESPACE, "nsclass-controller").await?;
    // No webhook is running, so the controller must not register one.
    let config = "{ certificates: { source: External }, policy: { permit: [argoproj.io/*/AppProject in argocd] } }";
    let _operator = Operator::start_with(cp.kubeconfig("controller", &account)?, config, &[]).await?;

    reader.follow("first-class.md", "").await?;
    reader.run("kubectl get quota compute -n checkout").await?;
    reader.run("kubectl wait nscb/payments --for=create --timeout=60s").await?;
    reader.run("kubectl wait nscb/payments --for=condition=Ready --timeout=60s").await?;
    reader.cook(&cp).await?;
    for (page, heading) in [
        ("troubleshooting.md", ""),
        ("licence.md", ""),
        ("scope.md", "## Several instances in one cluster"),
        ("upgrade.md", "## Upgrade"),
        ("backup.md", ""),
        ("remove.md", ""),
    ] {
        reader.follow(page, heading).await?;
    }
    Ok(())
}

/// Velero creates each pod once. The namespace of this backup has a class, and lacks the label `nsclass.io/protected`.
#[tokio::test]
async fn c67_the_steps_of_a_restore_admit_its_pods_and_close_the_gate_again() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let mut reader = Reader::at(&cp).await?;
    reader.follow("../README.md", "## Install it").await?;
    reader.profile = RESTORE_STAND_IN.to_owned();
    let ensure_gate_is_closed = async |namespace: &str| {
        reader.run(&format!("restore_namespace {namespace}")).await?;
        let try_pod = format!("kubectl run web --image web -n {namespace} --dry-run=server 2>&1 || true");
        eventually("pods wait", async || says(&reader.run(&try_pod).await?, &["nsclass-protect-new"])).await
    };
    ensure_gate_is_closed("before").await?;

    let page = fs::read_to_string(PathBuf::from(ROOT).join("docs/backup.md"))?;
    reader.read_text(page.split_once("## Restore a backup").context("no steps")?.1).await?;

    reader.run("kubectl get pod web -n restored").await?;
    ensure_gate_is_closed("after").await
}

#[tokio::test]
async fn c67_by_default_the_label_can_be_removed_without_a_right_and_is_set_only_with_one() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let reader = Reader::at(&cp).await?;
    reader.follow("../README.md", "## Install it").await?;
    let set_up = "kubectl create clusterrole label --verb get,patch --resource namespaces
        kubectl create clusterrolebinding label --clusterrole label --user tool
        kubectl create namespace shop";
    reader.run(set_up).await?;
    let label_as_tool =
        async |label: &str| reader.run(&format!("kubectl label namespace shop {label} --as tool 2>&1 || true")).await;

    let set = "nsclass.io/protected=true --dry-run=server";
    eventually("the policy is in force", async || says(&label_as_tool(set).await?, &["needs the verb manage"])).await?;
    reader.run("kubectl label namespace shop nsclass.io/protected=true var.nsclass.io/size=small").await?;

    says(&label_as_tool("nsclass.io/protected-").await?, &["unlabeled"])?;
    says(&label_as_tool("var.nsclass.io/size-").await?, &["needs the verb manage"])
}

#[tokio::test]
async fn an_installation_can_be_repeated_and_keeps_its_values() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let reader = Reader::at(&cp).await?;
    let page = fs::read_to_string(PathBuf::from(ROOT).join("docs/install.md"))?;
    let commands: Vec<&str> = page.lines().filter(|line| line.starts_with("helm ")).collect();
    let [install, add_login] = commands[..] else { anyhow::bail!("{commands:#?}") };
    // The pod of the first hook does not start, as after a failed pull.
    let with_hooks = format!("command {} --timeout 2s", install.replace("REGISTRY", "localhost/mistyped"));
    says(&reader.run(&format!("{with_hooks} 2>&1 || true")).await?, &["failed pre-install"])?;
    reader.run(add_login).await?;
    reader.run(&install.replace("REGISTRY", "localhost")).await?;
    let webhook = reader.run("kubectl get deploy/nsclass-webhook -n nsclass-system -o yaml").await?;
    says(&webhook, &["image: localhost/nsclass:", "- name: registry-login"])
}

#[tokio::test]
async fn the_recipe_for_argo_cd_lets_its_server_impersonate_the_account_of_a_project() -> Result<()> {
    let (cp, _) = Operator::shared().await?;
    ensure_namespace(&cp.admin(), "argocd").await?;
    Reader::at(cp).await?.follow("reference/argo-cd.md", "## Turn impersonation on").await?;
    ensure_argocd_server_impersonates_only(cp, "argocd", "argocd-application-controller").await
}

#[tokio::test]
async fn c148_after_the_command_for_an_earlier_tool_a_dropped_field_goes_and_its_other_values_stay() -> Result<()> {
    let world = Stage::open("c148-hold").await?;
    let account = |annotations: Value| json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "deployer", "annotations": annotations } });
    let edit = async |annotations| {
        let class = world.class("std", json!({ "adoption": "Adopt", "resources": [account(annotations)] })).await?;
        follows(&world, "pay", &class).await
    };
    world.namespace("pay").create().await?;
    let accounts = objects(&world, "pay", "v1", "ServiceAccount", "serviceaccounts");
    let deployed = Patch::Apply(account(json!({ "cloud-role": "admin", "owner": "team" })));
    accounts.patch("deployer", &PatchParams::apply("old-tool"), &deployed).await?;
    world.join("pay", "std").await?;
    edit(json!({ "cloud-role": "admin" })).await?;

    Reader::at(world.cp).await?.follow("reference/rare-changes.md", "## End the hold of an earlier tool").await?;
    edit(json!({})).await?;

    let annotations = json!(accounts.get("deployer").await?.metadata.annotations);
    ensure!(annotations["cloud-role"].is_null() && annotations["owner"] == "team", "{annotations}");
    Ok(())
}

#[tokio::test]
async fn the_first_pages_show_what_they_describe_in_the_playground_and_undo_their_experiments() -> Result<()> {
    let _slot = ControlPlane::reserve().await?;
    let playground = Program::named("demo").arg("--play").start().await?;
    let invitation = async || {
        playground.ensure_running()?;
        let said = playground.stdout()?;
        says(&said, &["first-class.md"]).map(|()| said)
    };
    // It starts a control plane, the policies and the operator, and each of these may take its time.
    let said = eventually_within(3 * GENEROUS, "the playground is open", invitation).await?;
    says(&said, &["Dashboard: http://127.0.0.1:"])?;
    let commands: Vec<&str> = said.lines().filter_map(|line| line.trim_start().strip_prefix("$ ")).collect();
    let [export, to_try @ ..] = &commands[..] else { anyhow::bail!("{said}") };
    // The tools come only from that line.
    let (dir, path) = (ScratchDir::new("nsclass-reader-")?, env::var_os("PATH").unwrap_or_default());
    let reader = Reader { dir, path, kubeconfig: PathBuf::new(), profile: (*export).to_owned() };

    let expected = ["payments", "Group payments", "denied request", "requests.storage: 100Gi", "no changes made"];
    ensure!(to_try.len() == expected.len(), "{said}");
    for (command, words) in to_try.iter().zip(expected) {
        says(&reader.run(&format!("export KUBE_EDITOR=true\n(\n{command}\n) 2>&1 || true")).await?, &[words])?;
    }
    for page in ["first-class", "tutorial", "classes", "variables", "access", "copies", "change", "rollouts"] {
        reader.read(page).await.with_context(|| format!("{page}.md"))?;
    }
    // What is left is what later pages build on.
    let left = "kubectl get nsc,namespace -o name; kubectl get namespace checkout -o jsonpath={.metadata.annotations}";
    let left = reader.run(left).await?;
    ensure!(["/team\n", "pull-secret", "billing", "platform", "except"].iter().all(|it| !left.contains(it)), "{left}");
    reader.run("nsclass explain checkout").await.map(drop)
}

#[tokio::test]
async fn deploy_local_installs_a_new_image_each_time_and_only_in_kind_or_minikube() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let reader = Reader::at(&cp).await?;
    program::path("deploy-local".to_owned()).await?;
    reader.run(LOCAL_STAND_INS).await?;
    let deploy = async |context: &str| {
        let choose = format!("kubectl config rename-context $(kubectl config current-context) {context} >&2");
        reader
            .run(&format!("{choose}\n: >calls\nPATH=$PWD/bin:$PATH deploy-local 2>&1 || echo refused\ncat calls"))
            .await
    };
    for context in ["production", "kind-other"] {
        let said = deploy(context).await?;
        ensure!(said.contains("is not a running cluster") && said.ends_with("refused\n"), "{said}");
    }
    reader.run("touch no-engine").await?;
    says(&deploy("kind-stopped").await?, &["the engine is down", "refused"])?;
    reader.run("rm no-engine").await?;
    for (context, fault) in [("kind-dev", "no-buildx"), ("minikube", "broken")] {
        reader.run(&format!("touch {fault}")).await?;
        let said = deploy(context).await?;
        ensure!(said.contains("docker failed") && said.ends_with("refused\n"), "{said}");
        ensure!(said.contains("install the package docker-buildx") == (fault == "no-buildx"), "{said}");
        reader.run(&format!("rm {fault}")).await?;
    }
    let mut images = Vec::new();
    for (context, load) in [("kind-dev", "load docker-image --name dev"), ("minikube", "image load --profile minikube")]
    {
        let said = deploy(context).await?;
        ensure!(!said.contains("refused\n"), "{said}");
        let image =
            reader.run("kubectl get deploy/nsclass-webhook -n nsclass-system -o jsonpath='{.spec..image}'").await?;
        ensure!(
            said.contains(&format!("-t {image} ")) && said.ends_with(&format!("{load} {image}\n")),
            "{image}: {said}"
        );
        images.push(image);
    }
    ensure!(images[0] != images[1], "{images:?}");
    Ok(())
}

#[tokio::test]
async fn the_api_server_and_the_webhook_accept_every_manifest_of_the_guide() -> Result<()> {
    let (cp, _) = Operator::shared().await?;
    ensure_namespace(&cp.admin(), "pay").await?;
    ensure_namespace(&cp.admin(), "blue").await?;
    let judged = crate::helpers::webhook::Stage::open("guide").await?;
    let mut count = 0;
    for page in pages()?.into_iter().chain([PathBuf::from(ROOT).join("README.md")]) {
        for manifests in blocks(&fs::read_to_string(&page)?, "yaml") {
            let options = serde_saphyr::options! { legacy_octal_numbers: true };
            let documents: Vec<Value> = serde_saphyr::from_multiple_with_options(&manifests, options)
                .with_context(|| format!("{}:\n{manifests}", page.display()))?;
            let is_object = |it: &&Value| it["kind"].as_str().is_some_and(|kind| !UNSERVED_KINDS.contains(&kind));
            for object in documents.iter().filter(is_object) {
                count += 1;
                ensure_accepted(&cp.admin(), object).await.with_context(|| page.display().to_string())?;
                if object["kind"] == "NamespaceClass" {
                    // The webhook judges only classes with the prefix of its test.
                    let mut class = object.clone();
                    class["metadata"]["name"] = judged.name("class").into();
                    ensure_accepted(&judged.client(), &class)
                        .await
                        .with_context(|| format!("{}: {object}", page.display()))?;
                }
            }
        }
    }
    ensure!(count > 20, "only {count} manifests were found");
    Ok(())
}

/// Runs commands as a reader of the guide would, in a directory with the repository's `deploy`.
pub(crate) struct Reader {
    dir: ScratchDir,
    path: OsString,
    kubeconfig: PathBuf,
    /// Runs before the commands.
    profile: String,
}

impl Reader {
    pub(crate) async fn at(cp: &ControlPlane) -> Result<Self> {
        let dir = ScratchDir::new("nsclass-reader-")?;
        symlink(fs::canonicalize(ROOT)?.join("deploy"), dir.path().join("deploy"))?;
        let mut path = vec![assets::find(&assets::HELM)?, assets::find(&assets::KUBECTL)?];
        path.extend(program::path("nsclass".to_owned()).await?.parent().map(Into::into));
        path.extend(env::split_paths(&env::var_os("PATH").unwrap_or_default()));
        Ok(Self {
            dir,
            path: env::join_paths(path)?,
            kubeconfig: cp.kubeconfig("reader", &Identity::Admin)?,
            profile: String::new(),
        })
    }

    /// Goes through a page in order. It saves its classes and runs its commands, which must print what the page shows.
    async fn read(&self, page: &str) -> Result<()> {
        self.read_text(&fs::read_to_string(PathBuf::from(ROOT).join(format!("docs/{page}.md")))?).await
    }

    /// The same for a part of a page.
    pub(super) async fn read_text(&self, markdown: &str) -> Result<()> {
        for (language, block) in all_blocks(markdown) {
            match &*language {
                "yaml"
                    if ["kind: NamespaceClass\n", "kind: NamespaceTeam\n"].iter().any(|kind| block.contains(kind)) =>
                {
                    self.save(&block)?;
                }
                "sh" => drop(self.run(&block).await?),
                "console" => {
                    for (command, shown) in block.split("$ ").filter_map(|part| part.split_once('\n')) {
                        eventually(command, async || self.prints(command, shown).await).await?;
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// `…` stands for any text, and ages do not count.
    async fn prints(&self, command: &str, shown: &str) -> Result<()> {
        let is_age = |word: &&str| word.strip_suffix('s').is_some_and(|seconds| seconds.parse::<u8>().is_ok());
        let spaced = |text: &str| text.split_whitespace().filter(|word| !is_age(word)).collect::<Vec<_>>().join(" ");
        let printed = spaced(&self.run(&format!("set +x\n{command} 2>&1 || true")).await?);
        ensure!(shown.split(['…', '\n']).all(|part| printed.contains(&spaced(part))), "{printed}");
        Ok(())
    }

    fn save(&self, class: &str) -> Result<()> {
        let object: Value = serde_saphyr::from_str(class)?;
        let name = object["metadata"]["name"].as_str().context("a class without a name")?;
        Ok(fs::write(self.dir.path().join(format!("{name}.yaml")), class)?)
    }

    /// Saves each class below a heading as `NAME.yaml`, and runs the commands below it.
    async fn follow(&self, page: &str, heading: &str) -> Result<()> {
        let text = fs::read_to_string(PathBuf::from(ROOT).join("docs").join(page))?;
        let (_, text) = text.split_once(heading).with_context(|| format!("{page} has no heading {heading}"))?;
        for class in blocks(text, "yaml").iter().filter(|yaml| yaml.contains("kind: NamespaceClass\n")) {
            self.save(class)?;
        }
        let commands = blocks(text, "sh").concat().replace("NAMESPACE", "payments").replace("REGISTRY", "localhost");
        let commands = commands.replace("cargo run --bin nsclass --", "nsclass");
        let runs_here = |line: &&str| !SKIPPED.iter().any(|program| line.trim_start().starts_with(program));
        let commands = commands.lines().filter(runs_here).collect::<Vec<_>>().join("\n");
        ensure!(!commands.is_empty(), "{page} has no commands");
        self.run(&commands).await.map(drop).with_context(|| page.to_owned())
    }

    /// Saves the files of the recipes, and runs each block of commands. It must print the text that follows it. `cargo interop` has the
    /// recipe for Flux.
    async fn cook(&self, cp: &ControlPlane) -> Result<()> {
        cp.apply_yaml(STAND_INS).await?;
        self.run("kubectl wait crd/appprojects.argoproj.io --for=condition=Established").await?;
        let page = fs::read_to_string(PathBuf::from(ROOT).join("docs/recipes.md"))?;
        for file in [blocks(&page, "yaml"), blocks(&page, "gotmpl")].concat() {
            let Some((name, text)) = file.strip_prefix("# ").and_then(|file| file.split_once('\n')) else { continue };
            let path = self.dir.path().join(name);
            fs::create_dir_all(path.parent().context("no directory")?)?;
            fs::write(path, text)?;
        }
        let (commands, outputs) = (blocks(&page, "sh"), blocks(&page, "text"));
        ensure!(commands.len() == outputs.len() && commands.len() >= 5, "each block of commands needs its output");
        for (commands, output) in commands.iter().zip(outputs) {
            let printed = self.run(commands).await?;
            ensure!(printed.contains(output.trim_end()), "{commands}\n{printed}");
        }
        Ok(())
    }

    /// Runs commands in a shell until one fails, and returns their output. Helm skips the hooks of the chart, because they are pods.
    pub(crate) async fn run(&self, commands: &str) -> Result<String> {
        let script =
            format!("{}\nset -euxo pipefail\nhelm() {{ command helm \"$@\" --no-hooks; }}\n{commands}", self.profile);
        let mut bash = Command::new("bash");
        bash.args(["-c", &script]).current_dir(self.dir.path()).env("PATH", &self.path);
        let output = bash.env("KUBECONFIG", &self.kubeconfig).env("HOME", self.dir.path()).output().await?;
        let (printed, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        ensure!(output.status.success(), "{printed}\n{errors}");
        Ok(printed.into_owned())
    }
}
