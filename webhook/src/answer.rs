//! The result of a validator, and its `AdmissionReview`.

use nsclass_shared::class::finding::{Finding, Reason, summary};
use serde::Serialize;

use crate::review::{API_VERSION, KIND};

/// The longest message of a denial, in bytes. The API server does not shorten messages of this length.
pub(crate) const LONGEST_MESSAGE: usize = 16 * 1024;
/// The most warnings in one response. The API server truncates all of them together to 4,096 characters.
const MAX_WARNINGS: usize = 30;

/// The result of a validator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// The request is allowed without validation: it is out of scope, or changes nothing that the validator checks.
    Unjudged,
    /// The request is allowed.
    Allowed {
        /// Warnings for the user, at most 120 characters each, or 256 about a namespace.
        warnings: Vec<String>,
    },
    /// The request is denied.
    Denied(Denial),
}

/// Why a request is denied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Denial {
    /// The HTTP status code: 422 if the object is invalid, 403 if its author lacks a permission.
    pub code: u16,
    /// The `metav1.StatusReason` for the status code.
    pub reason: &'static str,
    /// The whole message.
    pub message: String,
    /// One entry for each invalid field. kubectl shows each on its own line.
    pub causes: Vec<Cause>,
    /// Warnings for the user.
    pub warnings: Vec<String>,
}

/// An invalid field.
#[derive(Serialize, Debug, Clone, PartialEq, Eq)]
pub struct Cause {
    /// The `metav1.CauseType`.
    pub reason: &'static str,
    /// The path of the field.
    pub field: String,
    /// What is wrong, and how to fix it.
    pub message: String,
}

impl Answer {
    /// Denies the request if there are errors, and lists all of them.
    pub(crate) fn of_findings(findings: Vec<Finding>) -> Self {
        let (errors, warnings): (Vec<_>, Vec<_>) = findings.into_iter().partition(Finding::is_error);
        let warnings: Vec<String> = warnings.iter().take(MAX_WARNINGS).map(Finding::brief).collect();
        if errors.is_empty() {
            return Self::Allowed { warnings };
        }

        let forbidden = errors.iter().all(|error| error.reason == Reason::Forbidden);
        let (code, reason) = if forbidden { (403, "Forbidden") } else { (422, "Invalid") };
        Self::Denied(Denial {
            code,
            reason,
            message: summary(&errors, LONGEST_MESSAGE),
            causes: causes(&errors),
            warnings,
        })
    }

    /// A denial that is not about a specific field.
    pub fn forbidden(mut message: String) -> Self {
        // The message can quote the request, so limit its length. A character has at most four bytes.
        if let Some((cut, _)) = message.char_indices().nth(LONGEST_MESSAGE / 4) {
            message.truncate(cut);
        }
        Self::Denied(Denial { code: 403, reason: "Forbidden", message, causes: Vec::new(), warnings: Vec::new() })
    }

    /// The value of a metric label.
    pub(crate) fn outcome(&self) -> &'static str {
        match self {
            Self::Unjudged => "unjudged",
            Self::Allowed { .. } => "allowed",
            Self::Denied(_) => "denied",
        }
    }

    /// The `AdmissionReview` for the request `uid`.
    ///
    /// # Errors
    /// Never, because every field can be serialized.
    pub(crate) fn to_json(&self, uid: &str) -> serde_json::Result<Vec<u8>> {
        let (allowed, status, warnings) = match self {
            Self::Unjudged => (true, None, &[][..]),
            Self::Allowed { warnings } => (true, None, warnings.as_slice()),
            Self::Denied(denial) => (false, Some(Status::of(denial)), denial.warnings.as_slice()),
        };
        let response = Response { uid, allowed, status, warnings };
        serde_json::to_vec(&Review { api_version: API_VERSION, kind: KIND, response })
    }
}

/// One cause for each error, up to [`LONGEST_MESSAGE`] bytes in total. A last cause counts the errors that do not fit.
fn causes(errors: &[Finding]) -> Vec<Cause> {
    let mut room = LONGEST_MESSAGE;
    let mut causes = Vec::new();
    for error in errors {
        let message = cause_message(error);
        let size = message.len() + error.path.len();
        if size > room {
            let more = errors.len() - causes.len();
            causes.push(Cause {
                reason: "FieldValueInvalid",
                field: "spec.resources".to_owned(),
                message: format!("{more} more errors; fix the ones above first"),
            });
            break;
        }
        room -= size;
        causes.push(Cause { reason: "FieldValueInvalid", field: error.path.clone(), message });
    }
    causes
}

