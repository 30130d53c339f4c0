//! The state of the home of a claimed namespace (class.md C112). A **home** is the namespace in which a team creates its
//! `NamespaceClaim`s.

use std::sync::Arc;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Resource, ResourceExt,
    api::{Patch, PatchParams},
};
use nsclass_reconcile::{
    catalog::class_of,
    claims::{home_state, is_home},
};
use nsclass_shared::{
    class::render::{keys::inherited_keys, overrides::Overrides},
    names::{BUDGET_ANNOTATION, FIELD_MANAGER, HOME_LABEL, INHERITED_ANNOTATION},
    scope::{HomeState, Verdict},
    suspension::is_suspended,
    text::first_few,
};
use serde_json::json;

use super::live::live_namespace;
use crate::{
    change_log::{Change, log_namespace_change},
    state::context::{Context, WatchedNamespace},
};

/// Sends a request only if the caches do not show a home of this instance.
pub(super) async fn state(context: &Context, member: Option<&WatchedNamespace>) -> Result<HomeState, kube::Error> {
    let name = member.and_then(|member| member.labels().get(HOME_LABEL)).filter(|name| !name.is_empty());
    let Some((member, name)) = member.zip(name) else { return Ok(HomeState::Served) };

    // The note comes first, so that no change of the home is missed.
    context.homes.note_member(&member.name_any(), true);
    if is_served(context, name) {
        return Ok(HomeState::Served);
    }
    context.homes.note_member(&member.name_any(), false);

    let home = live_namespace(context, name).await?;
    let rule = context.scope.handle().load().rule().clone();
    let is_in_scope = home.as_ref().is_some_and(|home| rule.judge(name, home.labels()) == Verdict::InScope);
    Ok(home_state(member, home.as_ref(), is_in_scope && !has_other_instance(context, name)))
}

/// The budget of the home. It is read only if an override of the namespace removes an amount (class.md C159).
pub(super) async fn budget(
    context: &Context,
    member: Option<&WatchedNamespace>,
) -> Result<Option<String>, kube::Error> {
    let removes =
        |member: &&WatchedNamespace| Overrides::of(member.annotations(), Timestamp::now()).removes_an_amount();
    let name =
        member.filter(removes).and_then(|member| member.labels().get(HOME_LABEL)).filter(|name| !name.is_empty());
    let Some(name) = name else { return Ok(None) };

    match Api::<Namespace>::all(context.client.clone()).get_metadata(name).await {
        Ok(home) => Ok(home.annotations().get(BUDGET_ANNOTATION).cloned()),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        Err(error) => Err(error),
    }
}

/// Makes the copied keys its own, if a namespace has lost the label of its home. The periodic pass repeats a write that
/// fails.
pub(super) async fn release_keys(context: &Context, name: &str) {
    let Some(namespace) = context.namespace(name) else { return };
    let annotations = namespace.annotations();
    if !annotations.contains_key(INHERITED_ANNOTATION)
        || namespace.labels().contains_key(HOME_LABEL)
        || is_suspended(annotations)
        || has_other_instance(context, name)
    {
        return;
    }

    let version = namespace.resource_version();
    let patch = json!({ "metadata": { "resourceVersion": version, "annotations": { INHERITED_ANNOTATION: null } } });
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
    match Api::<Namespace>::all(context.client.clone()).patch_metadata(name, &params, &Patch::Merge(patch)).await {
        Ok(patched) => {
            log_namespace_change(name, class_of(&namespace), Change::Updated, "released the keys of a former home");
            let keys = first_few(inherited_keys(annotations), ", ");
            let note = format!("namespace {name} has no home any more, so these copied keys are now its own: {keys}");
            context.events.record(patched.object_ref(&()), "KeysReleased", true, note);
        }
        Err(error) => tracing::debug!(%error, "could not release the keys of a former home"),
    }
}

/// Enqueues the claimed namespaces of a home that has changed, or whose binding has, unless it is served as before.
pub(crate) fn on_change(context: &Context, home: &str) {
    for (member, was_served) in context.homes.members(home) {
        // Its overrides can depend on the budget.
        let has_overrides =
            |member: Arc<WatchedNamespace>| !Overrides::of(member.annotations(), Timestamp::now()).is_empty();
        if !was_served || !is_served(context, home) || context.namespace(&member).is_some_and(has_overrides) {
            context.namespace_queue.add(&member);
        }
    }
}

fn is_served(context: &Context, home: &str) -> bool {
    context.scoped().verdict(home) == Verdict::InScope
        && context.namespace(home).is_some_and(|home| is_home(&home))
        && !has_other_instance(context, home)
}

pub(crate) fn has_other_instance(context: &Context, home: &str) -> bool {
    let instance = context.bindings.read(home, |binding| binding.spec.instance.clone()).unwrap_or_default();
    !instance.is_empty() && instance != context.settings().config.instance
}
