//! Items that give one object for each element of a list (class.md C69).

use std::collections::BTreeSet;

use serde_json::Value;

use super::Leaf;
use crate::class::finding::{Finding, ItemRef, Reason};
use crate::class::path::FieldPath;
use crate::class::template::Variable;
use crate::class::variables::Variables;
use crate::json::Json;
use crate::manifest::Manifest;
use crate::names::FOR_EACH_ANNOTATION;
use crate::text::excerpt;
use crate::validity::is_qualified_name;

pub(super) const PATH: [&str; 3] = ["metadata", "annotations", FOR_EACH_ANNOTATION];

/// What to do about a list that cannot be read.
pub(super) const REMEDY: &str = r#"write ["a", "b"] or a,b on the namespace"#;

/// The variables that can hold the list of an item, or what is wrong with its annotation. There are none if it has no list.
pub(super) fn holders(item: &ItemRef, manifest: &Json<'_>) -> Result<Vec<Variable>, Finding> {
    manifest.text(&PATH).map_or(Ok(Vec::new()), |key| holders_of(item, &FieldPath::of(PATH), key))
}

/// The variables that the text at `path` names. The first that the namespace has counts.
pub(super) fn holders_of(item: &ItemRef, path: &FieldPath, text: &str) -> Result<Vec<Variable>, Finding> {
    if is_qualified_name(text) {
        return Ok(vec![Variable::NamespaceAnnotation(text.to_owned()), Variable::NamespaceLabel(text.to_owned())]);
    }
    Variable::parse(text).ok().filter(|it| it.key().is_some()).map(|it| vec![it]).ok_or_else(|| {
        let message = format!("{} does not name a label or an annotation", excerpt(text));
        item.error(
            Reason::InvalidManifest,
            path,
            message,
            "write its key without braces, such as var.nsclass.io/admins",
        )
    })
}

/// Reports an item with a list whose name does not use `.Item`.
pub(super) fn check_name(item: &ItemRef, leaves: &[Leaf]) -> Option<Finding> {
    let name = FieldPath::of(["metadata", "name"]);
    let (message, remedy) = ("all elements of the list would give the same object", "add {{ .Item }} to the name");
    let is_named = leaves.iter().any(|leaf| leaf.path == name && leaf.uses_item());
    (!is_named).then(|| item.error(Reason::InvalidManifest, &name, message, remedy))
}

/// The elements of [`in_order`], sorted.
pub(super) fn elements(holders: &[Variable], variables: &Variables<'_>) -> Result<BTreeSet<String>, String> {
    in_order(holders, variables).map(BTreeSet::from_iter)
}

/// The elements as they are written, without empty and repeated ones. A namespace that lacks the key has none.
///
/// # Errors
/// Why the list cannot be read.
pub(super) fn in_order(holders: &[Variable], variables: &Variables<'_>) -> Result<Vec<String>, String> {
    or_default(holders, variables, "")
}

/// The same with a list for namespaces that lack the key.
pub(super) fn or_default(
    holders: &[Variable],
    variables: &Variables<'_>,
    default: &str,
) -> Result<Vec<String>, String> {
    let (holder, text) = holders.iter().find_map(|it| Some((it, variables.get(it)?))).unzip();
    let mut all = split(text.unwrap_or(default).trim()).ok_or_else(|| {
        format!("{} is not a JSON array of strings", holder.map_or("the default".to_owned(), ToString::to_string))
    })?;
    let mut seen = BTreeSet::from([String::new()]);
    all.retain(|element| seen.insert(element.clone()));
    Ok(all)
}

/// The elements of a JSON array, or of a text with commas or lines. Nothing if the JSON cannot be used.
pub(crate) fn split(text: &str) -> Option<Vec<String>> {
    let element = |value| match value {
        Value::String(text) => Some(text),
        Value::Number(number) if !number.is_f64() => Some(number.to_string()),
        _ => None,
    };
    if text.starts_with(['[', '{', '"']) {
        serde_json::from_str::<Vec<Value>>(text).ok().and_then(|list| list.into_iter().map(element).collect())
    } else {
        Some(text.split([',', '\n']).map(|element| element.trim().to_owned()).collect())
    }
}

#[cfg(test)]
mod tests;
