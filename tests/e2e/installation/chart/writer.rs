//! Write-back as a process of its own, under the account that the chart gives it (folders.md F68).

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::{
    Api,
    api::{Patch, PatchParams},
};
use nsclass_shared::api::GitProvider;
use nsclass_testkit::{
    ControlPlane, Exclusive, GENEROUS, Identity, Operator, Program, World, eventually,
    git_server::{Https, Origin, Right, SETTINGS},
    helm::{Helm, RELEASE},
    nsclass,
    replica::leases,
    says,
};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{
    installed::helm,
    stage::Rendered,
    values::{FILES, WRITER},
};

const LEASE: &str = "nsclass-writeback-default";
const FILE: &str = "apps/settings.yaml";
/// No webhook runs here.
const VALUES: [&str; 6] = [
    "writeback.enabled=true",
    "writeback.deployment.enabled=true",
    r#"rbac.kinds=[{ "apiGroups": [""], "resources": ["configmaps"] }]"#,
    r#"webhook={ "failurePolicy": "Ignore", "url": "https://127.0.0.1:9" }"#,
    r#"certificates.source="Files""#,
    FILES,
];
const CONNECTED: &str = r#"
{ apiVersion: v1, kind: Secret, metadata: { name: git, namespace: pay }, stringData: { username: robot, password: opens-sesame, ca.crt: $CA } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: watched, labels: { rbac.nsclass.io/aggregate-to-writeback: "true" } }
rules: [{ apiGroups: [""], resources: [configmaps], verbs: [get, list, watch] }]
---
apiVersion: nsclass.io/v1alpha1
kind: GitProvider
metadata: { name: origin, namespace: pay }
spec: { url: "$URL", secretRef: { name: git }, commit: { window: 1s } }
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: { name: apps, namespace: pay }
spec: { providerRef: { name: origin }, branch: main, path: apps }
---
apiVersion: nsclass.io/v1alpha1
kind: WatchRule
metadata: { name: maps, namespace: pay }
spec: { targetRef: { name: apps }, author: { user: test-admin, groups: ["system:masters"] }, rules: [{ apiGroups: [""], resources: [configmaps] }] }
"#;
const SECRETS: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: nsclass-writeback, namespace: pay }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: nsclass-default-writeback-secrets }
subjects: [{ kind: ServiceAccount, namespace: nsclass-system, name: nsclass-writeback }]
";

struct Stage {
    cp: Exclusive,
    origin: Origin,
    _server: Https,
    copies: TempDir,
}

impl Stage {
    /// The chart, and the namespace `pay` that is connected to a folder. No process runs yet.
    async fn open() -> Result<Self> {
        let origin = Origin::with(&[
            ("apps/kustomization.yaml", "namespace: pay\nresources:\n- settings.yaml\n"),
            (FILE, SETTINGS),
        ])?;
        let (cp, server) = (ControlPlane::exclusive_without_crds().await?, Https::start(&origin).await?);
        server.admit("robot", "opens-sesame", Right::Write);
        let connected = CONNECTED.replace("$URL", &server.url()).replace("$CA", &json!(server.ca()).to_string());
        let stage = Self { cp, origin, _server: server, copies: tempfile::tempdir()? };
        let admin = Helm::find()?.on(stage.cp.kubeconfig("helm", &Identity::Admin)?);
        helm(&admin, &["install"], RELEASE, &VALUES)?;
        stage.cp.apply_yaml("{ apiVersion: v1, kind: Namespace, metadata: { name: pay } }").await?;
        stage.put("one", "info").await?;
        stage.put("two", "info").await?;
        eventually("the kinds are served", async || stage.cp.apply_yaml(&connected).await).await?;
        Ok(stage)
    }

    async fn start(&self, role: &str) -> Result<Operator> {
        let account = if role == "writeback" { "nsclass-writeback" } else { "nsclass-controller" };
        let kubeconfig = self.cp.kubeconfig(role, &self.cp.service_account(RELEASE[1], account).await?)?;
        let mut config: Value = serde_saphyr::from_str(&Rendered::with(&VALUES)?.config()?)?;
        config["writeback"] =
            json!({ "enabled": true, "allowLocal": true, "directory": self.copies.path().join(role) });
        Operator::start_with(kubeconfig, &config.to_string(), &[format!("--role={role}")]).await
    }

    async fn put(&self, name: &str, level: &str) -> Result<()> {
        let map = Patch::Apply(
            json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name }, "data": { "level": level } }),
        );
        Api::<ConfigMap>::namespaced(self.cp.admin(), "pay")
            .patch(name, &PatchParams::apply("kubectl-edit"), &map)
            .await?;
        Ok(())
    }

    async fn is_pushed(&self, words: &[&str]) -> Result<()> {
        eventually(format!("the file has {words:?}"), async || says(&self.origin.files()?[FILE], words)).await
    }

    /// Waits until a process has compared the folder, and sees that it pushes an edit.
    async fn writes(&self, level: &str) -> Result<()> {
        let targets = Api::<nsclass_shared::api::GitTarget>::namespaced(self.cp.admin(), "pay");
        eventually("the target is ready", async || {
            says(&json!(targets.get("apps").await?.status).to_string(), &["\"Pushed\""])
        })
        .await?;
        self.put("one", level).await?;
        self.is_pushed(&[&format!("level: {level}")]).await
    }

    async fn holder(&self) -> Result<Option<String>> {
        Ok(leases(&self.cp).get(LEASE).await?.spec.and_then(|spec| spec.holder_identity))
    }
}

