//! Parses a kustomization file strictly.

use std::sync::Arc;

use super::{
    Kustomization, inert,
    keys::{Meaning, ValueType, meaning, same_but_for_case},
};
use crate::{
    record::{
        self, Fault, When,
        text::{Text, is_label, is_null, text},
    },
    verdict::Reason,
    yaml::{Document, FeatureKind, Mapping, Node},
};

const API_VERSION: &str = "kustomize.config.k8s.io/v1beta1";

fn fault(what: impl Into<String>, remedy: impl Into<String>) -> Fault {
    Fault {
        when: When::Always,
        document: None,
        reason: Reason::InvalidKustomization,
        what: what.into(),
        remedy: remedy.into(),
    }
}

/// Reads a kustomization file and reports all of its errors together.
///
/// # Errors
/// Everything that kustomize or a strict reader would refuse. Unsupported keys are not errors here, but are listed in
/// [`Kustomization::unsupported`].
pub(crate) fn parse(bytes: &[u8]) -> Result<Kustomization, Vec<Fault>> {
    let file = record::parse(bytes, "correct the YAML")
        .map_err(|fault| vec![Fault { reason: Reason::InvalidKustomization, ..fault }])?;
    let Some(document) = file.documents.first().filter(|document| !document.is_empty()) else {
        return Err(vec![fault("the kustomization is empty", "list its resources, or remove the file")]);
    };

    let mut faults = strictness(document);
    if let Some(second) = file.documents.iter().skip(1).find(|document| !document.is_empty()) {
        let what = format!("kustomize ignores document {}", second.number);
        faults.push(fault(what, "keep only one document"));
    }

    let Some(mapping) = document.root.as_mapping() else {
        faults.push(fault("the kustomization is not a mapping", "write it as keys and values"));
        return Err(faults);
    };
    if document.root.get("kind").and_then(Node::as_str) == Some("Component") {
        let what = "it is a Component, which is only a part of other kustomizations";
        return Err(vec![fault(what, "leave this directory out of the path, or list it in .sourceignore")]);
    }

    let kustomization = fields(mapping, &mut faults);
    if faults.is_empty() { Ok(kustomization) } else { Err(faults) }
}

/// Reports what a strict reader refuses anywhere in the document.
fn strictness(document: &Document<'_>) -> Vec<Fault> {
    let fault_of = |kind: &FeatureKind| match kind {
        FeatureKind::DuplicateKey(key) => fault(format!("duplicate key {key:?}"), "remove one of them"),
        FeatureKind::NonStringKey(key) => fault(format!("the key {key:?} is not a string"), "quote it, or remove it"),
        FeatureKind::Anchor(name) => {
            fault(format!("it has the anchor &{name}"), "write the value out where it is used")
        }
        FeatureKind::Alias => fault("it has an alias", "write the value out"),
        FeatureKind::MergeKey => fault("it has a merge key <<", "write the keys out"),
        FeatureKind::Tag(tag) => fault(format!("it has the tag {tag}"), "remove the tag"),
        FeatureKind::Directive => fault("it has a YAML directive", "remove the directive"),
    };
    document.features().iter().map(|feature| fault_of(&feature.kind)).collect()
}

