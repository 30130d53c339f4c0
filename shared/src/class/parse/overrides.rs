//! Gives each item its settings: those of its class, unless an annotation of the item overrides one (class.md C48, C151).

use serde::de::DeserializeOwned;

use super::{CompiledClass, CompiledItem, ItemSettings};
use crate::{
    api::{Host, Immutable, OnDelete},
    class::{
        finding::{Finding, Reason},
        path::FieldPath,
    },
    identity::{ObjectIdentity, rank::Rank},
    manifest::Manifest,
    names::{DRIFT_ANNOTATION, IMMUTABLE_ANNOTATION},
};

impl CompiledClass<'_> {
    /// Sets the settings of the items, and adds the errors that follow from them.
    pub(super) fn with_settings(mut self, of_class: ItemSettings) -> Self {
        let findings_before = self.findings.len();
        for item in &mut self.items {
            item.settings = settings(item, of_class);
            self.findings.extend(refuse_annotation(item, DRIFT_ANNOTATION, why_no_drift));
            self.findings.extend(refuse_annotation(item, IMMUTABLE_ANNOTATION, why_no_immutable));
            if of_class.immutable == Immutable::Recreate {
                self.findings.extend(refuse_data(item));
            }
        }

        if self.findings.len() > findings_before {
            self.findings.sort_by_key(|finding| finding.item.as_ref().map(|item| item.index));
        }
        self
    }
}

fn settings(item: &CompiledItem<'_>, of_class: ItemSettings) -> ItemSettings {
    // What must outlast its class must also outlast an edit, unless the item itself says otherwise.
    let is_spared = item.on_delete() == Some(OnDelete::Orphan) || item.gvk().group_kind().is_volume();
    let inherited = if is_spared { Immutable::Report } else { of_class.immutable };
    ItemSettings {
        drift: own(item, DRIFT_ANNOTATION).unwrap_or(of_class.drift),
        immutable: own(item, IMMUTABLE_ANNOTATION).unwrap_or(inherited),
        ..of_class
    }
}

/// The value of an annotation. A wrong one is reported with the rest of the metadata.
fn own<T: DeserializeOwned>(item: &CompiledItem<'_>, key: &str) -> Option<T> {
    serde_json::from_value(item.manifest().text(&["metadata", "annotations", key])?.into()).ok()
}

