//! What a pass says: in the binding, and to its caller.

pub(crate) mod binding;
mod failures;
mod overrides;
pub(crate) mod progress;
pub(crate) mod report;
mod tenants;
pub(crate) mod waiting;

use jiff::Timestamp;
use nsclass_shared::api::{Assessment, BindingStatus, set_condition};

/// Sets a condition, without `observedGeneration`. A binding has no status subresource, so each write of its status
/// raises its generation, and the value would always be one behind. `status.observedClassGeneration` is that of the
/// applied class.
fn set(status: &mut BindingStatus, kind: &str, is_true: Option<bool>, reason: &str, message: String, now: Timestamp) {
    let assessment = Assessment { status: is_true, reason: reason.to_owned(), message };
    set_condition(&mut status.conditions, kind, &assessment, None, now);
}
