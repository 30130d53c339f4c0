//! Tries refused objects again together if they have the same image (folders.md F73). Objects that share an entry of
//! `images` can only change at once, but people edit them one after the other.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use nsclass_manifests::identity::LiveId;
use serde_json::Value;

use crate::{
    change::{
        What,
        batch::{Batch, Step},
    },
    report::RefusedObject,
};

/// The most objects that are kept for one target.
const MAX_KEPT: usize = 100;

/// The latest versions of the objects with images that an overlay has refused.
#[derive(Debug, Default)]
pub(crate) struct SharedImages {
    kept: BTreeMap<LiveId, Arc<Value>>,
    /// Those that are to be tried again.
    due: BTreeSet<LiveId>,
}

impl SharedImages {
    /// Learns from a batch that was planned. `refused` has the refusals of all batches so far.
    pub(crate) fn note(&mut self, batch: &Batch, refused: &BTreeMap<LiveId, RefusedObject>) {
        let is_refused = |id: &LiveId| refused.get(id).is_some_and(|refusal| refusal.category == "overlay");
        let ids = batch.ids();
        self.kept.retain(|id, _| is_refused(id) && !ids.contains(id));
        let new: BTreeMap<_, _> =
            batch.versions().filter(|(id, object)| is_refused(id) && !images(object).is_empty()).collect();
        let of_new: BTreeSet<&str> = new.values().flat_map(|object| images(object)).collect();
        let others: Vec<_> = self.kept.iter().filter(|(_, object)| !images(object).is_disjoint(&of_new)).collect();
        // Each attempt has more objects than the one before it, so they end.
        if !others.is_empty() {
            self.due.extend(others.into_iter().map(|(id, _)| id).chain(new.keys().copied()).cloned());
        }
        // The object that disagreed may be gone.
        if batch.steps().iter().any(|step| matches!(step.what, What::Delete)) {
            self.due.extend(self.kept.keys().cloned());
        }
        let room = MAX_KEPT.saturating_sub(self.kept.len());
        if new.len() > room {
            self.due.clear();
        }
        self.kept.extend(new.into_iter().take(room).map(|(id, object)| (id.clone(), object.clone())));
    }

    /// The changes to try again.
    pub(crate) fn take_due(&mut self) -> Vec<Step> {
        let step = |id| Some(Step { what: What::Put(self.kept.get(&id)?.clone()), id, seen: None });
        std::mem::take(&mut self.due).into_iter().filter_map(step).collect()
    }
}

fn images(value: &Value) -> BTreeSet<&str> {
    let inner =
        value.as_array().into_iter().flatten().chain(value.as_object().into_iter().flat_map(|map| map.values()));
    inner.flat_map(images).chain(value["image"].as_str()).collect()
}
