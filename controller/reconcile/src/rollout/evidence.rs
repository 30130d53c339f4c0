//! Whether a canary has tried an edit (class.md C131). That nothing new has failed does not show that the edit works.

use nsclass_shared::{
    api::{Failures, Revision},
    reason::Reason,
};

use super::summary::NamespaceSummary;

/// What canaries show about an edit. The best comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Evidence {
    /// The canary cannot apply the edit without help from an admin.
    Missing,
    /// The operator is still applying it.
    Pending,
    Applied,
}

impl Evidence {
    pub(super) fn of(canary: &NamespaceSummary, revision: Revision, failures: Option<&Failures>) -> Self {
        if canary.is_ready_with(revision) {
            return Self::Applied;
        }
        // The class is accepted, so a binding that says otherwise is out of date.
        let is_outdated = canary.says(&[Reason::ClassInvalid]);
        if canary.ready != Some(false) || is_outdated || canary.fails_before_getting(revision) {
            return Self::Pending;
        }
        if canary.is_on_hold() || canary.revision != Some(revision) {
            return Self::Missing;
        }
        // A binding without `status.failures` does not say which items fail.
        let Some(failures) = failures else { return Self::Applied };
        let untried =
            failures.untried_items().map(|item| if item.is_pending() { Self::Pending } else { Self::Missing });
        untried.min().unwrap_or(Self::Applied)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c131_an_item_whose_result_is_unknown_is_not_applied_also_beside_an_old_failure() {
        let revision = Revision::of_spec(&json!(1));
        let canary = NamespaceSummary {
            ready: Some(false),
            reason: Reason::NotOwned.to_string(),
            revision: Some(revision),
            ..NamespaceSummary::default()
        };
        let old = json!({ "name": "ConfigMap old", "reason": "NotOwned", "hash": "same", "before": "same" });
        let edited = |reason: &str| json!({ "name": "Meter new", "reason": reason, "hash": "edited" });

        for (items, expected) in [
            (json!([old]), Evidence::Applied),
            (json!([old, edited("KindUnreachable")]), Evidence::Pending),
            (json!([old, edited("Applying")]), Evidence::Pending),
            (json!([old, edited("InvalidManifest")]), Evidence::Missing),
        ] {
            let failures = Failures { revision, items: serde_json::from_value(items).unwrap() };
            assert_eq!(Evidence::of(&canary, revision, Some(&failures)), expected, "{failures:?}");
        }
    }
}
