//! Writes and deletes bindings. A binding (`NamespaceClassBinding`) records the class and the objects of one namespace.
//!
//! A binding is written twice for a new namespace, and once for each edit of its class. The cost of these writes limits
//! how fast a change of a class reaches all namespaces.

use std::sync::Arc;

use http::{Request, Uri, header::ACCEPT};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::{
    Api, Resource, ResourceExt,
    api::{ApiResource, PartialObjectMeta, PostParams},
};
use nsclass_reconcile::request::{Outcome, api_error::Action};
use nsclass_runtime::deletion;
use nsclass_shared::{api::NamespaceClassBinding, names};

use super::apply::METADATA_FIRST;
use crate::{
    api::{api_errors, requests},
    state::{context::Context, failed_writes::Write},
};

/// Writes a binding that only confirms a success. While other namespaces wait for the same change, it is written later,
/// so that the change reaches all of them sooner (class.md C31).
pub(super) async fn write_or_defer(context: &Context, binding: &Arc<NamespaceClassBinding>) -> Outcome {
    let name = binding.name_any();
    let others_wait = context.namespace_queue.is_followed(&name);
    // A deferred binding looks like a success, so it would hide that the last write has failed.
    if others_wait && !context.failed_writes().contains(Write::Binding, &name) {
        let is_deferred = context.bindings.defer(binding);
        if is_deferred {
            context.class_queue.add(&binding.spec.class_name);
            return Outcome::BindingDeferred(binding.clone());
        }
    }
    write(context, binding).await
}

/// Creates or replaces a binding, and updates the cache of bindings.
pub(super) async fn write(context: &Context, binding: &NamespaceClassBinding) -> Outcome {
    let name = binding.name_any();
    let mut binding = binding.clone();
    context.bindings.write_begins(&name);
    let request = match write_request(&mut binding) {
        Ok(request) => request,
        Err(error) => {
            context.bindings.write_failed(&name);
            return api_errors::no_response(&error, Action::Record);
        }
    };

    match context.client.request::<PartialObjectMeta<NamespaceClassBinding>>(request).await {
        Ok(PartialObjectMeta { metadata, .. }) => {
            let written = Arc::new(NamespaceClassBinding { metadata, ..binding });
            let was_changed_meanwhile = context.bindings.wrote(written.clone());
            if was_changed_meanwhile {
                context.namespace_queue.add(&name);
            }
            Outcome::BindingWritten(written)
        }
        Err(error) => {
            context.bindings.write_failed(&name);
            handle_failure(context, &name, &error).await
        }
    }
}

/// A request that creates the binding, or replaces it if it has a resourceVersion. The response has only the metadata,
/// because the rest is known.
///
/// A replacement removes the `managedFields`, which a binding does not need because it has only one writer. They would
/// list each field of each inventory entry, and double both the object's size and the API server's work. Field
/// validation is disabled to save work too: a serialized binding cannot have unknown fields.
fn write_request(binding: &mut NamespaceClassBinding) -> Result<Request<Vec<u8>>, kube::Error> {
    let params = PostParams { field_manager: Some(names::STATUS_MANAGER.into()), ..PostParams::default() };
    let api = kube::core::Request::new(NamespaceClassBinding::url_path(&(), None));
    let exists = binding.resource_version().is_some();
    // A list with one empty entry tells the API server to clear `managedFields`.
    binding.metadata.managed_fields = if exists { Some(vec![ManagedFieldsEntry::default()]) } else { None };

    let body = serde_json::to_vec(binding).map_err(kube::Error::SerdeError)?;
    let request = if exists { api.replace(&binding.name_any(), &params, body) } else { api.create(&params, body) };
    let mut request = request.map_err(kube::Error::BuildRequest)?;

    let uri = format!("{}&fieldValidation=Ignore", request.uri()).parse::<Uri>();
    *request.uri_mut() = uri.map_err(|error| kube::Error::HttpError(error.into()))?;
    request.headers_mut().insert(ACCEPT, METADATA_FIRST);
    Ok(request)
}

/// Deletes a binding, unless the binding has changed since it was read.
pub(super) async fn delete(context: &Context, binding: &NamespaceClassBinding) -> Outcome {
    let api: Api<NamespaceClassBinding> = Api::all(context.client.clone());
    match api.delete(&binding.name_any(), &deletion::if_unchanged(&binding.metadata)).await {
        Ok(_) => {
            context.bindings.deleted(binding);
            Outcome::Done
        }
        Err(error) => handle_failure(context, &binding.name_any(), &error).await,
    }
}

/// Turns a failed write or deletion into an outcome. If the cached binding was outdated, refreshes the cache and
/// returns `Stale`, so that the reconcile starts again.
async fn handle_failure(context: &Context, name: &str, error: &kube::Error) -> Outcome {
    if let kube::Error::Api(status) = error
        && (status.code == 409 || requests::is_definitely_absent(status, name))
    {
        if let Err(error) = context.bindings.refresh(&context.client, name).await {
            return api_errors::no_response(&error, Action::Record);
        }
        return Outcome::Stale;
    }
    api_errors::outcome(
        error,
        Action::Record,
        &api_errors::binding_identity(name),
        &ApiResource::erase::<NamespaceClassBinding>(&()),
    )
}

#[cfg(test)]
mod tests {
    use nsclass_shared::api::BindingSpec;
    use serde_json::{Value, json};

    use super::*;

    fn sent(resource_version: Option<&str>) -> (String, Value) {
        let mut binding = NamespaceClassBinding::new("pay", BindingSpec::default());
        binding.metadata.resource_version = resource_version.map(Into::into);
        let request = write_request(&mut binding).unwrap();
        (format!("{} {}", request.method(), request.uri()), serde_json::from_slice(request.body()).unwrap())
    }

    #[test]
    fn a_replacement_has_a_resource_version_and_removes_managed_fields() {
        let (line, body) = sent(Some("7"));
        let path = "/apis/nsclass.io/v1alpha1/namespaceclassbindings";
        assert_eq!(line, format!("PUT {path}/pay?&fieldManager=nsclass-status&fieldValidation=Ignore"));
        assert_eq!(body["metadata"]["resourceVersion"], "7");
        assert_eq!(body["metadata"]["managedFields"], json!([{}]));
        let (line, body) = sent(None);
        assert_eq!(line, format!("POST {path}?&fieldManager=nsclass-status&fieldValidation=Ignore"));
        assert_eq!(body["metadata"].get("managedFields"), None);
    }
}