fn fields(mapping: &Mapping<'_>, faults: &mut Vec<Fault>) -> Kustomization {
    let mut kustomization = Kustomization::default();
    let mut has_content = false;
    for entry in &mapping.entries {
        let Some(key) = entry.key.as_str() else { continue };
        let value = &entry.value;
        match meaning(key) {
            Some(Meaning::Supported) => has_content |= read_supported_key(key, value, &mut kustomization, faults),
            Some(Meaning::Inert) => {
                has_content |= !is_null(value);
                if !is_null(value)
                    && let Some((at, wanted)) = inert::wrong(key, value)
                {
                    faults.push(fault(format!("{at} must be {wanted}"), format!("correct or remove {at}")));
                }
            }
            Some(Meaning::Unsupported(wanted)) => match emptiness(value, wanted) {
                Some(true) => {}
                Some(false) => {
                    has_content = true;
                    kustomization.unsupported.push(key.to_owned());
                }
                None => {
                    faults.push(fault(
                        format!("{key} must be {}", type_name(wanted)),
                        format!("correct or remove {key}"),
                    ));
                }
            },
            None => faults.push(match same_but_for_case(key) {
                Some(spelling) => {
                    fault(format!("the key {key:?} must be written {spelling:?}"), format!("change it to {spelling}"))
                }
                None => fault(format!("kustomize has no key {key:?}"), format!("correct or remove {key}")),
            }),
        }
    }

    if !has_content && faults.is_empty() {
        faults.push(fault("the kustomization is empty", "list its resources, or remove the file"));
    }
    kustomization
}

/// Reads a supported key. Returns whether its value makes the kustomization more than an empty one.
fn read_supported_key(key: &str, value: &Node<'_>, kustomization: &mut Kustomization, faults: &mut Vec<Fault>) -> bool {
    match key {
        "resources" | "bases" => {
            let list = entries(key, value, faults);
            let has_content = !list.is_empty() || (key == "resources" && !is_null(value));
            if key == "bases" {
                kustomization.bases = list;
            } else {
                kustomization.has_resources_list = value.as_sequence().is_some();
                kustomization.resources = list;
            }
            has_content
        }
        "namespace" => match text(Some(value)) {
            Text::Absent | Text::Is("") => false,
            Text::Is(namespace) if is_label(namespace) => {
                kustomization.namespace = Some(Arc::from(namespace));
                true
            }
            Text::Is(namespace) => {
                faults.push(fault(
                    format!("namespace {namespace:?} is not a valid namespace name"),
                    "use at most 63 lowercase letters, digits and dashes",
                ));
                true
            }
            Text::Other => {
                faults.push(fault("namespace is not a string", "quote it"));
                true
            }
        },
        _ => {
            let wanted = if key == "kind" { "Kustomization" } else { API_VERSION };
            if !matches!(text(Some(value)), Text::Absent | Text::Is("")) && value.as_str() != Some(wanted) {
                let found = value.as_str().unwrap_or("a collection");
                faults.push(fault(format!("{key} is {found}"), format!("{key} must be {wanted}")));
            }
            false
        }
    }
}

fn entries(key: &str, value: &Node<'_>, faults: &mut Vec<Fault>) -> Vec<String> {
    if is_null(value) {
        return Vec::new();
    }
    let Some(sequence) = value.as_sequence() else {
        faults.push(fault(format!("{key} is not a list"), format!("write {key} as a list of paths")));
        return Vec::new();
    };

    let mut list = Vec::with_capacity(sequence.items.len());
    for (index, item) in sequence.items.iter().enumerate() {
        match text(Some(&item.node)) {
            Text::Is(entry) => list.push(entry.to_owned()),
            _ => faults.push(fault(format!("{key}[{index}] is not a string"), "write a path, in quotes if necessary")),
        }
    }
    list
}

/// Whether the value is empty, or `None` if it has the wrong type.
fn emptiness(value: &Node<'_>, wanted: ValueType) -> Option<bool> {
    if is_null(value) {
        return Some(true);
    }
    match wanted {
        ValueType::Text => match text(Some(value)) {
            Text::Is(text) => Some(text.is_empty()),
            _ => None,
        },
        ValueType::List => value.as_sequence().map(|sequence| sequence.items.is_empty()),
        ValueType::Map => value.as_mapping().map(|mapping| mapping.entries.is_empty()),
    }
}

fn type_name(wanted: ValueType) -> &'static str {
    match wanted {
        ValueType::Text => "a string",
        ValueType::List => "a list",
        ValueType::Map => "a mapping",
    }
}
