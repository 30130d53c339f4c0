//! Enqueues a namespace when it changes, or enters or leaves the **scope**: the set of namespaces that this instance of
//! the operator manages. Also updates the metrics about the scope.

use std::collections::HashMap;

use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use nsclass_reconcile::class::other_instance;
use nsclass_shared::{
    config::Settings,
    names,
    scope::{Change, WatchedNamespace},
};

use crate::state::context::{Context, class_or_empty};

/// The flow (a lane of the work queue) for namespaces that are enqueued because the scope changed or the watch listed
/// all namespaces again. There may be thousands, so they are not urgent.
const BULK_FLOW: &str = "scope";

/// Enqueues a changed namespace if it is gone or [`is_affected`]. Also enqueues the class in its label, because that
/// class may need its finalizer now.
pub(crate) fn on_change(context: &Context, change: &Change) {
    let namespace = context.namespace(&change.namespace);
    context.homes.on_change(&change.namespace, namespace.as_deref());
    super::home::on_change(context, &change.namespace);
    super::team::on_change(context, &change.namespace, namespace.as_deref());

    if namespace.as_ref().is_none_or(|namespace| is_affected(context, namespace)) {
        if change.is_urgent {
            context.namespace_queue.add(&change.namespace);
        } else {
            context.namespace_queue.add_to(BULK_FLOW, &change.namespace);
        }
    }

    let class = namespace.as_ref().map_or("", |namespace| class_or_empty(namespace));
    if !class.is_empty() {
        context.class_queue.add(class);
    }
}

/// Whether a namespace requests a class, is selected by a class, has a binding (readable or not), or has our finalizer.
pub(crate) fn is_affected(context: &Context, namespace: &WatchedNamespace) -> bool {
    let has_finalizer = namespace.finalizers().iter().any(|finalizer| finalizer == names::FINALIZER);
    let has_class_label = namespace.labels().contains_key(names::CLASS_LABEL);
    has_class_label
        || has_finalizer
        || context.selections.select(namespace.labels())
        || !matches!(context.bindings.get(&namespace.name_any()), Ok(None))
}

/// Drops the retry state of a namespace that was deleted or left the scope (scope.md S32). If it comes back, the state
/// is built again.
pub(crate) fn forget(context: &Context, name: &str) {
    context.retry_state.forget(name);
    context.homes.forget_member(name);
}

/// Logs if the selector is empty, because that may be a mistake in the configuration.
pub(crate) fn log_empty_selector(settings: &Settings) {
    if settings.config.scope.is_empty_selector() {
        tracing::info!("scope.namespaceSelector is {{}}: every namespace is managed");
    }
}

/// Updates the gauge with the number of namespaces that this instance manages, and the number that left its scope in
/// the last 24 hours (scope.md S36). The bindings record when a namespace left, so the numbers survive a restart.
pub(crate) fn count_managed_and_left(context: &Context) {
    let settings = context.settings();
    let instance = &settings.config.instance;
    let a_day_ago = Timestamp::now() - SignedDuration::from_hours(24);

    let mut managed = 0;
    let mut left = 0;
    context.bindings.visit(|binding| {
        if binding.spec.instance == *instance {
            managed += 1;
        }
        if binding.left_scope_at(instance).is_some_and(|at| at > a_day_ago) {
            left += 1;
        }
    });

    let gauge = &context.metrics.scope_bindings;
    gauge.with_label_values(&["managed"]).set(managed);
    gauge.with_label_values(&["left"]).set(left);
}

/// Updates the gauge of namespaces in our scope that another instance manages (scope.md S35).
pub(crate) fn count_other_instances(context: &Context) {
    let scope = context.scope.handle().load_full();
    let settings = context.settings();
    let mut counts = HashMap::<String, i64>::new();
    context.bindings.visit(|binding| {
        if let Some(other) = other_instance(&scope, &settings, binding) {
            *counts.entry(other.to_owned()).or_default() += 1;
        }
    });

    context.metrics.other_instance.reset();
    for (instance, count) in counts {
        context.metrics.other_instance.with_label_values(&[&instance]).set(count);
    }
}

/// The number of namespaces in scope that have no class. Reserved and terminating namespaces cannot get one.
pub(crate) fn count_without_class(context: &Context) -> usize {
    let scope = context.scope.handle().load_full();
    let settings = context.settings();
    let lacks_class = |namespace: &WatchedNamespace| {
        class_or_empty(namespace).is_empty() && namespace.metadata.deletion_timestamp.is_none()
    };

    let unreserved = scope.matching().filter(|name| !settings.is_reserved(name));
    unreserved.filter_map(|name| scope.namespace(name)).filter(|namespace| lacks_class(namespace)).count()
}
