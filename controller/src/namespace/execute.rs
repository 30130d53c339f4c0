//! Executes the steps of a pass. The pass decides what to do and does no I/O. This module turns each [`Step`] into
//! requests to the API server, and turns the response into an [`Outcome`] for the pass.
//!
//! Two outcomes occur throughout: `Stale` means that the facts of the pass are outdated, so the reconcile must start
//! again. `Read(None)` means that the object does not exist, also in response to a deletion or a patch.

mod apply;
mod content;
mod record;
pub(super) mod secrets;
mod write_log;

use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, ResourceExt,
    api::{ApiResource, Patch, PatchParams},
};
use nsclass_reconcile::{
    live::{data::removes_keys, object::LiveObject},
    object::ObjectRef,
    request::{Cause, Outcome, Step, api_error::Action},
};
use nsclass_runtime::{Scoped, deletion};
use nsclass_shared::{api::Host, identity::ObjectIdentity, names};
use serde_json::{Value, json};

use crate::{
    api::{api_errors, requests},
    namespace::workers::Worker,
    state::context::Context,
};
use write_log::WriteLog;

/// Executes one step for the namespace `name`, and logs and counts it.
pub(crate) async fn execute(context: &Context, name: &str, step: &Step) -> Outcome {
    let outcome = send(context, name, step, Cause::default()).await;
    finish_step(context, name, step, outcome)
}

/// Like [`execute`], but through the [`Worker`] of a reconcile, which keeps slow requests from blocking other
/// namespaces.
pub(super) async fn execute_with_worker(
    worker: &mut Worker,
    context: &Context,
    name: &str,
    step: &Step,
    cause: Cause<'_>,
) -> Outcome {
    let outcome = worker.send(step, send(context, name, step, cause)).await;
    finish_step(context, name, step, outcome)
}

/// Removes the data of Secrets from the outcome, and logs and counts the step.
fn finish_step(context: &Context, name: &str, step: &Step, mut outcome: Outcome) -> Outcome {
    secrets::conceal(step, &mut outcome);
    super::unwritten::note_failure(context, name, step, &outcome);
    tracing::debug!(namespace = name, step = step.word(), outcome = outcome.word(), "step");
    context.metrics.requests.with_label_values(&[step.word(), outcome.word()]).inc();
    outcome
}

async fn send(context: &Context, name: &str, step: &Step, cause: Cause<'_>) -> Outcome {
    // If this replica no longer leads, stop before any step, because its facts may be outdated.
    if !context.guard.may_write() {
        return Outcome::Stale;
    }

    let log = WriteLog { context, owner: name, step, cause };
    match step {
        Step::AskPace { class } => ask_pace(context, name, class),
        Step::WriteBinding(binding) => record::write(context, binding).await,
        Step::RecordSuccess(binding) => record::write_or_defer(context, binding).await,
        Step::DeleteBinding(binding) => record::delete(context, binding).await,
        Step::HoldNamespace { uid } => set_finalizer(context, log, name, uid, true).await,
        Step::FreeNamespace { uid } => set_finalizer(context, log, name, uid, false).await,
        Step::MarkProtected { uid, protected } => {
            // `None` becomes `null`, which removes the label.
            let value = protected.then_some("true");
            let patch = json!({ "metadata": { "uid": uid, "labels": { names::PROTECTED_LABEL: value } } });
            patch_namespace(context, log, name, patch).await
        }
        Step::Read(object) => read(context, name, object).await,
        Step::Inspect { object, manifest, exact, marks } => {
            content::inspect(context, name, object, manifest, *exact, *marks).await
        }
        Step::TryAdoption { object, manifest, exact } => {
            content::try_adoption(context, name, object, manifest, *exact).await
        }
        Step::Apply { object, manifest, precondition, force } => {
            apply::apply(context, log, object, manifest, precondition, *force).await
        }
        Step::Replace { object, uid, manifest } => content::replace(context, log, name, object, uid, manifest).await,
        Step::Patch { object, patch, .. } => merge(context, log, object, Value::clone(patch), Action::Update).await,
        Step::Revoke { object, uid } => {
            let without_access = json!({ "metadata": { "uid": uid }, "subjects": null, "rules": null });
            merge(context, log, object, without_access, Action::Delete).await
        }
        Step::Delete { object, uid } => delete(context, log, object, uid).await,
        Step::Disown { object, patch, .. } => {
            let action = if removes_keys(patch) { Action::Update } else { Action::Delete };
            merge(context, log, object, Value::clone(patch), action).await
        }
    }
}

async fn read(context: &Context, namespace: &str, object: &ObjectRef) -> Outcome {
    match requests::read(&context.scoped().for_objects_of(namespace), &context.kinds, object).await {
        Ok(Scoped::InScope(Some(seen))) => {
            context.drift.versions.note_seen(namespace, &object.identity, &seen);
            Outcome::Read(Some(seen.live))
        }
        Ok(Scoped::InScope(None)) => {
            // Forget the object here too, because the drift watch misses a deletion while the watch is down.
            context.drift.unrecorded.remove(namespace, &object.identity);
            Outcome::Read(None)
        }
        // The namespace left the scope or was deleted after this reconcile began.
        Ok(Scoped::OutOfScope | Scoped::Unknown) => Outcome::Stale,
        Err(error) => match context.kinds.resource(&object.gvk()) {
            Some((resource, _)) => api_errors::outcome(error.source(), Action::Read, &object.identity, &resource),
            None => api_errors::unknown_kind(error.source(), Action::Read),
        },
    }
}

