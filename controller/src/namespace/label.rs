//! Sets the label `nsclass.io/protected` while a pass is still busy with other objects (class.md C67).

use std::{convert::Infallible, sync::Mutex, time::Duration};

use nsclass_reconcile::{
    namespace::PendingLabel,
    request::{Outcome, Step},
};
use nsclass_shared::mutex::lock;

use super::execute::execute;
use crate::state::context::Context;

/// Most passes end sooner, and set the label themselves. They need no further request, and their first pods find all
/// objects of the class.
const INTERVAL: Duration = Duration::from_millis(500);

/// What a pass has offered, and what has become of it.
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
    pub(super) fn offer(&self, label: PendingLabel) {
        *lock(&self.0) = State::Pending(label);
    }

    /// Returns whether the label was set.
    pub(super) fn withdraw(&self) -> bool {
        matches!(std::mem::take(&mut *lock(&self.0)), State::Set)
    }

    /// Runs beside the pass, and is dropped when that ends. The pass repeats a refused request, and reports it.
    pub(super) async fn serve(&self, context: &Context, name: &str) -> Infallible {
        loop {
            tokio::time::sleep(INTERVAL).await;
            let Some(label) = self.pending() else { continue };

            let send = |step: Step| Box::pin(async move { execute(context, name, &step).await });
            match label.try_to_set(send).await {
                Some(Outcome::Done) => *lock(&self.0) = State::Set,
                Some(_) => *lock(&self.0) = State::None,
                None => {}
            }
        }
    }

    fn pending(&self) -> Option<PendingLabel> {
        if let State::Pending(label) = &*lock(&self.0) { Some(label.clone()) } else { None }
    }
}
