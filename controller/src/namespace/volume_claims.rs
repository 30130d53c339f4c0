//! Finds the `PersistentVolumeClaims` that Kubernetes would delete together with their owner (class.md C48). The pass
//! asks for these claims before it deletes the owner, so that no data is lost.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{
    Resource,
    api::{ListParams, ObjectList, Request},
};
use nsclass_reconcile::object::Refusal;
use nsclass_runtime::{Scoped, sentence};
use nsclass_shared::{identity::ObjectIdentity, reason::Reason};
use serde::Deserialize;

use crate::state::context::Context;

const PAGE_SIZE: u32 = 50;

/// The fields of a claim that are needed here. Tenants write claims, so no other field is decoded.
#[derive(Clone, Deserialize)]
struct Claim {
    metadata: Metadata,
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Metadata {
    name: String,
    #[serde(default)]
    owner_references: Vec<Owner>,
}

#[derive(Clone, Deserialize)]
struct Owner {
    uid: String,
}

/// The names of the claims that belong to `owner`, which has this `uid` and is managed for the namespace `managed_for`.
/// The claims are read from the API server, because a deletion must not depend on a cache.
pub(super) async fn owned_by(
    context: &Context,
    managed_for: &str,
    owner: &ObjectIdentity,
    uid: &str,
) -> Result<Vec<String>, Refusal> {
    let refusal = |message: String| Refusal { reason: Reason::ApplyFailed, message };
    let client = context.scoped().for_objects_of(managed_for);
    let namespace = owner.namespace.as_deref();
    let claims = Request::new(PersistentVolumeClaim::url_path(&(), namespace));

    let mut params = ListParams::default().limit(PAGE_SIZE);
    let mut names = Vec::new();
    loop {
        let request = claims.list_metadata(&params).map_err(|error| refusal(sentence(&error)))?;
        let page = match client.read::<ObjectList<Claim>>(namespace, request).await {
            Ok(Scoped::InScope(page)) => page,
            Ok(Scoped::OutOfScope | Scoped::Unknown) => {
                return Err(refusal("the namespace has left the scope".to_owned()));
            }
            Err(error) => return Err(refusal(sentence(&error))),
        };
        for Claim { metadata } in page.items {
            if metadata.owner_references.iter().any(|reference| reference.uid == uid) {
                names.push(metadata.name);
            }
        }

        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(names);
        }
    }
}
