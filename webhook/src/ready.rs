//! The checks behind `/readyz`. The process is ready when every check passes. Notes report problems that do not affect
//! readiness.

use std::sync::Arc;

use jiff::Timestamp;
use nsclass_runtime::{Readiness, ReloadMetrics, ScopeHandle, ServedKinds, ServingPair};
use tokio_util::sync::CancellationToken;

use crate::{
    classes::{ItemChecks, StoredClasses},
    self_check::SelfCheck,
};

/// The state that `/readyz` reports.
pub struct Ready {
    /// The snapshot of the managed namespaces.
    pub scope: ScopeHandle,
    /// The kinds that the API server serves.
    pub kinds: ServedKinds,
    /// The stored classes.
    pub classes: StoredClasses,
    /// The schemas and revisions that the items of classes are checked against. Readiness waits only for the first
    /// attempt to read them, because classes can be validated without them.
    pub items: ItemChecks,
    /// The serving certificate.
    pub pair: Arc<ServingPair>,
    /// Whether the admission port responds.
    pub self_check: SelfCheck,
    /// Cancelled after SIGTERM.
    pub stopping: CancellationToken,
    /// Whether the configuration file is valid.
    pub reloads: ReloadMetrics,
}

impl Readiness for Ready {
    fn parts(&self) -> Vec<(&'static str, Result<(), String>)> {
        let fail_if = |has_failed: bool, why: &str| if has_failed { Err(why.to_owned()) } else { Ok(()) };
        vec![
            ("running", fail_if(self.stopping.is_cancelled(), "stopping")),
            ("namespaces", fail_if(!self.scope.load().is_seeded(), "the list of namespaces is not complete yet")),
            ("kinds", fail_if(!self.kinds.is_complete(), "API discovery is not complete yet")),
            ("classes", fail_if(!self.classes.is_listed(), "the list of classes is not complete yet")),
            ("schemas", fail_if(!self.items.schemas.was_tried(), "the OpenAPI schemas are not read yet")),
            ("revisions", fail_if(!self.items.revisions.was_tried(), "the list of revisions is not complete yet")),
            ("serving certificate", self.pair.is_valid(Timestamp::now())),
            ("admission port", self.self_check.is_reachable()),
        ]
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = self.reloads.notes();
        if let Some(why) = self.pair.status().why_refused {
            notes.push(format!("the serving certificate on disk is invalid and not in use: {why}"));
        }
        notes.extend(self.items.notes());
        notes
    }
}
