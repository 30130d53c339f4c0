//! Writes created and updated live objects into their documents, in a folder that is not an overlay.

use std::sync::Arc;

use serde_json::{Map, Value};

use super::{
    Draft, Existing, Inputs, Refusal, new_file, sealed, variables,
    wanted::{Own, wanted},
};
use crate::{
    edit::{self, Edited},
    field_path::FieldPath,
    identity::{LiveId, NamespaceSource},
    kinds::Scope,
    live,
    path::FolderPath,
    render::Supplied,
    yaml::{self, Document, File, Reader},
};

/// A live object that has a document.
pub(super) struct Put<'l> {
    /// Its index among the changes.
    pub(super) at: usize,
    /// The index of its document.
    pub(super) index: usize,
    /// Its identity.
    pub(super) id: LiveId,
    /// The live object.
    pub(super) live: &'l Value,
}

/// Finds the document of a live object. An object without a document is written to a new file immediately.
pub(super) fn put<'l>(
    inputs: &Inputs<'_>,
    draft: &mut Draft,
    at: usize,
    live: &'l Value,
) -> Result<Option<Put<'l>>, Refusal> {
    let id = identify(inputs, live)?;
    let is_secret = id.group.is_empty() && required_text(live, "kind")? == "Secret";
    if is_secret && !sealed::is_sealed(live) {
        return Err(Refusal::Secret(id.to_string()));
    }
    if let Some(local) = inputs.folder.locals.get(&id) {
        return Err(Refusal::Local { document: inputs.folder.documents[*local].title() });
    }

    match inputs.folder.by_live.get(&id) {
        Some(index) if is_secret => sealed::replace(inputs, draft, *index, id, live).map(|()| None),
        Some(index) => Ok(Some(Put { at, index: *index, id, live })),
        None => new_file::put(inputs, draft, id, live).map(|()| None),
    }
}

fn required_text<'v>(live: &'v Value, key: &'static str) -> Result<&'v str, Refusal> {
    live.get(key).and_then(Value::as_str).filter(|text| !text.is_empty()).ok_or(Refusal::NoObject(key))
}

/// Determines the identity of a live object.
pub(super) fn identify(inputs: &Inputs<'_>, live: &Value) -> Result<LiveId, Refusal> {
    let api_version = required_text(live, "apiVersion")?;
    let kind = required_text(live, "kind")?;
    let group = api_version.split_once('/').map_or("", |(group, _)| group);
    let metadata = live.get("metadata").ok_or(Refusal::NoObject("metadata"))?;
    let name = metadata.get("name").and_then(Value::as_str).ok_or(Refusal::NoObject("metadata.name"))?;
    let namespace = metadata.get("namespace").and_then(Value::as_str).filter(|text| !text.is_empty());

    let info = inputs.kinds.find(group, kind);
    let namespace = match info.map(|info| info.scope) {
        Some(Scope::Cluster) => None,
        Some(Scope::Namespaced) => Some(namespace.ok_or(Refusal::NoObject("metadata.namespace"))?),
        None => namespace,
    };
    Ok(LiveId {
        group: group.into(),
        resource: info.map_or_else(|| Arc::from(kind), |info| info.resource.clone()),
        namespace: namespace.map(Arc::from),
        name: name.into(),
    })
}

/// Writes live objects into the documents of one file. The file is parsed only once, because the changes do not
/// overlap.
pub(super) fn file(
    inputs: &Inputs<'_>,
    draft: &mut Draft,
    path: &FolderPath,
    puts: Vec<Put<'_>>,
    refused: &mut Vec<(usize, Refusal)>,
) {
    let bytes = draft.current(inputs.folder, path).unwrap_or_default();
    // invariant: only valid folders are planned, and all of their files can be parsed.
    let Ok(file) = yaml::parse(&bytes) else { return };

    let mut changes = Vec::new();
    for put in puts {
        match edit_document(inputs, draft, &file, &put) {
            Ok(edited) => {
                changes.extend(edited.changes);
                draft.puts.insert(put.id, edited.live);
            }
            Err(refusal) => refused.push((put.at, refusal)),
        }
    }
    if changes.is_empty() {
        return;
    }

    changes.sort_by_key(|change| change.span);
    let mut text = file.text.to_owned();
    for change in changes.iter().rev() {
        text.replace_range(change.span.range(), &change.text);
    }
    draft.files.insert(path.clone(), Some(text.into_bytes().into()));
}

