//! Finds the cluster as kubectl does.

use std::{env, path::PathBuf, time::Duration};

use anyhow::{Context, Result, anyhow};
use kube::{
    Config,
    config::{KubeConfigOptions, Kubeconfig, KubeconfigError},
};
use nsclass_shared::text::few;

use super::proxy;

/// A request, including a watch, fails if nothing is transferred for this long.
const SILENCE: Duration = Duration::from_secs(90);

/// Which cluster to use. By default, it is the current context, or else the cluster of this pod.
#[derive(Clone, Debug, Default)]
pub struct ClusterChoice {
    /// A file in place of `KUBECONFIG` and `~/.kube/config`.
    pub kubeconfig: Option<PathBuf>,
    /// A context in place of the current one.
    pub context: Option<String>,
}

/// A cluster and the credentials for it.
#[derive(Clone, Debug)]
pub struct FoundCluster {
    /// The settings for a client.
    pub config: Config,
    /// The name of the context; empty in a pod.
    pub context: String,
    /// The name of the user in the kubeconfig.
    pub user: String,
}

impl ClusterChoice {
    /// Reads the kubeconfig. `agent` is the name of the process for the user agent.
    ///
    /// # Errors
    /// When there is no such cluster. An invalid kubeconfig never leads to another cluster.
    pub async fn find(&self, agent: &str) -> Result<FoundCluster> {
        let file = self.read()?;
        let context = self.context.clone().filter(|name| !name.is_empty()).or(file.current_context.clone());
        let mut found = if let Some(context) = context {
            of_context(file, context).await?
        } else {
            let config = if self.kubeconfig.is_none() { Config::incluster().ok() } else { None };
            let config = config
                .context("cannot find a cluster: set KUBECONFIG to a file with a current context, or run in a pod")?;
            FoundCluster { config, context: String::new(), user: "the ServiceAccount of this pod".to_owned() }
        };
        let config = &mut found.config;
        config.default_retry = false;
        config.connect_timeout = Some(Duration::from_secs(10));
        config.read_timeout = Some(SILENCE);
        config.write_timeout = Some(SILENCE);
        config.headers.push((http::header::USER_AGENT, format!("{agent}/{}", env!("CARGO_PKG_VERSION")).try_into()?));
        Ok(found)
    }

    fn read(&self) -> Result<Kubeconfig> {
        let mut files: Vec<PathBuf> = match env::var_os("KUBECONFIG").filter(|list| !list.is_empty()) {
            Some(list) => env::split_paths(&list).collect(),
            None => env::home_dir().map(|home| home.join(".kube/config")).into_iter().collect(),
        };
        files.retain(|file| file.exists());
        self.kubeconfig.clone().map_or(files, |file| vec![file]).iter().try_fold(Kubeconfig::default(), |all, path| {
            let mut next = Kubeconfig::read_from(path).map_err(|error| {
                let why =
                    if let KubeconfigError::ReadConfig(why, _) = &error { why.to_string() } else { error.to_string() };
                // Further lines would show the file, which holds credentials.
                anyhow!("cannot read the kubeconfig {}: {}", path.display(), why.lines().next().unwrap_or_default())
            })?;
            next.current_context.take_if(|name| name.is_empty());
            Ok(all.merge(next)?)
        })
    }
}

async fn of_context(file: Kubeconfig, context: String) -> Result<FoundCluster> {
    let named_context = file.contexts.iter().find(|named| named.name == context);
    let entry = named_context.and_then(|named| named.context.clone()).with_context(|| {
        let known = few(file.contexts.iter().map(|named| &named.name), 10, ", ");
        format!("the kubeconfig has no context {context:?}; it has {}", if known.is_empty() { "none" } else { &known })
    })?;
    let cluster =
        file.clusters.iter().find(|named| named.name == entry.cluster).and_then(|named| named.cluster.as_ref());
    let has_proxy = cluster.and_then(|cluster| cluster.proxy_url.as_ref()).is_some_and(|url| !url.is_empty());
    let options = KubeConfigOptions { context: Some(context.clone()), ..KubeConfigOptions::default() };
    let mut config =
        Config::from_custom_kubeconfig(file, &options).await.map_err(|why| anyhow!("context {context}: {why}"))?;
    if !has_proxy {
        config.proxy_url = proxy::for_server(&config.cluster_url, |name| env::var(name).ok())?;
    }
    Ok(FoundCluster { config, context, user: entry.user.unwrap_or_default() })
}
