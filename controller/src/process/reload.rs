//! Applies a changed configuration while the process runs. Scope and policy change immediately.

use std::sync::Arc;

use arc_swap::ArcSwap;
use kube::ResourceExt;
use nsclass_runtime::Scope;
use nsclass_shared::config::Settings;

use crate::{namespace::scope, state::context::Context, watch::watches};

/// Applies new settings, and enqueues everything that they may affect.
pub fn take(context: &Context, settings: Settings) {
    store(&context.settings, &context.scope, settings);
    context.certificates.request_reconcile();
    context.licence.settings_changed.notify_one();
    watches::enqueue_labelled(context);
    context.classes.watched().state().iter().for_each(|class| context.class_queue.add(&class.name_any()));
}

/// Stores new settings, and applies their scope.
pub(super) fn store(current: &ArcSwap<Settings>, managed: &Scope, mut settings: Settings) {
    let now = current.load_full();
    let fixed = |s: &Settings| {
        let c = &s.config;
        let parts = (c.controller.clone(), c.leader_election.clone(), c.writeback.clone(), c.certificates.source);
        (parts, c.claims, c.instance.clone(), c.operator_namespace.clone())
    };
    if fixed(&settings) != fixed(&now) {
        tracing::warn!(
            "changes to instance, operatorNamespace, controller, leaderElection, claims, writeback and certificates.source take effect after a restart"
        );
        // The lease and the bindings use these values, so they must not change before a restart.
        settings.config.instance.clone_from(&now.config.instance);
        settings.config.operator_namespace.clone_from(&now.config.operator_namespace);
    }
    scope::log_empty_selector(&settings);
    let rule = settings.scope.clone();
    current.store(Arc::new(settings));
    managed.set_rule(&rule);
}
