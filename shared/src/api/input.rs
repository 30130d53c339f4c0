//! What a class takes from its namespaces, and the constants in its spec.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The most entries of `spec.values`, of `spec.inputs`, and of an `enum`.
pub(crate) const MAX_DECLARATIONS: usize = 100;
/// The most characters of a value, a default, or an entry of an `enum`.
pub(crate) const MAX_VALUE_LENGTH: usize = 4096;

/// The declaration of one input.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
pub struct InputSpec {
    /// What a value must be: `string` (the default), `integer`, `boolean`, `quantity` or `list`.
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "type_schema")]
    pub type_: Option<InputType>,
    /// The value for a namespace without the key: a string, an integer, a boolean or a list. It can use
    /// `.Values.<key>`. That of a list, or of a string without `enum`, can also use `.Namespace.Name`. It never
    /// replaces a bad value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "default_schema")]
    pub default: Option<Literal>,
    /// Whether each namespace must have the key. A required string must not be empty, and a required list can be. A
    /// required input cannot have a default.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub required: bool,
    /// What the input is for. `nsclass explain` shows it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 1024))]
    pub description: String,
    /// The only values that are allowed, as strings or integers. A list cannot have this.
    #[serde(rename = "enum", default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = MAX_DECLARATIONS), extend("x-kubernetes-list-type" = "atomic"))]
    pub enum_: Vec<Literal>,
    /// The smallest value of an integer or a quantity. It does not limit overrides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<Literal>,
    /// The largest value of an integer or a quantity. It does not limit overrides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<Literal>,
}

/// What the value of an input must be.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(rename_all = "lowercase")]
pub enum InputType {
    /// Any text.
    #[default]
    String,
    /// A 64-bit integer without leading zeros.
    Integer,
    /// `true` or `false`.
    Boolean,
    /// A quantity of Kubernetes that is not negative.
    Quantity,
    /// Elements with commas or line breaks between them, or a JSON array.
    List,
}

fn type_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": ["string", "integer", "boolean", "quantity", "list"] })
}

/// A structural schema cannot list several types, so the operator checks a default.
fn default_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "x-kubernetes-preserve-unknown-fields": true })
}

/// A constant as its author wrote it. `8` equals `"8"`.
#[derive(Serialize, Deserialize, Clone, Debug)]
#[serde(transparent)]
pub struct Literal(pub Value);

impl Literal {
    /// The text of a string or an integer.
    pub fn text(&self) -> Option<String> {
        Self::quoted(&self.0).as_str().map(str::to_owned)
    }

    /// The same value with strings in place of all integers.
    pub fn quoted(value: &Value) -> Value {
        match value {
            Value::Number(number) if number.is_i64() => number.to_string().into(),
            Value::Array(list) => list.iter().map(Self::quoted).collect(),
            Value::Object(map) => map.iter().map(|(key, inner)| (key, Self::quoted(inner))).collect(),
            other => other.clone(),
        }
    }
}

impl<T: Into<Value>> From<T> for Literal {
    fn from(value: T) -> Self {
        Self(value.into())
    }
}

impl PartialEq for Literal {
    fn eq(&self, other: &Self) -> bool {
        Self::quoted(&self.0) == Self::quoted(&other.0)
    }
}

impl JsonSchema for Literal {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Literal".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "x-kubernetes-int-or-string": true,
            "anyOf": [{ "type": "integer" }, { "type": "string" }],
            "maxLength": MAX_VALUE_LENGTH,
        })
    }
}
