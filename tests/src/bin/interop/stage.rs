//! The running programs, and what the steps do in the cluster.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::{
    Api,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams},
};
use nsclass_testkit::{
    ControlPlane, Flux, Identity, Operator, OperatorOptions, Options, ScratchDir, Screen, git_server::KeyPair,
    install::ensure_namespace,
};
use serde_json::{Value, json};

use crate::repository::Repository;

pub const NAMESPACE: &str = "pay";
/// How long to wait for a result.
pub const PATIENCE: Duration = Duration::from_secs(90);

/// Fields are dropped in this order.
pub struct Stage {
    pub screen: Screen,
    _operator: Operator,
    _writer: Operator,
    flux: Flux,
    pub repository: Repository,
    /// Gitea trusts its signatures.
    pub key: KeyPair,
    pub cp: ControlPlane,
    _copies: ScratchDir,
}

impl Stage {
    pub async fn start() -> Result<Self> {
        let screen = Screen::default();
        screen.title("Namespace Class with Gitea and Flux. Each line with a ✓ was checked.");
        let key = KeyPair::new("")?;
        let (repository, cp) = tokio::try_join!(Repository::create(&key), ControlPlane::start(Options::default()))?;
        let (flux, copies) = (Flux::start(&cp).await?, ScratchDir::new("nsclass-interop-")?);
        let writeback = json!({ "enabled": true, "allowLocal": true, "directory": copies.path(), "pollSeconds": 5 });
        let permit = ["kustomize.toolkit.fluxcd.io/*/Kustomization", "*/ServiceAccount"]
            .map(|kind| format!("{kind} in {NAMESPACE}"));
        let config = json!({ "writeback": writeback, "policy": { "permit": permit } }).to_string();
        let operator =
            Operator::start(&cp, OperatorOptions { config: config.clone(), ..OperatorOptions::default() }).await?;
        let writer = Operator::start_writer(cp.kubeconfig("writer", &Identity::Admin)?, &config).await?;
        ensure_namespace(&cp.admin(), NAMESPACE).await?;
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "git", "namespace": NAMESPACE },
            "stringData": repository.credentials(),
        });
        cp.apply_yaml(&secret.to_string()).await?;
        Ok(Self { screen, _operator: operator, _writer: writer, flux, repository, key, cp, _copies: copies })
    }

    /// Checks something; see [`Screen::check_within`].
    pub async fn check<T>(&self, check: &str, probe: impl AsyncFnMut() -> Result<T>) -> Result<T> {
        let checked = self.screen.check_within(PATIENCE, check, probe).await;
        self.flux.ensure_running()?;
        checked
    }

    pub async fn apply(&self, kind: &str, name: &str, spec: Value) -> Result<()> {
        let metadata = json!({ "name": name, "namespace": NAMESPACE });
        let object =
            json!({ "apiVersion": resource(kind).api_version, "kind": kind, "metadata": metadata, "spec": spec });
        self.cp.apply_yaml(&object.to_string()).await.map(drop)
    }

    /// Changes an object as `kubectl patch` does.
    pub async fn patch(&self, kind: &str, name: &str, patch: Value) -> Result<()> {
        let params = PatchParams { field_manager: Some("kubectl-patch".to_owned()), ..PatchParams::default() };
        self.api(kind).patch(name, &params, &Patch::Merge(patch)).await?;
        Ok(())
    }

    /// Fails unless a field of the condition `Ready` contains these words.
    pub async fn ready_says(&self, kind: &str, name: &str, field: &str, words: &str) -> Result<()> {
        let object = self.api(kind).get(name).await?;
        let mut conditions = object.data["status"]["conditions"].as_array().into_iter().flatten();
        let ready = conditions.find(|it| it["type"] == "Ready").context("no condition Ready")?;
        ensure!(ready[field].as_str().is_some_and(|text| text.contains(words)), "{ready}");
        Ok(())
    }

    pub fn api(&self, kind: &str) -> Api<DynamicObject> {
        match kind {
            "Namespace" | "NamespaceClass" | "NamespaceClassBinding" => Api::all_with(self.cp.admin(), &resource(kind)),
            _ => Api::namespaced_with(self.cp.admin(), NAMESPACE, &resource(kind)),
        }
    }
}

fn resource(kind: &str) -> ApiResource {
    let (group, version) = match kind {
        "ConfigMap" | "Namespace" | "Secret" | "ServiceAccount" => ("", "v1"),
        "GitRepository" => ("source.toolkit.fluxcd.io", "v1"),
        "Kustomization" => ("kustomize.toolkit.fluxcd.io", "v1"),
        _ => ("nsclass.io", "v1alpha1"),
    };
    ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind))
}
