//! Metrics of certificates (admission.md A25).

use jiff::Timestamp;
use prometheus::{IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry};

use super::error::CertsError;
use crate::certs::webhook_configuration::Wrote;

/// The metrics of certificates. They are 0 on a standby.
#[derive(Clone, Debug)]
pub struct CertificateMetrics {
    not_after: IntGaugeVec,
    in_step: IntGauge,
    steps: IntCounterVec,
    writes: IntCounterVec,
    failures: IntCounterVec,
}

impl CertificateMetrics {
    /// Creates and registers the metrics.
    ///
    /// # Errors
    /// They are already registered.
    pub(crate) fn new(registry: &Registry) -> prometheus::Result<Self> {
        let counters = |name: &str, help: &str, labels: &[&str]| IntCounterVec::new(Opts::new(name, help), labels);
        let metrics = Self {
            not_after: IntGaugeVec::new(
                Opts::new(
                    "nsclass_certificate_not_after_seconds",
                    "When a certificate expires, in seconds since 1970, by role.",
                ),
                &["role"],
            )?,
            in_step: IntGauge::new(
                "nsclass_ca_bundle_in_step",
                "1 while the webhook configuration trusts exactly the current authorities, or is managed by others.",
            )?,
            steps: counters(
                "nsclass_certificate_steps_total",
                "Steps taken to issue and rotate certificates, by step.",
                &["step"],
            )?,
            writes: counters(
                "nsclass_webhook_configuration_writes_total",
                "Writes of the webhook configuration, by reason.",
                &["reason"],
            )?,
            failures: counters(
                "nsclass_certificate_failures_total",
                "Failed reconciles of certificates and the webhook configuration, by reason.",
                &["reason"],
            )?,
        };

        // Create the series with 0. Otherwise an alert on the increase would miss the first failure.
        for category in CertsError::CATEGORIES {
            metrics.failures.with_label_values(&[category]);
        }

        registry.register(Box::new(metrics.not_after.clone()))?;
        registry.register(Box::new(metrics.in_step.clone()))?;
        registry.register(Box::new(metrics.steps.clone()))?;
        registry.register(Box::new(metrics.writes.clone()))?;
        registry.register(Box::new(metrics.failures.clone()))?;
        Ok(metrics)
    }

    /// Sets when the certificate of a role expires, or removes the series if there is no certificate.
    pub(crate) fn set_expiry(&self, role: &'static str, at: Option<Timestamp>) {
        match at {
            Some(at) => self.not_after.with_label_values(&[role]).set(at.as_second()),
            // A value of 0 would trigger the alert on expiry.
            None => drop(self.not_after.remove_label_values(&[role])),
        }
    }

    /// Sets whether the webhook configuration trusts the current authorities.
    pub(crate) fn set_in_step(&self, is_in_step: bool) {
        self.in_step.set(is_in_step.into());
    }

    /// Counts a step.
    pub(crate) fn stepped(&self, step: &'static str) {
        self.steps.with_label_values(&[step]).inc();
    }

    /// Counts a write of the webhook configuration.
    pub(crate) fn wrote(&self, why: Wrote) {
        self.writes.with_label_values(&[why.as_str()]).inc();
    }

    /// Counts a failed reconcile.
    pub(crate) fn failed(&self, error: &CertsError) {
        self.failures.with_label_values(&[error.category()]).inc();
    }
}
