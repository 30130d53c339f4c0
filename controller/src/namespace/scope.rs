//! Handles changes of namespaces and of the scope.

use std::collections::HashMap;

use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use nsclass_shared::{
    class_pass::other_instance,
    config::Settings,
    names,
    scope::{Change, WatchedNamespace},
};
use prometheus::IntGaugeVec;

use crate::state::context::{Context, class_of};

/// The flow of namespaces after a change of the scope or a new list. There may be thousands, so they are not urgent.
const MANY: &str = "scope";

/// Enqueues a changed namespace if it has or requests a class, and also that class, which may need its finalizer now.
pub fn on_change(context: &Context, change: &Change) {
    let namespace = context.namespace(&change.namespace);
    context.homes.on_change(&change.namespace, namespace.as_deref());
    if namespace.as_ref().is_none_or(|namespace| is_affected(context, namespace)) {
        if change.is_urgent {
            context.namespace_queue.add(&change.namespace);
        } else {
            context.namespace_queue.add_to(MANY, &change.namespace);
        }
    }
    let class = namespace.as_ref().map_or("", |namespace| class_of(namespace));
    if !class.is_empty() {
        context.class_queue.add(class);
    }
}

/// Whether a namespace requests a class, is selected by one, has a binding, or has our finalizer.
pub fn is_affected(context: &Context, namespace: &WatchedNamespace) -> bool {
    let held = namespace.finalizers().iter().any(|f| f == names::FINALIZER);
    let labelled = namespace.labels().contains_key(names::CLASS_LABEL);
    labelled
        || held
        || context.selections.select(namespace.labels())
        || !matches!(context.bindings.get(&namespace.name_any()), Ok(None))
}

/// Drops the retry state of a namespace that was deleted or left the scope (scope.md S32). If it comes back, the state
/// is built again.
pub fn forget(context: &Context, name: &str) {
    context.retry_state.forget(name);
}

/// Logs if the selector is empty, because that may be a mistake in the configuration.
pub fn log_empty_selector(settings: &Settings) {
    if settings.config.scope.is_empty_selector() {
        tracing::info!("scope.namespaceSelector is {{}}: every namespace is managed");
    }
}

/// Updates the gauge of the bindings that this instance manages, and of those that have left its scope within a day (scope.md S36). The
/// bindings have that time, so a restart changes nothing.
pub(crate) fn count_managed_and_left(context: &Context, gauge: &IntGaugeVec) {
    let (settings, since) = (context.settings(), Timestamp::now() - SignedDuration::from_hours(24));
    let (instance, mut managed, mut left) = (&settings.config.instance, 0, 0);
    context.bindings.visit(|binding| {
        managed += i64::from(binding.spec.instance == *instance);
        left += i64::from(binding.left_scope_at(instance).is_some_and(|at| at > since));
    });
    gauge.with_label_values(&["managed"]).set(managed);
    gauge.with_label_values(&["left"]).set(left);
}

/// Updates the gauge of namespaces in our scope that another instance manages (scope.md S35).
pub fn count_other_instances(context: &Context) {
    let (scope, settings) = (context.scope.handle().load_full(), context.settings());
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
