//! Finds the objects that classes would adopt, and what would change in them (`plan --adopt`; class.md C91).
//!
//! A class **adopts** an object if one of its items has the name of an object that exists already and that the operator
//! does not manage yet. The tool that has applied the object so far, such as Flux or Helm, may still delete it. The
//! **handover** lists the steps that prevent this, and the plan prints them as warnings.

use std::collections::BTreeSet;

use anyhow::{Context, Result, bail};
use futures::{StreamExt, TryStreamExt, stream};
use kube::ResourceExt;
use nsclass_reconcile::{
    namespace::{ClassState, Observed},
    object::{Desired, ObjectRef},
    request::Outcome,
};
use nsclass_shared::{api::Drift, scope::WatchedNamespace};
use serde_json::json;

use super::{by_name::ObjectsByName, dry_runs::Server, takeover::preview_adoption};
use crate::{
    applier::Handover,
    cluster::CHECKED_AT_ONCE,
    commands::plan::change::{Cluster, Edit},
    output::progress,
    preview::{
        classes::{Classes, Environment, class_of},
        existing::ExistingObjects,
    },
};

/// The objects that classes would adopt.
#[derive(Default)]
pub(crate) struct Adoptions {
    pub(crate) existing: ExistingObjects,
    /// Warnings about objects that another tool can still delete.
    pub(crate) warnings: Vec<String>,
}

/// The result for one namespace.
#[derive(Default)]
struct NamespaceAdoptions {
    /// The objects that exist and are not managed yet.
    existing: ExistingObjects,
    /// Also covers the objects that are managed already, because another tool may still track them.
    handover: Handover,
}

/// Reads the existing objects in each namespace that the edit changes, or that has an edited class afterwards.
pub(crate) async fn find(
    server: &Server,
    cluster: &Cluster,
    edit: &Edit,
    environment: &Environment,
) -> Result<Adoptions> {
    let classes_after = Classes::new(&cluster.classes, environment)
        .changed_to(&edit.apply(&cluster.classes, environment)?, &edit.teams);
    let edited_classes = edit.classes();

    let by_name = ObjectsByName::default();
    let reads = cluster.namespaces.iter().filter_map(|namespace| {
        let relabelled = edit.relabel(namespace);
        let namespace_after = classes_after.labelled(relabelled.as_ref().unwrap_or(namespace));
        let is_affected = relabelled.is_some()
            || class_of(&namespace_after).is_some_and(|class| classes_after.has_part(class, &edited_classes));
        if !is_affected {
            return None;
        }
        let binding = cluster.bindings.get(&namespace.name_any());
        let observed = classes_after.situation(&namespace_after, binding).observed;
        Some(server.adoptions_in(namespace, observed, &by_name))
    });
    let results = stream::iter(reads).buffer_unordered(CHECKED_AT_ONCE).enumerate().map(|(index, result)| {
        progress(&format!("reading existing objects: namespace {}", index + 1));
        result
    });
    let results: Result<Vec<NamespaceAdoptions>> = results.try_collect().await;
    // Clear the progress line, also after an error.
    progress("");

    let mut existing = ExistingObjects::new();
    let mut handover = Handover::default();
    for adoptions in results? {
        existing.extend(adoptions.existing);
        handover.merge(adoptions.handover);
    }
    Ok(Adoptions { existing, warnings: handover.steps().collect() })
}

impl Server {
    /// Reads each object that the class wants in one namespace. `observed` is the input of the namespace's first
    /// reconcile after the edit.
    async fn adoptions_in(
        &self,
        namespace: &WatchedNamespace,
        observed: Observed,
        by_name: &ObjectsByName,
    ) -> Result<NamespaceAdoptions> {
        let mut adoptions = NamespaceAdoptions::default();
        let Some((_, ClassState::Accepted(_, rendering))) = observed.requested else { return Ok(adoptions) };
        let status = observed.binding.as_ref().and_then(|binding| binding.status.as_ref());
        let inventory = status.map_or(&[][..], |status| &status.inventory);

        // The metadata of live objects shows which tools track them, so no tool has to be assumed.
        let assumed_tools = BTreeSet::new();
        adoptions.handover.add_namespace(&namespace.name_any(), &json!(namespace.metadata), &assumed_tools);

        for desired in &rendering.desired {
            let object = reference_to(desired);
            let (api, resource) = match self.api(&object).await {
                Ok(found) => found,
                Err(Outcome::Read(None)) => continue,
                Err(_) => bail!("cannot read {}: the discovery of its kind failed", desired.identity.readable()),
            };
            let is_managed = inventory.iter().any(|entry| entry.is(&desired.identity) && entry.has_uid());

            let response = by_name.read(&self.client, &api, &resource, &desired.identity).await;
            if is_managed && response.is_err() {
                // A managed object is read only for the handover warnings, so the plan can do without it.
                continue;
            }
            let stored = response.with_context(|| format!("cannot read {}", desired.identity.readable()))?;
            let Some(stored) = stored else { continue };

            let item_metadata = &desired.manifest["metadata"];
            adoptions.handover.add(&object.identity, &json!(stored.metadata), item_metadata, &assumed_tools);
            if !is_managed {
                let exact = desired.exact && desired.settings.drift == Drift::Repair;
                let existing = preview_adoption((&api, &resource), &object, &desired.manifest, exact, &stored).await;
                adoptions.existing.insert(object.identity, existing);
            }
        }
        Ok(adoptions)
    }
}

fn reference_to(desired: &Desired) -> ObjectRef {
    ObjectRef { identity: desired.identity.clone(), version: desired.version.clone() }
}
