//! Leaves out the patches for objects that kustomize may not load (folders.md F71). kustomize fails if a patch
//! without a `target` finds no object.
//!
//! For example, an overlay lists a remote base and patches a Deployment in it. The base is not fetched, so that patch
//! must go too. A **local** object is one that the files in the repository define.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{Application, Files, Overlay, repository::Local};
use crate::{
    kustomization::FILE_NAMES,
    path::FolderPath,
    yaml::{self, Reader},
};

const LISTS: [&str; 2] = ["patches", "patchesStrategicMerge"];
/// With one of these in a file, an object can get any name.
const RENAMING: [&str; 4] = ["/metadata/name", "allowNameChange", "allowKindChange", "replacements"];

impl Overlay {
    /// The local objects of an application. `None` if all patches must stay: nothing is left out, or objects can be
    /// renamed, so that the name in a patch does not tell whether its object is local.
    pub(super) fn local_objects(&self, application: &Application) -> Option<Local> {
        let mut texts = application.files.iter().filter_map(|file| self.text(file));
        let is_known =
            !application.hidden.is_empty() && !texts.any(|text| RENAMING.iter().any(|word| text.contains(word)));
        is_known.then(|| Local::of(self, &self.kustomizations(application)))
    }

    pub(crate) fn kustomizations<'a>(&self, application: &'a Application) -> Vec<(&'a FolderPath, Value)> {
        let files = application.files.iter().filter(|file| FILE_NAMES.contains(&file.name()));
        files.filter_map(|file| Some((file, self.documents(file).into_iter().find(Value::is_object)?))).collect()
    }

    /// The new contents of the kustomizations that lose patches, because their objects are not local.
    pub(super) fn without_patches_of_unrendered(&self, application: &Application) -> Files {
        let Some(local) = &application.local else { return Files::new() };
        let mut changed = Files::new();
        for (file, old) in &self.kustomizations(application) {
            let mut new = old.clone();
            for list in LISTS {
                if let Some(entries) = new.get_mut(list).and_then(Value::as_array_mut) {
                    entries.retain_mut(|entry| self.keep_local_patches(file, entry, local));
                }
            }
            if new != *old {
                changed.insert((*file).clone(), new.to_string().into_bytes().into());
            }
        }
        changed
    }

    /// Removes from an entry the patches whose objects are not local. Returns whether the entry stays.
    fn keep_local_patches(&self, kustomization: &FolderPath, entry: &mut Value, local: &Local) -> bool {
        if entry.get("target").is_some() {
            return true;
        }
        let Some(path_or_text) = entry.get("path").or(entry.get("patch")).unwrap_or(entry).as_str() else {
            return true;
        };
        let text = kustomization
            .parent()
            .join(path_or_text)
            .ok()
            .and_then(|file| self.text(&file))
            .unwrap_or(path_or_text)
            .to_owned();
        // The patches that stay keep their text, because YAML can be read in several ways.
        let Ok(file) = yaml::parse(text.as_bytes()) else { return true };
        let documents = file.documents.iter().filter(|document| !document.is_empty());
        let (kept, foreign): (Vec<_>, Vec<_>) = documents
            .partition(|document| document.to_value(Reader::Kustomize).map_or(true, |patch| local.may_have(&patch)));
        let kept: Vec<&str> = kept.iter().filter_map(|document| text.get(document.range.range())).collect();
        let is_used = !kept.is_empty();
        let patch = json!(kept.concat());
        if !foreign.is_empty() {
            *entry = if entry.is_string() { patch } else { json!({ "patch": patch }) };
        }
        is_used || foreign.is_empty()
    }
}

impl Local {
    fn of(overlay: &Overlay, kustomizations: &[(&FolderPath, Value)]) -> Self {
        let mut local = Self { objects: BTreeSet::new(), has_affixes: false };
        for (file, kustomization) in kustomizations {
            let entries = |key: &str| kustomization[key].as_array().cloned().unwrap_or_default();
            local.has_affixes |= kustomization["namePrefix"].is_string() || kustomization["nameSuffix"].is_string();
            for entry in ["resources", "bases"].into_iter().flat_map(entries) {
                let source = entry.as_str().and_then(|entry| file.parent().join(entry).ok());
                source.iter().flat_map(|source| overlay.documents(source)).for_each(|object| local.add(&object));
            }
            for (key, kind) in [("configMapGenerator", "ConfigMap"), ("secretGenerator", "Secret")] {
                for generator in entries(key) {
                    local.add(&json!({ "kind": kind, "metadata": generator }));
                }
            }
        }
        local
    }

    fn add(&mut self, object: &Value) {
        self.objects.extend(kind_and_name(object).map(|(kind, name)| (kind.to_owned(), name.to_owned())));
        object["items"].as_array().into_iter().flatten().for_each(|item| self.add(item));
    }

    fn may_have(&self, patch: &Value) -> bool {
        let Some((kind, name)) = kind_and_name(patch) else { return true };
        let is_named = |own: &str| name == own || (self.has_affixes && name.contains(own));
        self.objects.iter().any(|(own_kind, own_name)| own_kind == kind && is_named(own_name))
    }
}

fn kind_and_name(object: &Value) -> Option<(&str, &str)> {
    object["kind"].as_str().zip(object["metadata"]["name"].as_str())
}
