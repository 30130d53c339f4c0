//! Writes the bindings that were deferred while many namespaces waited (class.md C31).

use std::{sync::Arc, time::Duration};

use futures::{StreamExt, future::ready, stream};
use nsclass_shared::plan::{Outcome, Step};
use tokio_util::sync::CancellationToken;

use crate::{namespace::execute::execute, state::context::Context};

/// How often to look for bindings to write.
const INTERVAL: Duration = Duration::from_millis(250);
/// How long to wait if the API server does not respond.
const UNREACHABLE: Duration = Duration::from_secs(5);

/// Writes bindings until shutdown. Those that are left then are written by the next leader, after it has checked the objects.
///
/// # Errors
/// None; the signature is that of a supervised task.
pub async fn write(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let workers = usize::from(context.settings().config.controller.workers);
    let write_all = async {
        loop {
            tokio::time::sleep(INTERVAL).await;
            // Writes must not slow down the last reconciles, so look again as soon as there is another one.
            let is_busy = || context.namespace_queue.is_busy();
            let before = is_busy();
            let due = stream::iter(context.bindings.due(before)).take_while(|_| ready(is_busy() == before));
            due.for_each_concurrent(workers, |namespace| write_one(&context, namespace)).await;
        }
    };
    tokio::select! {
        () = shutdown.cancelled() => Ok(()),
        () = write_all => Ok(()),
    }
}

async fn write_one(context: &Context, namespace: String) {
    // A reconcile of the namespace replaces its binding.
    if !context.namespace_queue.begin(&namespace) {
        return;
    }
    if let Some(binding) = context.bindings.deferred(&namespace) {
        let step = Step::WriteBinding(binding);
        match execute(context, &namespace, &step).await {
            Outcome::BindingWritten(_) => {}
            Outcome::Busy { after, .. } => tokio::time::sleep(after).await,
            _ => match context.bindings.refresh(&context.client, &namespace).await {
                Ok(()) => context.namespace_queue.add(&namespace),
                Err(_) => tokio::time::sleep(UNREACHABLE).await,
            },
        }
    }
    context.namespace_queue.done(&namespace);
}
