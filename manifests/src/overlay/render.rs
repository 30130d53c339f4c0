//! The output of kustomize.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::{
    identity::Identity,
    path::FolderPath,
    yaml::{self, Reader},
};

/// The annotation with the file that an object comes from.
const ORIGIN: &str = "config.kubernetes.io/origin";

/// The objects of an application, by identity.
pub type Objects = BTreeMap<Identity, Rendered>;

/// One object.
#[derive(Debug, Clone, PartialEq)]
pub struct Rendered {
    /// The file in the repository with its document. `None` if kustomize generates it.
    pub(crate) origin: Option<FolderPath>,
    /// Its position in the output, which is in the order of the files.
    pub(crate) position: usize,
    /// The object.
    pub(crate) value: Value,
}

/// Reads the output. `copy` is the directory of the repository's copy, which origins begin with.
pub(super) fn objects(printed: &str, copy: &str) -> Result<Objects, String> {
    let unreadable = |error: String| format!("the output of kustomize cannot be read: {error}");
    let file = yaml::parse(printed.as_bytes()).map_err(|error| unreadable(error.to_string()))?;
    let mut objects = Objects::new();
    for document in file.documents.iter().filter(|document| !document.is_empty()) {
        let mut value = document.to_value(Reader::Kubernetes).map_err(|error| unreadable(error.to_string()))?;
        let origin = take_origin(&mut value).and_then(|origin| {
            let path = origin.lines().find_map(|line| line.strip_prefix("path: "))?;
            FolderPath::new(path.strip_prefix(copy)?.strip_prefix('/')?).ok()
        });
        let identity = identity(&value).ok_or_else(|| unreadable("an object has no name".to_owned()))?;
        objects.insert(identity, Rendered { origin, position: document.number, value });
    }
    Ok(objects)
}

fn take_origin(value: &mut Value) -> Option<String> {
    let metadata = value.get_mut("metadata")?.as_object_mut()?;
    let annotations = metadata.get_mut("annotations")?.as_object_mut()?;
    let origin = annotations.remove(ORIGIN);
    if annotations.is_empty() {
        metadata.remove("annotations");
    }
    origin?.as_str().map(str::to_owned)
}

/// The identity of an object or a document, as it is written.
pub(crate) fn identity(value: &Value) -> Option<Identity> {
    let text = |value: &Map<String, Value>, key: &str| value.get(key).and_then(Value::as_str).map(Into::into);
    let object = value.as_object()?;
    let metadata = value.get("metadata")?.as_object()?;
    Some(Identity {
        api_version: text(object, "apiVersion")?,
        kind: text(object, "kind")?,
        namespace: text(metadata, "namespace").filter(|namespace: &std::sync::Arc<str>| !namespace.is_empty()),
        name: text(metadata, "name")?,
    })
}
