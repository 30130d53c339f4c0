//! Searches for the objects of a namespace by label after its inventory was lost or damaged (class.md C45). This lists
//! every kind in use, so it is done only then.

use std::collections::BTreeSet;

use kube::{ResourceExt, api::ListParams};
use nsclass_shared::{
    api::InventoryEntry,
    class::CompiledItem,
    identity::{Gvk, ObjectIdentity},
    kinds::Scope,
    names,
    plan::{ObjectRef, Search},
    runtime::{PAGE, Scoped, ScopedClient},
    wanted::Catalog,
};

use crate::{api::seen::Seen, leader::connect::metadata_only, state::context::Context};

/// All objects with our labels for this namespace, of every kind that a class or an inventory names. Others can copy
/// these labels, so the plan then checks who owns each object.
///
/// If the namespace `is_gone`, this finds its objects outside it for the clean-up, which does not depend on the scope
/// (class.md C42).
pub async fn search(context: &Context, namespace: &str, is_gone: bool) -> Search {
    let mut found = Vec::new();
    for gvk in kinds_in_use(context) {
        let listed = list(context, namespace, is_gone, &gvk, &mut found).await;
        if matches!(listed, Ok(Scoped::OutOfScope | Scoped::Unknown)) {
            context.retry_state.search(namespace);
            return Search::Incomplete("the namespace is not in scope".to_owned());
        }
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
    is_gone: bool,
    gvk: &Gvk,
    found: &mut Vec<(ObjectRef, nsclass_shared::plan::LiveObject)>,
) -> Result<Scoped<()>, kube::Error> {
    // If a kind is not served, its objects no longer exist.
    if context.kinds.resource_in_any_version(gvk).await?.is_none() {
        return Ok(Scoped::InScope(()));
    }
    let Some((resource, scope)) = context.kinds.resource(gvk) else { return Ok(Scoped::InScope(())) };
    let mut places = BTreeSet::from([None]);
    if scope == Scope::Namespaced {
        places = targets(context, gvk)
            .into_iter()
            .chain([namespace.to_owned()])
            .filter(|it| !is_gone || it != namespace)
            .map(Some)
            .collect();
    }
    let client =
        ScopedClient::new(metadata_only(&context.client), context.scope.handle().clone()).for_objects_of(namespace);
    let selector = format!("{}=true,{}={namespace}", names::MANAGED_LABEL, names::OBJECT_NAMESPACE_LABEL);
    for place in places.iter().map(Option::as_deref) {
        let mut page = ListParams::default().labels(&selector).limit(PAGE);
        loop {
            let list = match client.list::<Seen>(&resource, place, &page).await? {
                Scoped::InScope(list) => list,
                outside => return Ok(outside.map(drop)),
            };
            for object in list.items {
                let identity = ObjectIdentity::new(&gvk.group_kind(), place, &object.name_any());
                found.push((ObjectRef { identity, version: gvk.version.clone() }, *object.live));
            }
            match list.metadata.continue_.filter(|token| !token.is_empty()) {
                Some(token) => page = page.continue_token(&token),
                None => break,
            }
        }
    }
    Ok(Scoped::InScope(()))
}

/// The namespaces that can have objects of this kind for others: by a permit, or by an item whose permit was withdrawn.
fn targets(context: &Context, gvk: &Gvk) -> Vec<String> {
    let mut targets: Vec<String> = context.settings().policy.targets(gvk).map(str::to_owned).collect();
    for class in context.classes.all().iter().flat_map(|class| context.classes.parsed(class).compiled) {
        let items = class.items().iter().filter(|item| item.gvk().group_kind() == gvk.group_kind());
        targets.extend(items.filter_map(CompiledItem::target).filter(|target| context.namespace(target).is_some()));
    }
    targets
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
