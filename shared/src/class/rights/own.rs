//! The RBAC rules of our own processes. The roles of the chart (`cargo generate`) and of the tests are generated from
//! them. Admins add permissions for the kinds in their classes ([`KIND_VERBS`]).

use k8s_openapi::api::rbac::v1::PolicyRule;

use crate::{
    identity::RBAC_GROUP,
    names::{GROUP, agreed_state_key, controller_lease, writeback_lease},
};

/// The verbs that the controller needs for each kind in a class.
pub const KIND_VERBS: [&str; 6] = ["get", "list", "watch", "create", "patch", "delete"];

/// Label of `ClusterRole`s that give the controller permissions for kinds in classes. Its value is `"true"` for all
/// instances of the operator, or the name of one.
pub const AGGREGATE_LABEL: &str = "rbac.nsclass.io/aggregate-to-controller";

/// A set of rules that are granted together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Grant {
    /// The controller, in every configuration.
    ControllerCluster,
    /// The controller, in the operator's namespace.
    ControllerNamespace,
    /// The controller, if it issues certificates itself.
    ControllerCertificates,
    /// The controller, if it writes the webhook configuration, which it does if it issues certificates. RBAC cannot
    /// limit `create` to a name, so a policy confines it (admission.md A28).
    ControllerWebhooks,
    /// The controller, if it writes usage reports.
    ControllerUsage,
    /// The controller, if it needs a licence.
    ControllerLicence,
    /// The controller's events about cluster-scoped objects.
    ControllerEvents,
    /// The controller, if classes can contain roles and role bindings (class.md C49).
    ControllerGrants,
    /// The controller, if it chooses classes by `namespaceSelector` (class.md C66).
    ControllerSelection,
    /// The webhook.
    Webhook,
    /// `nsclass release`, in the whole cluster.
    ReleaseCluster,
    /// `nsclass release`, in the operator's namespace.
    ReleaseNamespace,
    /// `nsclass release --undo --if-exists`.
    ReleaseUndo,
    /// The controller, if teams claim namespaces. A policy confines it (class.md C116).
    ControllerClaims,
    /// The writer, in the whole cluster (folders.md F68).
    WritebackCluster,
    /// The writer, in the operator's namespace. A policy confines its writes.
    WritebackNamespace,
    /// The controller, if write-back is enabled.
    WritebackKey,
}

/// Where rules apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// In the whole cluster.
    Cluster,
    /// In the operator's namespace.
    Home,
    /// In the namespace `default`, where events about cluster-scoped objects are.
    Default,
}

/// The names of objects that some rules are limited to.
#[derive(Debug, Clone)]
pub struct OwnObjects {
    /// The instance of the operator. It names the Leases, and the key of write-back.
    pub instance: String,
    /// The webhook configuration.
    pub configuration: String,
    /// The `ConfigMap` with the template of the webhook configuration.
    pub template: String,
    /// The `Secret`s of the CA and of the serving certificate.
    pub secrets: [String; 2],
    /// The `ConfigMap` of the usage report.
    pub report: String,
}

impl Grant {
    /// All grants.
    pub const ALL: [Self; 17] = [
        Self::ControllerCluster,
        Self::ControllerNamespace,
        Self::ControllerCertificates,
        Self::ControllerWebhooks,
        Self::ControllerUsage,
        Self::ControllerLicence,
        Self::ControllerEvents,
        Self::ControllerGrants,
        Self::ControllerSelection,
        Self::Webhook,
        Self::ReleaseCluster,
        Self::ReleaseNamespace,
        Self::ReleaseUndo,
        Self::ControllerClaims,
        Self::WritebackCluster,
        Self::WritebackNamespace,
        Self::WritebackKey,
    ];
    /// The grants of the controller in the default installation.
    pub const CONTROLLER: [Self; 6] = [
        Self::ControllerCluster,
        Self::ControllerNamespace,
        Self::ControllerCertificates,
        Self::ControllerWebhooks,
        Self::ControllerUsage,
        Self::ControllerEvents,
    ];

