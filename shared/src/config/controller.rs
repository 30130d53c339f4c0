//! `controller:` the controller process.

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::{ConfigError, in_range};

/// For how long the policy nsclass-protect-new refuses pods in a namespace without its label.
const NEW_FOR: SignedDuration = SignedDuration::from_mins(1);

/// The controller process. Changes require a restart.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct ControllerConfig {
    /// How many namespaces are reconciled at the same time, 1 to 1000.
    pub workers: u16,
    /// How often each namespace is reconciled if nothing changes, in seconds, at least 10. The interval varies by up to
    /// 10 percent.
    pub periodic_pass_seconds: u64,
    /// When a namespace has our finalizer (class.md C42).
    pub namespace_finalizer: NamespaceFinalizer,
    /// Whether namespaces whose guardrails exist get the label `nsclass.io/protected` (class.md C67).
    pub mark_protected: bool,
    /// Whether they get it only in their first minute, because pods do not wait for it after that.
    pub mark_only_new: bool,
    /// Whether the first grants of every namespace wait for its guardrails, as those of claimed namespaces do
    /// (class.md C79).
    pub guardrails_first: bool,
    /// Where `/livez`, `/readyz` and `/metrics` are served, as `ADDRESS:PORT`.
    pub admin_address: std::net::SocketAddr,
}

/// When a namespace has our finalizer.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NamespaceFinalizer {
    /// While its inventory contains objects that are cluster-scoped or in other namespaces.
    #[default]
    WhenOwed,
    /// Never. These objects are deleted after the namespace is gone.
    Never,
}

impl Default for ControllerConfig {
    fn default() -> Self {
        Self {
            workers: 32,
            periodic_pass_seconds: 600,
            namespace_finalizer: NamespaceFinalizer::default(),
            mark_protected: false,
            mark_only_new: false,
            guardrails_first: false,
            admin_address: std::net::SocketAddr::from((std::net::Ipv6Addr::UNSPECIFIED, 8080)),
        }
    }
}

impl ControllerConfig {
    /// Whether a namespace that was `created` then still gets the label `nsclass.io/protected`, if it lacks that.
    pub fn marks(&self, created: Option<Timestamp>, now: Timestamp) -> bool {
        let is_new = created.is_none_or(|created| now.duration_since(created) <= NEW_FOR);
        self.mark_protected && (is_new || !self.mark_only_new)
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        in_range("controller.workers", self.workers.into(), 1..=1000, "1 to 1000")?;
        let seconds = self.periodic_pass_seconds;
        in_range("controller.periodicPassSeconds", seconds, 10..=86_400, "10 to 86400 seconds")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c67_with_mark_only_new_a_namespace_gets_the_label_only_in_its_first_minute() {
        let marks_at = |config: &ControllerConfig, seconds| {
            config.marks(Some(Timestamp::UNIX_EPOCH), Timestamp::from_second(seconds).unwrap())
        };
        let always = ControllerConfig { mark_protected: true, ..ControllerConfig::default() };
        let only_new = ControllerConfig { mark_only_new: true, ..always.clone() };

        assert!(marks_at(&only_new, 60));
        assert!(!marks_at(&only_new, 61));
        assert!(marks_at(&always, 61));
        assert!(!marks_at(&ControllerConfig::default(), 0));
    }
}
