//! Checks that the role of a role binding exists, and that the API server would accept the role binding (class.md C50).
//!
//! The pass asks for a **trial**, which is a dry run of the new role binding, before it deletes the old role binding.

use std::sync::Arc;

use http::header::CONTENT_TYPE;
use kube::core::request::Error::BuildRequest;
use nsclass_shared::{
    api_error::Action,
    identity::Gvk,
    names::FIELD_MANAGER,
    reconcile::namespace::{Desired, Outcome, Trial, cluster_role_of},
    runtime::ClusterRoles,
};
use serde::de::IgnoredAny;
use tokio_util::sync::CancellationToken;

use crate::{
    api::{api_errors, requests},
    state::context::Context,
};

/// Until shutdown, enqueues the namespaces that use a `ClusterRole` when that role is created or deleted.
pub(crate) async fn watch(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let enqueue = |role: &str| {
        for namespace in context.retry_state.with_role(role) {
            context.namespace_queue.add_to("a cluster role", &namespace);
        }
    };
    context.drift.cluster_roles.clone().follow(context.client.clone(), enqueue, shutdown).await
}

/// Whether a `ClusterRole` is missing. Also records that the namespace uses the role, for [`watch`].
pub(super) async fn is_missing(context: &Context, namespace: &str, role: &str) -> bool {
    context.retry_state.note_role(namespace, role);
    context.drift.cluster_roles.lack(&context.client, role).await
}

/// Checks that the `ClusterRole` exists, and creates the role binding in a dry run. Both requests go to the API server,
/// because a deletion must not depend on a cache.
pub(super) async fn trial(context: &Context, namespace: &str, binding: &Desired) -> Trial {
    let Desired { identity, version, manifest, .. } = binding;
    if let Some(role) = cluster_role_of(manifest) {
        context.retry_state.note_role(namespace, role);
        match ClusterRoles::lack_now(&context.client, role).await {
            Ok(false) => {}
            Ok(true) => return Trial::NoRole,
            Err(error) => return api_errors::no_response(&error, Action::Read).into(),
        }
    }

    let kind = Gvk { group: identity.group.clone(), version: version.clone(), kind: identity.kind.clone() };
    let Some((resource, _)) = context.kinds.resource(&kind) else { return Outcome::Stale.into() };
    // The real creation is an apply, which refuses unknown fields, so the dry run is strict too.
    let url = format!(
        "{}?dryRun=All&fieldValidation=Strict&fieldManager={FIELD_MANAGER}",
        requests::url(identity, &resource)
    );
    let request = http::Request::post(url).header(CONTENT_TYPE, "application/json").body(manifest.to_string().into());

    let role_name = manifest["roleRef"]["name"].as_str().unwrap_or_default();
    match requests::send::<IgnoredAny>(&context.client, request.map_err(BuildRequest)).await {
        Ok(_) => Trial::Passed,
        // If the controller lacks the `bind` permission, the API server looks up the role and reports a missing role.
        Err(kube::Error::Api(status)) if requests::is_definitely_absent(&status, role_name) => Trial::NoRole,
        Err(error) => api_errors::outcome(&error, Action::Create, identity, &resource).into(),
    }
}
