//! Turns changed documents into the new bytes of their files.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    Changes,
    parts::{PATCHES, Part, Parts, file_of},
};
use crate::{
    edit::{self, Refused},
    field_path::Step,
    path::FolderPath,
    plan::Refusal,
    yaml::{self, File, Reader},
};

/// Writes the documents in place. With its last document go a file or text, and its entry in the kustomization.
pub(super) fn write(mut parts: Parts<'_>) -> Result<Changes, Refusal> {
    let mut files: BTreeMap<FolderPath, Option<String>> = BTreeMap::new();
    // From the last document to the first, so that their numbers stay valid.
    let touched =
        parts.all.iter().rev().filter(|part| (part.is_changed || part.is_removed) && !part.is_kustomization());
    let touched: Vec<Part> = touched.cloned().collect();
    for part in touched {
        if part.text.is_some() {
            inline(&mut parts, &part)?;
            continue;
        }

        let text = files.get(&part.file).and_then(Option::as_deref).or_else(|| parts.text(&part.file));
        let text = document(text.unwrap_or_default(), &part)?;
        if text.is_none() {
            for list in ["resources", "bases"].into_iter().chain(PATCHES) {
                parts.unlist(list, |kustomization, entry| file_of(kustomization, entry).as_ref() == Some(&part.file));
            }
        }
        files.insert(part.file, text);
    }

    for part in parts.all.iter().filter(|part| part.is_changed && part.is_kustomization()) {
        let text = kustomization(parts.text(&part.file).unwrap_or_default(), part.clone())?;
        files.insert(part.file.clone(), text);
    }

    files.extend(parts.texts.into_iter().map(|(file, text)| (file, Some(text))));
    let files = files.into_iter().map(|(file, text)| (file, text.map(|text| text.into_bytes().into())));
    Ok(files.filter(|(file, bytes)| parts.overlay.files.get(file) != bytes.as_ref()).collect())
}

/// Writes a patch that is a text in a kustomization.
fn inline(parts: &mut Parts<'_>, part: &Part) -> Result<(), Refusal> {
    let outer = parts.all.iter_mut().find(|outer| outer.file == part.file && outer.text.is_none());
    let (Some(outer), Some(path)) = (outer, &part.text) else { return Ok(()) };

    let old_text = path.find(&outer.value).and_then(Value::as_str).unwrap_or_default();
    if let Some(text) = document(old_text, part)? {
        outer.set(path, Some(&text.into()));
    } else if let [Step::Key(list), Step::Index(index), ..] = path.steps() {
        outer.unlist(list, *index);
    }
    Ok(())
}

/// Writes a kustomization. Entries are removed one by one, so that the others keep their comments.
fn kustomization(text: &str, mut part: Part) -> Result<Option<String>, Refusal> {
    let mut text = document(text, &part)?;
    while let Some((list, index)) = part.unlisted.pop_last() {
        let Some(keys) = part.value.as_object_mut() else { continue };
        let Some(Value::Array(entries)) = keys.get_mut(&list) else { continue };
        entries.remove(index);
        if entries.is_empty() && list != "resources" {
            keys.remove(&list);
        }
        text = document(&text.unwrap_or_default(), &part)?;
    }
    Ok(text)
}

/// The text with the document changed or removed, or `None` if no document is left.
fn document(text: &str, part: &Part) -> Result<Option<String>, Refusal> {
    let Some(number) = part.number else { return Ok(Some(edit::new_document(&part.value))) };
    let change = |file: File<'_>| {
        if part.is_removed {
            return edit::remove_document(&file, number);
        }
        let edited = edit::edit(&file, number, &part.value, Reader::Kustomize, false)?;
        match edited.refused.into_iter().next() {
            Some(refused) => Err(refused),
            None => Ok(Some(edited.text)),
        }
    };

    yaml::parse(text.as_bytes())
        .map_err(|_| Refused { path: String::new(), position: None, reason: edit::Reason::Mismatch })
        .and_then(change)
        .map_err(|reason| Refusal::Edit { document: part.file.to_string(), reason })
}
