//! Turns the events of one watch into messages for the worker, and drops events that change nothing in Git.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
};

use kube::{ResourceExt, api::ApiResource, runtime::watcher::Event};
use nsclass_manifests::identity::LiveId;
use nsclass_runtime::TextObject;
use nsclass_shared::json::is_private_key;
use serde_json::{Value, json};

use super::noise::is_published;
use crate::{
    branch::Message,
    change::{Basis, Change, MAX_LISTED, Resync, Streamed, TargetKey, Unfit, What},
    merge::Origin,
    spec::world::StreamId,
};

/// So many mappings in `managedFields` need as much memory as the largest object when they are parsed.
const MAX_MANAGED_MAPS: usize = 25_000;

/// The existing objects that a rule selects, by name. Each has the hash of what was last sent to the worker, or `None`
/// if the object could not be written.
type Alive = HashMap<String, Option<u64>>;

/// The state of one watch. Of each object only a hash is kept.
pub(crate) struct StreamListing {
    target: TargetKey,
    id: StreamId,
    resource: ApiResource,
    basis: Arc<Basis>,
    alive: Alive,
    list: List,
    /// How many objects the current list has, including those that the scope filter held back.
    listed: Arc<AtomicUsize>,
    key: RandomState,
}

/// A list that is not complete yet.
#[derive(Default)]
struct List {
    /// How many objects arrived.
    count: usize,
    /// The memory that the accepted objects need, in bytes.
    bytes: usize,
    alive: Alive,
    objects: Vec<(LiveId, Arc<Value>)>,
    unselected: Vec<LiveId>,
    refused: Vec<(LiveId, Unfit)>,
}

impl StreamListing {
    /// Creates the state before the first event.
    pub fn new(target: TargetKey, id: StreamId, resource: ApiResource, basis: Arc<Basis>) -> Self {
        let alive = Alive::default();
        let list = List::default();
        let listed = Arc::default();
        let key = RandomState::new();
        Self { target, id, resource, basis, alive, list, listed, key }
    }

