//! Creates and registers the metrics of the controller. A new metric gets a field here.

pub(crate) mod homes;

use nsclass_runtime::ReloadMetrics;
use prometheus::{
    Histogram, HistogramOpts, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry, core::Collector,
};

use self::homes::HomeMetrics;
use crate::{certs::CertificateMetrics, leader::LeaderMetrics};

/// All metrics and their registry. Clones share their values.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// The registry that `/metrics` serves.
    pub(crate) registry: Registry,
    /// Reconciles of namespaces, by result: `rest`, `retry`, `wait`, `again` or `error`.
    pub(crate) passes: IntCounterVec,
    /// The duration of a namespace's reconcile.
    pub(crate) pass_seconds: Histogram,
    /// Requests of reconciles, by step and outcome.
    pub(crate) requests: IntCounterVec,
    /// Failures of reconciles, by reason.
    pub(crate) failures: IntCounterVec,
    /// Panics in reconciles.
    pub(crate) panics: IntCounter,
    /// The length of each queue.
    pub(crate) queue_depth: IntGaugeVec,
    /// Objects that were repaired after another client changed or deleted them.
    pub(crate) repairs: IntCounter,
    /// Kubernetes events, by result: `written`, `failed`, or `dropped` because the queue was full.
    pub(crate) events: IntCounterVec,
    /// Namespaces that wait for their turn before their objects are deleted.
    pub(crate) removals_waiting: IntGauge,
    /// Classes whose rollout is halted, because namespaces fail with the edit or no canary could try it.
    pub(crate) rollouts_halted: IntGauge,
    /// CRDs of the operator that were deleted.
    pub(crate) definitions_missing: IntGauge,
    /// Kinds that are watched for drift.
    pub(crate) drift_watches: IntGauge,
    /// Failures of watches, by kind. Failed watches are restarted.
    pub(crate) watch_errors: IntCounterVec,
    /// Bindings, by the reason of their `Ready` condition.
    pub(crate) bindings: IntGaugeVec,
    /// The exceptions in bindings, by class and state.
    pub(crate) exceptions: IntGaugeVec,
    /// Reconciles of namespaces that are out of scope.
    pub(crate) out_of_scope: IntCounter,
    /// Namespaces in our scope that another instance manages, by instance.
    pub(crate) other_instance: IntGaugeVec,
    /// Usage reports, by result: `written`, `skipped` because the data was incomplete, or `failed`.
    pub(crate) usage_reports: IntCounterVec,
    /// When the licence expires.
    pub(crate) licence_expiry: IntGauge,
    /// The state of the licence. It has no series while no licence is needed.
    pub(crate) licence_state: IntGaugeVec,
    /// Namespaces in which access that should be gone is not.
    pub(crate) access_remains: IntGauge,
    /// Bindings of this instance, by state: `managed` or `left`.
    pub(crate) scope_bindings: IntGaugeVec,
    /// Namespaces in scope that could have a class, and have none.
    pub(crate) without_class: IntGauge,
    /// Namespaces and classes whose binding, status or revision cannot be written, by write.
    pub(crate) writes_failing: IntGaugeVec,
    /// Reloads of the configuration file.
    pub(crate) reloads: ReloadMetrics,
    /// Certificates and the webhook configuration.
    pub(crate) certificates: CertificateMetrics,
    /// Leadership.
    pub leader: LeaderMetrics,
    /// Claims, and the limits of homes.
    pub(crate) homes: HomeMetrics,
}

