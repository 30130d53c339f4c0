//! Keeps the writer from working while its instance is released (folders.md F68). `nsclass release` marks the Lease of
//! the controller.

use anyhow::bail;
use k8s_openapi::api::coordination::v1::Lease;
use kube::{
    Api, Client, ResourceExt,
    runtime::watcher::{self, Event},
};
use nsclass_runtime::{Latch, Unscoped, WATCH_SECONDS, follow_watch, watch_own};
use nsclass_shared::{
    config::Config,
    lease::Lost,
    names::{RELEASED_ANNOTATION, controller_lease},
};
use prometheus::IntCounterVec;
use tokio_util::sync::CancellationToken;

/// Watches the controller's Lease, and sets `may_lead` once it shows that the instance is not released.
///
/// # Errors
/// A user runs `nsclass release` after that.
pub(super) async fn follow(
    client: Client,
    config: Config,
    may_lead: Latch,
    errors: IntCounterVec,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let leases: Api<Lease> = Unscoped::OwnNamespace.api(client, &config.operator_namespace);
    let by_name = format!("metadata.name={}", controller_lease(&config.instance));
    let events = watch_own(leases, watcher::Config::default().fields(&by_name).timeout(WATCH_SECONDS));

    let must_stop = Latch::default();
    let mut is_released = false;
    let on_event = |event: Event<Lease>| {
        match event {
            Event::Apply(lease) | Event::InitApply(lease) => {
                is_released = lease.annotations().contains_key(RELEASED_ANNOTATION);
            }
            Event::InitDone => {}
            // An uninstall deletes the marked Lease, which must not start the writer again.
            Event::Init | Event::Delete(_) => return,
        }
        if !is_released {
            may_lead.set();
        } else if may_lead.is_set() {
            must_stop.set();
        }
    };

    tokio::select! {
        ended = follow_watch("Lease", events, &errors, shutdown, on_event) => ended,
        () = must_stop.wait() => bail!("{}; exiting, and waiting for that after the restart", Lost::Released),
    }
}
