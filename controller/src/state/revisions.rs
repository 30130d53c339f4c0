//! Keeps the revisions of classes as `ControllerRevision`s in the operator's namespace (class.md C71).
//!
//! A revision has the specs of the class and of all classes that it includes. It has no owner reference, so that a class that
//! is created again finds its history.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{Arc, Mutex},
};

use k8s_openapi::{api::apps::v1::ControllerRevision, apimachinery::pkg::runtime::RawExtension};
use kube::{
    Api, Client, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::{
    api::Revision,
    mutex::lock,
    names::{FIELD_MANAGER, MANAGED_BY_LABEL, REVISION_LABEL},
    runtime::Unscoped,
    wanted::{Parts, parse_revision},
};
use serde_json::{Value, json};

/// How many revisions of a class are kept besides those that namespaces have.
const KEPT: usize = 10;

/// Reads and writes the revisions of classes.
pub struct Revisions {
    client: Client,
    /// Those that were read, by the name of the object.
    read: Mutex<HashMap<String, Arc<Parts>>>,
}

impl Revisions {
    /// Reads and writes with this client.
    pub fn new(client: Client) -> Self {
        Self { client, read: Mutex::default() }
    }

    /// A revision of a class, or `None` if somebody deleted it.
    ///
    /// # Errors
    /// A request failed.
    pub async fn get(&self, place: &str, class: &str, revision: Revision) -> Result<Option<Arc<Parts>>, kube::Error> {
        let name = revision.object_name(class);
        if let Some(known) = lock(&self.read).get(&name) {
            return Ok(Some(known.clone()));
        }
        let found = self.api(place).get_opt(&name).await?;
        let Some(Value::Object(specs)) = found.and_then(|found| found.data).map(|data| data.0) else { return Ok(None) };
        let parts = Arc::new(parse_revision(&specs));
        lock(&self.read).insert(name, parts.clone());
        Ok(Some(parts))
    }

    /// Records `specs` as the last revision of a class. Deletes old revisions, except those that are `used`.
    ///
    /// # Errors
    /// A request failed.
    pub async fn record(
        &self,
        place: &str,
        class: &str,
        revision: Revision,
        specs: &BTreeMap<String, Value>,
        used: &BTreeSet<Revision>,
    ) -> Result<(), kube::Error> {
        let (api, name) = (self.api(place), revision.object_name(class));
        let mut all = api.list(&ListParams::default().labels(&format!("{REVISION_LABEL}={class}"))).await?.items;
        all.sort_by_key(|other| other.revision);
        let last = all.last().map_or(0, |last| last.revision);
        match all.iter().find(|other| other.name_any() == name) {
            Some(found) if found.revision == last => {}
            // An earlier revision is the last one again.
            Some(_) => {
                let params = PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
                api.patch(&name, &params, &Patch::Merge(json!({ "revision": last + 1 }))).await?;
            }
            None => {
                let mut new = ControllerRevision { revision: last + 1, ..ControllerRevision::default() };
                new.metadata.name = Some(name.clone());
                let labels = [(REVISION_LABEL, class), (MANAGED_BY_LABEL, "nsclass")];
                new.metadata.labels = Some(labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into());
                new.data = Some(RawExtension(json!(specs)));
                api.create(&PostParams::default(), &new).await?;
            }
        }
        let used: BTreeSet<String> = used.iter().map(|revision| revision.object_name(class)).collect();
        let old = all.iter().rev().map(ResourceExt::name_any).filter(|other| *other != name).skip(KEPT - 1);
        for old in old.filter(|old| !used.contains(old)) {
            lock(&self.read).remove(&old);
            match api.delete(&old, &DeleteParams::default()).await {
                Err(kube::Error::Api(status)) if status.code == 404 => {}
                answer => drop(answer?),
            }
        }
        Ok(())
    }

    fn api(&self, namespace: &str) -> Api<ControllerRevision> {
        Unscoped::OwnNamespace.api(self.client.clone(), namespace)
    }
}
