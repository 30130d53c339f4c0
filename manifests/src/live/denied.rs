//! The parts of a live object that are not written to Git, because the API server or a controller sets them.
//!
//! [`super::clean`] removes these parts. If the document in Git already has such a part, its value there is kept.

/// A part of a live object that is left out when the object is written to Git.
pub(super) enum Denied {
    /// A field.
    Field { kinds: GroupKinds, path: &'static [&'static str] },
    /// A field that the API server allocates. If its value is `unless`, or a list of only that value, the author has
    /// chosen it and it is kept, as with `clusterIP: None`.
    Allocated { kinds: GroupKinds, path: &'static [&'static str], unless: &'static str },
    /// One entry of a mapping of strings.
    Entry { kinds: GroupKinds, map: &'static [&'static str], key: &'static str },
    /// Every entry of a mapping of strings whose key has this prefix.
    Prefix { kinds: GroupKinds, map: &'static [&'static str], prefix: &'static str },
    /// One string in a list.
    Item { kinds: GroupKinds, list: &'static [&'static str], text: &'static str },
}

/// The kinds to which it applies, as (group, kind). Empty for every kind.
type GroupKinds = &'static [(&'static str, &'static str)];

impl Denied {
    pub(super) fn applies(&self, kind: &(&str, &str)) -> bool {
        let (Self::Field { kinds, .. }
        | Self::Allocated { kinds, .. }
        | Self::Entry { kinds, .. }
        | Self::Prefix { kinds, .. }
        | Self::Item { kinds, .. }) = self;
        kinds.is_empty() || kinds.contains(kind)
    }
}

const ANY: GroupKinds = &[];
const ANNOTATIONS: &[&str] = &["metadata", "annotations"];
const LABELS: &[&str] = &["metadata", "labels"];
const NAMESPACE: GroupKinds = &[("", "Namespace")];
const POD: GroupKinds = &[("", "Pod")];
const SERVICE: GroupKinds = &[("", "Service")];
const CLAIM: GroupKinds = &[("", "PersistentVolumeClaim")];
const VOLUME: GroupKinds = &[("", "PersistentVolume")];
const VOLUMES: GroupKinds = &[("", "PersistentVolumeClaim"), ("", "PersistentVolume")];
const JOB: GroupKinds = &[("batch", "Job")];
const JOB_LABELS: &[&str] = &["spec", "template", "metadata", "labels"];

