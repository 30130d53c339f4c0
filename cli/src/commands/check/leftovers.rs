//! Finds objects with our marks that no binding can report: their namespace no longer exists, or has no binding
//! (class.md C42, C137).
//!
//! **Marks** are the labels and annotations that the operator sets on the objects that it manages.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Discovery, ResourceExt,
    api::{ApiResource, DynamicObject},
    discovery::{ApiGroup, verbs},
};
use nsclass_reconcile::live::object::Ownership;
use nsclass_shared::{
    api::NamespaceClassBinding,
    identity::{GroupKind, ObjectIdentity, rank::Rank},
    names::{CLASS_LABEL, MANAGED_LABEL, OBJECT_NAMESPACE_LABEL},
    scope::Verdict,
    text::first_few,
};

use crate::{
    checks::{Subject, failure::message_of, report::Outcome},
    escape::one_line,
    pages,
    preview::live::live,
};

/// How many kinds are listed at the same time.
const CONCURRENT_LISTS: usize = 8;

/// The objects with our marks.
#[derive(Default)]
struct MarkedObjects {
    /// By the namespace that they belong to.
    by_owner: BTreeMap<String, BTreeSet<ObjectIdentity>>,
    /// The kinds that cannot be listed.
    unread_kinds: BTreeSet<String>,
}

impl Subject<'_> {
    /// Warns of such objects. It never fails, because only a person can tell whether an object is still needed.
    pub(super) async fn leftovers(&self) -> Vec<Outcome> {
        let mut outcomes = Vec::new();
        if let Err(error) = self.search(&mut outcomes).await {
            outcomes
                .push(Outcome::Skipped(format!("objects without a binding were not searched: {}", message_of(&error))));
        }

        if outcomes.is_empty() {
            outcomes.push(Outcome::Passed("no managed object has lost its namespace or its binding".to_owned()));
        }
        outcomes
    }

    /// Namespaces and bindings are read after the objects, so that a new namespace does not seem to lack either.
    async fn search(&self, outcomes: &mut Vec<Outcome>) -> Result<()> {
        let MarkedObjects { by_owner, unread_kinds } = self.marked_objects().await?;
        if !unread_kinds.is_empty() {
            outcomes.push(Outcome::Skipped(format!(
                "objects without a binding were not searched in kinds that cannot be listed: {}",
                first_few(unread_kinds, ", ")
            )));
        }

        let api = Api::<Namespace>::all(self.client.clone());
        let namespaces = pages::served(async |page| api.list_metadata(&page).await).await?;
        let existing: BTreeSet<String> = namespaces.iter().map(ResourceExt::name_any).collect();
        for (owner, objects) in by_owner.iter().filter(|(owner, _)| !existing.contains(*owner)) {
            let outside = objects.iter().filter(|object| object.namespace.as_ref() != Some(owner));
            outcomes.extend(outside.map(|object| without_namespace(owner, object)));
        }

        let api = Api::<NamespaceClassBinding>::all(self.client.clone());
        let bindings = pages::all(async |page| api.list_metadata(&page).await).await?;
        let bound: BTreeSet<String> = bindings.iter().map(ResourceExt::name_any).collect();
        let settings = self.valid_settings().await?;
        for namespace in namespaces.iter().filter(|namespace| namespace.metadata.deletion_timestamp.is_none()) {
            let name = namespace.name_any();
            let Some(objects) = by_owner.get(&name) else { continue };
            if !bound.contains(&name) && settings.scope.judge(&name, namespace.labels()) == Verdict::InScope {
                let has_class = namespace.labels().get(CLASS_LABEL).is_some_and(|class| !class.is_empty());
                outcomes.push(without_binding(&name, has_class, objects));
            }
        }
        Ok(())
    }

    async fn marked_objects(&self) -> Result<MarkedObjects> {
        let discovery = Discovery::new(self.client.clone()).run_aggregated().await?;
        let kinds = discovery.groups().flat_map(ApiGroup::resources_by_stability);
        let kinds = kinds.filter(|(kind, can)| {
            can.supports_operation(verbs::LIST) && can.supports_operation(verbs::PATCH) && kind.kind != "Event"
        });
        let mut lists = stream::iter(kinds)
            .map(async |(kind, _)| self.marked_of_kind(&kind).await.or(Err(kind.kind)))
            .buffer_unordered(CONCURRENT_LISTS);

        let mut marked = MarkedObjects::default();
        while let Some(list) = lists.next().await {
            match list {
                Ok(found) => {
                    for (owner, object) in found {
                        marked.by_owner.entry(owner).or_default().insert(object);
                    }
                }
                Err(kind) => _ = marked.unread_kinds.insert(kind),
            }
        }
        Ok(marked)
    }

    /// Our objects of a kind, each after the name of the namespace that it belongs to. Released objects have no marks.
    async fn marked_of_kind(&self, kind: &ApiResource) -> Result<Vec<(String, ObjectIdentity)>> {
        let api = Api::<DynamicObject>::all_with(self.client.clone(), kind);
        let kind = GroupKind { group: kind.group.clone(), kind: kind.kind.clone() };
        let marked = pages::all(async |page| api.list_metadata(&page.labels(MANAGED_LABEL)).await).await?;
        let found = marked.into_iter().filter_map(|object| {
            let identity = ObjectIdentity::new(&kind, object.metadata.namespace.as_deref(), &object.name_any());
            let live = live(&object.metadata);
            let owner = live.belongs_to(&identity)?.to_owned();

            // Other controllers copy labels to their own objects. After a restore under another name, only the
            // namespace differs from the marks.
            let is_ours = live.ownership(None, &identity, &owner, "") == Ownership::Ours;
            let is_restored = object.labels().get(OBJECT_NAMESPACE_LABEL).is_some_and(|old_namespace| {
                let original = ObjectIdentity::new(&kind, Some(old_namespace), &identity.name);
                live.ownership(None, &original, old_namespace, "") == Ownership::Ours
            });
            (is_ours || is_restored).then_some((owner, identity))
        });
        Ok(found.collect())
    }
}

fn without_namespace(owner: &str, object: &ObjectIdentity) -> Outcome {
    Outcome::Warning(one_line(&format!(
        "{}{} belongs to namespace {owner}, which no longer exists; delete it, unless you restore that namespace",
        object.readable(),
        object.place(owner)
    )))
}

fn without_binding(namespace: &str, has_class: bool, objects: &BTreeSet<ObjectIdentity>) -> Outcome {
    // Only a few objects are named, so those that give access come first.
    let mut objects = Vec::from_iter(objects);
    objects.sort_by_key(|object| Rank::of(&object.group, &object.kind) != Rank::Grant);
    let named =
        first_few(objects.iter().map(|object| format!("{}{}", object.readable(), object.place(namespace))), ", ");

    let remedy = if has_class {
        "It has a class, so the controller should write its binding"
    } else {
        "Give it its class again, or delete the objects that it should not have"
    };
    Outcome::Warning(one_line(&format!(
        "namespace {namespace} has objects of a class and no binding, so nothing updates or removes them: {named}. \
         {remedy}. All of them have the label {MANAGED_LABEL}"
    )))
}
