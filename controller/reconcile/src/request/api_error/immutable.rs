//! 422 because of the existing object: it has another UID, or an immutable field would change.

use nsclass_shared::{reason::Reason, text::first_few};

use super::{Action, ApiError, Reading, complaint::Complaint};

/// How built-in kinds and most CRDs report an immutable field, in small letters.
const WORDINGS: [&str; 10] = [
    "immutable",
    "cannot be modified",
    "may not change",
    "may not be changed",
    "may not be updated",
    "cannot change ",
    "cannot be changed",
    "can not be changed",
    "can not be less than",
    "can not be unset",
];

pub(super) fn rule(reading: Reading<'_>) -> Option<ApiError> {
    if reading.code() != 422 || reading.asked.action != Action::Update {
        return None;
    }
    let complaints = Complaint::all(reading.status);
    // For an apply, the UID in the precondition is a field like any other.
    if complaints.iter().any(|complaint| complaint.field == "metadata.uid" && cannot_change(complaint)) {
        return Some(ApiError::PreconditionFailed);
    }
    // Every complaint must be about an immutable field. Otherwise the object could be deleted to recreate it from a
    // manifest that is invalid.
    if complaints.is_empty() || !complaints.iter().all(cannot_change) {
        return None;
    }
    let message = first_few(complaints.iter().map(Complaint::phrase), "; ");
    Some(ApiError::failed(Reason::ImmutableField, &message))
}

fn cannot_change(complaint: &Complaint) -> bool {
    let rule = complaint.rule.to_lowercase();
    // The values of an enum can have any of these words.
    if rule.starts_with("supported values") {
        return false;
    }
    WORDINGS.iter().any(|wording| rule.contains(wording))
        // A rule without a message is quoted.
        || ["failedrule:self==oldself", "failedrule:oldself==self"].contains(&&*rule.replace(' ', ""))
        // "updates to statefulset spec for fields other than … are forbidden"
        || (rule.starts_with("updates to ") && rule.trim_end_matches('.').ends_with("forbidden"))
}
