//! Predicts an edit of an object whose fields other managers hold too (class.md C148).
//!
//! The operator first changes `managedFields`, and then applies the manifest. A dry run cannot chain two writes, so it
//! judges the manifest together with fields that the real edit removes.

use kube::{
    Api, Client,
    api::{DynamicObject, Patch, PatchParams, ValidationDirective},
};
use nsclass_shared::{
    identity::ObjectIdentity,
    json::ApplyBody,
    names::{FIELD_MANAGER, MANAGED_LABEL},
    reconcile::namespace::{
        Transfer,
        content::{content, correction},
        has_pull_secrets, with_pull_secrets,
    },
};
use serde_json::{Value, json};

use crate::{cluster::with_managers, pages::ignore_not_found, preview::live::live};

/// What other managers mean for the edit of one object.
#[derive(Default)]
pub(super) struct SharedFields {
    stored: Value,
    transfer: Transfer,
    warning: Option<String>,
}

/// What the plan reports about one object.
pub(super) struct Findings {
    /// Names the dropped fields that stay, or says why they are unknown.
    pub(super) warning: Option<String>,
    /// Whether the dry run keeps a field that the edit drops, so that it cannot show whether that field is immutable.
    pub(super) hides_a_removal: bool,
}

impl SharedFields {
    pub(super) async fn read(
        client: &Client,
        api: &Api<DynamicObject>,
        object: &ObjectIdentity,
        manifest: &Value,
    ) -> Self {
        let stored = match ignore_not_found(with_managers(client, api, &object.name).await) {
            Ok(stored) => stored,
            Err(error) => {
                let warning = format!("it is not checked whether a removed field stays: {error:#}");
                return Self { warning: Some(warning), ..Self::default() };
            }
        };
        let Some(stored) = stored else { return Self::default() };
        let metadata = live(&stored.metadata);
        // An adoption removes nothing.
        if !metadata.labels.contains_key(MANAGED_LABEL) {
            return Self::default();
        }

        let stored = json!(stored);
        let transfer = if has_pull_secrets(object) {
            Transfer::for_edit(&stored, &with_pull_secrets(manifest, Some((&metadata, &stored))))
        } else {
            Transfer::for_edit(&stored, manifest)
        };
        Self { stored, warning: transfer.warning(), transfer }
    }

    pub(super) fn findings(self) -> Findings {
        Findings { warning: self.warning, hides_a_removal: self.transfer.moves_dropped_fields() }
    }

    /// Whether a field that the real edit removes can be the cause of this error. Mistakes in the form of a manifest,
    /// such as unknown fields, have another code.
    pub(super) fn can_cause(&self, error: &kube::Error) -> bool {
        let is_invalid = matches!(error, kube::Error::Api(status) if status.code == 422);
        is_invalid && self.transfer.patch().is_some() && self.warning.is_none()
    }

    /// A dry run that gives the object only the content of the manifest, as a new namespace has it.
    pub(super) async fn try_alone(&self, api: &Api<DynamicObject>, manifest: &Value) -> kube::Result<DynamicObject> {
        let text = |field: &str| self.stored["metadata"][field].as_str().unwrap_or_default();
        let body = correction(&content(&self.stored), text("uid"), manifest, true);
        let params = PatchParams {
            dry_run: true,
            force: false,
            field_manager: Some(FIELD_MANAGER.into()),
            field_validation: Some(ValidationDirective::Ignore),
        };
        api.patch(text("name"), &params, &Patch::Merge(ApplyBody(&body))).await
    }
}
