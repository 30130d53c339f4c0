//! Runs the operator on a control plane: installs the CRDs and starts the controller as a process.

use std::{
    env,
    ffi::OsStr,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
};

use anyhow::{Context, Result};
use k8s_openapi::api::coordination::v1::Lease;
use kube::{Api, api::DeleteParams};
use nsclass_shared::{api::crds, names::controller_lease};

use crate::{
    ControlPlane, Identity, Program, eventually, http::http_get, install::ensure_namespace, process::ScratchDir,
    program::Setup, series_value,
};

const CONTROLLER: &str = "nsclass-controller";

/// By default, a leader ends if it cannot renew its Lease for ten seconds. No kubelet starts it again here, so one
/// stall of the machine would fail every test that shares it. This line of configuration prevents that.
pub const PATIENT_LEADER: &str =
    "leaderElection: { leaseDurationSeconds: 300, renewDeadlineSeconds: 240, requestTimeoutSeconds: 60 }";

/// Controllers that this process started, to keep their files apart.
static STARTED: AtomicU32 = AtomicU32::new(0);

/// The operator's default namespace.
pub const OPERATOR_NAMESPACE: &str = "nsclass-system";

/// A running controller.
#[derive(Debug)]
pub struct Operator {
    program: Program,
    admin: SocketAddr,
    config_file: PathBuf,
    /// Last, so that it is removed after the controller has ended.
    _dir: ScratchDir,
}

impl Drop for Operator {
    /// A test that polls only the API server would otherwise fail without its cause. Only failed tests show this.
    #[allow(clippy::print_stderr, reason = "the test runner captures it")]
    fn drop(&mut self) {
        if let Some(line) = self.log_tail().lines().find(|line| line.contains("leadership is lost")) {
            eprintln!("{line}");
        }
    }
}

/// How a controller is started.
#[derive(Debug, Clone, Default)]
pub struct OperatorOptions {
    /// Text of the configuration file.
    pub config: String,
    /// Further arguments.
    pub args: Vec<String>,
    /// The controller's user; the admin by default.
    pub identity: Option<Identity>,
}

impl Operator {
    /// The controller that all tests of the suite `namespaces` share, on that suite's control plane. Its periodic pass is
    /// disabled for a day, so that it sends only requests that a test caused.
    ///
    /// # Errors
    /// As [`Self::start`]; every caller gets the first one's error.
    pub async fn shared() -> Result<(&'static ControlPlane, Arc<Self>)> {
        let cp = ControlPlane::shared("namespaces").await?;
        let args = ["--periodic-pass-seconds", "86400"].map(str::to_owned).to_vec();
        let options = OperatorOptions { args, config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
        Ok((cp, cp.once("operator", async || Self::start(cp, options).await).await?))
    }

    /// Installs the CRDs, creates the operator's namespace and starts a controller; returns when it is ready, as leader or standby.
    ///
    /// # Errors
    /// When it does not get ready, with the end of its log.
    pub async fn start(cp: &ControlPlane, options: OperatorOptions) -> Result<Self> {
        Self::start_with_programs(cp, options, &[]).await
    }

    /// The same with more directories on its `PATH`.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_with_programs(
        cp: &ControlPlane,
        options: OperatorOptions,
        programs: &[PathBuf],
    ) -> Result<Self> {
        cp.install_crds(&crds()).await?;
        ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
        let identity = options.identity.unwrap_or(Identity::Admin);
        let name = format!("operator-{}", STARTED.fetch_add(1, Ordering::Relaxed));
        let kubeconfig = cp.kubeconfig(&name, &identity)?;
        Self::launch(Program::named(CONTROLLER), kubeconfig, &options.config, &options.args, programs).await
    }

