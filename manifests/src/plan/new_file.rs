//! Writes an object without a document to a new file, such as `shop/apps/deployments/web.yaml` (folders.md F35).

use serde_json::Value;

use super::{Draft, Inputs, NewFiles, Refusal, sealed};
use crate::{
    edit,
    field_path::FieldPath,
    graph::{Node, NodeId},
    identity::{LiveId, UnusablePart},
    live,
    path::FolderPath,
    verdict::{Finding, Reason},
    yaml,
};

/// Writes an object that has no document to a new file (F35).
pub(super) fn put(inputs: &Inputs<'_>, draft: &mut Draft, id: LiveId, live: &Value) -> Result<(), Refusal> {
    let kind = live.get("kind").and_then(Value::as_str).unwrap_or_default();
    if inputs.kinds.find(&id.group, kind).is_none() {
        return Err(Refusal::UnknownKind(kind.to_owned()));
    }

    // The message authentication code of an encrypted Secret covers all of its fields, so they must stay.
    let is_sealed = sealed::stamp(live).is_some();
    let cleaned = if is_sealed { live::clean(live, None) } else { live::for_document(live, None) };

    let context = if inputs.policy.new_files == NewFiles::Contextual { kustomization_for(inputs, &id) } else { None };
    let path = free_path(inputs, draft, context, &id)?;

    let mut value = cleaned.clone();
    if let Some(context) = context {
        let graph = &inputs.folder.graph;
        let nearest = graph.nearest(&path.parent()).unwrap_or(context);
        let is_assigned = !graph.node(nearest).context.namespaces.is_empty();
        if !is_sealed && (is_assigned || is_implied(inputs, &id)) {
            FieldPath::keys(&["metadata", "namespace"]).remove(&mut value);
        }
        register(inputs, draft, nearest, &id, &path)?;
    } else if let Some(near) = nearest_kustomization(inputs, &path) {
        let what = format!("{id} is written to this file, but {near} does not list the file and does not deploy it");
        draft.notes.push(Finding::new(
            &path,
            Reason::NotDeployed,
            what,
            format!("list it in {near} if it should be deployed"),
        ));
    }

    draft.files.insert(path, Some(edit::new_file(&value).into_bytes().into()));
    draft.puts.insert(id, cleaned);
    Ok(())
}

/// The kustomization nearest to a new file.
fn nearest_kustomization(inputs: &Inputs<'_>, path: &FolderPath) -> Option<FolderPath> {
    let graph = &inputs.folder.graph;
    let id = graph.nearest(&path.parent()).or_else(|| graph.roots().first().copied())?;
    Some(graph.path(id).clone())
}

/// Whether the target's `namespaceContext` supplies the namespace, and no other document states it.
pub(super) fn is_implied(inputs: &Inputs<'_>, id: &LiveId) -> bool {
    inputs.options.fixed == id.namespace
        && inputs.folder.documents.iter().all(|placed| placed.record().namespace != id.namespace)
}

/// Whether the object keeps its namespace in this kustomization.
fn keeps_namespace(inputs: &Inputs<'_>, node: NodeId, id: &LiveId) -> bool {
    let assigned = &inputs.folder.graph.node(node).context.namespaces;
    id.namespace.as_ref().is_none_or(|namespace| assigned.iter().all(|(own, _)| own == namespace))
}

/// The kustomization for a new object: the only one that assigns its namespace, or else that of the folder itself, or
/// else the only outermost one in which it keeps its namespace.
fn kustomization_for(inputs: &Inputs<'_>, id: &LiveId) -> Option<NodeId> {
    let graph = &inputs.folder.graph;
    let only = |test: &dyn Fn(&Node) -> bool| {
        let all = (0..).map(NodeId).zip(&graph.nodes);
        let mut found = all.filter(|(at, node)| test(node) && keeps_namespace(inputs, *at, id)).map(|(at, _)| at);
        let first = found.next()?;
        if found.next().is_some() { None } else { Some(first) }
    };
    only(&|node| id.namespace.is_some() && node.namespace().is_some())
        .or_else(|| only(&|node| node.directory.is_root()))
        .or_else(|| only(&|node| node.parents.is_empty()))
}

