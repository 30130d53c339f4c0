//! Detects a second installation of the same instance on this cluster. Each installation has its own lease, so both
//! would lead and manage the same bindings. The one that is elected second exits with an error.

use std::time::Duration;

use k8s_openapi::api::{coordination::v1::Lease, core::v1::Namespace};
use kube::{
    Api, ResourceExt,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_runtime::{GetIfExists, Unscoped};
use nsclass_shared::names::{FIELD_MANAGER, controller_lease, installation_label};
use serde_json::json;
use thiserror::Error;

use crate::state::context::Context;

/// Why this process must not lead.
#[derive(Error, Debug)]
pub enum DuplicateInstance {
    /// Another installation of the instance leads.
    #[error(
        "instance {instance} is installed in namespace {namespace} too, and led by {holder}; rename one of the two \
         (instance in the configuration), or delete Lease {namespace}/{lease} if that installation no longer exists"
    )]
    Leads {
        /// The name of the instance.
        instance: String,
        /// The namespace of the other installation.
        namespace: String,
        /// The identity of its leader.
        holder: String,
        /// The name of its Lease.
        lease: String,
    },
    /// The controller has no permission to check this.
    #[error("{0}; grant the controller's ServiceAccount the rights that the chart gives it")]
    Forbidden(String),
}

/// The pause before a retry.
const PAUSE: Duration = Duration::from_secs(1);

/// Fails if another installation of this instance leads. One with a released lease does not count. Retries failed
/// requests.
///
/// # Errors
/// Another installation leads, or the controller has no permission to check.
pub(crate) async fn ensure_none(context: &Context) -> Result<(), DuplicateInstance> {
    loop {
        match duplicate_of(context).await {
            Ok(None) => return Ok(()),
            Ok(Some(duplicate)) => return Err(duplicate),
            Err(kube::Error::Api(status)) if status.code == 403 => {
                return Err(DuplicateInstance::Forbidden(status.message.clone()));
            }
            Err(error) => {
                tracing::warn!(%error, "could not check for another installation of this instance; retrying");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

/// Checks the Leases in namespaces that have the label of an installation. Other namespaces are ignored, because anyone
/// who can write Leases there could block the operator. Our own namespace is labelled first, so that of two
/// installations that start together, at least one detects the other.
async fn duplicate_of(context: &Context) -> Result<Option<DuplicateInstance>, kube::Error> {
    let settings = context.settings();
    let instance = &settings.config.instance;
    let own_namespace = &settings.config.operator_namespace;
    let label = installation_label(instance);
    let lease = controller_lease(instance);
    let namespaces: Api<Namespace> = Api::all(context.client.clone());
    if !context.namespace(own_namespace).is_some_and(|namespace| namespace.labels().contains_key(&label)) {
        let patch = Patch::Merge(json!({ "metadata": { "labels": { &label: "" } } }));
        let params = PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
        namespaces.patch_metadata(own_namespace, &params, &patch).await?;
    }
    for labelled in namespaces.list_metadata(&ListParams::default().labels(&label)).await? {
        let namespace = labelled.name_any();
        if namespace == *own_namespace {
            continue;
        }
        let found =
            Unscoped::OtherInstallation.api::<Lease>(context.client.clone(), &namespace).get_if_exists(&lease).await?;
        let holder = found.and_then(|lease| lease.spec?.holder_identity).filter(|holder| !holder.is_empty());
        if let Some(holder) = holder {
            return Ok(Some(DuplicateInstance::Leads { instance: instance.clone(), namespace, holder, lease }));
        }
    }
    Ok(None)
}
