//! Finds the targets that no rule has used for a while.
//!
//! Such a target is ready, but writes nothing. A new target lacks its rule for a moment, so the warning waits.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use k8s_openapi::api::core::v1::ObjectReference;

const WARN_AFTER: Duration = Duration::from_mins(1);

pub(super) const MESSAGE: &str = "no rule has used this target for a minute, so nothing is written to Git; \
    create a WatchRule for it, or run kubectl get watchrules to find one that is not ready";

/// Since when each target has no rule, by UID. `None` after its warning.
#[derive(Default)]
pub(super) struct UnusedTargets(HashMap<Option<String>, Option<Instant>>);

impl UnusedTargets {
    /// Takes all targets that have no rule now, and returns those that are due for their one warning.
    pub(super) fn due(&mut self, mut unused: Vec<ObjectReference>, now: Instant) -> Vec<ObjectReference> {
        let mut before = std::mem::take(&mut self.0);
        unused.retain(|target| {
            let mut since = before.remove(&target.uid).unwrap_or(Some(now));
            let is_due = since.take_if(|since| now.duration_since(*since) >= WARN_AFTER).is_some();
            self.0.insert(target.uid.clone(), since);
            is_due
        });
        unused
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_gets_one_warning_for_each_time_that_it_lacks_a_rule_for_a_minute() {
        let start = Instant::now();
        let mut targets = UnusedTargets::default();
        let target = ObjectReference { uid: Some("a".to_owned()), ..ObjectReference::default() };

        for (second, is_unused, warnings) in [
            (0, true, 0),
            (59, true, 0),
            (60, true, 1),
            (200, true, 0),
            (210, false, 0),
            (220, true, 0),
            (279, true, 0),
            (280, true, 1),
        ] {
            let unused = is_unused.then(|| target.clone()).into_iter().collect();
            assert_eq!(targets.due(unused, start + Duration::from_secs(second)).len(), warnings, "at {second} s");
        }
    }
}
