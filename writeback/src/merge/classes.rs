//! Tells what belongs to a class, and so not to the folder (folders.md F79).

use nsclass_shared::{api::Host, names::OBJECT_ANNOTATION};
use serde_json::Value;

use super::{
    key::Key,
    origin::{Origin, identity},
    present::Present,
    record::{ROOT, Record},
};
use crate::change::What;

/// Whether a class manages this version of an object.
pub(super) fn is_managed(what: &What) -> bool {
    matches!(what, What::Put(object) if Origin::attached(object).is_managed)
}

/// Whether the class of its namespace can write an object that has no marks: the `ServiceAccount` `default`, or an
/// exception, which the class takes back and locks when the exception ends.
pub(super) fn is_reserved(present: &Present, object: &Value) -> bool {
    let namespace = object["metadata"]["namespace"].as_str();
    let Some(exceptions) = namespace.and_then(|name| present.class_exceptions.get(name)) else { return false };

    let identity = identity(object);
    Host::of(&identity).is_some() || exceptions.covers(&identity.group_kind(), &identity.name)
}

/// Whether a class managed the object of a document when this record was made. We make no records of such
/// objects, but a stored state can have one, with the mark of the class among its fields. Nothing migrates it.
pub(super) fn was_managed(key: &Key, record: &Record, document: &Value) -> bool {
    let path = ["metadata", "annotations", OBJECT_ANNOTATION].iter().fold(ROOT, |path, name| key.text(path, name));
    record.field(path).is_some_and(|mark| mark.live == key.value(path, Some(&identity(document).to_string().into())))
}
