//! Writes and deletes bindings. A new namespace needs two writes and each edit of a class one, so the cost of these
//! writes limits how fast a change of a class reaches all namespaces.

use std::sync::Arc;

use http::{Request, Uri, header::ACCEPT};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::{
    Api, Resource, ResourceExt,
    api::{ApiResource, DeleteParams, PartialObjectMeta, PostParams, Preconditions},
};
use nsclass_shared::{api::NamespaceClassBinding, api_error::Action, names, plan::Outcome};

use super::METADATA_FIRST;
use crate::{api::api_errors, api::requests, state::context::Context};

/// Writes a binding that only confirms a success. While other namespaces wait for the same change, it is written later,
/// so that the change reaches all of them sooner (class.md C31).
pub(super) async fn write_or_defer(context: &Context, binding: &Arc<NamespaceClassBinding>) -> Outcome {
    if !context.namespace_queue.is_followed(&binding.name_any()) || !context.bindings.defer(binding) {
        return write(context, binding).await;
    }
    context.class_queue.add(&binding.spec.class_name);
    Outcome::BindingDeferred(binding.clone())
}

pub(super) async fn write(context: &Context, binding: &NamespaceClassBinding) -> Outcome {
    let (name, mut binding) = (binding.name_any(), binding.clone());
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
            if context.bindings.wrote(written.clone()) {
                context.namespace_queue.add(&name);
            }
            Outcome::BindingWritten(written)
        }
        Err(error) => {
            context.bindings.write_failed(&name);
            failed(context, &name, &error).await
        }
    }
}

/// A request that creates the binding, or replaces it if it has a resourceVersion. The response has only the metadata,
/// because the rest is known.
///
/// A replacement removes the `managedFields`. They are useless, because a binding has only one writer, and they list
/// each field of each inventory entry: they made up half of the object, and half of the API server's work. Field
/// validation is disabled for the same reason. The type cannot have unknown fields.
fn write_request(binding: &mut NamespaceClassBinding) -> Result<Request<Vec<u8>>, kube::Error> {
    let params = PostParams { field_manager: Some(names::STATUS_MANAGER.into()), ..PostParams::default() };
    let api = kube::core::Request::new(NamespaceClassBinding::url_path(&(), None));
    let is_known = binding.resource_version().is_some();
    binding.metadata.managed_fields = is_known.then(|| vec![ManagedFieldsEntry::default()]);
    let body = serde_json::to_vec(binding).map_err(kube::Error::SerdeError)?;
    let request = if is_known { api.replace(&binding.name_any(), &params, body) } else { api.create(&params, body) };
    let mut request = request.map_err(kube::Error::BuildRequest)?;
    let uri = format!("{}&fieldValidation=Ignore", request.uri()).parse::<Uri>();
    *request.uri_mut() = uri.map_err(|error| kube::Error::HttpError(error.into()))?;
    request.headers_mut().insert(ACCEPT, METADATA_FIRST);
    Ok(request)
}

pub(super) async fn delete(context: &Context, binding: &NamespaceClassBinding) -> Outcome {
    let api: Api<NamespaceClassBinding> = Api::all(context.client.clone());
    let preconditions = Preconditions { uid: binding.uid(), resource_version: binding.resource_version() };
    let params = DeleteParams { preconditions: Some(preconditions), ..DeleteParams::default() };
    match api.delete(&binding.name_any(), &params).await {
        Ok(_) => {
            context.bindings.deleted(binding);
            Outcome::Done
        }
        Err(error) => failed(context, &binding.name_any(), &error).await,
    }
}

/// Handles a failed write. If our version of the binding was outdated, reads it again, and the reconcile starts again.
async fn failed(context: &Context, name: &str, error: &kube::Error) -> Outcome {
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
