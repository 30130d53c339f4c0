//! The part of an `OpenAPI` v3 document that says which fields exist, and which types they have.
//!
//! Everything else is skipped while the text is parsed, so a document takes a small part of the memory of its text.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::identity::Gvk;

/// The schemas of some kinds, and the schemas that they refer to.
#[derive(Debug, Default)]
pub struct Document {
    /// The name of the schema of each kind.
    pub(super) kinds: BTreeMap<Gvk, String>,
    pub(super) shapes: BTreeMap<String, Shape>,
}

/// What a value must look like.
#[derive(Debug, Default, Deserialize)]
#[serde(from = "Schema")]
pub(super) enum Shape {
    #[default]
    Any,
    Text,
    Number,
    /// A quantity, or a port that can have a name.
    TextOrNumber,
    Bool,
    List(Box<Shape>),
    Map {
        fields: Box<[(String, Shape)]>,
        /// The shape of all other keys, if there can be any.
        others: Option<Box<Shape>>,
    },
    /// The name of another schema of the document.
    Named(String),
}

/// A schema as it is written.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Schema {
    #[serde(rename = "$ref")]
    reference: Option<String>,
    r#type: String,
    format: String,
    all_of: Vec<Shape>,
    one_of: Vec<Shape>,
    items: Shape,
    properties: BTreeMap<String, Shape>,
    additional_properties: Option<Others>,
    #[serde(rename = "x-kubernetes-int-or-string")]
    is_int_or_string: bool,
    #[serde(rename = "x-kubernetes-preserve-unknown-fields")]
    preserves_unknown_fields: bool,
    #[serde(rename = "x-kubernetes-group-version-kind")]
    kinds: Vec<Kind>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Others {
    Allowed(bool),
    Like(Shape),
}

#[derive(Deserialize)]
#[allow(clippy::struct_field_names, reason = "the names are those of the API server")]
struct Kind {
    group: String,
    version: String,
    kind: String,
}

impl From<Schema> for Shape {
    fn from(mut schema: Schema) -> Self {
        if let Some(reference) = schema.reference {
            return Self::Named(reference.rsplit('/').next().unwrap_or_default().to_owned());
        }
        let is_quantity = matches!(schema.one_of[..], [Self::Text, Self::Number]);
        if schema.is_int_or_string || schema.format == "int-or-string" || is_quantity {
            return Self::TextOrNumber;
        }

        let others = match schema.additional_properties {
            Some(Others::Like(shape)) => Some(shape),
            Some(Others::Allowed(true)) => Some(Self::Any),
            Some(Others::Allowed(false)) | None => schema.preserves_unknown_fields.then_some(Self::Any),
        };

        match schema.r#type.as_str() {
            "string" => Self::Text,
            "integer" | "number" => Self::Number,
            "boolean" => Self::Bool,
            "array" => Self::List(Box::new(schema.items)),
            // An object without any fields is embedded JSON.
            "object" if others.is_some() || !schema.properties.is_empty() => {
                Self::Map { fields: schema.properties.into_iter().collect(), others: others.map(Box::new) }
            }
            // The API server wraps a reference like this to give it a description.
            "" if schema.all_of.len() == 1 => schema.all_of.remove(0),
            _ => Self::Any,
        }
    }
}

impl Shape {
    fn size(&self) -> usize {
        1 + match self {
            Self::List(element) => element.size(),
            Self::Map { fields, others } => {
                fields.iter().map(|(_, shape)| shape).chain(others.as_deref()).map(Self::size).sum()
            }
            _ => 0,
        }
    }
}

impl Document {
    /// Parses the document that the API server has for one version of a group.
    ///
    /// # Errors
    /// When the text is not such a document.
    pub fn parse(group: &str, version: &str, text: &[u8]) -> serde_json::Result<Self> {
        #[derive(Deserialize)]
        struct Whole {
            components: Components,
        }
        #[derive(Deserialize)]
        struct Components {
            #[serde(default)]
            schemas: BTreeMap<String, Schema>,
        }

        let mut document = Self::default();
        for (name, mut schema) in serde_json::from_slice::<Whole>(text)?.components.schemas {
            // Options and watch events are kinds of every group, and subresources can have kinds of another one.
            let last_kind = schema.kinds.pop();
            if let Some(kind) = last_kind
                && schema.kinds.is_empty()
                && kind.group == group
                && kind.version == version
            {
                document.kinds.insert(Gvk { group: kind.group, version: kind.version, kind: kind.kind }, name.clone());
            }
            document.shapes.insert(name, schema.into());
        }
        Ok(document)
    }

    /// The schemas of all versions in the manifest of a CRD. A schema that cannot be read allows everything.
    pub fn of_definition(definition: &Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let spec = &definition["spec"];
        let mut document = Self::default();
        for version in spec["versions"].as_array().into_iter().flatten() {
            let name = text(&version["name"]);
            let gvk = Gvk { group: text(&spec["group"]), version: name.clone(), kind: text(&spec["names"]["kind"]) };
            document.kinds.insert(gvk, name.clone());
            document.shapes.insert(name, Shape::deserialize(&version["schema"]["openAPIV3Schema"]).unwrap_or_default());
        }
        document
    }

    /// The number of its fields. Each takes about a hundred bytes.
    pub fn size(&self) -> usize {
        self.shapes.values().map(Shape::size).sum()
    }

    pub(super) fn kinds(&self) -> impl Iterator<Item = &Gvk> {
        self.kinds.keys()
    }
}
