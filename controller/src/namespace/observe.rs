//! Collects the facts that a reconcile of a namespace decides on. They come from caches. Requests are sent only if a
//! cache cannot prove something.

use jiff::{RoundMode, Timestamp, TimestampRound, Unit};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt};
use nsclass_shared::{
    api::NamespaceClassBinding,
    names,
    plan::{ClassState, NamespaceFacts, NamespaceState, Observed, Suspended, allows_removals, damage, is_suspended},
    scope::Verdict,
};
use thiserror::Error;

use crate::{
    api::requests,
    namespace::recover,
    state::bindings::Damaged,
    state::classes::Target,
    state::context::{Context, WatchedNamespace},
    state::drift::PossibleDrift,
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

/// Collects the facts about a namespace. If `check_all` is set, the reconcile checks all objects of the inventory,
/// otherwise only those that may have drifted.
///
/// # Errors
/// A fact could not be determined.
pub async fn observe(
    context: &Context,
    name: &str,
    check_all: bool,
    mut drift: PossibleDrift,
) -> Result<Observed, ObserveError> {
    let settings = context.settings();
    let binding = context.bindings.get(name)?;
    // Take labels and verdict from the same snapshot. A namespace that leaves its class and the scope at the same time
    // must keep its objects.
    let snapshot = context.scope.handle().load_full();
    let (scope, watched) = (snapshot.verdict(name), snapshot.namespace(name));
    let namespace = match watched {
        Some(watched) => Some(WatchedNamespace::clone(watched)),
        // A missing namespace in the cache does not prove that it was deleted.
        None if binding.is_some() => live_namespace(context, name).await?,
        None => None,
    };
    let label = namespace.as_ref().and_then(|n| n.labels().get(names::CLASS_LABEL)).filter(|l| !l.is_empty()).cloned();
    let reserved = settings.is_reserved(name);
    let (mut requested, mut bound) = (None, None);
    if let Some(namespace) = &namespace
        && !reserved
        && scope == Verdict::InScope
    {
        let uid = namespace.uid().unwrap_or_default();
        let target = Target { name, uid: &uid, labels: namespace.labels(), binding: binding.as_deref() };
        let bound_name = binding.as_deref().map(|b| b.spec.class_name.clone()).filter(|b| !b.is_empty());
        if let Some(label) = label {
            let state = context.classes.state(&label, target, &context.kinds, &settings).await?;
            requested = Some((label, state));
        }
        if let Some(other) = bound_name.filter(|b| requested.as_ref().is_none_or(|(label, _)| label != b)) {
            bound = Some(context.classes.state(&other, target, &context.kinds, &settings).await?);
        }
    }
    // A namespace out of scope needs no licence.
    let unlicensed = namespace.as_ref().filter(|_| scope == Verdict::InScope && !reserved).and_then(|namespace| {
        let has_class = binding.as_deref().is_some_and(|binding| !binding.spec.class_name.is_empty());
        context.licence.why_waiting(namespace.creation_timestamp().map(|time| time.0), has_class)
    });
    let suspended = suspension(context, namespace.as_ref(), binding.as_deref());
    let unpaced = are_removals_allowed(context, namespace.as_ref(), binding.as_deref());
    if let Some(status) = binding.as_deref().and_then(|binding| binding.status.as_ref()).filter(|_| check_all) {
        for entry in status.inventory.iter().filter(|entry| !entry.uid.is_empty()) {
            drift.suspects.entry(entry.identity()).or_default();
        }
    }
    let protected = match (&namespace, &binding) {
        (Some(namespace), Some(binding))
            if !drift.suspects.is_empty() && !reserved && !converges(requested.as_ref()) =>
        {
            let uid = namespace.uid().unwrap_or_default();
            let target = Target { name, uid: &uid, labels: namespace.labels(), binding: Some(binding) };
            context.classes.protection(binding, target, &context.kinds, &settings).await?
        }
        _ => Vec::new(),
    };
    let search = if binding.as_deref().and_then(damage).is_some() || context.retry_state.is_search_due(name) {
        Some(recover::search(context, name).await)
    } else {
        None
    };
    let inventory = binding.as_deref().and_then(|b| b.status.as_ref()).map_or(&[][..], |status| &status.inventory);
    let coverage = context.drift.coverage(inventory);
    Ok(Observed {
        now: now(),
        name: name.to_owned(),
        instance: settings.config.instance.clone(),
        namespace: namespace.as_ref().map_or(NamespaceState::Gone, |n| NamespaceState::Present(NamespaceFacts::of(n))),
        scope,
        reserved,
        requested,
        bound,
        unlicensed,
        suspended,
        namespace_finalizer: settings.config.controller.namespace_finalizer,
        mark_protected: settings.config.controller.mark_protected,
        binding,
        search,
        suspects: drift.suspects,
        contested: drift.contested,
        coverage,
        unpaced,
        protected,
        refused: context.retry_state.refused(name),
    })
}

/// What is suspended: the namespace, the class that it has or requests, or a class that one of them includes.
fn suspension(
    context: &Context,
    namespace: Option<&WatchedNamespace>,
    binding: Option<&NamespaceClassBinding>,
) -> Option<Suspended> {
    let namespace = namespace?;
    if is_suspended(namespace.annotations()) {
        return Some(Suspended::Namespace);
    }
    let bound = binding.map(|b| &b.spec.class_name);
    let classes = bound.into_iter().chain(namespace.labels().get(names::CLASS_LABEL)).filter(|class| !class.is_empty());
    let mut classes = classes.flat_map(|class| context.classes.included_in(class));
    let is_suspended =
        |class: &String| context.classes.get(class).is_some_and(|class| is_suspended(class.annotations()));
    classes.find(is_suspended).map(Suspended::Class)
}

/// Whether an annotation of the namespace, or of the class that it loses, currently allows to delete the objects
/// without waiting.
fn are_removals_allowed(
    context: &Context,
    namespace: Option<&WatchedNamespace>,
    binding: Option<&NamespaceClassBinding>,
) -> bool {
    let now = Timestamp::now();
    let class = binding.and_then(|binding| context.classes.get(binding.losing_class()));
    namespace.is_some_and(|namespace| allows_removals(namespace.annotations(), now))
        || class.is_some_and(|class| allows_removals(class.annotations(), now))
}

/// The current time in whole seconds, because the API server stores no fractions.
pub fn now() -> Timestamp {
    let now = Timestamp::now();
    now.round(TimestampRound::new().smallest(Unit::Second).mode(RoundMode::Trunc)).unwrap_or(now)
}

async fn live_namespace(context: &Context, name: &str) -> Result<Option<WatchedNamespace>, kube::Error> {
    let api: Api<Namespace> = Api::all(context.client.clone());
    match api.get_metadata(name).await {
        Ok(live) => Ok(Some(live)),
        Err(kube::Error::Api(status)) if requests::is_definitely_absent(&status, name) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Whether the requested class can be applied.
fn converges(requested: Option<&(String, ClassState)>) -> bool {
    matches!(requested, Some((_, ClassState::Accepted(..))))
}
