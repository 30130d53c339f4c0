//! Creates the Kubernetes clients of the controller.
//!
//! The **gated** client checks before each write that this replica leads. The client for the lease has no such check,
//! because its writes decide who leads. No other file may create a client, so that no write can bypass the check.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "this is where clients are made")]

use http::{HeaderValue, Request, header::ACCEPT};
use kube::{Client, Config, client::Body};
use nsclass_runtime::{KeepManagedFields, client_of, cluster, ensure_supported, tcp, transport};
use tower::Layer;

use crate::leader::{Fence, LeaderGuard, RequireLeader};

const OBJECT_METADATA: HeaderValue =
    HeaderValue::from_static("application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1");
const LIST_METADATA: HeaderValue =
    HeaderValue::from_static("application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1");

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
pub(crate) async fn connect(guard: &LeaderGuard) -> anyhow::Result<Clients> {
    let gated = gated(cluster("nsclass-controller").await?, guard)?;
    let lease = client_of(cluster("nsclass-leader-election").await?)?;
    ensure_supported(&gated).await?;
    Ok(Clients { gated, lease })
}

/// A client that checks the leadership before each request ([`RequireLeader`]) and before each write to a socket
/// ([`Fence`]).
fn gated(config: Config, guard: &LeaderGuard) -> anyhow::Result<Client> {
    let service = transport(&config, Fence { connector: tcp(), guard: guard.clone() })?;
    Ok(Client::new(RequireLeader(guard.clone()).layer(service), config.default_namespace))
}

/// Wraps `client` for lists and watches that return only metadata, including `managedFields`. The wrapper has the same
/// connections and checks. Decode its objects as [`crate::api::seen::Seen`].
pub(crate) fn metadata_only(client: &Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let client = client.clone();
    let service = tower::service_fn(move |mut request: Request<Body>| {
        let is_watch = request.uri().query().is_some_and(|query| query.split('&').any(|pair| pair == "watch=true"));
        // A watch returns one object per event.
        request.headers_mut().insert(ACCEPT, if is_watch { OBJECT_METADATA } else { LIST_METADATA });
        request.extensions_mut().insert(KeepManagedFields);
        let client = client.clone();
        async move { client.send(request).await }
    });
    Client::new(service, namespace)
}

#[cfg(test)]
mod tests;
