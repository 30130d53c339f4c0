//! The readiness of the process.

use std::sync::Arc;

use jiff::Timestamp;
use nsclass_shared::runtime::{Readiness, ReloadMetrics, ScopeHandle, ServedKinds, ServingPair};
use tokio_util::sync::CancellationToken;

use crate::{
    classes::{ItemChecks, StoredClasses},
    self_check::SelfCheck,
};

/// The state that `/readyz` reports.
pub struct Ready {
    /// The scope.
    pub scope: ScopeHandle,
    /// The kinds that the API server serves.
    pub kinds: ServedKinds,
    /// The stored classes.
    pub classes: StoredClasses,
    /// What items are checked against. It only has to be tried, because classes can be judged without it.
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
        let unless = |missing: bool, why: &str| if missing { Err(why.to_owned()) } else { Ok(()) };
        vec![
            ("running", unless(self.stopping.is_cancelled(), "stopping")),
            ("namespaces", unless(!self.scope.load().is_seeded(), "the list of namespaces is not complete yet")),
            ("kinds", unless(!self.kinds.is_complete(), "API discovery is not complete yet")),
            ("classes", unless(!self.classes.is_listed(), "the list of classes is not complete yet")),
            ("schemas", unless(!self.items.schemas.was_tried(), "the OpenAPI schemas are not read yet")),
            ("revisions", unless(!self.items.revisions.was_tried(), "the list of revisions is not complete yet")),
            ("serving certificate", self.pair.is_valid(Timestamp::now())),
            ("admission port", self.self_check.is_reachable()),
        ]
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = self.reloads.notes();
        notes.extend(
            self.pair
                .status()
                .why_refused
                .map(|why| format!("the serving certificate on disk is invalid and not in use: {why}")),
        );
        notes.extend(self.items.notes());
        notes
    }
}
