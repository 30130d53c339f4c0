//! Reads the classes to check.

use std::{collections::BTreeSet, path::PathBuf};

use anyhow::{Context, Result, ensure};
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject},
};
use nsclass_shared::{
    api::NamespaceClass,
    class::parse::{CompiledClass, ReadClass},
    text::first_few,
};
use serde_json::Value;

use crate::{input, output::print_warning, pages, preview::reader::Reader};

/// A compiled class.
pub(crate) struct NamedClass {
    pub(crate) name: String,
    pub(crate) compiled: CompiledClass<'static>,
}

impl NamedClass {
    pub(crate) fn of(name: &str, spec: Value) -> Result<Self> {
        let read = ReadClass::of_value(name, spec).with_context(|| format!("class {name}"))?;
        Ok(Self { name: name.to_owned(), compiled: read.compiled })
    }
}

/// Every class in the documents of these files.
pub(crate) fn of_files(files: &[PathBuf], documents: &[input::Document]) -> Result<Vec<NamedClass>> {
    let mut classes = Vec::new();
    for document in documents.iter().filter(|document| document.value["kind"] == "NamespaceClass") {
        let name = document.value["metadata"]["name"].as_str().context("a NamespaceClass has no metadata.name");
        classes.push(
            name.and_then(|name| NamedClass::of(name, document.value["spec"].clone()))
                .with_context(|| document.place(""))?,
        );
    }
    ensure!(!classes.is_empty(), "there is no NamespaceClass in {}", input::all_shown(files));
    Ok(classes)
}

/// Adds the classes of the cluster that these include, also through others.
pub(crate) async fn with_included(mut classes: Vec<NamedClass>, client: Option<&Client>) -> Result<Vec<NamedClass>> {
    let mut open: Vec<String> = classes.iter().flat_map(|class| class.compiled.includes().to_vec()).collect();
    let mut seen: BTreeSet<String> = classes.iter().map(|class| class.name.clone()).collect();
    let mut stored = None;
    while let Some(name) = open.pop() {
        if !seen.insert(name.clone()) {
            continue;
        }
        if let Some(client) = client
            && stored.is_none()
        {
            stored = Some(Reader::new(client.clone()).classes().await?);
        }
        let Some(found) = stored.as_ref().and_then(|stored| stored.get(&name)) else {
            let including = classes.iter().filter(|class| class.compiled.includes().contains(&name));
            let including = first_few(including.map(|class| &class.name), ", ");
            print_warning(&format!("the class {name}, included by {including}, was not found, so it is not checked"));
            continue;
        };
        let class = NamedClass::of(&name, found.data["spec"].clone())?;
        open.extend_from_slice(class.compiled.includes());
        classes.push(class);
    }
    Ok(classes)
}

/// Reads every class of the cluster. They are listed untyped, so that an error names the class that is not valid.
pub(crate) async fn of_cluster(client: &Client) -> Result<Vec<NamedClass>> {
    let api = Api::<DynamicObject>::all_with(client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
    let all = pages::served(async |page| api.list(&page).await).await?;
    all.into_iter().map(|class| NamedClass::of(&class.name_any(), class.data["spec"].clone())).collect()
}
