//! Finds objects with our marks whose namespace no longer exists. No binding can report them (class.md C42).

use std::collections::BTreeSet;

use anyhow::Result;
use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{ApiResource, DynamicObject};
use kube::discovery::{ApiGroup, verbs};
use kube::{Api, Discovery, ResourceExt};
use nsclass_shared::identity::{GroupKind, ObjectIdentity};
use nsclass_shared::names::MANAGED_LABEL;
use nsclass_shared::plan::Ownership;
use nsclass_shared::text::first_few;

use crate::checks::Subject;
use crate::checks::report::Outcome;
use crate::escape::one_line;
use crate::pages;
use crate::preview::live::live;

/// How many kinds are listed at the same time.
const AT_ONCE: usize = 8;

impl Subject<'_> {
    /// One warning for each such object. It never fails, because only a person can tell whether the object is still
    /// needed.
    pub(super) async fn leftovers(&self) -> Vec<Outcome> {
        let skipped = |error| {
            vec![Outcome::Skipped(format!(
                "objects of deleted namespaces were not searched: {}",
                crate::checks::failure::message_of(&error)
            ))]
        };
        self.search().await.unwrap_or_else(skipped)
    }

    async fn search(&self) -> Result<Vec<Outcome>> {
        let discovery = Discovery::new(self.client.clone()).run_aggregated().await?;
        let kinds = discovery.groups().flat_map(ApiGroup::resources_by_stability);
        let kinds = kinds.filter(|(kind, can)| {
            can.supports_operation(verbs::LIST) && can.supports_operation(verbs::PATCH) && kind.kind != "Event"
        });
        let mut lists = stream::iter(kinds)
            .map(async |(kind, _)| self.outside(&kind).await.or(Err(kind.kind)))
            .buffer_unordered(AT_ONCE);
        let mut objects = BTreeSet::new();
        let mut unread = BTreeSet::new();
        while let Some(list) = lists.next().await {
            match list {
                Ok(found) => objects.extend(found),
                Err(kind) => _ = unread.insert(kind),
            }
        }
        // Namespaces are read last, so that a new one is not taken for a deleted one.
        let api = Api::<Namespace>::all(self.client.clone());
        let existing: BTreeSet<String> = pages::served(async |page| api.list_metadata(&page).await)
            .await?
            .iter()
            .map(ResourceExt::name_any)
            .collect();
        let warning = |(owner, object): (String, ObjectIdentity)| {
            let what = format!("{}{} belongs to namespace {owner}", object.readable(), object.place(&owner));
            Outcome::Warning(format!(
                "{}, which no longer exists; delete it, unless you restore that namespace",
                one_line(&what)
            ))
        };
        let mut outcomes: Vec<_> =
            objects.into_iter().filter(|(owner, _)| !existing.contains(owner)).map(warning).collect();
        if !unread.is_empty() {
            outcomes.push(Outcome::Skipped(format!(
                "objects of deleted namespaces were not searched in kinds that cannot be listed: {}",
                first_few(unread, ", ")
            )));
        } else if outcomes.is_empty() {
            outcomes.push(Outcome::Passed("no deleted namespace has left a managed object behind".to_owned()));
        }
        Ok(outcomes)
    }

    /// Our objects of a kind that are outside the namespace that they belong to, each after the name of that namespace.
    async fn outside(&self, kind: &ApiResource) -> Result<Vec<(String, ObjectIdentity)>> {
        let api = Api::<DynamicObject>::all_with(self.client.clone(), kind);
        let kind = GroupKind { group: kind.group.clone(), kind: kind.kind.clone() };
        let marked = pages::all(async |page| api.list_metadata(&page.labels(MANAGED_LABEL)).await).await?;
        let found = marked.into_iter().filter_map(|object| {
            let identity = ObjectIdentity::new(&kind, object.metadata.namespace.as_deref(), &object.name_any());
            let live = live(&object.metadata);
            let owner = live.belongs_to(&identity)?.to_owned();
            // Other controllers copy labels to their own objects.
            let is_ours = live.ownership(&identity, &owner, "") == Ownership::Ours;
            (is_ours && identity.namespace.as_ref() != Some(&owner)).then_some((owner, identity))
        });
        Ok(found.collect())
    }
}
