//! Checks and renders the labels and annotations that a class sets on the namespace itself (class.md C58).

use super::{
    CompiledClass,
    metadata::is_ours,
    optional::POD_SECURITY_PREFIX,
    template::{Declarations, OPEN, Template, Variable},
    variables::Variables,
};
use crate::{
    api::{FieldId, Host, MAX_VALUE_LENGTH, NamespaceMetadata},
    class::{
        finding::{Finding, Reason},
        parse::guarded::GuardedKeys,
        path::FieldPath,
    },
    json::Json,
    names::NAMESPACE_NAME_LABEL,
    text::{excerpt, first_few},
    validity::{is_label_value, is_qualified_name},
};

impl CompiledClass<'_> {
    pub(in crate::class) fn key_template(&self, field: &str, key: &str) -> Option<&Template> {
        self.key_templates.iter().find(|(id, _)| id.field == field && id.key == key).map(|(_, template)| template)
    }

    /// The labels and annotations for one namespace, and the errors of the keys that cannot be rendered for it.
    pub fn render_metadata(&self, variables: &Variables<'_>) -> (NamespaceMetadata, Vec<(FieldId, Finding)>) {
        let mut metadata = self.namespace_metadata.clone();
        let mut failed_keys = Vec::new();
        for (id, template) in &self.key_templates {
            let variables = self.included_keys.get(id).map_or(*variables, |(class, _)| variables.in_class(class));
            let is_label = id.field == "labels";
            let keys = if is_label { &mut metadata.labels } else { &mut metadata.annotations };
            if template.is_left_out(&|variable| variables.get(variable)) {
                keys.remove(&id.key);
                continue;
            }

            let value = template.evaluate(MAX_VALUE_LENGTH, |variable| variables.get(variable));
            let bad_input = template.inputs().find(|input| input.is_bad(&variables));
            let message = match (bad_input, value.as_ref().map(|value| value.as_str().unwrap_or_default())) {
                (Some(input), _) => input.why_readers_fail(),
                (None, Ok(text)) if is_label && !is_label_value(text) => {
                    format!("{} is not a label value", excerpt(text))
                }
                (None, Ok(text)) => {
                    keys.insert(id.key.clone(), text.to_owned());
                    continue;
                }
                (None, Err(errors)) => first_few(errors, ", "),
            };

            keys.remove(&id.key);
            let finding =
                Finding::of_class(Reason::RenderFailed, &path(&id.field, &id.key), message, "the key stays as it is");
            failed_keys.push((id.clone(), finding));
        }
        (metadata, failed_keys)
    }
}

/// Writes the values of the class into the keys. Returns the errors in their templates.
pub(in crate::class) fn fill(metadata: &mut NamespaceMetadata, declared: &Declarations) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (field, keys) in [("labels", &mut metadata.labels), ("annotations", &mut metadata.annotations)] {
        for (key, value) in keys.iter_mut().filter(|(_, value)| value.contains(OPEN)) {
            let error = |message: &str, remedy: &str| {
                Finding::of_class(Reason::ClassInvalid, &path(field, key), message, remedy)
            };
            let is_one_text = |template: Template| !template.is_typed() && template.operands_of_each().is_empty();

            match declared.filled(value) {
                Ok(Json::Text(text)) if text.chars().count() > MAX_VALUE_LENGTH => {
                    findings.push(error(
                        &format!("this has more than {MAX_VALUE_LENGTH} characters"),
                        "shorten its values",
                    ));
                }
                Ok(Json::Text(text)) if Template::parse_with(&text, declared).is_ok_and(is_one_text) => {
                    *value = text.into_owned();
                }
                Ok(_) => findings.push(error("this must be one string", "remove | int, | bool or | each")),
                Err(errors) => {
                    findings.extend(errors.first().map(|first| error(&first.to_string(), &first.remedy(value))));
                }
            }
        }
    }
    findings
}

/// The keys that have variables.
pub(in crate::class) fn templates(metadata: &NamespaceMetadata, declared: &Declarations) -> Vec<(FieldId, Template)> {
    let with_variables = entries(metadata).filter(|(_, (_, value))| value.contains(OPEN));
    with_variables
        .filter_map(|(field, (key, value))| {
            Some((FieldId::new(Host::Namespace, field, key), Template::parse_with(value, declared).ok()?))
        })
        .collect()
}

pub(in crate::class) fn entries(
    metadata: &NamespaceMetadata,
) -> impl Iterator<Item = (&'static str, (&String, &String))> {
    let labels = metadata.labels.iter().map(|entry| ("labels", entry));
    labels.chain(metadata.annotations.iter().map(|entry| ("annotations", entry)))
}

fn path(field: &str, key: &str) -> FieldPath {
    FieldPath::of(["spec", "namespaceMetadata", field, key])
}

/// The errors, one for each key.
pub(in crate::class) fn check(class: &CompiledClass<'_>, guarded: &GuardedKeys) -> Vec<Finding> {
    let error = |(field, (key, value)): (&str, (&String, &String))| {
        let (message, remedy) = mistake_in_entry(class, field, key, value, guarded)?;
        Some(Finding::of_class(Reason::ClassInvalid, &path(field, key), message, remedy))
    };
    entries(&class.namespace_metadata).filter_map(error).collect()
}

