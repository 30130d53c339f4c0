//! Checks that the entries of `images` still reach their containers after an edit (folders.md F73). A patch with the rendered image
//! looks right today, but the entry no longer matches it, and the container misses every later release.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::Changes;
use crate::kustomization::FILE_NAMES;
use crate::overlay::Overlay;

/// Begins the tag that each entry gets for the check.
const TAG: &str = "nsclass-entry-";

/// Refuses the changed `files` if a container would lose its entry.
pub(super) fn verify(before: &Overlay, after: &Overlay, files: &Changes) -> Result<(), String> {
    let lines = |overlay: &Overlay, file| -> Vec<String> {
        let lines = overlay.text(file).unwrap_or_default().lines();
        lines.filter(|line| line.contains("image")).map(str::to_owned).collect()
    };
    if files.keys().all(|file| lines(before, file) == lines(after, file)) {
        return Ok(());
    }
    let old = images_with_new_tags(before)?;
    let entry = |image: &str| image.split_once(TAG).map(|(_, entry)| entry.to_owned());
    let new = if old.values().any(|image| image.contains(TAG)) { images_with_new_tags(after)? } else { return Ok(()) };
    let has_escaped = |(place, image): &(&String, &String)| {
        entry(image).is_some() && new.get(*place).is_some_and(|now| entry(now) != entry(image))
    };
    match old.iter().find(has_escaped) {
        Some((place, _)) => {
            Err(format!("an entry of images would no longer apply to {place}; change that entry by hand"))
        }
        None => Ok(()),
    }
}

/// The images by place, after each entry has got a tag of its own. Empty if there is no entry.
fn images_with_new_tags(overlay: &Overlay) -> Result<BTreeMap<String, String>, String> {
    let kustomizations: BTreeSet<_> =
        overlay.own.files.iter().filter(|file| FILE_NAMES.contains(&file.name())).collect();
    let mut tagged = Changes::new();
    for (number, file) in kustomizations.into_iter().enumerate() {
        let Some(mut value) = overlay.documents(file).into_iter().find(|it| it["images"][0].is_object()) else {
            continue;
        };
        let entries = value["images"].as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut);
        for (index, entry) in entries.enumerate() {
            entry.retain(|key, _| key == "name" || key == "newName");
            entry.insert("newTag".to_owned(), json!(format!("{TAG}{number}-{index}")));
        }
        tagged.insert(file.clone(), Some(value.to_string().into_bytes().into()));
    }
    let mut images = BTreeMap::new();
    if !tagged.is_empty() {
        let failed = |error| format!("with other tags in images, {error}; make this change by hand");
        for (identity, object) in overlay.with(&tagged).render(&overlay.own).map_err(failed)? {
            collect(&object.value, &format!("{identity} "), &mut images);
        }
    }
    Ok(images)
}

/// Items of lists are known by their names, because an edit can move them.
fn collect(value: &Value, place: &str, images: &mut BTreeMap<String, String>) {
    images.extend(value["image"].as_str().map(|image| (format!("{place}.image"), image.to_owned())));
    for (key, inner) in value.as_object().into_iter().flatten() {
        collect(inner, &format!("{place}.{key}"), images);
    }
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        let name = item["name"].as_str().map_or_else(|| index.to_string(), str::to_owned);
        collect(item, &format!("{place}[{name}]"), images);
    }
}
