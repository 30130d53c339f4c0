//! Each command that a page offers for a reason ends that reason, with the default values of the chart (class.md C101).

use anyhow::{Result, ensure};
use nsclass_testkit::{ControlPlane, Identity, eventually, http_get};
use serde_json::{Value, json};

use super::stage::Dashboard;
use crate::guide::{everyday::install, followed::Reader};

struct Admin {
    shell: Reader,
    dashboard: Dashboard,
}

fn quota(pods: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": { "hard": { "pods": pods } } })
}

fn budget() -> Value {
    json!({ "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": { "name": "a" } })
}

impl Admin {
    async fn run(&self, commands: &str) -> Result<String> {
        self.shell.run(&format!("export KUBECONFIG='{}'\n{commands}", self.dashboard.kubeconfig.display())).await
    }

    async fn apply(&self, kind: &str, name: &str, spec: Value) -> Result<()> {
        let object =
            json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": kind, "metadata": { "name": name }, "spec": spec });
        self.run(&format!("kubectl apply -f - <<<'{object}'")).await.map(drop)
    }

    async fn class(&self, name: &str, spec: Value) -> Result<()> {
        self.apply("NamespaceClass", name, spec).await
    }

    /// Creates a namespace with these labels, and waits until it is ready.
    async fn namespace(&self, name: &str, labels: &str) -> Result<()> {
        self.run(&format!("kubectl create namespace {name}; kubectl label namespace {name} {labels}")).await?;
        self.until(&format!("nscb/{name}"), "BindingRecorded", true).await
    }

    async fn until(&self, object: &str, reason: &str, is_there: bool) -> Result<()> {
        eventually(format!("{object} says {reason}: {is_there}"), async || {
            let reasons =
                self.run(&format!("kubectl get {object} -o jsonpath='{{.status.conditions[*].reason}}'")).await?;
            ensure!(reasons.split(' ').any(|said| said == reason) == is_there, "{reasons}");
            Ok(())
        })
        .await
    }

    /// The commands of a page, apart from those that it offers to look closer.
    async fn commands(&self, path: &str, words: &str) -> Result<String> {
        eventually(format!("{path} offers a command with {words}"), async || {
            let (_, page) = http_get(self.dashboard.listens, &format!("{}{path}", self.dashboard.root)).await?;
            let copied = page.split("data-copy=\"").skip(1).filter_map(|rest| rest.split('"').next());
            let commands: Vec<&str> = copied
                .filter(|command| !command.starts_with("nsclass explain") && !command.starts_with("nsclass check"))
                .collect();
            ensure!(commands.iter().any(|command| command.contains(words)), "{page}");
            Ok(commands.join("\n").replace("&quot;", "\"").replace("VALUE", "5"))
        })
        .await
    }

    /// Waits for the reason of a class or a namespace, runs all commands of its page, and sees the reason go.
    async fn repairs(&self, object: &str, reason: &str, words: &str) -> Result<()> {
        self.until(object, reason, true).await?;
        let path = object.replace("nscb/", "/namespaces/").replace("nsc/", "/classes/");
        self.run(&self.commands(&path, words).await?).await?;
        self.until(object, reason, false).await
    }

