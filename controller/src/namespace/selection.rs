//! Puts namespaces into classes by `namespaceSelector` (class.md C66): sets the class label, so that everything that
//! reads the label works as if a person had set it.

use std::time::Duration;

use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_shared::{
    backoff::{jittered, random},
    mutex::lock,
    names::{CLASS_LABEL, FIELD_MANAGER, SELECTED_ANNOTATION},
    plan::is_suspended,
    runtime::sentence,
    scope::Snapshot,
    wanted::{Catalog, class_label, is_deselected, next_class, selecting},
};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{confirm, observe, workers::Worker};
use crate::state::context::{Context, WatchedNamespace, class_of};

/// When to try again after the API server refused to change a label.
const RETRY: Duration = Duration::from_secs(30);

/// Records a new version of a class, or that it was deleted. Enqueues the namespaces whose class label must change.
pub fn follow(context: &Context, name: &str, class: Option<&DynamicObject>) {
    let settings = context.settings();
    let now = class.and_then(|class| selecting(&context.classes, &settings, class));
    let is_active = class.is_some_and(|it| context.classes.is_accepted(it) && !is_suspended(it.annotations()));
    let was_active = context.selections.set_active(name, is_active);
    let mut classes = context.selections.classes();
    let before = match &now {
        Some(now) => classes.insert(name.to_owned(), now.clone()),
        None => classes.remove(name),
    };
    if before != now {
        classes.keys().for_each(|class| context.class_queue.add(class));
    } else if was_active == is_active {
        return;
    }
    drop(classes);
    let scope = context.scope.handle().load_full();
    // These have waited for the status of the class, also if their label stays.
    let has_waited = |it: &WatchedNamespace| class_of(it) == name && is_deselected(&context.classes, &settings, it);
    for namespace in scope.namespaces().filter(|it| has_waited(it) || choice(context, &scope, it).is_some()) {
        context.namespace_queue.add_to(name, &namespace.name_any());
    }
}

/// Sets or removes the class label of a namespace, if the selectors say so. Returns whether the label in `scope` is outdated
/// now; the watch then enqueues the namespace again.
pub(super) async fn assign(context: &Context, scope: &Snapshot, name: &str, worker: &mut Worker) -> bool {
    let Some(cached) = scope.namespace(name) else { return false };
    let Some(mut label) = choice(context, scope, cached) else { return false };
    let mut namespace = &**cached;
    let live;
    if !class_of(namespace).is_empty() {
        // Only the API server can justify that a namespace loses its class (class.md C53).
        let Ok(read) = confirm::read(context, name, None).await else {
            context.namespace_queue.add_at(name, Instant::now() + RETRY);
            return false;
        };
        live = read;
        if live.namespace.as_ref().is_some_and(|live| class_of(live) != class_of(cached)) {
            return true;
        }
        let verdict = observe::verdict(context, name, &live);
        let confirmed = live.class_label_at(&context.classes, &context.settings(), verdict, observe::now());
        let Some((read, class)) = live.namespace.as_ref().zip(confirmed) else { return false };
        (namespace, label) = (read, class);
    }
    // The resourceVersion makes the patch fail if a person changed the label meanwhile.
    let patch = json!({ "metadata": {
        "resourceVersion": namespace.resource_version(),
        "labels": { CLASS_LABEL: label }, "annotations": { SELECTED_ANNOTATION: label },
    }});
    let api: Api<Namespace> = Api::all(context.client.clone());
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
    let Some(result) = worker.label(api.patch_metadata(name, &params, &Patch::Merge(patch))).await else {
        context.namespace_queue.add_at(name, Instant::now() + jittered(RETRY / 2, 50, random()));
        return false;
    };
    context.selections.matching(namespace.labels()).for_each(|class| context.class_queue.add(&class));
    match result {
        Ok(_) => {
            tracing::info!(namespace = name, class = %label, "set the class label by namespaceSelector");
            *lock(&context.selections.refused) = None;
            true
        }
        // The watch delivers the new version.
        Err(kube::Error::Api(status)) if status.code == 409 || status.code == 404 => true,
        Err(error) => {
            let error = sentence(&error);
            if lock(&context.selections.refused).replace(error.clone()).is_none() {
                tracing::warn!(namespace = name, class = %label, error, "could not set the class label; retrying");
            }
            context.namespace_queue.add_at(name, Instant::now() + RETRY);
            false
        }
    }
}

/// The new class label of a namespace if it has to change, `null` to remove it.
fn choice(context: &Context, scope: &Snapshot, namespace: &WatchedNamespace) -> Option<Value> {
    let (name, settings) = (namespace.name_any(), context.settings());
    let verdict = scope.verdict(&name);
    let label =
        class_label(&context.classes, &settings, namespace, verdict, context.selections.classes().values()).label();
    let next = || {
        namespace.annotations().get(SELECTED_ANNOTATION)?;
        let binding = context.bindings.get(&name).ok()??;
        next_class(&context.classes, &settings, (namespace, verdict), &binding, observe::now())
    };
    label.or_else(|| next().map(Value::from))
}
