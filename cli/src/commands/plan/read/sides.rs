//! Reads both sides, and refuses files that are not what a cluster would get.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Result, bail, ensure};
use jiff::Timestamp;
use nsclass_manifests::kinds::{KindTable, Kinds, Scope};
use nsclass_shared::{
    class::parse::{CompiledItem, copy::Content},
    identity::{Gvk, is_built_in},
    text::first_few,
};
use serde_json::Value;

use super::{Request, files::Files};
use crate::{
    connection::has_cluster_flags,
    input::{self, Document},
    preview::{
        classes::{Environment, Revisions, budgets},
        items::items_of,
        roles::KnownRoles,
    },
    rendering::scope,
};

pub(crate) struct Sides {
    /// It can have errors, because these must not keep a change from repairing them.
    pub(crate) base: Files,
    pub(crate) new: Files,
    pub(crate) kinds: KindTable,
}

impl Sides {
    pub(crate) fn read(request: &Request<'_>) -> Result<Self> {
        ensure!(
            !has_cluster_flags(),
            "--base reads no cluster; leave out --kubeconfig, --context, --as and --as-group"
        );
        let others = request.operator.config.clone().into_iter().chain(request.api_resources.map(Path::to_owned));
        let paths: Vec<PathBuf> = request.base.iter().chain(request.files).cloned().chain(others).collect();
        let from_input = input::split_lists(&paths).into_iter().filter(|path| *path == Path::new("-"));
        ensure!(from_input.count() <= 1, "standard input can be read only once; write the others into files");

        let new = Files::of(rendered(input::read(request.files, request.recursion)?)?);
        new.require_no_error()?;
        new.require_a_class(request.files)?;
        if let Some(duplicate) = new.duplicates.first() {
            bail!("{duplicate}; pass the files of one cluster at a time");
        }

        let mut not_yaml = Vec::new();
        let mut base = Files::of(rendered(input::read_or_skip(request.base, request.recursion, Some(&mut not_yaml))?)?);
        base.errors.extend(not_yaml.iter().map(|skipped| format!("{} is not YAML", skipped.file)));
        base.errors.append(&mut base.duplicates);
        if base.errors.is_empty() {
            base.require_a_class(request.base)?;
        }

        let mut kinds = input::kinds(request.api_resources)?;
        for definition in base.definitions.iter().chain(&new.definitions) {
            add_defined_kind(&mut kinds, &definition["spec"]);
        }
        if let Some(error) = unknown_kinds(&items(&new)?, &kinds) {
            bail!(error);
        }
        base.errors.extend(unknown_kinds(&items(&base)?, &kinds));
        Ok(Self { base, new, kinds })
    }

    /// Every `ClusterRole`, and every source of a copy, is assumed to exist.
    pub(crate) fn environment(&self, request: &Request<'_>) -> Result<Environment> {
        let settings = match &request.operator.config {
            Some(path) => input::settings(path)?,
            None => request.operator.installation.defaults().settings()?,
        };
        let content = Arc::new(Content::of("", "", &Value::Null));
        let items = [items(&self.base)?, items(&self.new)?].concat();
        let sources = items.iter().filter_map(CompiledItem::source).map(|source| (source, Ok(content.clone())));
        let kinds = self.kinds.clone();
        Ok(Environment {
            settings,
            kinds: Box::new(move |gvk: &Gvk| scope(&kinds, gvk)),
            sources: sources.collect(),
            revisions: Revisions::new(),
            roles: KnownRoles::default(),
            teams: self.base.teams().into(),
            budgets: budgets(&self.new.namespaces()?),
            now: Timestamp::now(),
        })
    }
}

/// Fails for a kustomization, because it can change every other file.
fn rendered(documents: Vec<Document>) -> Result<Vec<Document>> {
    for document in &documents {
        let is_of_kustomize = match document.value["apiVersion"].as_str() {
            Some(version) => version.starts_with("kustomize.config.k8s.io/"),
            None => input::is_kustomization(document.file()),
        };
        ensure!(!is_of_kustomize, "{} is a kustomization; pass the output of kustomize build", document.file());
    }
    Ok(documents)
}

fn add_defined_kind(kinds: &mut KindTable, spec: &Value) {
    let names = [&spec["group"], &spec["names"]["kind"], &spec["names"]["plural"]];
    if let [Some(group), Some(kind), Some(plural)] = names.map(Value::as_str) {
        let scope = if spec["scope"] == "Cluster" { Scope::Cluster } else { Scope::Namespaced };
        kinds.insert_if_unknown(group, kind, plural, scope);
    }
}

fn items(files: &Files) -> Result<Vec<CompiledItem<'static>>> {
    Ok(files.objects()?.iter().flat_map(|(name, class)| items_of(name, class)).collect())
}

/// Names the custom kinds of which it is not known whether the cluster serves them.
fn unknown_kinds(items: &[CompiledItem<'_>], kinds: &KindTable) -> Option<String> {
    let custom = items.iter().map(CompiledItem::gvk).filter(|gvk| !is_built_in(&gvk.group));
    let unknown = custom.filter(|gvk| !kinds.is_ready() && kinds.find(&gvk.group, &gvk.kind).is_none());
    let names: BTreeSet<String> = unknown.map(|gvk| format!("{}.{}", gvk.kind, gvk.group)).collect();
    let remedy = "pass the output of kubectl api-resources with --api-resources";
    (!names.is_empty()).then(|| format!("not built into Kubernetes: {}; {remedy}", first_few(names, ", ")))
}
