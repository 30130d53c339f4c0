//! A cluster with a little of everything, and a dashboard.

use std::{fs, net::SocketAddr, path::PathBuf, sync::Arc};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::{
    Api,
    api::{Patch, PatchParams, PostParams},
};
use nsclass_testkit::{
    Browser, ControlPlane, Identity, OPERATOR_NAMESPACE, Operator, OperatorOptions, PATIENT_LEADER, Program,
    audit::Mark, eventually, http_get, lacks,
};
use serde_json::{Value, json};

/// Namespaces of the class `team-standard`.
const TEAMS: [&str; 14] = [
    "accounts",
    "billing",
    "catalog",
    "checkout",
    "fraud",
    "inventory",
    "invoices",
    "payments",
    "pricing",
    "refunds",
    "reports",
    "returns",
    "search",
    "shipping",
];
/// Namespaces of the class `batch`.
const BATCH: [&str; 5] = ["exports", "forecasts", "imports", "mailings", "snapshots"];

/// What the tests share.
pub(super) struct Stage {
    pub(super) cp: &'static ControlPlane,
    pub(super) dashboard: Dashboard,
    /// When the dashboard started.
    pub(super) start: Mark,
    _operator: Operator,
}

/// A running `nsclass dashboard`.
pub(super) struct Dashboard {
    pub(super) program: Program,
    pub(super) listens: SocketAddr,
    /// What all paths begin with.
    pub(super) root: String,
    pub(super) kubeconfig: PathBuf,
}

impl Dashboard {
    pub(super) async fn start(cp: &ControlPlane, user: &Identity) -> Result<Self> {
        Self::on_port(cp, user, 0).await
    }

    pub(super) async fn on_port(cp: &ControlPlane, user: &Identity, port: u16) -> Result<Self> {
        let name = if *user == Identity::Admin { "dashboard-admin" } else { "dashboard-tenant" };
        let kubeconfig = cp.kubeconfig(name, user)?;
        // The name of the context is in the pictures.
        fs::write(&kubeconfig, fs::read_to_string(&kubeconfig)?.replace("nsclass-tests", "production"))?;
        let program = Program::named("nsclass")
            .args(["dashboard", &format!("--port={port}")])
            .env("KUBECONFIG", &kubeconfig)
            .start()
            .await?;
        let address = program.eventually("the dashboard prints its address", async || {
            let said = program.stdout()?;
            Ok(said.split_whitespace().find_map(|word| word.strip_prefix("http://")).context("no address")?.to_owned())
        });
        let address = address.await?;
        let (listens, root) = address.trim_end_matches('/').split_once('/').context("no token")?;
        Ok(Self { program, listens: listens.parse()?, root: format!("/{root}"), kubeconfig })
    }

    pub(super) fn address(&self, path: &str) -> String {
        format!("http://{}{}{path}", self.listens, self.root)
    }

    /// Waits until a page contains all of these texts.
    pub(super) async fn says(&self, path: &str, texts: &[&str]) -> Result<()> {
        eventually(format!("the page {path}"), async || {
            let (_, page) = http_get(self.listens, &format!("{}{path}", self.root)).await?;
            let missing: Vec<_> = texts.iter().filter(|text| !page.contains(**text)).collect();
            ensure!(missing.is_empty(), "{missing:?} are not in: {page}");
            Ok(())
        })
        .await
    }
}

impl Stage {
    pub(super) async fn shared() -> Result<Arc<Self>> {
        let cp = ControlPlane::shared("dashboard").await?;
        cp.once("stage", async || Self::start(cp).await).await
    }

    /// A browser with this page. `None` if the machine has none.
    pub(super) async fn browser(&self, path: &str) -> Result<Option<Browser>> {
        if lacks(nsclass_testkit::browser::programs()) {
            return Ok(None);
        }
        let browser = Browser::start().await?;
        browser.open(&self.dashboard.address(path)).await?;
        Ok(Some(browser))
    }

    async fn start(cp: &'static ControlPlane) -> Result<Self> {
        let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
        let operator = Operator::start(cp, options).await?;
        let config = json!({
            "metadata": { "name": "nsclass", "labels": { "app.kubernetes.io/name": "nsclass" } }, "data": { "nsclass.yaml": "{}" },
        });
        let maps: Api<ConfigMap> = Api::namespaced(cp.admin(), OPERATOR_NAMESPACE);
        maps.create(&PostParams::default(), &serde_json::from_value(config)?).await?;
        webhook_endpoint(cp, true).await?;
        let start = cp.audit().mark().await?;
        let dashboard = Dashboard::start(cp, &Identity::Admin).await?;
        let stage = Self { cp, dashboard, start, _operator: operator };
        stage.classes().await?;
        for name in TEAMS {
            stage.namespace(name, &json!({ "nsclass.io/name": "team-standard", "team": "shop" })).await?;
        }
        for name in BATCH {
            stage.namespace(name, &json!({ "nsclass.io/name": "batch" })).await?;
        }
        stage.namespace("playground", &json!({ "nsclass.io/name": "sandbox" })).await?;
        stage.namespace("old-shop", &json!({ "nsclass.io/name": "sandbox" })).await?;
        // A variable without a value, and a class that does not exist.
        stage.namespace("newsletter", &json!({ "nsclass.io/name": "team-standard" })).await?;
        stage.namespace("prototype", &json!({ "nsclass.io/name": "sandbx" })).await?;
        // An object of another client.
        stage.namespace("ledger", &json!({ "team": "shop" })).await?;
        let about = json!({ "metadata": { "name": "about" }, "data": { "owner": "Ann" } });
        let by_hand = PostParams { field_manager: Some("kubectl-create".to_owned()), ..PostParams::default() };
        let maps: Api<ConfigMap> = Api::namespaced(cp.admin(), "ledger");
        maps.create(&by_hand, &serde_json::from_value(about)?).await?;
        stage.namespace("ledger", &json!({ "nsclass.io/name": "team-standard", "team": "shop" })).await?;
        stage.live_on().await?;
        Ok(stage)
    }

