//! The three programs, their flags, and when each of them is ready.

use std::{
    ffi::OsString,
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    thread,
};

use anyhow::Result;
use serde_json::json;
use tokio::net::TcpStream;

use super::{kubeconfig, options::Options, pki::Pki, ports::Port};
use crate::process::{Launch, Process};

/// All controllers but those for nodes and their volumes. These have no work without a node, but poll ten times a second.
const WITHOUT_NODES: &str = "*,-attachdetach,-nodelifecycle";

/// Every request, with user and object but without bodies. `RequestReceived` is included: requests that were received and are not complete
/// show a reader that the log is not up to date (see `audit`). Health probes are omitted, and
/// what the control plane reads for itself.
const AUDIT_POLICY: &str = "\
apiVersion: audit.k8s.io/v1
kind: Policy
rules:
- level: None
  nonResourceURLs: ['/healthz*', '/livez*', '/readyz*']
- level: None
  verbs: [get, list, watch]
  users: [system:apiserver, system:kube-controller-manager, system:serviceaccount:kube-system:namespace-controller]
- level: Metadata
";

pub(super) fn audit_policy(dir: &Path) -> PathBuf {
    dir.join("audit-policy.yaml")
}

pub(super) fn audit_log(dir: &Path) -> PathBuf {
    dir.join("audit.log")
}

/// Everything needed to start the programs, and to restart them.
#[derive(Debug)]
pub(super) struct Components {
    /// The directories with the programs.
    kubernetes: PathBuf,
    etcd: PathBuf,
    pub(super) dir: PathBuf,
    pub(super) pki: Pki,
    pub(super) options: Options,
    etcd_port: Port,
    pub(super) api_server_port: Port,
    url: String,
}

impl Components {
    pub(super) fn prepare(kubernetes: PathBuf, etcd: PathBuf, dir: &Path, options: Options) -> Result<Self> {
        let pki = Pki::issue(dir)?;
        let (etcd_port, api_server_port) = (Port::reserve()?, Port::reserve()?);
        let url = format!("https://127.0.0.1:{}", api_server_port.number);
        fs::write(audit_policy(dir), AUDIT_POLICY)?;
        // Created now, so that its readers need not handle a missing file.
        fs::write(audit_log(dir), "")?;
        let controller_manager = json!({
            "client-certificate": pki.controller_manager.certificate,
            "client-key": pki.controller_manager.key,
        });
        kubeconfig::write(&dir.join("controller-manager.yaml"), &url, &pki.ca, &controller_manager)?;
        Ok(Self { kubernetes, etcd, dir: dir.to_owned(), pki, options, etcd_port, api_server_port, url })
    }

    pub(super) fn url(&self) -> &str {
        &self.url
    }

    pub(super) fn etcd_url(&self) -> String {
        format!("http://127.0.0.1:{}", self.etcd_port.number)
    }

    pub(super) async fn start_etcd(&self) -> Result<Process> {
        let etcd = self.launch(
            "etcd",
            vec![
                format!("--data-dir={}", self.dir.join("etcd").display()),
                format!("--listen-client-urls={}", self.etcd_url()),
                format!("--advertise-client-urls={}", self.etcd_url()),
                // There is only one member, so the port for peers does not matter.
                "--listen-peer-urls=http://127.0.0.1:0".to_owned(),
                // No fsync: if the machine crashes, only test data is lost.
                "--unsafe-no-fsync".to_owned(),
                // For the same reason, it need not write ten times a second.
                "--backend-batch-interval=2s".to_owned(),
                "--log-level=warn".to_owned(),
            ],
        )?;
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, self.etcd_port.number));
        etcd.eventually("etcd accepts connections", async || Ok(TcpStream::connect(address).await?)).await?;
        Ok(etcd)
    }

    pub(super) fn start_controller_manager(&self) -> Result<Process> {
        let mut flags = vec![
            format!("--kubeconfig={}", self.dir.join("controller-manager.yaml").display()),
            // Its controllers use ServiceAccounts with the bootstrap roles, as in a real cluster.
            "--use-service-account-credentials".to_owned(),
            format!("--service-account-private-key-file={}", self.pki.service_account_key.display()),
            format!("--root-ca-file={}", self.pki.ca.display()),
            "--leader-elect=false".to_owned(),
            // No test needs its HTTP port.
            "--secure-port=0".to_owned(),
            // The defaults (20 requests a second) are for a shared server; thousands of namespaces would take too long.
            "--kube-api-qps=1000".to_owned(),
            "--kube-api-burst=2000".to_owned(),
        ];
        flags.extend(match &self.options.node {
            Some(node) => node.controller_manager_flags(),
            None => vec![format!("--controllers={WITHOUT_NODES}")],
        });
        flags.extend(self.options.controller_manager_flags.iter().cloned());
        self.launch("kube-controller-manager", flags)
    }

    /// Starts one of the programs with its log in this control plane's directory.
    pub(super) fn launch(&self, program: &str, flags: Vec<String>) -> Result<Process> {
        let log = self.dir.join(format!("{program}.log"));
        Process::start(Launch {
            name: program.to_owned(),
            program: if program == "etcd" { &self.etcd } else { &self.kubernetes }.join(program),
            args: flags.into_iter().map(OsString::from).collect(),
            // Benchmarks keep the defaults.
            envs: if cfg!(debug_assertions) { go_settings() } else { Vec::new() },
            dir: Some(self.dir.clone()),
            stdout: log.clone(),
            stderr: log,
        })
    }
}

/// Go collects garbage less often, which takes more memory and less time. Each program uses half of the processors, because several
/// control planes run at once.
fn go_settings() -> Vec<(OsString, Option<OsString>)> {
    let processors = thread::available_parallelism().map_or(1, |count| count.get().div_ceil(2));
    vec![("GOGC".into(), Some("250".into())), ("GOMAXPROCS".into(), Some(processors.to_string().into()))]
}
