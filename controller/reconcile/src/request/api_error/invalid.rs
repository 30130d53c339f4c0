//! A manifest that the server cannot read (500 or 400), that violates a rule of its kind (422), or that is too large
//! (413).

use kube::core::response::reason;
use nsclass_shared::{reason::Reason, text::first_few};

use super::{ApiError, Reading, complaint::Complaint, text};

/// Errors about an address or port that another Service uses at the moment. They are temporary.
const TEMPORARY_ERRORS: [&str; 2] = ["failed to allocate ", "provided port is already allocated"];

pub(super) fn rule(reading: Reading<'_>) -> Option<ApiError> {
    let status = reading.status;
    // Responses of proxies do not have a reason of the API server.
    if !reading.is_apply() || !(status.reason.is_empty() || reason::is_known(&status.reason)) {
        return None;
    }
    let invalid = |message: &str| Some(ApiError::failed(Reason::InvalidManifest, message));
    match reading.code() {
        500 => invalid(&unreadable(&status.message)?),
        422 => {
            let complaints = Complaint::all(status);
            if complaints.is_empty() {
                return invalid(text::after_subject(status, "is invalid").unwrap_or(&status.message));
            }
            let is_temporary =
                |complaint: &Complaint| TEMPORARY_ERRORS.iter().any(|words| complaint.rule.starts_with(words));
            let message = first_few(complaints.iter().map(Complaint::phrase), "; ");
            if complaints.iter().all(is_temporary) {
                return Some(ApiError::Passing { after: None, message: text::bounded(&message) });
            }
            invalid(&message)
        }
        400 | 405 | 413 | 415 => invalid(&status.message),
        _ => None,
    }
}

/// The errors of a manifest that does not match the schema. The server returns 500 and puts the object before the
/// field. With several errors, the ones it reports can differ from one request to the next, because it stops at an
/// unknown field.
fn unreadable(message: &str) -> Option<String> {
    if let Some(rest) = message.strip_prefix("failed to create typed patch object (") {
        let (object, faults) = rest.split_once("): ")?;
        // The kind is about to be served, and its schema is not loaded yet.
        if faults.starts_with("no corresponding type for ") {
            return None;
        }
        let faults = faults.strip_prefix("errors:").unwrap_or(faults);
        let mut faults: Vec<String> = faults
            .lines()
            .map(|line| fault(line, object.ends_with("/v1, Kind=Secret")))
            .filter(|fault| !fault.is_empty())
            .collect();
        faults.sort();
        return Some(first_few(&faults, "; "));
    }
    // An invalid quantity or time. The server does not name the field.
    let (_, rest) = message.strip_prefix("failed to convert new object (")?.split_once(" to proper version: ")?;
    Some(rest.strip_prefix("unable to convert unstructured object to ")?.split_once(": ")?.1.to_owned())
}

/// One line of schema errors, without the Go type that the server puts around scalars, and without the data of a Secret.
fn fault(line: &str, is_secret: bool) -> String {
    let line = line.split_once(", got ").filter(|_| is_secret).map_or(line, |(expected, _)| expected);
    line.trim().replace("&value.valueUnstructured{Value:", "").trim_end_matches('}').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c38_a_schema_error_quotes_no_data_of_a_secret() {
        let message = "failed to create typed patch object (blue/login; /v1, Kind=Secret): \
                       .stringData.pin: expected string, got &value.valueUnstructured{Value:4711}";

        assert_eq!(unreadable(message).as_deref(), Some(".stringData.pin: expected string"));
    }

    #[test]
    fn c37_the_order_of_schema_errors_does_not_matter() {
        let head = "failed to create typed patch object (blue/web; /v1, Kind=Service): ";
        let faults = [
            "\n  .spec.type: expected string, got &value.valueUnstructured{Value:1}",
            "\n  .spec.x: field not declared",
        ];
        let [one, other] = faults;
        let said = unreadable(&format!("{head}errors:{one}{other}"));
        assert_eq!(said.as_deref(), Some(".spec.type: expected string, got 1; .spec.x: field not declared"));
        assert_eq!(unreadable(&format!("{head}errors:{other}{one}")), said);
    }

    #[test]
    fn c37_a_temporary_error_is_not_reported_as_an_invalid_manifest() {
        for passing in [
            "failed to create typed live object (blue/web; /v1, Kind=Service): .spec.x: field not declared in schema",
            "failed to convert new object (blue/web; /v1, Kind=Service) to proper version: conversion webhook is away",
            "etcdserver: request timed out",
            "",
        ] {
            assert_eq!(unreadable(passing), None, "{passing}");
        }
    }
}
