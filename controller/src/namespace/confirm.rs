//! Reads a namespace, its binding and its classes (together a [`Basis`]) directly from the API server.
//!
//! Caches can be outdated, so a reconcile confirms its inputs this way before it removes anything (class.md C53).

use std::sync::Arc;

use kube::{
    Api,
    api::{ApiResource, DynamicObject, ListParams},
};
use nsclass_reconcile::namespace::Basis;
use nsclass_shared::api::NamespaceClass;

use super::{live::live_namespace, observe::ObserveError};
use crate::state::{classes, context::Context};

/// Reads the live basis of the namespace `name`. If a pass has `used` a cached basis, the classes of that basis are
/// read too, so that the caller can compare them.
pub(super) async fn read(context: &Context, name: &str, used: Option<&Basis>) -> Result<Basis, ObserveError> {
    // After a restore of etcd, the API server can return an older state than before. Do not rely on reads while such a
    // restore is suspected (scope.md S12).
    context.scope.timeline().settled().await?;

    let refresh_binding = context.bindings.refresh(&context.client, name);
    let (namespace, ()) = tokio::try_join!(live_namespace(context, name), refresh_binding)?;
    let mut live = Basis::new(namespace, context.bindings.get(name)?);
    // A class can include other classes, so each read can reveal more classes to read.
    while let Some(class_name) = live.missing_class(used) {
        let class = live_class(context, &class_name).await?;
        live.add_class(class_name, class);
    }

    // Check again, because etcd may have been restored during the reads.
    context.scope.timeline().settled().await?;
    Ok(live)
}

/// Reads a class, and keeps the same fields as the cache does. Returns `None` if the class does not exist.
async fn live_class(context: &Context, name: &str) -> Result<Option<Arc<DynamicObject>>, kube::Error> {
    let api = Api::<DynamicObject>::all_with(context.client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
    // The controller may list classes, but not get them.
    let by_name = ListParams::default().fields(&format!("metadata.name={name}"));
    let mut list = match api.list(&by_name).await {
        Ok(list) => list,
        // The CRD is missing, so the class is absent. An absent class causes no deletions (class.md C03).
        Err(kube::Error::Api(status)) if status.code == 404 => return Ok(None),
        Err(error) => return Err(error),
    };

    let Some(mut class) = list.items.pop() else { return Ok(None) };
    classes::slim(&mut class);
    Ok(Some(Arc::new(class)))
}
