//! Validates the four kinds that configure write-back, which writes live objects to Git.
//!
//! [`Sound`] checks the spec of a `GitProvider` or `GitTarget`. [`Rules`] checks a `WatchRule` or `ClusterWatchRule`,
//! and whether its author can read the selected objects (folders.md F58). Each object is validated on its own. The
//! controller reports conflicts between objects in their conditions.

mod rules;
mod sound;

use std::sync::Arc;

use arc_swap::ArcSwap;
use nsclass_shared::{
    api::{GitProviderSpec, GitTargetSpec},
    class::finding::{Finding, Reason, Severity},
    config::Settings,
};
use nsclass_writeback::spec::{
    fault::{Fault, Reason as FaultReason},
    provider, target,
};

pub(crate) use rules::Rules;
pub(crate) use sound::Sound;

/// The path for reviews of `GitProvider`s.
pub(crate) const PROVIDERS: &str = "/admit/gitproviders";
/// The path for reviews of `GitTarget`s.
pub(crate) const TARGETS: &str = "/admit/gittargets";
/// The path for reviews of `WatchRule`s.
pub(crate) const RULES: &str = "/admit/watchrules";
/// The path for reviews of `ClusterWatchRule`s.
pub(crate) const CLUSTER_RULES: &str = "/admit/clusterwatchrules";

/// The validator of `GitProvider`s.
pub(crate) fn providers(settings: Arc<ArcSwap<Settings>>) -> Sound<GitProviderSpec> {
    Sound::new("GitProvider", settings, |spec, settings| provider::check(spec, settings.config.writeback.allow_local))
}

/// The validator of `GitTarget`s. The controller checks whether two of them use the same folder.
pub(crate) fn targets(settings: Arc<ArcSwap<Settings>>) -> Sound<GitTargetSpec> {
    Sound::new("GitTarget", settings, |spec, _| target::check(spec))
}

/// Converts a fault, which the write-back checks report, to a finding for the answer.
/// A kind that is not served yet is only a warning, because it can be installed later.
fn finding(fault: Fault) -> Finding {
    let Fault { reason, field, message, remedy } = fault;
    let severity = if reason == FaultReason::KindNotFound { Severity::Warning } else { Severity::Error };
    let reason = if reason == FaultReason::Forbidden { Reason::Forbidden } else { Reason::InvalidManifest };
    Finding { severity, reason, item: None, path: field, message, remedy }
}

/// Warns if writing back is disabled, so that the object has no effect.
fn disabled_warning(settings: &Settings) -> Option<Finding> {
    if settings.config.writeback.enabled {
        return None;
    }
    Some(Finding {
        severity: Severity::Warning,
        reason: Reason::InvalidManifest,
        item: None,
        path: "spec".to_owned(),
        message: "nothing acts on it while writeback.enabled is off in the operator's configuration".to_owned(),
        remedy: "have it switched on (the chart's value writeback.enabled)".to_owned(),
    })
}

#[cfg(test)]
mod tests;