    /// The name of the file in the chart.
    pub fn name(self) -> &'static str {
        match self {
            Self::ControllerCluster => "controller-cluster",
            Self::ControllerNamespace => "controller-namespace",
            Self::ControllerCertificates => "controller-certificates",
            Self::ControllerWebhooks => "controller-webhooks",
            Self::ControllerUsage => "controller-usage",
            Self::ControllerLicence => "controller-licence",
            Self::ControllerEvents => "controller-events",
            Self::ControllerGrants => "controller-grants",
            Self::ControllerSelection => "controller-selection",
            Self::ControllerClaims => "controller-claims",
            Self::Webhook => "webhook",
            Self::ReleaseCluster => "release-cluster",
            Self::ReleaseNamespace => "release-namespace",
            Self::ReleaseUndo => "release-undo",
            Self::WritebackCluster => "writeback-cluster",
            Self::WritebackNamespace => "writeback-namespace",
            Self::WritebackKey => "writeback-key",
        }
    }

    /// Where the rules apply.
    pub fn place(self) -> Place {
        match self {
            Self::ControllerNamespace
            | Self::ControllerCertificates
            | Self::ControllerUsage
            | Self::ControllerLicence
            | Self::ReleaseNamespace
            | Self::ReleaseUndo
            | Self::WritebackNamespace
            | Self::WritebackKey => Place::Home,
            Self::ControllerEvents => Place::Default,
            Self::ControllerCluster
            | Self::ControllerWebhooks
            | Self::ControllerGrants
            | Self::ControllerSelection
            | Self::ControllerClaims
            | Self::Webhook
            | Self::ReleaseCluster
            | Self::WritebackCluster => Place::Cluster,
        }
    }

    /// The rules, limited to named objects where possible. RBAC cannot limit `create` and `list` to names.
    #[allow(clippy::too_many_lines, reason = "a table of the grants")]
    pub fn rules(self, own: &OwnObjects) -> Vec<PolicyRule> {
        let events = rule("events.k8s.io", &["events"], &["create", "patch"]);
        let lease = controller_lease(&own.instance);
        let writer_lease = writeback_lease(&own.instance);
        let key = named("", "secrets", &["get"], &[&agreed_state_key(&own.instance)]);
        // Some clusters require `delete` to change the owners of an object.
        let mark = named(LEASE_GROUP, "leases", &["get", "patch", "delete"], &[&lease]);
        let secrets = [&*own.secrets[0], &*own.secrets[1]];
        // To know whether the role of a role binding exists (class.md C50).
        let roles = rule(RBAC_GROUP, &["clusterroles"], &["list", "watch"]);

        match self {
            Self::ControllerCluster => vec![
                // `patch` sets and removes the finalizer, and the labels and annotations of `namespaceMetadata`.
                rule("", &["namespaces"], &["get", "list", "watch", "patch"]),
                rule(GROUP, &["namespaceclasses"], &["list", "watch", "patch"]),
                rule(GROUP, &["namespaceclasses/status"], &["patch"]),
                rule(GROUP, &["namespaceteams"], &["get", "list", "watch"]),
                // The admission policies require `manage` to write bindings and the operator's labels and annotations.
                rule(
                    GROUP,
                    &["namespaceclassbindings"],
                    &["get", "list", "watch", "create", "update", "delete", "manage"],
                ),
                rule("apiextensions.k8s.io", &["customresourcedefinitions"], &["get", "list", "watch"]),
                roles,
                // To tell tenants in their namespace why something is missing (class.md C38).
                events,
                // To detect another installation of the same instance by its Lease.
                named(LEASE_GROUP, "leases", &["get"], &[&lease]),
            ],
            Self::ControllerNamespace => vec![
                rule(LEASE_GROUP, &["leases"], &["create"]),
                named(LEASE_GROUP, "leases", &["get", "list", "watch", "patch"], &[&lease]),
                rule(GROUP, &["namespaceclassrevisions"], &["get", "list", "watch", "create", "patch", "delete"]),
                // The revisions that are yet to be moved (class.md C71).
                rule("apps", &["controllerrevisions"], &["get", "list", "watch", "delete"]),
            ],
            Self::ControllerCertificates => vec![
                rule("", &["secrets"], &["create"]),
                named("", "secrets", &["get", "list", "watch", "update"], &secrets),
                named("", "configmaps", &["get", "list", "watch"], &[&own.template]),
                // To find out which replica serves which certificate.
                rule("discovery.k8s.io", &["endpointslices"], &["list"]),
                events,
            ],
            Self::ControllerWebhooks => vec![
                rule(ADMISSION_GROUP, &[CONFIGURATIONS], &["create"]),
                named(ADMISSION_GROUP, CONFIGURATIONS, &["get", "list", "watch", "update"], &[&own.configuration]),
            ],
            Self::ControllerUsage => vec![
                rule("", &["configmaps"], &["create"]),
                named("", "configmaps", &["get", "update"], &[&own.report]),
            ],
            Self::ControllerLicence => vec![
                // RBAC cannot limit `list` to a label, so this allows reading every Secret in the operator's namespace.
                rule("", &["secrets"], &["list", "watch"]),
                events,
            ],
            Self::ControllerEvents => vec![events],
            Self::ControllerGrants => vec![
                rule(RBAC_GROUP, &["roles", "rolebindings", "clusterroles"], &KIND_VERBS),
                rule(RBAC_GROUP, &["roles", "clusterroles"], &["escalate", "bind"]),
            ],
            Self::ControllerSelection => vec![rule(GROUP, &["namespaceclasses"], &["use"])],
            Self::ControllerClaims => vec![
                rule("", &["namespaces"], &["create", "delete"]),
                rule(GROUP, &["namespaceclasses"], &["use"]),
                rule(GROUP, &["namespaceclaims"], &["get", "list", "watch", "patch", "delete"]),
                rule(GROUP, &["namespaceclaims/status"], &["patch"]),
                events,
            ],
            Self::Webhook => vec![
                // `get` is for new namespaces that are not in the snapshot yet.
                rule("", &["namespaces"], &["get", "list", "watch"]),
                // To know which classes include which (admission.md A01, class.md C61).
                rule(GROUP, &["namespaceclasses"], &["list", "watch"]),
                roles,
                // To check the permissions of the authors of classes and rules (admission.md A01, folders.md F58).
                rule(REVIEW_GROUP, &["subjectaccessreviews"], &["create"]),
            ],
            Self::ReleaseCluster => vec![
                rule("", &["namespaces"], &["get", "list", "patch"]),
                rule(GROUP, &["namespaceclasses"], &["get", "list", "patch"]),
                rule(GROUP, &["namespaceclassbindings"], &["list", "patch", "manage"]),
                rule(ADMISSION_GROUP, &[CONFIGURATIONS], &["list"]),
                named(ADMISSION_GROUP, CONFIGURATIONS, &["delete"], &[&own.configuration]),
            ],
            Self::ReleaseNamespace => vec![
                rule(LEASE_GROUP, &["leases"], &["create"]),
                mark,
                // To wait until write-back has stopped too.
                named(LEASE_GROUP, "leases", &["get"], &[&writer_lease]),
                // To make the configuration the owner of the Lease.
                rule("", &["configmaps"], &["list"]),
                named("", "secrets", &["delete"], &secrets),
                // To see whether the Secret of the CA also holds the key of cert-manager's.
                named("", "secrets", &["get"], &secrets[..1]),
            ],
            Self::ReleaseUndo => vec![mark],
            Self::WritebackCluster => vec![
                rule(GROUP, &WRITEBACK_KINDS, &["list", "watch"]),
                rule(
                    GROUP,
                    &WRITEBACK_KINDS.map(|kind| format!("{kind}/status")).each_ref().map(String::as_str),
                    &["patch"],
                ),
                rule(REVIEW_GROUP, &["subjectaccessreviews"], &["create"]),
                // The replicas of their targets are not written.
                rule("autoscaling", &["horizontalpodautoscalers"], &["list"]),
                events,
                rule("", &["namespaces"], &["get", "list", "watch"]),
            ],
            Self::WritebackNamespace => vec![
                key,
                rule("apps", &["controllerrevisions"], &["list", "create", "delete"]),
                rule(LEASE_GROUP, &["leases"], &["create"]),
                // To stop when the instance is released.
                named(LEASE_GROUP, "leases", &["list", "watch"], &[&lease]),
                named(LEASE_GROUP, "leases", &["get", "list", "watch", "patch"], &[&writer_lease]),
            ],
            // Whoever can create Secrets and read one can get the token of another account, so the writer must not.
            Self::WritebackKey => vec![rule("", &["secrets"], &["create"]), key],
        }
    }
}

