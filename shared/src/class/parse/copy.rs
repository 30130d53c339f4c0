//! Items that copy a `Secret` or `ConfigMap` of another namespace (class.md C64).
//!
//! The content of the source is added to a rendered object just before it is applied. It is never part of the class, of
//! a hash, or of a message.
//!
//! ```yaml
//! annotations:
//!   nsclass.io/from: platform/tls        # The source, as NAMESPACE/NAME.
//!   nsclass.io/keys: ca.crt,tls.crt=cert # Optional: copy only these keys, and rename the second.
//! ```

pub(in crate::class) mod keys;

use std::{collections::BTreeMap, fmt, sync::Arc};

use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::core::ApiResource;
use serde_json::{Map, Value, json};

use crate::{
    class::{
        finding::{Finding, ItemRef, Reason},
        path::FieldPath,
    },
    identity::Gvk,
    json::Json,
    manifest::Manifest,
    names::{FROM_ANNOTATION, SOURCE_VERSION_ANNOTATION},
    text::excerpt,
    validity::{is_dns_label, is_dns_subdomain},
};

/// The fields that a copy takes from its source, and that the item cannot set. A Secret can have its own `type`.
const COPIED: [&str; 5] = ["data", "binaryData", "stringData", "type", "immutable"];

/// The object that an item copies.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Source {
    /// `Secret` or `ConfigMap`.
    pub kind: String,
    /// Its namespace.
    pub namespace: String,
    /// Its name.
    pub name: String,
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
    }
}

impl Source {
    /// The source of an item, if it has a valid one.
    pub(in crate::class) fn of(gvk: &Gvk, manifest: &Json<'_>) -> Option<Self> {
        let (namespace, name) = from_annotation(manifest)?.split_once('/')?;
        let is_valid = is_copyable(gvk) && is_dns_label(namespace) && is_dns_subdomain(name);
        is_valid.then(|| Self { kind: gvk.kind.clone(), namespace: namespace.to_owned(), name: name.to_owned() })
    }

    /// The API resource of `Secret` or `ConfigMap`.
    pub fn resource_of(kind: &str) -> ApiResource {
        if kind == "Secret" { ApiResource::erase::<Secret>(&()) } else { ApiResource::erase::<ConfigMap>(&()) }
    }

    /// Its kind with group and version.
    pub fn gvk(&self) -> Gvk {
        Gvk { group: String::new(), version: "v1".to_owned(), kind: self.kind.clone() }
    }
}

fn from_annotation<'m>(manifest: &'m Json<'_>) -> Option<&'m str> {
    manifest.text(&["metadata", "annotations", FROM_ANNOTATION])
}

fn is_copyable(gvk: &Gvk) -> bool {
    gvk.group.is_empty() && ["Secret", "ConfigMap"].contains(&gvk.kind.as_str())
}

/// The errors of an item that copies an object.
pub(in crate::class) fn check(item: &ItemRef, gvk: &Gvk, manifest: &Json<'_>) -> Vec<Finding> {
    let keys_error =
        |message: &str, remedy: &str| item.error(Reason::InvalidManifest, &FieldPath::of(keys::PATH), message, remedy);
    let keys = manifest.text(&keys::PATH);
    let Some(text) = from_annotation(manifest) else {
        if keys.is_some() {
            return vec![keys_error("only a copy can choose keys", "add the annotation nsclass.io/from")];
        }
        return Vec::new();
    };

    let annotation = FieldPath::of(["metadata", "annotations", FROM_ANNOTATION]);
    if !is_copyable(gvk) {
        let message = "only a Secret or a ConfigMap can be a copy";
        return vec![item.error(Reason::InvalidManifest, &annotation, message, "remove the annotation")];
    }

    let mut findings = Vec::new();
    if Source::of(gvk, manifest).is_none() {
        let message = format!("{} does not name an object", excerpt(text));
        let remedy = "write NAMESPACE/NAME, without variables";
        findings.push(item.error(Reason::InvalidManifest, &annotation, message, remedy));
    }
    if let Some(Err(why)) = keys.map(keys::parse) {
        findings.push(keys_error(&why, "write KEY or KEY=NEW, with commas between them and without variables"));
    }

    let copied_fields = COPIED.iter().filter(|field| **field != "type" || gvk.kind != "Secret");
    for field in copied_fields.filter(|field| manifest.is_set(&[field])) {
        let message = format!("a copy takes this field from {text}");
        findings.push(item.error(Reason::InvalidManifest, &FieldPath::of([*field]), message, "remove the field"));
    }
    findings
}

