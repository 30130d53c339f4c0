//! Collects the facts that a reconcile of a namespace decides on. The facts come from caches. Requests are sent only if
//! a cache cannot prove something.
//!
//! [`cached`] returns the [`Basis`]: the namespace, its binding and its classes. [`observe`] turns a basis into a
//! [`Situation`], which adds the rendered objects and the **suspects**: the objects that may have drifted.

use jiff::{RoundMode, Timestamp, TimestampRound, Unit};
use kube::ResourceExt;
use nsclass_reconcile::namespace::{Basis, Lookups, RuntimeFacts, Situation, Subject, Wanted, damage};
use nsclass_shared::{
    class::parse::team::team_of,
    scope::{Snapshot, Verdict},
};
use thiserror::Error;

use super::{home, live::live_namespace, recover, team};
use crate::state::{
    bindings::Damaged,
    context::{Context, WatchedNamespace},
    drift::PossibleDrift,
    ranges::Refusing,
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

/// Whether a namespace is in scope, judged by the labels that were read from the API server.
pub(super) fn verdict(context: &Context, name: &str, live: &Basis) -> Verdict {
    let snapshot = context.scope.handle().load();
    match &live.namespace {
        Some(namespace) => snapshot.rule().judge(name, namespace.labels()),
        None => snapshot.verdict(name),
    }
}

/// Collects the other facts about a namespace. If `check_all` is set, the reconcile checks all objects of the
/// inventory, otherwise only those that may have drifted.
///
/// # Errors
/// A fact could not be determined.
pub(super) async fn observe(
    context: &Context,
    name: &str,
    basis: &Basis,
    scope: Verdict,
    check_all: bool,
    mut drift: PossibleDrift,
) -> Result<Situation, ObserveError> {
    let Basis { namespace, binding, .. } = basis;
    let status = binding.as_deref().and_then(|binding| binding.status.as_ref());
    let inventory = status.map_or(&[][..], |status| &status.inventory);
    if check_all {
        // Every object that was created becomes a suspect.
        for entry in inventory.iter().filter(|entry| entry.has_uid()) {
            drift.suspects.entry(entry.identity()).or_default();
        }
    }

    // Find out which classes the namespace should have, and in which revisions.
    let settings = context.settings();
    let classes = &context.classes;
    // Until the watches have listed a kind, each of its objects may have drifted.
    let coverage = context.drift.coverage(inventory);
    let has_suspects = !drift.suspects.is_empty() || coverage.partial;
    let subject = Subject { name, namespace: namespace.as_ref(), scope, binding: binding.as_ref(), has_suspects };
    // The catalog looks for a class in the basis first, and takes all other classes from the cache.
    let catalog = basis.over(classes);
    let (catalog, settings) = (&catalog, &*settings);
    let choose =
        |subject| classes.with_history(settings, move |history| Wanted::of(catalog, history, settings, subject));
    let wanted = match choose(subject).await {
        // The previous revision only helps with drift, so an edit does not wait for the right to read it.
        Err(kube::Error::Api(status)) if status.is_forbidden() => {
            choose(Subject { has_suspects: false, ..subject }).await?
        }
        wanted => wanted?,
    };

    // Look up the inputs that these classes need, and render their objects.
    let to_render: Vec<_> = wanted.classes().collect();
    let inputs = classes
        .look_up((&to_render, wanted.reads_annotations()), wanted.has_deleted_class(), name, &context.kinds)
        .await?;

    let labels = namespace.iter().map(ResourceExt::labels).chain([&inputs.labels]).filter(|_| !to_render.is_empty());
    let teams = team::read(context, labels).await?;
    let team = namespace.as_ref().and_then(|namespace| team_of(namespace.labels()));

    // If the inventory is damaged or may be incomplete, search for the objects of the namespace by their labels.
    let needs_search =
        binding.as_ref().is_some_and(|binding| damage(binding).is_some() || context.retry_state.needs_search(name));
    let search = if needs_search { Some(recover::search(context, name, namespace.is_none()).await) } else { None };

    let home = home::state(context, namespace.as_ref().filter(|_| scope == Verdict::InScope)).await?;
    let needs_licence = scope == Verdict::InScope && !settings.is_reserved(name);
    let runtime = RuntimeFacts {
        suspects: drift.suspects,
        contested: drift.contested,
        coverage,
        search,
        unlicensed: if needs_licence { why_unlicensed(context, basis) } else { None },
        unrecorded: context.drift.unrecorded.of(name, inventory),
        classes_of_team: team.map(|team| context.teams.classes(team)).unwrap_or_default(),
    };

    let budget = home::budget(context, namespace.as_ref().filter(|_| scope == Verdict::InScope)).await?;
    let lookups = inputs.lookups(&teams, budget.as_deref(), now());
    // Rendering must know which IP ranges the API server has refused in earlier reconciles.
    let kinds = Refusing(lookups.kinds, context.retry_state.ranges(name));
    let lookups = Lookups { kinds: &kinds, ..lookups };
    Ok(wanted.with_labels(&inputs.labels).with_home(home).situation(&lookups, runtime))
}

/// Why the namespace must wait for a licence, or `None` if it does not have to wait.
fn why_unlicensed(context: &Context, basis: &Basis) -> Option<String> {
    let namespace = basis.namespace.as_ref()?;
    let created = namespace.creation_timestamp().map(|time| time.0);
    let has_class = basis.binding.as_deref().is_some_and(|binding| !binding.spec.class_name.is_empty());
    context.licence.why_waiting(created, has_class)
}

/// The current time in whole seconds, because the API server stores no fractions.
pub fn now() -> Timestamp {
    let now = Timestamp::now();
    now.round(TimestampRound::new().smallest(Unit::Second).mode(RoundMode::Trunc)).unwrap_or(now)
}
