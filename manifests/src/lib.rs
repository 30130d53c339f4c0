//! Reads a directory of hand-written manifests, finds the document of each live object, and edits that document in
//! place. This crate uses no Kubernetes client and no Git.
//!
//! A **folder** is such a directory, and a **document** describes one object in it. A **verdict** says whether the
//! folder can be edited, and a **plan** has the changed files.
//!
//! It works in four steps:
//! 1. [`scan::scan`] reads the files of a [`source`] and keeps a [`record`] of each.
//! 2. [`graph`] follows the kustomizations to find the namespace of each file.
//! 3. [`judge()`] determines the live object of each document ([`identity`]) and whether the folder is valid
//!    ([`verdict`]). The result is a [`folder`].
//! 4. [`plan::plan`] turns changed live objects into changed files. It verifies them by rendering the folder before and
//!    after the change ([`mod@render`]). [`changeset::write`] writes them to disk.
//!
//! Folders that need more of kustomize than these steps predict are rendered by kustomize itself ([`mod@overlay`]).
//!
//! For this, [`yaml`] parses documents with the byte ranges of their values, and [`edit`] changes them in place.
//!
//! Each of these modules imports only those before it: [`record`], [`kustomization`], [`scan`], [`graph`],
//! [`mod@render`], [`mod@overlay`], [`folder`], [`mod@judge`], [`plan`], [`changeset`]. All other modules come before
//! `record`.
//!
//! ```
//! use std::collections::HashSet;
//!
//! use nsclass_manifests::folder::Options;
//! use nsclass_manifests::plan::{Change, Policy, plan};
//! use nsclass_manifests::{judge, kinds::KindTable, limits::Limits, path::FolderPath, scan::scan, source::MapSource};
//!
//! let file = |path: &str, text: &str| (FolderPath::new(path).unwrap(), text.as_bytes().into());
//! let source = MapSource::new([
//!     file("kustomization.yaml", "namespace: team-a\nresources: [settings.yaml]\n"),
//!     file("settings.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata:\n  level: info # or debug\n"),
//! ]);
//! let kinds = KindTable::builtin();
//! let options = Options::default();
//! let folder = judge(scan(&source, &Limits::default()), &kinds, &options);
//! assert!(folder.verdict().is_valid());
//!
//! let live = serde_json::json!({
//!     "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings", "namespace": "team-a"},
//!     "data": {"level": "debug"},
//! });
//! let plan = plan(&folder, &kinds, &options, Policy::default(), &[Change::Put(live)], &HashSet::new()).unwrap();
//! let after = plan.files[&FolderPath::new("settings.yaml").unwrap()].after.as_ref().unwrap();
//! assert!(after.ends_with(b"data:\n  level: debug # or debug\n"));
//! ```

pub mod appliers;
pub mod changeset;
pub mod edit;
pub mod env;
pub mod field_path;
pub mod folder;
pub mod graph;
pub mod identity;
pub mod judge;
pub mod kinds;
pub mod kustomization;
mod kustomize;
pub mod limits;
pub mod live;
pub mod overlay;
pub mod path;
pub mod plan;
pub mod record;
pub mod render;
pub mod scan;
pub mod source;
pub mod substitution;
pub mod verdict;
pub mod yaml;

pub use judge::{judge, or_overlay};
