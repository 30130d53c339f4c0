//! Finds the changes of a refused object that its document lacks (folders.md F73).

use std::collections::BTreeSet;

use nsclass_manifests::{folder::Folder, identity::LiveId, live::means_the_same};
use serde_json::Value;

use super::{
    decide::Decided,
    documents::{Documents, content, is_secret},
    shape::{PathStep, Shape, display, is_replicas},
};
use crate::change::What;

/// The fields of one object that were to be written.
#[derive(Default)]
pub(crate) struct Unwritten(Vec<Vec<PathStep>>);

impl Unwritten {
    /// Has no fields for an object that is new or deleted, and none for a Secret, whose keys must stay hidden.
    pub(crate) fn of(decided: &Decided, folder: &Folder, id: &LiveId) -> Self {
        let mut unwritten = Self::default();
        if !is_secret(id)
            && let Some(What::Put(wanted)) = decided.steps.iter().find(|step| step.id == *id).map(|step| &step.what)
            && let Some(document) = Documents::new(folder).take(id)
        {
            let mut wanted = content(Value::clone(wanted));
            if let Some(metadata) = wanted["metadata"].as_object_mut() {
                metadata.remove("managedFields");
            }
            unwritten.compare(&mut Vec::new(), Some(&content(document)), Some(&wanted));
        }
        unwritten
    }

    fn compare(&mut self, path: &mut Vec<PathStep>, document: Option<&Value>, wanted: Option<&Value>) {
        if means_the_same(document, wanted) {
            return;
        }
        let (Some(shape), Some(_), Some(_)) = (Shape::of(&[document, wanted]), document, wanted) else {
            return self.0.push(path.clone());
        };
        let [document, wanted] = [document, wanted].map(|side| shape.children(side));
        for name in document.names.iter().chain(&wanted.names).collect::<BTreeSet<_>>() {
            path.push(wanted.step(shape, name));
            self.compare(path, document.get(name), wanted.get(name));
            path.pop();
        }
    }

    pub(crate) fn has_replicas(&self) -> bool {
        self.0.iter().any(|path| is_replicas(path))
    }

    pub(crate) fn paths(&self) -> Vec<String> {
        self.0.iter().map(|path| display(path)).collect()
    }
}
