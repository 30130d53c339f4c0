//! Reads namespaces and their objects from files or from a cluster.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use kube::api::{ApiResource, DynamicObject};
use kube::discovery::{ApiGroup, Discovery, Scope};
use kube::{Api, Client};
use nsclass_manifests::kinds::{KindTable, Kinds};
use nsclass_shared::api::NamespaceClass;
use nsclass_shared::class::rights::RBAC_GROUP;
use nsclass_shared::identity::{Gvk, ObjectIdentity};
use nsclass_shared::scope::WatchedNamespace;
use serde_json::{Value, json};

use crate::input::Document;
use crate::output::progress;
use crate::{managers, pages, words};

/// Group, kind and resource of what is always read.
pub(super) const USUAL: [[&str; 3]; 6] = [
    ["networking.k8s.io", "NetworkPolicy", "networkpolicies"],
    ["", "ResourceQuota", "resourcequotas"],
    ["", "LimitRange", "limitranges"],
    ["", "ServiceAccount", "serviceaccounts"],
    [RBAC_GROUP, "Role", "roles"],
    [RBAC_GROUP, "RoleBinding", "rolebindings"],
];

/// The keys of a kustomization that leave its objects as they are written, but for their namespace.
const HARMLESS: [&str; 7] =
    ["apiVersion", "kind", "metadata", "resources", "namespace", "configMapGenerator", "secretGenerator"];

/// What was read.
#[derive(Default)]
pub(super) struct Source {
    pub(super) namespaces: Vec<WatchedNamespace>,
    /// The objects of the kinds that are looked at.
    pub(super) objects: Vec<(ObjectIdentity, Value)>,
    /// Every document with its file, or without files every object.
    pub(super) manifests: Vec<(ObjectIdentity, Option<String>)>,
}

pub(super) fn files(documents: &[Document], words: &[String]) -> Result<Source> {
    let (table, mut unused) = (KindTable::builtin(), words.to_vec());
    let mut source = Source { manifests: manifests(documents), ..Source::default() };
    for document in documents.iter().filter(|document| is_kustomization(document)) {
        let mut keys = document.value.as_object().into_iter().flatten().map(|(key, _)| key);
        if let Some(key) = keys.find(|key| !HARMLESS.contains(&key.as_str())) {
            let remedy = "add --cluster, or import the output of kustomize build";
            bail!("{}: with {key}, the files do not say what the objects are; {remedy}", document.place(key));
        }
    }
    let kustomizations = || documents.iter().filter(|document| is_kustomization(document));
    let directories: HashSet<_> = kustomizations().map(|document| Path::new(document.file()).parent()).collect();
    let listed: HashSet<_> = kustomizations().flat_map(resources_of).collect();
    for (identity, document) in identities(documents) {
        let file = Path::new(document.file());
        if directories.contains(&file.parent()) && !listed.contains(file) {
            // Nothing applies it.
            continue;
        }
        if document.is_namespace() {
            source.namespaces.push(document.namespace()?);
            continue;
        }
        let ObjectIdentity { group, kind, .. } = &identity;
        let guess = || format!("{}s", kind.to_lowercase()).replace("ys", "ies");
        let resource = table.find(group, kind).map_or_else(guess, |info| info.resource.to_string());
        // A name that a usual kind has does not mean a custom kind of another group.
        let is_named = |word: &String| words::means(word, [group, kind, &resource]) && !is_usual(word);
        unused.retain(|word| !is_named(word) && !is_usual(word));
        let is_wanted = USUAL.iter().any(|usual| usual[0] == group && usual[1] == kind) || words.iter().any(is_named);
        if is_wanted && !(group.is_empty() && kind == "Secret") {
            source.objects.push((identity, document.value.clone()));
        }
    }
    ensure!(unused.is_empty(), "--kind: the files have no {}", unused.join(" and no "));
    Ok(source)
}

fn is_usual(word: &str) -> bool {
    USUAL.into_iter().any(|usual| words::means(word, usual))
}

pub(super) fn manifests(documents: &[Document]) -> Vec<(ObjectIdentity, Option<String>)> {
    identities(documents).map(|(identity, document)| (identity, Some(document.file().to_owned()))).collect()
}