/// Asks whether this namespace may lose the objects of a class now. Only a percentage of the namespaces of a class may
/// lose objects at a time. If the namespace must wait, the class is enqueued, so that its status shows the wait.
fn ask_pace(context: &Context, namespace: &str, class: &str) -> Outcome {
    let count_namespaces = || {
        let mut count = 0;
        context.bindings.visit(|binding| {
            if binding.has_objects_of(class) {
                count += 1;
            }
        });
        count
    };
    let percent = context.settings().config.removals.pace_percent;
    let Some(turn) = context.removals.ask(namespace, class, count_namespaces, percent) else { return Outcome::Done };

    tracing::debug!(namespace, class, %turn, "many namespaces are losing objects of this class; waiting");
    context.class_queue.add(class);
    Outcome::Wait(turn)
}

async fn delete(context: &Context, log: WriteLog<'_>, object: &ObjectRef, uid: &str) -> Outcome {
    let resource = match requests::resource_of(&context.kinds, object).await {
        Ok(Some(resource)) => resource,
        Ok(None) => return Outcome::Read(None),
        Err(error) => return api_errors::unknown_kind(&error, Action::Delete),
    };

    let api = requests::api(&context.client, &object.identity, &resource);
    let response = api.delete(&object.identity.name, &deletion::with_uid(uid)).await;
    if response.is_ok() {
        log.changed(&object.identity);
    }

    match response {
        // The response is either the object (left) or a `Status` (right). A `Status` means that the object is gone.
        // Otherwise only a later read can tell.
        Ok(answer) if answer.is_right() => Outcome::Read(None),
        Ok(_) => Outcome::DeleteAccepted,
        Err(error) => api_errors::outcome(&error, Action::Delete, &object.identity, &resource),
    }
}

/// Sends a merge patch for an object.
async fn merge(context: &Context, log: WriteLog<'_>, object: &ObjectRef, patch: Value, action: Action) -> Outcome {
    let resource = match requests::resource_of(&context.kinds, object).await {
        Ok(Some(resource)) => resource,
        Ok(None) => return Outcome::Read(None),
        Err(error) => return api_errors::unknown_kind(&error, action),
    };
    let params = PatchParams { field_manager: Some(names::FIELD_MANAGER.into()), ..PatchParams::default() };
    let api = requests::api(&context.client, &object.identity, &resource);
    let name = &object.identity.name;
    let patch = Patch::Merge(patch);

    let is_host_update = action == Action::Update && Host::of(&object.identity).is_some();
    let outcome = if is_host_update {
        // A host is an existing object on which a class only sets some fields. Return the whole object, so that the
        // pass can check whether admission has changed these fields.
        let stored = |whole| Outcome::Read(Some(LiveObject { whole: json!(whole), ..LiveObject::default() }.into()));
        let request = api.patch(name, &params, &patch);
        log.send(&object.identity, request, ResourceExt::resource_version).await.map(stored)
    } else {
        let request = api.patch_metadata(name, &params, &patch);
        log.send(&object.identity, request, ResourceExt::resource_version).await.map(|_| Outcome::Done)
    };
    outcome.unwrap_or_else(|error| api_errors::outcome(&error, action, &object.identity, &resource))
}

/// Adds or removes our finalizer on the namespace with this UID. Other finalizers are kept.
async fn set_finalizer(context: &Context, log: WriteLog<'_>, name: &str, uid: &str, is_wanted: bool) -> Outcome {
    let api: Api<Namespace> = Api::all(context.client.clone());
    let live = match api.get_metadata(name).await {
        Ok(live) if live.uid().as_deref() == Some(uid) => live,
        Ok(_) => return Outcome::Stale,
        Err(kube::Error::Api(status)) if requests::is_definitely_absent(&status, name) => return Outcome::Stale,
        Err(error) => return api_errors::no_response(&error, Action::Record),
    };

    let mut finalizers = live.finalizers().to_vec();
    let is_present = finalizers.iter().any(|finalizer| finalizer == names::FINALIZER);
    if is_present == is_wanted {
        return Outcome::Done;
    }
    // Kubernetes accepts no new finalizer on an object that is being deleted.
    if is_wanted && live.metadata.deletion_timestamp.is_some() {
        return Outcome::Stale;
    }

    if is_wanted {
        finalizers.push(names::FINALIZER.to_owned());
    } else {
        finalizers.retain(|finalizer| finalizer != names::FINALIZER);
    }
    let patch =
        json!({ "metadata": { "uid": uid, "resourceVersion": live.resource_version(), "finalizers": finalizers } });
    patch_namespace(context, log, name, patch).await
}

/// Sends a merge patch for the namespace. The caller puts the UID into the patch as a precondition.
async fn patch_namespace(context: &Context, log: WriteLog<'_>, name: &str, patch: Value) -> Outcome {
    let api: Api<Namespace> = Api::all(context.client.clone());
    let params = PatchParams { field_manager: Some(names::FIELD_MANAGER.into()), ..PatchParams::default() };
    let patch = Patch::Merge(patch);
    let identity = ObjectIdentity::of_namespace(name);

    let request = api.patch_metadata(name, &params, &patch);
    match log.send(&identity, request, ResourceExt::resource_version).await {
        Ok(_) => Outcome::Done,
        Err(kube::Error::Api(status)) if status.code == 409 || status.code == 404 => Outcome::Stale,
        Err(error) => api_errors::outcome(&error, Action::Record, &identity, &ApiResource::erase::<Namespace>(&())),
    }
}
