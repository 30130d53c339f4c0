//! Preserves the header `Retry-After` of an overloaded API server.
//!
//! kube returns only the `Status` of an error, not its headers. If the API server refuses too many requests, it returns
//! plain text, and only the header has the time. This layer converts such a response into a `Status` that includes the
//! time, for the controller.

use http::{
    Request, Response, StatusCode,
    header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderValue, RETRY_AFTER},
};
use http_body_util::Either;
use kube::client::Body;
use serde_json::json;
use tower::{Layer, Service, util::MapResponse};

/// The original body, or one of ours.
type KeptResponse<B> = Response<Either<B, Body>>;

/// The layer. It must be the innermost one.
#[derive(Clone, Copy, Debug)]
pub struct KeepRetryAfter;

impl<S, B> Layer<S> for KeepRetryAfter
where
    S: Service<Request<Body>, Response = Response<B>>,
{
    type Service = MapResponse<S, fn(Response<B>) -> KeptResponse<B>>;

    fn layer(&self, inner: S) -> Self::Service {
        MapResponse::new(inner, keep as fn(Response<B>) -> KeptResponse<B>)
    }
}

fn keep<B>(response: Response<B>) -> KeptResponse<B> {
    let (mut parts, body) = response.into_parts();
    let text = |name| parts.headers.get(name).map(HeaderValue::to_str).and_then(Result::ok);
    // If the server returns a `Status` itself, it already includes the time.
    let is_status = text(CONTENT_TYPE).is_some_and(|kind| kind.starts_with("application/json"));
    let seconds =
        if is_status { None } else { text(RETRY_AFTER).and_then(|seconds| seconds.trim().parse::<u32>().ok()) };
    let (reason, message) = match parts.status {
        StatusCode::TOO_MANY_REQUESTS => ("TooManyRequests", "too many requests at this moment"),
        StatusCode::SERVICE_UNAVAILABLE => ("ServiceUnavailable", "not available at this moment"),
        _ => return Response::from_parts(parts, Either::Left(body)),
    };
    let Some(seconds) = seconds else { return Response::from_parts(parts, Either::Left(body)) };
    let status = json!({
        "kind": "Status", "apiVersion": "v1", "status": "Failure", "code": parts.status.as_u16(),
        "reason": reason, "message": message, "details": { "retryAfterSeconds": seconds },
    });
    parts.headers.remove(CONTENT_LENGTH);
    parts.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    Response::from_parts(parts, Either::Right(Body::from(status.to_string().into_bytes())))
}

#[cfg(test)]
mod tests {
    use kube::{Api, Client, api::DynamicObject, core::ApiResource};

    use super::*;
    use nsclass_shared::api::NamespaceClass;

    /// The error that a client gets for this response.
    async fn error(code: u16, headers: &[(&'static str, &'static str)], body: &'static str) -> kube::core::Status {
        let mut answer = Response::builder().status(code);
        for (name, value) in headers {
            answer = answer.header(*name, *value);
        }
        let answer = answer.body(body.to_owned()).unwrap();
        let server = tower::service_fn(move |_: Request<Body>| {
            let answer = answer.clone();
            async move { Ok::<_, std::io::Error>(answer) }
        });
        let api = Api::<DynamicObject>::all_with(
            Client::new(KeepRetryAfter.layer(server), "default"),
            &ApiResource::erase::<NamespaceClass>(&()),
        );
        match api.get("any").await {
            Err(kube::Error::Api(status)) => *status,
            other => panic!("{other:?}"),
        }
    }

    fn seconds(status: &kube::core::Status) -> Option<u32> {
        status.details.as_ref().map(|details| details.retry_after_seconds)
    }

    #[tokio::test]
    async fn fault10_the_caller_gets_the_time_from_the_header() {
        let status = error(429, &[("retry-after", "7"), ("content-type", "text/plain")], "Too many requests").await;
        assert_eq!((status.code, status.reason.as_str(), seconds(&status)), (429, "TooManyRequests", Some(7)));
        let status = error(503, &[("retry-after", "2")], "").await;
        assert_eq!((status.code, seconds(&status)), (503, Some(2)));
    }

    #[tokio::test]
    async fn fault10_other_responses_do_not_change() {
        let full = r#"{"kind":"Status","code":429,"message":"slow","details":{"retryAfterSeconds":3}}"#;
        let status = error(429, &[("retry-after", "9"), ("content-type", "application/json")], full).await;
        assert_eq!((status.message.as_str(), seconds(&status)), ("slow", Some(3)));
        for headers in [&[][..], &[("retry-after", "Wed, 21 Oct 2026 07:28:00 GMT")]] {
            let status = error(429, headers, "words").await;
            assert_eq!((status.message.as_str(), seconds(&status)), ("words", None));
        }
        assert_eq!(error(404, &[("retry-after", "9")], "words").await.message, "words");
    }
}
