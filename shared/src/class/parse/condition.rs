//! `nsclass.io/when`: which namespaces get an item, or an element of a list (class.md C60, C128).
//!
//! The value is a label selector, whose keys can also be inputs:
//!
//! ```yaml
//! nsclass.io/when: .Inputs.size in (small, large), var.nsclass.io/stage=prod
//! ```
//!
//! A list counts as set if it has elements, so `.Inputs.admins` and `!.Inputs.admins` are its only tests.

use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

use super::{
    guarded::GuardedKeys,
    list::List,
    template::{Declarations, Input, Operand, TemplateErrorKind, Variable},
    variables::Variables,
};
use crate::{
    api::InputType,
    class::{
        finding::{Finding, ItemRef, Reason},
        path::FieldPath,
    },
    json::Json,
    manifest::Manifest,
    names::WHEN_ANNOTATION,
    scope::Selector,
    text::excerpt,
    validity::is_qualified_name,
};

pub(in crate::class) const PATH: [&str; 3] = ["metadata", "annotations", WHEN_ANNOTATION];

/// A selector of labels and inputs. The default matches every namespace.
#[derive(Debug, Clone, Default, PartialEq)]
pub(in crate::class) struct Condition {
    pub(in crate::class) selector: Selector,
    /// What each key of the selector reads.
    operands: BTreeMap<String, Operand>,
}

/// Whether a condition holds. The variants are ordered so that `min` means "and", and `max` means "or".
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::class) enum Holds {
    No,
    /// The condition reads an input whose value is not valid, or a required one that is missing.
    Undecided,
    Yes,
}

impl Condition {
    pub(in crate::class) fn of(item: &ItemRef, manifest: &Json<'_>, declared: &Declarations) -> Result<Self, Finding> {
        let Some(text) = manifest.text(&PATH) else { return Ok(Self::default()) };
        Self::parse(item, &FieldPath::of(PATH), text, declared)
    }

    /// The condition that is written at `path`.
    pub(in crate::class) fn parse(
        item: &ItemRef,
        path: &FieldPath,
        text: &str,
        declared: &Declarations,
    ) -> Result<Self, Finding> {
        let error = |message: String, remedy: &str| item.error(Reason::InvalidManifest, path, message, remedy);

        let remedy = if text.contains("&&") || text.contains(" and ") {
            "separate conditions that must all hold with a comma"
        } else {
            "write a selector as for kubectl, such as .Inputs.size in (small, large)"
        };
        let is_valid_key = |key: &str| is_qualified_name(key.strip_prefix(Input::PREFIX).unwrap_or(key));
        let selector = Selector::with_keys(text, is_valid_key).map_err(|why| error(why.to_string(), remedy))?;

        let mut operands = BTreeMap::new();
        for (key, values) in selector.comparisons() {
            let operand = if key.starts_with(Input::PREFIX) {
                declared.operand(key).map_err(|why| error(why.to_string(), &TemplateErrorKind::from(why).remedy()))?
            } else {
                Operand::Variable(Variable::NamespaceLabel(key.to_owned()))
            };

            if let Some(input) = operand.input() {
                if input.kind == InputType::List && values.is_some() {
                    let remedy = format!("write {key} alone, to test that it has elements");
                    return Err(error(format!("{key} is a list, which cannot be compared"), &remedy));
                }
                if input.kind == InputType::Boolean && values.is_none() {
                    return Err(error(
                        format!("{key} alone treats true and false alike"),
                        &format!("write {key}=true or {key}!=true"),
                    ));
                }
                if let Some(value) = values.into_iter().flatten().find(|value| !input.allows(value)) {
                    return Err(error(
                        format!("{key} can never be {}", excerpt(value)),
                        &format!("write {}", input.allowed()),
                    ));
                }
            }

            operands.insert(key.to_owned(), operand);
        }
        Ok(Self { selector, operands })
    }

    pub(in crate::class) fn operands(&self) -> impl Iterator<Item = &Operand> {
        self.operands.values()
    }

    pub(in crate::class) fn inputs(&self) -> impl Iterator<Item = &Arc<Input>> {
        self.operands().filter_map(Operand::input)
    }

    pub(in crate::class) fn variables(&self) -> impl Iterator<Item = &Variable> {
        self.operands().flat_map(Operand::variables)
    }

    /// Whether this input is a list that must have elements. Then taking elements away never makes the condition hold.
    pub(super) fn needs_elements_of(&self, input: &Input) -> bool {
        input.kind == InputType::List && !self.selector.allows(&format!("{}{}", Input::PREFIX, input.name), None)
    }

    /// Each label that the condition reads, with values that give all its results. An input counts as its label.
    pub(in crate::class) fn sample_labels(&self) -> Vec<(&str, &str)> {
        /// Stands for the values that the condition does not name. It is valid as text, integer and quantity.
        const OTHER: &str = "987654321";

        let mut samples = Vec::new();
        for (key, compared) in self.selector.comparisons() {
            let Some(operand) = self.operands.get(key) else { continue };
            let Some(label) = operand.variables().last().and_then(Variable::key) else { continue };
            let values: Vec<&str> = match operand.input() {
                Some(input) if !input.choices.is_empty() => input.choices.iter().map(String::as_str).collect(),
                Some(input) if input.kind == InputType::Boolean => vec!["false", "true"],
                Some(input) if input.kind == InputType::List => vec!["", OTHER],
                input => {
                    let bounds = input.into_iter().flat_map(|input| [&input.min, &input.max]).flatten();
                    compared.into_iter().flatten().chain(bounds).map(String::as_str).chain([OTHER]).collect()
                }
            };
            samples.extend(values.into_iter().map(|value| (label, value)));
        }
        samples
    }

    /// Like [`Self::matches`], but a condition that reads an unguarded label always holds. Otherwise a tenant could
    /// remove the item by setting that label. `trust.rs` reports such a condition as an error.
    pub(in crate::class) fn holds(&self, variables: &Variables<'_>, guarded: &GuardedKeys) -> Holds {
        if self.variables().any(|variable| !guarded.trusts(variable)) { Holds::Yes } else { self.matches(variables) }
    }

    /// Whether it holds, whoever can set its keys.
    pub(in crate::class) fn matches(&self, variables: &Variables<'_>) -> Holds {
        let of_key = |(key, operand): (&String, &Operand)| {
            if operand.input().is_some_and(|input| input.leaves_condition_open(variables)) {
                return Holds::Undecided;
            }

            let value = if operand.input().is_some_and(|input| input.kind == InputType::List) {
                let Ok(elements) = List(vec![operand.clone()]).in_order(variables) else { return Holds::Undecided };
                elements.into_iter().next().map(Cow::Owned)
            } else {
                operand.value(&|variable| variables.get(variable))
            };
            if self.selector.allows(key, value.as_deref()) { Holds::Yes } else { Holds::No }
        };
        self.operands.iter().map(of_key).min().unwrap_or(Holds::Yes)
    }
}

#[cfg(test)]
mod tests;