    /// Starts a controller for the cluster of a kubeconfig, in which the CRDs are installed.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_with(kubeconfig: PathBuf, config: &str, args: &[String]) -> Result<Self> {
        Self::launch(Program::named(CONTROLLER), kubeconfig, config, args, &[]).await
    }

    /// The same for the writer.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_writer(kubeconfig: PathBuf, config: &str) -> Result<Self> {
        Self::start_with(kubeconfig, config, &["--role=writeback".to_owned()]).await
    }

    /// Starts a controller that is already built, such as that of another version.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_program(program: &Path, kubeconfig: PathBuf, config: &str, args: &[String]) -> Result<Self> {
        Self::launch(Program::named(CONTROLLER).built_at(program), kubeconfig, config, args, &[]).await
    }

    async fn launch(
        program: Setup,
        kubeconfig: PathBuf,
        config: &str,
        args: &[String],
        programs: &[PathBuf],
    ) -> Result<Self> {
        let inherited = env::var_os("PATH").unwrap_or_default();
        let path = env::join_paths(programs.iter().cloned().chain(env::split_paths(&inherited)))?;
        let dir = ScratchDir::new("nsclass-config-")?;
        let config_file = dir.path().join("nsclass.yaml");
        fs::write(&config_file, config)?;
        // Requests are logged, except in benchmarks.
        let log = if args.iter().any(|arg| arg == "--log") { "" } else { "--log=info,nsclass_controller=debug" };
        let is_json = args.iter().any(|arg| arg == "--log-format=json");
        let before_address = if is_json { r#""starting","address":""# } else { "starting address=" };

        let program = program
            .args(["--admin-address", "127.0.0.1:0"])
            .args((!is_json).then_some("--log-format=text"))
            .args(Some(log).filter(|log| !log.is_empty()))
            .args([OsStr::new("--config"), config_file.as_os_str()])
            .args(args)
            .env("KUBECONFIG", kubeconfig)
            .env("PATH", path)
            .start()
            .await?;
        let address = eventually("the controller says where its admin port is", async || {
            program.ensure_running()?;
            let log = program.stderr()?;
            let address = log.split_once(before_address).and_then(|(_, rest)| rest.split([' ', '"', '\n']).next());
            Ok(address.context("not yet")?.parse()?)
        });
        let admin = address.await?;
        let operator = Self { program, admin, config_file, _dir: dir };
        let ready = eventually("the controller is ready", async || {
            let (status, body) = operator.get("/readyz").await?;
            // The controller of a released instance never gets ready.
            anyhow::ensure!(status == 200 || body.contains("the instance is released"), "{body}");
            Ok(())
        });
        ready.await.with_context(|| operator.log_tail())?;
        Ok(operator)
    }

    /// Sends a GET to its admin port; returns status and body.
    ///
    /// # Errors
    /// When it does not answer.
    pub async fn get(&self, path: &str) -> Result<(u16, String)> {
        self.program.ensure_running()?;
        http_get(self.admin, path).await
    }

    /// The address of its admin port.
    pub fn admin(&self) -> SocketAddr {
        self.admin
    }

    /// The value of one metric; `series` is its name with labels, as in the exposition format.
    ///
    /// # Errors
    /// When the metric does not exist.
    pub async fn metric(&self, series: &str) -> Result<f64> {
        let (_, text) = self.get("/metrics").await?;
        series_value(&text, series)?.with_context(|| format!("no series {series}"))
    }

    /// Replaces its configuration file, as a changed `ConfigMap` would.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn reconfigure(&self, config: &str) -> Result<()> {
        let next = self.config_file.with_extension("next");
        fs::write(&next, config)?;
        Ok(fs::rename(next, &self.config_file)?)
    }

    /// Kills it (SIGKILL) and deletes its lease, as an admin could who knows that it is dead. So the next controller need not wait
    /// until the lease expires.
    ///
    /// # Errors
    /// When the kernel or the server refuses.
    pub async fn kill_for_good(&self, cp: &ControlPlane) -> Result<()> {
        self.program.kill()?;
        let leases: Api<Lease> = Api::namespaced(cp.admin(), OPERATOR_NAMESPACE);
        leases.delete(&controller_lease("default"), &DeleteParams::default()).await?;
        Ok(())
    }

    /// The process.
    pub fn program(&self) -> &Program {
        &self.program
    }

    /// Its log so far.
    ///
    /// # Errors
    /// When the log cannot be read.
    pub fn log(&self) -> Result<String> {
        self.program.stderr()
    }

    fn log_tail(&self) -> String {
        let log = self.log().unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(40)..].join("\n")
    }
}
