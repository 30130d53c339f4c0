//! Reads the classes, the teams and the namespaces to render.

use std::{collections::BTreeMap, path::PathBuf};

use anyhow::{Context, Result, bail, ensure};
use kube::core::{ObjectMeta, PartialObjectMetaExt};
use nsclass_reconcile::catalog::class_of;
use nsclass_shared::{
    class::check::schema::Schemas, names::NAMESPACE_NAME_LABEL, scope::WatchedNamespace, validity::is_dns_label,
};
use serde_json::Value;

use super::Mode;
use crate::{
    input::{self, Document, Recursion, all_shown as shown},
    namespace_keys,
    output::print_warning,
};

/// The UID for a namespace that has none in its file.
const NO_UID: &str = "00000000-0000-0000-0000-000000000000";

#[derive(Debug)]
pub(crate) struct Input {
    pub(super) classes: BTreeMap<String, Document>,
    pub(super) teams: BTreeMap<String, Document>,
    pub(super) namespaces: Vec<(WatchedNamespace, Document)>,
    /// The schemas of the CRDs beside the classes, and in them.
    pub(super) schemas: Schemas,
}

impl Input {
    /// Without `-n`, it looks for Namespaces in the files of the classes.
    pub(crate) fn read(
        class_files: &[PathBuf],
        namespace_files: &[PathBuf],
        recursion: Recursion,
        mode: Mode<'_>,
    ) -> Result<Self> {
        let mut names = namespace_files.iter().filter(|path| !path.exists()).filter_map(|path| path.to_str());
        if let Some(name) = names.find(|name| is_dns_label(name)) {
            let flags =
                if class_files.is_empty() { " -f CLASS_FILE".to_owned() } else { input::flags(class_files, recursion) };
            bail!(
                "-n wants a file, and there is no file {name}; for the namespace, run: kubectl get namespace {name} -o yaml | nsclass render{flags} -n -"
            );
        }
        ensure!(!class_files.is_empty(), "--filename is missing; name the file of the class with -f");

        let class_documents = input::read(class_files, recursion)?;
        let namespace_files = if namespace_files.is_empty() { class_files } else { namespace_files };
        let namespace_documents =
            if namespace_files == class_files { None } else { Some(input::read(namespace_files, recursion)?) };

        let is_class = |document: &&Document| {
            document.value["kind"] == "NamespaceClass" || (mode.is_validate() && document.is_class())
        };
        let classes = by_name("NamespaceClass", &class_documents.iter().filter(is_class).collect::<Vec<_>>())?;
        ensure!(!classes.is_empty(), "{}: there is no NamespaceClass in it", shown(class_files));

        let (namespaces, other_documents): (Vec<_>, Vec<_>) = namespace_documents
            .as_ref()
            .unwrap_or(&class_documents)
            .iter()
            .partition(|document| document.value["kind"] == "Namespace" || namespace_keys::is_keys(document));
        for document in other_documents {
            if document.value["kind"].as_str().is_some_and(|kind| kind.eq_ignore_ascii_case("Namespace")) {
                print_warning(&format!(
                    "{}: this is not read, because its kind must be Namespace",
                    document.place("kind")
                ));
            }
        }
        let namespaces = by_name("Namespace", &namespaces)?;
        ensure!(
            !namespaces.is_empty() || (mode.is_strict() && namespace_documents.is_none()),
            "{}: there is no Namespace in it",
            shown(namespace_files)
        );

        let documents = class_documents.iter().chain(namespace_documents.iter().flatten());
        let teams: Vec<_> = documents.filter(|document| document.is_team()).collect();

        let namespaces = namespaces.into_values().map(|document| Ok((namespace_of(&document)?, document)));
        Ok(Self {
            classes,
            teams: by_name("NamespaceTeam", &teams)?,
            schemas: input::defined_schemas(&class_documents),
            namespaces: namespaces.collect::<Result<_>>()?,
        })
    }

    /// The class for a single namespace, which needs no label then: the only one that no other class includes. `None`
    /// if the namespace requests one of the others.
    pub(super) fn only_class(&self) -> Option<&str> {
        let outer: Vec<_> = self.classes.keys().filter(|name| !is_included(name, self.classes.values())).collect();
        let (&[class], [(namespace, _)]) = (&outer[..], &self.namespaces[..]) else { return None };
        class_of(namespace).is_none_or(|label| label == class || !self.classes.contains_key(label)).then_some(class)
    }
}

fn is_included<'a>(class: &str, documents: impl IntoIterator<Item = &'a Document>) -> bool {
    let lists = documents.into_iter().filter_map(|document| document.value["spec"]["includes"].as_array());
    lists.flatten().any(|included| included == class)
}

/// Only an included class may come twice, because several files can bring it along.
fn by_name(kind: &str, documents: &[&Document]) -> Result<BTreeMap<String, Document>> {
    let mut all = BTreeMap::new();
    for document in documents.iter().copied() {
        let name = name(&document.value, kind).with_context(|| document.place(""))?;
        if let Some(earlier) = all.insert(name.clone(), document.clone()) {
            ensure!(
                kind == "NamespaceClass" && is_included(&name, documents.iter().copied()),
                "{}: {kind} {name} is also at {}; pass it only once",
                document.place(""),
                earlier.place("")
            );
            print_warning(&format!("{}: a later document replaces {kind} {name}", earlier.place("")));
        }
    }
    Ok(all)
}

fn name(object: &Value, kind: &str) -> Result<String> {
    let name = object["metadata"]["name"].as_str().filter(|name| !name.is_empty());
    Ok(name.with_context(|| format!("the {kind} has no metadata.name"))?.to_owned())
}

fn namespace_of(document: &Document) -> Result<WatchedNamespace> {
    let object = &document.value;
    let name = name(object, "Namespace")?;
    let mut labels = document.keys("labels")?;
    // The API server adds this label.
    labels.insert(NAMESPACE_NAME_LABEL.to_owned(), name.clone());
    let metadata = ObjectMeta {
        name: Some(name),
        uid: Some(object["metadata"]["uid"].as_str().unwrap_or(NO_UID).to_owned()),
        labels: Some(labels),
        annotations: Some(document.keys("annotations")?),
        ..ObjectMeta::default()
    };
    Ok(metadata.into_response_partial())
}
