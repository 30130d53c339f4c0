//! Parses a class into a [`State`]: its spec, and the metadata that decides which permissions a change requires.

use nsclass_shared::{
    class::{
        finding::{Finding, Reason},
        parse::{MAX_AT_ONCE, ReadClass, Spec, Unreadable},
        path::FieldPath,
        rights::State,
    },
    names::ALLOW_REMOVALS_ANNOTATION,
};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::{
    failure::Failure,
    reviewed_object::{Annotations, Metadata, ReviewedObject, parse_object},
};

/// A class whose spec is parsed in the same pass as its metadata.
#[derive(Deserialize)]
struct ParsedClass<'a> {
    #[serde(borrow, default)]
    metadata: Metadata<'a>,
    #[serde(borrow)]
    spec: Spec<'a>,
}

/// The state of a class that is being created. `name` comes from the request, and is used if the object has no name.
pub(super) fn created<'a>(object: &'a RawValue, name: &str) -> Result<State<'a>, Failure> {
    // A small, valid class is parsed in one pass. Otherwise the parts are parsed one by one, to report where the error
    // is.
    if object.get().len() <= MAX_AT_ONCE
        && let Ok(ParsedClass { metadata, spec }) = serde_json::from_str(object.get())
    {
        let class = ReadClass::of_spec(metadata.name_or(name), spec);
        return Ok(from_parts(Ok(class), metadata));
    }
    let class = parse_object(object, "object")?;
    Ok(of(class, name))
}

/// The state of an existing or updated class.
pub(super) fn of<'a>(object: ReviewedObject<'a>, name: &str) -> State<'a> {
    let ReviewedObject { metadata, spec } = object;
    let class = ReadClass::of_text(metadata.name_or(name), spec.map_or("null", RawValue::get));
    from_parts(class, metadata)
}

fn from_parts<'a>(class: Result<ReadClass<'a>, Unreadable>, metadata: Metadata<'a>) -> State<'a> {
    let Metadata { annotations, has_finalizer, owners, .. } = metadata;
    let Annotations { suspend, allow_removals, .. } = annotations;
    let removals_until = allow_removals.map(|text| text.parse()).transpose();
    State { class, suspended: suspend.as_deref() == Some("true"), has_finalizer, owners, removals_until }
}

/// The finding about a spec that cannot be decoded.
pub(super) fn unreadable(why: &Unreadable) -> Finding {
    Finding::of_class(Reason::ClassInvalid, &FieldPath::of(["spec"]), why.why(), "correct the class")
}

/// The finding if the annotation `nsclass.io/allow-removals-until` is not a valid time.
pub(super) fn bad_time(state: &State<'_>) -> Option<Finding> {
    if state.removals_until.is_ok() {
        return None;
    }
    let path = FieldPath::of(["metadata", "annotations", ALLOW_REMOVALS_ANNOTATION]);
    Some(Finding::of_class(Reason::ClassInvalid, &path, "is not a valid time", "write it like 2026-12-17T18:00:00Z"))
}

#[cfg(test)]
mod tests {
    use nsclass_shared::names::{FINALIZER, SUSPEND_ANNOTATION};
    use serde_json::json;

    use super::*;

    #[test]
    fn the_relevant_metadata_is_read() {
        let annotations = json!({ SUSPEND_ANNOTATION: "true", ALLOW_REMOVALS_ANNOTATION: "x", "other": "y" });
        let text = json!({ "annotations": annotations, "finalizers": ["other", FINALIZER], "ownerReferences": [1] });
        let read = Metadata {
            annotations: Annotations {
                suspend: Some("true".to_owned()),
                allow_removals: Some("x".to_owned()),
                undo: None,
            },
            has_finalizer: true,
            owners: Some("[1]"),
            ..Metadata::default()
        };
        assert_eq!(serde_json::from_str::<Metadata<'_>>(&text.to_string()).unwrap(), read);
        let none = json!({ "annotations": null, "finalizers": null, "ownerReferences": null }).to_string();
        assert_eq!(serde_json::from_str::<Metadata<'_>>(&none).unwrap(), Metadata::default());
    }
}
