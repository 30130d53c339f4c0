//! How every command connects to the cluster (class.md C82). The flags are global, so there is one choice for the
//! process.

use std::{path::PathBuf, process::Stdio, sync::OnceLock, time::Duration};

use anyhow::{Context, Result};
use http::{Request, Response, StatusCode, header::RETRY_AFTER};
use kube::{Client, Config, client::Body};
use nsclass_runtime::{ClusterChoice, FoundCluster, client_of, ensure_supported};
use tokio::sync::OnceCell;
use tower::BoxError;

use crate::words::duration;

/// How often a request is sent again if the API server is busy.
const RETRIES: u32 = 5;

static FLAGS: OnceLock<Flags> = OnceLock::new();
static FOUND: OnceCell<FoundCluster> = OnceCell::const_new();

#[derive(Debug, Default, clap::Args)]
#[command(next_help_heading = "Cluster options")]
pub(crate) struct Flags {
    /// The kubeconfig; by default the files in KUBECONFIG, or ~/.kube/config
    #[arg(long, global = true, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// The context of the kubeconfig; by default the current one
    #[arg(long, global = true, value_name = "NAME")]
    context: Option<String>,
    /// The user to impersonate
    #[arg(long = "as", global = true, value_name = "USER")]
    as_user: Option<String>,
    /// A group to impersonate; can be repeated
    #[arg(long, global = true, value_name = "GROUP")]
    as_group: Vec<String>,
    /// How long to wait for one request, such as 30s; 0 to wait until the server is silent for 90s
    #[arg(long, global = true, value_name = "DURATION", value_parser = duration, default_value = "0")]
    request_timeout: Duration,
}

impl Flags {
    /// Makes these the flags of the process.
    pub(crate) fn install(self) {
        FLAGS.get_or_init(|| self);
    }
}

fn flags() -> &'static Flags {
    FLAGS.get_or_init(Flags::default)
}

/// Whether a flag chooses a cluster, or a user in it.
pub(crate) fn has_cluster_flags() -> bool {
    let Flags { kubeconfig, context, as_user, as_group, .. } = flags();
    kubeconfig.is_some() || context.is_some() || as_user.is_some() || !as_group.is_empty()
}

/// The flags with which another command reaches the same cluster.
pub(crate) fn same_cluster() -> Vec<String> {
    let file = flags().kubeconfig.iter().map(|file| std::path::absolute(file).unwrap_or_else(|_| file.clone()));
    let file = file.map(|file| format!("--kubeconfig={}", file.display()));
    file.chain(flags().context.iter().map(|name| format!("--context={name}"))).collect()
}

/// The same, and always with the context, because the current one can change before a command is run.
pub(crate) fn this_cluster() -> Vec<String> {
    let current = found().map(|found| &found.context).filter(|name| !name.is_empty() && flags().context.is_none());
    same_cluster().into_iter().chain(current.map(|name| format!("--context={name}"))).collect()
}

/// The cluster, if a command has looked for it.
pub(crate) fn found() -> Option<&'static FoundCluster> {
    FOUND.get()
}

/// Finds the cluster, and sends no request.
pub(crate) async fn find() -> Result<&'static FoundCluster> {
    FOUND
        .get_or_try_init(async || {
            let Flags { kubeconfig, context, as_user, as_group, request_timeout } = flags();
            let choice = ClusterChoice { kubeconfig: kubeconfig.clone(), context: context.clone() };
            let mut found = choice.find("nsclass").await?;
            if found.config.auth_info.auth_provider.is_some() {
                refresh_with_kubectl().await;
                found = choice.find("nsclass").await?;
            }
            if let Some(program) = found.config.auth_info.exec.as_ref().and_then(|plugin| plugin.command.as_deref()) {
                crate::kuberc::ensure_allowed(program)?;
            }
            found.config.read_timeout = found.config.read_timeout.max(Some(*request_timeout));
            let user = &mut found.config.auth_info;
            user.impersonate = as_user.clone().or(user.impersonate.take());
            if !as_group.is_empty() {
                anyhow::ensure!(user.impersonate.is_some(), "--as-group needs a user; add --as");
                user.impersonate_groups = Some(as_group.clone());
            }
            Ok(found)
        })
        .await
}

/// Lets kubectl refresh an expired OIDC token, because it saves the new one. Many providers accept a refresh token only
/// once, so refreshing in memory would log kubectl out. Without kubectl, our client does that anyway.
async fn refresh_with_kubectl() {
    let mut kubectl = tokio::process::Command::new("kubectl");
    kubectl.args(["get", "--raw=/version", "--request-timeout=10s"]).args(same_cluster());
    let _ = kubectl.stdin(Stdio::null()).output().await;
}

/// Connects to the cluster, and checks its version.
pub(crate) async fn connect() -> Result<Client> {
    let client = unchecked_client().await?;
    ensure_supported(&client).await?;
    Ok(client)
}

/// A client for the cluster, which has sent no request yet.
pub(crate) async fn unchecked_client() -> Result<Client> {
    let found = find().await?;
    client(found.config.clone()).with_context(|| format!("cannot use {}", found.source))
}

/// A client that keeps to `--request-timeout`, and waits for a busy API server.
pub(crate) fn client(config: Config) -> Result<Client> {
    let namespace = config.default_namespace.clone();
    let inner = client_of(config)?;
    let service = tower::service_fn(move |request| {
        let sent = send(inner.clone(), request);
        let limit = flags().request_timeout;
        async move {
            if limit.is_zero() {
                return sent.await;
            }
            tokio::time::timeout(limit, sent)
                .await
                .map_err(|_| format!("no answer within {limit:?} (--request-timeout)"))?
        }
    });
    Ok(Client::new(service, namespace))
}

/// Sends a request, and reads the whole response unless it is a watch.
async fn send(client: Client, request: Request<Body>) -> Result<Response<Body>, BoxError> {
    if request.uri().query().is_some_and(|query| query.split('&').any(|pair| pair == "watch=true")) {
        return Ok(client.send(request).await?);
    }
    let (request, body) = request.into_parts();
    let body = body.collect_bytes().await?;
    let mut retries = 0..RETRIES;
    loop {
        let (response, answer) =
            client.send(Request::from_parts(request.clone(), body.clone().into())).await?.into_parts();
        let wait = response.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
        match wait.filter(|seconds| response.status == StatusCode::TOO_MANY_REQUESTS && *seconds <= 60) {
            Some(seconds) if retries.next().is_some() => tokio::time::sleep(Duration::from_secs(seconds)).await,
            _ => return Ok(Response::from_parts(response, answer.collect_bytes().await?.into())),
        }
    }
}
