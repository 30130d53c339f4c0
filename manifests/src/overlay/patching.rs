//! Finds the kustomizations that patch a folder from outside (folders.md F82). It reads only kustomization files, and
//! needs no kustomize.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::inspect::{has_content, inspect};
use crate::{
    kustomization::FILE_NAMES,
    limits::Limits,
    path::FolderPath,
    source::{EntryKind, Source},
    verdict::{Finding, Reason},
};

/// The keys whose effect can depend on the other values of an object, such as on the positions in a list.
const PATCHING_KEYS: [&str; 5] = ["patches", "patchesJson6902", "patchesStrategicMerge", "replacements", "components"];

/// The kustomizations of a repository that have patches, replacements or components.
#[derive(Debug, Default)]
pub struct PatchingKustomizations(Vec<Patching>);

#[derive(Debug)]
struct Patching {
    file: FolderPath,
    key: &'static str,
    /// The files and directories that it lists, also through other kustomizations.
    reached: BTreeSet<FolderPath>,
}

/// A kustomization that can be read.
struct Kustomization {
    file: FolderPath,
    patching_key: Option<&'static str>,
    entries: Vec<FolderPath>,
}

impl PatchingKustomizations {
    /// Reads the kustomizations of a repository. Files and directories that cannot be read are skipped.
    pub fn scan(source: &dyn Source, limits: &Limits) -> Self {
        let files = kustomization_files(source, limits);
        let readable = files.into_iter().filter_map(|file| Kustomization::read(source, limits, file));
        let by_directory: BTreeMap<_, _> =
            readable.map(|kustomization| (kustomization.file.parent(), kustomization)).collect();

        let patching = by_directory.values().filter_map(|kustomization| {
            let key = kustomization.patching_key?;
            Some(Patching { file: kustomization.file.clone(), key, reached: kustomization.reached(&by_directory) })
        });
        Self(patching.collect())
    }

    /// Why the folder in `directory` is refused, if one of them is outside of it and reaches it.
    pub fn refusal(&self, directory: &FolderPath) -> Option<Finding> {
        let mut outside = self.0.iter().filter(|patching| !patching.file.is_within(directory));
        let Patching { file, key, .. } =
            outside.find(|patching| patching.reached.iter().any(|path| path.is_within(directory)))?;

        let what = format!("it builds on this folder and has {key}, so an edit here could change other values there");
        Some(Finding::new(file, Reason::PatchedElsewhere, what, Reason::PatchedElsewhere.remedy()))
    }
}

impl Kustomization {
    fn read(source: &dyn Source, limits: &Limits, file: FolderPath) -> Option<Self> {
        let directory = file.parent();
        let bytes = source.read(&file, limits.file_bytes).ok()?;
        let inspected = inspect(&directory, &bytes).ok()?;

        let has_key = |key: &&str| has_content(inspected.value.get(key).unwrap_or(&Value::Null));
        let entries = inspected.entries.iter().filter_map(|entry| directory.join(entry).ok());
        Some(Self { file, patching_key: PATCHING_KEYS.into_iter().find(has_key), entries: entries.collect() })
    }

    fn reached(&self, by_directory: &BTreeMap<FolderPath, Self>) -> BTreeSet<FolderPath> {
        let mut reached = BTreeSet::new();
        let mut pending: Vec<&FolderPath> = self.entries.iter().collect();
        while let Some(entry) = pending.pop() {
            let is_new = reached.insert(entry.clone());
            if is_new && let Some(listed) = by_directory.get(entry) {
                pending.extend(&listed.entries);
            }
        }
        reached
    }
}

fn kustomization_files(source: &dyn Source, limits: &Limits) -> Vec<FolderPath> {
    let mut files = Vec::new();
    let mut pending = vec![FolderPath::root()];
    let mut seen_entries = 0;
    while seen_entries <= limits.entries
        && let Some(directory) = pending.pop()
    {
        for entry in source.list(&directory).unwrap_or_default() {
            seen_entries += 1;
            match entry.kind {
                EntryKind::Directory if entry.name != ".git" => pending.extend(directory.child(&entry.name)),
                EntryKind::File if FILE_NAMES.contains(&&*entry.name) => files.extend(directory.child(&entry.name)),
                _ => {}
            }
        }
    }
    files
}
