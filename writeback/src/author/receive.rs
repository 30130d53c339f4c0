//! The HTTPS endpoint for the API server's audit webhook.
//!
//! Whoever can post here decides who is named as the author of commits. Every request must therefore have the token
//! from the API server's kubeconfig.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::Request,
    response::{IntoResponse, Response},
};
use http::{Method, StatusCode, header};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use nsclass_runtime::{Places, serve_requests};
use rustls::ServerConfig;
use subtle::ConstantTimeEq;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::Semaphore,
    task::{JoinError, JoinSet},
    time::timeout,
};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::{Audit, evidence::AuditEvents};
use crate::{metrics::WritebackMetrics, report::Leadership};

/// The maximum size of a batch in bytes, which is more than the default of `--audit-webhook-truncate-max-batch-size`.
const MAX_BODY: usize = 16 << 20;
/// How many batches are read at the same time. Each may take up to [`MAX_BODY`] of memory.
const MAX_CONCURRENT_BATCHES: usize = 2;
/// The maximum number of open connections. An API server keeps only a few.
const MAX_CONNECTIONS: usize = 64;
/// The deadline for a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// The deadline for reading the body of a request.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);

/// Handles the requests of the audit webhook.
pub struct Receiver {
    audit: Arc<Audit>,
    token: String,
    metrics: WritebackMetrics,
    /// Limits how many batches are read at the same time.
    permits: Semaphore,
    leadership: Option<Arc<dyn Leadership>>,
}

impl Receiver {
    /// Creates a receiver that accepts only requests with this token in the `Authorization: Bearer` header.
    pub fn new(audit: Arc<Audit>, token: String, metrics: WritebackMetrics) -> Self {
        Self { audit, token, metrics, permits: Semaphore::new(MAX_CONCURRENT_BATCHES), leadership: None }
    }

    /// Accepts events only while this replica is the leader, because only the leader writes commits.
    #[must_use]
    pub fn only_as_leader(self, leadership: Arc<dyn Leadership>) -> Self {
        Self { leadership: Some(leadership), ..self }
    }

    async fn respond(&self, request: Request) -> Response {
        let (status, result) = self.handle(request).await;
        self.metrics.audited(result);
        if status == StatusCode::SERVICE_UNAVAILABLE {
            // The API server repeats the request on a new connection, until the Service picks the leader.
            return (status, [(header::RETRY_AFTER, "0"), (header::CONNECTION, "close")]).into_response();
        }
        status.into_response()
    }

    async fn handle(&self, request: Request) -> (StatusCode, &'static str) {
        if request.method() != Method::POST {
            return (StatusCode::METHOD_NOT_ALLOWED, "refused");
        }

        let authorization = request.headers().get(header::AUTHORIZATION).map(http::HeaderValue::as_bytes);
        let token = authorization.and_then(|value| value.strip_prefix(b"Bearer "));
        if !token.is_some_and(|token| token.ct_eq(self.token.as_bytes()).into()) {
            return (StatusCode::UNAUTHORIZED, "unauthorized");
        }

        // The semaphore is never closed, and the API server retries refused batches.
        let Ok(_permit) = self.permits.acquire().await else { return (StatusCode::SERVICE_UNAVAILABLE, "refused") };
        let body = match timeout(BODY_TIMEOUT, Limited::new(request.into_body(), MAX_BODY).collect()).await {
            Err(_) => return (StatusCode::REQUEST_TIMEOUT, "broken"),
            Ok(Err(error)) if error.is::<LengthLimitError>() => return (StatusCode::PAYLOAD_TOO_LARGE, "too_large"),
            Ok(Err(_)) => return (StatusCode::BAD_REQUEST, "broken"),
            Ok(Ok(body)) => body.to_bytes(),
        };

        if self.leadership.as_ref().is_some_and(|leadership| leadership.begin().is_none()) {
            return (StatusCode::SERVICE_UNAVAILABLE, "refused");
        }

        match serde_json::from_slice::<AuditEvents>(&body) {
            Ok(events) => {
                self.audit.add(&events);
                (StatusCode::OK, "taken")
            }
            Err(error) => {
                tracing::warn!(%error, "rejected an audit batch that cannot be parsed; its changes get the author unknown");
                (StatusCode::BAD_REQUEST, "unreadable")
            }
        }
    }
}

/// Runs the endpoint until shutdown, as a supervised task.
///
/// # Errors
/// If the task of a connection panicked.
pub async fn serve(
    listener: TcpListener,
    tls: ServerConfig,
    receiver: Arc<Receiver>,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let acceptor = TlsAcceptor::from(Arc::new(tls));
    let router = Router::new().fallback(move |request: Request| {
        let receiver = receiver.clone();
        async move { receiver.respond(request).await }
    });

    let mut open_connections = JoinSet::new();
    let mut places = Places::new(MAX_CONNECTIONS);
    let graceful = GracefulShutdown::new();
    loop {
        tokio::select! {
            () = shutdown.cancelled() => break,
            Some(ended) = open_connections.join_next() => ensure_no_panic(ended)?,
            accepted = listener.accept() => match accepted {
                Ok((stream, peer)) => {
                    places.make_room();
                    let served = connection(stream, peer, acceptor.clone(), router.clone(), graceful.watcher());
                    places.take(peer.ip(), open_connections.spawn(served));
                }
                Err(error) => {
                    tracing::warn!(%error, "could not accept a connection on the audit port");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            },
        }
    }

    graceful.shutdown().await;
    while let Some(ended) = open_connections.join_next().await {
        ensure_no_panic(ended)?;
    }
    Ok(())
}

/// A connection that was closed to make room for another one is not an error.
fn ensure_no_panic(ended: Result<(), JoinError>) -> Result<(), JoinError> {
    ended.or_else(|error| if error.is_cancelled() { Ok(()) } else { Err(error) })
}

async fn connection(stream: TcpStream, peer: SocketAddr, acceptor: TlsAcceptor, router: Router, graceful: Watcher) {
    match timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await {
        Ok(Ok(stream)) => {
            let ended = serve_requests(stream, router, Some(graceful)).await;
            tracing::debug!(%peer, ?ended, "a connection on the audit port ended");
        }
        Ok(Err(error)) => tracing::debug!(%peer, %error, "TLS handshake failed on the audit port"),
        Err(_) => tracing::debug!(%peer, "TLS handshake timed out on the audit port"),
    }
}
