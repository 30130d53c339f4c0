//! One manifest of a class.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One manifest of a class, exactly as written.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(transparent)]
pub struct Item(pub Value);

impl JsonSchema for Item {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Item".into()
    }

    /// `preserve-unknown-fields` is set on the item and again on `metadata`. Without the second, the API server
    /// silently prunes labels and annotations. `embedded-resource` does not help, because it refuses labels with
    /// templates (both measured on 1.36).
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A Kubernetes manifest. apiVersion, kind and metadata.name are required. Everything else \
                            is kept as written, and the API server validates it when it is applied. Omit metadata.namespace, \
                            because the object is created in each namespace of the class.",
            "type": "object",
            "required": ["apiVersion", "kind", "metadata"],
            "x-kubernetes-preserve-unknown-fields": true,
            "properties": {
                "apiVersion": {
                    "description": "API group and version of the object, such as v1 or networking.k8s.io/v1.",
                    "type": "string", "minLength": 1, "maxLength": 317,
                },
                "kind": {
                    "description": "Kind of the object, such as NetworkPolicy.",
                    "type": "string", "minLength": 1, "maxLength": 63,
                },
                "metadata": {
                    "description": "Name, labels and annotations of the object. These annotations are options for \
                                    the operator: nsclass.io/template=false does not replace variables in this item; \
                                    nsclass.io/on-delete=Orphan (or Delete) overrides onDelete of the class for this object; \
                                    nsclass.io/drift and nsclass.io/immutable override these fields of the class for this object; \
                                    nsclass.io/exact=true removes fields that others add to this object; \
                                    nsclass.io/when='.Inputs.gpu in (small, large)' creates the object only in \
                                    namespaces that match; \
                                    nsclass.io/from=NAMESPACE/NAME on a Secret or ConfigMap copies that object; \
                        nsclass.io/keys=ca.crt copies only these keys; \
                        nsclass.io/for-each=.Inputs.admins creates one object for each element of the list in \
                        that input; \
                        nsclass.io/allow-empty=spec.sourceRepos lets these repeated lists of a custom kind be empty; \
                        nsclass.io/wait-for=Ready makes a rollout wait for that condition in its canaries; \
                        nsclass.io/wait-timeout=10m says after how long it halts.",
                    "type": "object",
                    "required": ["name"],
                    "x-kubernetes-preserve-unknown-fields": true,
                    "properties": {
                        "name": {
                            "description": "Name of the object. It can contain variables. The name of a \
                                            cluster-scoped object must differ between namespaces, such as edit-{{ .Namespace.Name }}.",
                            "type": "string", "minLength": 1, "maxLength": 1024,
                        },
                    },
                },
            },
        })
    }
}
