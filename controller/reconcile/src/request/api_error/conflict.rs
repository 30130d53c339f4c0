//! 409: fields of other managers, or an object other than the expected one.

use nsclass_shared::text::first_few;

use super::{Action, ApiError, Reading, text};

/// A field that another manager owns.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FieldConflict {
    /// The field manager.
    pub manager: String,
    /// The path of the field, such as `.spec.template.spec.containers[name="web"].image`.
    pub field: String,
}

pub(super) fn rule(reading: Reading<'_>) -> Option<ApiError> {
    if reading.code() != 409 {
        return None;
    }
    let details = reading.status.details.as_ref()?;
    let mut conflicts: Vec<FieldConflict> =
        details.causes.iter().filter(|cause| cause.reason == "FieldManagerConflict").map(field_conflict).collect();
    // The server's order is random, and each change of the message would be another write of the condition.
    conflicts.sort();
    if !conflicts.is_empty() {
        // The server checks for conflicts before it checks whether the object is allowed to exist.
        let exists = reading.asked.action == Action::Create;
        return Some(if exists { ApiError::PreconditionFailed } else { ApiError::Conflict(conflicts) });
    }
    // If two requests update a quota at the same time, the response has the name of the quota, and the error is
    // temporary.
    reading.names_the_object().then_some(ApiError::PreconditionFailed)
}

/// `conflict with "MANAGER" …`
fn field_conflict(cause: &kube::core::response::StatusCause) -> FieldConflict {
    let manager = cause.message.strip_prefix("conflict with ").and_then(text::quoted);
    FieldConflict {
        manager: manager.map_or_else(|| cause.message.clone(), |(name, _)| name),
        field: cause.field.clone(),
    }
}

/// `"helm" owns .data.a, .data.b; "kubectl" owns .data.c`
pub(super) fn phrase(conflicts: &[FieldConflict]) -> String {
    let mut managers: Vec<&str> = conflicts.iter().map(|conflict| conflict.manager.as_str()).collect();
    managers.dedup();
    let fields_of = |manager: &&str| {
        let of_manager = conflicts.iter().filter(|conflict| conflict.manager == **manager);
        format!("{manager:?} owns {}", first_few(of_manager.map(|conflict| &conflict.field), ", "))
    };
    first_few(managers.iter().map(fields_of), "; ")
}
