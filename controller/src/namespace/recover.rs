//! Searches for the objects of a namespace by label (class.md C45).
//!
//! Normally the inventory in the binding lists these objects. A search lists every kind in use, which is expensive,
//! so it runs only after the inventory was lost or damaged.

use std::collections::BTreeSet;

use kube::{ResourceExt, api::ListParams};
use nsclass_reconcile::{catalog::Catalog, live::object::LiveObject, namespace::Search, object::ObjectRef};
use nsclass_runtime::{PAGE, Scoped, ScopedClient};
use nsclass_shared::{
    api::InventoryEntry,
    class::parse::CompiledItem,
    identity::{Gvk, ObjectIdentity},
    kinds::Scope,
    names,
};

use crate::{api::seen::Seen, leader::connect::metadata_only, state::context::Context};

/// All objects with our labels for this namespace, of every kind that a class or an inventory names. Others can copy
/// these labels, so the pass then checks who owns each object.
///
/// If the namespace `is_gone`, this finds the objects that were created for it in other namespaces or cluster-wide.
/// These objects are cleaned up regardless of the scope (class.md C42).
///
/// Each reconcile searches again, until one has listed all kinds and stored the result.
pub(crate) async fn search(context: &Context, namespace: &str, is_gone: bool) -> Search {
    context.retry_state.search(namespace);

    let mut is_complete = true;
    let mut found = Vec::new();
    for gvk in kinds_in_use(context) {
        match list_kind(context, namespace, is_gone, &gvk, &mut found).await {
            Ok(Scoped::InScope(())) => {}
            Ok(Scoped::OutOfScope | Scoped::Unknown) => {
                return Search::Incomplete("the namespace is not in scope".to_owned());
            }
            // The API server refused this kind. Continue with the other kinds, and search again in the next reconcile.
            Err(kube::Error::Api(status)) => {
                let why = &status.message;
                tracing::warn!(
                    namespace,
                    %gvk,
                    why,
                    "could not list objects of this kind; the next reconcile tries again"
                );
                is_complete = false;
            }
            Err(error) => {
                let why = format!("could not list {gvk}: {error}");
                tracing::error!(
                    namespace,
                    why,
                    "the inventory is corrupted and cannot be rebuilt yet; skipping this namespace"
                );
                return Search::Incomplete(why);
            }
        }
    }

    if is_complete {
        context.retry_state.note_search_complete(namespace);
    }
    tracing::warn!(namespace, objects = found.len(), "searched for managed objects by label");
    Search::Found(found)
}

/// Adds the labelled objects of one kind to `found`.
async fn list_kind(
    context: &Context,
    namespace: &str,
    is_gone: bool,
    gvk: &Gvk,
    found: &mut Vec<(ObjectRef, LiveObject)>,
) -> Result<Scoped<()>, kube::Error> {
    // If a kind is not served, its objects no longer exist.
    if context.kinds.resource_in_any_version(gvk).await?.is_none() {
        return Ok(Scoped::InScope(()));
    }
    let Some((resource, scope)) = context.kinds.resource(gvk) else { return Ok(Scoped::InScope(())) };

    // A place is a namespace to list, or `None` for a cluster-scoped kind.
    let places: Vec<Option<String>> = if scope == Scope::Namespaced {
        let mut namespaces = target_namespaces(context, gvk);
        if is_gone {
            namespaces.remove(namespace);
        } else {
            namespaces.insert(namespace.to_owned());
        }
        namespaces.into_iter().map(Some).collect()
    } else {
        vec![None]
    };

    let client =
        ScopedClient::new(metadata_only(&context.client), context.scope.handle().clone()).for_objects_of(namespace);
    let selector = format!("{}=true,{}={namespace}", names::MANAGED_LABEL, names::OBJECT_NAMESPACE_LABEL);
    for place in places.iter().map(Option::as_deref) {
        let mut page = ListParams::default().labels(&selector).limit(PAGE);
        loop {
            let list = match client.list::<Seen>(&resource, place, &page).await? {
                Scoped::InScope(list) => list,
                not_in_scope => return Ok(not_in_scope.map(|_| ())),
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

/// The namespaces in which a class can have created objects of this kind on behalf of another namespace. These are the
/// target namespaces that the policy permits. The targets that classes name count too, because the policy may have
/// permitted them earlier.
fn target_namespaces(context: &Context, gvk: &Gvk) -> BTreeSet<String> {
    let mut targets: BTreeSet<String> = context.settings().policy.targets(gvk).map(str::to_owned).collect();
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
        if let Some(status) = &binding.status {
            kinds.extend(status.inventory.iter().map(InventoryEntry::gvk));
        }
    });
    for class in context.classes.watched().state() {
        kinds.extend(context.classes.gvks(&class));
    }
    kinds.retain(|gvk| !gvk.kind.is_empty() && !gvk.version.is_empty());

    let mut seen = BTreeSet::new();
    let mut one_version_each = Vec::new();
    for gvk in kinds {
        let is_first_version = seen.insert(gvk.group_kind());
        if is_first_version {
            one_version_each.push(gvk);
        }
    }
    one_version_each
}
