//! Marks the Lease as released, and waits until no controller leads.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::Lease;
use kube::{
    Api, Resource, ResourceExt,
    api::{ObjectMeta, Patch, PostParams},
};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{
    lease::LONGEST_LEASE,
    names::{RELEASED_ANNOTATION, controller_lease, writeback_lease},
};
use serde_json::json;
use tokio::time::sleep;

use super::{MANAGER, Output, Task};
use crate::conflict::is_conflict;

/// How often the Lease is read.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The duration of a lease that does not state one.
const DEFAULT_LEASE: Duration = Duration::from_secs(15);

/// The result of removing the mark.
pub(super) enum Unmarked {
    /// The mark was removed.
    Done,
    /// There was no mark.
    NotMarked,
    /// There was no Lease, so one without the mark was created.
    Created,
}

impl Task<'_> {
    /// Marks the instance as released.
    pub(super) async fn mark(&self) -> Result<()> {
        let api = self.leases();
        let name = self.lease_name();
        let dry_run = self.command.dry_run;
        let mark = format!("{:.0}", Timestamp::now());

        let found = api.get_if_exists(&name).await.with_context(|| self.lease_title())?;
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { RELEASED_ANNOTATION: mark } } }));
        let written = match found {
            Some(lease) if is_marked(&lease) => return Ok(()),
            Some(_) => api.patch(&name, &self.params(), &patch).await,
            None => {
                // A controller that starts later must find the mark.
                let metadata = ObjectMeta {
                    name: Some(name.clone()),
                    annotations: Some([(RELEASED_ANNOTATION.to_owned(), mark)].into()),
                    ..ObjectMeta::default()
                };
                let params = PostParams { dry_run, field_manager: Some(MANAGER.into()) };
                let created = api.create(&params, &Lease { metadata, spec: None }).await;
                if is_conflict(&created) { api.patch(&name, &self.params(), &patch).await } else { created }
            }
        };

        match written {
            Ok(_) => Ok(()),
            Err(kube::Error::Api(status)) if status.code == 404 => bail!(
                "namespace {0} does not exist, so its controller cannot be stopped; pass --operator-namespace, or if the namespace \
                 was deleted, create {0} until the release is done",
                self.command.installation.operator_namespace
            ),
            Err(error) => Err(error).with_context(|| self.lease_title()),
        }
    }

    /// Lets the garbage collector delete the marked Lease with the configuration. Argo CD never deletes a Lease, and
    /// the mark would stop the next installation.
    pub(super) async fn make_configuration_own_lease(&self) -> kube::Result<()> {
        let found = self.command.installation.configuration(&self.client).await?;
        if self.command.dry_run {
            return Ok(());
        }
        let Some((_, map)) = found else { return Ok(()) };
        let patch = Patch::Merge(json!({ "metadata": { "ownerReferences": [map.owner_ref(&())] } }));
        self.leases().patch(&self.lease_name(), &self.params(), &patch).await.map(drop)
    }

    /// Removes the mark. If the Lease does not exist, creates one, because a controller that saw the mark waits for a
    /// Lease without it.
    pub(super) async fn unmark(&self) -> Result<Unmarked> {
        let api = self.leases();
        let name = self.lease_name();
        let found = api.get_if_exists(&name).await.with_context(|| self.lease_title())?;
        let lease = match found {
            Some(lease) => lease,
            None if self.command.if_exists => return Ok(Unmarked::NotMarked),
            None => {
                let metadata = ObjectMeta { name: Some(name.clone()), ..ObjectMeta::default() };
                let params = PostParams { dry_run: self.command.dry_run, field_manager: Some(MANAGER.into()) };
                let created = api.create(&params, &Lease { metadata, spec: None }).await;
                if !is_conflict(&created) {
                    return created.map(|_| Unmarked::Created).with_context(|| self.lease_title());
                }
                api.get(&name).await.with_context(|| self.lease_title())?
            }
        };

        if !is_marked(&lease) {
            return Ok(Unmarked::NotMarked);
        }
        let patch = Patch::Merge(
            json!({ "metadata": { "annotations": { RELEASED_ANNOTATION: null }, "ownerReferences": null } }),
        );
        api.patch(&name, &self.params(), &patch).await.with_context(|| self.lease_title())?;
        Ok(Unmarked::Done)
    }

    /// Returns the current leader, for a dry run.
    pub(super) async fn describe_leader(&self) -> Result<String> {
        let lease = self.leases().get_if_exists(&self.lease_name()).await.with_context(|| self.lease_title())?;
        Ok(match lease.as_ref().and_then(holder) {
            Some(holder) => format!("would wait until {holder} stops leading"),
            None => "no controller leads".to_owned(),
        })
    }

    /// Waits until no controller leads, and no process writes back.
    pub(super) async fn wait_until_no_leader(&self, timeout: Duration, out: &mut Output) -> Result<String> {
        let leader_state = self.until_given_up(&self.lease_name(), timeout, out).await?;
        match self.until_given_up(&writeback_lease(&self.command.installation.instance), timeout, out).await {
            Err(error) if matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == 403) => {
                Ok(format!("{leader_state}; write-back stops too, but you may not read its Lease to wait for that"))
            }
            stopped => stopped.map(|_| leader_state),
        }
    }

    /// Waits until a lease is given up, or is not renewed for its whole duration. Only the local clock is used.
    async fn until_given_up(&self, name: &str, timeout: Duration, out: &mut Output) -> Result<String> {
        let begin = Instant::now();
        let mut last_renewal: Option<(String, Instant)> = None;
        loop {
            let lease = self.leases().get_if_exists(name).await.with_context(|| format!("Lease {name}"))?;
            let Some((holder, lease)) = lease.as_ref().and_then(holder).zip(lease) else {
                return Ok("no controller leads".to_owned());
            };

            let version = lease.resource_version().unwrap_or_default();
            if last_renewal.is_none() {
                self.say(out, &format!("waiting for {holder} to stop"))?;
            }
            if last_renewal.as_ref().is_none_or(|(last_version, _)| *last_version != version) {
                last_renewal = Some((version, Instant::now()));
            }

            let since_renewal = last_renewal.as_ref().map_or(Duration::ZERO, |(_, since)| since.elapsed());
            let lease_duration = duration(&lease);
            if since_renewal > lease_duration {
                return Ok(format!(
                    "the lease of {holder} has expired: it was not renewed for {} s",
                    lease_duration.as_secs()
                ));
            }
            if begin.elapsed() > timeout {
                bail!(
                    "{holder} still leads after {} s, maybe because its version does not support releases; scale its Deployment \
                     to zero, and run this again",
                    timeout.as_secs()
                );
            }

            sleep(POLL_INTERVAL).await;
        }
    }

    pub(super) fn lease_title(&self) -> String {
        format!("Lease {}/{}", self.command.installation.operator_namespace, self.lease_name())
    }

    fn lease_name(&self) -> String {
        controller_lease(&self.command.installation.instance)
    }

    fn leases(&self) -> Api<Lease> {
        Api::namespaced(self.client.clone(), &self.command.installation.operator_namespace)
    }
}

fn is_marked(lease: &Lease) -> bool {
    lease.annotations().contains_key(RELEASED_ANNOTATION)
}

fn holder(lease: &Lease) -> Option<String> {
    lease.spec.as_ref()?.holder_identity.clone().filter(|holder| !holder.is_empty())
}

fn duration(lease: &Lease) -> Duration {
    let seconds = lease.spec.as_ref().and_then(|spec| spec.lease_duration_seconds);
    let seconds = seconds.and_then(|seconds| u64::try_from(seconds).ok());
    seconds.map_or(DEFAULT_LEASE, Duration::from_secs).min(LONGEST_LEASE)
}
