//! Failures to process a review. They are returned as HTTP errors, so that the failurePolicy decides (admission.md
//! A13), and never as a denial or an allowance.

use http::StatusCode;
use thiserror::Error;

/// Why a review could not be processed. The text is the message of the HTTP error.
#[derive(Error, Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// There is no validator for this path.
    #[error("there is no validator for this path")]
    NoSuchPath,
    /// Not a POST.
    #[error("admission reviews must be sent with POST")]
    Method,
    /// Not JSON.
    #[error("the content type must be application/json")]
    MediaType,
    /// The body is too large.
    #[error("the body{} exceeds the limit of {limit} bytes", .declared.map_or(String::new(), |n| format!(" of {n} bytes")))]
    TooLarge {
        /// The limit, in bytes.
        limit: usize,
        /// The length in the header, in bytes.
        declared: Option<u64>,
    },
    /// Not a review, or an unsupported version.
    #[error("{0}")]
    Malformed(String),
    /// The kind of the object does not match the path, because the webhook configuration is wrong.
    #[error("this path is for {expected}; correct the webhook configuration")]
    WrongKind {
        /// The kind of the path.
        expected: String,
    },
    /// The client closed the connection before the body was complete.
    #[error("the body is incomplete")]
    BodyBroken,
    /// The body was not received in time.
    #[error("the body was not received in time")]
    BodySlow,
    /// The limit of concurrent requests is reached.
    #[error("too many requests at the same time")]
    Overloaded,
    /// The deadline of the request has passed.
    #[error("no decision before the request timeout")]
    Deadline,
    /// The namespace is not in the snapshot yet, and it could not be read.
    #[error("namespace {namespace}: not cached yet, and reading it failed: {why}")]
    Unsettled {
        /// The namespace.
        namespace: String,
        /// Why it could not be read.
        why: String,
    },
    /// A request to the API server failed that is needed for the decision.
    #[error("a request to the API server failed: {0}")]
    ApiServer(String),
    /// A bug.
    #[error("internal error")]
    Panicked,
}

impl Failure {
    /// The status of the HTTP response.
    pub(crate) fn status(&self) -> StatusCode {
        match self {
            Self::NoSuchPath => StatusCode::NOT_FOUND,
            Self::Method => StatusCode::METHOD_NOT_ALLOWED,
            Self::MediaType => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Self::TooLarge { .. } => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Malformed(_) | Self::WrongKind { .. } | Self::BodyBroken => StatusCode::BAD_REQUEST,
            Self::BodySlow => StatusCode::REQUEST_TIMEOUT,
            Self::Overloaded | Self::Unsettled { .. } | Self::ApiServer(_) => StatusCode::SERVICE_UNAVAILABLE,
            Self::Deadline => StatusCode::GATEWAY_TIMEOUT,
            Self::Panicked => StatusCode::INTERNAL_SERVER_ERROR,
        }
    }

    /// The categories of server errors, which are our own failures and not those of the client.
    pub const OURS: [&'static str; 5] = ["overloaded", "deadline", "unsettled", "api_server", "panicked"];

    /// The category, for metrics.
    pub fn category(&self) -> &'static str {
        match self {
            Self::NoSuchPath => "no_such_path",
            Self::Method => "method",
            Self::MediaType => "media_type",
            Self::TooLarge { .. } => "too_large",
            Self::Malformed(_) => "malformed",
            Self::WrongKind { .. } => "wrong_kind",
            Self::BodyBroken => "body_broken",
            Self::BodySlow => "body_slow",
            Self::Overloaded => "overloaded",
            Self::Deadline => "deadline",
            Self::Unsettled { .. } => "unsettled",
            Self::ApiServer(_) => "api_server",
            Self::Panicked => "panicked",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a13_our_own_failures_are_server_errors() {
        let word = String::new;
        let all = [
            Failure::NoSuchPath,
            Failure::Method,
            Failure::MediaType,
            Failure::TooLarge { limit: 1, declared: None },
            Failure::Malformed(word()),
            Failure::WrongKind { expected: word() },
            Failure::BodyBroken,
            Failure::BodySlow,
            Failure::Overloaded,
            Failure::Deadline,
            Failure::Unsettled { namespace: word(), why: word() },
            Failure::ApiServer(word()),
            Failure::Panicked,
        ];
        let ours: Vec<_> =
            all.iter().filter(|failure| failure.status().is_server_error()).map(Failure::category).collect();
        assert_eq!(ours, Failure::OURS);
    }
}
