//! Keeps the licence **gate** up to date, which decides which namespaces must wait for a licence (scope.md S60–S62).
//! The leader watches the Secrets with licences, and enqueues all namespaces and classes when their state changes.

pub(crate) mod usage;

use std::{pin::pin, sync::Arc, time::Duration};

use anyhow::Context as _;
use futures::StreamExt;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    coordination::v1::Lease,
    core::v1::{ObjectReference, Secret},
};
use kube::{
    Api,
    runtime::{WatchStreamExt, reflector, watcher},
};
use nsclass_runtime::{Unscoped, WATCH_SECONDS, watch_own};
use nsclass_shared::{
    config::Config,
    licence::{Document, GateMode, State, documents, next_change, state},
    names,
};
use tokio_util::sync::CancellationToken;

use crate::{
    state::{context::Context, licence_gate::Rules},
    watch::watches,
};

/// How often the state is checked, and the warning repeated while no licence is valid.
const CHECK_EVERY: Duration = Duration::from_mins(5);
/// Pause before a failed read of the Lease is repeated.
const RETRY: Duration = Duration::from_secs(1);

/// Keeps the gate up to date while this process leads.
///
/// # Errors
/// The watch ended, which it never should.
pub(crate) async fn watch(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let work = async {
        context.guard.elected().await;
        loop {
            watch_until_settings_change(&context).await?;
        }
    };
    tokio::select! {
        () = shutdown.cancelled() => Ok(()),
        result = work => result,
    }
}

async fn watch_until_settings_change(context: &Context) -> anyhow::Result<()> {
    let gate = &context.licence;
    let settings = context.settings();
    let mode = settings.config.gate.mode;
    if mode == GateMode::None {
        open_gate(context);
        gate.settings_changed.notified().await;
        return Ok(());
    }

    let installed = installed(context, &settings.config).await;
    let secrets: Api<Secret> = Unscoped::OwnNamespace.api(context.client.clone(), &settings.config.operator_namespace);
    let config = watcher::Config::default().labels(names::LICENCE_LABEL).timeout(WATCH_SECONDS);
    let (store, writer) = reflector::store();
    let mut events = pin!(watch_own(secrets, config).reflect(writer));

    let mut last_state = None;
    let mut pause = CHECK_EVERY;
    loop {
        tokio::select! {
            () = gate.settings_changed.notified() => return Ok(()),
            () = tokio::time::sleep(pause) => {}
            event = events.next() => {
                let documents = match event.context("the watch of licences ended")? {
                    Ok(watcher::Event::Init | watcher::Event::InitApply(_)) => continue,
                    Ok(_) => documents(store.state(), &settings.public_keys),
                    Err(error) => {
                        context.metrics.watch_errors.with_label_values(&["Secret"]).inc();
                        tracing::warn!(%error, "the watch of licences failed; restarting it");
                        // Licences that were read before stay in force.
                        if gate.rules.load().is_some() {
                            continue;
                        }
                        vec![Document { source: "Secrets".to_owned(), licence: Err(error.to_string()) }]
                    }
                };
                gate.rules.store(Some(Arc::new(Rules { mode, installed, documents })));
            }
        }

        let Some(rules) = gate.rules.load_full() else { continue };
        let now = Timestamp::now();
        pause = match next_change(&rules.documents, now) {
            Some(changes_at) => changes_at.duration_since(now).unsigned_abs().min(CHECK_EVERY),
            None => CHECK_EVERY,
        };

        let state = state(&rules.documents, now);
        let is_new = last_state.as_ref() != Some(&state);
        if is_new {
            set_gauges(context, &state);
            watches::enqueue_everything(context);
            gate.ready.set();
        }
        if is_new || !state.is_valid() {
            report(context, &settings.config, &state);
        }
        last_state = Some(state);
    }
}

/// Lets all namespaces pass, because no licence is needed.
fn open_gate(context: &Context) {
    context.metrics.licence_expiry.set(0);
    context.metrics.licence_state.reset();

    let rules_before = context.licence.rules.swap(None);
    if rules_before.is_some() {
        watches::enqueue_everything(context);
    }
    context.licence.ready.set();
}

fn set_gauges(context: &Context, state: &State) {
    context.metrics.licence_expiry.set(state.expiry().map_or(0, Timestamp::as_second));
    for name in ["Valid", "Expired", "Absent"] {
        context.metrics.licence_state.with_label_values(&[name]).set((name == state.name()).into());
    }
}

/// Logs the state, and writes an event about it, which is a warning if no licence is valid.
fn report(context: &Context, config: &Config, state: &State) {
    let message = format!("{state}; {}", config.gate.mode.effect(state));
    tracing::info!(mode = ?config.gate.mode, "{message}");
    let about = operator(config, |name| std::env::var(name).ok());
    context.events.record(about, &format!("Licence{}", state.name()), !state.is_valid(), message);
}

/// When the operator was installed: the creation time of its Lease, which the chart or the first leader creates.
async fn installed(context: &Context, config: &Config) -> Timestamp {
    let leases: Api<Lease> = Unscoped::OwnNamespace.api(context.client.clone(), &config.operator_namespace);
    loop {
        match leases.get_metadata(&names::controller_lease(&config.instance)).await {
            Ok(lease) => {
                // Creation times are whole seconds, so a namespace of the same second may be older.
                let created = lease.metadata.creation_timestamp.map(|time| time.0).unwrap_or_default();
                return created + SignedDuration::from_secs(1);
            }
            Err(error) => tracing::warn!(%error, "could not read the creation time of the operator's Lease; retrying"),
        }
        tokio::time::sleep(RETRY).await;
    }
}

/// The object of events about the licence: the pod of this process, as the downward API names it, or the Lease outside
/// of a pod.
fn operator(config: &Config, variable: impl Fn(&str) -> Option<String>) -> ObjectReference {
    let (api_version, kind, name) = match variable("NSCLASS_POD_NAME") {
        Some(pod) => ("v1", "Pod", pod),
        None => ("coordination.k8s.io/v1", "Lease", names::controller_lease(&config.instance)),
    };
    ObjectReference {
        api_version: Some(api_version.to_owned()),
        kind: Some(kind.to_owned()),
        name: Some(name),
        namespace: Some(config.operator_namespace.clone()),
        uid: variable("NSCLASS_POD_UID"),
        ..ObjectReference::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s60_events_about_the_licence_are_on_the_operators_pod_or_else_on_its_lease() {
        let about = |pod: Option<&str>| {
            let operator =
                operator(&Config::default(), |name| pod.filter(|_| name == "NSCLASS_POD_NAME").map(Into::into));
            (operator.kind.unwrap(), operator.name.unwrap(), operator.namespace.unwrap())
        };
        let expected = |kind: &str, name: &str| (kind.into(), name.into(), "nsclass-system".into());
        assert_eq!(about(Some("controller-0")), expected("Pod", "controller-0"));
        assert_eq!(about(None), expected("Lease", "nsclass-controller-default"));
    }
}
