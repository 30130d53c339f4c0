//! The tools that delete an object when its manifest is removed, and what keeps them from it (class.md C94).
//!
//! Such a tool is an **applier**: Flux, Argo CD or Helm. A **protection** is an annotation that tells an applier to
//! leave an object alone after a class has adopted it.

mod handover;

use std::fmt;

use nsclass_manifests::appliers::{ARGO_CD, FLUX, FLUX_HELM, HELM, Tool};
use nsclass_reconcile::live::adoption::{ARGO_CD_PROTECTIONS, FLUX_PROTECTIONS};
use serde::Serialize;
use serde_json::Value;

pub(crate) use handover::Handover;

/// The beginnings of field managers that delete nothing on their own.
const NOT_TOOLS: [&str; 4] = ["kubectl", "nsclass", "kube-controller-manager", "before-first-apply"];

/// A tool that applies manifests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, clap::ValueEnum)]
pub(crate) enum Applier {
    Flux,
    #[value(name = "argocd")]
    ArgoCd,
    Helm,
}

impl Applier {
    pub(crate) const ALL: [Self; 3] = [Self::Flux, Self::ArgoCd, Self::Helm];

    /// Whether the metadata of a live object says that this tool has applied it.
    pub(crate) fn tracks(self, metadata: &Value) -> bool {
        let has_managed = |tool: &Tool| managers(metadata).any(|(manager, _)| tool.managers.contains(&manager));
        self.tools().iter().any(|tool| has_managed(tool) || tool.has_marked(metadata))
            || (self == Self::ArgoCd
                && ARGO_CD.may_have_marked(metadata)
                && !Self::Helm.tracks(metadata)
                && !Self::Flux.tracks(metadata))
    }

    /// Flux removes the objects of a `HelmRelease` as Helm does.
    fn tools(self) -> &'static [Tool] {
        match self {
            Self::Flux => &[FLUX],
            Self::ArgoCd => &[ARGO_CD],
            Self::Helm => &[HELM, FLUX_HELM],
        }
    }

    /// The annotations that an item needs. The first prevents pruning. Helm reads its own from the release, not from
    /// the object.
    pub(crate) fn protections(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Flux => &FLUX_PROTECTIONS,
            Self::ArgoCd => &ARGO_CD_PROTECTIONS,
            Self::Helm => &[],
        }
    }
}

/// The name and the fields of each manager of an object, apart from those of its status.
fn managers(metadata: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let entries =
        metadata["managedFields"].as_array().into_iter().flatten().filter(|entry| entry["subresource"].is_null());
    entries.filter_map(|entry| Some((entry["manager"].as_str()?, &entry["fieldsV1"])))
}

/// The managers that can be tools that we do not know.
pub(crate) fn other_managers(metadata: &Value) -> impl Iterator<Item = (&str, &Value)> {
    managers(metadata).filter(|(manager, _)| {
        !NOT_TOOLS.iter().any(|start| manager.starts_with(start)) && Tool::of_manager(manager).is_none()
    })
}

/// Whether the list `all`, such as `Prune=false,Delete=false`, has every option of the list `some`.
pub(crate) fn has_options(all: &str, some: &str) -> bool {
    some.split(',').all(|option| all.split(',').any(|present| present.trim() == option.trim()))
}

impl fmt::Display for Applier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.tools()[0].name)
    }
}

#[cfg(test)]
mod tests {
    use nsclass_manifests::appliers::TOOLS;
    use nsclass_shared::names::DEPLOYING_MANAGERS;

    #[test]
    fn c148_no_known_tool_keeps_a_field_that_a_class_drops() {
        for manager in TOOLS.iter().flat_map(|tool| tool.managers) {
            assert!(DEPLOYING_MANAGERS.contains(manager), "{manager}");
        }
    }
}
