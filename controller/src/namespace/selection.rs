//! Puts namespaces into classes by `namespaceSelector` (class.md C66).
//!
//! The controller sets the class label on a selected namespace, so everything that reads the label works as if a person
//! had set it. An annotation with the same value records that the label came from a selector.

use std::time::Duration;

use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_reconcile::catalog::{Catalog, class_label, is_deselected, next_class, selecting};
use nsclass_runtime::sentence;
use nsclass_shared::{
    backoff::{jittered, random},
    mutex::lock,
    names::{CLASS_LABEL, FIELD_MANAGER, SELECTED_ANNOTATION},
    scope::Snapshot,
    suspension::is_suspended,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{confirm, observe, workers::Worker};
use crate::{
    change_log::{Change, log_namespace_change},
    state::context::{Context, WatchedNamespace, class_or_empty},
};

/// When to try again after the API server refused to change a label.
const RETRY: Duration = Duration::from_secs(30);

/// Records a new version of a class, or that it was deleted. Enqueues the namespaces whose class label must change.
pub(crate) fn follow(context: &Context, name: &str, class: Option<&DynamicObject>) {
    let settings = context.settings();
    let new_selector = class.and_then(|class| selecting(&context.classes, &settings, class));
    // Only an active class can release the namespaces that it no longer selects.
    let is_active = class.is_some_and(|class| context.classes.is_accepted(class) && !is_suspended(class.annotations()));
    let was_active = context.selections.set_active(name, is_active);

    let mut selectors = context.selections.classes();
    let old_selector = match &new_selector {
        Some(selector) => selectors.insert(name.to_owned(), selector.clone()),
        None => selectors.remove(name),
    };
    let has_selector_changed = old_selector != new_selector;
    if has_selector_changed {
        // Selectors can overlap, so the status of every selecting class may change.
        for selecting_class in selectors.keys() {
            context.class_queue.add(selecting_class);
        }
    }
    drop(selectors);
    if !has_selector_changed && was_active == is_active {
        return;
    }

    let scope = context.scope.handle().load_full();
    for namespace in scope.namespaces() {
        // A namespace that this class no longer selects has waited for the status of the class. It needs a reconcile
        // even if its label stays.
        let has_waited = class_or_empty(namespace) == name && is_deselected(&context.classes, &settings, namespace);
        if has_waited || label_change(context, &scope, namespace).is_some() {
            context.namespace_queue.add_to(name, &namespace.name_any());
        }
    }
}

/// Sets or removes the class label of a namespace, if the selectors say so. Returns whether the cached namespace in
/// `scope` is outdated now. In that case, the watch enqueues the namespace again.
pub(super) async fn assign(context: &Context, scope: &Snapshot, name: &str, worker: &mut Worker) -> bool {
    let Some(cached) = scope.namespace(name) else { return false };
    let Some(label) = label_change(context, scope, cached) else { return false };
    if class_or_empty(cached).is_empty() {
        return write_label(context, name, cached, &label, worker).await;
    }

    // The namespace would lose its class. Caches can be outdated, so decide again on live data (class.md C53).
    let Ok(live) = confirm::read(context, name, None).await else {
        context.namespace_queue.add_at(name, Instant::now() + RETRY);
        return false;
    };
    let Some(namespace) = &live.namespace else { return false };
    if class_or_empty(namespace) != class_or_empty(cached) {
        return true;
    }

    let verdict = observe::verdict(context, name, &live);
    let confirmed_label = live.class_label_at(&context.classes, &context.settings(), verdict, observe::now());
    match confirmed_label {
        Some(label) => write_label(context, name, namespace, &label, worker).await,
        None => false,
    }
}

/// Patches the class label. Returns `true` if `namespace` is outdated now, by this patch or by another change.
/// Otherwise schedules a retry and returns `false`.
async fn write_label(
    context: &Context,
    name: &str,
    namespace: &WatchedNamespace,
    label: &Value,
    worker: &mut Worker,
) -> bool {
    // The resourceVersion makes the patch fail if a person changed the label meanwhile.
    let patch = json!({ "metadata": {
        "resourceVersion": namespace.resource_version(),
        "labels": { CLASS_LABEL: label }, "annotations": { SELECTED_ANNOTATION: label },
    }});
    let api: Api<Namespace> = Api::all(context.client.clone());
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
    let request = async {
        let written = api.patch_metadata(name, &params, &Patch::Merge(patch)).await?;
        if written.resource_version() != namespace.resource_version() {
            log_label(name, class_or_empty(namespace), label.as_str());
        }
        Ok(())
    };
    let Some(result) = worker.label(request).await else {
        // The patch was not sent, because the patches of other namespaces are slow.
        context.namespace_queue.add_at(name, Instant::now() + jittered(RETRY / 2, 50, random()));
        return false;
    };

    for class in context.selections.matching(namespace.labels()) {
        context.class_queue.add(&class);
    }
    match result {
        Ok(()) => {
            *lock(&context.selections.refused) = None;
            true
        }
        // Another client changed or deleted the namespace.
        Err(kube::Error::Api(status)) if status.code == 409 || status.code == 404 => true,
        Err(error) => {
            let error = sentence(&error);
            let previous_error = lock(&context.selections.refused).replace(error.clone());
            if previous_error.is_none() {
                tracing::warn!(
                    namespace = name,
                    class = label.as_str().unwrap_or(class_or_empty(namespace)),
                    error,
                    "could not set the class label; retrying"
                );
            }
            context.namespace_queue.add_at(name, Instant::now() + RETRY);
            false
        }
    }
}

fn log_label(name: &str, old_class: &str, new_class: Option<&str>) {
    let (class, message) = match new_class {
        Some(class) => (class, "set the class label by namespaceSelector"),
        None => (old_class, "removed the class label by namespaceSelector"),
    };
    log_namespace_change(name, Some(class), Change::Updated, message);
}

/// How the class label must change according to the caches: a class name sets the label, and JSON `null` removes it.
/// Returns `None` if the label stays as it is.
fn label_change(context: &Context, scope: &Snapshot, namespace: &WatchedNamespace) -> Option<Value> {
    let name = namespace.name_any();
    let settings = context.settings();
    let verdict = scope.verdict(&name);
    let by_selectors =
        class_label(&context.classes, &settings, namespace, verdict, context.selections.classes().values()).label();
    if by_selectors.is_some() {
        return by_selectors;
    }

    // If the class that selected the namespace was deleted, the namespace can move to another class after
    // `optOutDelay`.
    if !namespace.annotations().contains_key(SELECTED_ANNOTATION) {
        return None;
    }
    let Ok(Some(binding)) = context.bindings.get(&name) else { return None };
    next_class(&context.classes, &settings, (namespace, verdict), &binding, observe::now()).map(Value::from)
}
