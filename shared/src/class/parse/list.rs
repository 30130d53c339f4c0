//! Reads the lists that a namespace supplies to `nsclass.io/for-each` and `each` (class.md C69).
//!
//! ```yaml
//! # In the class, one of:
//! nsclass.io/for-each: .Inputs.admins                          # an input of the type list
//! nsclass.io/for-each: var.nsclass.io/admins                   # the annotation, or else the label
//! nsclass.io/for-each: .Namespace.Labels.var.nsclass.io/admins # only the label
//! # On the namespace, one of:
//! var.nsclass.io/admins: a,b
//! var.nsclass.io/admins: '["a", "b"]'
//! ```
//!
//! `today` has the current keys of the namespace. `recorded` has those of the previous rendering, from `status.values`
//! of the binding. `repeat.rs` shows which parts of a manifest can repeat.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Leaf;
use crate::{
    class::{
        finding::{Finding, ItemRef, Reason},
        parse::{
            template::{Declarations, Input, Operand, TemplateErrorKind, Variable},
            variables::Variables,
        },
        path::FieldPath,
    },
    json::Json,
    manifest::Manifest,
    names::{FOR_EACH_ANNOTATION, GUARDED_PREFIX},
    text::excerpt,
    validity::is_qualified_name,
};

pub(in crate::class) const PATH: [&str; 3] = ["metadata", "annotations", FOR_EACH_ANNOTATION];

/// What to do about a list that cannot be read.
pub(in crate::class) const REMEDY: &str = r#"write ["a", "b"] or a,b on the namespace"#;

/// Where a list comes from. The first operand that has a value counts.
#[derive(Debug, Clone, Default)]
pub struct List(pub(in crate::class) Vec<Operand>);

impl List {
    /// The list that `nsclass.io/for-each` at `path` names.
    pub(in crate::class) fn named(
        item: &ItemRef,
        path: &FieldPath,
        text: &str,
        declared: &Declarations,
    ) -> Result<Self, Finding> {
        let (message, remedy) = match declared.operand(text) {
            _ if is_qualified_name(text) => return Ok(Self::in_key(text)),
            Ok(operand) if operand.is_single_input() => {
                (format!("{operand} is not a list"), "declare it with type: list".to_owned())
            }
            Ok(operand) if operand.variables().iter().any(|variable| variable.key().is_some()) => {
                return Ok(Self(vec![operand]));
            }
            Err(error) if text.starts_with(Input::PREFIX) => {
                (error.to_string(), TemplateErrorKind::from(error).remedy())
            }
            _ => (
                format!("{} does not name an input, a label or an annotation", excerpt(text)),
                "write it without braces, such as .Inputs.admins".to_owned(),
            ),
        };
        Err(item.error(Reason::InvalidManifest, path, message, remedy))
    }

    fn in_key(key: &str) -> Self {
        Self(
            [Variable::NamespaceAnnotation, Variable::NamespaceLabel]
                .map(|place| Operand::Variable(place(key.to_owned())))
                .into(),
        )
    }

    /// The list of a whole item, and what is wrong with it.
    pub(in crate::class) fn of_item(
        item: &ItemRef,
        manifest: &Json<'_>,
        leaves: &[Leaf],
        declared: &Declarations,
    ) -> (Self, Option<Finding>) {
        let Some(text) = manifest.text(&PATH) else { return Default::default() };
        match (Self::named(item, &FieldPath::of(PATH), text, declared), text.strip_prefix(Input::PREFIX)) {
            (Ok(list), _) => (list, check_name(item, leaves)),
            // The input is not declared as a list. Its key is still read, to decide which existing grants stay.
            (Err(finding), Some(name)) => (Self::in_key(&format!("{GUARDED_PREFIX}{name}")), Some(finding)),
            (Err(finding), None) => (Self::default(), Some(finding)),
        }
    }

    /// Whether there is no list.
    pub fn is_none(&self) -> bool {
        self.0.is_empty()
    }

