//! Whether a controller leads, by its Lease (class.md C75, C81).

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use kube::{Api, Client};
use nsclass_runtime::{GetIfExists, sentence};
use nsclass_shared::{lease::RefusedWatch, names::controller_lease};

use crate::{escape::one_line, installation::Installation, output::print_warning};

const NO_LEADER: &str = "no controller leads, so nothing is applied or repaired";

/// The longest wait for a renewal.
const MAX_WAIT_FOR_RENEWAL: Duration = Duration::from_secs(5);

/// Asks whether a controller leads, again and again.
pub(crate) struct LeaderProbe<'a> {
    client: &'a Client,
    installation: &'a Installation,
    /// The result of the search for another installation, which runs once.
    may_lead_elsewhere: Option<bool>,
    /// Why the Lease could not be read, if that has happened.
    pub(crate) error: Option<kube::Error>,
}

impl<'a> LeaderProbe<'a> {
    pub(crate) fn new(client: &'a Client, installation: &'a Installation) -> Self {
        Self { client, installation, may_lead_elsewhere: None, error: None }
    }

    /// Says that no controller leads. Nothing if one leads, or if that is unknown.
    pub(crate) async fn absence(&mut self) -> Option<String> {
        match leadership(self.client, self.installation).await {
            Ok(Leadership::Lapsed(words)) => Some(words),
            Ok(Leadership::NoLease) if !self.may_lead_elsewhere().await => {
                Some(format!("{NO_LEADER}: there is no {}; run nsclass check", title(self.installation)))
            }
            Ok(_) => None,
            Err(error) => {
                self.error = Some(error);
                None
            }
        }
    }

    /// Warns if the user has probably named the wrong installation.
    async fn may_lead_elsewhere(&mut self) -> bool {
        if let Some(known) = self.may_lead_elsewhere {
            return known;
        }
        let advice = match other_with_leader(self.client, self.installation).await {
            Ok(found) => found.map(|Installation { instance, operator_namespace: namespace }| {
                format!("a controller leads elsewhere; pass --instance {instance} --operator-namespace {namespace}")
            }),
            Err(error) => Some(format!(
                "it is unknown whether a controller leads elsewhere ({}); pass --instance and --operator-namespace",
                one_line(&sentence(error.as_ref()))
            )),
        };
        if let Some(advice) = &advice {
            print_warning(&format!("there is no {}, and {advice}", title(self.installation)));
        }
        *self.may_lead_elsewhere.insert(advice.is_some())
    }
}

async fn other_with_leader(client: &Client, named: &Installation) -> anyhow::Result<Option<Installation>> {
    let mut all = Installation::all(client).await?;
    if all.contains(named) {
        // The flags are no typo, so another instance does not stand in for this one.
        all.retain(|other| other.instance == named.instance);
    }
    for installation in all {
        if matches!(leadership(client, &installation).await?, Leadership::Held) {
            return Ok(Some(installation));
        }
    }
    Ok(None)
}

fn title(Installation { instance, operator_namespace: namespace }: &Installation) -> String {
    format!("Lease {namespace}/{}", controller_lease(instance))
}

pub(crate) enum Leadership {
    Held,
    /// With a sentence for the user.
    Lapsed(String),
    NoLease,
}

pub(crate) async fn leadership(client: &Client, installation: &Installation) -> kube::Result<Leadership> {
    let Installation { instance, operator_namespace: namespace } = installation;
    let leases = Api::<Lease>::namespaced(client.clone(), namespace);
    let name = controller_lease(instance);

    let Some(lease) = leases.get_if_exists(&name).await? else { return Ok(Leadership::NoLease) };
    if let Some(refused) = RefusedWatch::of(&lease) {
        let cause = one_line(&refused.to_string());
        return Ok(Leadership::Lapsed(format!("nothing is applied or repaired: {cause}; run nsclass check")));
    }
    let first = lease.spec.unwrap_or_default();
    let Some(state) = lapse(&first, Timestamp::now()) else { return Ok(Leadership::Held) };

    if holder(&first).is_some() {
        // The leader's clock can be behind ours. A living one renews its Lease several times within the duration.
        tokio::time::sleep((duration(&first) / 3).min(MAX_WAIT_FOR_RENEWAL)).await;
        if leases.get(&name).await?.spec.unwrap_or_default().renew_time != first.renew_time {
            return Ok(Leadership::Held);
        }
    }
    Ok(Leadership::Lapsed(format!("{NO_LEADER}: {} {state}; run nsclass check", title(installation))))
}

fn holder(lease: &LeaseSpec) -> Option<&str> {
    lease.holder_identity.as_deref().filter(|holder| !holder.is_empty())
}

fn duration(lease: &LeaseSpec) -> Duration {
    Duration::from_secs(lease.lease_duration_seconds.unwrap_or_default().unsigned_abs().into())
}

/// What is wrong with a Lease at this time.
fn lapse(lease: &LeaseSpec, now: Timestamp) -> Option<String> {
    let Some(renewed) = holder(lease).and(lease.renew_time.as_ref()) else { return Some("has no holder".to_owned()) };
    let age = Duration::try_from(now.duration_since(renewed.0)).ok()?;
    (age > duration(lease)).then(|| format!("was last renewed at {:.0}", renewed.0))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c75_a_lease_lapses_without_a_holder_or_after_its_duration() {
        let lapse = |holder: &str, now: &str| {
            let lease = json!({ "holderIdentity": holder, "leaseDurationSeconds": 15, "renewTime": "2027-01-01T00:00:10.000000Z" });
            lapse(&serde_json::from_value(lease).unwrap(), format!("2027-01-01T00:00:{now}Z").parse().unwrap())
        };
        assert_eq!([lapse("a", "00"), lapse("a", "25")], [None, None]);
        assert_eq!(lapse("a", "26").as_deref(), Some("was last renewed at 2027-01-01T00:00:10Z"));
        assert_eq!(lapse("", "10").as_deref(), Some("has no holder"));
    }
}
