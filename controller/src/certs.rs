//! The leader issues and rotates the webhook's certificates, and keeps the webhook configuration up to date, unless the
//! configuration says that others do.
//!
//! ```text
//! template, configuration, Secrets, replicas ──read──▶ nsclass_certs::rotation::plan (pure) ──▶ one write ──▶ again
//! ```
//! Each step depends only on the current objects, so a restart loses nothing. Without a template, nothing is done.
//! Metadata watches of these objects trigger a reconcile. It also runs every 30 seconds by the wall clock, so that a
//! certificate does not expire after a lost event or while the machine slept.

mod error;
mod events;
mod first;
mod metrics;
mod reconciler;
mod replicas;
mod report;
mod secrets;
mod watch;
pub mod webhook_configuration;

use std::{sync::Arc, time::Duration};

use arc_swap::ArcSwap;
use jiff::Timestamp;
use kube::Client;
use nsclass_shared::config::{CertificateSource, Settings};
use tokio_util::sync::CancellationToken;

use crate::leader::LeaderGuard;
pub use error::CertsError;
pub(crate) use metrics::CertificateMetrics;
use reconciler::Reconciler;
pub(crate) use report::Report;

/// The longest pause between two reconciles.
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
/// The shortest pause between two reconciles.
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
/// The pause after an error.
const AFTER_ERROR: Duration = Duration::from_secs(5);

/// What to do after a reconcile.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Next {
    /// Something was written, so reconcile again immediately.
    Again,
    /// Nothing is due before this time.
    Sleep(Timestamp),
}

/// The shared parts of the process that this task uses.
pub struct Handles {
    /// The client for all requests.
    pub client: Client,
    /// Whether this replica leads.
    pub guard: LeaderGuard,
    /// The current settings.
    pub settings: Arc<ArcSwap<Settings>>,
    /// Receives the current problem, for logs and `/readyz`.
    pub report: Arc<Report>,
    /// The metrics.
    pub metrics: CertificateMetrics,
}

/// Waits until this replica leads, then reconciles until shutdown.
///
/// # Errors
/// None; the signature is that of a supervised task.
pub async fn run(process: Handles, shutdown: CancellationToken) -> anyhow::Result<()> {
    if process.settings.load().config.certificates.source == CertificateSource::External {
        // The webhook configuration is part of the installation, and the controller may not write it.
        process.metrics.set_in_step(true);
        shutdown.cancelled().await;
        return Ok(());
    }

    tokio::select! {
        () = shutdown.cancelled() => return Ok(()),
        () = process.guard.elected() => {}
    }

    let mut changes = watch::Changes::new(process.client.clone());
    let mut reconciler = Reconciler::new(process);
    loop {
        let now = Timestamp::now();
        let pause = match reconciler.reconcile(now).await {
            Ok(Next::Again) => continue,
            Ok(Next::Sleep(until)) => Duration::try_from(now.duration_until(until)).unwrap_or(SHORTEST_PAUSE),
            // Another client changed an object since it was read.
            Err(error) if error.is_conflict() => SHORTEST_PAUSE,
            Err(error) => {
                reconciler.process.metrics.failed(&error);
                reconciler.report_error(&error).await;
                AFTER_ERROR
            }
        };

        changes.follow(&reconciler.process.settings.load(), reconciler.configuration());
        tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            () = tokio::time::sleep(pause.clamp(SHORTEST_PAUSE, LONGEST_PAUSE)) => {}
            () = changes.next() => {}
            () = reconciler.process.report.requested() => {}
        }
    }
}
