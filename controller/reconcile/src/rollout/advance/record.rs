//! What a rollout remembers between reconciles: the failures that a promotion has passed, and the health of its canaries.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use nsclass_shared::api::{CanaryRecord, Rollout};

use super::{Facts, Standing, elapsed};
use crate::rollout::summary::{NamespaceSummary, Unhealthy};

impl Standing {
    /// Forgets the failures that are over, and adds up the unhealthy time of each canary.
    pub(super) fn update_record(&mut self, rollout: &Rollout, facts: &Facts<'_>) {
        let still_failing = facts.namespaces.iter().filter(|summary| self.began_to_fail(summary, facts));
        let still_failing: BTreeSet<&String> = still_failing.map(|summary| &summary.namespace).collect();
        self.record.passed.retain(|name| still_failing.contains(name));

        let mut stored: BTreeMap<_, _> =
            self.record.canaries.drain(..).map(|canary| (canary.namespace.clone(), canary)).collect();
        let Some(unhealthy) = facts.unhealthy else { return };
        let worst: BTreeMap<_, _> = unhealthy.iter().rev().map(|fault| (&fault.namespace, fault)).collect();
        for NamespaceSummary { namespace, .. } in facts.active_canaries() {
            let fault = worst.get(namespace).copied();
            let record = match stored.remove(namespace) {
                Some(record) => record,
                None if fault.is_some() => CanaryRecord {
                    namespace: namespace.clone(),
                    healthy: false,
                    since: Time(self.unhealthy_since.unwrap_or(facts.now)),
                    unhealthy_seconds: 0,
                    timed_out: None,
                },
                None => continue,
            };
            self.record.canaries.push(timed(record, fault, rollout.pause.0, facts.now));
        }
    }
}

/// The record of a canary after a read. It changes only with the health, so that waiting causes no writes.
fn timed(mut record: CanaryRecord, fault: Option<&Unhealthy>, pause: Duration, now: Timestamp) -> CanaryRecord {
    if record.healthy != fault.is_none() {
        if !record.healthy {
            record.unhealthy_seconds += elapsed(&record.since, now).as_secs();
        }
        record.healthy = fault.is_none();
        record.since = Time(now);
    }

    let time_in_state = elapsed(&record.since, now);
    match fault {
        Some(fault) if Duration::from_secs(record.unhealthy_seconds) + time_in_state >= fault.timeout => {
            record.timed_out = Some(fault.cause.clone());
        }
        None if time_in_state >= pause => record.timed_out = None,
        _ => {}
    }
    record
}
