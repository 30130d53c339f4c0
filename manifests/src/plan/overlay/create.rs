//! Adds objects to an overlay (folders.md F78): with a new file, or by removing the patch that deleted them.

use serde_json::Value;

use super::{
    compare,
    generator::without_hash,
    parts::Parts,
    reach,
    wanted::{Missing, Need, is_encrypted, need},
    write,
};
use crate::{
    field_path::FieldPath,
    folder::Folder,
    judge::judge_overlay,
    live,
    overlay::Overlay,
    plan::{Change, Inputs, NewFiles, Refusal, new_file, variables},
    substitution::{can_become, has_variable},
};

const NOT_ALLOWED: &str =
    "the overlay does not render this object; add it by hand, or set newFiles to Contextual (--new-files contextual)";

/// Refuses a new object for the reasons that show without rendering. Above all, the object may come from a document
/// whose name has a variable. A new file would then be a duplicate, and contain the substituted values.
pub(super) fn admit(inputs: &Inputs<'_>, overlay: &Overlay, new: &Missing<'_>) -> Result<(), Refusal> {
    for placed in inputs.folder.documents().iter().filter(|placed| &*placed.record().kind == new.kind) {
        let name = placed.record().name.as_deref().unwrap_or_default();
        let is_unknown = placed.live.is_none()
            || has_variable(name)
            || placed.record().namespace.as_deref().is_some_and(has_variable);
        if is_unknown && can_name(name, new) {
            let file = &placed.file.path;
            return Err(
                new.refuse(format!("it can come from {file}, where its name or namespace is unknown; edit it there"))
            );
        }
        if without_hash(name).is_some_and(|stem| without_hash(&new.id.name) == Some(stem)) {
            return Err(new.refuse(format!("it is another version of the generated {name}; edit its source by hand")));
        }
    }

    let has_deletion = |file| overlay.text(file).is_some_and(|text| text.contains("$patch"));
    if inputs.policy.new_patches
        && overlay.own.editable().any(has_deletion)
        && deletion(&Parts::read(overlay), new).is_some()
    {
        return Ok(());
    }

    if let Some(hidden) = overlay.own.hidden.first() {
        return Err(
            new.refuse(format!("it can come from a part that is not rendered ({hidden}); if not, add it by hand"))
        );
    }
    if inputs.policy.new_files != NewFiles::Contextual {
        return Err(new.refuse(NOT_ALLOWED));
    }
    if inputs.kinds.find(&new.id.group, new.kind).is_none() {
        return Err(Refusal::UnknownKind(new.kind.to_owned()));
    }
    Ok(())
}

fn can_name(name: &str, new: &Missing<'_>) -> bool {
    name == &*new.id.name || can_become(name, &new.live["metadata"]["name"])
}

