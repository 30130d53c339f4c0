//! The rules for labels, annotations and selectors.

use super::field::{Field, Mistakes};
use crate::validity::{is_label_value, is_qualified_name};

pub(super) fn check_metadata(metadata: &Field<'_>, mistakes: &mut Mistakes) {
    check_labels(&metadata.get("labels"), mistakes);
    for (key, annotation) in metadata.get("annotations").entries() {
        check_key(&key.to_lowercase(), &annotation, mistakes);
    }
}

pub(super) fn check_selector(selector: &Field<'_>, mistakes: &mut Mistakes) {
    check_labels(&selector.get("matchLabels"), mistakes);
    mistakes.require_values(&selector.get("matchLabels"));
    for expression in selector.get("matchExpressions").elements() {
        mistakes.require(&expression.get("key"), is_qualified_name, "the key of a label");
        check_operator(&expression, mistakes);
        for value in expression.get("values").elements() {
            mistakes.require_value(&value);
            mistakes.require(&value, is_label_value, "a label value");
        }
    }
}

/// Checks the `operator` of an expression, and whether that takes `values`.
pub(super) fn check_operator(expression: &Field<'_>, mistakes: &mut Mistakes) {
    let operator = expression.get("operator");
    let values = expression.get("values");
    match operator.text() {
        Some(name @ ("In" | "NotIn")) if values.is_empty_list() => {
            mistakes.refuse(&values, format!("the operator {name} needs values"), "add one");
        }
        Some(name @ ("Exists" | "DoesNotExist")) if !values.is_empty_list() => {
            mistakes.refuse(&values, format!("the operator {name} takes no values"), "remove them");
        }
        _ => mistakes.require_one_of(&operator, &["In", "NotIn", "Exists", "DoesNotExist"]),
    }
}

fn check_labels(labels: &Field<'_>, mistakes: &mut Mistakes) {
    for (key, label) in labels.entries() {
        check_key(key, &label, mistakes);
        mistakes.require(&label, is_label_value, "a label value");
    }
}

fn check_key(key: &str, entry: &Field<'_>, mistakes: &mut Mistakes) {
    if !is_qualified_name(key) {
        mistakes.refuse(entry, "this is not a valid key", "write prefix/name or name");
    }
}
