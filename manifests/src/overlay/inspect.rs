//! Decides what of a kustomization kustomize may load (folders.md F71). It must not reach a network, start programs, or
//! read files outside of the repository.

use serde_json::{Map, Value};

use crate::{
    kustomization::{EntryError, is_key, resolve},
    path::FolderPath,
    yaml::{self, Reader},
};

/// Keys that list other kustomizations and files of objects.
const ENTRIES: [&str; 3] = ["resources", "bases", "components"];
/// Keys that create objects with other programs. These objects are not managed, but all others are.
const GENERATORS: [&str; 4] = ["generators", "helmChartInflationGenerator", "helmCharts", "helmGlobals"];
/// Keys that can change every object with other programs, or that would add annotations to them.
pub(crate) const REFUSED: [&str; 3] = ["buildMetadata", "transformers", "validators"];
/// Keys whose values are data, never paths.
const DATA: [&str; 8] =
    ["annotations", "commonAnnotations", "commonLabels", "labels", "literals", "metadata", "options", "patch"];

/// A kustomization without what kustomize may not load.
#[derive(Debug, Default)]
pub(super) struct Inspected {
    /// Its content.
    pub(super) value: Value,
    /// What was left out, such as `the entry "https://…" of resources`.
    pub(super) hidden: Vec<String>,
    /// The files and directories that it lists.
    pub(super) entries: Vec<String>,
    /// Every text that can be a path.
    pub(super) paths: Vec<String>,
    /// Whether none of its texts leads out of the repository, if kustomize takes it for a path.
    pub(super) stays_inside: bool,
    /// Why kustomize may not run with it, and what to change.
    pub(super) fault: Option<String>,
}

/// Reads the kustomization in `directory`.
///
/// # Errors
/// Why kustomize cannot read it either, and what to change.
pub(super) fn inspect(directory: &FolderPath, bytes: &[u8]) -> Result<Inspected, String> {
    let file = yaml::parse(bytes).map_err(|error| format!("{error}; correct the YAML"))?;
    let document = file.documents.iter().find(|document| !document.is_empty());
    let document = document.ok_or("the kustomization is empty; list its resources")?;
    let value = document.to_value(Reader::Kustomize).map_err(|error| format!("{error}; correct the YAML"))?;
    let Value::Object(mut keys) = value else {
        return Err("the kustomization is not a mapping; write it as keys and values".to_owned());
    };

    let mut inspected = Inspected::default();
    // We render with this option anyway, and its annotation is never written.
    if keys.get("buildMetadata").is_some_and(|options| *options == serde_json::json!(["originAnnotations"])) {
        keys.remove("buildMetadata");
    }
    // kustomize ignores the case of keys, and then others than the ones below could have an effect.
    if let Some(key) = keys.keys().find(|key| !is_key(key)) {
        inspected.fault = Some(format!("kustomize has no key {key:?}; correct or remove it"));
    } else if let Some(key) = REFUSED.iter().find(|key| keys.get(**key).is_some_and(has_content)) {
        inspected.fault = Some(format!("{key} changes objects in a way that cannot be written back; remove {key}"));
    }

    for key in GENERATORS {
        let generator = keys.remove(key);
        if generator.is_some_and(|value| has_content(&value)) && key != "helmGlobals" {
            inspected.hidden.push(key.to_owned());
        }
    }
    for key in ENTRIES {
        entries(directory, key, &mut keys, &mut inspected);
    }

    inspected.value = Value::Object(keys);
    inspected.stays_inside = stays_inside(directory, &inspected.value);
    texts(&inspected.value, &mut inspected.paths);
    if let Some(url) = inspected.paths.iter().find(|path| is_url(path)) {
        let fault = format!("it loads {url}; copy it into the repository and use the local path");
        inspected.fault.get_or_insert(fault);
    }
    Ok(inspected)
}

