//! Reads the documents of a folder.

use std::collections::HashMap;

use nsclass_manifests::{field_path::FieldPath, folder::Folder, identity::LiveId};
use serde_json::Value;

use super::{key::Key, record::ROOT};

/// The fields that identify an object. They are not merged.
pub(super) const IDENTITY: [&[&str]; 4] =
    [&["apiVersion"], &["kind"], &["metadata", "name"], &["metadata", "namespace"]];

/// The rendered documents of a folder. Only those of one file are in memory.
pub(super) struct Documents<'f> {
    folder: &'f Folder,
    parsed: HashMap<&'f LiveId, Value>,
}

impl<'f> Documents<'f> {
    pub(super) fn new(folder: &'f Folder) -> Self {
        Self { folder, parsed: HashMap::new() }
    }

    pub(super) fn take(&mut self, id: &LiveId) -> Option<Value> {
        let folder = self.folder;
        if !self.parsed.contains_key(id) {
            let values = folder.values(&folder.find(id)?.file.path).ok()?.into_iter();
            self.parsed =
                values.filter_map(|(at, value)| Some((folder.documents()[at].live.as_ref()?, value))).collect();
        }
        self.parsed.remove(id)
    }
}

pub(super) fn content(mut object: Value) -> Value {
    for path in IDENTITY {
        FieldPath::keys(path).remove(&mut object);
    }
    object
}

/// The hash of a document, for the agreed state.
pub(super) fn document_hash(key: &Key, document: &Value) -> u64 {
    key.value(ROOT, Some(&content(document.clone())))
}

/// Whether the document of this object is encrypted, so that its fields cannot be compared.
pub(crate) fn is_secret(id: &LiveId) -> bool {
    id.group.is_empty() && &*id.resource == "secrets"
}

/// The hashes of the kustomizations that include the document of an object, from the inside out.
pub(super) fn includers(key: &Key, folder: &Folder, id: &LiveId) -> Vec<u64> {
    let graph = folder.graph();
    let first = folder.find(id).and_then(|placed| placed.named_by);
    let chain = std::iter::successors(first, |node| graph.node(*node).parents.first().copied());
    chain.map(|node| key.text(ROOT, graph.node(node).directory.as_str())).collect()
}

/// Whether the object has a document in a file that the kustomization beside or above it does not deploy.
pub(super) fn is_unlisted(folder: &Folder, id: &LiveId) -> bool {
    let Some(placed) = folder.find(id) else { return false };
    !folder.is_overlay() && placed.named_by.is_none() && folder.graph().nearest(&placed.file.path.parent()).is_some()
}
