//! Computes gauges from the state of the controller.

use std::{sync::Arc, time::Duration};

use tokio_util::sync::CancellationToken;

use crate::{
    class::class_reconcile,
    namespace::scope,
    state::{context::Context, failed_writes::Write},
};

const INTERVAL: Duration = Duration::from_secs(2);

/// Updates the gauges until shutdown.
pub(super) async fn keep_current(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    loop {
        update(&context);
        tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            () = tokio::time::sleep(INTERVAL) => {}
        }
    }
}

fn update(context: &Context) {
    let metrics = &context.metrics;
    for write in Write::ALL {
        metrics.writes_failing.with_label_values(&[write.as_str()]).set(signed(context.failed_writes().count(write)));
    }
    metrics.access_remains.set(count_remaining_access(context));
    metrics.queue_depth.with_label_values(&["namespaces"]).set(signed(context.namespace_queue.depth()));
    metrics.queue_depth.with_label_values(&["classes"]).set(signed(context.class_queue.depth()));
    metrics.removals_waiting.set(signed(context.removals.waiting()));
    class_reconcile::count_bindings(context);
    class_reconcile::count_exceptions(context);
    class_reconcile::count_halted(context);
    scope::count_managed_and_left(context);
    scope::count_other_instances(context);
    metrics.without_class.set(signed(scope::count_without_class(context)));
}

/// The namespaces of this instance in which access that should be gone is not.
fn count_remaining_access(context: &Context) -> i64 {
    let settings = context.settings();
    let mut count = 0;
    context.bindings.visit(|binding| {
        let is_ours = binding.spec.instance == settings.config.instance;
        if is_ours && binding.status.as_ref().is_some_and(|status| status.remaining_access().is_some()) {
            count += 1;
        }
    });
    count
}

fn signed(count: usize) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}
