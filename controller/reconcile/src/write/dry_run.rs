//! What a [`Write`] is as dry runs (class.md C80). These cannot build on each other, so the apply does not see the patch
//! before it.

use std::collections::BTreeSet;

use kube::core::Status;
use nsclass_shared::reason::Reason;
use serde_json::Value;

use super::{Request, Write, custom, transfer, trial};
use crate::{live::marks, object::Refusal};

impl Write<'_> {
    /// Removes the conflicts that the patch ends from `error`, the response to the dry run of the apply. If that was all,
    /// returns a forced apply in its place.
    pub fn skip_ended_conflicts(&self, error: &mut Status) -> Option<Request> {
        let causes = &mut error.details.as_mut().filter(|_| error.code == 409)?.causes;
        let had_conflicts = !causes.is_empty();
        causes.retain(|cause| !self.transfer.ends_conflict_in(&cause.field));
        (had_conflicts && causes.is_empty()).then(|| {
            let (params, apply) = self.apply();
            (params.force(), apply)
        })
    }

    /// One request with the result of all writes to the object `live`, if the apply alone does not show that result.
    /// `error` is the response to the dry run of the apply.
    pub fn whole_edit(&self, live: &Value, error: Option<&Status>) -> Option<Request> {
        let needs_a_patch = match error {
            Some(error) if custom::is_about_a_version(error) => true,
            // Conflicts and mistakes in the form of a manifest have another code, and no patch changes them.
            Some(error) if error.code != 422 => return None,
            _ => self.transfer.patch().is_some(),
        };

        let is_replaced_afterwards = marks::is_made_exact(self.manifest) && transfer::has_additions(live);
        if is_replaced_afterwards && (needs_a_patch || error.is_none()) {
            return Some(Self::correction(self.object, self.manifest, live, true));
        }
        (self.was_read && needs_a_patch).then(|| trial(&self.transfer.whole_edit(live, &self.body)))
    }

    /// The refusal of an apply whose dry run has passed, because only the patch records that a value is a team's.
    pub fn hidden_conflict(&self) -> Option<Refusal> {
        Some(Refusal { reason: Reason::ApplyConflict, message: self.transfer.conflicts_after_patch()? })
    }

    /// Whether the edit drops a field that the apply alone would keep.
    pub fn hides_a_removal(&self) -> bool {
        self.transfer.moves_dropped_fields()
    }

    /// The values of `live` that differ in `result`, and that we do not hold. Each has the name of its manager, and then
    /// its path.
    pub fn overwritten(live: &Value, result: &Value) -> BTreeSet<(String, String)> {
        transfer::overwritten(live, result)
    }
}
