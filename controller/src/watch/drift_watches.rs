//! Runs the watches that detect drift: one for each kind in use, for all namespaces together. They report to
//! [`Drift`](crate::state::drift::Drift).

mod listing;
mod watch;

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use nsclass_shared::identity::{GroupKind, Gvk};
use tokio::{task::JoinSet, time::Instant};
use tokio_util::sync::CancellationToken;

use crate::{leader::connect::metadata_only, state::context::Context};
use watch::watch;

/// How long a kind is still watched after it left all inventories. A namespace that changes its class may need it again
/// immediately.
const LINGER: Duration = Duration::from_secs(10);

struct Running {
    stop: CancellationToken,
    unused_since: Option<Instant>,
}

/// Starts and stops watches as the kinds in use change, until shutdown.
///
/// # Errors
/// One of them panicked.
pub async fn run(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let client = metadata_only(&context.client);
    let mut changes = context.drift.kind_changes();
    let mut running: HashMap<GroupKind, Running> = HashMap::new();
    let mut tasks = JoinSet::new();

    loop {
        changes.mark_unchanged();
        let kinds = context.drift.kinds();
        let now = Instant::now();
        stop_unused(&context, &mut running, &kinds, now);

        for (kind, gvk) in kinds {
            if running.contains_key(&kind) {
                continue;
            }
            tracing::debug!(group = kind.group, kind = kind.kind, "started a drift watch");
            let stop = shutdown.child_token();
            running.insert(kind.clone(), Running { stop: stop.clone(), unused_since: None });
            let context = context.clone();
            let client = client.clone();
            tasks.spawn(async move { watch(&context, &client, &kind, &gvk, stop).await });
        }
        context.metrics.drift_watches.set(i64::try_from(running.len()).unwrap_or(i64::MAX));

        let first_unused = running.values().filter_map(|watch| watch.unused_since).min();
        let next_check = first_unused.map_or(now + LINGER * 6, |since| since + LINGER);
        tokio::select! {
            () = shutdown.cancelled() => break,
            result = changes.changed() => result?,
            () = tokio::time::sleep_until(next_check) => {}
            Some(ended) = tasks.join_next() => ended?,
        }
    }

    while let Some(ended) = tasks.join_next().await {
        ended?;
    }
    Ok(())
}

/// Stops the watches of the kinds that have not been in use for [`LINGER`].
fn stop_unused(
    context: &Context,
    running: &mut HashMap<GroupKind, Running>,
    kinds_in_use: &BTreeMap<GroupKind, Gvk>,
    now: Instant,
) {
    running.retain(|kind, watch| {
        if kinds_in_use.contains_key(kind) {
            watch.unused_since = None;
            return true;
        }

        let unused_since = *watch.unused_since.get_or_insert(now);
        if now < unused_since + LINGER {
            return true;
        }

        tracing::debug!(
            group = kind.group,
            kind = kind.kind,
            "stopped the drift watch: no managed object has this kind"
        );
        watch.stop.cancel();
        context.drift.unwatched(kind);
        false
    });
}
