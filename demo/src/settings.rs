//! The configuration file of all processes in the demo.

use std::{net::SocketAddr, path::Path};

use serde_json::json;

/// The label that takes a namespace out of the scope.
pub const UNMANAGED: &str = "example.com/unmanaged";
/// How long a standby waits for a leader that was killed. With less, a leader on a busy machine loses its lease.
pub const LEASE_SECONDS: u64 = 15;

/// The file's text. The leader checks the certificate that each of `replicas` serves. The writer clones repositories into `repositories`.
/// Without replicas, the cluster is not our own, and claims stay off.
pub fn config(replicas: &[SocketAddr], repositories: &Path) -> String {
    json!({
        "scope": { "namespaceSelector": { "matchExpressions": [{ "key": UNMANAGED, "operator": "DoesNotExist" }] } },
        "leaderElection": {
            "leaseDurationSeconds": LEASE_SECONDS,
            "renewDeadlineSeconds": LEASE_SECONDS - 1,
            "retryPeriodSeconds": 1,
            "requestTimeoutSeconds": 10,
        },
        "claims": { "enabled": !replicas.is_empty() },
        "policy": { "permit": ["argoproj.io/*/AppProject in argocd"] },
        "controller": { "markProtected": true },
        "certificates": { "extraNames": ["127.0.0.1"], "replicas": replicas },
        "writeback": { "enabled": true, "allowLocal": true, "directory": repositories, "pollSeconds": 5 },
    })
    .to_string()
}

#[cfg(test)]
mod tests {
    use nsclass_shared::config::Config;

    use super::*;

    #[test]
    fn the_configuration_is_one_that_the_programs_accept() {
        let config = Config::parse(&config(&["127.0.0.1:8443".parse().unwrap()], Path::new("/tmp")))
            .unwrap()
            .settings()
            .unwrap()
            .config;
        assert_eq!(config.leader_election.lease_duration_seconds, LEASE_SECONDS);
    }
}
