//! The items of a class that create what a rule generates.

use anyhow::Result;
use nsclass_manifests::kinds::{KindTable, Kinds, Scope};
use nsclass_shared::names::FROM_ANNOTATION;
use nsclass_shared::runtime::sentence;
use nsclass_shared::scope::Selector;
use serde_json::{Value, json};

use super::policy::{CloneList, Generate};
use super::variables::{in_text, in_value};

/// Lists the names of the objects of a kind in a namespace that match a selector.
pub(super) type List<'l> = &'l dyn Fn(&str, &str, &Selector) -> Result<Vec<String>>;

/// The items.
///
/// # Errors
/// Why a class cannot create the objects, in a sentence.
pub(super) fn items(generate: &Generate, kinds: &KindTable, list: Option<List<'_>>) -> Result<Vec<Value>, String> {
    if !generate.foreach.is_null() {
        return Err("it generates an object for each element of a list (foreach); write each object as an item".into());
    }
    let (group, _) = generate.api_version.split_once('/').unwrap_or_default();
    let is_cluster_scoped = kinds.find(group, &generate.kind).is_some_and(|kind| kind.scope == Scope::Cluster);
    if !is_cluster_scoped && in_text(&generate.namespace)? != "{{ .Namespace.Name }}" {
        let place = if generate.namespace.is_empty() { "default" } else { &generate.namespace };
        return Err(format!(
            "it generates objects in namespace {place}, but a class only in the namespace that has it"
        ));
    }
    if let Some(sources) = &generate.clone_list {
        return copies(sources, list);
    }
    if generate.api_version.is_empty() {
        return Err("it has no generate.apiVersion; add it to the policy, and import it again".to_owned());
    }
    let name = in_text(&generate.name)?;
    if let Some(source) = &generate.clone {
        return Ok(vec![copy(&generate.kind, &name, &source.namespace, &source.name)?]);
    }
    let mut item = in_value(&json!(generate.data))?;
    // Kyverno ignores the name and the namespace in the data, too.
    let mut metadata = item["metadata"].as_object().cloned().unwrap_or_default();
    metadata.insert("name".to_owned(), json!(name));
    metadata.remove("namespace");
    item["apiVersion"] = json!(generate.api_version);
    item["kind"] = json!(generate.kind);
    item["metadata"] = metadata.into();
    Ok(vec![item])
}

fn copy(kind: &str, name: &str, namespace: &str, source: &str) -> Result<Value, String> {
    if !["Secret", "ConfigMap"].contains(&kind) {
        return Err(format!(
            "it copies the {kind} {namespace}/{source}, but a class can copy only Secrets and ConfigMaps; write the object \
             as an item"
        ));
    }
    let from = json!({ FROM_ANNOTATION: format!("{namespace}/{source}") });
    Ok(json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": name, "annotations": from } }))
}

/// A copy of each object that exists now.
fn copies(sources: &CloneList, list: Option<List<'_>>) -> Result<Vec<Value>, String> {
    let CloneList { namespace, kinds, selector } = sources;
    let selector = Selector::compile(selector).map_err(|error| format!("cloneList.selector: {error}"))?;
    let list = list.ok_or("it copies every object with certain labels (cloneList); to list them, use --cluster")?;
    let mut items = Vec::new();
    for kind in kinds.iter().filter_map(|kind| kind.rsplit('/').next()) {
        // Checked first, because other kinds cannot be listed.
        copy(kind, "", namespace, "*")?;
        for name in list(kind, namespace, &selector).map_err(|error| sentence(error.as_ref()))? {
            items.push(copy(kind, &name, namespace, &name)?);
        }
    }
    Ok(items)
}
