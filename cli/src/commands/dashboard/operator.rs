//! Whether the operator runs: its Lease, and the endpoints of its webhook.

use std::time::Duration;

use anyhow::{Context, Result};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingWebhookConfiguration, coordination::v1::Lease, discovery::v1::EndpointSlice,
};
use kube::{Api, Client, ResourceExt, api::ListParams};
use nsclass_runtime::{GetIfExists, sentence};
use nsclass_shared::{
    config::Settings,
    lease::RefusedWatch,
    names::{INSTANCE_LABEL, RELEASED_ANNOTATION, controller_lease},
};

use crate::preview::reader::{Operator, Reader};

pub(super) const UNDO_RELEASE: &str = "nsclass release --undo";
pub(super) const NO_ANSWER: &str = "the API server does not answer";
const TIMEOUT: Duration = Duration::from_secs(5);

/// The state of one process, with a sentence about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Health {
    Up(String),
    Down(String),
    Unknown(String),
}

impl Default for Health {
    fn default() -> Self {
        Self::Unknown("it has not been read yet".to_owned())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Processes {
    pub(super) controller: Health,
    pub(super) webhook: Health,
    /// Whether their configuration was read. Otherwise the defaults stand in for it.
    pub(super) knows_scope: bool,
    /// Whether `nsclass release` keeps the controllers from leading.
    pub(super) is_released: bool,
    /// Whether the API server hangs, or cannot be reached.
    pub(super) has_no_answer: bool,
}

impl Processes {
    /// A word for `script.js`, and why the states cannot be trusted, if they cannot.
    pub(super) fn trust(&self) -> (&'static str, Option<&'static str>) {
        match self.controller {
            _ if self.has_no_answer => ("stale", Some("The API server does not answer, so the states are stale.")),
            Health::Up(_) => ("on", None),
            Health::Down(_) => ("stale", Some("No controller works, so the states are stale.")),
            Health::Unknown(_) => {
                ("unknown", Some("It is unknown whether a controller works, so the states can be stale."))
            }
        }
    }
}

/// Reads the state again and again.
#[derive(Default)]
pub(super) struct Probe {
    /// The latest renewal of the Lease, by the leader's clock and by ours. These clocks can differ.
    renewal: Option<(Timestamp, Timestamp)>,
}

impl Probe {
    /// Also returns the operator's settings, or the defaults if the user may not read them.
    pub(super) async fn read(&mut self, mut reader: Reader, operator: &Operator) -> (Processes, Option<Settings>) {
        let installation = &operator.installation;
        let home = &installation.operator_namespace;
        let leases = Api::<Lease>::namespaced(reader.client.clone(), home);
        let name = controller_lease(&installation.instance);
        let lease = in_time(leases.get_if_exists(&name)).await;
        let is_released = lease.iter().flatten().any(|lease| lease.annotations().contains_key(RELEASED_ANNOTATION));
        let controller = match lease {
            Ok(Some(lease)) => self.leader(&lease, Timestamp::now()),
            Ok(None) => Health::Down(format!("no controller leads: there is no Lease {home}/{name}")),
            Err(error) if !matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code < 500) => {
                let [controller, webhook] = [(); 2].map(|()| Health::Unknown(sentence(error.as_ref())));
                return (Processes { controller, webhook, has_no_answer: true, ..Processes::default() }, None);
            }
            Err(error) => Health::Unknown(sentence(error.as_ref())),
        };

        let settings = in_time(reader.settings(operator)).await.ok();
        let config = settings.as_ref().map_or_else(|| installation.defaults(), |settings| settings.config.clone());
        let service = config.certificates.service;
        let of_service = ListParams::default().labels(&format!("kubernetes.io/service-name={service}"));
        let mut webhook = match in_time(Api::namespaced(reader.client.clone(), home).list(&of_service)).await {
            Ok(slices) => endpoints(&service, &slices.items),
            Err(error) => Health::Unknown(sentence(error.as_ref())),
        };
        if let Health::Down(cause) = &webhook {
            match is_called_by_url(reader.client, &installation.instance).await {
                Ok(false) => {}
                Ok(true) => {
                    webhook = Health::Unknown("the API server calls it by a URL; nsclass check tests that".to_owned());
                }
                Err(error) => webhook = Health::Unknown(format!("{cause}, and {}", sentence(error.as_ref()))),
            }
        }
        (
            Processes { controller, webhook, knows_scope: reader.notes.is_empty(), is_released, has_no_answer: false },
            settings,
        )
    }

    /// A dead process still holds its Lease, but does not renew it.
    fn leader(&mut self, lease: &Lease, now: Timestamp) -> Health {
        if lease.annotations().contains_key(RELEASED_ANNOTATION) {
            return Health::Down(format!("no controller leads until you run {UNDO_RELEASE}"));
        }
        if let Some(refused) = RefusedWatch::of(lease) {
            return Health::Down(format!("no controller works: {refused}"));
        }
        let spec = lease.spec.clone().unwrap_or_default();
        let (Some(holder), Some(renewed)) = (spec.holder_identity.filter(|name| !name.is_empty()), spec.renew_time)
        else {
            return Health::Down("no controller leads".to_owned());
        };
        let seen_at = match self.renewal {
            None => renewed.0.min(now),
            Some((known, seen_at)) if known == renewed.0 => seen_at,
            Some(_) => now,
        };
        self.renewal = Some((renewed.0, seen_at));
        if now.duration_since(seen_at) <= SignedDuration::from_secs(spec.lease_duration_seconds.unwrap_or(0).into()) {
            Health::Up(format!("{holder} leads"))
        } else {
            Health::Down(format!("no controller leads: the Lease was last renewed at {:.0}", renewed.0))
        }
    }
}

fn endpoints(service: &str, slices: &[EndpointSlice]) -> Health {
    let mut ready =
        slices.iter().flat_map(|slice| &slice.endpoints).map(|endpoint| endpoint.conditions.as_ref()?.ready);
    if slices.is_empty() {
        // A Service without pods has an empty slice. So this one has another name, or the webhook runs outside the
        // cluster.
        Health::Unknown(format!("Service {service} has no EndpointSlice"))
    } else if ready.any(|is_ready| is_ready != Some(false)) {
        Health::Up(format!("Service {service} has ready endpoints"))
    } else {
        Health::Down(format!("Service {service} has no ready endpoint"))
    }
}

/// With the chart value `webhook.url`, the webhook can work although its Service has no endpoint.
async fn is_called_by_url(client: Client, instance: &str) -> Result<bool> {
    let ours = ListParams::default().labels(&format!("{INSTANCE_LABEL}={instance}"));
    let configurations = in_time(Api::<ValidatingWebhookConfiguration>::all(client).list(&ours)).await?;
    let mut webhooks = configurations.into_iter().flat_map(|configuration| configuration.webhooks.unwrap_or_default());
    Ok(webhooks.any(|webhook| webhook.client_config.url.is_some()))
}

async fn in_time<T>(request: impl Future<Output = Result<T, impl Into<anyhow::Error>>>) -> Result<T> {
    tokio::time::timeout(TIMEOUT, request).await.ok().context(NO_ANSWER)?.map_err(Into::into)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn c105_a_controller_leads_while_it_renews_its_lease_whatever_its_clock_says() {
        for skew in [-600, 0, 600] {
            let mut probe = Probe::default();
            let mut leads = |renewed: i64, now: i64| {
                let [renewed, now] = [renewed + skew, now].map(|second| Timestamp::from_second(1000 + second).unwrap());
                let spec =
                    json!({ "holderIdentity": "a", "leaseDurationSeconds": 15, "renewTime": format!("{renewed:.6}") });
                matches!(probe.leader(&from_value(json!({ "spec": spec })).unwrap(), now), Health::Up(_))
            };
            assert_eq!(
                [leads(0, 1), leads(4, 5), leads(4, 20), leads(4, 21), leads(30, 31)],
                [skew >= 0, true, true, false, true]
            );
        }
    }
}