/// The objects in the files. A kustomization gives its namespace to the files that it lists.
fn identities(documents: &[Document]) -> impl Iterator<Item = (ObjectIdentity, &Document)> {
    let mut supplied = HashMap::new();
    for document in documents.iter().filter(|document| is_kustomization(document)) {
        supplied.extend(resources_of(document).filter_map(|path| Some((path, document.value["namespace"].as_str()?))));
    }
    documents.iter().filter(|document| !is_kustomization(document)).map(move |document| {
        let (object, metadata) = (&document.value, &document.value["metadata"]);
        let kind = Gvk::of_manifest(object).map(|gvk| gvk.group_kind());
        let kind = kind.unwrap_or_else(|_| ObjectIdentity::of_namespace("").group_kind());
        let namespace = supplied.get(Path::new(document.file())).copied().or(metadata["namespace"].as_str());
        let mut identity = ObjectIdentity::new(&kind, namespace, metadata["name"].as_str().unwrap_or_default());
        object["kind"].as_str().unwrap_or_default().clone_into(&mut identity.kind);
        (identity, document)
    })
}

fn resources_of(kustomization: &Document) -> impl Iterator<Item = PathBuf> {
    let listed = kustomization.value["resources"].as_array().into_iter().flatten().filter_map(Value::as_str);
    listed.map(|name| Path::new(kustomization.file()).with_file_name(name))
}

fn is_kustomization(document: &Document) -> bool {
    Path::new(document.file()).file_stem().is_some_and(|name| name == "kustomization")
        && document.value["apiVersion"].as_str().is_none_or(|version| version.starts_with("kustomize.config.k8s.io/"))
}

/// Lists each kind in all namespaces. `class` must not exist yet.
pub(super) async fn cluster(words: &[String], class: &str) -> Result<Source> {
    let client = crate::connection::connect().await?;
    let classes = Api::<DynamicObject>::all_with(client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
    let exists = classes.get_metadata(class).await.is_ok();
    ensure!(!exists, "NamespaceClass {class} exists, and the import would replace it; choose another --name");
    let namespaces = managers::namespaces(&client).await?;
    let mut source = Source { namespaces, ..Source::default() };
    let names = source.namespaces.iter().filter_map(|namespace| namespace.metadata.name.as_deref());
    source.manifests = names.map(|name| (ObjectIdentity::of_namespace(name), None)).collect();
    for resource in resources(&client, words).await? {
        progress(&format!("listing {}", resource.plural));
        let api = Api::<DynamicObject>::all_with(client.clone(), &resource);
        let listed = pages::served(async |page| api.list(&page).await).await;
        progress("");
        for object in listed.with_context(|| format!("cannot list {}", resource.plural))? {
            let identity = ObjectIdentity {
                group: resource.group.clone(),
                kind: resource.kind.clone(),
                namespace: object.metadata.namespace.clone(),
                name: object.metadata.name.clone().unwrap_or_default(),
            };
            let mut object = json!(object);
            (object["apiVersion"], object["kind"]) = (json!(resource.api_version), json!(resource.kind));
            source.objects.push((identity, object));
        }
    }
    Ok(source)
}

async fn resources(client: &Client, words: &[String]) -> Result<Vec<ApiResource>> {
    let usual = |[group, kind, plural]: [&str; 3]| {
        ApiResource::from_gvk_with_plural(&kube::core::GroupVersionKind::gvk(group, "v1", kind), plural)
    };
    let mut all = USUAL.map(usual).to_vec();
    if words.is_empty() {
        return Ok(all);
    }
    let discovery = Discovery::new(client.clone()).run_aggregated().await.context("cannot discover the kinds")?;
    let served = discovery.groups_alphabetical().into_iter().flat_map(ApiGroup::recommended_resources);
    let served: Vec<_> =
        served.filter(|(_, can)| can.scope == Scope::Namespaced).map(|(resource, _)| resource).collect();
    for word in words.iter().filter(|word| !is_usual(word)) {
        let found = served.iter().find(|it| words::means(word, [&it.group, &it.kind, &it.plural]));
        let found = found.with_context(|| format!("--kind: the API server has no namespaced kind {word}"))?;
        all.extend((!all.contains(found)).then(|| found.clone()));
    }
    Ok(all)
}
