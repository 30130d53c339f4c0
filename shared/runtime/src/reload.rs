//! Reloads the configuration file when it changes. An invalid file is ignored.

use std::time::Duration;

use nsclass_shared::config::{Config, Settings};
use prometheus::{IntCounterVec, IntGauge, Opts, Registry};
use tokio_util::sync::CancellationToken;

use super::ConfigSource;

/// How often the file is read. File watches miss changes of a mounted `ConfigMap`, because the kubelet replaces the
/// directory.
const EVERY: Duration = Duration::from_secs(2);

/// Metrics of reloads.
#[derive(Clone, Debug)]
pub struct ReloadMetrics {
    reloads: IntCounterVec,
    refused: IntGauge,
}

impl ReloadMetrics {
    /// Creates and registers the metrics.
    ///
    /// # Errors
    /// When the registry already has them.
    pub fn new(registry: &Registry) -> prometheus::Result<Self> {
        let reloads = IntCounterVec::new(
            Opts::new("nsclass_configuration_reloads_total", "Changes of the configuration file, by result."),
            &["result"],
        )?;
        let refused = IntGauge::new(
            "nsclass_configuration_refused",
            "1 while the configuration file is invalid and the previous configuration is in use.",
        )?;
        registry.register(Box::new(reloads.clone()))?;
        registry.register(Box::new(refused.clone()))?;
        Ok(Self { reloads, refused })
    }

    /// The note about an invalid file, for `/readyz?verbose`.
    pub fn notes(&self) -> Vec<String> {
        if self.refused.get() == 0 {
            return Vec::new();
        }
        let note = "the changed configuration file is invalid, so the previous configuration is in use; see the log";
        vec![note.to_owned()]
    }
}

/// Reads the file periodically until shutdown, and passes valid changes to `take`.
///
/// # Errors
/// Never. Supervised tasks have this signature.
pub async fn follow_config(
    source: impl ConfigSource,
    mut in_force: Config,
    metrics: ReloadMetrics,
    take: impl Fn(Settings) + Send,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let mut last_error = None;
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            () = tokio::time::sleep(EVERY) => {}
        }

        let changed_settings = source.load().and_then(|config| {
            let is_new = config != in_force;
            if is_new { source.check(config).map(Some) } else { Ok(None) }
        });

        match changed_settings.map_err(|error| error.to_string()) {
            Ok(settings) => {
                last_error = None;
                metrics.refused.set(0);
                if let Some(settings) = settings {
                    in_force = settings.config.clone();
                    take(settings);
                    metrics.reloads.with_label_values(&["taken"]).inc();
                    tracing::info!("applied the changed configuration");
                }
            }
            Err(why) => {
                metrics.refused.set(1);
                if last_error.as_ref() != Some(&why) {
                    metrics.reloads.with_label_values(&["refused"]).inc();
                    tracing::error!(why, "the changed configuration is invalid; still using the previous one");
                    last_error = Some(why);
                }
            }
        }
    }
}
