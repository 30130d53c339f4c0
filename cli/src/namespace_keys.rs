//! The class label and the keys that an import gives to one namespace (class.md C93).
//!
//! They are a document of a kind that no cluster serves. So kubectl refuses it, and `kubectl delete -f` cannot take it
//! for the namespace. `nsclass move-in` sets the keys, and the plan shows what that does.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use kube::{Resource, ResourceExt};
use nsclass_shared::{names::CLASS_LABEL, scope::WatchedNamespace};
use serde_json::{Map, Value, json};

use crate::input::{Document, namespace_mistakes};

pub(crate) const KIND: &str = "NamespaceKeys";
const API_VERSION: &str = "cli.nsclass.io/v1alpha1";
const FIELDS: [&str; 6] =
    ["apiVersion", "kind", "metadata", "metadata.name", "metadata.labels", "metadata.annotations"];

/// The document for the name, the labels and the annotations in `metadata`.
pub(crate) fn document(metadata: &Value) -> Value {
    json!({ "apiVersion": API_VERSION, "kind": KIND, "metadata": metadata })
}

pub(crate) fn is_keys(document: &Document) -> bool {
    document.value["kind"] == KIND && document.value["apiVersion"] == API_VERSION
}

/// What one document says.
#[derive(Clone, Debug)]
pub(crate) struct NamespaceKeys {
    pub(crate) namespace: String,
    labels: BTreeMap<String, String>,
    annotations: BTreeMap<String, String>,
}

/// What to do with a namespace.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Decision {
    Set,
    /// It has the label and all keys.
    Unchanged,
    /// It stays as it is, for this reason.
    Skip(String),
}

impl NamespaceKeys {
    pub(crate) fn read(document: &Document) -> Result<Self> {
        let namespace = document.namespace()?.name_any();
        let mistakes = namespace_mistakes(document);
        ensure!(mistakes.is_empty(), "{}", mistakes.join("\nerror: "));

        // With a mistyped `annotations`, the namespace would get the label alone, and its role bindings no subjects.
        let metadata = document.value["metadata"].as_object().into_iter().flat_map(Map::keys);
        let top_level = document.value.as_object().into_iter().flat_map(Map::keys).cloned();
        for path in top_level.chain(metadata.map(|field| format!("metadata.{field}"))) {
            ensure!(
                FIELDS.contains(&path.as_str()),
                "{}: {KIND} {namespace} has no field {path}",
                document.place(&path)
            );
        }

        let labels = document.keys("labels")?;
        ensure!(
            labels.get(CLASS_LABEL).is_some_and(|class| !class.is_empty()),
            "{}: {KIND} {namespace} needs the label {CLASS_LABEL}, with the name of a class",
            document.place("metadata.labels")
        );
        Ok(Self { namespace, labels, annotations: document.keys("annotations")? })
    }

    /// The file can be older than the namespace. So it changes no value, and adds nothing to a namespace that has moved
    /// in already: somebody may have removed that key to end a group's access.
    pub(crate) fn decide(&self, live: Option<&impl Resource>) -> Decision {
        let Some(live) = live else { return Decision::Skip("it does not exist".to_owned()) };
        if live.meta().deletion_timestamp.is_some() {
            return Decision::Skip("it is being deleted".to_owned());
        }

        let mut missing_key = None;
        for (key, value) in self.labels.iter().chain(&self.annotations) {
            // A class reads a key from the labels and from the annotations.
            let live_values = [live.labels().get(key), live.annotations().get(key)];
            if live_values.iter().flatten().any(|live_value| *live_value != value) {
                return Decision::Skip(format!("{key} has another value there"));
            }
            if live_values == [None, None] {
                missing_key.get_or_insert(key);
            }
        }

        match missing_key {
            _ if !live.labels().contains_key(CLASS_LABEL) => Decision::Set,
            Some(key) => Decision::Skip(format!("it has the class already, but not {key}")),
            None => Decision::Unchanged,
        }
    }

    /// The merge patch that sets the label and the keys, if the namespace still has this resourceVersion.
    pub(crate) fn patch(&self, resource_version: Option<&str>) -> Value {
        let Self { labels, annotations, .. } = self;
        json!({ "metadata": { "resourceVersion": resource_version, "labels": labels, "annotations": annotations } })
    }

    /// The namespace after that patch.
    pub(crate) fn set_on(&self, namespace: &WatchedNamespace) -> WatchedNamespace {
        let mut patched = namespace.clone();
        patched.labels_mut().extend(self.labels.clone());
        patched.annotations_mut().extend(self.annotations.clone());
        patched
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input;

    const ADMINS: &str = "var.nsclass.io/admins";

    fn read(metadata: &Value) -> Result<NamespaceKeys> {
        NamespaceKeys::read(&input::parse("move.yaml", &document(metadata).to_string())?[0])
    }

    struct Case {
        name: &'static str,
        live: Value,
        expected: Decision,
    }

    #[test]
    fn c93_an_old_file_gives_no_old_access() {
        let moved_in = json!({ "name": "shop", "labels": { CLASS_LABEL: "team" }, "annotations": { ADMINS: "old" } });
        let keys = read(&moved_in).unwrap();
        let skip = |why: &str| Decision::Skip(why.to_owned());

        for Case { name, live, expected } in [
            Case { name: "no class yet", live: json!({ "labels": { "stage": "prod" } }), expected: Decision::Set },
            Case { name: "an equal key", live: json!({ "annotations": { ADMINS: "old" } }), expected: Decision::Set },
            Case { name: "a second run", live: moved_in.clone(), expected: Decision::Unchanged },
            Case {
                name: "another group",
                live: json!({ "annotations": { ADMINS: "new" } }),
                expected: skip("var.nsclass.io/admins has another value there"),
            },
            Case {
                name: "another group in a label",
                live: json!({ "labels": { ADMINS: "new" } }),
                expected: skip("var.nsclass.io/admins has another value there"),
            },
            Case {
                name: "the key was removed after the move",
                live: json!({ "labels": { CLASS_LABEL: "team" } }),
                expected: skip("it has the class already, but not var.nsclass.io/admins"),
            },
            Case {
                name: "the namespace has gone back",
                live: json!({ "labels": { CLASS_LABEL: "" } }),
                expected: skip("nsclass.io/name has another value there"),
            },
            Case {
                name: "a terminating namespace",
                live: json!({ "deletionTimestamp": "2020-01-01T00:00:00Z" }),
                expected: skip("it is being deleted"),
            },
        ] {
            let live: WatchedNamespace = serde_json::from_value(json!({ "metadata": live })).unwrap();

            assert_eq!(keys.decide(Some(&live)), expected, "{name}");
        }
    }

    #[test]
    fn c93_keys_with_a_mistyped_field_are_refused() {
        let metadata = json!({ "name": "shop", "labels": { CLASS_LABEL: "team" }, "anotations": { ADMINS: "old" } });

        let error = read(&metadata).unwrap_err();

        assert_eq!(error.to_string(), "move.yaml:1: NamespaceKeys shop has no field metadata.anotations");
    }

    #[test]
    fn c93_keys_without_the_class_label_are_refused() {
        let error = read(&json!({ "name": "shop", "annotations": { ADMINS: "old" } })).unwrap_err();

        assert_eq!(
            error.to_string(),
            "move.yaml:1: NamespaceKeys shop needs the label nsclass.io/name, with the name of a class"
        );
    }
}
