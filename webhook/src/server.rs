//! The admission port. It accepts connections, and stops without losing requests (admission.md A12, A18).

mod connection;
mod refusals;

use std::{io, net::SocketAddr, sync::Arc, time::Duration};

use axum::Router;
use hyper_util::server::graceful::GracefulShutdown;
use nsclass_runtime::Places;
use tokio::{
    net::{TcpListener, TcpStream},
    task::{JoinError, JoinSet},
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{http::App, metrics::Metrics, tls::Tls};
use connection::{Connection, End};
use refusals::RefusalLog;

/// The most open connections. API servers need at most a few dozen. Each one takes about 30 kB.
const MAX_CONNECTIONS: usize = 1_024;
/// How long to wait for requests on new connections after we stop accepting.
const FIRST_REQUEST_GRACE: Duration = Duration::from_secs(1);
/// How long to wait for connections to end after we stop accepting.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(12);
/// The delay after a failure to accept, for example without free file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// Accepts connections until `closing`. Then completes the open connections and those in the kernel's queue.
///
/// # Errors
/// Never. Supervised tasks have this signature.
pub async fn serve(listener: TcpListener, tls: Tls, app: Arc<App>, closing: CancellationToken) -> anyhow::Result<()> {
    let mut port = Port {
        tls,
        metrics: app.metrics().clone(),
        router: app.router(),
        refusals: RefusalLog::default(),
        graceful: GracefulShutdown::new(),
        closing: closing.clone(),
        open: JoinSet::new(),
        places: Places::new(MAX_CONNECTIONS),
    };

    loop {
        tokio::select! {
            () = closing.cancelled() => break,
            Some(ended) = port.open.join_next() => count_ended(&port.metrics, ended),
            accepted = listener.accept() => port.on_accept(accepted).await,
        }
        port.metrics.open.set(i64::try_from(port.open.len()).unwrap_or(i64::MAX));
    }

    // The kernel has already accepted these connections, so we must serve them.
    while let Ok(accepted) = timeout(Duration::from_millis(50), listener.accept()).await {
        port.on_accept(accepted).await;
    }
    drop(listener);
    port.drain().await;
    Ok(())
}

/// The open connections, and the parts that are needed to serve new connections.
struct Port {
    tls: Tls,
    metrics: Metrics,
    router: Router,
    refusals: RefusalLog,
    /// Tells connections to close after their current request.
    graceful: GracefulShutdown,
    closing: CancellationToken,
    /// One task for each open connection.
    open: JoinSet<End>,
    /// Enforces [`MAX_CONNECTIONS`].
    places: Places,
}

impl Port {
    /// Starts a task for an accepted connection. At the limit of connections, an old connection is closed first.
    async fn on_accept(&mut self, accepted: io::Result<(TcpStream, SocketAddr)>) {
        let count = |event| self.metrics.connections.with_label_values(&[event]).inc();
        match accepted {
            Ok((stream, peer)) => {
                count("accepted");
                let closed_another = self.places.make_room();
                if closed_another {
                    count("displaced");
                }

                // After `closing`, each response closes its connection anyway, so new connections get no shutdown
                // signal before their first request.
                let graceful = if self.closing.is_cancelled() { None } else { Some(self.graceful.watcher()) };
                let connection = Connection {
                    tls: self.tls.clone(),
                    router: self.router.clone(),
                    refusals: self.refusals.clone(),
                    graceful,
                };
                let task = self.open.spawn(connection.run(stream, peer));
                self.places.take(peer.ip(), task);
            }
            Err(error) => {
                count("refused");
                tracing::warn!(%error, "cannot accept a connection");
                sleep(ACCEPT_RETRY_DELAY).await;
            }
        }
    }

    /// Completes open requests and closes idle connections.
    async fn drain(mut self) {
        let ended = async {
            while let Some(ended) = self.open.join_next().await {
                count_ended(&self.metrics, ended);
            }
        };
        let shutdown = async {
            sleep(FIRST_REQUEST_GRACE).await;
            self.graceful.shutdown().await;
        };
        if timeout(DRAIN_TIMEOUT, async { tokio::join!(ended, shutdown) }).await.is_err() {
            tracing::warn!("closed connections whose requests did not finish before the deadline");
        }
    }
}

/// Counts a connection in the metrics, by the reason for its end.
fn count_ended(metrics: &Metrics, ended: Result<End, JoinError>) {
    let event = match ended {
        Ok(end) => end.as_str(),
        // The connection was closed to make room for a new connection, and is already counted.
        Err(error) if error.is_cancelled() => return,
        Err(error) => {
            tracing::error!(%error, "a connection handler panicked; please report this bug");
            "panicked"
        }
    };
    metrics.connections.with_label_values(&[event]).inc();
}
