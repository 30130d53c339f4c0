//! The node, and what the steps use.

use std::{
    env,
    fmt::Display,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, Client, ResourceExt,
    api::{DeleteParams, DynamicObject, ListParams, LogParams},
    core::ApiResource,
};
use nsclass_shared::api::{NamespaceClass, NamespaceClassBinding, get_condition};
use nsclass_testkit::{ControlPlane, Identity, Screen, audit::Mark, node::Node};

use crate::{components::NAMESPACE, inputs::Inputs};

/// How long to wait for a result: the machine may be busy, and images have to be unpacked.
const PATIENCE: Duration = Duration::from_secs(90);

/// The node and the terminal output.
pub struct Stage<'a> {
    pub screen: &'a Screen,
    pub client: Client,
    pub kubeconfig: PathBuf,
    pub inputs: Inputs,
    /// For files of this run.
    pub dir: PathBuf,
    /// The position in the audit log before the operator was installed.
    pub before: Mark,
    node: Node,
}

impl<'a> Stage<'a> {
    /// Starts the node.
    ///
    /// # Errors
    /// When it does not get ready.
    pub async fn set(screen: &'a Screen, inputs: Inputs, dir: &Path) -> Result<Self> {
        screen.step("A node", "kubelet, containerd, kube-proxy and a control plane, in isolated namespaces.");
        let images = [&*inputs.image, &inputs.next_image, &inputs.writeback_image, &inputs.pause];
        let node = screen.while_waiting("starting the node", String::new, Node::start(&images)).await?;
        screen.tick("the node is ready");
        let kubeconfig = node.plane().kubeconfig("admin", &Identity::Admin)?;
        let before = node.plane().audit().mark().await?;
        let client = node.plane().admin();
        Ok(Self { screen, client, kubeconfig, inputs, dir: dir.to_owned(), before, node })
    }

    pub fn plane(&self) -> &ControlPlane {
        self.node.plane()
    }

    /// Checks something; see [`Screen::check_within`].
    pub async fn check<T>(&self, check: impl Display, probe: impl AsyncFnMut() -> Result<T>) -> Result<T> {
        self.screen.check_within(PATIENCE, check, probe).await
    }

    /// The server's classes, untyped.
    pub fn classes(&self) -> Api<DynamicObject> {
        Api::all_with(self.client.clone(), &ApiResource::erase::<NamespaceClass>(&()))
    }

    /// Fails unless the binding of `namespace` is ready with `class`.
    pub async fn ensure_ready(&self, namespace: &str, class: &str) -> Result<NamespaceClassBinding> {
        let bindings: Api<NamespaceClassBinding> = Api::all(self.client.clone());
        let binding = bindings.get(namespace).await?;
        ensure!(binding.spec.class_name == class, "class {:?}", binding.spec.class_name);
        let conditions = &binding.status.as_ref().context("no status")?.conditions;
        let ready = get_condition(conditions, "Ready").context("no condition Ready")?;
        ensure!(ready.status == "True", "{namespace}: {}: {}", ready.reason, ready.message);
        Ok(binding)
    }

    /// Deletes an object without waiting, if it exists.
    pub async fn delete<K>(&self, api: &Api<K>, name: &str) -> Result<()>
    where
        K: kube::Resource + Clone + serde::de::DeserializeOwned + std::fmt::Debug,
    {
        api.delete(name, &DeleteParams::default()).await.with_context(|| name.to_owned())?;
        Ok(())
    }

    /// For failures: the last log lines of every pod of the operator, and why it is not ready.
    pub async fn what_pods_say(&self) -> String {
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), NAMESPACE);
        let mut said = Vec::new();
        for pod in pods.list(&ListParams::default()).await.map(|list| list.items).unwrap_or_default() {
            let name = pod.name_any();
            let statuses = pod.status.and_then(|status| status.container_statuses).unwrap_or_default();
            let state = serde_json::to_string(&statuses.first().map(|status| &status.state)).unwrap_or_default();
            let params = LogParams { tail_lines: Some(25), ..LogParams::default() };
            let log = pods.logs(&name, &params).await.unwrap_or_else(|error| error.to_string());
            said.push(format!("-- {name}: {state}\n{log}\n"));
        }
        said.concat()
    }

    /// Shows how to reach the cluster.
    pub fn say_how_to_get_in(&self) -> Result<()> {
        // The process id outside of the namespaces; inside, this is process 1.
        let status = std::fs::read_to_string("/proc/self/status")?;
        let outer = status.lines().find_map(|line| line.strip_prefix("NSpid:")?.split_whitespace().next());
        let pid = outer.unwrap_or("PID-OF-SMOKE");
        self.screen.say("Everything is running, until Ctrl-C. In another terminal, as root:");
        self.screen.command(&format!("nsenter --net --mount --pid --target {pid}"));
        self.screen.command(&format!("export KUBECONFIG={}", self.kubeconfig.display()));
        self.screen.say(&format!("Logs of the node's programs are below {}.", env::temp_dir().display()));
        Ok(())
    }
}
