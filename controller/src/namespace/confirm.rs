//! Reads what a plan rests on from the API server, before anything is taken away (class.md C53).

use std::sync::Arc;

use kube::{
    Api,
    api::{ApiResource, DynamicObject, ListParams},
};
use nsclass_shared::{api::v1alpha1::NamespaceClass, wanted::Basis};

use super::observe::{ObserveError, live_namespace};
use crate::state::{classes, context::Context};

/// The namespace, its binding and its classes as they are, and the classes of the basis that a plan has `used`.
pub(super) async fn read(context: &Context, name: &str, used: Option<&Basis>) -> Result<Basis, ObserveError> {
    // Reads prove nothing while the cluster may have gone back in time (scope.md S12). That doubt can also begin during them.
    context.scope.timeline().settled().await?;
    let binding = context.bindings.refresh(&context.client, name);
    let (namespace, ()) = tokio::try_join!(live_namespace(context, name), binding)?;
    let mut live = Basis::new(namespace, context.bindings.get(name)?);
    let api = Api::<DynamicObject>::all_with(context.client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
    while let Some(name) = live.missing_class(used) {
        // The controller may list classes, but not get them.
        let mut class = match api.list(&ListParams::default().fields(&format!("metadata.name={name}"))).await {
            // Without its CRD a class is absent too, and that deletes nothing (class.md C03).
            Err(kube::Error::Api(status)) if status.code == 404 => None,
            listed => listed?.items.pop(),
        };
        class.iter_mut().for_each(classes::slim);
        live.add_class(name, class.map(Arc::new));
    }
    context.scope.timeline().settled().await?;
    Ok(live)
}
