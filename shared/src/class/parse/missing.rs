//! Finds the fields of a class that have no value, as an unset variable leaves them (class.md C152).
//!
//! A client-side apply drops such a null without a word, and a selector then matches more namespaces. So these checks
//! read a spec as its author wrote it.

use serde_json::{Value, json};

use crate::class::{
    finding::{Finding, Reason, Severity},
    path::{FieldPath, Step},
};

/// A selector of namespaces in the spec of a class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SelectorField(&'static [&'static str]);

impl SelectorField {
    /// `namespaceSelector`, and the selector of the canaries.
    pub const ALL: [Self; 2] = [Self(&["namespaceSelector"]), Self(&["rollout", "canary"])];

    /// Its value in a spec.
    pub fn of(self, spec: &Value) -> &Value {
        self.0.iter().fold(spec, |value, key| &value[key])
    }

    /// An error for each null in this selector. A null for the whole selector means that there is none.
    pub fn nulls(self, spec: &Value) -> Vec<Finding> {
        let error = |path| {
            let message = "has no value, so the selector would match more namespaces";
            Finding::of_class(Reason::ClassInvalid, &path, message, "give it a value, or remove the line")
        };
        nulls_below(self.of(spec), &self.path()).into_iter().map(error).collect()
    }

    /// An error if an edit takes the last label out of this selector, and leaves `matchLabels: {}`.
    pub fn emptied(self, old_spec: &Value, spec: &Value) -> Option<Finding> {
        let old = self.of(old_spec);
        let had_label = old["matchLabels"].as_object().is_some_and(|labels| !labels.is_empty());
        let was_narrower = had_label || !old["matchExpressions"][0].is_null();
        let remedy = format!("give it a label; to select every namespace, write {}", self.everything());
        let message = "is empty, so the edit would widen the selector to every namespace";
        (was_narrower && self.has_only_empty_labels(spec))
            .then(|| Finding::of_class(Reason::ClassInvalid, &self.labels_path(), message, remedy))
    }

    /// A patch of kustomize leaves this if it drops a null.
    fn has_only_empty_labels(self, spec: &Value) -> bool {
        let selector = self.of(spec);
        selector["matchLabels"] == json!({}) && selector["matchExpressions"][0].is_null()
    }

    fn everything(self) -> String {
        format!("{}: {{}}", self.0.last().copied().unwrap_or_default())
    }

    fn path(self) -> FieldPath {
        self.0.iter().fold(FieldPath::of(["spec"]), |path, key| key_below(&path, key))
    }

    fn labels_path(self) -> FieldPath {
        key_below(&self.path(), "matchLabels")
    }
}

/// Errors for nulls in the selectors and among the labels of `namespaceMetadata`, and notes for what may be a mistake.
pub fn check(spec: &Value) -> Vec<Finding> {
    let mut findings = Vec::new();
    for selector in SelectorField::ALL {
        findings.extend(selector.nulls(spec));
        if selector.has_only_empty_labels(spec) {
            let message =
                format!("is empty, so every namespace matches; if you mean that, write {}", selector.everything());
            findings.push(note(&selector.labels_path(), message));
        }
    }

    let labels = FieldPath::of(["spec", "namespaceMetadata", "labels"]);
    for path in nulls_below(&spec["namespaceMetadata"]["labels"], &labels) {
        let message = "has no value, so no namespace would get this label";
        findings.push(Finding::of_class(Reason::ClassInvalid, &path, message, "give it a value, or remove the line"));
    }

    let mut limits = vec![vec!["onDelete"], vec!["claims", "maxTTL"]];
    let inputs = spec["inputs"].as_object().into_iter().flatten();
    limits.extend(inputs.map(|(name, _)| vec!["inputs", name, "enum"]));
    for keys in limits {
        if keys.iter().try_fold(spec, |value, key| value.get(key)).is_some_and(Value::is_null) {
            let path = keys.iter().fold(FieldPath::of(["spec"]), |path, key| key_below(&path, key));
            findings.push(note(&path, "has no value, so it counts as not set"));
        }
    }
    findings
}

fn note(path: &FieldPath, message: impl Into<String>) -> Finding {
    Finding { severity: Severity::Warning, ..Finding::of_class(Reason::ClassInvalid, path, message, "") }
}

fn nulls_below(value: &Value, path: &FieldPath) -> Vec<FieldPath> {
    let children: Vec<(FieldPath, &Value)> = match value {
        Value::Object(fields) => fields.iter().map(|(key, field)| (key_below(path, key), field)).collect(),
        Value::Array(items) => {
            items.iter().enumerate().map(|(index, item)| (path.then(Step::Index(index)), item)).collect()
        }
        _ => Vec::new(),
    };
    let nulls =
        |(path, child): (FieldPath, &Value)| if child.is_null() { vec![path] } else { nulls_below(child, &path) };
    children.into_iter().flat_map(nulls).collect()
}

fn key_below(path: &FieldPath, key: &str) -> FieldPath {
    path.then(Step::Key(key.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(spec: &Value) -> Vec<String> {
        let grade = |finding: &Finding| if finding.is_note() { "note" } else { "error" };
        check(spec).iter().map(|finding| format!("{} {}", grade(finding), finding.path)).collect()
    }

    #[test]
    fn c152_a_null_in_a_selector_or_a_label_is_an_error_and_a_null_for_a_limit_is_a_note() {
        let spec = json!({
            "namespaceSelector": { "matchLabels": { "env": null, "team": "a" }, "matchExpressions": [{ "values": [null] }] },
            "rollout": { "canary": { "matchLabels": null } },
            "namespaceMetadata": { "labels": { "level": null } },
            "onDelete": null, "claims": { "maxTTL": null }, "inputs": { "size": { "enum": null } },
        });
        let mut found = found(&spec);
        found.sort();
        assert_eq!(
            found,
            [
                "error spec.namespaceMetadata.labels.level",
                "error spec.namespaceSelector.matchExpressions[0].values[0]",
                "error spec.namespaceSelector.matchLabels.env",
                "error spec.rollout.canary.matchLabels",
                "note spec.claims.maxTTL",
                "note spec.inputs.size.enum",
                "note spec.onDelete",
            ]
        );
    }

    #[test]
    fn c152_a_whole_field_can_be_null_or_empty() {
        for whole in [json!(null), json!({})] {
            let spec = json!({ "namespaceSelector": whole, "rollout": { "canary": whole }, "namespaceMetadata": { "labels": whole } });
            assert_eq!(found(&spec), [""; 0]);
        }
    }

    #[test]
    fn c152_empty_labels_are_a_note_and_an_error_only_in_an_edit_that_widens_the_selector() {
        let spec = |selector: Value| json!({ "namespaceSelector": selector });
        let empty = spec(json!({ "matchLabels": {} }));
        let by_label = spec(json!({ "matchLabels": { "env": "dev" } }));
        let by_expression =
            spec(json!({ "matchLabels": {}, "matchExpressions": [{ "key": "env", "operator": "Exists" }] }));
        assert_eq!(found(&empty), ["note spec.namespaceSelector.matchLabels"]);
        assert_eq!(found(&by_expression), [""; 0]);

        let fails = |old: &Value, new: &Value| SelectorField::ALL[0].emptied(old, new).is_some();
        assert!(fails(&by_label, &empty) && fails(&by_expression, &empty));
        assert!(!fails(&empty, &empty) && !fails(&json!({}), &empty) && !fails(&by_label, &spec(json!({}))));
    }
}
