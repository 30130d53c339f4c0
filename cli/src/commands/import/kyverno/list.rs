//! Lists objects in the cluster, without their content.

use anyhow::{Context, Result};
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, ListParams},
};
use nsclass_shared::{class::parse::copy::Source, scope::Selector};

use crate::{cluster::block_on, connection::connect, pages};

/// The names of the Secrets or `ConfigMap`s in a namespace that match a selector.
pub(super) fn names(kind: &str, namespace: &str, selector: &Selector) -> Result<Vec<String>> {
    let resource = Source::resource_of(kind);
    block_on(async {
        let api = Api::<DynamicObject>::namespaced_with(connect().await?, namespace, &resource);
        let matching =
            |page: ListParams| if selector.is_everything() { page } else { page.labels(&selector.to_string()) };
        let found = pages::all(async |page| api.list_metadata(&matching(page)).await).await;
        let found = found.with_context(|| format!("cannot list {} in namespace {namespace}", resource.plural))?;
        Ok(found.iter().map(ResourceExt::name_any).collect())
    })
}
