//! Lists the fields of a manifest.

use nsclass_shared::class::path::{FieldPath, Step};
use serde_json::Value;

/// The paths of all values that are neither a map nor a list.
pub(super) fn scalars(value: &Value) -> Vec<FieldPath> {
    let mut paths = Vec::new();
    add_scalars(value, &mut FieldPath::default(), &mut paths);
    paths
}

fn add_scalars(value: &Value, path: &mut FieldPath, paths: &mut Vec<FieldPath>) {
    let mut visit = |step: Step, inner: &Value| {
        path.push(step);
        add_scalars(inner, path, paths);
        path.pop();
    };
    match value {
        Value::Object(fields) => fields.iter().for_each(|(key, inner)| visit(Step::Key(key.clone()), inner)),
        Value::Array(items) => items.iter().enumerate().for_each(|(at, inner)| visit(Step::Index(at), inner)),
        _ => paths.push(path.clone()),
    }
}
