//! Predicts the output of kustomize 5.8.2 for the supported subset (folders.md F16-F19).

use std::sync::Arc;

use serde_json::{Map, Value};

use crate::{
    field_path::FieldPath,
    graph::NodeId,
    kustomize::annotations,
    yaml::{Document, Reader, ValueError},
};

/// The output of kustomize for one root kustomization.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rendered {
    /// The kustomization, which no other one lists.
    pub root: NodeId,
    /// In the order in which kustomize reads them.
    pub documents: Vec<RenderedDocument>,
}

/// One document in the output of kustomize.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenderedDocument {
    /// The index of the document in [`crate::folder::Folder::documents`].
    pub index: usize,
    /// The fields that its context sets.
    pub supplied: Supplied,
    /// Whether kustomize omits it from the output (F18).
    pub is_dropped: bool,
}

/// The fields that the context of a document sets. They override the values in the document.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Supplied {
    /// `metadata.namespace`.
    pub(crate) namespace: Option<Arc<str>>,
    /// Other fields, by path (F17).
    pub(crate) fields: Vec<(FieldPath, Arc<str>)>,
}

impl Supplied {
    /// All fields, `metadata.namespace` first.
    pub(crate) fn all(&self) -> impl Iterator<Item = (FieldPath, &Arc<str>)> {
        let namespace = self.namespace.iter().map(|value| (FieldPath::keys(&["metadata", "namespace"]), value));
        namespace.chain(self.fields.iter().map(|(path, value)| (path.clone(), value)))
    }

    /// Sets the fields in the value of a document.
    pub(crate) fn apply(&self, value: &mut Value) {
        for (path, text) in self.all() {
            path.set(value, Value::String(text.to_string()));
        }
    }
}

/// The document as kustomize outputs it.
///
/// # Errors
/// [`ValueError`] if kustomize would refuse a value. Such documents make the folder invalid.
pub fn render(document: &Document<'_>, supplied: &Supplied) -> Result<Value, ValueError> {
    let mut value = document.to_value(Reader::Kustomize)?;
    normalize_annotations(document, &mut value);
    supplied.apply(&mut value);
    Ok(value)
}

/// Converts the annotations as kustomize does: removes its own, makes strings of all others, and removes an empty
/// mapping.
fn normalize_annotations(document: &Document<'_>, value: &mut Value) {
    let Some(metadata) = value.get_mut("metadata").and_then(Value::as_object_mut) else { return };
    let Some(found) = metadata.remove("annotations") else { return };
    let written = document.root.at(&["metadata", "annotations"]);
    let texts: Map<String, Value> = found
        .as_object()
        .into_iter()
        .flatten()
        .filter(|(key, _)| !annotations::is_dropped(key))
        .map(|(key, value)| (key.clone(), Value::String(text(value, written.and_then(|map| map.get(key)?.as_str())))))
        .collect();
    if !texts.is_empty() {
        metadata.insert("annotations".to_owned(), Value::Object(texts));
    }
}

/// The text of an annotation as it is written. If it is an alias, the text of its value.
fn text(value: &Value, written: Option<&str>) -> String {
    match (written, value) {
        (Some(text), _) => text.to_owned(),
        (None, Value::String(text)) => text.clone(),
        (None, value) => value.to_string(),
    }
}
