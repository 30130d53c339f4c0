//! Writes deferred bindings in the background (class.md C31).
//!
//! When many namespaces wait for the same change, a reconcile that succeeds keeps its updated binding in memory and
//! **defers** the write, so that the change reaches all namespaces sooner. This task writes such a binding when the
//! work queue is idle, or when the binding has waited too long.

use std::{sync::Arc, time::Duration};

use futures::{StreamExt, future::ready, stream};
use nsclass_reconcile::request::{Outcome, Step};
use tokio_util::sync::CancellationToken;

use crate::{
    namespace::{execute::execute, unwritten},
    state::context::Context,
};

/// How often to look for bindings to write.
const INTERVAL: Duration = Duration::from_millis(250);
/// How long to wait if the API server does not respond.
const PAUSE_IF_UNREACHABLE: Duration = Duration::from_secs(5);

/// Writes bindings until shutdown. The next leader writes the remaining bindings after checking their objects.
///
/// # Errors
/// None; the signature is that of a supervised task.
pub async fn write(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let workers = usize::from(context.settings().config.controller.workers);
    let write_all = async {
        loop {
            tokio::time::sleep(INTERVAL).await;

            // While the queue is busy, only the bindings that have waited too long are due. End the batch as soon as
            // the queue becomes busy or idle, so that these writes do not slow down reconciles.
            let is_busy = || context.namespace_queue.is_busy();
            let was_busy = is_busy();
            let due = context.bindings.due(was_busy);
            let batch = stream::iter(due).take_while(|_| ready(is_busy() == was_busy));
            batch.for_each_concurrent(workers, |namespace| write_one(&context, namespace)).await;
        }
    };
    tokio::select! {
        () = shutdown.cancelled() => Ok(()),
        () = write_all => Ok(()),
    }
}

async fn write_one(context: &Context, namespace: String) {
    // Reserve the namespace in the queue, because a concurrent reconcile would replace the binding.
    let is_reserved = context.namespace_queue.begin(&namespace);
    if !is_reserved {
        return;
    }

    if let Some(binding) = context.bindings.deferred(&namespace) {
        let step = Step::WriteBinding(binding);
        match execute(context, &namespace, &step).await {
            Outcome::BindingWritten(_) => unwritten::note_up_to_date(context, &namespace),
            Outcome::Busy { after, .. } => tokio::time::sleep(after).await,
            // The write failed. Read the stored binding, and let a reconcile start again from there.
            _ => match context.bindings.refresh(&context.client, &namespace).await {
                Ok(()) => {
                    // The objects have an edit that the stored binding lacks, and no watch reports them again.
                    context.retry_state.check_now(&namespace);
                    context.namespace_queue.add(&namespace);
                }
                Err(_) => tokio::time::sleep(PAUSE_IF_UNREACHABLE).await,
            },
        }
    }
    context.namespace_queue.done(&namespace);
}
