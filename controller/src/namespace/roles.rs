//! Checks that the role of a role binding exists, and that the API server would accept an object (class.md C48, C50).
//!
//! The pass asks for a **trial**, which is a dry run of the new object, before it deletes the old object.

use std::sync::Arc;

use kube::core::Status;
use nsclass_reconcile::{
    live::role_binding::{cluster_role_of, is_role_binding},
    namespace::Trial,
    object::Desired,
    request::{Outcome, api_error::Action},
};
use nsclass_runtime::{ClusterRoles, try_to_create};
use nsclass_shared::identity::Gvk;
use tokio_util::sync::CancellationToken;

use super::execute::secrets;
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
    if let Some(role) = cluster_role_of(&binding.manifest) {
        context.retry_state.note_role(namespace, role);
        match ClusterRoles::lack_now(&context.client, role).await {
            Ok(false) => {}
            Ok(true) => return Trial::NoRole,
            Err(error) => return api_errors::no_response(&error, Action::Read).into(),
        }
    }

    try_creation(context, binding).await
}

/// Creates an object in a dry run.
pub(super) async fn try_creation(context: &Context, Desired { identity, version, manifest, .. }: &Desired) -> Trial {
    let kind = Gvk { group: identity.group.clone(), version: version.clone(), kind: identity.kind.clone() };
    let Some((resource, _)) = context.kinds.resource(&kind) else { return Outcome::Stale.into() };

    let is_missing_role = |status: &Status| {
        is_role_binding(identity)
            && requests::is_definitely_absent(status, manifest["roleRef"]["name"].as_str().unwrap_or_default())
    };
    match try_to_create(&context.client, &requests::url(identity, &resource), manifest).await {
        Ok(()) => Trial::Passed,
        // If the controller lacks the `bind` permission, the API server looks up the role and reports a missing role.
        Err(kube::Error::Api(ref status)) if is_missing_role(status) => Trial::NoRole,
        Err(ref error) => {
            let mut outcome = api_errors::outcome(error, Action::Create, identity, &resource);
            secrets::conceal_in(manifest, &mut outcome);
            outcome.into()
        }
    }
}