#[test]
fn f68_the_chart_refuses_write_back_without_its_deployment_and_names_the_steps() -> Result<()> {
    let said = Helm::find()?.template(&["writeback.enabled=true"])?;

    ensure!(!said.is_success);
    let link = "docs/reference/rare-changes.md#move-write-back-out-of-the-controller";
    says(&said.complaints, &["set writeback.deployment.enabled", link])?;
    says(include_str!("../../../../docs/reference/rare-changes.md"), &["## Move write-back out of the controller\n"])
}

#[tokio::test]
async fn f68_a_writer_needs_a_role_for_secrets_delays_no_class_and_stops_at_a_release() -> Result<()> {
    let stage = Stage::open().await?;
    let controller = stage.start("controller").await?;
    let secrets = Api::<Secret>::namespaced(stage.cp.admin(), RELEASE[1]);
    eventually("the controller creates the key", async || Ok(secrets.get("nsclass-agreed-default").await?)).await?;
    let writer = stage.start("writeback").await?;
    let providers = Api::<GitProvider>::namespaced(stage.cp.admin(), "pay");
    let remedy = "--resource-name git && kubectl create rolebinding nsclass-writeback-git -n pay --role nsclass-writeback-git --serviceaccount nsclass-system:nsclass-writeback";
    eventually("the provider says what to do", async || {
        says(&json!(providers.get("origin").await?.status).to_string(), &[remedy])
    })
    .await?;
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": { "name": "git", "namespace": "pay" },
        "rules": [{ "apiGroups": [""], "resources": ["secrets"], "resourceNames": ["git"], "verbs": ["get"] }],
    });
    let binding = SECRETS.replace("ClusterRole, name: nsclass-default-writeback-secrets", "Role, name: git");
    stage.cp.apply_yaml(&format!("{role}\n---{binding}")).await?;
    stage.writes("first").await?;
    let requests = stage.cp.audit().all().await?.by_agent("nsclass-controller");
    let of_tenant = requests.on("secrets").in_namespace("pay");
    ensure!(of_tenant.iter().all(|request| request.user.ends_with(":nsclass-writeback")), "{of_tenant}");
    let denied = requests.filter(|request| request.code == 403 && request.namespace != "pay");
    ensure!(denied.is_empty(), "{denied}");
    ensure!(writer.metric("nsclass_leader").await.is_err() && writer.metric("nsclass_writeback_leader").await? > 0.5);
    ensure!(controller.metric("nsclass_writeback_leader").await? < 0.5);

    let check = Program::named("nsclass")
        .args(["check", "--timeout", "10"])
        .env("KUBECONFIG", stage.cp.kubeconfig("check", &Identity::Admin)?);
    let passed = ["policies are installed", "the controller has its own", "the writer has its own", " writes back"];
    says(&check.exits_with(1).await?, &passed)?;

    writer.program().terminate().await?;
    let world = World::new(&stage.cp, "f68");
    world
        .class(
            "std",
            json!({ "resources": [{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" } }] }),
        )
        .await?;
    world.namespace("new").of_class("std").create().await?;
    world.ready("new", "std").await?;

    let writer = stage.start("writeback").await?;
    nsclass(&stage.cp, &["release"]).await?;
    ensure!(stage.holder().await?.is_none());
    writer.program().wait(GENEROUS).await?;
    says(&writer.log()?, &["the instance is released"])
}

#[test]
fn f68_only_the_pods_of_the_writer_have_its_image_its_volumes_and_the_audit_port() -> Result<()> {
    let rendered = Rendered::with(WRITER)?;
    let text = |kind: &str, name: &str| anyhow::Ok(rendered.get(kind, name)?["spec"].to_string());
    says(
        &text("Deployment", "nsclass-writeback")?,
        &[
            "--role=writeback",
            "nsclass:writeback",
            "/var/lib/nsclass/writeback",
            "9444",
            r#""shareProcessNamespace":true"#,
        ],
    )?;
    says(&text("NetworkPolicy", "nsclass-writeback")?, &["audit"])?;
    for service in ["nsclass-audit", "nsclass-writeback-metrics"] {
        says(&text("Service", service)?, &["\"writeback\""])?;
    }
    let controller = text("Deployment", "nsclass-controller")? + &text("NetworkPolicy", "nsclass-controller")?;
    ensure!(
        controller.contains("--role=controller") && !controller.contains("writeback") && !controller.contains("audit"),
        "{controller}"
    );
    Ok(())
}
