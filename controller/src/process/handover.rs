//! Hands write-back over from the controller to the **writer**, a separate process with `--role writeback` (folders.md
//! F68).
//!
//! The Lease of write-back cannot keep both from writing: a controller without permission for that Lease
//! ignores it. So the writer waits for an **offer**, in which the leading controller declares
//! on its own Lease that it does not write back:
//!
//! ```yaml
//! metadata:
//!   annotations:
//!     nsclass.io/without-writeback: controller-a
//! spec:
//!   holderIdentity: controller-a
//! ```
//!
//! Before it offers, the controller ensures that write-back's key exists ([`nsclass_writeback::ensure_key`]), and that
//! no other installation of this instance leads.

use std::time::Duration;

use anyhow::bail;
use k8s_openapi::api::coordination::v1::Lease;
use kube::{
    Api, Client, ResourceExt,
    api::{Patch, PatchParams},
    runtime::watcher::{self, Event},
};
use nsclass_runtime::{Latch, Unscoped, WATCH_SECONDS, follow_watch, sentence, watch_own};
use nsclass_shared::{
    config::Config,
    lease::Lost,
    names::{FIELD_MANAGER, RELEASED_ANNOTATION, WITHOUT_WRITEBACK_ANNOTATION, controller_lease},
};
use prometheus::IntCounterVec;
use serde_json::json;
use tokio_util::sync::CancellationToken;

/// How often the leader checks that the key and the offer still exist.
const CHECK_EVERY: Duration = Duration::from_secs(15);

/// Runs in the controller: makes the offer once it leads, and keeps the offer in place. Never returns.
pub(super) async fn offer(client: &Client, config: &Config, identity: &str, leads: &Latch) {
    leads.wait().await;
    loop {
        if let Err(error) = offer_once(client, config, identity).await {
            tracing::warn!(error = sentence(&*error), "could not hand write-back over to its Deployment; retrying");
        }
        tokio::time::sleep(CHECK_EVERY).await;
    }
}

async fn offer_once(client: &Client, config: &Config, identity: &str) -> anyhow::Result<()> {
    nsclass_writeback::ensure_key(client.clone(), config).await?;
    let api = leases(client, config);
    let name = controller_lease(&config.instance);
    if !is_offered(&api.get(&name).await?) {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { WITHOUT_WRITEBACK_ANNOTATION: identity } } }));
        api.patch(&name, &PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() }, &patch)
            .await?;
    }
    Ok(())
}

/// Runs in the writer: watches the controller's Lease, and sets `offered` when the writer may begin.
///
/// # Errors
/// A user runs `nsclass release` after the offer.
pub(super) async fn follow(
    client: Client,
    config: Config,
    offered: Latch,
    errors: IntCounterVec,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let by_name = format!("metadata.name={}", controller_lease(&config.instance));
    let events =
        watch_own(leases(&client, &config), watcher::Config::default().fields(&by_name).timeout(WATCH_SECONDS));
    let released = Latch::default();
    let on_event = |event: Event<Lease>| match event {
        Event::Apply(lease) | Event::InitApply(lease) if is_offered(&lease) => offered.set(),
        Event::Apply(lease) | Event::InitApply(lease) if offered.is_set() && is_released(&lease) => released.set(),
        _ => {}
    };
    tokio::select! {
        ended = follow_watch("Lease", events, &errors, shutdown, on_event) => ended,
        () = released.wait() => bail!("{}; exiting, and waiting for that after the restart", Lost::Released),
    }
}

/// Whether the holder of the Lease has made an offer. Without a holder, the last offer counts, so that a writer can
/// restart while the controller is down.
fn is_offered(lease: &Lease) -> bool {
    let holder = lease.spec.as_ref().and_then(|spec| spec.holder_identity.as_ref()).filter(|holder| !holder.is_empty());
    let offered_by = lease.annotations().get(WITHOUT_WRITEBACK_ANNOTATION);
    offered_by.is_some() && (holder.is_none() || holder == offered_by) && !is_released(lease)
}

fn is_released(lease: &Lease) -> bool {
    lease.annotations().contains_key(RELEASED_ANNOTATION)
}

fn leases(client: &Client, config: &Config) -> Api<Lease> {
    Unscoped::OwnNamespace.api(client.clone(), &config.operator_namespace)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn f68_only_the_word_of_the_last_leader_lets_a_writer_begin() {
        let of_a = json!({ WITHOUT_WRITEBACK_ANNOTATION: "a" });
        for (holder, annotations, expected) in [
            (Some("a"), &of_a, true),
            (None, &of_a, true),
            (Some("b"), &of_a, false),
            (None, &json!({}), false),
            (None, &json!({ WITHOUT_WRITEBACK_ANNOTATION: "a", RELEASED_ANNOTATION: "" }), false),
        ] {
            let lease = json!({ "metadata": { "annotations": annotations }, "spec": { "holderIdentity": holder } });
            assert_eq!(is_offered(&serde_json::from_value(lease.clone()).unwrap()), expected, "{lease}");
        }
    }
}
