//! Serves one connection: first the TLS handshake, then its HTTP requests.

use std::{net::SocketAddr, time::Duration};

use axum::Router;
use hyper_util::server::graceful::Watcher;
use nsclass_runtime::{RequestsEnd, serve_requests};
use tokio::{net::TcpStream, time::timeout};

use super::refusals::{RefusalLog, is_refusal};
use crate::{metrics::CERTIFICATE_REFUSED, tls::Tls};

/// The deadline of the TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a connection ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// The client did not accept our certificate.
    CertificateRefused,
    /// The TLS handshake failed otherwise: the client did not use TLS, or we did not trust it.
    HandshakeFailed,
    /// The handshake took too long.
    HandshakeSlow,
    /// The connection ended after the handshake.
    Requests(RequestsEnd),
}

impl End {
    /// The event, for metrics.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::CertificateRefused => CERTIFICATE_REFUSED,
            Self::HandshakeFailed => "handshake_failed",
            Self::HandshakeSlow => "handshake_slow",
            Self::Requests(RequestsEnd::Done) => "done",
            Self::Requests(RequestsEnd::Idle) => "idle",
            Self::Requests(RequestsEnd::Cut) => "cut",
            Self::Requests(RequestsEnd::Broken) => "broken",
        }
    }
}

/// The parts that are needed to serve a connection.
pub(super) struct Connection {
    pub(super) tls: Tls,
    pub(super) router: Router,
    pub(super) refusals: RefusalLog,
    /// Closes the connection after the current request, when we stop.
    pub(super) graceful: Option<Watcher>,
}

impl Connection {
    /// Serves a connection until it ends.
    pub(super) async fn run(self, stream: TcpStream, peer: SocketAddr) -> End {
        let Self { tls, router, refusals, graceful } = self;
        // A response is one small write, so it must not be delayed.
        let _ = stream.set_nodelay(true);

        let stream = match timeout(HANDSHAKE_TIMEOUT, tls.acceptor().accept(stream)).await {
            Ok(Ok(stream)) => stream,
            // The self check has no client certificate, so its failed handshake is expected.
            Ok(Err(_)) if tls.is_self_check(peer) => return End::Requests(RequestsEnd::Done),
            Ok(Err(error)) if is_refusal(&error) => {
                refusals.note(peer, &error);
                return End::CertificateRefused;
            }
            Ok(Err(error)) => {
                tracing::debug!(%error, "a TLS handshake failed");
                return End::HandshakeFailed;
            }
            Err(_) => return End::HandshakeSlow,
        };
        tls.record_handshake(&stream);

        End::Requests(serve_requests(stream, router, graceful).await)
    }
}
