//! The admission port. It accepts connections, and stops without losing requests (admission.md A12, A18).

mod connection;

use std::{io, net::SocketAddr, sync::Arc, time::Duration};

use axum::Router;
use hyper_util::server::graceful::GracefulShutdown;
use nsclass_shared::runtime::Places;
use tokio::{
    net::{TcpListener, TcpStream},
    task::{JoinError, JoinSet},
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{http::App, metrics::Metrics, tls::Tls};
use connection::{End, Served};

/// The most open connections. API servers need at most a few dozen. Each one takes about 30 kB.
const MAX_CONNECTIONS: usize = 1_024;
/// How long to wait for requests on new connections after we stop accepting.
const QUIET: Duration = Duration::from_secs(1);
/// How long to wait for connections to end after we stop accepting.
const DRAIN: Duration = Duration::from_secs(12);
/// The delay after a failure to accept, for example without free file descriptors.
const PAUSE: Duration = Duration::from_millis(100);

/// Accepts connections until `closing`. Then completes the open connections and those in the kernel's queue.
///
/// # Errors
/// Never. Supervised tasks have this signature.
pub async fn serve(listener: TcpListener, tls: Tls, app: Arc<App>, closing: CancellationToken) -> anyhow::Result<()> {
    let mut port = Port {
        tls,
        metrics: app.metrics().clone(),
        router: app.router(),
        graceful: GracefulShutdown::new(),
        closing: closing.clone(),
        open: JoinSet::new(),
        places: Places::new(MAX_CONNECTIONS),
    };
    loop {
        tokio::select! {
            () = closing.cancelled() => break,
            Some(ended) = port.open.join_next() => count(&port.metrics, ended),
            accepted = listener.accept() => port.take(accepted).await,
        }
        port.metrics.open.set(i64::try_from(port.open.len()).unwrap_or(i64::MAX));
    }
    // The kernel has already accepted these connections, so we must serve them.
    while let Ok(accepted) = timeout(Duration::from_millis(50), listener.accept()).await {
        port.take(accepted).await;
    }
    drop(listener);
    port.drain().await;
    Ok(())
}

struct Port {
    tls: Tls,
    metrics: Metrics,
    router: Router,
    graceful: GracefulShutdown,
    closing: CancellationToken,
    open: JoinSet<End>,
    places: Places,
}

impl Port {
    async fn take(&mut self, accepted: io::Result<(TcpStream, SocketAddr)>) {
        let count = |event| self.metrics.connections.with_label_values(&[event]).inc();
        match accepted {
            Ok((stream, peer)) => {
                count("accepted");
                if self.places.make_room() {
                    count("displaced");
                }
                let served = Served {
                    tls: self.tls.clone(),
                    router: self.router.clone(),
                    // After `closing`, each response closes its connection anyway, so new connections get no shutdown
                    // signal before their first request.
                    graceful: (!self.closing.is_cancelled()).then(|| self.graceful.watcher()),
                };
                self.places.take(peer.ip(), self.open.spawn(served.run(stream, peer)));
            }
            Err(error) => {
                count("refused");
                tracing::warn!(%error, "cannot accept a connection");
                sleep(PAUSE).await;
            }
        }
    }

    /// Completes open requests and closes idle connections.
    async fn drain(mut self) {
        let ended = async {
            while let Some(ended) = self.open.join_next().await {
                count(&self.metrics, ended);
            }
        };
        let shutdown = async {
            sleep(QUIET).await;
            self.graceful.shutdown().await;
        };
        if timeout(DRAIN, async { tokio::join!(ended, shutdown) }).await.is_err() {
            tracing::warn!("closed connections whose requests did not finish before the deadline");
        }
    }
}

fn count(metrics: &Metrics, ended: Result<End, JoinError>) {
    let event = match ended {
        Ok(end) => end.as_str(),
        // It was closed to make room for another one, and already counted.
        Err(error) if error.is_cancelled() => return,
        Err(error) => {
            tracing::error!(%error, "a connection handler panicked; please report this bug");
            "panicked"
        }
    };
    metrics.connections.with_label_values(&[event]).inc();
}
