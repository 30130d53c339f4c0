//! Finds out which certificate each webhook replica serves, with a TLS handshake.

use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use futures::future::join_all;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::{Api, Client, api::ListParams};
use nsclass_certs::{fingerprint::Fingerprint, rotation::Served};
use nsclass_runtime::{Unscoped, served_certificate};
use nsclass_shared::config::CertificatesConfig;
use rustls::pki_types::ServerName;
use tokio::{net::TcpStream, time::timeout};

/// The timeout of a handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);
/// The label of an `EndpointSlice` with the name of its Service.
const SERVICE_LABEL: &str = "kubernetes.io/service-name";

/// The certificates of all replicas, whether they are ready or not.
pub(crate) async fn served(client: &Client, namespace: &str, config: &CertificatesConfig, host: &str) -> Served {
    match replicas(client, namespace, config).await {
        Some(replicas) => Served::Replicas(join_all(replicas.keys().map(|replica| served_by(*replica, host))).await),
        None => Served::Unknown,
    }
}

/// Whether a ready replica serves this certificate, so that the API server can call it.
pub(crate) async fn is_served(
    client: &Client,
    namespace: &str,
    config: &CertificatesConfig,
    host: &str,
    leaf: Fingerprint,
) -> bool {
    let replicas = replicas(client, namespace, config).await.unwrap_or_default();
    let ready = replicas.into_iter().filter(|(_, is_ready)| *is_ready);
    join_all(ready.map(|(replica, _)| served_by(replica, host))).await.contains(&Some(leaf))
}

/// The address of each replica, and whether it is ready. `None` if the request failed.
async fn replicas(client: &Client, namespace: &str, config: &CertificatesConfig) -> Option<BTreeMap<SocketAddr, bool>> {
    if !config.replicas.is_empty() {
        return Some(config.replicas.iter().map(|replica| (*replica, true)).collect());
    }
    let slices: Api<EndpointSlice> = Unscoped::OwnNamespace.api(client.clone(), namespace);
    let of_service = ListParams::default().labels(&format!("{SERVICE_LABEL}={}", config.service));
    match slices.list(&of_service).await {
        Ok(slices) => Some(slices.iter().flat_map(addresses).collect()),
        Err(error) => {
            tracing::warn!(%error, service = config.service, "could not list the webhook replicas; retrying");
            None
        }
    }
}

fn addresses(slice: &EndpointSlice) -> Vec<(SocketAddr, bool)> {
    let ports = slice.ports.iter().flatten().filter_map(|port| u16::try_from(port.port?).ok());
    let on_port = |port: u16| {
        slice.endpoints.iter().flat_map(move |endpoint| {
            // The Kubernetes API says that a missing value means ready.
            let is_ready = endpoint.conditions.as_ref().and_then(|conditions| conditions.ready) != Some(false);
            let addresses = endpoint.addresses.iter().filter_map(|address| address.parse::<IpAddr>().ok());
            addresses.map(move |address| (SocketAddr::new(address, port), is_ready))
        })
    };
    ports.flat_map(on_port).collect()
}

/// The certificate that a replica serves for `host`, or `None` if the handshake fails.
async fn served_by(replica: SocketAddr, host: &str) -> Option<Fingerprint> {
    let host = ServerName::try_from(host.to_owned()).ok()?;
    let handshake = async { served_certificate(TcpStream::connect(replica).await?, host).await };
    let certificate = timeout(HANDSHAKE_TIMEOUT, handshake).await.ok()?.ok()?;
    Some(Fingerprint::of(&certificate))
}

#[cfg(test)]
mod tests;