/// Formats an error as `(item) message; remedy`, without the parts that are empty.
fn cause_message(error: &Finding) -> String {
    let item = error.item.as_ref().map_or("", |item| &item.label);
    let place = if item.is_empty() { String::new() } else { format!("({item}) ") };
    let remedy = if error.remedy.is_empty() { String::new() } else { format!("; {}", error.remedy) };
    format!("{place}{}{remedy}", error.message)
}

/// The JSON form of an `AdmissionReview` with a response.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Review<'a> {
    api_version: &'static str,
    kind: &'static str,
    response: Response<'a>,
}

#[derive(Serialize)]
struct Response<'a> {
    uid: &'a str,
    allowed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<Status<'a>>,
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    warnings: &'a [String],
}

#[derive(Serialize)]
struct Status<'a> {
    code: u16,
    reason: &'static str,
    message: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    details: Option<Details<'a>>,
}

#[derive(Serialize)]
struct Details<'a> {
    causes: &'a [Cause],
}

impl<'a> Status<'a> {
    fn of(denial: &'a Denial) -> Self {
        let Denial { code, reason, message, causes, .. } = denial;
        let details = if causes.is_empty() { None } else { Some(Details { causes }) };
        Self { code: *code, reason, message, details }
    }
}

#[cfg(test)]
mod tests {
    use nsclass_shared::class::{finding::ItemRef, path::FieldPath};

    use super::*;

    fn finding(index: usize) -> Finding {
        let item = ItemRef { index, label: "v1/Pod x".to_owned() };
        item.error(Reason::RenderFailed, &FieldPath::of(["spec"]), "is wrong", "mend it")
    }

    fn json(answer: &Answer) -> String {
        String::from_utf8(answer.to_json("u-1").unwrap()).unwrap()
    }

    #[test]
    fn a10_the_response_has_the_uid_and_no_empty_fields() {
        insta::assert_snapshot!(json(&Answer::Unjudged), @r#"{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"u-1","allowed":true}}"#);
        insta::assert_snapshot!(json(&Answer::Allowed { warnings: vec!["odd".into()] }), @r#"{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"u-1","allowed":true,"warnings":["odd"]}}"#);
        insta::assert_snapshot!(json(&Answer::forbidden("no".into())), @r#"{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"u-1","allowed":false,"status":{"code":403,"reason":"Forbidden","message":"no"}}}"#);
    }

    #[test]
    fn a05_each_error_is_a_cause_and_part_of_the_message() {
        insta::assert_snapshot!(json(&Answer::of_findings(vec![finding(0), finding(3)])), @r#"{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"u-1","allowed":false,"status":{"code":422,"reason":"Invalid","message":"spec.resources[0].spec (v1/Pod x): is wrong; mend it. spec.resources[3].spec (v1/Pod x): is wrong; mend it","details":{"causes":[{"reason":"FieldValueInvalid","field":"spec.resources[0].spec","message":"(v1/Pod x) is wrong; mend it"},{"reason":"FieldValueInvalid","field":"spec.resources[3].spec","message":"(v1/Pod x) is wrong; mend it"}]}}}}"#);
    }

    #[test]
    fn a05_thousands_of_findings_stay_within_bounds_and_the_rest_is_counted() {
        let Answer::Denied(denial) = Answer::of_findings((0..5_000).map(finding).collect()) else { panic!("allowed") };
        assert!(denial.message.len() <= LONGEST_MESSAGE && denial.message.contains(" more)"));
        let size: usize = denial.causes.iter().map(|cause| cause.field.len() + cause.message.len()).sum();
        assert!(size <= LONGEST_MESSAGE + 100, "{size}");
        let shown = denial.causes.len() - 1;
        let rest = format!("{} more errors; fix the ones above first", 5_000 - shown);
        assert_eq!(denial.causes.last().unwrap().message, rest);
    }
}