    /// What happens after the namespaces have their classes.
    async fn live_on(&self) -> Result<()> {
        self.dashboard.says("/namespaces?state=ready", &["payments", "playground", "old-shop", "snapshots"]).await?;
        let theirs = json!({ "apiVersion": "v1", "kind": "ConfigMap", "data": { "note": "ask Ann first" } });
        let maps: Api<ConfigMap> = Api::namespaced(self.cp.admin(), "payments");
        maps.patch("about", &PatchParams::apply("kubectl-edit"), &Patch::Apply(theirs)).await?;
        let except =
            json!({ "metadata": { "annotations": { "nsclass.io/except": "NetworkPolicy/allow-dns,Role/gone" } } });
        Api::<Namespace>::all(self.cp.admin()).patch("search", &PatchParams::default(), &Patch::Merge(except)).await?;
        let no_admins = json!({ "nsclass.io/name": "team-standard", "team": "shop", "var.nsclass.io/admins": "" });
        self.namespace("returns", &no_admins).await?;
        self.namespace("old-shop", &json!({})).await?;
        self.class("batch", &batch("40")).await?;
        self.dashboard.says("/classes/batch", &["of 5 namespaces have the latest revision"]).await?;
        self.dashboard.says("/namespaces?state=leaving", &["old-shop"]).await?;
        self.dashboard.says("/namespaces?state=failing", &["ledger", "newsletter", "prototype"]).await
    }

    async fn classes(&self) -> Result<()> {
        let policy = |name: &str, spec: Value| json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": name }, "spec": spec });
        let limits = json!([{ "type": "Container", "default": { "memory": "512Mi" } }]);
        let baseline = json!({ "resources": [
            policy("default-deny", json!({ "podSelector": {}, "policyTypes": ["Ingress", "Egress"] })),
            policy("allow-dns", json!({ "podSelector": {}, "policyTypes": ["Egress"], "egress": [{ "ports": [{ "protocol": "UDP", "port": 53 }] }] })),
            quota("compute", "200"),
            { "apiVersion": "v1", "kind": "LimitRange", "metadata": { "name": "defaults" }, "spec": { "limits": limits } },
        ] });
        self.class("baseline", &baseline).await?;
        let about = |data: Value| json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": data });
        let team = json!({ "team": "{{ .Namespace.Labels.team }}" });
        let inputs =
            json!({ "admins": { "default": "shop-devs", "description": "The group that administers the namespace" } });
        let admins = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": { "name": "admins", "annotations": { "nsclass.io/when": ".Inputs.admins" } },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "admin" },
            "subjects": [{ "kind": "Group", "name": "{{ .Inputs.admins }}" }],
        });
        let rollout = json!({ "canary": { "matchLabels": { "kubernetes.io/metadata.name": "bill*" } } });
        self.class(
            "team-standard",
            &json!({ "includes": ["baseline"], "rollout": rollout, "inputs": inputs, "resources": [about(team), admins] }),
        )
        .await?;
        let sandbox =
            json!({ "optOutDelay": "12h", "resources": [quota("compute", "10"), about(json!({ "kind": "sandbox" }))] });
        self.class("sandbox", &sandbox).await?;
        self.class("batch", &batch("20")).await
    }

    async fn class(&self, name: &str, spec: &Value) -> Result<()> {
        let class = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": spec });
        self.cp.apply_yaml(&class.to_string()).await.map(drop)
    }

    /// Creates a namespace, or replaces its labels.
    pub(super) async fn namespace(&self, name: &str, labels: &Value) -> Result<()> {
        let namespace =
            json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": labels } });
        let api: Api<Namespace> = Api::all(self.cp.admin());
        api.patch(name, &PatchParams::apply("tests").force(), &Patch::Apply(namespace)).await?;
        Ok(())
    }
}

/// No pod runs on this control plane, so the test writes what Kubernetes would.
pub(super) async fn webhook_endpoint(cp: &ControlPlane, is_ready: bool) -> Result<()> {
    let labels = json!({ "kubernetes.io/service-name": "nsclass-webhook" });
    let slice = json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "FQDN",
        "metadata": { "name": "webhook", "namespace": OPERATOR_NAMESPACE, "labels": labels },
        "endpoints": [{ "addresses": ["webhook.localhost"], "conditions": { "ready": is_ready } }],
    });
    cp.apply_yaml(&slice.to_string()).await.map(drop)
}

fn quota(name: &str, pods: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": name }, "spec": { "hard": { "pods": pods } } })
}

/// A class whose edits go to two namespaces first.
fn batch(pods: &str) -> Value {
    json!({ "rollout": { "steps": [2], "pause": "24h" }, "resources": [quota("jobs", pods)] })
}
