//! Puts the patches into the Namespace manifests that exist (`--write`). Comments and all other bytes stay.

use std::{
    collections::BTreeMap,
    fs::{self, OpenOptions},
};

use anyhow::{Context, Result, anyhow, bail, ensure};
use nsclass_manifests::{
    edit::edit,
    yaml::{self, Reader},
};
use nsclass_shared::{
    class::render::overrides::object_of,
    names::{CLASS_LABEL, EXCEPT_ANNOTATION, GUARDED_PREFIX},
};
use serde_json::{Value, json};

use super::{files::Files, platform::Place};
use crate::input::Document;

const BYTE_ORDER_MARK: char = '\u{feff}';

/// The Namespaces in one file, each with its patch, by the offset of their YAML document.
type FilePatches<'a> = BTreeMap<usize, Vec<(&'a Document, &'a Value)>>;

/// Returns the files that changed, and leaves the patches of namespaces without a manifest. No file is written unless
/// all can be edited.
pub(super) fn write(input: &Files<'_>, places: &[Place], patches: &mut BTreeMap<String, Value>) -> Result<Vec<String>> {
    let manifests =
        || input.manifests.iter().filter(|manifest| manifest.is_applied && manifest.document.is_namespace());

    let mut files: BTreeMap<&str, FilePatches<'_>> = BTreeMap::new();
    for manifest in manifests() {
        let name = &manifest.identity.name;
        let document = manifest.document;
        if let Some(place) = places.iter().find(|place| place.name == *name) {
            ensure_no_other_keys(document, place, patches.get(name).unwrap_or(&Value::Null))?;
        } else if let Some(class) = class_of(&document.value) {
            ensure!(
                patches.values().all(|patch| class_of(patch) != Some(class)),
                "{}: namespace {name} has the class {class} and is not part of this import, so nothing was written; \
                 undo the changes of an earlier --write in all files",
                document.place("metadata.labels")
            );
        }

        if let Some(patch) = patches.get(name) {
            input.ensure_plain(manifest)?;
            let parts = files.entry(document.file()).or_default();
            parts.entry(document.range().start).or_default().push((document, patch));
        }
    }
    let remedy =
        "to read the directories within a directory, add -R; to get the keys for nsclass move-in, leave out --write";
    ensure!(!files.is_empty(), "the files have no manifest of these namespaces, so nothing was written; {remedy}");

    let mut edited_files = Vec::new();
    for (file, parts) in files {
        edited_files.push((file.to_owned(), edited_text(file, &parts)?));
    }
    for (file, text) in &edited_files {
        fs::write(file, text).with_context(|| format!("{file} cannot be written; the files before it were changed"))?;
    }

    for manifest in manifests() {
        patches.remove(&manifest.identity.name);
    }
    Ok(edited_files.into_iter().map(|(file, _)| file).collect())
}

/// The text of a file with the patches in it. Fails if the file could not be written.
fn edited_text(file: &str, parts: &FilePatches<'_>) -> Result<String> {
    let not_editable =
        || format!("{file} cannot be edited, so nothing was written; --write needs files in UTF-8 that you may change");
    OpenOptions::new().write(true).open(file).with_context(not_editable)?;
    let original = fs::read_to_string(file).with_context(not_editable)?;
    let mut text = original.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&original).to_owned();

    // From the end, so that the other ranges stay right.
    for namespaces in parts.values().rev() {
        let (document, _) = namespaces[0];
        let remedy = "nothing was written; simplify this manifest, or exclude the namespace with -l";
        let old_part = text.get(document.range()).context("the file has changed");
        let new_part = old_part
            .and_then(|part| with_keys(part, namespaces))
            .map_err(|error| anyhow!("{}: {error}; {remedy}", document.place("metadata")))?;
        text.replace_range(document.range(), &new_part);
    }

    if original.starts_with(BYTE_ORDER_MARK) {
        text.insert(0, BYTE_ORDER_MARK);
    }
    Ok(text)
}

fn class_of(namespace: &Value) -> Option<&str> {
    namespace["metadata"]["labels"][CLASS_LABEL].as_str()
}

/// The proof holds for the namespace as it was read, with its patch. Any other key, such as one of an earlier run, can
/// change what the class renders.
fn ensure_no_other_keys(document: &Document, place: &Place, patch: &Value) -> Result<()> {
    let read_metadata = json!(place.namespace.metadata);
    for map in ["labels", "annotations"] {
        for (key, value) in document.value["metadata"][map].as_object().into_iter().flatten() {
            let is_ours = key.starts_with(GUARDED_PREFIX)
                || object_of(key).is_some()
                || [CLASS_LABEL, EXCEPT_ANNOTATION].contains(&key.as_str());
            ensure!(
                !is_ours || read_metadata[map][key] == *value || patch["metadata"][map][key] == *value,
                "{}: the value of {key} is neither in the cluster nor part of this import, so nothing was written; \
                 undo the changes of an earlier --write in all files, or apply the manifest first",
                document.place(&format!("metadata.{map}"))
            );
        }
    }
    Ok(())
}

/// The text of one document, with the patches of the namespaces in it.
fn with_keys(text: &str, namespaces: &[(&Document, &Value)]) -> Result<String> {
    let file = yaml::parse(text.as_bytes()).map_err(|error| anyhow!("{}", error.kind))?;
    let document = file.documents.iter().find(|document| !document.is_empty()).context("the file has changed")?;
    let mut wanted = document.to_value(Reader::Kubernetes).map_err(|error| anyhow!("{error}"))?;

    for (namespace, patch) in namespaces {
        let metadata = wanted.pointer_mut(&format!("{}/metadata", namespace.pointer()));
        let metadata = metadata
            .filter(|metadata| metadata["name"] == patch["metadata"]["name"])
            .context("the file has changed")?;
        for map in ["labels", "annotations"] {
            for (key, value) in patch["metadata"][map].as_object().into_iter().flatten() {
                metadata[map][key] = value.clone();
            }
        }
    }

    let edited =
        edit(&file, document.number, &wanted, Reader::Kubernetes, false).map_err(|refused| anyhow!("{refused}"))?;
    if let Some(refused) = edited.refused.first() {
        bail!("{refused}");
    }
    let is_json = |text: &str| serde_json::from_str::<Value>(text).is_ok();
    ensure!(!is_json(text) || is_json(&edited.text), "the keys cannot be added to this JSON");
    Ok(edited.text)
}
