//! Finds the parts of a manifest that repeat, such as one subject for each admin group (class.md C27, C76).
//!
//! A namespace supplies a *source list* ([`List`]) in a guarded key, such as `var.nsclass.io/admins: a,b`. Three things
//! can repeat, once for each value in the source list:
//!
//! ```yaml
//! # 1. The whole manifest. See `list.rs`.
//! metadata:
//!   name: "admin-{{ .Item }}"
//!   annotations:
//!     nsclass.io/for-each: .Inputs.admins
//! ---
//! # 2. A map in an array. If the map does not use `.Item`, `nsclass.io/for-each` is an ordinary key.
//! subjects:
//!   - nsclass.io/for-each: .Inputs.admins
//!     kind: Group
//!     name: "{{ .Item }}"
//! ---
//! # 3. A string in an array.
//! resourceNames: ["{{ .Inputs.admins | each }}"]
//! ```
//!
//! This module finds forms 2 and 3, the *marked elements*. An *array* is a YAML list in the manifest, and a [`Leaf`] is
//! a string that contains a template.
//!
//! The template variable `.Item` is the current value of the source list. It is unrelated to the parameter `item`,
//! which tells messages where the manifest is in `spec.resources`.

use std::collections::BTreeSet;

use super::{
    Leaf,
    list::{self, List},
};
use crate::{
    class::{
        finding::{Finding, ItemRef, Reason},
        parse::template::{Declarations, Variable},
        path::{FieldPath, Step},
    },
    identity::is_built_in,
    json::Json,
    manifest::Manifest,
    names::{ALLOW_EMPTY_ANNOTATION, FOR_EACH_ANNOTATION},
    text::excerpt,
};

const ALLOW_EMPTY: [&str; 3] = ["metadata", "annotations", ALLOW_EMPTY_ANNOTATION];

/// A marked element of an array.
#[derive(Debug, Clone)]
pub struct Repeat {
    /// Its path in the manifest.
    pub path: FieldPath,
    /// The labels and annotations that can hold its source list. The first that the namespace has counts.
    pub holders: Vec<Variable>,
}

/// The marked elements with their source lists, sorted by path. After a mistake, only that finding is returned.
/// `group` is the API group of the manifest.
pub(in crate::class) fn find(
    item: &ItemRef,
    group: &str,
    manifest: &Json<'_>,
    leaves: &[Leaf],
    declared: &Declarations,
) -> (Vec<(Repeat, List)>, Option<Finding>) {
    let mut repeats = match elements_with_for_each(item, group, manifest, leaves, declared) {
        Ok(elements) => elements,
        Err(mistake) => return (Vec::new(), Some(mistake)),
    };
    match strings_with_each(item, leaves, &repeats) {
        Ok(strings) => repeats.extend(strings),
        Err(mistake) => return (Vec::new(), Some(mistake)),
    }

    repeats.sort_by(|(a, _), (b, _)| a.path.cmp(&b.path));
    (repeats, None)
}

/// Form 2: the maps that have the key `nsclass.io/for-each` and use `.Item`.
fn elements_with_for_each(
    item: &ItemRef,
    group: &str,
    manifest: &Json<'_>,
    leaves: &[Leaf],
    declared: &Declarations,
) -> Result<Vec<(Repeat, List)>, Finding> {
    let whole_manifest_repeats = manifest.text(&list::PATH).is_some();

    let mut repeats: Vec<(Repeat, List)> = Vec::new();
    for leaf in leaves.iter().filter(|leaf| leaf.uses_item()) {
        let marks = marks_above(manifest, &leaf.path);
        let Some(innermost) = marks.last() else {
            if whole_manifest_repeats {
                continue;
            }
            let remedy = "add nsclass.io/for-each to the annotations of the item, or to an element of a list";
            return Err(item.error(Reason::RenderFailed, &leaf.path, ".Item needs a list", remedy));
        };
        let mark_path = || innermost.element.key(FOR_EACH_ANNOTATION);

        let is_nested = whole_manifest_repeats || marks.len() > 1;
        if is_nested {
            let message = "a list cannot repeat within another one";
            let remedy = "remove one nsclass.io/for-each";
            // A custom kind can have a real field named `nsclass.io/for-each`, and `.Item` then belongs to form 1.
            // Stored classes can have this mistake and must stay valid, so it gets only a warning.
            let may_be_real_field = whole_manifest_repeats && !is_built_in(group);
            if may_be_real_field {
                return Err(item.warning(Reason::InvalidManifest, &mark_path(), message, remedy));
            }
            return Err(item.error(Reason::InvalidManifest, &mark_path(), message, remedy));
        }

        // One element can use `.Item` in several leaves, which follow each other.
        let is_new_element = repeats.last().is_none_or(|(previous, _)| previous.path != innermost.element);
        if is_new_element {
            let source = List::named(item, &mark_path(), innermost.source_name, declared)?;
            repeats.push((Repeat::new(&innermost.element, &source), source));
        }
    }
    Ok(repeats)
}

