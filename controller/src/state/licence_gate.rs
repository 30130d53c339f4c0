//! Which namespaces wait for a licence (scope.md S60–S62).

use arc_swap::ArcSwapOption;
use jiff::Timestamp;
use nsclass_runtime::Latch;
use nsclass_shared::licence::{Document, GateMode, state};
use tokio::sync::Notify;

/// Decides which namespaces wait for a licence.
#[derive(Debug, Default)]
pub struct Gate {
    /// `None` if no licence is needed.
    pub rules: ArcSwapOption<Rules>,
    /// Notified when the configuration changes.
    pub settings_changed: Notify,
    /// Set after the first read of the licences. No namespace is reconciled before that.
    pub ready: Latch,
}

/// The input of the decision.
#[derive(Debug)]
pub struct Rules {
    /// The effect of a missing licence.
    pub mode: GateMode,
    /// When the operator was installed.
    pub installed: Timestamp,
    /// The documents in the licence Secrets.
    pub documents: Vec<Document>,
}

impl Gate {
    /// Why a namespace waits for a licence, or `None` if it does not wait.
    pub(crate) fn why_waiting(&self, created: Option<Timestamp>, has_class: bool) -> Option<String> {
        let rules = self.rules.load();
        let Rules { mode, installed, documents } = rules.as_deref()?;
        let state = state(documents, Timestamp::now());
        mode.waits(&state, *installed, created, has_class).then(|| format!("{state}; {}", mode.effect(&state)))
    }
}
