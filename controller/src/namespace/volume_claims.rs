//! Finds the volume claims that would be deleted together with their owner (class.md C48).

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Resource;
use kube::api::{ListParams, ObjectList, Request};
use nsclass_shared::identity::ObjectIdentity;
use nsclass_shared::plan::Refusal;
use nsclass_shared::reason::Reason;
use nsclass_shared::runtime::{Scoped, sentence};
use serde::Deserialize;

use crate::state::context::Context;

const PAGE: u32 = 50;

/// Tenants write claims, so all other fields are skipped, whatever they contain.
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

/// The names of the claims that an object of the namespace `home` owns. No cache counts, because a deletion follows.
pub(super) async fn owned_by(
    context: &Context,
    home: &str,
    owner: &ObjectIdentity,
    uid: &str,
) -> Result<Vec<String>, Refusal> {
    let refusal = |message: String| Refusal { reason: Reason::ApplyFailed, message };
    let client = context.scoped().for_objects_of(home);
    let namespace = owner.namespace.as_deref();
    let claims = Request::new(PersistentVolumeClaim::url_path(&(), namespace));
    let mut params = ListParams::default().limit(PAGE);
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
            if metadata.owner_references.iter().any(|owner| owner.uid == uid) {
                names.push(metadata.name);
            }
        }
        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(names);
        }
    }
}
