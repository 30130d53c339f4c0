//! Puts namespaces into classes by `namespaceSelector` (class.md C66): sets the class label, so that everything that
//! reads the label works as if a person had set it.

use std::time::Duration;

use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_shared::{
    api::{ClassStatus, get_condition},
    class::selection::{Choice, Selecting, choose},
    mutex::lock,
    names::{CLASS_LABEL, FIELD_MANAGER, SELECTED_ANNOTATION},
    plan::class_status::Selection,
    scope::Verdict,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::state::context::{Context, WatchedNamespace, class_of};

/// When to try again after the API server refused to change a label.
const RETRY: Duration = Duration::from_secs(30);

/// Records a new version of a class, or that it was deleted. Enqueues the namespaces that its selector concerns.
pub fn follow(context: &Context, name: &str, class: Option<&DynamicObject>) {
    let selecting = |class: &DynamicObject| {
        let created = class.metadata.creation_timestamp.as_ref().map(|time| time.0);
        Some(Selecting { name: name.to_owned(), created, selector: context.classes.selector(class)? })
    };
    let now = class.filter(|class| is_accepted(class)).and_then(selecting);
    let mut classes = context.selections.classes();
    let before = match &now {
        Some(now) => classes.insert(name.to_owned(), now.clone()),
        None => classes.remove(name),
    };
    if before == now {
        return;
    }
    classes.keys().for_each(|class| context.class_queue.add(class));
    drop(classes);
    for namespace in context.scope.handle().load_full().namespaces() {
        let labels = namespace.labels();
        let mut selectors = before.iter().chain(&now).map(|class| &class.selector);
        if class_of(namespace) == name || selectors.any(|selector| selector.matches(labels)) {
            context.namespace_queue.add_to(name, &namespace.name_any());
        }
    }
}

/// Whether the class exists and its last version is accepted.
fn is_accepted(class: &DynamicObject) -> bool {
    class.metadata.deletion_timestamp.is_none()
        && ClassStatus::of(class).is_some_and(|status| {
            let accepted = get_condition(&status.conditions, "Accepted");
            status.observed_generation == class.metadata.generation && accepted.is_some_and(|it| it.status == "True")
        })
}

/// Sets or removes the class label of a namespace, if the selectors say so. Returns whether it was changed; the watch
/// then enqueues the namespace again.
pub async fn assign(context: &Context, name: &str) -> bool {
    let scope = context.scope.handle().load_full();
    let Some(namespace) = scope.namespace(name) else { return false };
    let label = match choice(context, namespace) {
        _ if scope.verdict(name) != Verdict::InScope || context.settings().is_reserved(name) => return false,
        _ if namespace.metadata.deletion_timestamp.is_some() => return false,
        None => return false,
        Some(label) => label,
    };
    // The resourceVersion makes the patch fail if a person changed the label meanwhile.
    let patch = json!({ "metadata": {
        "resourceVersion": namespace.resource_version(),
        "labels": { CLASS_LABEL: label }, "annotations": { SELECTED_ANNOTATION: label },
    }});
    let api: Api<Namespace> = Api::all(context.client.clone());
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
    let result = api.patch_metadata(name, &params, &Patch::Merge(patch)).await;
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
            tracing::warn!(namespace = name, class = %label, %error, "could not set the class label; retrying");
            *lock(&context.selections.refused) = Some(error.to_string());
            context.namespace_queue.add_at(name, Instant::now() + RETRY);
            false
        }
    }
}

/// The new class label of a namespace if it has to change, `null` to remove it.
fn choice(context: &Context, namespace: &WatchedNamespace) -> Option<Value> {
    let selected = namespace.annotations().get(SELECTED_ANNOTATION).map(String::as_str);
    let is_accepted = |class: &str| context.classes.get(class).is_some_and(|class| is_accepted(&class));
    let classes = context.selections.classes();
    match choose(namespace.labels(), selected, is_accepted, classes.values()) {
        Choice::Keep => None,
        Choice::Set(class) => Some(json!(class)),
        Choice::Remove => Some(Value::Null),
    }
}

/// What the selector of a class does, if it has one.
pub fn state(context: &Context, name: &str) -> Option<Selection> {
    context.selections.classes().get(name)?;
    let mut selection = Selection { refused: lock(&context.selections.refused).clone(), ..Selection::default() };
    for namespace in context.scope.handle().load_full().namespaces() {
        let class = class_of(namespace);
        if namespace.annotations().get(SELECTED_ANNOTATION).is_none_or(|selected| selected != class) {
            continue;
        }
        let matching: Vec<String> = context.selections.matching(namespace.labels()).collect();
        selection.chosen += usize::from(class == name);
        if matching.iter().any(|class| class == name)
            && let Some(other) = matching.into_iter().find(|other| other != name && (class == name || other == class))
        {
            selection.shared.push((namespace.name_any(), other));
        }
    }
    Some(selection)
}
