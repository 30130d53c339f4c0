//! The tools that delete an object when its manifest is removed, and what keeps them from it (class.md C94).

use std::fmt;

use serde::Serialize;
use serde_json::Value;

const HELM_POLICY: &str = "helm.sh/resource-policy";

/// The field manager for the patches of an import. Flux removes what the managers of kubectl have set.
pub(crate) const IMPORT_MANAGER: &str = "nsclass-import";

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
        let has = |map: &str, key: &str| metadata[map][key].is_string();
        match self {
            Self::Flux => has("labels", "kustomize.toolkit.fluxcd.io/name"),
            Self::ArgoCd => {
                // Before version 3, Argo CD used only a label that charts set too.
                let has_label = has("labels", "app.kubernetes.io/instance") && !Self::Helm.tracks(metadata);
                has("annotations", "argocd.argoproj.io/tracking-id")
                    || has("labels", "argocd.argoproj.io/instance")
                    || (has_label && !Self::Flux.tracks(metadata))
            }
            Self::Helm => has("annotations", "meta.helm.sh/release-name"),
        }
    }

    /// The annotation by which an item protects its objects. Helm reads its own from the release when it uninstalls.
    pub(crate) fn protection(self) -> Option<(&'static str, &'static str)> {
        match self {
            Self::Flux => Some(("kustomize.toolkit.fluxcd.io/prune", "disabled")),
            Self::ArgoCd => Some(("argocd.argoproj.io/sync-options", "Prune=false,Delete=false")),
            Self::Helm => None,
        }
    }

    pub(crate) fn is_protection(key: &str, value: &Value) -> bool {
        Self::ALL.into_iter().filter_map(Self::protection).any(|it| it.0 == key && value == it.1)
    }

    /// Whether the tool leaves an object with the metadata `live` alone, once it also has that of an item.
    pub(crate) fn spares(self, live: &Value, item: &Value) -> bool {
        let Some((key, needed)) = self.protection() else { return live["annotations"][HELM_POLICY] == "keep" };
        let value = [item, live]
            .into_iter()
            .flat_map(|it| [&it["annotations"][key], &it["labels"][key]])
            .find_map(Value::as_str);
        value.is_some_and(|value| has_options(value, needed))
    }

    /// How to protect objects.
    pub(crate) fn remedy(self) -> String {
        match self.protection() {
            Some((key, value)) => format!("give their items the annotation {key}: {value}"),
            None => format!("give them the annotation {HELM_POLICY}: keep in the chart, and upgrade the release first"),
        }
    }
}

/// Whether a list with commas has all options of another.
pub(crate) fn has_options(all: &str, some: &str) -> bool {
    some.split(',').all(|option| all.split(',').any(|it| it.trim() == option.trim()))
}

impl fmt::Display for Applier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Flux => "Flux",
            Self::ArgoCd => "Argo CD",
            Self::Helm => "Helm",
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c94_an_item_protects_from_flux_and_argo_cd_and_only_the_release_from_helm() {
        let annotated = |key: &str, value: &str| json!({ "annotations": { key: value } });
        let (argo, none) = ("argocd.argoproj.io/sync-options", json!({}));
        for (applier, live, item, is_spared) in [
            (Applier::Flux, &none, &annotated("kustomize.toolkit.fluxcd.io/prune", "disabled"), true),
            (Applier::Flux, &none, &annotated(argo, "Prune=false,Delete=false"), false),
            (Applier::ArgoCd, &annotated(argo, "Delete=false, Replace=true, Prune=false"), &none, true),
            (Applier::ArgoCd, &annotated(argo, "Prune=false,Delete=false"), &annotated(argo, "Prune=false"), false),
            (Applier::Helm, &none, &annotated(HELM_POLICY, "keep"), false),
            (Applier::Helm, &annotated(HELM_POLICY, "keep"), &none, true),
        ] {
            assert_eq!(applier.spares(live, item), is_spared, "{applier}: {live} with {item}");
        }
    }
}
