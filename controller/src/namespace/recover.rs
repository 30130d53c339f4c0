//! Searches for the objects of a namespace by label after its inventory was lost or damaged (class.md C45). This lists
//! every kind in use, so it is done only then.

use std::collections::BTreeSet;

use kube::{Api, ResourceExt, api::ListParams};
use nsclass_shared::{
    api::InventoryEntry,
    identity::{Gvk, ObjectIdentity},
    kinds::Scope,
    names,
    plan::{ObjectRef, Search},
    runtime::PAGE,
};

use crate::{api::seen::Seen, leader::connect::metadata_only, state::context::Context};

/// All objects with our labels for this namespace, of every kind that a class or an inventory names. Others can copy
/// these labels, so the plan then checks who owns each object.
pub async fn search(context: &Context, namespace: &str) -> Search {
    let mut found = Vec::new();
    for gvk in kinds_in_use(context) {
        let listed = list(context, namespace, &gvk, &mut found).await;
        if let Err(kube::Error::Api(status)) = &listed {
            // Continue with the other kinds. The next reconcile searches again.
            let why = &status.message;
            tracing::warn!(namespace, %gvk, why, "could not list objects of this kind; the next reconcile tries again");
            context.retry_state.search(namespace);
        } else if let Err(error) = listed {
            let why = format!("could not list {gvk}: {error}");
            tracing::error!(
                namespace,
                why,
                "the inventory is corrupted and cannot be rebuilt yet; skipping this namespace"
            );
            return Search::Incomplete(why);
        }
    }
    tracing::warn!(namespace, objects = found.len(), "searched for managed objects by label");
    Search::Found(found)
}

async fn list(
    context: &Context,
    namespace: &str,
    gvk: &Gvk,
    found: &mut Vec<(ObjectRef, nsclass_shared::plan::LiveObject)>,
) -> Result<(), kube::Error> {
    // If a kind is not served, its objects no longer exist.
    if context.kinds.resource_in_any_version(gvk).await?.is_none() {
        return Ok(());
    }
    let Some((resource, scope)) = context.kinds.resource(gvk) else { return Ok(()) };
    let place = (scope == Scope::Namespaced).then_some(namespace);
    let api: Api<Seen> = match place {
        Some(namespace) => Api::namespaced_with(metadata_only(&context.client), namespace, &resource),
        None => Api::all_with(metadata_only(&context.client), &resource),
    };
    let selector = format!("{}=true,{}={namespace}", names::MANAGED_LABEL, names::OBJECT_NAMESPACE_LABEL);
    let mut page = ListParams::default().labels(&selector).limit(PAGE);
    loop {
        let list = api.list(&page).await?;
        for object in list.items {
            let identity = ObjectIdentity::new(&gvk.group_kind(), place, &object.name_any());
            found.push((ObjectRef { identity, version: gvk.version.clone() }, *object.live));
        }
        match list.metadata.continue_.filter(|token| !token.is_empty()) {
            Some(token) => page = page.continue_token(&token),
            None => return Ok(()),
        }
    }
}

/// Every kind that a class or an inventory names, in one version.
fn kinds_in_use(context: &Context) -> Vec<Gvk> {
    let mut kinds: BTreeSet<Gvk> = BTreeSet::new();
    context.bindings.visit(|binding| {
        kinds.extend(binding.status.iter().flat_map(|status| status.inventory.iter().map(InventoryEntry::gvk)));
    });
    for class in context.classes.watched().state() {
        kinds.extend(context.classes.gvks(&class));
    }
    let mut seen = BTreeSet::new();
    kinds.retain(|gvk| !gvk.kind.is_empty() && !gvk.version.is_empty() && seen.insert(gvk.group_kind()));
    kinds.into_iter().collect()
}