/// The edit of one document.
struct Written {
    changes: Vec<edit::Change>,
    /// The value to which the document must render.
    live: Value,
}

fn edit_document(inputs: &Inputs<'_>, draft: &mut Draft, file: &File<'_>, put: &Put<'_>) -> Result<Written, Refusal> {
    let folder = inputs.folder;
    let placed = &folder.documents[put.index];
    let record = placed.record();
    let title = placed.title();

    let api_version = required_text(put.live, "apiVersion")?;
    if api_version != &*record.api_version {
        let written = record.api_version.to_string();
        let live = api_version.to_owned();
        return Err(Refusal::Version { document: title, written, live });
    }

    let refused = |reason: edit::Refused| Refusal::Edit { document: title.clone(), reason };
    let number = record.number as usize;
    let refuse_document = |reason| refused(edit::Refused { path: String::new(), position: None, reason });
    let document = file.documents.get(number - 1).ok_or_else(|| refuse_document(edit::Reason::NoDocument(number)))?;
    let unreadable = |error: yaml::ValueError| refuse_document(edit::Reason::Unreadable(error.kind));
    let reader = folder.reader(put.index);
    let value = document.to_value(reader).map_err(unreadable)?;
    let rendered = folder.value(put.index, document).map_err(unreadable)?;

    let supplied = folder.supplied(put.index);
    let live = live::for_document(put.live, Some(&rendered));
    let own = Own {
        title: title.clone(),
        value: &value,
        render: &rendered,
        annotations: &annotations(document),
        supplied: &supplied,
        supplied_by: supplied_by(inputs, put.index),
    };
    let mut wanted = wanted(&live, &own)?;

    let is_literal = inputs.literal.contains(&put.id);
    let mut edited = edit(file, number, &wanted, reader, is_literal, &refused)?;
    let is_explicit = inputs.policy.existing == Existing::Explicit;
    if is_explicit && !edited.changes.is_empty() {
        let has_added_namespace = add_namespace(&mut wanted, &supplied);
        if has_added_namespace {
            edited = edit(file, number, &wanted, reader, is_literal, &refused)?;
        }
    }

    if !edited.changes.is_empty() && !is_literal {
        // The editor keeps each variable in its field, but its value can have moved to another one.
        variables::restore(&title, &value, wanted)?;
    }
    draft.kept.extend(edited.refused.iter().map(|kept| (put.at, refused(kept.clone()))));
    Ok(Written { changes: edited.changes, live })
}

/// Edits the document. Only fields with variables that are substituted later may keep their value (F42).
fn edit(
    file: &File<'_>,
    number: usize,
    wanted: &Value,
    reader: Reader,
    is_literal: bool,
    refused: &impl Fn(edit::Refused) -> Refusal,
) -> Result<Edited, Refusal> {
    let edited = edit::edit(file, number, wanted, reader, is_literal).map_err(refused)?;
    match edited.refused.iter().find(|kept| kept.reason != edit::Reason::SubstitutedValue) {
        Some(reason) => Err(refused(reason.clone())),
        None => Ok(edited),
    }
}

/// Adds the namespace from the context if the document has none (F35). Returns whether it did.
fn add_namespace(wanted: &mut Value, supplied: &Supplied) -> bool {
    let path = FieldPath::keys(&["metadata", "namespace"]);
    match &supplied.namespace {
        Some(namespace) if path.find(wanted).is_none() => path.set(wanted, Value::from(&**namespace)),
        _ => false,
    }
}

/// What sets the fields that the document gets from its context, for messages.
fn supplied_by(inputs: &Inputs<'_>, index: usize) -> String {
    let placed = &inputs.folder.documents[index];
    match (&placed.source, inputs.folder.in_render[index]) {
        (NamespaceSource::Kustomize(path), _) => path.to_string(),
        (_, Some((render, _))) => {
            let root = inputs.folder.renders[render].root;
            inputs.folder.graph.path(root).to_string()
        }
        _ => "the target's namespaceContext".to_owned(),
    }
}

/// The text of each annotation as written.
fn annotations(document: &Document<'_>) -> Map<String, Value> {
    let written = document.root.at(&["metadata", "annotations"]).and_then(|node| node.as_mapping());
    let entries = written.into_iter().flat_map(|mapping| &mapping.entries);
    entries.filter_map(|entry| Some((entry.key.as_str()?.to_owned(), Value::from(entry.value.as_str()?)))).collect()
}
