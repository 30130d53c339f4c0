//! Serves the requests of one connection on a port that untrusted clients can reach. Idle connections are closed.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use axum::Router;
use futures::future::Either;
use hyper::{Request, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::{rt::TokioIo, server::graceful::Watcher};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    sync::Notify,
    time::{sleep, timeout},
};
use tokio_util::io::InspectReader;
use tower::Service;

/// The deadline for the first request, from its first byte to the end of its header.
const FIRST_HEADER_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a connection can be idle, also before its first request: the API server keeps connections that it has
/// opened and not needed. This is longer than its idle timeout, so that the API server closes the connection first and
/// cannot lose a request.
const IDLE_TIMEOUT: Duration = Duration::from_mins(2);
/// The size of the buffer for a connection, in bytes, which is that of a TLS record. Longer headers are refused.
const BUFFER_BYTES: usize = 16 * 1024;

/// Why a connection ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestsEnd {
    /// It was closed normally.
    Done,
    /// No request began in time.
    Idle,
    /// The header of the first request did not end in time.
    Cut,
    /// The client aborted it, or did not send valid HTTP.
    Broken,
}

/// Serves a connection until it ends. With `graceful`, shutdown closes it after the current request.
pub async fn serve_requests(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    router: Router,
    graceful: Option<Watcher>,
) -> RequestsEnd {
    let requests = AtomicUsize::new(0);
    let began = Arc::new(Notify::new());
    let has_read = Arc::clone(&began);
    let stream = InspectReader::new(stream, move |_| has_read.notify_one());
    let service = service_fn(|request: Request<Incoming>| {
        requests.fetch_add(1, Relaxed);
        router.clone().call(request)
    });
    let http = http1::Builder::new().max_buf_size(BUFFER_BYTES).serve_connection(TokioIo::new(stream), service);
    let served = match graceful {
        Some(watcher) => Either::Left(watcher.watch(http)),
        None => Either::Right(http),
    };
    tokio::select! {
        biased;
        served = served => if served.is_ok() { RequestsEnd::Done } else { RequestsEnd::Broken },
        end = wait_until_idle(&began, &requests) => end,
    }
}

/// Waits until the connection has been idle for too long. Requests have their own, shorter deadlines.
async fn wait_until_idle(began: &Notify, requests: &AtomicUsize) -> RequestsEnd {
    if timeout(IDLE_TIMEOUT, began.notified()).await.is_err() {
        return RequestsEnd::Idle;
    }
    let mut patience = FIRST_HEADER_TIMEOUT;
    let mut seen = 0;
    loop {
        sleep(patience).await;
        match requests.load(Relaxed) {
            0 => return RequestsEnd::Cut,
            count if count == seen => return RequestsEnd::Idle,
            count => {
                patience = IDLE_TIMEOUT;
                seen = count;
            }
        }
    }
}