/// The content of a source. Its data does not appear in `Debug` output.
#[derive(Clone, PartialEq)]
pub struct Content {
    uid: String,
    version: String,
    /// `type` and `immutable`.
    settings: Map<String, Value>,
    data: Map<String, Value>,
    /// False if only the metadata of the source was read.
    is_read: bool,
}

impl fmt::Debug for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Content").field("uid", &self.uid).field("version", &self.version).finish_non_exhaustive()
    }
}

impl Content {
    /// The content of this `Secret` or `ConfigMap`.
    pub fn of(uid: &str, version: &str, fields: &Value) -> Self {
        let pick = |names: &[&str]| {
            let found = names.iter().filter_map(|name| Some(((*name).to_owned(), fields.get(*name)?.clone())));
            found.filter(|(_, value)| !value.is_null()).collect()
        };
        Self {
            uid: uid.to_owned(),
            version: version.to_owned(),
            settings: pick(&["type", "immutable"]),
            data: pick(&["data", "binaryData"]),
            is_read: !fields.is_null(),
        }
    }

    /// The content with only the keys in this value of `nsclass.io/keys`.
    ///
    /// # Errors
    /// The keys that the source lacks.
    pub(in crate::class) fn only(&self, keys: &str) -> Result<Self, String> {
        let mut data = Map::new();
        let mut missing = Vec::new();
        for (to, from) in keys::parse(keys)? {
            match self.data.iter().find_map(|(field, entries)| Some((field, entries.get(from)?))) {
                Some((field, value)) => data.entry(field).or_insert(Value::Null)[to] = value.clone(),
                None => missing.push(from),
            }
        }
        if self.is_read && !missing.is_empty() {
            return Err(missing.join(", "));
        }

        let Self { uid, version, settings, .. } = self;
        Ok(Self { uid: uid.clone(), version: version.clone(), settings: settings.clone(), data, ..*self })
    }

    /// Whether copies of the other content are up to date, because only metadata of the source changed.
    pub fn is_same(&self, other: &Self) -> bool {
        (&self.uid, &self.settings, &self.data) == (&other.uid, &other.settings, &other.data)
    }

    /// Adds the data to a manifest.
    pub fn add_data(&self, manifest: &mut Value) {
        if let Some(fields) = manifest.as_object_mut() {
            fields.extend(self.data.clone());
        }
    }

    /// Adds everything but the data.
    pub(in crate::class) fn add_settings(&self, manifest: &mut Value) {
        manifest["metadata"]["annotations"][SOURCE_VERSION_ANNOTATION] =
            json!(format!("{}/{}", self.uid, self.version));

        let is_partial = manifest["kind"] == "Secret" && manifest.text(&keys::PATH).is_some();
        let own_type = match manifest.get("type") {
            Some(written_type) if !written_type.is_null() => Some(written_type.clone()),
            _ if is_partial => Some(json!("Opaque")),
            _ => None,
        };

        if let Some(fields) = manifest.as_object_mut() {
            fields.extend(self.settings.clone());
        }
        // A token keeps its type, because the policy recognizes token Secrets by their type.
        if let Some(own_type) = own_type
            && manifest["type"] != "kubernetes.io/service-account-token"
        {
            manifest["type"] = own_type;
        }
    }
}

/// What is known about each source: its content, or why it cannot be copied now.
pub type Sources = BTreeMap<Source, Result<Arc<Content>, (Reason, String)>>;

#[cfg(test)]
mod tests;
