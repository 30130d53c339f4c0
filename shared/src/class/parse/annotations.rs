//! The annotations under `nsclass.io/` that an item can have. All others are refused (class.md C15).

use serde_json::Value;

use super::template::Input;
use crate::{
    json::{Json, Map},
    names::{
        ALLOW_EMPTY_ANNOTATION, DRIFT_ANNOTATION, EXACT_ANNOTATION, FOR_EACH_ANNOTATION, FROM_ANNOTATION,
        GUARDED_PREFIX, IMMUTABLE_ANNOTATION, KEYS_ANNOTATION, ON_DELETE_ANNOTATION, TEMPLATE_ANNOTATION,
        WAIT_FOR_ANNOTATION, WAIT_TIMEOUT_ANNOTATION, WHEN_ANNOTATION,
    },
};

pub(super) struct ItemAnnotation {
    pub(in crate::class) key: &'static str,
    /// Its only values. Without them, the module that reads the annotation checks it.
    pub(in crate::class) choices: &'static [&'static str],
    /// Whether the object has it too. If not, an edit of it rewrites no object.
    reaches_object: bool,
}

pub(super) const ALL: &[ItemAnnotation] = &[
    ItemAnnotation { key: TEMPLATE_ANNOTATION, choices: &["true", "false"], reaches_object: true },
    ItemAnnotation { key: ON_DELETE_ANNOTATION, choices: &["Delete", "Orphan"], reaches_object: true },
    ItemAnnotation { key: DRIFT_ANNOTATION, choices: &["Repair", "Report", "Ignore"], reaches_object: true },
    ItemAnnotation { key: IMMUTABLE_ANNOTATION, choices: &["Report", "Recreate"], reaches_object: true },
    ItemAnnotation { key: EXACT_ANNOTATION, choices: &["true", "false"], reaches_object: true },
    ItemAnnotation { key: WHEN_ANNOTATION, choices: &[], reaches_object: true },
    ItemAnnotation { key: FROM_ANNOTATION, choices: &[], reaches_object: true },
    ItemAnnotation { key: KEYS_ANNOTATION, choices: &[], reaches_object: true },
    ItemAnnotation { key: FOR_EACH_ANNOTATION, choices: &[], reaches_object: true },
    ItemAnnotation { key: ALLOW_EMPTY_ANNOTATION, choices: &[], reaches_object: true },
    ItemAnnotation { key: WAIT_FOR_ANNOTATION, choices: &[], reaches_object: false },
    ItemAnnotation { key: WAIT_TIMEOUT_ANNOTATION, choices: &[], reaches_object: false },
];

/// Whether this is one of the annotations with which an item instructs the operator.
pub fn is_item_annotation(key: &str) -> bool {
    ALL.iter().any(|annotation| annotation.key == key)
}

/// Removes the annotations that do not reach the object.
pub(super) fn strip(metadata: &mut Map<'_>) {
    if let Some(annotations) = metadata.get_mut("annotations").and_then(Json::as_map_mut) {
        for annotation in ALL.iter().filter(|annotation| !annotation.reaches_object) {
            annotations.remove(annotation.key);
        }
    }
}

/// Names inputs by their keys in the annotations of an object, so that it stays the same when its class is rewritten
/// with inputs.
pub(in crate::class) fn spell_out_inputs(manifest: &mut Value) {
    let Some(annotations) = manifest.get_mut("metadata").and_then(|metadata| metadata.get_mut("annotations")) else {
        return;
    };
    for key in [WHEN_ANNOTATION, FOR_EACH_ANNOTATION] {
        if let Some(Value::String(text)) = annotations.get_mut(key) {
            *text = text.replace(Input::PREFIX, GUARDED_PREFIX);
        }
    }
}
