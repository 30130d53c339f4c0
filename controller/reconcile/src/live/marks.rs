//! Marks: the labels and annotations that identify managed objects.
//!
//! Other controllers copy labels and annotations to their own objects (`EndpointSlices`, `ReplicaSets`), so the
//! presence of a mark proves nothing. An object is ours only if its mark names the object itself and the UID of this
//! namespace (class.md C40).

use std::{collections::BTreeMap, sync::Arc};

use nsclass_shared::{
    api::Drift,
    identity::{ObjectIdentity, rank::Rank},
    names::{
        ADOPT_FOR_ANNOTATION, DRIFT_ANNOTATION, ELSEWHERE_ANNOTATION, EXACT_ANNOTATION, ITEM_CLASS_ANNOTATION,
        LEFT_BEHIND_ANNOTATION, MANAGED_LABEL, OBJECT_ANNOTATION, OBJECT_CLASS_LABEL, OBJECT_NAMESPACE_LABEL,
        OWNER_UID_ANNOTATION, PULL_SECRETS_ANNOTATION, RENDERED_ANNOTATION, SOURCE_VERSION_ANNOTATION,
    },
};
use serde_json::{Map, Value, json};

/// The origin of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner<'a> {
    /// The name of the class, at most 63 characters.
    pub class: &'a str,
    /// The name of the namespace.
    pub namespace: &'a str,
    /// The UID of the namespace.
    pub uid: &'a str,
}

/// Adds the marks to a manifest and overwrites existing values. With `drift: Repair`, an admission policy denies
/// changes by others.
///
/// A manifest without metadata is not changed, but rendering never produces one.
pub fn mark(manifest: &mut Value, identity: &ObjectIdentity, owner: &Owner<'_>, drift: Drift) {
    let marks = [
        ("labels", MANAGED_LABEL, json!("true")),
        ("labels", OBJECT_CLASS_LABEL, json!(owner.class)),
        ("labels", OBJECT_NAMESPACE_LABEL, json!(owner.namespace)),
        ("annotations", OBJECT_ANNOTATION, json!(identity.to_string())),
        ("annotations", OWNER_UID_ANNOTATION, json!(owner.uid)),
    ];
    let locked = (drift == Drift::Repair).then(|| ("annotations", DRIFT_ANNOTATION, json!(drift)));
    let elsewhere = identity.elsewhere(owner.namespace).map(|_| ("annotations", ELSEWHERE_ANNOTATION, json!("true")));
    let Some(metadata) = manifest.get_mut("metadata").and_then(Value::as_object_mut) else { return };
    for (field, key, value) in marks.into_iter().chain(locked).chain(elsewhere) {
        let map = metadata.entry(field).or_insert(Value::Null);
        if !map.is_object() {
            *map = Value::Object(Map::new());
        }
        map[key] = value;
    }
}

/// Adds the name of the included class that a locked object is from, for the message of the lock. It is added after the
/// hash is taken, so that it never causes a write.
pub(crate) fn add_item_class(manifest: &mut Arc<Value>, rank: Rank, class: &str) {
    let is_locked = rank != Rank::Plain && !manifest["metadata"]["annotations"][DRIFT_ANNOTATION].is_null();
    if is_locked {
        Arc::make_mut(manifest)["metadata"]["annotations"][ITEM_CLASS_ANNOTATION] = class.into();
    }
}

/// A merge patch that removes our labels and annotations from the object with this UID.
pub(crate) fn removal(uid: &str) -> Value {
    let nulls = |keys: &[&str]| keys.iter().map(|key| ((*key).to_owned(), Value::Null)).collect::<Map<_, _>>();
    json!({ "metadata": {
        "uid": uid,
        "labels": nulls(&[MANAGED_LABEL, OBJECT_CLASS_LABEL, OBJECT_NAMESPACE_LABEL]),
        "annotations": nulls(&[
            OBJECT_ANNOTATION,
            OWNER_UID_ANNOTATION,
            DRIFT_ANNOTATION,
            ELSEWHERE_ANNOTATION,
            ITEM_CLASS_ANNOTATION,
            ADOPT_FOR_ANNOTATION,
            RENDERED_ANNOTATION,
            SOURCE_VERSION_ANNOTATION,
            PULL_SECRETS_ANNOTATION,
            LEFT_BEHIND_ANNOTATION,
        ]),
    }})
}

/// Whether a manifest with marks is of a class with `drift: Repair`.
pub(crate) fn is_repaired(manifest: &Value) -> bool {
    manifest["metadata"]["annotations"][DRIFT_ANNOTATION] == "Repair"
}

/// Whether the operator removes all content that others add to the object of a manifest with marks (class.md C34).
pub(crate) fn is_made_exact(manifest: &Value) -> bool {
    let annotations = &manifest["metadata"]["annotations"];
    let group = manifest["apiVersion"].as_str().and_then(|version| version.split_once('/')).unwrap_or_default().0;
    let rank = Rank::of(group, manifest["kind"].as_str().unwrap_or_default());
    let by_default = rank.is_exact() || annotations[SOURCE_VERSION_ANNOTATION].is_string();
    is_repaired(manifest) && annotations[EXACT_ANNOTATION].as_str().map_or(by_default, |exact| exact == "true")
}

/// The meaning of the marks of a live object, for one namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ownership {
    /// The marks name the object itself and this namespace's UID.
    Ours,
    /// The marks name the object itself, but the UID of another namespace, or of an earlier one with the same name
    /// (class.md C44).
    OtherOwner {
        /// The UID in the marks.
        uid: String,
        /// The namespace in the marks, if there is one.
        namespace: Option<String>,
        /// The class in the marks, if there is one.
        class: Option<String>,
    },
    /// The marks name another object, so they were copied. The object is not ours.
    CopiedMarks {
        /// The object that the marks name.
        of: String,
    },
    /// Marks are missing or incomplete.
    Foreign,
}

/// What the annotations of a live object say about its owner. Anybody can set them on an object without the label
/// `nsclass.io/managed`, so decisions use [`LiveObject::ownership`](crate::live::object::LiveObject::ownership).
pub fn ownership(
    labels: &BTreeMap<String, String>,
    annotations: &BTreeMap<String, String>,
    identity: &ObjectIdentity,
    namespace_uid: &str,
) -> Ownership {
    let Some(of) = annotations.get(OBJECT_ANNOTATION) else { return Ownership::Foreign };
    if *of != identity.to_string() {
        return Ownership::CopiedMarks { of: of.clone() };
    }
    match annotations.get(OWNER_UID_ANNOTATION) {
        // An empty UID proves nothing, even if `namespace_uid` is empty too.
        None => Ownership::Foreign,
        Some(uid) if uid.is_empty() => Ownership::Foreign,
        Some(uid) if uid == namespace_uid => Ownership::Ours,
        Some(uid) => Ownership::OtherOwner {
            uid: uid.clone(),
            namespace: labels.get(OBJECT_NAMESPACE_LABEL).cloned(),
            class: labels.get(OBJECT_CLASS_LABEL).cloned(),
        },
    }
}

#[cfg(test)]
mod tests;
