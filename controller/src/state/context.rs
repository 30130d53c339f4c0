//! The state that all tasks of the controller share.

use std::sync::Arc;

use arc_swap::ArcSwap;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{Client, core::PartialObjectMeta};
use nsclass_reconcile::catalog;
use nsclass_runtime::{Latch, Scope, ScopedClient, ServedKinds};
use nsclass_shared::config::Settings;

use crate::{
    certs::Report,
    leader::{LeaderGuard, Standing},
    metrics::Metrics,
    state::{
        bindings::Bindings, classes::Classes, drift::Drift, events::Events, failed_writes::FailedWrites, homes::Homes,
        licence_gate::Gate, queue::WorkQueue, removals::Removals, retry_state::RetryState,
        right_contents::RightContents, selecting_classes::SelectingClasses, teams::TeamMembers,
    },
};

pub(crate) use nsclass_shared::scope::WatchedNamespace;

/// The class that a namespace requests, or an empty string.
pub(crate) fn class_or_empty(namespace: &WatchedNamespace) -> &str {
    catalog::class_of(namespace).unwrap_or_default()
}

/// The metadata of a watched CRD.
pub type WatchedDefinition = PartialObjectMeta<CustomResourceDefinition>;

/// The shared state of the controller.
pub struct Context {
    /// The client. It writes only while this replica leads.
    pub client: Client,
    /// Whether this replica leads.
    pub guard: LeaderGuard,
    /// The state of leader election, for `/readyz`.
    pub standing: Arc<Standing>,
    /// The current settings.
    pub settings: Arc<ArcSwap<Settings>>,
    /// The namespaces, and which of them are managed.
    pub scope: Scope,
    /// The classes.
    pub classes: Classes,
    /// The classes that select namespaces.
    pub selections: SelectingClasses,
    /// The namespaces of each team.
    pub teams: TeamMembers,
    /// The bindings.
    pub bindings: Bindings,
    /// The kinds that the API server serves.
    pub kinds: ServedKinds,
    /// Contents that are known to match their manifests.
    pub right_contents: RightContents,
    /// The pace at which namespaces lose the objects of a class.
    pub removals: Removals,
    /// Retries and periodic checks of each namespace.
    pub retry_state: RetryState,
    /// Objects that may have drifted.
    pub drift: Drift,
    /// The queue of Kubernetes events.
    pub events: Events,
    /// Namespaces to reconcile.
    pub namespace_queue: WorkQueue,
    /// Classes to reconcile.
    pub class_queue: WorkQueue,
    /// Homes to reconcile.
    pub homes: Homes,
    /// Which watches have their first complete list.
    pub listed: Listed,
    /// Decides which namespaces wait for a licence.
    pub licence: Gate,
    /// The current problem of certificates and the webhook configuration.
    pub certificates: Arc<Report>,
    /// The metrics.
    pub metrics: Metrics,
}

/// Which watches have their first complete list. Until all do, an object that is missing in a store may exist.
#[derive(Debug, Default)]
pub struct Listed {
    /// Of namespaces.
    pub namespaces: Latch,
    /// Of classes.
    pub classes: Latch,
    /// Of bindings.
    pub bindings: Latch,
}

impl Listed {
    /// Waits until all three lists are complete.
    pub(crate) async fn wait(&self) {
        self.namespaces.wait().await;
        self.classes.wait().await;
        self.bindings.wait().await;
    }
}

impl Context {
    /// A namespace as the watch last reported it.
    pub(crate) fn namespace(&self, name: &str) -> Option<Arc<WatchedNamespace>> {
        self.scope.handle().load().namespace(name).cloned()
    }

    /// The client for reads in managed namespaces.
    pub(crate) fn scoped(&self) -> ScopedClient {
        ScopedClient::new(self.client.clone(), self.scope.handle().clone())
    }

    pub(crate) fn failed_writes(&self) -> &FailedWrites {
        &self.retry_state.failed_writes
    }

    /// The current settings. Load them once per reconcile.
    pub fn settings(&self) -> Arc<Settings> {
        self.settings.load_full()
    }
}