impl Metrics {
    /// Fails if two metrics have the same name.
    ///
    /// # Errors
    /// Two metrics have the same name.
    pub fn new() -> prometheus::Result<Self> {
        let registry = Registry::new();
        let new = Factory(&registry);
        let metrics = Self {
            passes: new.counters("nsclass_passes_total", "Reconciles of namespaces, by result.", &["end"])?,
            pass_seconds: new.register(Histogram::with_opts(
                HistogramOpts::new("nsclass_pass_seconds", "Duration of one namespace's reconcile, in seconds.")
                    .buckets(prometheus::exponential_buckets(0.002, 2.5, 10)?),
            )?)?,
            requests: new.counters(
                "nsclass_requests_total",
                "Requests sent by reconciles of namespaces, by step and outcome.",
                &["step", "outcome"],
            )?,
            failures: new.counters(
                "nsclass_failures_total",
                "Objects and namespaces that could not be reconciled, by reason.",
                &["reason"],
            )?,
            panics: new.counter("nsclass_reconcile_panics_total", "Reconciles that ended with a panic.")?,
            queue_depth: new.gauges(
                "nsclass_queue_depth",
                "Namespaces and classes that wait to be reconciled, by queue.",
                &["queue"],
            )?,
            repairs: new.counter(
                "nsclass_drift_repairs_total",
                "Objects repaired after another client changed or deleted them.",
            )?,
            events: new.counters("nsclass_events_total", "Kubernetes events, by result.", &["result"])?,
            removals_waiting: new.gauge(
                "nsclass_removals_waiting",
                "Namespaces that wait for their turn before the objects of a class are deleted.",
            )?,
            rollouts_halted: new.gauge(
                "nsclass_rollouts_halted",
                "Classes whose rollout is halted, because namespaces fail with the edit or no canary could try it.",
            )?,
            definitions_missing: new.gauge(
                "nsclass_definitions_missing",
                "CRDs of the operator that were deleted.",
            )?,
            drift_watches: new.gauge("nsclass_drift_watches", "Kinds that are watched for drift.")?,
            watch_errors: new.counters(
                "nsclass_watch_errors_total",
                "Watches that failed and were restarted, by kind.",
                &["kind"],
            )?,
            bindings: new.gauges("nsclass_bindings", "Bindings, by the reason of their condition Ready.", &["reason"])?,
            exceptions: new.gauges(
                "nsclass_exceptions",
                "Entries of the annotation nsclass.io/except, by class and by state: Active, NoMatch, Ignored or Ending.",
                &["class", "state"],
            )?,
            out_of_scope: new.counter(
                "nsclass_scope_out_of_scope_reconciles_total",
                "Reconciles of namespaces that are out of scope.",
            )?,
            other_instance: new.gauges(
                "nsclass_scope_other_instance",
                "Namespaces in this instance's scope that another instance manages, by instance.",
                &["instance"],
            )?,
            usage_reports: new.counters("nsclass_usage_reports_total", "Usage reports, by result.", &["result"])?,
            licence_expiry: new.gauge(
                "nsclass_licence_expiry_seconds",
                "When the licence expires or expired, in seconds since 1970; 0 without a licence or if none is needed.",
            )?,
            licence_state: new.gauges(
                "nsclass_licence_state",
                "1 for the state of the licence: Valid, Expired or Absent.",
                &["state"],
            )?,
            access_remains: new.gauge(
                "nsclass_access_remains",
                "Namespaces in which access that should be gone is not.",
            )?,
            scope_bindings: new.gauges(
                "nsclass_scope_bindings",
                "Bindings of this instance, by state: managed, or left if the namespace has left the scope within a day.",
                &["state"],
            )?,
            without_class: new.gauge("nsclass_namespaces_without_class", "Namespaces in scope that have no class.")?,
            writes_failing: new.gauges(
                "nsclass_writes_failing",
                "Namespaces whose binding cannot be written, and classes whose status or revision cannot be written.",
                &["write"],
            )?,
            reloads: ReloadMetrics::new(&registry)?,
            certificates: CertificateMetrics::new(&registry)?,
            leader: LeaderMetrics::new(&registry)?,
            homes: HomeMetrics::new(&registry)?,
            registry,
        };

        // An alert can only see the increase of a series that exists.
        metrics.watch_errors.with_label_values(&["drift"]).reset();
        Ok(metrics)
    }
}

/// Creates metrics, and adds each to a registry.
struct Factory<'a>(&'a Registry);

impl Factory<'_> {
    fn counter(&self, name: &str, help: &str) -> prometheus::Result<IntCounter> {
        self.register(IntCounter::new(name, help)?)
    }

    fn counters(&self, name: &str, help: &str, labels: &[&str]) -> prometheus::Result<IntCounterVec> {
        self.register(IntCounterVec::new(Opts::new(name, help), labels)?)
    }

    fn gauge(&self, name: &str, help: &str) -> prometheus::Result<IntGauge> {
        self.register(IntGauge::new(name, help)?)
    }

    fn gauges(&self, name: &str, help: &str, labels: &[&str]) -> prometheus::Result<IntGaugeVec> {
        self.register(IntGaugeVec::new(Opts::new(name, help), labels)?)
    }

    fn register<M: Collector + Clone + 'static>(&self, metric: M) -> prometheus::Result<M> {
        self.0.register(Box::new(metric.clone()))?;
        Ok(metric)
    }
}
