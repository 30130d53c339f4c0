//! Handles a request after its header was received: reads the body, passes the review to its validator, and builds the
//! HTTP response.
//!
//! Any client can connect, so time and memory are limited at each step. Small bodies are processed concurrently. Large
//! bodies are processed one at a time on a separate thread.

mod aside;
mod body;
mod media;
mod memory;
mod timeout;

use std::{panic::AssertUnwindSafe, sync::Arc, time::Duration};

use axum::{
    Router,
    body::{Body, HttpBody},
    extract::Request,
    response::Response,
    routing::post,
};
use futures::FutureExt;
use http::header::{CONNECTION, CONTENT_TYPE, HeaderValue};
use http_body_util::BodyExt;
use serde_json::json;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout_at},
};
use tokio_util::sync::CancellationToken;

use crate::{answer::Answer, denial_log, failure::Failure, metrics::Metrics, review, validators::Validators};
use aside::Aside;
use memory::Bodies;

/// The largest body, in bytes. JSON escapes `<` with six bytes, so a class of 1.4 MB can take 8.4 MB in a review
/// (admission.md A11).
pub(crate) const LARGEST_BODY: usize = 9 * 1024 * 1024;
/// The longest deadline of a request, even if its `?timeout=` is longer.
const LONGEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The deadline for receiving a body.
const BODY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to read and discard the rest of a refused body. If a connection is closed with unread bytes, the kernel
/// resets it, and the client does not get the response.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(5);
/// The largest body that is processed concurrently, in bytes. Parsing can take fifty times as much memory.
const LARGEST_SMALL_BODY: usize = 64 * 1024;
/// The total size of small bodies that are processed at the same time, in bytes.
const SMALL_BODIES_TOTAL: usize = 4 * LARGEST_SMALL_BODY;
/// The longest message of an HTTP error, in characters. Messages can contain text of the request.
const LONGEST_MESSAGE: usize = 1000;

/// The shared state of all requests.
pub struct App {
    validators: Validators,
    metrics: Metrics,
    /// Limits the memory of all received bodies.
    bodies: Bodies,
    /// One permit for each byte of small bodies.
    small_body_permits: Semaphore,
    /// Processes large bodies one at a time.
    large_body_thread: Aside,
    /// One permit for each request whose body is complete.
    request_permits: Semaphore,
    /// Once cancelled, each response asks the client to close the connection, so that the next request goes to another
    /// replica.
    stopping: CancellationToken,
}

impl App {
    /// Creates an app that processes at most `max_in_flight` requests at the same time.
    pub fn new(validators: Validators, metrics: Metrics, max_in_flight: usize, stopping: CancellationToken) -> Self {
        for path in validators.paths() {
            metrics.add_path(path);
        }

        Self {
            validators,
            metrics,
            bodies: Bodies::default(),
            small_body_permits: Semaphore::new(SMALL_BODIES_TOTAL),
            large_body_thread: Aside::default(),
            request_permits: Semaphore::new(max_in_flight),
            stopping,
        }
    }

    /// The metrics.
    pub(crate) fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// The routes of all validators. Other requests get an error with an explanation.
    pub(crate) fn router(self: &Arc<Self>) -> Router {
        let handler = |route: Result<&'static str, Failure>| {
            let app = Arc::clone(self);
            move |request: Request| Arc::clone(&app).respond(route.clone(), request)
        };