    async fn repair_namespaces(&self) -> Result<()> {
        self.run("kubectl create namespace shop; kubectl label namespace shop nsclass.io/name=tenatn").await?;
        self.repairs("nscb/shop", "ClassNotFound", "nsclass.io/name=tenant").await?;
        self.until("nscb/shop", "BindingRecorded", true).await?;

        self.apply("NamespaceTeam", "heron", json!({ "inputs": { "pods": "lots" } })).await?;
        for (mistake, reason, words) in [
            ("kubectl label namespace shop nsclass.io/name-", "OptingOut", "kubectl label"),
            ("nsclass suspend -n shop", "Suspended", "resume --namespace shop"),
            ("nsclass suspend base", "Suspended", "resume base"),
            ("kubectl label namespace shop nsclass.io/team=heron", "RenderFailed", "patch namespaceteam"),
            ("kubectl annotate namespace shop var.nsclass.io/pods=lots", "RenderFailed", "kubectl annotate"),
            ("kubectl label namespace shop var.nsclass.io/pods=6", "RenderFailed", "patch namespace"),
        ] {
            self.run(mistake).await?;
            self.repairs("nscb/shop", reason, words).await?;
            self.until("nscb/shop", "BindingRecorded", true).await?;
        }

        self.run("nsclass suspend base").await?;
        self.repairs("nsc/tenant", "Suspended", "resume base").await?;
        self.class("tenant", json!({ "includes": ["base"], "optOutDelay": "1h", "resources": [budget()] })).await?;
        self.repairs("nscb/shop", "Forbidden", "rbac-check").await?;
        self.until("nscb/shop", "BindingRecorded", true).await
    }

    async fn save_objects_of_deleted_class(&self) -> Result<()> {
        self.run("kubectl delete namespaceclass tenant --wait=false").await?;
        self.dashboard.says("/", &["Needs attention", "will be deleted at"]).await?;
        self.dashboard.says("/classes/tenant", &["shop", "create the class again"]).await?;
        self.repairs("nscb/shop", "OptingOut", "nsclass.io/suspend=true").await?;
        self.dashboard.says("/namespaces/shop", &["create it again, and then resume"]).await
    }

    async fn repair_rollouts(&self) -> Result<()> {
        let spec = |pods: &str, paused: bool| {
            let canary = json!({ "matchLabels": { "var.nsclass.io/stage": "canary" } });
            json!({ "resources": [quota(pods)], "rollout": { "canary": canary, "pause": "0s", "paused": paused } })
        };
        self.class("staged", spec("1", false)).await?;
        for index in 0..5 {
            self.namespace(&format!("staged-{index}"), "nsclass.io/name=staged").await?;
        }

        self.class("staged", spec("2", false)).await?;
        self.repairs("nsc/staged", "RolloutHalted", "rollout promote").await?;
        self.until("nsc/staged", "RolledOut", true).await?;
        self.run("kubectl label namespace staged-0 var.nsclass.io/stage=canary").await?;
        self.class("staged", spec("{{ .Namespace.Labels.var.nsclass.io/missing }}", false)).await?;
        self.repairs("nsc/staged", "RolloutHalted", "rollout undo").await?;
        self.until("nsc/staged", "RolledOut", true).await?;
        self.class("staged", spec("3", true)).await?;
        self.repairs("nsc/staged", "RolloutPaused", "rollout resume").await?;
        self.until("nsc/staged", "RolledOut", true).await?;

        let mut without_quota = spec("3", false);
        without_quota["resources"] = json!([budget()]);
        self.class("staged", without_quota).await?;
        self.repairs("nsc/staged", "RemovalsPaced", "allow-removals").await
    }
}

#[tokio::test]
async fn c101_the_command_for_each_reason_ends_that_reason() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let shell = Reader::at(&cp).await?;
    let _operator = install(&cp, &shell).await?;
    let admin = Admin { shell, dashboard: Dashboard::start(&cp, &Identity::Admin).await? };
    let inputs = json!({ "pods": { "type": "integer", "default": 1 } });
    admin.class("base", json!({ "inputs": inputs, "resources": [quota("{{ .Inputs.pods }}")] })).await?;
    admin.class("tenant", json!({ "includes": ["base"], "optOutDelay": "1h" })).await?;
    admin.run("nsclass rbac-check --for-apply | kubectl apply -f -").await?;

    admin.repair_namespaces().await?;
    admin.save_objects_of_deleted_class().await?;
    admin.repair_rollouts().await?;

    admin.run("kubectl annotate lease -n nsclass-system --all nsclass.io/released=true").await?;
    admin.run(&admin.commands("/", "nsclass release --undo").await?).await?;
    // The leader has exited, and nothing restarts it here. But the page no longer blames the release.
    admin.dashboard.says("/", &["no controller leads. "]).await
}
