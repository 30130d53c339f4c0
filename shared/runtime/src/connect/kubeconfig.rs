//! Finds the cluster in a kubeconfig, or else in the pod.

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
    /// Where all this is from, for messages, such as `the kubeconfig /etc/config`.
    pub source: String,
}

impl ClusterChoice {
    /// Reads the kubeconfig. `agent` is the name of the process for the user agent.
    ///
    /// # Errors
    /// When there is no such cluster. An invalid kubeconfig never leads to another cluster.
    pub async fn find(&self, agent: &str) -> Result<FoundCluster> {
        let paths = self.paths();
        let file = read(&paths)?;
        let context = self.context.clone().filter(|name| !name.is_empty()).or(file.current_context.clone());
        let mut found = if let Some(context) = context {
            let source = format!("the kubeconfig {}", few(paths.iter().map(|path| path.display()), 3, ", "));
            of_context(file, context, source).await?
        } else {
            let config = if self.kubeconfig.is_none() { Config::incluster().ok() } else { None };
            let config = config
                .context("cannot find a cluster: set KUBECONFIG to a file with a current context, or run in a pod")?;
            let user = "the ServiceAccount of this pod".to_owned();
            FoundCluster { config, context: String::new(), source: user.clone(), user }
        };
        let config = &mut found.config;
        config.default_retry = false;
        config.connect_timeout = Some(Duration::from_secs(10));
        config.read_timeout = Some(SILENCE);
        config.write_timeout = Some(SILENCE);
        config.headers.push((http::header::USER_AGENT, format!("{agent}/{}", env!("CARGO_PKG_VERSION")).try_into()?));
        Ok(found)
    }

    fn paths(&self) -> Vec<PathBuf> {
        if let Some(file) = &self.kubeconfig {
            return vec![file.clone()];
        }
        let mut files: Vec<PathBuf> = match env::var_os("KUBECONFIG").filter(|list| !list.is_empty()) {
            Some(list) => env::split_paths(&list).collect(),
            None => env::home_dir().map(|home| home.join(".kube/config")).into_iter().collect(),
        };
        files.retain(|file| file.exists());
        files
    }
}

fn read(paths: &[PathBuf]) -> Result<Kubeconfig> {
    paths.iter().try_fold(Kubeconfig::default(), |all, path| {
        let mut next = Kubeconfig::read_from(path).map_err(|error| {
            let why =
                if let KubeconfigError::ReadConfig(why, _) = &error { why.to_string() } else { error.to_string() };
            // Further lines would show the file, which holds credentials.
            anyhow!("cannot read the kubeconfig {}: {}", path.display(), why.lines().next().unwrap_or_default())
        })?;
        next.current_context.take_if(|name| name.is_empty());
        all.merge(next).with_context(|| format!("cannot use the kubeconfig {}", path.display()))
    })
}

async fn of_context(file: Kubeconfig, context: String, source: String) -> Result<FoundCluster> {
    let named_context = file.contexts.iter().find(|named| named.name == context);
    let entry = named_context.and_then(|named| named.context.clone()).with_context(|| {
        let known = few(file.contexts.iter().map(|named| &named.name), 10, ", ");
        format!("the kubeconfig has no context {context:?}; it has {}", if known.is_empty() { "none" } else { &known })
    })?;
    let cluster =
        file.clusters.iter().find(|named| named.name == entry.cluster).and_then(|named| named.cluster.as_ref());
    let has_proxy = cluster.and_then(|cluster| cluster.proxy_url.as_ref()).is_some_and(|url| !url.is_empty());
    let options = KubeConfigOptions { context: Some(context.clone()), ..KubeConfigOptions::default() };
    let mut config = Config::from_custom_kubeconfig(file, &options)
        .await
        .map_err(|why| anyhow!("context {context} of {source}: {why}"))?;
    if !has_proxy {
        config.proxy_url = proxy::for_server(&config.cluster_url, |name| env::var(name).ok())?;
    }
    Ok(FoundCluster { config, context, user: entry.user.unwrap_or_default(), source })
}
