//! What the tests of takeovers have in common.

use serde_json::{Value, json};

/// Lease times for tests that wait until a lease expires. The deadline is long enough for a busy machine.
pub(crate) const LEASE_TIMES: &str = "leaderElection: { leaseDurationSeconds: 30, renewDeadlineSeconds: 28, retryPeriodSeconds: 1, requestTimeoutSeconds: 14 }";

/// A class with one `ConfigMap`.
pub(crate) fn class(value: &str) -> Value {
    json!({ "resources": [{
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": { "value": value },
    }] })
}
