//! Finds out whether a role binding can work (class.md C50).

use std::sync::Arc;

use http::header::CONTENT_TYPE;
use kube::core::request::Error::BuildRequest;
use nsclass_shared::api_error::Action;
use nsclass_shared::identity::Gvk;
use nsclass_shared::names::FIELD_MANAGER;
use nsclass_shared::plan::{Desired, Outcome, Trial, cluster_role_of};
use nsclass_shared::runtime::ClusterRoles;
use serde::de::IgnoredAny;
use tokio_util::sync::CancellationToken;

use crate::api::{api_errors, requests};
use crate::state::context::Context;

/// Enqueues the namespaces whose `ClusterRole` comes or goes, until shutdown.
pub(crate) async fn watch(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let enqueue = |role: &str| {
        for namespace in context.retry_state.with_role(role) {
            context.namespace_queue.add_to("a cluster role", &namespace);
        }
    };
    context.drift.cluster_roles.clone().follow(context.client.clone(), enqueue, shutdown).await
}

pub(super) async fn is_missing(context: &Context, namespace: &str, role: &str) -> bool {
    context.retry_state.note_role(namespace, role);
    context.drift.cluster_roles.lack(&context.client, role).await
}

/// Asks for the role, and creates the role binding in a dry run. No cache counts, because a deletion follows.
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
    // The real creation is an apply, which refuses unknown fields.
    let url = format!(
        "{}?dryRun=All&fieldValidation=Strict&fieldManager={FIELD_MANAGER}",
        requests::url(identity, &resource)
    );
    let request = http::Request::post(url).header(CONTENT_TYPE, "application/json").body(manifest.to_string().into());
    match requests::send::<IgnoredAny>(&context.client, request.map_err(BuildRequest)).await {
        Ok(_) => Trial::Passed,
        // The API server looks up a role that its client may not bind.
        Err(kube::Error::Api(status))
            if requests::is_definitely_absent(&status, manifest["roleRef"]["name"].as_str().unwrap_or_default()) =>
        {
            Trial::NoRole
        }
        Err(error) => api_errors::outcome(&error, Action::Create, identity, &resource).into(),
    }
}
