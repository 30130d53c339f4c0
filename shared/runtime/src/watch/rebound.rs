//! Gives an [`Api`] another client. kube creates an `Api` only from a type, so this type carries the path.

use std::borrow::Cow;

use kube::{Api, Client, Resource, api::ObjectMeta, runtime::watcher::Event};
use serde::Deserialize;

/// An object of type `K`, whose dynamic type is the path of its collection.
#[derive(Clone, Debug, Deserialize)]
#[serde(transparent)]
pub(super) struct Rebound<K>(K);

impl<K: Resource> Rebound<K> {
    pub(super) fn api(api: Api<K>, wrap: impl FnOnce(Client) -> Client) -> Api<Self> {
        let path = api.resource_url().to_owned();
        Api::all_with(wrap(api.into_client()), &path)
    }

    pub(super) fn event(event: Event<Self>) -> Event<K> {
        match event {
            Event::Apply(object) => Event::Apply(object.0),
            Event::Delete(object) => Event::Delete(object.0),
            Event::Init => Event::Init,
            Event::InitApply(object) => Event::InitApply(object.0),
            Event::InitDone => Event::InitDone,
        }
    }
}

/// Lists and watches use only the path, not the names that it consists of.
impl<K: Resource> Resource for Rebound<K> {
    type DynamicType = String;
    type Scope = K::Scope;

    fn url_path(path: &String, _: Option<&str>) -> String {
        path.clone()
    }

    fn metadata_api() -> bool {
        K::metadata_api()
    }

    fn meta(&self) -> &ObjectMeta {
        self.0.meta()
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        self.0.meta_mut()
    }

    fn kind(_: &String) -> Cow<'_, str> {
        Cow::default()
    }

    fn group(_: &String) -> Cow<'_, str> {
        Cow::default()
    }

    fn version(_: &String) -> Cow<'_, str> {
        Cow::default()
    }

    fn plural(_: &String) -> Cow<'_, str> {
        Cow::default()
    }
}