        let mut router = Router::new();
        for path in self.validators.paths() {
            router = router.route(path, post(handler(Ok(path))));
        }
        router.fallback(handler(Err(Failure::NoSuchPath))).method_not_allowed_fallback(handler(Err(Failure::Method)))
    }

    /// Responds to a request. A panic becomes a response with status 500 (admission.md A13).
    ///
    /// `route` is the path of a validator, or the reason why no validator takes the request.
    async fn respond(self: Arc<Self>, route: Result<&'static str, Failure>, request: Request) -> Response {
        let started = Instant::now();
        let in_flight = InFlight::begin(&self.metrics);

        let (head, mut body) = request.into_parts();
        let answer = async {
            let path = route?;
            if !media::is_json(&head.headers) {
                return Err(Failure::MediaType);
            }
            let time_limit =
                timeout::asked(head.uri.query()).map_or(LONGEST_TIMEOUT, |asked| asked.min(LONGEST_TIMEOUT));
            self.answer(path, &mut body, started + time_limit).await
        };
        let answer = AssertUnwindSafe(answer).catch_unwind().await.unwrap_or(Err(Failure::Panicked));

        in_flight.end();
        self.metrics.seconds.observe(started.elapsed().as_secs_f64());

        if !body.is_end_stream() {
            let discard_rest = async move { while let Some(Ok(_)) = body.frame().await {} };
            tokio::spawn(tokio::time::timeout(DISCARD_TIMEOUT, discard_rest));
        }
        self.http_response(answer)
    }

    /// Builds the HTTP response from the JSON of an answer, or from a failure.
    fn http_response(&self, answer: Result<Vec<u8>, Failure>) -> Response {
        let mut response = match answer {
            Ok(json) => Response::new(Body::from(json)),
            Err(failure) => self.report_failure(&failure),
        };

        // The API server reuses its connections, so only a new one can reach a replica that works (admission.md A13).
        let must_close = response.status().is_server_error() || self.stopping.is_cancelled();
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        if must_close {
            headers.insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }

    /// Counts and logs a failure, and returns its HTTP error. The response has no `Retry-After`, because the API server
    /// would then retry within its own request.
    fn report_failure(&self, failure: &Failure) -> Response {
        self.metrics.failures.with_label_values(&[failure.category()]).inc();
        if failure.status().is_server_error() {
            tracing::warn!(%failure, "an admission request failed");
        } else {
            tracing::debug!(%failure, "refused an invalid request");
        }

        // The API server shows the message to its client only if the response is a Status.
        let status = json!({
            "kind": "Status", "apiVersion": "v1", "status": "Failure", "code": failure.status().as_u16(),
            "message": failure.to_string().chars().take(LONGEST_MESSAGE).collect::<String>(),
        });
        let mut response = Response::new(Body::from(status.to_string()));
        *response.status_mut() = failure.status();
        response
    }

    /// Reads the body and judges the review, within the deadline and the limits for concurrent work.
    async fn answer(
        self: &Arc<Self>,
        path: &'static str,
        body: &mut Body,
        deadline: Instant,
    ) -> Result<Vec<u8>, Failure> {
        let read = body::read(body, LARGEST_BODY, &self.bodies);
        let body_deadline = deadline.min(Instant::now() + BODY_TIMEOUT);
        let body = timeout_at(body_deadline, read).await.map_err(|_| Failure::BodySlow)??;

        // Take the permit only now, so that slow bodies do not block other requests.
        let Ok(_request_permit) = self.request_permits.try_acquire() else { return Err(Failure::Overloaded) };
        let judged = async {
            let size = body.bytes.len();
            if size > LARGEST_SMALL_BODY {
                let app = Arc::clone(self);
                let bytes = body.bytes.clone();
                return self.large_body_thread.run(async move { app.judge(path, &bytes).await }.boxed()).await;
            }
            // invariant: the semaphore is never closed, so this cannot fail.
            let _byte_permits = self.small_body_permits.acquire_many(u32::try_from(size).unwrap_or(u32::MAX)).await;
            self.judge(path, &body.bytes).await
        };
        timeout_at(deadline, judged).await.map_err(|_| Failure::Deadline).flatten()
    }

    /// Parses a review, runs its validator, and returns the answer as JSON.
    async fn judge(&self, path: &'static str, body: &[u8]) -> Result<Vec<u8>, Failure> {
        let request = review::decode(body)?;
        let answer = self.validators.answer(path, &request).await?;

        self.metrics.answers.with_label_values(&[path, answer.outcome()]).inc();
        if matches!(answer, Answer::Denied(_)) {
            denial_log::log(&request);
        }
        answer.to_json(&request.uid).map_err(|_| Failure::Panicked)
    }
}

/// Counts a request as in flight. If the guard is dropped before `end`, the client closed the connection.
struct InFlight<'a>(&'a Metrics);

impl<'a> InFlight<'a> {
    fn begin(metrics: &'a Metrics) -> Self {
        metrics.in_flight.inc();
        Self(metrics)
    }

    fn end(self) {
        self.0.in_flight.dec();
        // Skip `drop`, which would count the request as abandoned.
        std::mem::forget(self);
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.0.in_flight.dec();
        self.0.failures.with_label_values(&["abandoned"]).inc();
    }
}
