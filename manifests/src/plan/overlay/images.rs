//! Changes the entry of `images` that pins an image, also from a digest to a tag and back (folders.md F73).

use serde_json::Value;

use super::difference::Difference;
use super::parts::Parts;
use super::wanted::Wanted;
use crate::field_path::{FieldPath, Step};
use crate::overlay::Overlay;
use crate::verdict::Finding;

/// Changes the entries, and removes their fields from `open`.
pub(super) fn set(parts: &mut Parts<'_>, open: &mut Vec<(&Wanted<'_>, &Difference)>) {
    if !parts.sees_all {
        return;
    }
    // Several fields can share an entry, so all entries are found before one is changed.
    let mut entries = Vec::new();
    open.retain(|(one, field)| changed_entry(parts, one, field).map(|entry| entries.push(entry)).is_none());
    for (at, index, entry) in entries {
        parts.all[at].set(&FieldPath::keys(&["images"]).then(Step::Index(index)), Some(&entry));
    }
}

/// Why the entry that gives one of these fields cannot be changed.
pub(super) fn obstacle(overlay: &Overlay, parts: &Parts<'_>, open: &[(&Wanted<'_>, &Difference)]) -> Option<String> {
    let Finding { path, what, .. } = overlay.own.hidden.first()?;
    open.iter().find_map(|(one, field)| changed_entry(parts, one, field))?;
    Some(format!("its entry of images can also apply to what is left out ({path}: {what}); change that entry by hand"))
}

/// The only entry that gives the old image, changed to the new one.
fn changed_entry(parts: &Parts<'_>, one: &Wanted<'_>, field: &Difference) -> Option<(usize, usize, Value)> {
    let [name, tag, digest] = split(field.path.find(&one.rendered.value)?.as_str()?);
    let [new_name, new_tag, new_digest] = split(field.value()?.as_str()?);
    let mut pinning = parts.entries("images").into_iter().filter(|(_, _, entry)| {
        let text = |key: &str| entry[key].as_str();
        let pin = (text("newTag"), text("digest"));
        text("newName").or(text("name")) == name && (pin == (tag, digest) || pin == (None, None))
    });
    let (at, index, entry) = pinning.next()?;
    if pinning.next().is_some() || field.path.names().last() != Some(&"image") {
        return None;
    }
    let mut entry = entry.as_object()?.clone();
    for (key, old, new) in [("newName", name, new_name), ("newTag", tag, new_tag), ("digest", digest, new_digest)] {
        if old != new {
            entry.remove(key);
            entry.extend(new.map(|new| (key.to_owned(), new.into())));
        }
    }
    Some((at, index, entry.into()))
}

/// The name, the tag and the digest. A colon before a slash belongs to the port of the registry.
fn split(image: &str) -> [Option<&str>; 3] {
    let (rest, digest) = image.split_once('@').map_or((image, None), |(rest, digest)| (rest, Some(digest)));
    match rest.rsplit_once(':') {
        Some((name, tag)) if !tag.contains('/') => [Some(name), Some(tag), digest],
        _ => [Some(rest), None, digest],
    }
}