/// Removes the remote entries from a list.
fn entries(directory: &FolderPath, key: &str, keys: &mut Map<String, Value>, inspected: &mut Inspected) {
    let Some(Value::Array(list)) = keys.get_mut(key) else { return };
    list.retain(|entry| {
        let Some(entry) = entry.as_str() else { return true };
        match resolve(directory, entry) {
            Err(EntryError::Remote) if key == "components" => {
                let fault = format!(
                    "the component {entry:?} is remote, and can change every object; copy it into the repository"
                );
                inspected.fault.get_or_insert(fault);
            }
            Err(EntryError::Remote) => {
                inspected.hidden.push(format!("the entry {entry:?} of {key}"));
                return false;
            }
            Err(error @ (EntryError::Absolute | EntryError::LeavesFolder)) => {
                let fault = format!("the entry {entry:?} of {key} {error}; use a path in this repository");
                inspected.fault.get_or_insert(fault);
            }
            _ => inspected.entries.push(entry.to_owned()),
        }
        true
    });
}

/// Looks at every text but the literals of generators, because later versions of kustomize can read more of them as
/// paths.
fn stays_inside(directory: &FolderPath, value: &Value) -> bool {
    let is_inside = |path: &str| {
        let depth = path.split('/').try_fold(directory.components().count(), |depth, name| match name.trim() {
            ".." => depth.checked_sub(1),
            "" | "." => Some(depth),
            _ => Some(depth + 1),
        });
        depth.is_some() && !path.trim_start().starts_with('/')
    };
    match value {
        Value::String(text) => is_inside(text) && text.split_once('=').is_none_or(|(_, path)| is_inside(path)),
        Value::Array(items) => items.iter().all(|item| stays_inside(directory, item)),
        Value::Object(map) => map.iter().all(|(key, value)| key == "literals" || stays_inside(directory, value)),
        _ => true,
    }
}

pub(super) fn has_content(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Array(items) => !items.is_empty(),
        Value::Object(map) => !map.is_empty(),
        _ => true,
    }
}

fn is_url(text: &str) -> bool {
    let lower = text.trim().to_ascii_lowercase();
    lower.starts_with("http:") || lower.starts_with("https:")
}

/// Collects the texts outside of [`DATA`]. Of `name=path`, the path counts too.
fn texts(value: &Value, into: &mut Vec<String>) {
    match value {
        Value::String(text) if !text.contains('\n') => {
            into.extend(text.split_once('=').map(|(_, path)| path.to_owned()));
            into.push(text.clone());
        }
        Value::Array(items) => items.iter().for_each(|item| texts(item, into)),
        Value::Object(map) => {
            for (key, value) in map {
                if !DATA.contains(&key.as_str()) {
                    texts(value, into);
                }
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::{Inspected, inspect};
    use crate::path::FolderPath;

    fn read(text: &str) -> Inspected {
        inspect(&FolderPath::new("apps/prod").unwrap(), text.as_bytes()).unwrap()
    }

    #[test]
    fn f71_kustomize_never_sees_what_needs_a_network_or_a_program() {
        let text = "resources: [a.yaml, 'https://example.com/b.yaml', github.com/a/b]\nhelmCharts: [{name: c}]\n";
        let inspected = read(text);
        assert_eq!(inspected.value, serde_json::json!({"resources": ["a.yaml"]}));
        assert_eq!((inspected.hidden.len(), inspected.fault), (3, None));
        for text in [
            "transformers: [a.yaml]",
            "Transformers: [a.yaml]",
            "components: [github.com/a/b]",
            "buildMetadata: [originAnnotations, managedByLabel]",
            "patches: [{path: 'HTTPS://example.com/a.yaml'}]",
            "configMapGenerator: [{name: a, files: ['b=http://example.com']}]",
            "openapi: {path: 'http://localhost:10250/'}",
            "resources: [../../../other]",
            "resources: [/etc]",
        ] {
            assert!(read(text).fault.is_some(), "{text}");
        }
        assert_eq!(read("buildMetadata: [originAnnotations]").fault, None);
        assert_eq!(read("commonAnnotations: {a: 'https://example.com'}").fault, None);
        assert_eq!(read("configMapGenerator: [{name: a, literals: ['b=https://example.com']}]").fault, None);
    }
}
