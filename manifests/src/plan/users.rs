//! Checks that an edit of a plain folder changes nothing else in the applications that use the folder. They must still
//! build, and still set its images (folders.md F34, F82).

mod changed_fields;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde_json::Value;

use super::{Draft, Refusal, overlay::reach};
use crate::{
    folder::Users,
    identity::Identity,
    overlay::{Objects, Overlay, Rendered, identity},
    path::FolderPath,
};
use changed_fields::{ChangedField, changed_fields};

/// The new contents of files, by their path in the repository.
type ChangedFiles = BTreeMap<FolderPath, Option<Arc<[u8]>>>;

/// Returns the users with the new files. If one cannot be built even now, the edit cannot be checked. Then deletions
/// are refused, and all edits if the folder is patched.
pub(super) fn check(users: &Users, draft: &Draft) -> Result<Users, Refusal> {
    let refusal = |what: String| {
        let document = draft.files.keys().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        Refusal::Check { document, what }
    };
    let allow_unchecked = |why: String| {
        let risk = match (draft.deletes.is_empty(), users.is_patched) {
            (true, false) => return Ok(()),
            (true, true) => "may get other values through its patches",
            (false, _) => "may need the deleted object",
        };
        Err(refusal(format!("another kustomization {risk}, and cannot be rendered: {why}")))
    };

    let before = match &users.applications {
        Ok(before) => before,
        Err(finding) => return allow_unchecked(finding.to_string()).map(|()| users.clone()),
    };
    let in_repository = |path| before.directory().join(path).ok();
    let files = draft.files.iter().filter_map(|(path, bytes)| Some((in_repository(path.as_str())?, bytes.clone())));
    let files: ChangedFiles = files.collect();
    let after = before.with(&files);
    let edits = edits(before, &after, &files);

    for user in after.neighbours.iter() {
        let user = match user {
            Ok(user) if files.keys().any(|file| user.files.contains(file)) => user,
            Ok(_) => continue,
            Err(finding) => {
                allow_unchecked(finding.to_string())?;
                continue;
            }
        };
        let harm = match (before.render(user), after.render(user)) {
            (Ok(old), Ok(new)) => other_change(&old, &new, &edits),
            (Ok(_), Err(error)) => Some(error),
            (Err(error), _) => allow_unchecked(error).map(|()| None)?,
        };
        if let Some(harm) = harm {
            let user = &user.directory;
            return Err(refusal(format!("{user} uses this folder, and after this change, {harm}; make it by hand")));
        }
    }

    reach::verify(before, &after, &files).map_err(refusal)?;
    Ok(Users { applications: Ok(after), is_patched: users.is_patched })
}

/// What the change does to one document.
struct DocumentEdit {
    file: FolderPath,
    identity: Identity,
    /// `None` if the document is added or removed.
    fields: Option<BTreeSet<ChangedField>>,
}

impl DocumentEdit {
    /// Whether an application has rendered this object from the document. It can give the name a prefix and a suffix.
    fn is_source_of(&self, identity: &Identity, object: &Rendered) -> bool {
        object.origin.as_ref() == Some(&self.file)
            && identity.kind == self.identity.kind
            && identity.name.contains(&*self.identity.name)
    }
}

fn edits(before: &Overlay, after: &Overlay, files: &ChangedFiles) -> Vec<DocumentEdit> {
    let documents = |overlay: &Overlay, file| -> BTreeMap<Identity, Value> {
        // An edit can add the namespace to a document.
        let named = |document: Value| Some((Identity { namespace: None, ..identity(&document)? }, document));
        overlay.documents(file).into_iter().filter_map(named).collect()
    };

    let mut edits = Vec::new();
    for file in files.keys() {
        let old = documents(before, file);
        let new = documents(after, file);
        for identity in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let fields = old.get(identity).zip(new.get(identity)).map(|(old, new)| changed_fields(old, new));
            edits.push(DocumentEdit { file: file.clone(), identity: identity.clone(), fields });
        }
    }
    edits
}

/// Describes the first change between two renders of an application that is not one of the edits.
fn other_change(old: &Objects, new: &Objects, edits: &[DocumentEdit]) -> Option<String> {
    for (identity, object) in old.iter().chain(new.iter().filter(|(identity, _)| !old.contains_key(identity))) {
        let own_edits = || edits.iter().filter(|edit| edit.is_source_of(identity, object));
        let Some((was, now)) = old.get(identity).zip(new.get(identity)) else {
            if own_edits().any(|edit| edit.fields.is_none()) {
                continue;
            }
            return Some(format!("{identity} would come or go there"));
        };

        let is_edited =
            |field: &ChangedField| own_edits().filter_map(|edit| edit.fields.as_ref()).any(|all| all.contains(field));
        if let Some(field) = changed_fields(&was.value, &now.value).iter().find(|field| !is_edited(field)) {
            return Some(format!("{} of {identity} would change there too", field.path));
        }
    }
    None
}
