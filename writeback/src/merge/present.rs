//! What is true now, when queued changes are written (folders.md F61).

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use nsclass_manifests::identity::LiveId;
use serde_json::Value;

use crate::change::{Resync, Streamed, Unfit, What};

/// The latest state of the queued objects of a target, and what the API server says about their surroundings.
#[derive(Debug, Default)]
pub(crate) struct Present {
    pub(crate) objects: HashMap<LiveId, What>,
    listed: HashSet<Streamed>,
    /// Objects in the version of their documents, if that is not the watched one.
    pub(crate) converted: HashMap<LiveId, Arc<Value>>,
    /// Kind and name of what autoscalers scale in each namespace, or `None` if the operator may not list them.
    pub(crate) autoscaled: HashMap<Arc<str>, Option<Vec<(String, String)>>>,
    /// The UID of each namespace that has lost an object, or `None` if it is gone or being deleted.
    pub(crate) namespaces: HashMap<Arc<str>, Option<String>>,
}

impl Present {
    /// Adds the next change.
    pub(crate) fn change(&mut self, id: &LiveId, what: &What) {
        self.objects.insert(id.clone(), what.clone());
    }

    /// Adds the next list.
    pub(crate) fn list(&mut self, list: &Resync) {
        self.listed.extend(list.streamed.iter().cloned());
        self.objects.retain(|id, _| !list.covers(id));
        self.objects.extend(list.objects.iter().map(|(id, object)| (id.clone(), What::Put(object.clone()))));
        // These exist, and nothing more is known.
        let unread = list.unselected.iter().chain(list.refused.iter().map(|(id, _)| id));
        self.objects.extend(unread.map(|id| (id.clone(), What::Refuse(Unfit::Unreadable))));
    }

    pub(super) fn exists(&self, id: &LiveId) -> bool {
        matches!(self.objects.get(id), Some(What::Put(_) | What::Refuse(_)))
    }

    pub(crate) fn is_gone(&self, id: &LiveId) -> bool {
        !self.exists(id) && (self.objects.contains_key(id) || self.listed.contains(&Streamed::around(id)))
    }

    /// The latest version of an object, if that is not this one.
    pub(super) fn after(&self, id: &LiveId, version: &Arc<Value>) -> Option<&Value> {
        match self.objects.get(id)? {
            What::Put(latest) if !Arc::ptr_eq(latest, version) && !self.converted.contains_key(id) => Some(latest),
            _ => None,
        }
    }

    /// Whether an autoscaler scales the object, if that is known.
    pub(super) fn is_autoscaled(&self, id: &LiveId, object: &Value) -> Option<bool> {
        let Some(all) = id.namespace.as_ref().and_then(|name| self.autoscaled.get(name)) else { return Some(false) };
        Some(all.as_ref()?.iter().any(|(kind, name)| object["kind"] == *kind && **name == *id.name))
    }
}
