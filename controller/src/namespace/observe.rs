//! Collects the facts that a reconcile of a namespace decides on. They come from caches. Requests are sent only if a
//! cache cannot prove something.

use jiff::{RoundMode, Timestamp, TimestampRound, Unit};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt};
use nsclass_shared::{
    plan::{Situation, damage},
    scope::{Snapshot, Verdict},
    wanted::{Basis, Lookups, Subject, Wanted},
};
use thiserror::Error;

use super::recover;
use crate::{
    api::requests,
    state::{
        bindings::Damaged,
        context::{Context, WatchedNamespace},
        drift::PossibleDrift,
        ranges::Refusing,
    },
};

/// Why the facts are incomplete. The reconcile is skipped then.
#[derive(Error, Debug)]
pub enum ObserveError {
    /// The binding cannot be decoded.
    #[error(transparent)]
    Damaged(#[from] Damaged),
    /// A request failed.
    #[error("could not read from the API server: {0}")]
    Unknown(#[from] kube::Error),
}

/// What the caches say about a namespace.
///
/// # Errors
/// A fact could not be determined.
pub(super) async fn cached(context: &Context, snapshot: &Snapshot, name: &str) -> Result<Basis, ObserveError> {
    let binding = context.bindings.get(name)?;
    let namespace = match snapshot.namespace(name) {
        Some(watched) => Some(WatchedNamespace::clone(watched)),
        // A missing namespace in the cache does not prove that it was deleted.
        None if binding.is_some() => live_namespace(context, name).await?,
        None => None,
    };
    Ok(Basis::cached(&context.classes, namespace, binding))
}

/// The verdict for a namespace that was read from the API server.
pub(super) fn verdict(context: &Context, name: &str, live: &Basis) -> Verdict {
    let snapshot = context.scope.handle().load();
    live.namespace.as_ref().map_or(snapshot.verdict(name), |it| snapshot.rule().judge(name, it.labels()))
}

/// Collects the other facts about a namespace. If `check_all` is set, the reconcile checks all objects of the inventory,
/// otherwise only those that may have drifted.
///
/// # Errors
/// A fact could not be determined.
pub(super) async fn observe(
    context: &Context,
    name: &str,
    (basis, scope): (&Basis, Verdict),
    check_all: bool,
    mut drift: PossibleDrift,
) -> Result<Situation, ObserveError> {
    let (settings, Basis { namespace, binding, .. }) = (context.settings(), basis);
    let inventory = binding.as_deref().and_then(|b| b.status.as_ref()).map_or(&[][..], |status| &status.inventory);
    for entry in inventory.iter().filter(|entry| check_all && entry.has_uid()) {
        drift.suspects.entry(entry.identity()).or_default();
    }
    let (classes, has_suspects) = (&context.classes, !drift.suspects.is_empty());
    let subject = Subject { name, namespace: namespace.as_ref(), scope, binding: binding.as_ref(), has_suspects };
    let catalog = basis.over(classes);
    let wanted = classes.with_history(&settings, |history| Wanted::of(&catalog, history, &settings, subject)).await?;
    let rendered: Vec<_> = wanted.classes().collect();
    let found = classes
        .look_up((&rendered, wanted.reads_annotations()), wanted.has_deleted_class(), name, &context.kinds)
        .await?;
    let mut situation = {
        let kinds = Refusing(found.lookups().kinds, context.retry_state.ranges(name));
        wanted.with_labels(&found.labels).situation(&Lookups { kinds: &kinds, ..found.lookups() }, now())
    };

    situation.unrecorded = context.drift.unrecorded.of(name, inventory);
    let observed = &mut situation.observed;
    // A namespace out of scope needs no licence.
    observed.unlicensed =
        namespace.as_ref().filter(|_| scope == Verdict::InScope && !observed.reserved).and_then(|namespace| {
            let has_class = binding.as_deref().is_some_and(|binding| !binding.spec.class_name.is_empty());
            context.licence.why_waiting(namespace.creation_timestamp().map(|time| time.0), has_class)
        });
    if binding.as_deref().and_then(damage).is_some() || context.retry_state.is_search_due(name) {
        observed.search = Some(recover::search(context, name, namespace.is_none()).await);
    }
    (observed.suspects, observed.contested) = (drift.suspects, drift.contested);
    observed.coverage = context.drift.coverage(inventory);
    Ok(situation)
}

/// The current time in whole seconds, because the API server stores no fractions.
pub fn now() -> Timestamp {
    let now = Timestamp::now();
    now.round(TimestampRound::new().smallest(Unit::Second).mode(RoundMode::Trunc)).unwrap_or(now)
}

pub(super) async fn live_namespace(context: &Context, name: &str) -> Result<Option<WatchedNamespace>, kube::Error> {
    let api: Api<Namespace> = Api::all(context.client.clone());
    requests::found(api.get_metadata(name).await, name)
}
