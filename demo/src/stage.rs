//! The cluster of the demo: a control plane of its own, or an existing one.

use std::{
    cell::OnceCell,
    env,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result};
use kube::Client;
use nsclass_runtime::{ClusterChoice, client_of};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, Options, Screen,
    assets::{self, Source},
};
use tempfile::TempDir;

use crate::{admission::Admission, args::Args, pair::Pair, preflight::Preflight, processes::RunningProcess};

/// Time between two checks of the processes.
const LOOK: Duration = Duration::from_millis(250);

/// The cluster and the operator's processes. Fields are dropped in this order: the operator first, then its cluster.
pub struct Stage {
    /// The controllers. Set by the step that starts them.
    pub pair: OnceCell<Pair>,
    /// The writer. Set by the steps that need it.
    pub writer: OnceCell<Operator>,
    /// The webhooks. Set by the step that starts the controllers, on a control plane of our own.
    pub admission: OnceCell<Admission>,
    /// For the demo's own requests.
    pub client: Client,
    /// What `KUBECONFIG` must be for kubectl and for the controller: a file, or several.
    pub kubeconfig: PathBuf,
    /// What existed in the cluster before the demo; `None` for a control plane of our own, which needs no cleanup.
    pub guest_of: Option<Preflight>,
    /// The control plane, if the demo started it.
    pub plane: Option<ControlPlane>,
    /// Where the writer clones repositories.
    pub repositories: TempDir,
    _context: Option<TempDir>,
}

impl Stage {
    /// Starts a control plane.
    ///
    /// # Errors
    /// When its programs are missing and cannot be built or downloaded, or do not get ready.
    pub async fn own(screen: &Screen, args: &Args) -> Result<Self> {
        screen.step(
            "A control plane",
            "etcd, kube-apiserver and kube-controller-manager on free ports of this machine; no containers, no nodes.",
        );
        // A build and a download report their own progress.
        let download = |set| {
            let found = assets::find_in(&[Source::Releases], set);
            found.context("the control plane cannot be downloaded; try again, or leave out --download")
        };
        let provide = if args.download { download } else { assets::find };
        for set in assets::CONTROL_PLANE {
            tokio::task::spawn_blocking(move || provide(set)).await??;
        }
        let start = ControlPlane::start(Options::default());
        let plane = screen.while_waiting("starting the control plane", String::new, start).await?;
        let stage = Self {
            pair: OnceCell::new(),
            writer: OnceCell::new(),
            admission: OnceCell::new(),
            client: plane.admin(),
            kubeconfig: plane.kubeconfig("admin", &Identity::Admin)?,
            guest_of: None,
            plane: Some(plane),
            repositories: scratch()?,
            _context: None,
        };
        stage.introduce(screen).await?;
        Ok(stage)
    }

    /// Uses an existing cluster. Reads it, and changes nothing.
    ///
    /// # Errors
    /// When it cannot be reached, or the demo would conflict with something there.
    pub async fn guest(screen: &Screen, file: &Path, args: &Args) -> Result<Self> {
        screen.step("An existing cluster", "The demo first checks that it does not conflict with anything there.");
        let file = std::path::absolute(file)?;
        let choice = ClusterChoice { kubeconfig: Some(file.clone()), context: args.context.clone() };
        let client = client_of(choice.find("nsclass-demo").await?.config)?;
        let (kubeconfig, context) = with_context(file, args.context.as_deref())?;
        let (pair, admission) = (OnceCell::new(), OnceCell::new());
        let repositories = scratch()?;
        let mut stage = Self {
            pair,
            writer: OnceCell::new(),
            admission,
            client,
            kubeconfig,
            guest_of: None,
            plane: None,
            repositories,
            _context: context,
        };
        stage.introduce(screen).await?;
        stage.guest_of = Some(Preflight::look(&stage.client).await?);
        screen.tick("no object has a name that the demo uses, and there is no class, binding or labelled namespace");
        Ok(stage)
    }

    async fn introduce(&self, screen: &Screen) -> Result<()> {
        screen.command(&format!("export KUBECONFIG={}", self.kubeconfig.display()));
        let version = self.client.apiserver_version();
        let version = screen.while_waiting("connecting to the API server", String::new, version).await;
        let version = version.context("the API server does not respond")?;
        screen.tick(&format!("the API server runs Kubernetes {}", version.git_version));
        Ok(())
    }

    /// The operator's processes that were started and that the demo did not kill; the controllers first.
    pub fn processes(&self) -> Vec<RunningProcess> {
        let controllers = self.pair.get().map(Pair::alive).unwrap_or_default().into_iter();
        let webhooks = self.admission.get().into_iter().flat_map(|admission| &admission.webhooks);
        let controllers = controllers.map(|it| ("nsclass-controller", it.program().pid(), it.admin()));
        let webhooks = webhooks.map(|it| ("nsclass-webhook", it.program().pid(), it.admin()));
        controllers.chain(webhooks).map(|(name, pid, admin)| RunningProcess { name, pid, admin }).collect()
    }

    /// Fails if a process has ended that the demo did not kill.
    ///
    /// # Errors
    /// The error names the process, and has the end of its log.
    pub fn ensure_running(&self) -> Result<()> {
        self.pair.get().map_or(Ok(()), Pair::ensure_running)?;
        self.writer.get().map_or(Ok(()), |writer| writer.program().ensure_running())?;
        self.admission.get().map_or(Ok(()), Admission::ensure_running)
    }

    /// Waits until a process ends unexpectedly.
    pub async fn process_ended(&self) -> anyhow::Error {
        loop {
            tokio::time::sleep(LOOK).await;
            if let Err(ended) = self.ensure_running() {
                return ended;
            }
        }
    }

    /// Whether a controller is running.
    pub fn has_controller(&self) -> bool {
        self.pair.get().is_some_and(Pair::is_any_running)
    }

    /// Waits until no controller is running.
    pub async fn controllers_ended(&self) {
        while self.has_controller() {
            tokio::time::sleep(LOOK).await;
        }
    }
}

/// kubectl uses the current context of the first file that has one, so we add a file with only that.
fn with_context(file: PathBuf, context: Option<&str>) -> Result<(PathBuf, Option<TempDir>)> {
    let Some(context) = context else { return Ok((file, None)) };
    let dir = scratch()?;
    let choice = dir.path().join("context");
    let text = serde_json::json!({ "apiVersion": "v1", "kind": "Config", "current-context": context });
    std::fs::write(&choice, text.to_string())?;
    let joined = env::join_paths([choice, file]).context("--kubeconfig: the path cannot be used in KUBECONFIG")?;
    Ok((joined.into(), Some(dir)))
}

fn scratch() -> std::io::Result<TempDir> {
    tempfile::Builder::new().prefix("nsclass-demo-").tempdir()
}