fn refuse_annotation(
    item: &CompiledItem<'_>,
    key: &str,
    why_not: fn(&CompiledItem<'_>) -> Option<&'static str>,
) -> Option<Finding> {
    let path = ["metadata", "annotations", key];
    item.manifest().text(&path)?;

    let name = item.constant(&["metadata", "name"]).unwrap_or_default();
    let is_account =
        Host::of(&ObjectIdentity::new(&item.gvk().group_kind(), None, &name)) == Some(Host::ServiceAccount);
    let why = if is_account { "a class only sets fields of the account default" } else { why_not(item)? };
    Some(item.item_ref().error(Reason::InvalidManifest, &FieldPath::of(path), why, "remove the annotation"))
}

fn why_no_drift(item: &CompiledItem<'_>) -> Option<&'static str> {
    let is_plain = Rank::of(&item.gvk().group, &item.gvk().kind) == Rank::Plain;
    (!is_plain).then_some("guardrails and grants always have the drift of their class")
}

fn why_no_immutable(item: &CompiledItem<'_>) -> Option<&'static str> {
    let kind = item.gvk().group_kind();
    if kind.holds_data() || kind.is_volume() {
        Some("this kind holds data, so it is never recreated")
    } else if kind.is_role_binding() {
        Some("a role binding is always recreated when its role changes")
    } else if item.source().is_some() {
        Some("a copy is always recreated when an immutable field changes")
    } else {
        None
    }
}

/// Recreating such an object would delete data that no manifest can restore.
fn refuse_data(item: &CompiledItem<'_>) -> Option<Finding> {
    let kind = item.gvk().group_kind();
    kind.holds_data().then(|| {
        let message = format!("a {} holds data, which immutable: Recreate would delete", kind.kind);
        let remedy =
            "set immutable: Report, and annotate the items that may be recreated with nsclass.io/immutable: Recreate";
        item.item_ref().error(Reason::ClassInvalid, &FieldPath::of(["kind"]), message, remedy)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::{
        api::{Drift, Immutable},
        class::{finding::sentences, parse::ReadClass},
    };

    fn annotated(kind: &str, annotations: &Value) -> Value {
        let (api_version, kind) = kind.rsplit_once('/').unwrap();
        json!({ "apiVersion": api_version, "kind": kind, "metadata": { "name": "default", "annotations": annotations } })
    }

    #[test]
    fn c48_c151_an_annotation_overrides_the_class_whose_recreate_spares_orphans_and_volumes() {
        let own_recreate = json!({ "nsclass.io/on-delete": "Orphan", "nsclass.io/immutable": "Recreate" });
        for (kind, annotations, drift, immutable) in [
            ("batch/v1/Job", json!({}), Drift::Report, Immutable::Recreate),
            ("batch/v1/Job", json!({ "nsclass.io/drift": "Ignore" }), Drift::Ignore, Immutable::Recreate),
            ("batch/v1/Job", json!({ "nsclass.io/immutable": "Report" }), Drift::Report, Immutable::Report),
            ("batch/v1/Job", json!({ "nsclass.io/on-delete": "Orphan" }), Drift::Report, Immutable::Report),
            ("batch/v1/Job", own_recreate, Drift::Report, Immutable::Recreate),
            ("v1/PersistentVolume", json!({}), Drift::Report, Immutable::Report),
        ] {
            let spec =
                json!({ "drift": "Report", "immutable": "Recreate", "resources": [annotated(kind, &annotations)] });
            let class = ReadClass::of_value("std", spec).unwrap();
            assert_eq!(class.compiled.findings(), []);
            let settings = class.compiled.items()[0].settings();
            assert_eq!((settings.drift, settings.immutable), (drift, immutable), "{kind} with {annotations}");
        }
    }

    #[test]
    fn c151_an_annotation_is_refused_where_it_has_no_meaning_or_is_no_literal() {
        let drift = json!({ "nsclass.io/drift": "Repair" });
        let immutable = json!({ "nsclass.io/immutable": "Report" });
        for (kind, annotations, words) in [
            ("v1/ResourceQuota", &drift, "guardrails and grants"),
            ("rbac.authorization.k8s.io/v1/Role", &drift, "guardrails and grants"),
            ("v1/ServiceAccount", &drift, "account default"),
            ("v1/ServiceAccount", &immutable, "account default"),
            ("v1/PersistentVolumeClaim", &immutable, "holds data"),
            ("v1/PersistentVolume", &immutable, "holds data"),
            ("rbac.authorization.k8s.io/v1/ClusterRoleBinding", &immutable, "a role binding"),
            ("v1/Secret", &json!({ "nsclass.io/immutable": "Report", "nsclass.io/from": "a/b" }), "a copy"),
            (
                "v1/Secret",
                &json!({ "nsclass.io/drift": "{{ .Namespace.Name }}" }),
                r#"must be "Repair", "Report" or "Ignore""#,
            ),
        ] {
            let class = ReadClass::of_value("std", json!({ "resources": [annotated(kind, annotations)] })).unwrap();
            let findings = class.compiled.findings();
            assert!(matches!(findings, [one] if one.is_error() && one.message.contains(words)), "{kind}: {findings:?}");
        }
    }

    #[test]
    fn c48_a_class_with_recreate_cannot_contain_kinds_that_hold_data() {
        let item =
            |version: &str, kind: &str| json!({ "apiVersion": version, "kind": kind, "metadata": { "name": "x" } });
        let findings = |items: &[Value], immutable: &str| {
            let class = ReadClass::of_value("std", json!({ "resources": items, "immutable": immutable })).unwrap();
            sentences(class.compiled.findings())
        };
        let items = [
            item("v1", "ConfigMap"),
            item("v1", "PersistentVolumeClaim"),
            item("v1", "Namespace"),
            item("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
            item("example.com/v1", "PersistentVolumeClaim"),
        ];
        assert_eq!(findings(&items, "Report"), "");
        insta::assert_snapshot!(findings(&items[..2], "Recreate"), @"spec.resources[1].kind (v1/PersistentVolumeClaim x): a PersistentVolumeClaim holds data, which immutable: Recreate would delete; set immutable: Report, and annotate the items that may be recreated with nsclass.io/immutable: Recreate");
        assert_eq!(findings(&items, "Recreate").matches("holds data").count(), 3);
    }
}
