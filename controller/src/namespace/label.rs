//! Sets the label `nsclass.io/protected` while a pass is still busy with other objects (class.md C67).

use std::{convert::Infallible, time::Duration};

use nsclass_reconcile::{
    namespace::PendingLabel,
    request::{Outcome, Step},
};
use tokio::sync::Mutex;

use super::execute::execute;
use crate::state::context::Context;

/// Most passes end sooner, and set the label themselves. They need no further request, and their first pods find all
/// objects of the class.
const INTERVAL: Duration = Duration::from_millis(500);

/// What a pass has offered, and what has become of it. It is locked during a request, so the label is written once.
#[derive(Default)]
pub(super) struct LabelOffer(Mutex<State>);

#[derive(Default)]
enum State {
    #[default]
    None,
    Pending(PendingLabel),
    Set,
}

impl LabelOffer {
    pub(super) async fn offer(&self, label: PendingLabel) {
        *self.0.lock().await = State::Pending(label);
    }

    /// Waits for a request that is under way, and returns whether the label was set.
    pub(super) async fn withdraw(&self) -> bool {
        matches!(std::mem::take(&mut *self.0.lock().await), State::Set)
    }

    /// Runs beside the pass, and is dropped when that ends. The pass repeats a refused request, and reports it.
    pub(super) async fn serve(&self, context: &Context, name: &str) -> Infallible {
        loop {
            tokio::time::sleep(INTERVAL).await;
            let mut state = self.0.lock().await;
            let State::Pending(label) = &*state else { continue };

            let send = |step: Step| Box::pin(async move { execute(context, name, &step).await });
            match label.try_to_set(send).await {
                Some(Outcome::Done) => *state = State::Set,
                Some(_) => *state = State::None,
                None => {}
            }
        }
    }
}
