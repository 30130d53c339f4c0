//! Warns of a list in which every element has a condition, if its item fails without them (class.md C124).
//!
//! Conditions can cover all cases together, and some lists may be empty. So this looks for the labels of a namespace
//! that gets none of the elements, and renders the item for that namespace.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::object;
use crate::{
    class::{
        finding::{Finding, Reason},
        parse::{
            CompiledItem,
            condition::{Condition, Holds},
            variables::Variables,
        },
        path::{FieldPath, Step},
    },
    identity::Gvk,
    kinds::Scope,
    names::{ALLOW_EMPTY_ANNOTATION, WHEN_ANNOTATION},
};

/// The most combinations of labels that are tried for one list.
const MAX_COMBINATIONS: usize = 10_000;

type Labels = BTreeMap<String, String>;

static NO_ANNOTATIONS: Labels = Labels::new();

impl CompiledItem<'_> {
    /// A warning for each list that conditions can leave empty, if the item then fails.
    pub fn check_optional_lists(&self) -> Vec<Finding> {
        let mut lists: BTreeMap<FieldPath, Vec<&Condition>> = BTreeMap::new();
        for element in &self.optional {
            let mut list = element.place.path.clone();
            list.pop();
            lists.entry(list).or_default().push(&element.when);
        }
        let manifest = self.manifest().to_value();
        let mut warnings = Vec::new();
        for (list, conditions) in &lists {
            let length = list.find(&manifest).and_then(Value::as_array).map(Vec::len);
            if length == Some(conditions.len())
                && let Some(labels) = self.labels_that_empty(list, conditions)
                && self.fails_at(list, &labels)
            {
                warnings.push(self.empty_list_warning(list));
            }
        }
        warnings
    }

    /// The labels of a namespace that gets the list, but none of its elements.
    fn labels_that_empty(&self, list: &FieldPath, of_elements: &[&Condition]) -> Option<Labels> {
        let enclosing = self.optional.iter().filter(|element| list.below(&element.place.path).is_some());
        let of_list: Vec<&Condition> = enclosing.map(|element| &element.when).chain([&self.when]).collect();
        let mut samples: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for (label, value) in of_list.iter().chain(of_elements).flat_map(|condition| condition.sample_labels()) {
            samples.entry(label).or_default().insert(value);
        }
        combinations(&samples).into_iter().find(|labels| {
            let variables = variables(labels);
            of_list.iter().all(|condition| condition.matches(&variables) == Holds::Yes)
                && of_elements.iter().all(|condition| condition.matches(&variables) == Holds::No)
        })
    }

    fn fails_at(&self, list: &FieldPath, labels: &Labels) -> bool {
        let made = object::make(self, &|_: &Gvk| Scope::Namespaced, &variables(labels), None);
        // Elements are removed from the end, so the first element has the error.
        let first = self.item_ref().root().join(&list.then(Step::Index(0))).to_string();
        made.errors.iter().any(|error| error.path == first)
    }

    fn empty_list_warning(&self, list: &FieldPath) -> Finding {
        let alternative = if object::needs_fixed_element(self) {
            format!("write a whole item for each case, with the annotation {WHEN_ANNOTATION}")
        } else {
            format!("annotate the item with {ALLOW_EMPTY_ANNOTATION}: {list}")
        };
        self.item_ref().warning(
            Reason::RenderFailed,
            list,
            "every element of this list has a condition, and the item fails in a namespace that gets none of them",
            format!("add an element without a condition, or {alternative}"),
        )
    }
}

fn variables(labels: &Labels) -> Variables<'_> {
    Variables::live("name", "uid", labels, &NO_ANNOTATIONS, "class")
}

/// The sets of labels in which each label is missing or has one of its sample values. The empty set comes first.
fn combinations(samples: &BTreeMap<&str, BTreeSet<&str>>) -> Vec<Labels> {
    let mut all = vec![Labels::new()];
    for (label, values) in samples {
        let without_label = all.clone();
        for value in values {
            for labels in without_label.iter().take(MAX_COMBINATIONS - all.len()) {
                let mut labels = labels.clone();
                labels.insert((*label).to_owned(), (*value).to_owned());
                all.push(labels);
            }
        }
    }
    all
}
