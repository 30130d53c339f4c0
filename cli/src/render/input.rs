use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use serde_json::Value;

use super::Namespace;
use crate::input::{self, Recursion, all_shown as shown};

/// The class to render, and the namespace to render it for.
#[derive(Debug)]
pub(super) struct Input {
    pub(super) class_name: String,
    /// The specs of this class and of those that it can include, by name.
    pub(super) classes: BTreeMap<String, Value>,
    pub(super) namespace: Namespace,
}

/// Reads the class and the namespace, from two files or from one. Of several classes, it is the one that no other
/// includes.
pub(super) fn read(class: &[PathBuf], namespace: &[PathBuf], recursion: Recursion) -> Result<Input> {
    let values =
        |paths| input::read(paths, recursion).map(|all| all.into_iter().map(|it| it.value).collect::<Vec<_>>());
    let (own, place) = (values(class)?, if namespace.is_empty() { class } else { namespace });
    let others = (place != class).then(|| values(place)).transpose()?;
    let mut classes = BTreeMap::new();
    for found in own.iter().filter(|document| document["kind"] == "NamespaceClass") {
        classes.insert(name(found, "NamespaceClass").with_context(|| shown(class))?, found["spec"].clone());
    }
    let is_included = |class: &Value| {
        let mut includes = classes.values().filter_map(|spec| spec["includes"].as_array());
        includes.any(|names| names.contains(&class["metadata"]["name"]))
    };
    let candidates = own.iter().filter(|document| !is_included(document));
    let found = the_only("NamespaceClass", candidates).with_context(|| shown(class))?;
    let class_name = name(found, "NamespaceClass").with_context(|| shown(class))?;
    let found = the_only("Namespace", others.as_ref().unwrap_or(&own).iter()).with_context(|| shown(place))?;
    Ok(Input { class_name, classes, namespace: namespace_of(found).with_context(|| shown(place))? })
}

fn the_only<'a>(kind: &str, documents: impl Iterator<Item = &'a Value>) -> Result<&'a Value> {
    let found: Vec<&Value> = documents.filter(|document| document["kind"] == kind).collect();
    match found[..] {
        [only] => Ok(only),
        [] => bail!("there is no {kind} in it"),
        _ => bail!("there are {} objects of kind {kind} in it; pass a file with only one", found.len()),
    }
}

fn name(object: &Value, kind: &str) -> Result<String> {
    let name = object["metadata"]["name"].as_str().filter(|name| !name.is_empty());
    Ok(name.with_context(|| format!("the {kind} has no metadata.name"))?.to_owned())
}

fn namespace_of(object: &Value) -> Result<Namespace> {
    let map = |field: &str| {
        let value = &object["metadata"][field];
        if value.is_null() {
            return Ok(BTreeMap::new());
        }
        serde_json::from_value(value.clone()).with_context(|| format!("metadata.{field}: not a map of strings"))
    };
    Ok(Namespace {
        name: name(object, "Namespace")?,
        uid: object["metadata"]["uid"].as_str().map(str::to_owned),
        labels: map("labels")?,
        annotations: map("annotations")?,
    })
}
