//! Checks and renders the classes in files, without a cluster, for `nsclass render` and `nsclass validate`.

mod input;
mod run;

use std::path::PathBuf;

use clap::Args as ClapArgs;
use nsclass_manifests::kinds::{KindTable, Kinds, Scope as Place};
use nsclass_shared::{identity::Gvk, kinds::Scope, names::GUARDED_PREFIX};

pub(crate) use input::Input;
pub(crate) use run::render_all;

/// The flags that describe the cluster to a command that does not read it.
#[derive(Debug, ClapArgs)]
pub(crate) struct Knowledge {
    /// A file with the operator's configuration, for its policy and guarded keys; by default, the default settings
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// A file with the output of `kubectl api-resources`, for kinds that are not built into Kubernetes
    #[arg(long, value_name = "FILE")]
    api_resources: Option<PathBuf>,
}

/// How much is checked.
#[derive(Clone, Copy)]
pub(crate) enum Mode<'a> {
    Render,
    Strict,
    /// Also finds the keys that nothing reads, and gives each finding its file and line.
    Validate {
        other_keys: &'a [String],
    },
}

impl Mode<'_> {
    fn is_strict(self) -> bool {
        !matches!(self, Self::Render)
    }

    /// Whether `--other-keys` names this key.
    fn is_other_key(self, key: &str) -> bool {
        let Self::Validate { other_keys } = self else { return false };
        other_keys.iter().any(|other| other == key || key.strip_prefix(GUARDED_PREFIX) == Some(other))
    }

    fn is_validate(self) -> bool {
        matches!(self, Self::Validate { .. })
    }
}

/// Whether a kind is namespaced, according to a table.
pub(crate) fn scope(kinds: &KindTable, gvk: &Gvk) -> Scope {
    match kinds.find(&gvk.group, &gvk.kind).map(|kind| kind.scope) {
        Some(Place::Namespaced) => Scope::Namespaced,
        Some(Place::Cluster) => Scope::ClusterScoped,
        None => Scope::NotServed,
    }
}
