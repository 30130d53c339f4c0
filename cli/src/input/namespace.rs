//! Finds the mistakes in the manifest of a Namespace (class.md C132).

use nsclass_shared::{class::check::value_rules, names::PROTECTED_LABEL, validity::is_dns_label};

use super::{Document, schema};

/// What the API server refuses, and the labels of Pod Security that have no effect. Each mistake is a sentence that
/// begins with file and line.
pub(crate) fn namespace_mistakes(document: &Document) -> Vec<String> {
    let name = document.value["metadata"]["name"].as_str().unwrap_or_default();
    let locate = |path: &str, message: &str| format!("{}: Namespace {name}: {message}", document.place(path));
    let mut mistakes = Vec::new();
    for error in schema::namespace_errors(&document.value) {
        mistakes.push(locate(&error.path, &error.to_string()));
    }
    if !is_dns_label(name) {
        let path = "metadata.name";
        mistakes.push(locate(path, &format!("{path}: {name:?} is not a valid name for a Namespace")));
    }
    for finding in value_rules::check_namespace(&document.value) {
        mistakes.push(locate(&finding.path, &finding.to_string()));
    }
    mistakes
}

/// The mistake of a manifest that has the label which admits pods, as an export does (class.md C67).
pub(crate) fn copied_gate_label(document: &Document) -> Option<String> {
    let metadata = &document.value["metadata"];
    metadata["labels"].get(PROTECTED_LABEL)?;

    let path = format!("metadata.labels[{PROTECTED_LABEL}]");
    Some(format!(
        "{}: Namespace {}: {path}: this label would admit pods before the guardrails exist; remove it, because the \
         controller sets it",
        document.place(&path),
        metadata["name"].as_str().unwrap_or_default(),
    ))
}