/// Fields that are written by the API server, or by controllers. [`crate::appliers`] has the keys by which tools track
/// objects.
#[rustfmt::skip]
pub(super) const LIST: &[Denied] = {
    use Denied::{Allocated, Entry, Field, Item, Prefix};
    &[
        Field { kinds: ANY, path: &["status"] },
        Field { kinds: ANY, path: &["metadata", "uid"] },
        Field { kinds: ANY, path: &["metadata", "resourceVersion"] },
        Field { kinds: ANY, path: &["metadata", "generation"] },
        Field { kinds: ANY, path: &["metadata", "creationTimestamp"] },
        Field { kinds: ANY, path: &["metadata", "deletionTimestamp"] },
        Field { kinds: ANY, path: &["metadata", "deletionGracePeriodSeconds"] },
        Field { kinds: ANY, path: &["metadata", "managedFields"] },
        Field { kinds: ANY, path: &["metadata", "selfLink"] },
        Field { kinds: ANY, path: &["metadata", "ownerReferences"] },
        Field { kinds: ANY, path: &["metadata", "finalizers"] },
        Entry { kinds: ANY, map: &["spec", "template", "metadata", "annotations"], key: "kubectl.kubernetes.io/restartedAt" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "kubectl.kubernetes.io/last-applied-configuration" },
        Prefix { kinds: ANY, map: ANNOTATIONS, prefix: "deployment.kubernetes.io/" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "deprecated.daemonset.template.generation" },
        Prefix { kinds: ANY, map: ANNOTATIONS, prefix: "kustomize.toolkit.fluxcd.io/checksum" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "argocd.argoproj.io/refresh" },
        Prefix { kinds: ANY, map: ANNOTATIONS, prefix: "reconcile.fluxcd.io/" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "config.kubernetes.io/origin" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "kcp.io/cluster" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "field.cattle.io/publicEndpoints" },
        Entry { kinds: SERVICE, map: ANNOTATIONS, key: "cloud.google.com/neg-status" },
        Prefix { kinds: NAMESPACE, map: ANNOTATIONS, prefix: "openshift.io/sa.scc." },
        Entry { kinds: ANY, map: LABELS, key: "applyset.kubernetes.io/part-of" },
        Entry { kinds: &[("autoscaling", "HorizontalPodAutoscaler")], map: ANNOTATIONS, key: "autoscaling.alpha.kubernetes.io/conditions" },
        Entry { kinds: &[("autoscaling", "HorizontalPodAutoscaler")], map: ANNOTATIONS, key: "autoscaling.alpha.kubernetes.io/current-metrics" },
        Entry { kinds: &[("", "Endpoints")], map: ANNOTATIONS, key: "endpoints.kubernetes.io/last-change-trigger-time" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "control-plane.alpha.kubernetes.io/leader" },
        Prefix { kinds: VOLUMES, map: ANNOTATIONS, prefix: "pv.kubernetes.io/" },
        Prefix { kinds: CLAIM, map: ANNOTATIONS, prefix: "volume.kubernetes.io/" },
        Prefix { kinds: CLAIM, map: ANNOTATIONS, prefix: "volume.beta.kubernetes.io/storage-provisioner" },
        Item { kinds: NAMESPACE, list: &["spec", "finalizers"], text: "kubernetes" },
        Entry { kinds: NAMESPACE, map: LABELS, key: "kubernetes.io/metadata.name" },
        Allocated { kinds: SERVICE, path: &["spec", "clusterIP"], unless: "None" },
        Allocated { kinds: SERVICE, path: &["spec", "clusterIPs"], unless: "None" },
        Field { kinds: CLAIM, path: &["spec", "volumeName"] },
        Field { kinds: VOLUME, path: &["spec", "claimRef"] },
        Field { kinds: POD, path: &["spec", "nodeName"] },
        Field { kinds: POD, path: &["spec", "priority"] },
        Field { kinds: POD, path: &["spec", "preemptionPolicy"] },
        Field { kinds: &[("", "ServiceAccount")], path: &["secrets"] },
        Entry { kinds: JOB, map: LABELS, key: "controller-uid" },
        Entry { kinds: JOB, map: LABELS, key: "job-name" },
        Prefix { kinds: JOB, map: LABELS, prefix: "batch.kubernetes.io/" },
        Entry { kinds: JOB, map: JOB_LABELS, key: "controller-uid" },
        Entry { kinds: JOB, map: JOB_LABELS, key: "job-name" },
        Prefix { kinds: JOB, map: JOB_LABELS, prefix: "batch.kubernetes.io/" },
        Entry { kinds: JOB, map: &["spec", "selector", "matchLabels"], key: "batch.kubernetes.io/controller-uid" },
        // The requests to add and to remove a document. In Git, they would hold for every later object of that name.
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/add" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/prune" },
        // The marks of a class. Its admission policy refuses to apply a document that sets or changes them.
        Entry { kinds: ANY, map: LABELS, key: "nsclass.io/managed" },
        Entry { kinds: ANY, map: LABELS, key: "nsclass.io/class" },
        Entry { kinds: ANY, map: LABELS, key: "nsclass.io/namespace" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/object" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/owner-namespace-uid" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/drift" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/rendered" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/source-version" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/item-class" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/elsewhere" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/pull-secrets" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/left-behind" },
        // The options of an item, which stay on its object when the class releases it.
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/template" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/on-delete" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/immutable" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/exact" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/when" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/from" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/keys" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/for-each" },
        Entry { kinds: ANY, map: ANNOTATIONS, key: "nsclass.io/allow-empty" },
        // What the operator records on a namespace. The keys that people set, such as `nsclass.io/name`, are written.
        Entry { kinds: NAMESPACE, map: LABELS, key: "nsclass.io/protected" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/locked-keys" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/namespace-metadata" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/selected" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/renewal" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/known-ttls" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/known-uid" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/inherited-keys" },
        Entry { kinds: NAMESPACE, map: ANNOTATIONS, key: "nsclass.io/usage" },
    ]
};
