//! Creates the clients of the controller. No other file may create one, because these clients check the leadership
//! before each write. Only the client of the lease does not.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "this is where clients are made")]

use anyhow::{Context, bail};
use http::{HeaderValue, Request, header::ACCEPT};
use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::legacy::{Client as HttpClient, connect::HttpConnector},
    rt::TokioExecutor,
};
use kube::{
    Client, Config,
    client::{Body, ClientBuilder, ConfigExt},
};
use nsclass_shared::runtime::{KeepManagedFields, KeepRetryAfter, TrimAnswers, UNUSABLE, cluster, ensure_supported};
use tower::{BoxError, ServiceBuilder};

use crate::leader::{Fence, LeaderGuard, RequireLeader};

const ONE: HeaderValue = HeaderValue::from_static("application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1");
const LIST: HeaderValue = HeaderValue::from_static("application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1");

/// The clients of the process.
pub struct Clients {
    /// The client for everything except the lease. It writes only while this replica leads.
    pub gated: Client,
    /// The client for the lease. It has its own connections, so that other requests cannot delay a renewal.
    pub lease: Client,
}

/// Connects to the cluster.
///
/// # Errors
/// No cluster is configured, it does not respond, or its version is not supported.
pub async fn connect(guard: &LeaderGuard) -> anyhow::Result<Clients> {
    let gated = gated(&cluster("nsclass-controller").await?, guard).context(UNUSABLE)?;
    let lease = ClientBuilder::try_from(cluster("nsclass-leader-election").await?).context(UNUSABLE)?;
    let lease = lease.with_layer(&TrimAnswers).build();
    ensure_supported(&gated).await?;
    Ok(Clients { gated, lease })
}

/// Builds a client as kube does, and also checks the leadership before each request ([`RequireLeader`]) and before each
/// write to a socket ([`Fence`]). kube has no option for the latter.
fn gated(config: &Config, guard: &LeaderGuard) -> anyhow::Result<Client> {
    if config.proxy_url.is_some() {
        bail!("proxy-url in the kubeconfig is not supported; remove it");
    }
    let mut tcp = HttpConnector::new();
    // Allow https URLs. The outer connector adds TLS.
    tcp.enforce_http(false);
    let fence = Fence { connector: tcp, guard: guard.clone() };
    let mut connector = TimeoutConnector::new(config.rustls_https_connector_with_connector(fence)?);
    connector.set_connect_timeout(config.connect_timeout);
    connector.set_read_timeout(config.read_timeout);
    connector.set_write_timeout(config.write_timeout);
    let http = HttpClient::builder(TokioExecutor::new()).build::<_, Body>(connector);
    let service = ServiceBuilder::new()
        .layer(RequireLeader(guard.clone()))
        .layer(TrimAnswers)
        .layer(KeepRetryAfter)
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from)
        .service(http);
    Ok(ClientBuilder::new(service, config.default_namespace.clone()).build())
}

/// A client with the same connections and checks that requests only metadata, including `managedFields`.
/// [`crate::api::seen::Seen`] is decoded from that.
pub fn metadata_only(client: &Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let client = client.clone();
    let service = tower::service_fn(move |mut request: Request<Body>| {
        let is_watch = request.uri().query().is_some_and(|query| query.split('&').any(|pair| pair == "watch=true"));
        request.headers_mut().insert(ACCEPT, if is_watch { ONE } else { LIST });
        request.extensions_mut().insert(KeepManagedFields);
        let client = client.clone();
        async move { client.send(request).await }
    });
    Client::new(service, namespace)
}

#[cfg(test)]
mod tests;
