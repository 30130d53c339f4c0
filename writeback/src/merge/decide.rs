//! Turns a batch of live objects into the changes that are written.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use nsclass_manifests::{folder::Folder, identity::LiveId};
use serde_json::Value;

use super::{
    agreed::{Agreed, Conflict},
    deletions,
    key::Key,
    object::{compare, document_hash, is_secret},
    options::Inputs,
    record::Record,
};
use crate::change::{
    Prune, What,
    batch::{Step, Work},
};

/// The decision about a batch.
#[derive(Default)]
pub(crate) struct Decided {
    /// What to write, with at most one step for each object.
    pub(crate) steps: Vec<Step>,
    /// The objects whose live state replaces a commit.
    pub(crate) overwritten: HashSet<LiveId>,
    /// Whether Git stays somewhere although the live object differs. A newer commit could explain that.
    pub(crate) differs: bool,
    before: Agreed,
    after: Agreed,
}

/// Decides what to write of a batch.
pub(crate) fn decide(inputs: &Inputs<'_>, agreed: Agreed, work: &Work) -> Decided {
    let out = Decided { before: agreed.clone(), after: agreed, ..Decided::default() };
    let mut decider = Decider { inputs, documents: Documents::new(inputs.folder), out };
    match work {
        Work::Changes(steps) => decider.all(steps.iter().map(|step| (&step.id, step.what.clone())), false),
        Work::Resync(list) => {
            decider.all(list.objects.iter().map(|(id, object)| (id, What::Put(object.clone()))), true);
            decider.all(list.refused.iter().map(|(id, unfit)| (id, What::Refuse(*unfit))), true);
            let deleted = deletions::find(inputs, &mut decider.out.after, list);
            decider.all(deleted.iter().map(|id| (id, What::Delete)), true);
        }
    }
    decider.out
}

impl Decided {
    /// The agreed state after the steps were written to `folder`. The changes of refused objects stay open.
    pub(crate) fn agreed(&self, key: &Key, folder: &Folder, refused: &HashSet<&LiveId>) -> Agreed {
        let (mut agreed, mut documents) = (self.after.clone(), Documents::new(folder));
        for Step { id, .. } in &self.steps {
            let mut hash = || documents.take(id).map(|document| document_hash(key, &document));
            if refused.contains(id) {
                let seen = || hash().map(|document| Record { document, ..Record::default() });
                agreed.set(id, self.before.records.get(id).cloned().or_else(seen));
            } else if is_secret(id) {
                agreed.update(id, |record| record.document = hash().unwrap_or_default());
            }
        }
        agreed
    }
}

/// The rendered documents of a folder. Only those of one file are in memory.
struct Documents<'f> {
    folder: &'f Folder,
    parsed: HashMap<&'f LiveId, Value>,
}

impl<'f> Documents<'f> {
    fn new(folder: &'f Folder) -> Self {
        Self { folder, parsed: HashMap::new() }
    }

    fn take(&mut self, id: &LiveId) -> Option<Value> {
        let folder = self.folder;
        if !self.parsed.contains_key(id) {
            let values = folder.values(&folder.find(id)?.file.path).ok()?.into_iter();
            self.parsed =
                values.filter_map(|(at, value)| Some((folder.documents()[at].live.as_ref()?, value))).collect();
        }
        self.parsed.remove(id)
    }
}

struct Decider<'a> {
    inputs: &'a Inputs<'a>,
    documents: Documents<'a>,
    out: Decided,
}

impl Decider<'_> {
    fn all<'i>(&mut self, changes: impl Iterator<Item = (&'i LiveId, What)>, is_listed: bool) {
        let folder = self.inputs.folder;
        let mut changes: Vec<_> = changes.collect();
        // By file, so that each is parsed once. The changes of an object keep their order.
        changes.sort_by_cached_key(|(id, _)| (folder.find(id).map(|placed| &placed.file.path), *id));
        for changes in changes.chunk_by(|one, next| one.0 == next.0) {
            self.object(changes[0].0, changes, is_listed);
        }
    }

    /// Merges every version of an object, because a person's change can be followed by that of an applier.
    fn object(&mut self, id: &LiveId, changes: &[(&LiveId, What)], is_listed: bool) {
        let mut document = self.documents.take(id);
        let mut step = None;
        for (at, (_, what)) in changes.iter().enumerate() {
            self.out.after.clear_findings(id);
            match what {
                What::Put(object) => step = self.put(id, object, &mut document, is_listed).or(step),
                // An object that is deleted and created again was replaced, and keeps its document.
                _ if at + 1 < changes.len() && document.is_some() => {}
                What::Delete if !self.delete(id, document.as_ref(), is_listed) => {}
                What::Delete | What::Refuse(_) => step = Some(what.clone()),
            }
        }
        self.out.steps.extend(step.map(|what| Step { id: id.clone(), what }));
    }

    /// Updates the document, and returns what to write if it has changed.
    fn put(&mut self, id: &LiveId, object: &Value, document: &mut Option<Value>, is_listed: bool) -> Option<What> {
        let record = self.out.after.records.get(id);
        let mut outcome = compare(self.inputs, id, object, document.as_ref(), record, is_listed);
        if outcome.overwrites && record.is_some() {
            self.out.overwritten.insert(id.clone());
        }
        if let (Some(record), Some(new), true) = (&mut outcome.record, &outcome.write, is_secret(id)) {
            record.document = document_hash(self.inputs.key, new);
        }
        self.out.differs |= outcome.differs;
        self.out.after.set(id, outcome.record);
        if let Some(conflict) = outcome.conflict {
            self.out.after.conflicts.insert_mut(id.clone(), conflict);
        }
        let new = document.insert(outcome.write?);
        Some(What::Put(Arc::new(outcome.substituted.unwrap_or_else(|| new.clone()))))
    }

    /// Whether the document of a deleted object is removed (F50).
    fn delete(&mut self, id: &LiveId, document: Option<&Value>, is_listed: bool) -> bool {
        let record = self.out.after.records.get(id).cloned();
        self.out.after.set(id, None);
        let Some(document) = document.filter(|_| self.inputs.prune != Prune::Never) else { return false };
        let options = self.inputs.options;
        // Without a record, the document is newer than the object, unless a list has found that it is an old orphan.
        let Some(record) = record else { return is_listed || options.is_mirror };
        let hash = document_hash(self.inputs.key, document);
        let is_unchanged = hash == record.document || hash == record.root().live;
        if record.is_held && !options.is_mirror || !is_unchanged && !options.keeps_live() {
            self.out.after.set(id, Some(record));
            self.out.after.conflicts.insert_mut(id.clone(), Conflict::ObjectDeleted);
            self.out.differs = true;
            return false;
        }
        if !is_unchanged {
            self.out.overwritten.insert(id.clone());
        }
        true
    }
}
