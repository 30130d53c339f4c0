//! Reads and evaluates the folder for the subcommands of `nsclass folder`.

use std::{env, fs, sync::Arc};

use anyhow::{Context, Result};
use kube::discovery::{self, Discovery};
use nsclass_manifests::{
    folder::{Folder, Options},
    judge,
    kinds::{KindTable, Scope},
    limits::Limits,
    or_overlay,
    overlay::{Kustomize, PatchingKustomizations},
    path::FolderPath,
    scan::scan,
    source::DirSource,
};

use super::args::Target;
use crate::{cluster::block_on, connection::connect, input};

/// A folder with the inputs of its verdict.
pub(crate) struct Loaded {
    pub(crate) folder: Folder,
    pub(crate) kinds: KindTable,
    pub(crate) options: Options,
}

/// Reads and evaluates the folder.
pub(crate) fn load(target: &Target) -> Result<Loaded> {
    let mut kinds =
        if target.cluster { block_on(served_kinds())? } else { input::kinds(target.api_resources.as_deref())? };
    let mut options = Options {
        fixed: target.namespace_context.as_deref().map(Into::into),
        rules: Vec::new(),
        location: target.repository_path.as_deref().map(location).transpose()?,
    };
    let source = DirSource::open(&target.directory)
        .with_context(|| format!("{} cannot be opened as a directory", target.directory.display()))?;
    let tree = scan(&source, &Limits::default());
    for kind in tree.definitions() {
        kinds.insert_if_unknown(&kind.group, &kind.kind, &kind.resource, kind.scope);
    }
    let folder = judge(tree, &kinds, &options);
    let folder = if target.overlays {
        overlay(target, folder, &mut kinds, &mut options)?
    } else {
        unless_patched(target, folder, &options)?
    };
    Ok(Loaded { folder, kinds, options })
}

/// Evaluates the folder as an overlay if it is not valid by itself. Otherwise, finds the kustomizations that use it,
/// so that an edit does not break them.
fn overlay(target: &Target, folder: Folder, kinds: &mut KindTable, options: &mut Options) -> Result<Folder> {
    let (source, path) = repository(target, options)?.with_context(|| {
        let directory = target.directory.display();
        format!("{directory} is in no Git repository, so its bases cannot be found; pass --repository-path")
    })?;
    options.location = Some(path.clone());
    let kustomize = Arc::new(Kustomize::new("kustomize", env::temp_dir()));
    Ok(or_overlay(folder, &source, &Limits::default(), &path, kustomize, kinds, options))
}

/// Refuses the folder if a kustomization elsewhere in its repository patches it.
fn unless_patched(target: &Target, folder: Folder, options: &Options) -> Result<Folder> {
    let Some((source, path)) = repository(target, options)? else { return Ok(folder) };
    Ok(folder.refused_for(PatchingKustomizations::scan(&source, &Limits::default()).refusal(&path)))
}

/// The repository around the folder, and the path of the folder in it.
fn repository(target: &Target, options: &Options) -> Result<Option<(DirSource, FolderPath)>> {
    let directory = fs::canonicalize(&target.directory)?;
    let root = match &options.location {
        Some(path) => directory.ancestors().nth(path.components().count()),
        None => directory.ancestors().find(|directory| directory.join(".git").exists()),
    };
    let Some(root) = root else { return Ok(None) };

    let path = directory.strip_prefix(root)?.to_str().context("the path of the folder is not UTF-8")?;
    let source = DirSource::open(root).with_context(|| format!("{} cannot be opened", root.display()))?;
    Ok(Some((source, FolderPath::new(path)?)))
}

fn location(path: &str) -> Result<FolderPath> {
    FolderPath::new(path).with_context(|| format!("--repository-path {path}"))
}

/// All kinds of the cluster.
async fn served_kinds() -> Result<KindTable> {
    let found = Discovery::new(connect().await?)
        .run_aggregated()
        .await
        .context("cannot discover the kinds of the API server")?;
    let mut kinds = KindTable::builtin().ready(true);
    for (resource, details) in found.groups().flat_map(discovery::ApiGroup::resources_by_stability) {
        let scope = if details.scope == discovery::Scope::Namespaced { Scope::Namespaced } else { Scope::Cluster };
        kinds.insert(&resource.group, &resource.kind, &resource.plural, scope);
    }
    Ok(kinds)
}
