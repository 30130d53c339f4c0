//! Runs the webhook beside a control plane, with its certificate, its configuration, and a load balancer like a Service.

mod balancer;
mod caller;
mod configuration;
mod pair;

use std::{
    ffi::OsStr,
    fs,
    net::SocketAddr,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
};

use anyhow::{Context, Result, ensure};
use nsclass_shared::api::crds;

use crate::{ControlPlane, Identity, Program, eventually, http_get, process::ScratchDir, series_value};

pub use balancer::Balancer;
pub use caller::Caller;
pub use configuration::{Timeout, ask_about_classes, ask_about_namespaces, ask_about_teams, template_at};
pub use pair::{Mount, ServingFiles};

/// Webhooks that this process started, to keep their files apart.
static STARTED: AtomicU32 = AtomicU32::new(0);

/// A running webhook.
#[derive(Debug)]
pub struct Webhook {
    program: Program,
    admin: SocketAddr,
    address: SocketAddr,
    config_file: PathBuf,
    /// Last, so that it is removed after the webhook has ended.
    _dir: ScratchDir,
}

impl Webhook {
    /// The webhook that all tests of the suite `webhook` share, with the files of its certificate.
    ///
    /// # Errors
    /// As [`Self::start`]; every caller gets the first one's error.
    pub async fn shared() -> Result<(&'static ControlPlane, Arc<Self>, Arc<ServingFiles>)> {
        let cp = ControlPlane::shared("webhook").await?;
        let files = cp.once("certificate", async || ServingFiles::new()).await?;
        let webhook = cp.once("webhook", async || Self::start(cp, &files, "").await).await?;
        Ok((cp, webhook, files))
    }

    /// Installs the CRDs and starts a webhook; returns when it is ready.
    ///
    /// # Errors
    /// When it does not get ready, with the end of its log.
    pub async fn start(cp: &ControlPlane, files: &ServingFiles, config: &str) -> Result<Self> {
        cp.install_crds(&crds()).await?;
        let webhook = Self::start_unready(cp, files, config).await?;
        webhook.until_ready().await?;
        Ok(webhook)
    }

    /// Starts a webhook; returns when its ports are open.
    ///
    /// # Errors
    /// When it ends, with the end of its log.
    pub async fn start_unready(cp: &ControlPlane, files: &ServingFiles, config: &str) -> Result<Self> {
        Self::start_unready_as(cp, files, config, &Identity::Admin).await
    }

    /// [`Self::start_unready`] as another user than the admin.
    ///
    /// # Errors
    /// As [`Self::start_unready`].
    pub async fn start_unready_as(
        cp: &ControlPlane,
        files: &ServingFiles,
        config: &str,
        identity: &Identity,
    ) -> Result<Self> {
        let name = format!("webhook-{}", STARTED.fetch_add(1, Ordering::Relaxed));
        let kubeconfig = cp.kubeconfig(&name, identity)?;
        let dir = ScratchDir::new("nsclass-webhook-config-")?;
        let config_file = dir.path().join("nsclass.yaml");
        fs::write(&config_file, config)?;
        let program = Program::named("nsclass-webhook")
            .args(["--log-format", "text", "--log", "info,nsclass_webhook=debug"])
            .args(["--address", "127.0.0.1:0", "--admin-address", "127.0.0.1:0"])
            .args([OsStr::new("--config"), config_file.as_os_str()])
            .args([OsStr::new("--certificate-directory"), files.dir().as_os_str()])
            .env("KUBECONFIG", kubeconfig)
            // As in the chart.
            .env("MALLOC_ARENA_MAX", "2")
            .env("MALLOC_MMAP_THRESHOLD_", "131072")
            .env("MALLOC_TRIM_THRESHOLD_", "1048576")
            .start()
            .await?;
        let addresses = eventually("the webhook says where its ports are", async || {
            program.ensure_running()?;
            let log = program.stderr()?;
            let after = |word: &str| log.split_once(word).and_then(|(_, rest)| rest.split_whitespace().next());
            let admin = after("starting address=").context("not yet")?.parse()?;
            Ok((admin, after("admission=").context("not yet")?.parse()?))
        });
        let (admin, address) = addresses.await?;
        Ok(Self { program, admin, address, config_file, _dir: dir })
    }

    /// Waits until it is ready.
    ///
    /// # Errors
    /// When it does not become ready; with the failed checks.
    pub async fn until_ready(&self) -> Result<()> {
        let ready = eventually("the webhook is ready", async || {
            let (status, body) = self.get("/readyz").await?;
            ensure!(status == 200, "{body}");
            Ok(())
        });
        ready.await.with_context(|| self.log().unwrap_or_default())
    }

    /// The address of its admission port.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The address of its admin port.
    pub fn admin(&self) -> SocketAddr {
        self.admin
    }

    /// Sends a GET to its admin port; returns status and body.
    ///
    /// # Errors
    /// When it does not answer.
    pub async fn get(&self, path: &str) -> Result<(u16, String)> {
        self.program.ensure_running()?;
        http_get(self.admin, path).await
    }

    /// The value of one metric; `series` is its name with labels, as in the exposition format. `None` if it does not exist yet.
    ///
    /// # Errors
    /// When the port does not answer.
    pub async fn metric(&self, series: &str) -> Result<Option<f64>> {
        let (_, text) = self.get("/metrics").await?;
        series_value(&text, series)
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
}