/// The kinds of write-back.
const WRITEBACK_KINDS: [&str; 4] = ["gitproviders", "gittargets", "watchrules", "clusterwatchrules"];
const REVIEW_GROUP: &str = "authorization.k8s.io";
const LEASE_GROUP: &str = "coordination.k8s.io";
const ADMISSION_GROUP: &str = "admissionregistration.k8s.io";
const CONFIGURATIONS: &str = "validatingwebhookconfigurations";

fn rule(group: &str, resources: &[&str], verbs: &[&str]) -> PolicyRule {
    PolicyRule {
        api_groups: Some(vec![group.to_owned()]),
        resources: Some(owned(resources)),
        verbs: owned(verbs),
        ..PolicyRule::default()
    }
}

fn named(group: &str, resource: &str, verbs: &[&str], names: &[&str]) -> PolicyRule {
    PolicyRule { resource_names: Some(owned(names)), ..rule(group, &[resource], verbs) }
}

fn owned(words: &[&str]) -> Vec<String> {
    words.iter().copied().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own() -> OwnObjects {
        let name = str::to_owned;
        OwnObjects {
            instance: name("default"),
            configuration: name("configuration"),
            template: name("template"),
            secrets: ["ca", "tls"].map(name),
            report: name("report"),
        }
    }

    #[test]
    fn no_grant_uses_wildcards_and_secrets_are_limited_to_names_except_for_create() {
        let star = "*".to_owned();
        for grant in Grant::ALL {
            for rule in grant.rules(&own()) {
                let resources = rule.resources.clone().unwrap_or_default();
                let groups = rule.api_groups.clone().unwrap_or_default();
                let all = [&groups, &resources, &rule.verbs];
                assert!(all.iter().all(|words| !words.contains(&star)), "{grant:?}: {rule:?}");
                if resources == ["secrets"] && grant != Grant::ControllerLicence {
                    assert!(rule.verbs == ["create"] || rule.resource_names.is_some(), "{grant:?}: {rule:?}");
                }
            }
        }
    }

    #[test]
    fn c49_only_the_optional_grant_lets_the_controller_escalate_and_bind() {
        for grant in Grant::ALL.into_iter().filter(|grant| *grant != Grant::ControllerGrants) {
            let rules = grant.rules(&own());
            let verbs: Vec<&String> = rules.iter().flat_map(|rule| &rule.verbs).collect();
            assert!(
                !verbs.iter().any(|verb| ["escalate", "bind", "impersonate"].contains(&verb.as_str())),
                "{grant:?}"
            );
        }
    }

    #[test]
    fn only_a_controller_that_issues_certificates_can_register_webhooks() {
        for grant in Grant::ALL.into_iter().filter(|grant| *grant != Grant::ControllerWebhooks) {
            let writes = |rule: &PolicyRule| {
                rule.api_groups.iter().flatten().any(|group| group == ADMISSION_GROUP)
                    && rule.verbs.iter().any(|verb| ["create", "update", "patch"].contains(&verb.as_str()))
            };
            assert!(!grant.rules(&own()).iter().any(writes), "{grant:?}");
        }
    }

    #[test]
    fn every_grant_has_a_unique_name() {
        let names: std::collections::BTreeSet<_> = Grant::ALL.iter().map(|grant| grant.name()).collect();
        assert_eq!(names.len(), Grant::ALL.len());
    }
}
