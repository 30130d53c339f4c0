//! Applies the [`Trimmer`] to all responses of a client, so that no object can make a list or watch fail.

use std::task::{Context, Poll};

use bytes::Bytes;
use futures::{FutureExt, TryFutureExt, future::BoxFuture};
use http::{Request, Response};
use http_body_util::{BodyExt, combinators::UnsyncBoxBody};
use kube::client::Body;
use nsclass_shared::json::Trimmer;
use tower::{Layer, Service};

/// The layer. All our clients use it.
#[derive(Clone, Copy, Debug)]
pub struct TrimAnswers;

/// A request extension that keeps `managedFields` in the response. Decode them as text, because they can be invalid for
/// the types of `k8s-openapi`.
#[derive(Clone, Copy, Debug)]
pub struct KeepManagedFields;

/// A service whose responses are trimmed.
#[derive(Clone, Debug)]
pub struct Trimmed<S>(S);

impl<S> Layer<S> for TrimAnswers {
    type Service = Trimmed<S>;

    fn layer(&self, inner: S) -> Trimmed<S> {
        Trimmed(inner)
    }
}

impl<S, B> Service<Request<Body>> for Trimmed<S>
where
    S: Service<Request<Body>, Response = Response<B>>,
    S::Future: Send + 'static,
    B: BodyExt<Data = Bytes> + Send + 'static,
{
    type Response = Response<UnsyncBoxBody<Bytes, B::Error>>;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<Self::Response, S::Error>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(cx)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let mut trimmer = Trimmer::new(request.extensions().get::<KeepManagedFields>().is_some());
        let trim = |body: B| {
            body.map_frame(move |frame| frame.map_data(|bytes| Bytes::from(trimmer.pass(&bytes)))).boxed_unsync()
        };
        self.0.call(request).map_ok(|response| response.map(trim)).boxed()
    }
}