/// Returns the folder and its overlay with all of these objects. One that comes back from a base can still differ.
pub(super) fn add(
    inputs: &Inputs<'_>,
    overlay: &Overlay,
    missing: &[Missing<'_>],
) -> Result<(Folder, Overlay), Refusal> {
    let mut parts = Parts::read(overlay);
    let mut has_file = Vec::new();
    for new in missing {
        let deletion = deletion(&parts, new);
        match deletion {
            Some(at) if inputs.policy.new_patches => parts.all[at].is_removed = true,
            Some(at) => {
                let file = &parts.all[at].file;
                return Err(new.refuse(format!(
                    "a patch in {file} deletes it; remove that, or allow new patches with newPatches (--new-patches)"
                )));
            }
            None => add_file(inputs, &mut parts, new)?,
        }
        has_file.push(deletion.is_none());
    }

    let object = missing.iter().map(|new| new.id.to_string()).collect::<Vec<_>>().join(", ");
    let refuse = |what| Refusal::Overlay { object: object.clone(), what };
    let files = write::write(parts)?;
    let after = compare::rendered(overlay, &files).map_err(refuse)?;
    let folder = judge_overlay(after.clone(), inputs.kinds, inputs.options);
    if !folder.verdict().is_valid() {
        return Err(refuse(format!("the folder would no longer be valid: {}", folder.verdict().message())));
    }

    let mut expected = compare::Expected::new();
    for (new, has_file) in missing.iter().zip(has_file) {
        let rendered_entry = folder.find(&new.id).and_then(|placed| after.objects.get_key_value(&placed.raw()?));
        let (identity, rendered) = rendered_entry
            .ok_or_else(|| new.refuse("the overlay would give it another name or namespace; add it by hand"))?;
        expected.insert(identity, Some(&rendered.value));
        if has_file
            && let Need::Edit(wanted) =
                need(&Inputs { folder: &folder, ..*inputs }, &after, &Change::Put(new.live.clone()))?
            && let Some(field) = wanted.differences.first()
        {
            let path = &field.path;
            return Err(new.refuse(format!("the overlay would change its {path}; set that in the live object too")));
        }
    }

    compare::verify(overlay, &after, &files, &expected).map_err(refuse)?;
    reach::verify(overlay, &after, &files).map_err(refuse)?;
    Ok((folder, after))
}

/// The position of the patch that deletes the object. Of several, one that names its namespace counts.
fn deletion(parts: &Parts<'_>, new: &Missing<'_>) -> Option<usize> {
    let mut names = vec![&*new.id.name];
    names.extend(written_name(parts, new));
    let generator_names: Vec<&str> = names.iter().filter_map(|name| without_hash(name)).collect();
    names.extend(generator_names);

    let mut in_its_namespace = None;
    let mut in_any_namespace = None;
    for (position, part) in parts.all.iter().enumerate() {
        let metadata = &part.value["metadata"];
        let has_its_name = metadata["name"].as_str().is_some_and(|name| names.contains(&name));
        if part.value["$patch"] != "delete" || part.value["kind"] != new.kind || !has_its_name {
            continue;
        }

        in_any_namespace = Some(position);
        if metadata["namespace"].as_str() == new.id.namespace.as_deref() {
            in_its_namespace = Some(position);
        }
    }
    in_its_namespace.or(in_any_namespace)
}

/// The name without the prefix and suffix of the overlay, if it has them.
fn written_name<'n>(parts: &Parts<'_>, new: &'n Missing<'_>) -> Option<&'n str> {
    new.id.name.strip_prefix(parts.setting("namePrefix"))?.strip_suffix(parts.setting("nameSuffix"))
}

fn add_file(inputs: &Inputs<'_>, parts: &mut Parts<'_>, new: &Missing<'_>) -> Result<(), Refusal> {
    let overlay = parts.overlay;
    let mut files = overlay.own.files.iter().filter(|file| overlay.text(file).is_some_and(hides_values));
    if let Some(file) =
        files.find(|file| overlay.documents(file).iter().any(|document| may_fill(document, overlay, new)))
    {
        return Err(new.refuse(format!("it can have substituted or decrypted values of {file}; add it by hand")));
    }

    let mut value = live::for_document(new.live, None);
    value["metadata"]["name"] = written_name(parts, new).unwrap_or(&new.id.name).into();
    if new.id.namespace.as_deref() == Some(parts.setting("namespace")) || new_file::is_implied(inputs, &new.id) {
        FieldPath::keys(&["metadata", "namespace"]).remove(&mut value);
    }

    let file = new_file::path(overlay.directory().clone(), &new.id)?;
    if !parts.is_free(&file) {
        return Err(new_file::taken(file, &new.id));
    }
    let entry = file.below(overlay.directory()).into();
    let added = parts.add(file, value, "resources", entry);
    added.map(drop).ok_or_else(|| new.refuse("the kustomization cannot be edited; add the object by hand"))
}

fn hides_values(text: &str) -> bool {
    has_variable(text) || is_encrypted(text)
}

/// Whether the live object can have substituted or decrypted values of this document. A document that the overlay deletes
/// or renames can still be its source.
fn may_fill(document: &Value, overlay: &Overlay, new: &Missing<'_>) -> bool {
    if document["kind"] != new.kind || !variables::any_text(document, &hides_values) {
        return false;
    }
    let name = document["metadata"]["name"].as_str().unwrap_or_default();
    if name == &*new.id.name {
        return true;
    }

    let has_similar_name = can_name(name, new) || new.id.name.contains(name);
    let is_another_object =
        overlay.objects.keys().any(|identity| &*identity.kind == new.kind && &*identity.name == name);
    has_similar_name && !is_another_object
}
