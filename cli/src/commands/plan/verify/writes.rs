//! Sends the [`Write`] of one object as a dry run.
//!
//! The operator can send a patch before its apply (class.md C148). A dry run cannot chain two writes, so it judges the
//! manifest together with fields that the real edit removes.

use kube::{
    Api, Client,
    api::{DynamicObject, PatchParams},
};
use nsclass_shared::{identity::ObjectIdentity, reconcile::namespace::Write};
use serde_json::{Value, json};

use crate::{cluster::with_managers, pages::ignore_not_found};

/// What the plan reports about the write of one object.
#[derive(Default)]
pub(super) struct Findings {
    /// Names the dropped fields that stay, or says why they are unknown.
    pub(super) warning: Option<String>,
    /// Whether the dry run keeps a field that the edit drops, so that it cannot show whether that field is immutable.
    pub(super) hides_a_removal: bool,
}

/// Returns the object as the API server would store it.
pub(super) async fn dry_run(
    client: &Client,
    api: &Api<DynamicObject>,
    object: &ObjectIdentity,
    mut write: Write<'_>,
) -> (kube::Result<DynamicObject>, Findings) {
    let mut findings = Findings::default();
    let mut live = Value::Null;
    if write.needs_object() {
        match ignore_not_found(with_managers(client, api, &object.name).await) {
            Ok(stored) => live = json!(stored),
            Err(error) => {
                findings.warning = Some(format!("it is not checked whether a removed field stays: {error:#}"))
            }
        }
        // If the object is gone or replaced, the apply says so.
        if write.prepare(&live).is_ok() {
            findings = Findings { warning: write.warning(), hides_a_removal: write.hides_a_removal() };
        }
    }

    let send = async |(params, patch)| api.patch(&object.name, &PatchParams { dry_run: true, ..params }, &patch).await;
    let mut answer = send(write.apply_without_patches()).await;

    if let Err(kube::Error::Api(error)) = &answer
        && let Some(whole_edit) = write.whole_edit(&live, Some(error))
    {
        answer = send(whole_edit).await;
    }
    (answer, findings)
}
