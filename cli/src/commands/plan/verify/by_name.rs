//! Reads the objects of a class in many namespaces. Most have the same name everywhere, so one list gives them all.

use std::{
    cell::RefCell,
    collections::{BTreeMap, HashMap},
    rc::Rc,
};

use anyhow::Result;
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, TypeMeta},
};
use nsclass_shared::identity::ObjectIdentity;
use tokio::sync::OnceCell;

use crate::{
    cluster::{named_with_managers, with_managers},
    pages::{FEW, ignore_not_found},
};

/// The objects of one kind and name by their namespace, or `None` if they cannot be listed.
type Listed = Option<BTreeMap<Option<String>, DynamicObject>>;

#[derive(Default)]
pub(super) struct ObjectsByName(RefCell<HashMap<(ApiResource, String), Reads>>);

#[derive(Clone, Default)]
struct Reads {
    count: usize,
    list: Rc<OnceCell<Listed>>,
}

impl ObjectsByName {
    /// The object with its `managedFields`. `api` is for its namespace. The first few of a name are read one by one,
    /// and so are all if the list is refused.
    pub(super) async fn read(
        &self,
        client: &Client,
        api: &Api<DynamicObject>,
        resource: &ApiResource,
        object: &ObjectIdentity,
    ) -> Result<Option<DynamicObject>> {
        let reads = self.count_read(resource, &object.name);
        if reads.count > FEW
            && let Some(listed) = reads.list.get_or_init(|| list(client, resource, &object.name)).await
        {
            return Ok(listed.get(&object.namespace).cloned());
        }
        ignore_not_found(with_managers(client, api, &object.name).await)
    }

    fn count_read(&self, resource: &ApiResource, name: &str) -> Reads {
        let mut all = self.0.borrow_mut();
        let reads = all.entry((resource.clone(), name.to_owned())).or_default();
        reads.count += 1;
        reads.clone()
    }
}

async fn list(client: &Client, resource: &ApiResource, name: &str) -> Listed {
    let objects = named_with_managers(client, &Api::all_with(client.clone(), resource), name).await.ok()?;
    // The items of a list lack their type. An aggregated API server can ignore the selector.
    let types = TypeMeta { api_version: resource.api_version.clone(), kind: resource.kind.clone() };
    let named = objects.into_iter().filter(|object| object.metadata.name.as_deref() == Some(name));
    let with_type = named.map(|object| DynamicObject { types: Some(types.clone()), ..object });
    Some(with_type.map(|object| (object.metadata.namespace.clone(), object)).collect())
}
