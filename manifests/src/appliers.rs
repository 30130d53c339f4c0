//! The one table of the tools that apply manifests, and of the traces that they leave on live objects.

use serde_json::Value;

/// A label or an annotation: the name of its map in `metadata`, and its key.
pub type Key = (&'static str, &'static str);

/// A program that applies manifests.
#[derive(Debug, PartialEq, Eq)]
pub struct Tool {
    /// Its name in messages.
    pub name: &'static str,
    /// Its field managers.
    pub managers: &'static [&'static str],
    /// Whether it applies the manifests from Git again on its own, and so takes back a change in the cluster.
    pub is_gitops: bool,
    /// The keys by which it tracks an object. Unlike field managers, they outlast a restore.
    marks: &'static [Key],
    /// The other keys that only this tool sets.
    details: &'static [Key],
    /// The keys that it sets, but that charts and people set too.
    common: &'static [Key],
    /// The annotation that makes a manifest one of its hooks. It need not track those.
    pub hook: Option<&'static str>,
}

const LABELS: &str = "labels";
const ANNOTATIONS: &str = "annotations";

/// A Kustomization of Flux.
pub const FLUX: Tool = Tool {
    name: "Flux",
    managers: &["kustomize-controller"],
    is_gitops: true,
    marks: &[(LABELS, "kustomize.toolkit.fluxcd.io/name")],
    details: &[(LABELS, "kustomize.toolkit.fluxcd.io/namespace")],
    common: &[],
    hook: None,
};

/// A `HelmRelease` of Flux. Its objects also have the keys of [`HELM`].
pub const FLUX_HELM: Tool = Tool {
    managers: &["helm-controller"],
    marks: &[(LABELS, "helm.toolkit.fluxcd.io/name")],
    details: &[(LABELS, "helm.toolkit.fluxcd.io/namespace")],
    common: HELM.common,
    ..FLUX
};

/// Argo CD.
pub const ARGO_CD: Tool = Tool {
    name: "Argo CD",
    managers: &["argocd-controller", "argocd-application-controller"],
    is_gitops: true,
    marks: &[(ANNOTATIONS, "argocd.argoproj.io/tracking-id"), (LABELS, "argocd.argoproj.io/instance")],
    details: &[(ANNOTATIONS, "argocd.argoproj.io/installation-id")],
    // Before version 3, Argo CD tracked objects only by this label.
    common: &[(LABELS, "app.kubernetes.io/instance")],
    hook: Some("argocd.argoproj.io/hook"),
};

/// Helm, when a person or a job runs it.
pub const HELM: Tool = Tool {
    name: "Helm",
    managers: &["helm"],
    is_gitops: false,
    marks: &[(ANNOTATIONS, "meta.helm.sh/release-name")],
    details: &[(ANNOTATIONS, "meta.helm.sh/release-namespace")],
    common: &[(LABELS, "app.kubernetes.io/managed-by")],
    hook: Some("helm.sh/hook"),
};

/// All tools.
pub const TOOLS: &[Tool] = &[FLUX, FLUX_HELM, ARGO_CD, HELM];

impl Tool {
    /// The tool that has this field manager.
    pub fn of_manager(manager: &str) -> Option<&'static Self> {
        TOOLS.iter().find(|tool| tool.managers.contains(&manager))
    }

    /// Whether the metadata of a live object has a key by which this tool tracks it.
    pub fn has_marked(&self, metadata: &Value) -> bool {
        has_any(metadata, self.marks)
    }

    /// Whether it has a key that this tool sets, but that others set too.
    pub fn may_have_marked(&self, metadata: &Value) -> bool {
        has_any(metadata, self.common)
    }

    /// Whether this tool tracks the object, or has run it as a hook.
    pub fn has_made(&self, metadata: &Value) -> bool {
        self.has_marked(metadata) || self.hook.is_some_and(|hook| metadata[ANNOTATIONS][hook].is_string())
    }

    /// The keys that only this tool sets, so that they belong into no manifest.
    pub fn own_keys(&self) -> impl Iterator<Item = &'static Key> {
        self.marks.iter().chain(self.details)
    }

    /// Whether this tool can add a label or annotation with this key to the manifests that it applies.
    pub fn adds(&self, key: &str) -> bool {
        self.own_keys().chain(self.common).any(|(_, added)| *added == key)
    }
}

fn has_any(metadata: &Value, keys: &[Key]) -> bool {
    keys.iter().any(|(map, key)| metadata[map][key].is_string())
}
