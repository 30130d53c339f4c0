//! Parses the parts of a reviewed object that validators share: some metadata, and the spec as JSON text.
//!
//! Validators compare these parts of the old and the new object, to skip updates that change nothing relevant.

use std::borrow::Cow;

use nsclass_shared::{class::parse::MAX_AT_ONCE, json::Json, names::FINALIZER};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use crate::failure::Failure;

/// The longest spec that is parsed for a comparison. Parsed JSON can take many times the memory of its text.
const MAX_PARSED_SPEC_BYTES: usize = MAX_AT_ONCE;

/// The `object` or `oldObject` of an admission request.
#[derive(Deserialize, Default)]
pub struct ReviewedObject<'a> {
    /// The metadata.
    #[serde(borrow, default)]
    pub metadata: Metadata<'a>,
    /// The spec as unparsed JSON.
    #[serde(borrow, default)]
    pub spec: Option<&'a RawValue>,
}

/// The name of an object, and the metadata that changes how the objects of a class are managed. The webhook
/// configuration matches changes of the same fields.
#[derive(Deserialize, Default, Debug, PartialEq, Eq)]
pub struct Metadata<'a> {
    /// The name. Empty if the API server will generate it.
    #[serde(borrow, default)]
    pub name: Cow<'a, str>,
    /// The relevant annotations.
    #[serde(default, deserialize_with = "null_as_default")]
    pub annotations: Annotations,
    /// Whether the object has our finalizer.
    #[serde(rename = "finalizers", default, deserialize_with = "has_our_finalizer")]
    pub has_finalizer: bool,
    /// The JSON text of the owners.
    #[serde(borrow, rename = "ownerReferences", default, deserialize_with = "raw_json")]
    pub owners: Option<&'a str>,
}

/// The annotations of a class that change how its objects are managed ([`nsclass_shared::names`]).
#[derive(Deserialize, Default, Debug, PartialEq, Eq)]
#[serde(default)]
pub struct Annotations {
    /// Whether the class is suspended.
    #[serde(rename = "nsclass.io/suspend")]
    pub suspend: Option<String>,
    /// The time until which the controller removes objects without its usual rate limit.
    #[serde(rename = "nsclass.io/allow-removals-until")]
    pub allow_removals: Option<String>,
    /// Marks one change of the spec as an undo, whose removals have no rate limit.
    #[serde(rename = "nsclass.io/undo")]
    pub undo: Option<String>,
}

/// Treats null like a missing field.
fn null_as_default<'de, D: Deserializer<'de>>(value: D) -> Result<Annotations, D::Error> {
    Option::deserialize(value).map(Option::unwrap_or_default)
}

/// Returns the text of a list without parsing it, because a request can have millions of entries (admission.md A11).
fn raw_json<'de: 'a, 'a, D: Deserializer<'de>>(value: D) -> Result<Option<&'a str>, D::Error> {
    Ok(Option::<&RawValue>::deserialize(value)?.map(RawValue::get))
}

/// Whether the list has our finalizer.
/// A search in the text is enough, because the name of the finalizer has no characters that JSON escapes.
fn has_our_finalizer<'de, D: Deserializer<'de>>(finalizers: D) -> Result<bool, D::Error> {
    Ok(raw_json(finalizers)?.is_some_and(|finalizers| finalizers.contains(&format!("\"{FINALIZER}\""))))
}

impl Metadata<'_> {
    /// The name, or `fallback` if the API server will generate it.
    pub(crate) fn name_or<'n>(&'n self, fallback: &'n str) -> &'n str {
        if self.name.is_empty() { fallback } else { &self.name }
    }
}

/// Parses an object of a request. `field` is `object` or `oldObject`, for the error message.
///
/// # Errors
/// When the JSON is not an object.
pub(crate) fn parse_object<'a>(object: &'a RawValue, field: &str) -> Result<ReviewedObject<'a>, Failure> {
    serde_json::from_str(object.get()).map_err(|error| Failure::Malformed(format!("request.{field}: {error}")))
}

/// Whether two specs are equal as JSON. The API server serializes both the same way, so equal specs nearly always have
/// equal texts. Different texts that are too long to parse count as different specs.
pub(crate) fn is_same_spec(one: Option<&RawValue>, other: Option<&RawValue>) -> bool {
    let (Some(one), Some(other)) = (one.map(RawValue::get), other.map(RawValue::get)) else {
        return one.is_none() && other.is_none();
    };
    if one == other {
        return true;
    }
    if one.len().max(other.len()) > MAX_PARSED_SPEC_BYTES {
        return false;
    }

    let Ok(one) = serde_json::from_str::<Json<'_>>(one) else { return false };
    let Ok(other) = serde_json::from_str::<Json<'_>>(other) else { return false };
    one == other
}
