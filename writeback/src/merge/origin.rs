//! What the metadata of a live object says about where it comes from.

use jiff::Timestamp;
use nsclass_manifests::{
    appliers::{FLUX, HELM, TOOLS, Tool},
    live,
};
use nsclass_shared::{
    api::Host,
    identity::{GroupKind, ObjectIdentity},
    names::{ADD_ANNOTATION, MANAGED_BY_LABEL, MANAGED_LABEL, OBJECT_ANNOTATION, PRUNE_ANNOTATION},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{key::Key, record::ROOT};

/// The metadata that is not written to Git, but decides what is.
#[derive(Debug, Default, Serialize, Deserialize)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Origin {
    pub(super) uid: String,
    /// Whether a class manages the object. A tenant can set the label alone, and controllers copy marks, so only a mark
    /// that names the object itself proves that.
    pub(super) is_managed: bool,
    /// Whether it is a Namespace or the `ServiceAccount` `default`, on which a class only sets single fields.
    pub(super) is_host: bool,
    /// Whether it is the `ServiceAccount` `default`.
    pub(super) is_default_account: bool,
    /// Whether a controller, a class or Helm makes the object from something else.
    pub(crate) is_derived: bool,
    /// Whether it has the marks of Flux or Argo CD. Unlike the managers, they outlast a restore.
    pub(super) is_tracked: bool,
    /// Whether it has the mark of a Kustomization of Flux.
    is_marked_by_flux: bool,
    /// Whether it asks for a document.
    pub(super) asks_to_add: bool,
    /// Whether it asks that its document be removed when it is deleted.
    pub(super) asks_to_prune: bool,
    pub(super) managers: Vec<Manager>,
}

/// An entry of `metadata.managedFields`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Manager {
    #[serde(rename = "manager")]
    pub(super) name: String,
    #[serde(rename = "apiVersion")]
    pub(super) version: String,
    pub(super) operation: String,
    pub(super) subresource: String,
    pub(super) time: Option<Timestamp>,
    #[serde(rename = "fieldsV1")]
    pub(super) fields: Value,
}

impl Manager {
    /// The hash of its last write. It stays if the entry only loses fields to another manager.
    pub(super) fn last_write(&self, key: &Key) -> u64 {
        let second = self.time.map_or(0, Timestamp::as_second);
        key.text(ROOT, &format!("{} {} {} {second}", self.name, self.operation, self.subresource))
    }
}

impl Origin {
    /// Reads an object as the API server returns it.
    fn of(object: &Value) -> Self {
        let metadata = &object["metadata"];
        let items = |key: &str| metadata[key].as_array().into_iter().flatten();
        let identity = identity(object);
        let is_managed = metadata["labels"][MANAGED_LABEL].is_string()
            && metadata["annotations"][OBJECT_ANNOTATION] == identity.to_string();
        let is_derived = items("ownerReferences").any(|owner| owner["controller"] == true)
            || metadata["labels"][MANAGED_LABEL] == "true"
            || metadata["labels"][MANAGED_BY_LABEL] == "Helm"
            || HELM.has_made(metadata)
            || object["type"] == "helm.sh/release.v1";
        let asks =
            |key: &str| metadata["annotations"][key].as_str().is_some_and(|text| text.eq_ignore_ascii_case("true"));
        let managers = items("managedFields").filter(|entry| entry["subresource"] != "status");
        Self {
            uid: metadata["uid"].as_str().unwrap_or_default().to_owned(),
            is_managed,
            is_host: Host::of(&identity).is_some(),
            is_default_account: object["kind"] == "ServiceAccount" && metadata["name"] == "default",
            is_derived,
            is_tracked: TOOLS.iter().any(|tool| tool.is_gitops && tool.has_made(metadata)),
            is_marked_by_flux: FLUX.has_marked(metadata),
            asks_to_add: asks(ADD_ANNOTATION),
            asks_to_prune: asks(PRUNE_ANNOTATION),
            managers: managers.filter_map(|entry| Manager::deserialize(entry).ok()).collect(),
        }
    }

    /// An object from the API server as a worker gets it.
    pub(crate) fn cleaned(object: &Value) -> Value {
        let mut cleaned = live::clean(object, None);
        Self::of(object).attach(&mut cleaned);
        cleaned
    }

    /// Whether Flux or Argo CD has applied the object.
    pub(super) fn is_from_gitops(&self) -> bool {
        let mut tools = self.managers.iter().filter_map(|manager| Tool::of_manager(&manager.name));
        self.is_tracked || tools.any(|tool| tool.is_gitops)
    }

    /// Whether a Kustomization of Flux applies the object. It can replace variables.
    pub(super) fn is_from_flux(&self) -> bool {
        self.is_marked_by_flux || self.managers.iter().any(|manager| FLUX.managers.contains(&&*manager.name))
    }

    /// Whether somebody has used its subresource `scale`.
    pub(crate) fn was_scaled(&self) -> bool {
        self.managers.iter().any(|manager| manager.subresource == "scale")
    }

    /// Puts this into a cleaned object for its way to the worker. It takes the place of `managedFields`, which is never
    /// written. As text, it needs a tenth of the memory.
    fn attach(&self, cleaned: &mut Value) {
        cleaned["metadata"]["managedFields"] = json!(self).to_string().into();
    }

    /// Reads what [`Self::attach`] has put into an object, or else its metadata.
    pub(crate) fn attached(object: &Value) -> Self {
        let text = object["metadata"]["managedFields"].as_str();
        text.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_else(|| Self::of(object))
    }
}

/// The identity of a live object or a rendered document, as classes know it.
pub(super) fn identity(object: &Value) -> ObjectIdentity {
    let api_version = object["apiVersion"].as_str().unwrap_or_default();
    let kind = GroupKind {
        group: api_version.split_once('/').map_or("", |(group, _)| group).to_owned(),
        kind: object["kind"].as_str().unwrap_or_default().to_owned(),
    };
    let metadata = &object["metadata"];
    ObjectIdentity::new(&kind, metadata["namespace"].as_str(), metadata["name"].as_str().unwrap_or_default())
}
