//! Denials by webhooks and admission policies. They choose code, reason and details themselves: a webhook can return
//! 404 `NotFound` with the name of the object. This rule therefore comes first, and recognises them by the text that
//! the server puts in front.

use nsclass_shared::reason::Reason;

use super::{ApiError, Reading, text};

pub(super) fn rule(reading: Reading<'_>) -> Option<ApiError> {
    let message = reading.status.message.as_str();
    if let Some(denial) = webhook(message) {
        return Some(ApiError::failed(Reason::AdmissionDenied, &denial));
    }
    // A validating policy uses one of these codes, a mutating one always 403.
    if !matches!(reading.code(), 403 | 413 | 422) {
        return None;
    }
    let words = text::after_subject(reading.status, "is forbidden").unwrap_or(message);
    let is_policy = (words.starts_with("ValidatingAdmissionPolicy '") || words.starts_with("policy '"))
        && words.contains("' denied request: ");
    is_policy.then(|| ApiError::failed(Reason::AdmissionDenied, words))
}

/// `admission webhook "NAME" denied the request…`
fn webhook(message: &str) -> Option<String> {
    let (name, rest) = text::quoted(message.strip_prefix("admission webhook ")?)?;
    let words = rest.strip_prefix(" denied the request")?;
    Some(format!("admission webhook {name:?} denied the request{words}"))
}
