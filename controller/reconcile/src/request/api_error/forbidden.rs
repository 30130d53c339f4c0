//! 403: a missing permission, an exceeded quota, a terminating namespace, or a built-in admission plugin.

use nsclass_shared::{reason::Reason, text::few};

use super::{ApiError, Reading, passing, text};

/// How messages of resource quotas begin.
const QUOTA: [&str; 3] = ["exceeded quota: ", "insufficient quota to ", "status unknown for quota: "];

pub(super) fn rule(reading: Reading<'_>) -> Option<ApiError> {
    if reading.code() != 403 {
        return None;
    }

    let status = reading.status;
    let causes = status.details.as_ref().map_or(&[][..], |details| &details.causes);
    if causes.iter().any(|cause| cause.reason == "NamespaceTerminating") {
        return Some(ApiError::NamespaceTerminating);
    }

    let Some(words) = text::after_subject(status, "is forbidden") else {
        return Some(ApiError::failed(Reason::Forbidden, &status.message));
    };
    if words.starts_with("User \"") {
        return Some(ApiError::failed(Reason::Forbidden, words));
    }
    if let Some((granter, rights)) = grant(words) {
        let message = format!(
            "it grants permissions that {granter:?} does not have and cannot grant (verbs escalate, bind): \
                     {rights}"
        );
        return Some(ApiError::failed(Reason::Forbidden, &message));
    }

    if QUOTA.iter().any(|quota| words.starts_with(quota)) {
        return Some(ApiError::failed(Reason::QuotaExceeded, words));
    }
    Some(match words {
        "create not allowed while custom resource definition is terminating" => ApiError::KindGone,
        // The server is still starting.
        "not yet ready to handle request" => passing::otherwise(reading),
        _ => ApiError::failed(Reason::AdmissionDenied, words),
    })
}

/// Parses `user "NAME" (groups=[…]) is attempting to grant RBAC permissions not currently held:`, followed by one line
/// for each permission.
fn grant(words: &str) -> Option<(String, String)> {
    let (granter, rest) = text::quoted(words.strip_prefix("user ")?)?;
    let (_, rights) = rest.split_once(" is attempting to grant RBAC permissions not currently held:\n")?;
    Some((granter, few(rights.lines(), 2, "; ")))
}
