//! Finds the CRDs among documents.

use std::sync::Arc;

use nsclass_shared::class::check::schema::{Document as SchemaDocument, Schemas};
use serde_json::Value;

use super::Document;

/// The CRDs, also those that are items of a class.
pub(crate) fn definitions(documents: &[Document]) -> impl Iterator<Item = &Value> {
    let classes = documents.iter().filter(|document| document.is_class());
    let items = classes.filter_map(|class| class.value["spec"]["resources"].as_array()).flatten();
    let objects = documents.iter().map(|document| &document.value).chain(items);
    objects.filter(|object| object["kind"] == "CustomResourceDefinition")
}

/// The schemas of these CRDs.
pub(crate) fn defined_schemas(documents: &[Document]) -> Schemas {
    definitions(documents).map(|crd| Arc::new(SchemaDocument::of_definition(crd))).collect()
}
