//! What the writer's process provides to write-back.

use std::sync::Arc;

use k8s_openapi::api::core::v1::ObjectReference;
use kube::Client;
use nsclass_runtime::{Latch, Scope, ServedKinds};
use nsclass_shared::config::Settings;
use prometheus::{IntCounterVec, Registry};

use crate::report::Leadership;

/// Publishes a Kubernetes event: the object, the reason, whether it is a warning, and the message. It must not block.
pub type PublishEvent = Arc<dyn Fn(ObjectReference, &str, bool, String) + Send + Sync>;

/// What the writer's process provides.
pub struct Process {
    /// The client for the API server. It allows writes only while this replica is the leader.
    pub client: Client,
    /// The managed namespaces.
    pub scope: Scope,
    /// The kinds that the API server serves.
    pub kinds: ServedKinds,
    /// Returns the current settings.
    pub settings: Arc<dyn Fn() -> Arc<Settings> + Send + Sync>,
    /// Permits each push while this replica is the leader.
    pub leadership: Arc<dyn Leadership>,
    /// What must happen before the first reconcile: all namespaces are listed, and this replica is the leader.
    pub preconditions: Vec<Latch>,
    /// The registry for metrics.
    pub registry: Registry,
    /// Counts the errors of watches, by kind.
    pub watch_errors: IntCounterVec,
    /// Publishes Kubernetes events.
    pub publish_event: PublishEvent,
}
