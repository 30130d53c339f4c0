//! What `nsclass rollout` reads from the namespaces, because the status of a class lacks it (class.md C75).
//!
//! The controller counts the namespaces of a class every five seconds, so a class can be ready although it has not
//! counted a namespace that was just labelled, or that its selector has just begun to match.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client, ResourceExt};
use nsclass_reconcile::{
    catalog::{Catalog, class_of},
    class::{awaits_label, status::NamespaceSummary},
};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{
    api::{ClassStatus, NamespaceClassBinding, Revision},
    config::Settings,
    names::CLASS_LABEL,
    scope::{Selector, Verdict, WatchedNamespace},
};

use crate::{
    classes::including::RelatedClasses,
    cluster::at_once,
    installation::{Installation, note_on_copies},
    pages,
};

/// The namespaces that had a class, or waited for its label, when the command began. By class.
#[derive(Default)]
pub(super) struct ClassNamespaces(BTreeMap<String, Vec<WatchedNamespace>>);

impl ClassNamespaces {
    /// Lists the namespaces of a class, and of the classes that include it.
    pub(super) async fn list(client: &Client, classes: &RelatedClasses, name: &str) -> Result<Self> {
        let names: Vec<&str> = classes.including(name).chain([name]).collect();
        let api = Api::<Namespace>::all(client.clone());
        let list =
            async |labels: String| pages::served(async |page| api.list_metadata(&page.labels(&labels)).await).await;
        let mut found = Self::default();

        // These come first, so that a namespace that gets its label meanwhile is in one of the lists.
        let selectors: Vec<_> = names.iter().filter_map(|class| Some((*class, selector_of(classes, class)?))).collect();
        if !selectors.is_empty() {
            for namespace in list(format!("!{CLASS_LABEL}")).await? {
                for (class, _) in selectors.iter().filter(|(_, selector)| awaits_label(&namespace, selector)) {
                    found.add(class, namespace.clone());
                }
            }
        }

        for namespace in list(format!("{CLASS_LABEL} in ({})", names.join(","))).await? {
            let class = class_of(&namespace).unwrap_or_default().to_owned();
            found.add(&class, namespace);
        }
        Ok(found)
    }

    fn add(&mut self, class: &str, namespace: WatchedNamespace) {
        self.0.entry(class.to_owned()).or_default().push(namespace);
    }

    /// The first namespace that still needs a ready binding with the latest revision of its class.
    pub(super) async fn first_behind(
        &self,
        client: &Client,
        classes: &RelatedClasses,
        installation: &Installation,
    ) -> Result<Option<String>> {
        if self.0.is_empty() {
            return Ok(None);
        }
        let Some(settings) = known_settings(client, installation).await? else { return Ok(None) };
        let api = Api::<Namespace>::all(client.clone());
        let mut bindings = self.bindings(client).await?;

        for (class, namespaces) in &self.0 {
            let Some(object) = classes.get(class) else { continue };
            let revision = ClassStatus::of(&object).and_then(|status| status.revision);
            let ready_uids = ready_namespaces(bindings.remove(class).unwrap_or_default(), revision);
            let selector = selector_of(classes, class);
            let is_behind = |namespace: &WatchedNamespace| {
                is_counted(namespace, class, selector.as_ref(), &settings)
                    && !ready_uids.contains(&namespace.uid().unwrap_or_default())
            };

            for name in namespaces.iter().filter(|namespace| is_behind(namespace)).map(ResourceExt::name_any) {
                let live = api.get_metadata_if_exists(&name).await?;
                if live.as_ref().is_some_and(is_behind) {
                    return Ok(Some(name));
                }
            }
        }
        Ok(None)
    }

    /// The bindings by their class.
    async fn bindings(&self, client: &Client) -> Result<BTreeMap<String, Vec<NamespaceClassBinding>>> {
        let selectors = if self.0.len() > pages::FEW {
            vec![String::new()]
        } else {
            self.0.keys().map(|class| format!("spec.className={class}")).collect()
        };
        let api = Api::<NamespaceClassBinding>::all(client.clone());
        let list = async |fields: String| Ok(pages::served(async |page| api.list(&page.fields(&fields)).await).await?);

        let mut by_class: BTreeMap<String, Vec<NamespaceClassBinding>> = BTreeMap::new();
        for binding in at_once("listing bindings", selectors, list).await?.into_iter().flatten() {
            by_class.entry(binding.spec.class_name.clone()).or_default().push(binding);
        }
        Ok(by_class)
    }
}

fn selector_of(classes: &RelatedClasses, class: &str) -> Option<Selector> {
    classes.parsed(&*classes.get(class)?).compiled.ok()?.selector().cloned()
}

/// With a guessed scope, the command could wait for a namespace that the controller never manages.
async fn known_settings(client: &Client, installation: &Installation) -> Result<Option<Settings>> {
    let configurations = installation.own_configurations(client).await?;
    if note_on_copies(&configurations).is_some() {
        return Ok(None);
    }
    Ok(configurations.into_iter().next().and_then(|(config, _)| config.settings().ok()))
}

/// Their UIDs, because a binding can still be about an earlier namespace with the same name.
fn ready_namespaces(bindings: Vec<NamespaceClassBinding>, revision: Option<Revision>) -> BTreeSet<String> {
    let ready = bindings.into_iter().filter(|binding| {
        let summary = NamespaceSummary::of(binding);
        summary.ready == Some(true) && summary.revision == revision
    });
    ready.filter_map(|binding| binding.status).map(|status| status.observed_namespace_uid).collect()
}

/// Whether the controller counts this namespace for the class.
fn is_counted(namespace: &WatchedNamespace, class: &str, selector: Option<&Selector>, settings: &Settings) -> bool {
    let name = namespace.name_any();
    (class_of(namespace) == Some(class) || selector.is_some_and(|selector| awaits_label(namespace, selector)))
        && namespace.metadata.deletion_timestamp.is_none()
        && !settings.is_reserved(&name)
        && settings.scope.judge(&name, namespace.labels()) == Verdict::InScope
}

#[cfg(test)]
mod tests {
    use nsclass_shared::config::Config;
    use serde_json::json;

    use super::*;

    #[test]
    fn c75_the_status_waits_only_for_namespaces_that_the_controller_counts() {
        let settings = Config::parse("scope: { namespaces: [shop, kube-system] }").unwrap().settings().unwrap();
        for (name, class, deleted_at, expected) in [
            ("shop", "std", None, true),
            ("shop", "other", None, false),
            ("shop", "std", Some("2027-01-01T00:00:00Z"), false),
            ("outside", "std", None, false),
            ("kube-system", "std", None, false),
        ] {
            let metadata = json!({ "name": name, "labels": { CLASS_LABEL: class }, "deletionTimestamp": deleted_at });
            let namespace = serde_json::from_value(json!({ "metadata": metadata })).unwrap();
            assert_eq!(is_counted(&namespace, "std", None, &settings), expected, "{metadata}");
        }
    }
}
