//! Reads namespaces and their objects from files or from a cluster.

use anyhow::{Context, Result, ensure};
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, ObjectList, Request},
    discovery::{ApiGroup, Discovery, Scope},
};
use nsclass_manifests::kinds::{KindTable, Kinds};
use nsclass_runtime::KeepManagedFields;
use nsclass_shared::{
    api::NamespaceClass,
    identity::{ObjectIdentity, RBAC_GROUP},
    scope::WatchedNamespace,
};
use serde_json::{Value, json};

use super::files::{Files, Manifest};
use crate::{managers, output::progress, pages, words};

/// Group, kind and resource of what is always read.
pub(super) const USUAL: [[&str; 3]; 6] = [
    ["networking.k8s.io", "NetworkPolicy", "networkpolicies"],
    ["", "ResourceQuota", "resourcequotas"],
    ["", "LimitRange", "limitranges"],
    ["", "ServiceAccount", "serviceaccounts"],
    [RBAC_GROUP, "Role", "roles"],
    [RBAC_GROUP, "RoleBinding", "rolebindings"],
];

/// What was read.
#[derive(Default)]
pub(super) struct Source {
    pub(super) namespaces: Vec<WatchedNamespace>,
    /// The objects of the kinds that are looked at.
    pub(super) objects: Vec<(ObjectIdentity, Value)>,
    /// Every document with its file, or without files every object.
    pub(super) manifests: Vec<(ObjectIdentity, Option<String>)>,
}

pub(super) fn files(files: &Files<'_>, words: &[String]) -> Result<Source> {
    let table = KindTable::builtin();
    let mut unused_words = words.to_vec();
    let mut source = Source { manifests: files.listed(), ..Source::default() };
    for Manifest { identity, document, .. } in files.manifests.iter().filter(|manifest| manifest.is_applied) {
        if document.is_namespace() {
            source.namespaces.push(document.namespace()?);
            continue;
        }

        let ObjectIdentity { group, kind, .. } = identity;
        let guess_plural = || format!("{}s", kind.to_lowercase()).replace("ys", "ies");
        let resource = table.find(group, kind).map_or_else(guess_plural, |info| info.resource.to_string());

        // A name that a usual kind has does not mean a custom kind of another group.
        let is_named = |word: &String| words::means(word, [group, kind, &resource]) && !is_usual(word);
        unused_words.retain(|word| !is_named(word) && !is_usual(word));
        let is_wanted = USUAL.iter().any(|usual| usual[0] == group && usual[1] == kind) || words.iter().any(is_named);
        if is_wanted && !(group.is_empty() && kind == "Secret") {
            source.objects.push((identity.clone(), document.value.clone()));
        }
    }

    ensure!(unused_words.is_empty(), "--kind: the files have no {}", unused_words.join(" and no "));
    Ok(source)
}

fn is_usual(word: &str) -> bool {
    USUAL.into_iter().any(|usual| words::means(word, usual))
}

/// Lists each kind in all namespaces. `class` must not exist yet.
pub(super) async fn cluster(words: &[String], class: &str) -> Result<Source> {
    let client = crate::connection::connect().await?;
    let classes = Api::<DynamicObject>::all_with(client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
    let exists = match classes.get_metadata(class).await {
        // The import needs no right on classes.
        Err(error) if pages::is_forbidden(&error) => false,
        answer => {
            pages::ignore_not_found(answer).with_context(|| format!("cannot read NamespaceClass {class}"))?.is_some()
        }
    };
    ensure!(!exists, "NamespaceClass {class} exists, and the import would replace it; choose another --name");

    let namespaces = managers::namespaces(&client).await?;
    let mut source = Source { namespaces, ..Source::default() };
    let names = source.namespaces.iter().filter_map(|namespace| namespace.metadata.name.as_deref());
    source.manifests = names.map(|name| (ObjectIdentity::of_namespace(name), None)).collect();

    for resource in resources(&client, words).await? {
        progress(&format!("listing {}", resource.plural));
        let api = Api::<DynamicObject>::all_with(client.clone(), &resource);
        let with_managers = async |page| {
            let mut request = Request::new(api.resource_url()).list(&page).map_err(kube::Error::BuildRequest)?;
            request.extensions_mut().insert(KeepManagedFields);
            client.request::<ObjectList<DynamicObject>>(request).await
        };
        let listed = pages::served(with_managers).await;
        progress("");

        for object in listed.with_context(|| format!("cannot list {}", resource.plural))? {
            let identity = ObjectIdentity {
                group: resource.group.clone(),
                kind: resource.kind.clone(),
                namespace: object.metadata.namespace.clone(),
                name: object.metadata.name.clone().unwrap_or_default(),
            };
            let mut object = json!(object);
            object["apiVersion"] = json!(resource.api_version);
            object["kind"] = json!(resource.kind);
            source.objects.push((identity, object));
        }
    }
    Ok(source)
}

async fn resources(client: &Client, words: &[String]) -> Result<Vec<ApiResource>> {
    let usual = |[group, kind, plural]: [&str; 3]| {
        ApiResource::from_gvk_with_plural(&kube::core::GroupVersionKind::gvk(group, "v1", kind), plural)
    };
    let mut resources = USUAL.map(usual).to_vec();
    if words.is_empty() {
        return Ok(resources);
    }

    let discovery = Discovery::new(client.clone()).run_aggregated().await.context("cannot discover the kinds")?;
    let served = discovery.groups_alphabetical().into_iter().flat_map(ApiGroup::recommended_resources);
    let served: Vec<_> = served
        .filter(|(_, capabilities)| capabilities.scope == Scope::Namespaced)
        .map(|(resource, _)| resource)
        .collect();

    for word in words.iter().filter(|word| !is_usual(word)) {
        let resource =
            served.iter().find(|resource| words::means(word, [&resource.group, &resource.kind, &resource.plural]));
        let resource = resource.with_context(|| format!("--kind: the API server has no namespaced kind {word}"))?;
        if !resources.contains(resource) {
            resources.push(resource.clone());
        }
    }
    Ok(resources)
}