/// What is wrong with a key or its value, and the remedy.
fn mistake_in_entry(
    class: &CompiledClass<'_>,
    field: &str,
    key: &str,
    value: &str,
    guarded: &GuardedKeys,
) -> Option<(&'static str, &'static str)> {
    let remove = "remove the key";
    if !is_qualified_name(key) {
        Some(("this is not a valid key", "write prefix/name or name"))
    } else if is_ours(key) {
        Some(("keys under nsclass.io are reserved for the operator", remove))
    } else if key == NAMESPACE_NAME_LABEL {
        Some(("the API server sets this label", remove))
    } else if guarded.contains(key) {
        Some(("a class cannot set a guarded key, because grants can depend on it", remove))
    } else if guarded.selects_scope(key) {
        Some(("the operator's scope selects namespaces by this label, so a class cannot set it", remove))
    } else if value.contains("{{") {
        mistake_in_template(key, class.key_template(field, key)?, guarded)
    } else if field == "labels" && !is_label_value(value) {
        Some((
            "this is not a valid label value",
            "use at most 63 letters, digits, dashes, underscores and dots, with a letter or digit at both ends",
        ))
    } else {
        None
    }
}

/// What is wrong with a value that has variables, and the remedy.
fn mistake_in_template(key: &str, template: &Template, guarded: &GuardedKeys) -> Option<(&'static str, &'static str)> {
    if template.is_optional() && key.starts_with(POD_SECURITY_PREFIX) {
        return Some(("a Pod Security label cannot be optional", "give its input a default"));
    }

    let is_trusted = template.variables().all(|variable| *variable != Variable::Item && guarded.trusts(variable));
    let message = "this can use only .Namespace.Name, .Class.Name, .Values and guarded keys";
    (!is_trusted).then_some((message, "use a key under var.nsclass.io/, which tenants cannot set"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c58_a_rendered_url_is_a_valid_annotation_and_no_valid_label() {
        let keys = json!({ "wiki": "https://example.com/{{ .Namespace.Name }}" });
        let spec = json!({ "namespaceMetadata": { "labels": keys, "annotations": keys } });
        let class = crate::class::parse::ReadClass::of_value("std", spec).unwrap().compiled;

        let (metadata, _) = class.render_metadata(&crate::testing::Blue::default().variables());
        assert_eq!(json!(metadata.annotations), json!({ "wiki": "https://example.com/blue" }));
        assert_eq!(json!(metadata.labels), json!({}));
    }

    #[test]
    fn c58_reserved_and_guarded_keys_and_those_of_the_scope_are_refused() {
        let guarded = GuardedKeys::new(&["example.com/owner"]).unwrap().with_scope(["managed".to_owned()]);
        let metadata = json!({
            "labels": {
                "pod-security.kubernetes.io/enforce": "restricted", "empty": "", "nsclass.io/name": "other",
                "var.nsclass.io/team": "blue", "kubernetes.io/metadata.name": "x", "example.com/owner": "me",
                "managed": "false", "a b": "c", "text": "two words", "name": "{{ .Namespace.Name }}",
                "variable": "{{ .Namespace.Labels.team }}",
            },
            "annotations": { "note": "two words", "nsclass.io/suspend": "true", "example.com/owner": "me" },
        });
        let class = crate::class::parse::ReadClass::of_value("std", json!({ "namespaceMetadata": metadata })).unwrap();
        let findings = check(&class.compiled, &guarded);
        let lines: Vec<_> = findings.iter().map(ToString::to_string).collect();
        insta::assert_snapshot!(lines.join("\n"), @r"
        spec.namespaceMetadata.labels[a b]: this is not a valid key; write prefix/name or name
        spec.namespaceMetadata.labels[example.com/owner]: a class cannot set a guarded key, because grants can depend on it; remove the key
        spec.namespaceMetadata.labels[kubernetes.io/metadata.name]: the API server sets this label; remove the key
        spec.namespaceMetadata.labels.managed: the operator's scope selects namespaces by this label, so a class cannot set it; remove the key
        spec.namespaceMetadata.labels[nsclass.io/name]: keys under nsclass.io are reserved for the operator; remove the key
        spec.namespaceMetadata.labels.text: this is not a valid label value; use at most 63 letters, digits, dashes, underscores and dots, with a letter or digit at both ends
        spec.namespaceMetadata.labels[var.nsclass.io/team]: keys under nsclass.io are reserved for the operator; remove the key
        spec.namespaceMetadata.labels.variable: this can use only .Namespace.Name, .Class.Name, .Values and guarded keys; use a key under var.nsclass.io/, which tenants cannot set
        spec.namespaceMetadata.annotations[example.com/owner]: a class cannot set a guarded key, because grants can depend on it; remove the key
        spec.namespaceMetadata.annotations[nsclass.io/suspend]: keys under nsclass.io are reserved for the operator; remove the key
        ");
    }
}
