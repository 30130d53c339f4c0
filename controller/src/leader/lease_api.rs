//! Reads, writes and watches the Lease that the replicas use to elect their leader.
//!
//! Each write is one request, and fails if the Lease changed since it was read.

use std::{fmt, sync::Arc, time::Duration};

use futures::{Stream, StreamExt};
use jiff::Timestamp;
use k8s_openapi::{
    api::coordination::v1::{Lease, LeaseSpec},
    apimachinery::pkg::apis::meta::v1::MicroTime,
};
use kube::{
    Api, Client, ResourceExt,
    api::{ObjectMeta, Patch, PatchParams, PostParams},
    runtime::watcher::{self, Event},
};
use nsclass_runtime::{Unscoped, WATCH_SECONDS, watch_own};
use nsclass_shared::{
    lease::{Record, Write},
    names,
};
use serde_json::json;
use thiserror::Error;

use super::Refusals;
use crate::api::requests::is_definitely_absent;

/// The clock for the times in the Lease. These times are informational; no decision depends on them.
pub type WallClock = Arc<dyn Fn() -> Timestamp + Send + Sync>;

/// The API of one Lease.
#[derive(Clone)]
pub struct LeaseApi {
    api: Api<Lease>,
    namespace: String,
    name: String,
    wall: WallClock,
    /// Each renewal reports them.
    refusals: Option<Refusals>,
}

/// Why a request for the Lease failed.
#[derive(Error, Debug)]
pub enum LeaseError {
    /// The Lease changed since it was read.
    #[error("another client changed the lease")]
    Conflict,
    /// The namespace of the Lease does not exist.
    #[error("operatorNamespace: namespace {0} does not exist, so the lease cannot be created; create the namespace")]
    NoNamespace(String),
    /// The controller has no permission.
    #[error("{0}; grant get, list, watch, create and patch of leases in the operator's namespace")]
    Forbidden(String),
    /// The API server refuses the request for another reason, such as an admission policy.
    #[error("{0}")]
    Refused(String),
    /// There was no response in time. The API server may have executed the request.
    #[error("the request timed out")]
    NoAnswer,
    /// Another error.
    #[error("{0}")]
    Other(String),
}

/// What the watch reports.
#[derive(Debug)]
pub enum LeaseEvent {
    /// The current state of the Lease.
    Current(Record),
    /// The last state of a deleted Lease.
    Deleted(Record),
    /// The Lease does not exist.
    Absent,
    /// An event without information about the Lease.
    Progress,
}

impl LeaseError {
    /// Whether the error needs manual action, so that a retry does not help.
    pub(crate) fn needs_manual_action(&self) -> bool {
        matches!(self, Self::NoNamespace(_) | Self::Forbidden(_) | Self::Refused(_))
    }
}

impl fmt::Display for LeaseApi {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

impl LeaseApi {
    /// The Lease `name` in `namespace`. The client must not retry requests, and must not check the leadership, because
    /// these requests decide who leads.
    pub fn new(client: Client, namespace: &str, name: &str) -> Self {
        Self {
            api: Unscoped::OwnNamespace.api(client, namespace),
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            wall: Arc::new(Timestamp::now),
            refusals: None,
        }
    }

    /// Replaces the wall clock.
    #[must_use]
    pub fn with_wall_clock(self, wall: WallClock) -> Self {
        Self { wall, ..self }
    }

    /// Says in an annotation while a watch of the holder keeps being refused.
    pub(crate) fn reporting(self, refusals: Refusals) -> Self {
        Self { refusals: Some(refusals), ..self }
    }

    /// Reads the Lease. Returns `None` only if the API server says that it does not exist.
    pub(super) async fn read(&self) -> Result<Option<Record>, LeaseError> {
        match self.api.get(&self.name).await {
            Ok(lease) => Ok(Some(record(&lease))),
            Err(kube::Error::Api(status)) if is_definitely_absent(&status, &self.name) => Ok(None),
            Err(error) => Err(self.classify(&error)),
        }
    }

