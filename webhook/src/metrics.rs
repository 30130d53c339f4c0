//! The metrics of the webhook. Every label has a closed set of values.

use std::sync::Arc;

use nsclass_runtime::{Readiness, ReloadMetrics};
use prometheus::{
    Histogram, HistogramOpts, IntCounter, IntCounterVec, IntGauge, Opts, PullingGauge, Registry, core::Collector,
};

use crate::failure::Failure;

/// The event of a connection whose client did not accept our certificate.
pub(crate) const CERTIFICATE_REFUSED: &str = "certificate_refused";

/// All metrics and their registry.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// The registry for `/metrics`.
    pub registry: Registry,
    /// Completed reviews by path and outcome: `unjudged`, `allowed` or `denied`.
    pub answers: IntCounterVec,
    /// Reviews by the scope of their namespace: `in_scope`, `out_of_scope`, `settled_in_scope`, `settled_out_of_scope`
    /// (after reading the namespace) or `unsettled`.
    pub gate: IntCounterVec,
    /// Requests that failed with an HTTP error, by category.
    pub failures: IntCounterVec,
    /// The duration of requests after their header was received.
    pub seconds: Histogram,
    /// Requests that are being processed.
    pub in_flight: IntGauge,
    /// Events of connections: `accepted`, `refused`, `displaced` (closed to make room for another one),
    /// `certificate_refused`, `handshake_failed`, `handshake_slow`, `idle`, `cut`, `broken`, `panicked`.
    pub connections: IntCounterVec,
    /// Open connections.
    pub open: IntGauge,
    /// Failed requests for API discovery. The last result stays in use.
    pub discovery_failures: IntCounter,
    /// Reloads of the configuration file.
    pub reloads: ReloadMetrics,
}

impl Metrics {
    /// Creates and registers all metrics.
    ///
    /// # Errors
    /// When two metrics have the same name, which is a bug.
    pub fn new() -> prometheus::Result<Self> {
        let registry = Registry::new();
        let metrics = Self {
            answers: counters(
                "nsclass_admission_answers_total",
                "Completed admission reviews, by path and outcome.",
                &["path", "outcome"],
            )?,
            gate: counters(
                "nsclass_admission_gate_total",
                "Admission reviews by the scope of their namespace.",
                &["outcome"],
            )?,
            failures: counters(
                "nsclass_admission_failures_total",
                "Admission requests that failed with an HTTP error, by category.",
                &["category"],
            )?,
            seconds: Histogram::with_opts(
                HistogramOpts::new("nsclass_admission_seconds", "Duration of admission requests in seconds.")
                    .buckets(prometheus::exponential_buckets(0.0001, 3.0, 10)?),
            )?,
            in_flight: IntGauge::new("nsclass_admission_in_flight", "Admission requests that are being processed.")?,
            connections: counters(
                "nsclass_admission_connections_total",
                "Events of connections to the admission port.",
                &["event"],
            )?,
            open: IntGauge::new("nsclass_admission_connections", "Open connections to the admission port.")?,
            discovery_failures: IntCounter::new(
                "nsclass_discovery_failures_total",
                "Failed requests for API discovery.",
            )?,
            reloads: ReloadMetrics::new(&registry)?,
            registry,
        };

        // Create these series with 0, because an alert on their increase would miss the first failure otherwise.
        for category in Failure::OURS {
            metrics.failures.with_label_values(&[category]);
        }
        metrics.connections.with_label_values(&[CERTIFICATE_REFUSED]);

        metrics.register()?;
        Ok(metrics)
    }

    /// Registers the counter for the watch of classes. The controller has the same metric, so one alert covers both.
    pub(crate) fn add_class_watch_errors(&self) -> prometheus::Result<IntCounter> {
        let errors = IntCounterVec::new(
            Opts::new("nsclass_watch_errors_total", "Watches that failed and were restarted, by kind."),
            &["kind"],
        )?;
        self.registry.register(Box::new(errors.clone()))?;
        Ok(errors.with_label_values(&["NamespaceClass"]))
    }

    /// Registers a gauge that has the answer of `/readyz` at the time of each scrape.
    pub(crate) fn add_readiness(&self, readiness: Arc<dyn Readiness>) -> prometheus::Result<()> {
        let is_ready = Box::new(move || f64::from(readiness.parts().iter().all(|(_, part)| part.is_ok())));
        let gauge =
            PullingGauge::new("nsclass_admission_ready", "1 if this replica of the webhook is ready.", is_ready)?;
        self.registry.register(Box::new(gauge))
    }

    /// Creates the series of a path with 0, so that its first review shows as an increase.
    pub(crate) fn add_path(&self, path: &str) {
        for outcome in ["unjudged", "allowed", "denied"] {
            self.answers.with_label_values(&[path, outcome]);
        }
    }

    fn register(&self) -> prometheus::Result<()> {
        let all: [Box<dyn Collector>; 8] = [
            Box::new(self.answers.clone()),
            Box::new(self.gate.clone()),
            Box::new(self.failures.clone()),
            Box::new(self.seconds.clone()),
            Box::new(self.in_flight.clone()),
            Box::new(self.connections.clone()),
            Box::new(self.open.clone()),
            Box::new(self.discovery_failures.clone()),
        ];
        all.into_iter().try_for_each(|collector| self.registry.register(collector))
    }
}

fn counters(name: &str, help: &str, labels: &[&str]) -> prometheus::Result<IntCounterVec> {
    IntCounterVec::new(Opts::new(name, help), labels)
}