    /// The labels and annotations that can hold it.
    pub(in crate::class) fn holders(&self) -> impl Iterator<Item = &Variable> {
        self.0.iter().flat_map(Operand::variables)
    }

    /// The key in `status.values` for the elements that an object keeps, because its list must not be empty.
    pub fn kept_key(&self) -> String {
        format!(".Kept{}", self.holders().next().map(ToString::to_string).unwrap_or_default())
    }

    /// The elements that an object got last.
    pub(in crate::class) fn last_given(&self, recorded: &Variables<'_>) -> Vec<String> {
        recorded.note(&self.kept_key()).and_then(split).or_else(|| self.in_order(recorded).ok()).unwrap_or_default()
    }

    /// The elements of [`Self::in_order`], sorted.
    pub(in crate::class) fn elements(&self, variables: &Variables<'_>) -> Result<BTreeSet<String>, String> {
        self.in_order(variables).map(BTreeSet::from_iter)
    }

    /// The elements as they are written, without empty and repeated ones. A namespace that lacks the key has none.
    ///
    /// # Errors
    /// Why the list cannot be read.
    pub(in crate::class) fn in_order(&self, variables: &Variables<'_>) -> Result<Vec<String>, String> {
        let found = self.0.iter().find_map(|operand| Some((operand, operand.value(&|key| variables.get(key))?)));
        let Some((operand, text)) = found else { return Ok(Vec::new()) };
        let is_strict = operand.input().is_some() && !variables.are_recorded();
        let mut all = if is_strict { split_input(&text) } else { split(text.trim()) }.ok_or_else(|| match operand {
            Operand::Text(_) => "the default is not a JSON array of strings".to_owned(),
            Operand::Input(input) if input.is_unknown(variables) => format!("{operand} is unknown without the team"),
            _ => format!("{operand} is not a JSON array of strings"),
        })?;
        let mut seen = BTreeSet::from([String::new()]);
        all.retain(|element| seen.insert(element.clone()));
        Ok(all)
    }

    /// Takes the elements that the list lacks `today` out of its `recorded` keys in `values`, and adds none.
    pub(in crate::class) fn narrow(
        &self,
        today: &Variables<'_>,
        recorded: &Variables<'_>,
        values: &mut BTreeMap<String, String>,
    ) {
        let (Ok(old_elements), Ok(new_elements)) = (self.in_order(recorded), self.in_order(today)) else { return };
        let common: Vec<&String> = old_elements.iter().filter(|element| new_elements.contains(element)).collect();
        if common.len() == old_elements.len() {
            return;
        }
        for (index, holder) in self.holders().enumerate() {
            let value = if common.len() == new_elements.len() {
                today.get(holder).map(str::to_owned)
            } else {
                (index == 0).then(|| serde_json::json!(common).to_string())
            };
            match value {
                Some(value) => values.insert(holder.to_string(), value),
                None => values.remove(&holder.to_string()),
            };
        }
    }
}

/// Reports an item with a list whose name does not use `.Item`.
fn check_name(item: &ItemRef, leaves: &[Leaf]) -> Option<Finding> {
    let name = FieldPath::of(["metadata", "name"]);
    let message = "all elements of the list would give the same object";
    let remedy = "add {{ .Item }} to the name";
    let is_named = leaves.iter().any(|leaf| leaf.path == name && leaf.uses_item());
    (!is_named).then(|| item.error(Reason::InvalidManifest, &name, message, remedy))
}

/// [`split`] for an input. It refuses a YAML list, whose dashes would become a part of each name.
pub fn split_input(text: &str) -> Option<Vec<String>> {
    let is_yaml = text.lines().any(|line| line.split_whitespace().next() == Some("-"));
    if is_yaml { None } else { split(text.trim()) }
}

/// The elements of a JSON array, or of a text with commas or lines. `None` if the JSON cannot be used.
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