    /// Writes the Lease if it has not changed since it was read. Returns its new state.
    pub(super) async fn write(&self, write: &Write) -> Result<Record, LeaseError> {
        let now = (self.wall)();
        let spec = LeaseSpec {
            holder_identity: write.holder.clone(),
            lease_duration_seconds: i32::try_from(write.duration.as_secs()).ok(),
            acquire_time: Some(MicroTime(write.acquired.unwrap_or(now))),
            renew_time: Some(MicroTime(now)),
            lease_transitions: Some(write.transitions),
            ..LeaseSpec::default()
        };

        // `over` is the resourceVersion to overwrite, or `None` if the Lease must be created.
        let written = match &write.over {
            None => {
                let metadata = ObjectMeta { name: Some(self.name.clone()), ..ObjectMeta::default() };
                let lease = Lease { metadata, spec: Some(spec) };
                let params = PostParams { field_manager: Some(names::FIELD_MANAGER.into()), ..PostParams::default() };
                self.api.create(&params, &lease).await
            }
            // A patch keeps the fields of others. With the resourceVersion, it fails if the Lease changed.
            Some(version) => {
                let mut patch = json!({ "metadata": { "resourceVersion": version }, "spec": spec });
                if write.holder.is_none() {
                    // A merge patch removes a field only if its value is an explicit `null`.
                    patch["spec"]["holderIdentity"] = serde_json::Value::Null;
                }
                if let Some(refusals) = &self.refusals {
                    let refused = write.holder.as_ref().and_then(|holder| refusals.lasting(holder));
                    let text = refused.map(|refused| json!(refused).to_string());
                    patch["metadata"]["annotations"] = json!({ names::REFUSED_WATCH_ANNOTATION: text });
                }
                let params = PatchParams { field_manager: Some(names::FIELD_MANAGER.into()), ..PatchParams::default() };
                self.api.patch(&self.name, &params, &Patch::Merge(&patch)).await
            }
        };

        match written {
            Ok(lease) => Ok(record(&lease)),
            Err(kube::Error::Api(status)) if status.code == 409 || is_definitely_absent(&status, &self.name) => {
                Err(LeaseError::Conflict)
            }
            Err(error) => Err(self.classify(&error)),
        }
    }

    /// Watches the Lease. A failed watch is restarted with backoff. Late events only delay the takeover of a released
    /// lease.
    pub(super) fn watch(&self) -> impl Stream<Item = Result<LeaseEvent, LeaseError>> + Send + use<> {
        let config = watcher::Config::default().fields(&format!("metadata.name={}", self.name)).timeout(WATCH_SECONDS);
        // The watch begins with a list, from `Init` to `InitDone`. If that list is empty, the Lease does not exist.
        let mut was_listed = false;
        let lease_api = self.clone();
        watch_own(self.api.clone(), config).map(move |event| match event {
            Ok(Event::Apply(lease)) => Ok(LeaseEvent::Current(record(&lease))),
            Ok(Event::Delete(lease)) => Ok(LeaseEvent::Deleted(record(&lease))),
            Ok(Event::InitApply(lease)) => {
                was_listed = true;
                Ok(LeaseEvent::Current(record(&lease)))
            }
            Ok(Event::Init) => {
                was_listed = false;
                Ok(LeaseEvent::Progress)
            }
            Ok(Event::InitDone) => Ok(if was_listed { LeaseEvent::Progress } else { LeaseEvent::Absent }),
            Err(watcher::Error::InitialListFailed(error) | watcher::Error::WatchStartFailed(error)) => {
                Err(lease_api.classify(&error))
            }
            Err(error) => Err(LeaseError::Other(error.to_string())),
        })
    }

    fn classify(&self, error: &kube::Error) -> LeaseError {
        match error {
            kube::Error::Api(status) if is_definitely_absent(status, &self.namespace) => {
                LeaseError::NoNamespace(self.namespace.clone())
            }
            // Policies and webhooks choose their own code. More rights do not help against them.
            kube::Error::Api(status) if is_denied_by_admission(&status.message) => {
                LeaseError::Refused(status.message.clone())
            }
            kube::Error::Api(status) if status.code == 403 => LeaseError::Forbidden(status.message.clone()),
            kube::Error::Api(status) if matches!(status.code, 400 | 401 | 422) => {
                LeaseError::Refused(status.message.clone())
            }
            other => LeaseError::Other(other.to_string()),
        }
    }
}

fn is_denied_by_admission(message: &str) -> bool {
    message.contains("denied request") || message.contains("denied the request")
}

/// Extracts the fields of a Lease that leader election needs.
fn record(lease: &Lease) -> Record {
    let spec = lease.spec.clone().unwrap_or_default();
    let seconds = spec.lease_duration_seconds.and_then(|seconds| u64::try_from(seconds).ok());
    Record {
        version: lease.resource_version().unwrap_or_default(),
        holder: spec.holder_identity.filter(|holder| !holder.is_empty()),
        duration: seconds.map(Duration::from_secs),
        transitions: spec.lease_transitions.unwrap_or_default(),
        acquired: spec.acquire_time.map(|time| time.0),
        released: lease.annotations().contains_key(names::RELEASED_ANNOTATION),
    }
}
