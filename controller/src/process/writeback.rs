//! Starts write-back with the shared state of this process.

use std::sync::Arc;

use nsclass_shared::runtime::Supervisor;
use nsclass_writeback::{Process, report::Leadership};
use tokio_util::sync::CancellationToken;

use crate::{leader::LeaderGuard, state::context::Context};

/// Starts write-back if it is enabled in the configuration.
///
/// # Errors
/// The port of the audit webhook cannot be opened, or its token cannot be read.
pub async fn start(context: &Arc<Context>, tasks: &mut Supervisor, shutdown: &CancellationToken) -> anyhow::Result<()> {
    if !context.settings().config.writeback.enabled {
        return Ok(());
    }
    let (settings, events) = (context.clone(), context.clone());
    let process = Process {
        client: context.client.clone(),
        scope: context.scope.clone(),
        kinds: context.kinds.clone(),
        settings: Arc::new(move || settings.settings()),
        leadership: Arc::new(context.guard.clone()),
        preconditions: vec![context.listed.namespaces.clone(), context.guard.election().clone()],
        registry: context.metrics.registry.clone(),
        watch_errors: context.metrics.watch_errors.clone(),
        publish_event: Arc::new(move |about, reason, is_warning, note| {
            events.events.record(about, reason, is_warning, note);
        }),
    };
    nsclass_writeback::start(process, tasks, shutdown).await
}

impl Leadership for LeaderGuard {
    fn begin(&self) -> Option<Box<dyn Send>> {
        self.begin_write().ok().map(|permit| Box::new(permit) as Box<dyn Send>)
    }
}