/// Form 3: the strings that have `each`. None of them may be inside one of the `marked_elements`.
fn strings_with_each(
    item: &ItemRef,
    leaves: &[Leaf],
    marked_elements: &[(Repeat, List)],
) -> Result<Vec<(Repeat, List)>, Finding> {
    let mut repeats = Vec::new();
    for leaf in leaves {
        let operands = leaf.template.operands_of_each();
        if operands.is_empty() {
            continue;
        }

        let path = &leaf.path;
        let error = |message: &str, remedy: &str| item.error(Reason::InvalidManifest, path, message, remedy);
        let is_nested = leaf.uses_item() || marked_elements.iter().any(|(outer, _)| path.below(&outer.path).is_some());
        if is_nested {
            return Err(error("a list cannot repeat within another one", "remove each, or nsclass.io/for-each"));
        }
        if !matches!(path.steps().last(), Some(Step::Index(_))) {
            return Err(error("each repeats only a string that is an element of a list", "put the string into [ ]"));
        }

        let source = List(operands);
        repeats.push((Repeat::new(path, &source), source));
    }
    Ok(repeats)
}

impl Repeat {
    fn new(path: &FieldPath, source: &List) -> Self {
        Self { path: path.clone(), holders: source.holders().cloned().collect() }
    }

    /// The path of the array that contains the element, such as `spec.roles[0].groups`.
    pub(in crate::class) fn array_path(&self) -> String {
        let mut path = self.path.clone();
        path.pop();
        path.to_string()
    }
}

/// The paths of the arrays that may end up as `[]`, from an annotation such as
/// `nsclass.io/allow-empty: spec.users, spec.roles[0].groups`.
pub(in crate::class) fn allowed_empty<'m>(manifest: &'m Json<'_>) -> impl Iterator<Item = &'m str> {
    manifest.text(&ALLOW_EMPTY).into_iter().flat_map(|paths| paths.split(',')).map(str::trim)
}

/// Returns the first mistake in `nsclass.io/allow-empty`, or `None` if the annotation is absent or valid.
pub(super) fn check_allowed_empty<'r>(
    item: &ItemRef,
    group: &str,
    manifest: &Json<'_>,
    marked: impl Iterator<Item = &'r Repeat>,
) -> Option<Finding> {
    let has_annotation = manifest.text(&ALLOW_EMPTY).is_some();
    if !has_annotation {
        return None;
    }

    let error =
        |message: &str, remedy: &str| item.error(Reason::InvalidManifest, &FieldPath::of(ALLOW_EMPTY), message, remedy);
    if is_built_in(group) {
        return Some(error("only a custom kind can have this", "remove the annotation"));
    }

    let arrays_with_marks: BTreeSet<String> = marked.map(Repeat::array_path).collect();
    for path in allowed_empty(manifest) {
        if !arrays_with_marks.contains(path) {
            let message = format!("{} is not a list with each, for-each or when", excerpt(path));
            return Some(error(&message, "write its path, such as spec.roles[0].groups"));
        }
    }
    None
}

/// The key `nsclass.io/for-each` in an element of an array.
struct ForEachMark<'m> {
    element: FieldPath,
    /// The value of the key, such as `.Inputs.admins`.
    source_name: &'m str,
}

/// The marks of the elements that enclose `path`, outermost first.
fn marks_above<'m>(mut value: &'m Json<'_>, path: &FieldPath) -> Vec<ForEachMark<'m>> {
    let mut marks = Vec::new();
    let mut here = FieldPath::default();
    for step in path.steps() {
        let inner = match (step, value) {
            (Step::Index(index), Json::List(array)) => array.get(*index),
            (Step::Key(key), _) => value.get(key),
            (Step::Index(_), _) => None,
        };
        let Some(inner) = inner else { break };
        value = inner;
        here.push(step.clone());
        if let (Step::Index(_), Some(mark)) = (step, value.get(FOR_EACH_ANNOTATION)) {
            marks.push(ForEachMark { element: here.clone(), source_name: mark.as_text().map_or("", |text| text) });
        }
    }
    marks
}

#[cfg(test)]
mod tests;
