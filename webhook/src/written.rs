//! Parses the parts of a reviewed object that all validators use: some metadata, and the spec as JSON text.

use std::borrow::Cow;

use nsclass_shared::{class::MAX_AT_ONCE, json::Json, names::FINALIZER};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use crate::failure::Failure;

/// An object in a review.
#[derive(Deserialize, Default)]
pub struct Written<'a> {
    /// The metadata.
    #[serde(borrow, default)]
    pub metadata: Metadata<'a>,
    /// The spec.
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
    #[serde(default, deserialize_with = "or_default")]
    pub annotations: Annotations,
    /// Whether the object has our finalizer.
    #[serde(rename = "finalizers", default, deserialize_with = "has_our_finalizer")]
    pub protected: bool,
    /// The JSON text of the owners.
    #[serde(borrow, rename = "ownerReferences", default, deserialize_with = "text")]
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
fn or_default<'de, D: Deserializer<'de>>(value: D) -> Result<Annotations, D::Error> {
    Option::deserialize(value).map(Option::unwrap_or_default)
}

/// Returns the text of a list without parsing it, because a request can have millions of entries (admission.md A11).
fn text<'de: 'a, 'a, D: Deserializer<'de>>(value: D) -> Result<Option<&'a str>, D::Error> {
    Ok(Option::<&RawValue>::deserialize(value)?.map(RawValue::get))
}

/// Whether the list has our finalizer.
/// A search in the text is enough, because the name of the finalizer has no characters that JSON escapes.
fn has_our_finalizer<'de, D: Deserializer<'de>>(finalizers: D) -> Result<bool, D::Error> {
    Ok(text(finalizers)?.is_some_and(|finalizers| finalizers.contains(&format!("\"{FINALIZER}\""))))
}

impl Metadata<'_> {
    /// The name, or `other` if the API server will generate it.
    pub fn name_or<'n>(&'n self, other: &'n str) -> &'n str {
        if self.name.is_empty() { other } else { &self.name }
    }
}

/// Parses an object. `field` is its name in the request.
///
/// # Errors
/// When the JSON is not an object.
pub fn written<'a>(object: &'a RawValue, field: &str) -> Result<Written<'a>, Failure> {
    serde_json::from_str(object.get()).map_err(|error| Failure::Malformed(format!("request.{field}: {error}")))
}

/// Whether two specs are equal. The API server serializes both the same way, so equal specs nearly always have equal
/// texts. For long specs, only the texts are compared.
pub fn is_same(one: Option<&RawValue>, other: Option<&RawValue>) -> bool {
    let (Some(one), Some(other)) = (one.map(RawValue::get), other.map(RawValue::get)) else {
        return one.is_none() && other.is_none();
    };
    if one == other {
        return true;
    }
    if one.len().max(other.len()) > MAX_AT_ONCE {
        return false;
    }

    let Ok(one) = serde_json::from_str::<Json<'_>>(one) else { return false };
    let Ok(other) = serde_json::from_str::<Json<'_>>(other) else { return false };
    one == other
}
