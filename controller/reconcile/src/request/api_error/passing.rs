//! All other errors: the server is busy or unavailable, does not accept our credentials, or a proxy responded. All of
//! them are retried.

use std::time::Duration;

use nsclass_shared::reason::Reason;

use super::{ApiError, Reading, text};

pub(super) fn otherwise(reading: Reading<'_>) -> ApiError {
    let status = reading.status;
    // The API server returns its own errors as a Status. It returns plain text if an aggregated API server is
    // unavailable.
    if reading.code() == 503 && status.reason != "ServiceUnavailable" && status.details.is_none() {
        return ApiError::failed(
            Reason::KindUnreachable,
            &format!("the API server of this kind does not respond: {}", status.message),
        );
    }
    let wait = status.details.as_ref().map_or(0, |details| details.retry_after_seconds);
    let words = status.message.strip_prefix("Internal error occurred: ").unwrap_or(&status.message);
    let message = match (reading.code(), words) {
        (401, _) => {
            "the API server rejected the operator's credentials (401): the token or certificate is not valid".to_owned()
        }
        // The message already names the webhook and the error.
        (_, words) if words.starts_with("failed calling webhook ") => words.to_owned(),
        (code, "") => format!("the API server returned {code}"),
        (code, words) => format!("the API server returned {code}: {words}"),
    };
    ApiError::Passing { after: (wait > 0).then(|| Duration::from_secs(wait.into())), message: text::bounded(&message) }
}
