//! Reports problems with certificates: once in the log, and in `/readyz?verbose` until they are solved.

use arc_swap::ArcSwapOption;
use tokio::sync::Notify;

/// The current problem, and requests for a reconcile.
#[derive(Debug, Default)]
pub struct Report {
    note: ArcSwapOption<String>,
    requests: Notify,
}

impl Report {
    /// Requests a reconcile now, because the configuration changed.
    pub(crate) fn request_reconcile(&self) {
        self.requests.notify_one();
    }

    /// Waits for a request.
    pub(crate) async fn requested(&self) {
        self.requests.notified().await;
    }

    /// Clears the current problem.
    pub(crate) fn clear(&self) {
        if let Some(was) = self.note.swap(None) {
            tracing::info!(was = was.as_str(), "certificates and the webhook configuration are healthy again");
        }
    }

    /// Reports that publishing the webhook configuration waits for something. That is not an error.
    pub(crate) fn waiting(&self, why: String) {
        if self.note.load().as_deref() != Some(&why) {
            tracing::info!(why, "the webhook configuration is not published yet");
            self.note.store(Some(why.into()));
        }
    }

    /// Reports an error. Returns whether it differs from the last one.
    pub(crate) fn error(&self, why: String) -> bool {
        let is_new = self.note.load().as_deref() != Some(&why);
        if is_new {
            tracing::error!(why, "could not reconcile certificates or the webhook configuration; retrying");
            self.note.store(Some(why.into()));
        }
        is_new
    }

    /// The lines for `/readyz?verbose`.
    pub(crate) fn notes(&self) -> Vec<String> {
        self.note.load().as_deref().map(|note| format!("certificates: {note}")).into_iter().collect()
    }
}
