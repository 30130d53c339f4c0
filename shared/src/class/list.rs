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

/// The variables that can hold the list of an item. The first that the namespace has counts. Empty if it has no list.
pub(super) fn holders(manifest: &Json<'_>) -> Vec<Variable> {
    match manifest.text(&PATH) {
        Some(key) if is_qualified_name(key) => {
            vec![Variable::NamespaceAnnotation(key.to_owned()), Variable::NamespaceLabel(key.to_owned())]
        }
        Some(text) => Variable::parse(text).into_iter().filter(|it| it.key().is_some()).collect(),
        None => Vec::new(),
    }
}

/// Reports an item whose annotation and whose use of `.Item` do not fit together.
pub(super) fn check(item: &ItemRef, manifest: &Json<'_>, leaves: &[Leaf]) -> Option<Finding> {
    let mut users = leaves.iter().filter(|leaf| leaf.template.variables().any(|it| *it == Variable::Item));
    let Some(text) = manifest.text(&PATH) else {
        let remedy = "add the annotation nsclass.io/for-each";
        return Some(item.error(Reason::RenderFailed, &users.next()?.path, ".Item needs a list", remedy));
    };
    if holders(manifest).is_empty() {
        let message = format!("{} does not name a label or an annotation", excerpt(text));
        let remedy = "write its key without braces, such as var.nsclass.io/admins";
        return Some(item.error(Reason::InvalidManifest, &FieldPath::of(PATH), message, remedy));
    }
    let name = FieldPath::of(["metadata", "name"]);
    let (message, remedy) = ("all elements of the list would give the same object", "add {{ .Item }} to the name");
    (!users.any(|leaf| leaf.path == name)).then(|| item.error(Reason::InvalidManifest, &name, message, remedy))
}

/// The elements, without empty ones. A namespace that lacks the key has none.
///
/// # Errors
/// Why the list cannot be read.
pub(super) fn elements(holders: &[Variable], variables: &Variables<'_>) -> Result<BTreeSet<String>, String> {
    let Some((holder, text)) = holders.iter().find_map(|it| Some((it, variables.get(it)?.trim()))) else {
        return Ok(BTreeSet::new());
    };
    let element = |value| match value {
        Value::String(text) => Some(text),
        Value::Number(number) if !number.is_f64() => Some(number.to_string()),
        _ => None,
    };
    let all: Option<BTreeSet<String>> = if text.starts_with(['[', '{', '"']) {
        serde_json::from_str::<Vec<Value>>(text).ok().and_then(|list| list.into_iter().map(element).collect())
    } else {
        Some(text.split([',', '\n']).map(|element| element.trim().to_owned()).collect())
    };
    let mut all = all.ok_or_else(|| format!("{holder} is not a JSON array of strings"))?;
    all.remove("");
    Ok(all)
}

#[cfg(test)]
mod tests;