    /// Returns a callback that must see every event before the scope filter does.
    pub fn counts(&self) -> impl FnMut(&Event<TextObject>) + Send + 'static {
        let listed = self.listed.clone();
        move |event| match event {
            Event::Init => listed.store(0, Relaxed),
            Event::InitApply(_) => {
                listed.fetch_add(1, Relaxed);
            }
            _ => {}
        }
    }

    /// Whether the current list is complete, because the scope filter held nothing back. Only then are missing objects
    /// deleted ones.
    pub fn is_complete(&self) -> bool {
        self.list.count >= self.listed.load(Relaxed)
    }

    /// Handles an event and returns the message for the worker, if any. There is no message for an incomplete list
    /// (F50), for a change that Git does not contain, such as a status update (F37), or for an object that no rule
    /// has selected, whose document is kept unchanged.
    pub fn take(&mut self, event: Event<TextObject>) -> Option<Message> {
        match event {
            Event::Init => {
                self.list = List::default();
                None
            }
            Event::InitApply(object) => {
                self.list(&object);
                None
            }
            Event::InitDone => Some(Message::Resync(self.resync())),
            Event::Apply(object) => self.apply(&object),
            Event::Delete(object) => {
                let was_selected = self.alive.remove(&object.name_any()).is_some();
                was_selected.then(|| self.change(&object, What::Delete))
            }
        }
    }

    /// Handles an object that was created or changed.
    fn apply(&mut self, object: &TextObject) -> Option<Message> {
        if !self.picks(object) {
            let name = object.name_any();
            let was_selected = self.alive.remove(&name).is_some();
            return was_selected.then(|| self.unselected(&name));
        }

        let value = match self.cleaned(object, MAX_LISTED) {
            Ok((value, _)) => value,
            Err(unfit) => {
                self.alive.insert(object.name_any(), None);
                return Some(self.change(object, What::Refuse(unfit)));
            }
        };

        let hash = Some(self.hash(&value));
        let hash_before = self.alive.insert(object.name_any(), hash);
        if hash_before == Some(hash) {
            return None;
        }
        let value = self.with_state(value, object);
        Some(self.change(object, What::Put(Arc::new(value))))
    }

    fn list(&mut self, object: &TextObject) {
        self.list.count += 1;
        let name = object.name_any();
        let id = self.live_id(&name);
        if !self.picks(object) {
            self.list.unselected.push(id);
            return;
        }

        match self.cleaned(object, MAX_LISTED - self.list.bytes) {
            Ok((value, weight)) => {
                self.list.bytes += weight;
                self.list.alive.insert(name, Some(self.hash(&value)));
                self.list.objects.push((id, Arc::new(self.with_state(value, object))));
            }
            Err(unfit) => {
                self.list.alive.insert(name, None);
                self.list.refused.push((id, unfit));
            }
        }
    }

    fn resync(&mut self) -> Resync {
        let List { alive, objects, unselected, refused, .. } = std::mem::take(&mut self.list);
        self.alive = alive;
        Resync {
            target: self.target.clone(),
            objects,
            unselected,
            refused,
            streamed: vec![Streamed::of(&self.id)],
            basis: Some(self.basis.clone()),
        }
    }

    /// Says that an object is no longer selected, so that its document stays if a later list lacks it.
    fn unselected(&self, name: &str) -> Message {
        let target = self.target.clone();
        let unselected = vec![self.live_id(name)];
        Message::Resync(Resync {
            target,
            unselected,
            objects: vec![],
            refused: vec![],
            streamed: vec![],
            basis: Some(self.basis.clone()),
        })
    }

    fn picks(&self, object: &TextObject) -> bool {
        self.basis.selection.picks(&object.labels()) && !is_published(&self.id.kind, &object.name_any())
    }

    fn change(&self, object: &TextObject, what: What) -> Message {
        Message::Change(Change {
            target: self.target.clone(),
            id: self.live_id(&object.name_any()),
            what,
            uid: object.uid().unwrap_or_default().into(),
            resource_version: object.resource_version().unwrap_or_default().into(),
        })
    }

    fn live_id(&self, name: &str) -> LiveId {
        LiveId {
            group: self.id.kind.group.as_str().into(),
            resource: self.id.kind.resource.as_str().into(),
            namespace: self.id.namespace.as_deref().map(Into::into),
            name: name.into(),
        }
    }

    /// The part of an object that is written to Git. Fails if the object needs more memory than `max_bytes`. Adds
    /// `apiVersion` and `kind`, which items of a list do not have, and its [`Origin`]. Also returns its weight.
    fn cleaned(&self, object: &TextObject, max_bytes: usize) -> Result<(Value, usize), Unfit> {
        let (object, managers) = object.split_managers().map_err(|_| Unfit::Unreadable)?;
        // Managers are kept as text, which is usually much smaller than the parsed object.
        let weight = object.weight().max(managers.iter().map(|entry| entry.get().len()).sum());
        let maps: usize = managers.iter().map(|entry| entry.get().matches("{\"").count()).sum();
        if weight > max_bytes || maps > MAX_MANAGED_MAPS {
            return Err(Unfit::Large);
        }

        let mut value = object.value().map_err(|_| Unfit::Unreadable)?;
        if has_private_key(&value) {
            return Err(Unfit::Key);
        }

        value["apiVersion"] = json!(self.resource.api_version);
        value["kind"] = json!(self.resource.kind);
        let managers = managers.iter().filter_map(|entry| serde_json::from_str::<Value>(entry.get()).ok());
        value["metadata"]["managedFields"] = managers.collect();

        // The worker takes a version with this field for a deletion, and never writes it (F50).
        let mut cleaned = Origin::cleaned(&value);
        if let Some(time) = value["metadata"].get("deletionTimestamp") {
            cleaned["metadata"]["deletionTimestamp"] = time.clone();
        }
        Ok((cleaned, weight))
    }

    /// Keeps `uid` and `resourceVersion` of a Secret, because its document records them (F39). The folder engine
    /// removes them from the manifest.
    fn with_state(&self, mut value: Value, object: &TextObject) -> Value {
        if self.id.kind.group.is_empty() && self.id.kind.resource == "secrets" {
            value["metadata"]["uid"] = json!(object.uid());
            value["metadata"]["resourceVersion"] = json!(object.resource_version());
        }
        value
    }

    fn hash(&self, value: &Value) -> u64 {
        self.key.hash_one(value.to_string())
    }
}

fn has_private_key(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_private_key),
        Value::Object(map) => map.iter().any(|(key, value)| is_private_key(key) || has_private_key(value)),
        _ => false,
    }
}

#[cfg(test)]
mod tests;
