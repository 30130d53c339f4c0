//! Metrics of the serving certificate (admission.md A25).

use std::sync::Arc;

use prometheus::{
    IntCounterVec, IntGaugeVec, Opts,
    core::{Collector, Desc},
    proto::MetricFamily,
};

use super::ServingPair;

/// The metrics, which are computed at each scrape.
pub struct PairMetrics {
    pair: Arc<ServingPair>,
    described: (IntGaugeVec, IntCounterVec),
}

impl PairMetrics {
    /// The metrics of this certificate. The caller must register them.
    ///
    /// # Errors
    /// When the name of a metric is invalid, which is a bug.
    pub fn new(pair: Arc<ServingPair>) -> prometheus::Result<Self> {
        Ok(Self { pair, described: series()? })
    }
}

impl Collector for PairMetrics {
    fn desc(&self) -> Vec<&Desc> {
        let (not_after, reloads) = &self.described;
        not_after.desc().into_iter().chain(reloads.desc()).collect()
    }

    fn collect(&self) -> Vec<MetricFamily> {
        let Ok((not_after, reloads)) = series() else { return Vec::new() };
        let status = self.pair.status();
        if let Some(at) = status.not_after {
            not_after.with_label_values(&["serving"]).set(at.as_second());
        }
        reloads.with_label_values(&["taken"]).inc_by(status.taken);
        reloads.with_label_values(&["refused"]).inc_by(status.refused);
        // Prometheus refuses families without series.
        let families = not_after.collect().into_iter().chain(reloads.collect());
        families.filter(|family| !family.get_metric().is_empty()).collect()
    }
}

fn series() -> prometheus::Result<(IntGaugeVec, IntCounterVec)> {
    Ok((
        IntGaugeVec::new(
            Opts::new(
                "nsclass_certificate_not_after_seconds",
                "When a certificate expires, in seconds since 1970, by role.",
            ),
            &["role"],
        )?,
        IntCounterVec::new(
            Opts::new("nsclass_certificate_reloads_total", "Changed serving certificates, by result."),
            &["result"],
        )?,
    ))
}
