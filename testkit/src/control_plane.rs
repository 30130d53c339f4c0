//! A real control plane: etcd, kube-apiserver and kube-controller-manager on loopback, which end when the value is dropped.

mod api_server;
mod caches;
mod clients;
mod components;
mod etcd;
mod kubeconfig;
mod memory;
mod node;
mod objects;
mod options;
mod pki;
mod pool;
mod ports;
mod shared;
mod slots;

use std::{
    env,
    fs::OpenOptions,
    io::Write,
    path::Path,
    sync::{Arc, Mutex},
    thread,
};

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::{ConfigMap, ServiceAccount};
use kube::Api;

pub use api_server::mutating_policy_version;
pub use caches::Cache;
pub use clients::Identity;
pub use etcd::{Revisions, Snapshot};
pub use options::{NodeNetwork, Options};
pub use pool::Exclusive;
pub(crate) use ports::Port;
pub use slots::Slot;

use crate::{
    assets,
    audit::{Audit, AuditLog},
    process::{Process, ScratchDir},
};
use components::Components;
use objects::InstalledCrds;
use shared::Fixtures;

/// A running control plane.
///
/// Fields are dropped in this order: what runs on it, the programs, then what they wrote.
#[derive(Debug)]
pub struct ControlPlane {
    fixtures: Fixtures,
    controller_manager: Option<Process>,
    /// `None` while it is stopped.
    api_server: Option<Process>,
    etcd: Process,
    components: Components,
    audit_log: Arc<Mutex<AuditLog>>,
    pub(crate) installed_crds: InstalledCrds,
    dir: ScratchDir,
    /// `None` in the pool, where the test that uses the control plane has the slot.
    slot: Option<Slot>,
}

impl ControlPlane {
    /// Starts a control plane. Ready in seconds, once the programs are in the cache. That is for tests that stop it or need flags.
    /// Other tests use [`ControlPlane::shared`] or [`ControlPlane::exclusive`]. All three wait while the memory allows no further one.
    ///
    /// # Errors
    /// When the programs are in no source (see [`assets::find`]), or one of them does not get ready: with the tail
    /// of its log.
    pub async fn start(options: Options) -> Result<Self> {
        let slot = Self::reserve().await?;
        let mut plane = Self::launch(options).await?;
        plane.slot = Some(slot);
        Ok(plane)
    }

    /// Starts a control plane for which the caller has a slot.
    async fn launch(options: Options) -> Result<Self> {
        // Fails if a provider is installed already, which is fine.
        let _ = nsclass_runtime::tls_provider().install_default();
        let kubernetes = tokio::task::spawn_blocking(|| assets::find(&assets::KUBERNETES)).await??;
        let etcd = tokio::task::spawn_blocking(|| assets::find(&assets::ETCD)).await??;
        count_start()?;
        let dir = ScratchDir::new("nsclass-control-plane-")?;
        let components = Components::prepare(kubernetes, etcd, dir.path(), options)?;

        let etcd = components.start_etcd().await?;
        let api_server = components.start_api_server().await?;
        let audit_log = Arc::new(Mutex::new(AuditLog::new(components::audit_log(dir.path()))));
        let mut plane = Self {
            fixtures: Fixtures::default(),
            controller_manager: None,
            api_server: Some(api_server),
            etcd,
            components,
            audit_log,
            installed_crds: InstalledCrds::default(),
            dir,
            slot: None,
        };
        let controller_manager = plane.components.start_controller_manager()?;
        plane.wait_for_controllers(&controller_manager).await?;
        plane.controller_manager = Some(controller_manager);
        Ok(plane)
    }

    /// Where the API server listens: `https://127.0.0.1:PORT`.
    pub fn url(&self) -> &str {
        self.components.url()
    }

    /// Its audit log, for the current runtime.
    pub fn audit(&self) -> Audit {
        Audit::new(Arc::clone(&self.audit_log), self.admin())
    }

    /// The CA that clients trust and that issues client certificates, as a file.
    pub(crate) fn authority(&self) -> &Path {
        &self.components.pki.ca
    }

    /// The directory of all its files; removed with it.
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// The ids of the running processes.
    pub fn pids(&self) -> Vec<u32> {
        self.processes().map(Process::pid).collect()
    }

    fn processes(&self) -> impl Iterator<Item = &Process> {
        [self.controller_manager.as_ref(), self.api_server.as_ref(), Some(&self.etcd)].into_iter().flatten()
    }

    /// The controller-manager is ready when the namespace `default` has the objects that every namespace gets.
    async fn wait_for_controllers(&self, controller_manager: &Process) -> Result<()> {
        let client = self.admin();
        let accounts: Api<ServiceAccount> = Api::namespaced(client.clone(), "default");
        let config_maps: Api<ConfigMap> = Api::namespaced(client, "default");
        let served = async || {
            accounts.get("default").await?;
            config_maps.get("kube-root-ca.crt").await?;
            Ok(())
        };
        controller_manager.eventually("the controller-manager serves the namespace default", served).await
    }
}

/// Adds a line with the name of the test to the file that `NSCLASS_STARTS` names. `.ci/run` counts these lines.
fn count_start() -> Result<()> {
    let Some(path) = env::var_os("NSCLASS_STARTS") else { return Ok(()) };
    let line = format!("{}\n", thread::current().name().unwrap_or("a test"));
    let file = OpenOptions::new().create(true).append(true).open(path);
    file.and_then(|mut file| file.write_all(line.as_bytes())).context("the file in NSCLASS_STARTS cannot be written")
}
