//! The custom resource definitions, as they are installed.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    CustomResourceDefinition, JSON, JSONSchemaProps, JSONSchemaPropsOrArray, JSONSchemaPropsOrBool,
};
use kube::CustomResourceExt;
use serde_json::json;

use super::{
    ClusterWatchRule, GitProvider, GitTarget, NamespaceClaim, NamespaceClassBinding, NamespaceClassRevision,
    NamespaceTeam, WatchRule, class::NamespaceClass,
};

/// All definitions, in the order in which they are installed.
pub fn crds() -> Vec<CustomResourceDefinition> {
    [namespace_class_crd(), namespace_class_binding_crd(), polished(NamespaceClassRevision::crd())]
        .into_iter()
        .chain(writeback_crds())
        .chain([polished(NamespaceClaim::crd()), namespace_team_crd()])
        .collect()
}

/// The kinds of write-back, in the order in which they refer to each other.
pub(crate) fn writeback_crds() -> Vec<CustomResourceDefinition> {
    [GitProvider::crd(), GitTarget::crd(), WatchRule::crd(), ClusterWatchRule::crd()].map(polished).into()
}

/// `namespaceclasses.nsclass.io`, with the status subresource.
pub fn namespace_class_crd() -> CustomResourceDefinition {
    polished(NamespaceClass::crd())
}

/// `namespaceteams.nsclass.io`. An input without a value is stored, and is a bad value. If the API server dropped it,
/// deleting the last line of a list would give the default groups their access.
pub fn namespace_team_crd() -> CustomResourceDefinition {
    let mut crd = polished(NamespaceTeam::crd());
    for version in &mut crd.spec.versions {
        let root = version.schema.as_mut().and_then(|schema| schema.open_api_v3_schema.as_mut());
        let inputs =
            root.and_then(|root| root.properties.as_mut()?.get_mut("spec")?.properties.as_mut()?.get_mut("inputs"));
        if let Some(JSONSchemaPropsOrBool::Schema(values)) = inputs.and_then(|it| it.additional_properties.as_mut()) {
            values.nullable = Some(true);
        }
    }
    crd
}

/// `namespaceclassbindings.nsclass.io`, without the status subresource. With it, the API server would drop a status
/// that is sent with a create, and each change would take two writes, which are not atomic.
pub(crate) fn namespace_class_binding_crd() -> CustomResourceDefinition {
    let mut crd = polished(NamespaceClassBinding::crd());
    for version in &mut crd.spec.versions {
        version.subresources = None;
    }
    crd
}

/// Removes parts of the derived schema that no user needs, and adds the default status.
fn polished(mut crd: CustomResourceDefinition) -> CustomResourceDefinition {
    let schemas = crd.spec.versions.iter_mut().filter_map(|version| version.schema.as_mut());
    for schema in schemas.filter_map(|schema| schema.open_api_v3_schema.as_mut()) {
        schema.title = None;
        polish(schema);
        default_status(schema);
    }
    crd
}

/// Gives a new object the status `observedGeneration: -1`. Tools that follow kstatus, such as Flux, take an object
/// without a status for healthy.
fn default_status(schema: &mut JSONSchemaProps) {
    let Some(status) = schema.properties.as_mut().and_then(|fields| fields.get_mut("status")) else { return };
    if status.properties.as_ref().is_some_and(|fields| fields.contains_key("observedGeneration")) {
        status.default = Some(JSON(json!({ "observedGeneration": -1 })));
    }
}

/// Makes fields not nullable, so that a field is either set or absent. Joins the lines of each paragraph of a
/// description.
fn polish(schema: &mut JSONSchemaProps) {
    schema.nullable = None;
    if let Some(text) = &mut schema.description {
        *text = text.split("\n\n").map(|paragraph| paragraph.replace('\n', " ")).collect::<Vec<_>>().join("\n\n");
    }
    for property in schema.properties.iter_mut().flat_map(|properties| properties.values_mut()) {
        polish(property);
    }
    if let Some(JSONSchemaPropsOrArray::Schema(items)) = &mut schema.items {
        polish(items);
    }
    if let Some(JSONSchemaPropsOrBool::Schema(values)) = &mut schema.additional_properties {
        polish(values);
    }
}
