//! Kinds that classes cannot contain unless `policy.permit` allows them (class.md C22).

use crate::{identity::Gvk, manifest::Manifest, names::GROUP, text};

/// One built-in rule.
#[derive(Debug)]
pub struct BuiltinDeny {
    group: &'static str,
    kind: &'static str,
    /// A further condition for the rule to apply.
    condition: fn(&dyn Manifest) -> bool,
    /// Why the rule exists, as shown in messages.
    pub reason: &'static str,
    /// The remedy, if permitting the kind would not help.
    pub instead: Option<&'static str>,
}

/// Functions cannot be compared, so rules are compared by their reason.
impl PartialEq for BuiltinDeny {
    fn eq(&self, other: &Self) -> bool {
        (self.group, self.kind, self.reason) == (other.group, other.kind, other.reason)
    }
}

impl Eq for BuiltinDeny {}

const fn row(group: &'static str, kind: &'static str, reason: &'static str) -> BuiltinDeny {
    row_if(group, kind, always, reason)
}

const fn row_if(
    group: &'static str,
    kind: &'static str,
    condition: fn(&dyn Manifest) -> bool,
    reason: &'static str,
) -> BuiltinDeny {
    BuiltinDeny { group, kind, condition, reason, instead: None }
}

const RBAC: &str = "rbac.authorization.k8s.io";
const ADMISSION: &str = "admissionregistration.k8s.io";
const FLOW_CONTROL: &str = "flowcontrol.apiserver.k8s.io";

const GRANTS_EVERYWHERE: &str = "a class cannot grant permissions for the whole cluster";
const OWN_KINDS: &str = "a class cannot contain kinds of this operator";
const SECOND_NAME: &str =
    "this API serves RBAC objects under a second name, which would bypass the rules for the first";
const NO_NAMESPACES: &str = "a class cannot create namespaces";
const LISTS: &str = "each object must be an item of its own, not part of a list";
const ADMITS_EVERYWHERE: &str = "a class cannot change admission for the whole cluster";
const EXTENDS_API: &str = "a class cannot change which kinds the API server serves";
const CLUSTER_INFRASTRUCTURE: &str = "a class cannot contain objects that the whole cluster shares";
const SIGNS: &str = "a class cannot request certificates from the cluster";
const TOKEN_SECRETS: &str = "a class cannot create tokens that do not expire";
const AGGREGATION: &str = "a class cannot extend aggregated roles that others use, such as view";
const ROOT_CA: &str = "Kubernetes creates the ConfigMap kube-root-ca.crt itself";

/// `*` matches every group or kind.
static RULES: &[BuiltinDeny] = &[
    row(RBAC, "ClusterRoleBinding", GRANTS_EVERYWHERE),
    row(GROUP, "*", OWN_KINDS),
    // OpenShift also serves the objects of rbac.authorization.k8s.io under this name.
    row("authorization.openshift.io", "*", SECOND_NAME),
    row("", "Namespace", NO_NAMESPACES),
    BuiltinDeny {
        instead: Some("write each object of the list as an item of its own"),
        ..row_if("*", "*", is_list, LISTS)
    },
    row(ADMISSION, "MutatingWebhookConfiguration", ADMITS_EVERYWHERE),
    row(ADMISSION, "ValidatingWebhookConfiguration", ADMITS_EVERYWHERE),
    row(ADMISSION, "ValidatingAdmissionPolicy", ADMITS_EVERYWHERE),
    row(ADMISSION, "ValidatingAdmissionPolicyBinding", ADMITS_EVERYWHERE),
    row(ADMISSION, "MutatingAdmissionPolicy", ADMITS_EVERYWHERE),
    row(ADMISSION, "MutatingAdmissionPolicyBinding", ADMITS_EVERYWHERE),
    row("apiregistration.k8s.io", "APIService", EXTENDS_API),
    row("apiextensions.k8s.io", "CustomResourceDefinition", EXTENDS_API),
    row("", "Node", CLUSTER_INFRASTRUCTURE),
    row("", "PersistentVolume", CLUSTER_INFRASTRUCTURE),
    row("storage.k8s.io", "StorageClass", CLUSTER_INFRASTRUCTURE),
    row("storage.k8s.io", "CSIDriver", CLUSTER_INFRASTRUCTURE),
    row("scheduling.k8s.io", "PriorityClass", CLUSTER_INFRASTRUCTURE),
    row("node.k8s.io", "RuntimeClass", CLUSTER_INFRASTRUCTURE),
    row(FLOW_CONTROL, "FlowSchema", CLUSTER_INFRASTRUCTURE),
    row(FLOW_CONTROL, "PriorityLevelConfiguration", CLUSTER_INFRASTRUCTURE),
    row("certificates.k8s.io", "CertificateSigningRequest", SIGNS),
    row_if("", "Secret", is_token_secret, TOKEN_SECRETS),
    row_if(RBAC, "ClusterRole", aggregates, AGGREGATION),
    row_if(RBAC, "ClusterRole", is_aggregated, AGGREGATION),
    row_if("", "ConfigMap", is_root_ca, ROOT_CA),
];

/// The first rule that denies this manifest.
pub(super) fn find(kind: &Gvk, manifest: &dyn Manifest) -> Option<&'static BuiltinDeny> {
    let fits = |wanted: &str, here: &str| wanted == "*" || text::same(wanted, here);
    RULES.iter().find(|rule| fits(rule.kind, &kind.kind) && fits(rule.group, &kind.group) && (rule.condition)(manifest))
}

fn always(_: &dyn Manifest) -> bool {
    true
}

fn is_list(manifest: &dyn Manifest) -> bool {
    manifest.text(&["kind"]).is_some_and(|kind| kind.ends_with("List")) && manifest.has(&["items"])
}

fn is_token_secret(manifest: &dyn Manifest) -> bool {
    manifest.text(&["type"]) == Some("kubernetes.io/service-account-token")
}

fn aggregates(manifest: &dyn Manifest) -> bool {
    manifest.is_set(&["aggregationRule"])
}

/// A role can select the roles that it aggregates by any label, but by convention their keys look like
/// `…/aggregate-to-view`.
fn is_aggregated(manifest: &dyn Manifest) -> bool {
    let says_so = |key: &str| key.rsplit('/').next().is_some_and(|name| name.starts_with("aggregate-to-"));
    manifest.any_key(&["metadata", "labels"], says_so)
}

fn is_root_ca(manifest: &dyn Manifest) -> bool {
    manifest.text(&["metadata", "name"]) == Some("kube-root-ca.crt")
}
