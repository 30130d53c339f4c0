//! Finds invalid elements of lists and unusable defaults, before any object is written (class.md C123).
//!
//! For example, a namespace lists `ci,Bad_Name` as the service accounts of a role binding. The API server would refuse
//! the whole role binding for the second name, so rendering *leaves out* that subject. This module reports it.

use std::collections::BTreeMap;

use super::object::{self, Element};
use crate::{
    class::{
        budget::MAX_ITEMS,
        check::trust,
        finding::{Finding, Severity},
        parse::{
            CompiledClass, CompiledItem, Leaf,
            condition::Holds,
            guarded::GuardedKeys,
            inputs::{BadValue, InputSource},
            template::Variable,
            variables::Variables,
        },
    },
    identity::Gvk,
    kinds::Scope,
    names::GUARDED_PREFIX,
    text::excerpt,
};

impl CompiledClass<'_> {
    /// The elements of the lists of a namespace that are left out of its objects.
    pub fn left_out_elements(&self, variables: &Variables<'_>, guarded: &GuardedKeys) -> Vec<BadValue> {
        left_out_elements(self.items(), variables, guarded)
    }
}

pub(in crate::class) fn left_out_elements<'i, 't: 'i>(
    items: impl IntoIterator<Item = &'i CompiledItem<'t>>,
    variables: &Variables<'_>,
    guarded: &GuardedKeys,
) -> Vec<BadValue> {
    let to_bad_value = |Element { list, text, why }: Element| {
        // An element of a default is a mistake of the class, and the webhook must not reveal it.
        let key = list.holders().filter(|holder| variables.get(holder).is_some()).find_map(Variable::key)?;
        let problem = format!("{key} has the element {}, which is left out", excerpt(&text));
        let name = key.strip_prefix(GUARDED_PREFIX).unwrap_or(key).to_owned();
        Some((problem.clone(), BadValue { name, problem, remedy: why.message, source: InputSource::Annotation }))
    };
    let items = items.into_iter().filter(|item| item.applies(variables, guarded) == Holds::Yes);
    let all: BTreeMap<_, _> =
        items.flat_map(|item| item.invalid_elements(variables)).filter_map(to_bad_value).collect();
    all.into_values().collect()
}

impl CompiledItem<'_> {
    /// Whether its object can do without an element of a list.
    pub(in crate::class) fn can_leave_out(&self) -> bool {
        !self.repeats().is_empty() && super::gives_access(&self.gvk().group, &self.gvk().kind)
    }

    fn invalid_elements(&self, variables: &Variables<'_>) -> Vec<Element> {
        if !self.can_leave_out() {
            return Vec::new();
        }
        object::make(self, &|_: &Gvk| Scope::Namespaced, &self.variables(variables), None).invalid_elements
    }

    /// Warns about the first default of an input that fails in every namespace that uses it.
    pub(in crate::class) fn useless_default(&self) -> Option<Finding> {
        let has_defaults = self.content_inputs().any(|input| input.default.is_some());
        if !has_defaults {
            return None;
        }

        // A namespace without keys gets every default.
        let no_keys = BTreeMap::new();
        let variables = Variables::live("name", "uid", &no_keys, &no_keys, "class");
        let first_field_error = |element: Option<&str>| {
            let variables = variables.at(element);
            let reads_default = |leaf: &&Leaf| {
                let reads = if leaf.uses_item() { element.is_some() } else { leaf.template.inputs().next().is_some() };
                reads && leaf.template.operands_of_each().is_empty() && !trust::lacks_key(leaf, &variables)
            };
            object::check_fields(self, self.leaves().iter().filter(reads_default), &variables).into_iter().next()
        };
        let elements = self.list().in_order(&variables).unwrap_or_default();
        let why = first_field_error(None)
            .or_else(|| elements.iter().take(MAX_ITEMS).find_map(|element| first_field_error(Some(element))))
            .or_else(|| self.invalid_elements(&variables).into_iter().next().map(|element| element.why))?;
        Some(Finding {
            severity: Severity::Warning,
            message: format!("a default can never work: {}", why.message),
            remedy: "correct the default, or write its value into the item".to_owned(),
            ..why
        })
    }
}
