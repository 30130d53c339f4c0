//! What the controller does for the writer: it creates the key of the agreed states (folders.md F68).
//!
//! The writer may only read that Secret. Whoever can also create Secrets can get the token of another account.

use std::time::Duration;

use nsclass_runtime::{Latch, Supervisor, sentence};
use tokio_util::sync::CancellationToken;

use crate::{leader::LeaderMetrics, state::context::Context};

/// How often the leader checks that the key still exists.
const CHECK_EVERY: Duration = Duration::from_secs(15);

/// Keeps the key in place, once the controller `leads`.
pub(super) fn start(
    context: &Context,
    leads: Latch,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> anyhow::Result<()> {
    // The gauge stays zero here, so that the alert fires if no writer runs at all.
    LeaderMetrics::of_writeback(&context.metrics.registry)?;
    tracing::info!("write-back is enabled; it needs another process with --role writeback");

    let client = context.client.clone();
    let config = context.settings().config.clone();
    let keep_key = async move {
        leads.wait().await;
        loop {
            if let Err(error) = nsclass_writeback::ensure_key(client.clone(), &config).await {
                tracing::warn!(error = sentence(&*error), "could not create the key of write-back; retrying");
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    };

    let shutdown = shutdown.clone();
    tasks.spawn("key of write-back", async move {
        shutdown.run_until_cancelled(keep_key).await;
        Ok(())
    });
    Ok(())
}
