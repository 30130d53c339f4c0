//! What the adoption of one object would change in it (class.md C91).

use kube::{
    Api,
    api::{ApiResource, DynamicObject, PatchParams},
};
use nsclass_reconcile::{
    live::{
        adoption,
        fields::{changed_by, merge_patch},
    },
    object::ObjectRef,
    request::api_error::Action,
    write::Write,
};
use serde_json::{Value, json};

use super::writes::outcome;
use crate::{
    commands::plan::compare::namespace::diff,
    guardrails::object::{Topic, reduced},
    preview::{existing::Existing, live::live},
};

/// Finds out what adoption would change in a stored object, or why the API server would refuse the change. If `exact`, it
/// removes the fields that the manifest lacks.
pub(super) async fn preview_adoption(
    (api, resource): (&Api<DynamicObject>, &ApiResource),
    object: &ObjectRef,
    manifest: &Value,
    exact: bool,
    stored: &DynamicObject,
) -> Existing {
    let identity = &object.identity;
    let whole = json!(stored);
    let before = adoption::before(&whole);
    let mut existing = Existing {
        live: live(&stored.metadata),
        manifest: Topic::of(identity).map(|_| reduced(identity, &before)),
        ..Existing::default()
    };
    if adoption::is_evidently_equal(&whole, manifest) {
        return existing;
    }

    // The difference may consist only of defaults. The API server knows them, so send the operator's write as a dry run.
    let (params, patch) = Write::correction(identity, &adoption::after(&whole, manifest), &whole, exact);
    match api.patch(&identity.name, &PatchParams { dry_run: true, ..params }, &patch).await {
        Ok(result) => {
            let after = adoption::after(&whole, &json!(result));
            if let Some(changes) = merge_patch(&before, &after) {
                existing.fields = count_fields(&changes);
                existing.changed = Some(changed_by(&changes));
                existing.diff = diff(before, after).into();
            }
        }
        Err(error) => existing.refused = Some(outcome(&error, Action::Update, object, resource)),
    }
    existing
}

/// The number of fields that a merge patch changes. A list counts as one field.
fn count_fields(patch: &Value) -> usize {
    match patch {
        Value::Object(fields) if !fields.is_empty() => fields.values().map(count_fields).sum(),
        _ => 1,
    }
}