/// The path of the file for a new object.
pub(super) fn path(directory: FolderPath, id: &LiveId) -> Result<FolderPath, Refusal> {
    id.default_file(directory).map_err(|UnusablePart { directory, part }| Refusal::NewFile {
        path: directory,
        what: format!("{part:?} cannot be part of a path; write the document by hand"),
    })
}

/// The refusal for a path that is in use.
pub(super) fn taken(path: FolderPath, id: &LiveId) -> Refusal {
    Refusal::NewFile { path, what: format!("this path is needed for {id}, but it already exists; move what is there") }
}

/// The path of the new file, if it is free and would be scanned.
fn free_path(inputs: &Inputs<'_>, draft: &Draft, context: Option<NodeId>, id: &LiveId) -> Result<FolderPath, Refusal> {
    let directory = context.map_or_else(FolderPath::root, |node| inputs.folder.graph.node(node).directory.clone());
    let path = path(directory, id)?;

    let is_taken = draft.current(inputs.folder, &path).is_some() || inputs.folder.tree().listing.contains_key(&path);
    if is_taken {
        return Err(taken(path, id));
    }
    if !inputs.folder.tree().would_scan(&path) {
        let what = format!(
            "{id} would be written here, but this path is not scanned: it is in a Helm chart, is ignored, or is not in a directory"
        );
        return Err(Refusal::NewFile { path, what });
    }
    Ok(path)
}

/// Adds a new file to the nearest kustomization.
fn register(
    inputs: &Inputs<'_>,
    draft: &mut Draft,
    nearest: NodeId,
    id: &LiveId,
    path: &FolderPath,
) -> Result<(), Refusal> {
    let graph = &inputs.folder.graph;
    let refused = |what: String| Refusal::NewFile { path: path.clone(), what };
    if !keeps_namespace(inputs, nearest, id) {
        return Err(refused(format!(
            "{} is nearer and assigns another namespace; list the file by hand",
            graph.path(nearest)
        )));
    }

    let record = &graph.node(nearest).record;
    let entry =
        path.below(&record.directory()).ok_or_else(|| refused("there is no kustomization above it".to_owned()))?;

    // The first entry has shown that the list can be edited.
    if let Some(further_entries) = draft.unlisted.get_mut(&record.path) {
        further_entries.push(entry.to_owned());
        return Ok(());
    }

    edit_kustomization(inputs, draft, &record.path, |file| edit::add_resource(file, entry)).map_err(refused)?;
    draft.unlisted.insert(record.path.clone(), Vec::new());
    Ok(())
}

/// Adds the further new files of each kustomization in one edit, so that it is not parsed again for each of them.
pub(super) fn register_further(inputs: &Inputs<'_>, draft: &mut Draft) -> Result<(), Refusal> {
    for (path, entries) in std::mem::take(&mut draft.unlisted) {
        let entries: Vec<&str> = entries.iter().map(String::as_str).collect();
        if !entries.is_empty() {
            let edited = edit_kustomization(inputs, draft, &path, |file| edit::add_resources(file, &entries));
            edited.map_err(|what| Refusal::NewFile { path, what })?;
        }
    }
    Ok(())
}

fn edit_kustomization(
    inputs: &Inputs<'_>,
    draft: &mut Draft,
    path: &FolderPath,
    edit: impl FnOnce(&yaml::File<'_>) -> Result<String, edit::Refused>,
) -> Result<(), String> {
    let bytes = draft.current(inputs.folder, path).unwrap_or_default();
    let file = yaml::parse(&bytes).map_err(|error| error.to_string())?;
    let text = edit(&file).map_err(|reason| format!("{path}: {reason}"))?;
    draft.files.insert(path.clone(), Some(text.into_bytes().into()));
    Ok(())
}
