//! Checks the permissions of the user and of the operator's processes.

use anyhow::{Context, Result};
use k8s_openapi::api::{
    authorization::v1::{ResourceAttributes, SelfSubjectAccessReview, SelfSubjectAccessReviewSpec},
    rbac::v1::{ClusterRoleBinding, PolicyRule},
};
use kube::{Api, api::PostParams};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{
    class::rights::own::{Grant, Place},
    config::{CertificateSource, Config},
    licence::GateMode,
};

use crate::{
    checks::{Subject, failure::Failure, report::Outcome},
    cluster::at_once,
    permissions::{account::account_may, classes_without_rights},
};

/// What `helm install` does in the whole cluster, as `VERB RESOURCE.GROUP`.
const INSTALL: [&str; 7] = [
    "create customresourcedefinitions.apiextensions.k8s.io",
    "create validatingadmissionpolicies.admissionregistration.k8s.io",
    "create validatingadmissionpolicybindings.admissionregistration.k8s.io",
    "create clusterroles.rbac.authorization.k8s.io",
    "escalate clusterroles.rbac.authorization.k8s.io",
    "bind clusterroles.rbac.authorization.k8s.io",
    "create clusterrolebindings.rbac.authorization.k8s.io",
];
/// What it does in the operator's namespace.
const INSTALL_IN_OPERATOR_NAMESPACE: [&str; 11] = [
    "create configmaps",
    "create secrets",
    "create services",
    "create serviceaccounts",
    "create deployments.apps",
    "create jobs.batch",
    "create leases.coordination.k8s.io",
    "create networkpolicies.networking.k8s.io",
    "create poddisruptionbudgets.policy",
    "create roles.rbac.authorization.k8s.io",
    "create rolebindings.rbac.authorization.k8s.io",
];
/// What a user needs to create a class and give it to a namespace.
const FIRST_CLASS: [&str; 3] =
    ["create namespaceclasses.nsclass.io", "use namespaceclasses.nsclass.io", "patch namespaces"];

impl Subject<'_> {
    pub(super) async fn user_can_install(&self) -> Result<Outcome> {
        let mut missing = self.user_lacks(&INSTALL, None).await?;
        missing.extend(
            self.user_lacks(&INSTALL_IN_OPERATOR_NAMESPACE, Some(&self.installation.operator_namespace)).await?,
        );
        if missing.is_empty() {
            return Ok(Outcome::Passed("you may install the chart".to_owned()));
        }
        Err(Failure::error(format!("you may not {}", missing.join(", ")), "install the chart as a cluster admin"))
    }

    pub(super) async fn user_can_write_classes(&self) -> Result<Outcome> {
        let missing = self.user_lacks(&FIRST_CLASS, None).await?;
        Ok(if missing.is_empty() {
            Outcome::Passed("you may create classes and put namespaces into them".to_owned())
        } else {
            Outcome::Warning(format!("you may not {}; docs/rights.md has the roles for that", missing.join(", ")))
        })
    }

    async fn user_lacks<'r>(&self, rights: &[&'r str], namespace: Option<&str>) -> Result<Vec<&'r str>> {
        let api = Api::<SelfSubjectAccessReview>::all(self.client.clone());
        let mut missing = Vec::new();
        for right in rights {
            let spec = SelfSubjectAccessReviewSpec {
                resource_attributes: Some(attributes(right, namespace)),
                non_resource_attributes: None,
            };
            let review = SelfSubjectAccessReview { spec, ..SelfSubjectAccessReview::default() };
            let answer =
                api.create(&PostParams::default(), &review).await.context("cannot ask for your permissions")?;
            if !answer.status.is_some_and(|status| status.allowed) {
                missing.push(*right);
            }
        }
        Ok(missing)
    }

    /// The namespace and the name of the account that the chart has for a component.
    pub(super) async fn account_of(&self, component: &str) -> Result<Option<[String; 2]>> {
        let name = format!("nsclass-{}-{component}", self.installation.instance);
        let binding = Api::<ClusterRoleBinding>::all(self.client.clone()).get_if_exists(&name).await;
        let binding = binding.with_context(|| format!("cannot read ClusterRoleBinding {name}"))?;
        let subject = binding.and_then(|binding| binding.subjects?.into_iter().next());
        Ok(subject.map(|subject| [self.installation.operator_namespace.clone(), subject.name]))
    }

    async fn ensure_granted(
        &self,
        process: &str,
        account: &[String; 2],
        granted: impl IntoIterator<Item = (Place, Vec<PolicyRule>)>,
    ) -> Result<()> {
        let mut questions = Vec::new();
        for (place, rules) in granted {
            let namespace = match place {
                Place::Cluster => None,
                Place::Home => Some(account[0].as_str()),
                Place::Default => Some("default"),
            };
            for rule in rules {
                for right in rights_in(&rule) {
                    let name = rule.resource_names.iter().flatten().next().cloned();
                    let asked = ResourceAttributes { name, ..attributes(&right, namespace) };
                    questions.push((right, asked));
                }
            }
        }

        let ask = async |(right, asked)| Ok((right, account_may(&self.client, account, asked).await?));
        let mut missing: Vec<String> = Vec::new();
        for (right, is_allowed) in at_once("asking about permissions", questions, ask).await? {
            if !is_allowed && !missing.contains(&right) {
                missing.push(right);
            }
        }
        if missing.is_empty() {
            return Ok(());
        }
        let what = format!("the {process}'s ServiceAccount {} may not {}", account.join("/"), missing.join(", "));
        Err(Failure::error(what, "run helm upgrade, which restores its roles"))
    }

    pub(super) async fn writer_has_rights(&self, config: &Config, account: &[String; 2]) -> Result<Outcome> {
        let own = config.own_objects(&format!("nsclass-{}", config.instance));
        let grants = [Grant::WritebackCluster, Grant::WritebackNamespace];
        self.ensure_granted("writer", account, grants.map(|grant| (grant.place(), grant.rules(&own)))).await?;
        Ok(Outcome::Passed("the writer has its own permissions".to_owned()))
    }

    pub(super) async fn webhook_has_rights(&self, config: &Config) -> Result<Outcome> {
        let operator_namespace = &config.operator_namespace;
        let account = self
            .account_of("webhook")
            .await?
            .unwrap_or_else(|| [operator_namespace.clone(), "nsclass-webhook".to_owned()]);
        let own = config.own_objects(&format!("nsclass-{}", config.instance));
        let revisions = PolicyRule {
            api_groups: Some(vec!["nsclass.io".to_owned()]),
            resources: Some(vec!["namespaceclassrevisions".to_owned()]),
            verbs: vec!["list".to_owned(), "watch".to_owned()],
            ..PolicyRule::default()
        };
        let granted = [(Place::Cluster, Grant::Webhook.rules(&own)), (Place::Home, vec![revisions])];
        self.ensure_granted("webhook", &account, granted).await?;
        Ok(Outcome::Passed("the webhook has its own permissions".to_owned()))
    }

    pub(super) async fn controller_has_rights(&self, config: &Config) -> Result<Outcome> {
        let instance = &config.instance;
        let operator_namespace = &config.operator_namespace;
        let account = self
            .account_of("controller")
            .await?
            .unwrap_or_else(|| [operator_namespace.clone(), "nsclass-controller".to_owned()]);
        let own = config.own_objects(&format!("nsclass-{instance}"));
        let shown = account.join("/");

        let granted = grants(config).map(|grant| (grant.place(), grant.rules(&own)));
        self.ensure_granted("controller", &account, granted).await?;

        let classes = classes_without_rights(&self.client, &account).await?;
        if classes.is_empty() {
            return Ok(Outcome::Passed("the controller has its own permissions, and those for all classes".to_owned()));
        }
        Err(Failure::error(
            format!("the controller lacks permissions for these classes: {}", classes.join(", ")),
            format!(
                "run nsclass rbac-check --instance {instance} --service-account {shown}, and apply the roles that it prints"
            ),
        ))
    }
}

/// The grants that the controller needs with this configuration.
fn grants(config: &Config) -> impl Iterator<Item = Grant> {
    Grant::ALL.into_iter().filter(move |grant| match grant {
        Grant::ControllerCluster | Grant::ControllerNamespace | Grant::ControllerEvents => true,
        Grant::ControllerCertificates | Grant::ControllerWebhooks => {
            config.certificates.source == CertificateSource::BuiltIn
        }
        Grant::ControllerClaims => config.claims.enabled,
        Grant::ControllerUsage => config.usage.enabled,
        Grant::ControllerLicence => config.gate.mode != GateMode::None,
        Grant::WritebackKey => config.writeback.enabled,
        _ => false,
    })
}

/// Each permission of a rule with one group, as `VERB RESOURCE.GROUP`.
fn rights_in(rule: &PolicyRule) -> Vec<String> {
    let group = rule.api_groups.clone().unwrap_or_default().concat();
    let dot = if group.is_empty() { "" } else { "." };
    let resources = rule.resources.iter().flatten().map(|resource| format!("{resource}{dot}{group}"));
    resources.flat_map(|resource| rule.verbs.iter().map(move |verb| format!("{verb} {resource}"))).collect()
}

fn attributes(right: &str, namespace: Option<&str>) -> ResourceAttributes {
    let (verb, resource) = right.split_once(' ').unwrap_or_default();
    let (resource, group) = resource.split_once('.').unwrap_or((resource, ""));
    let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
    let [verb, resource, subresource, group] = [verb, resource, subresource, group].map(|text| Some(text.to_owned()));
    ResourceAttributes {
        verb,
        resource,
        subresource,
        group,
        namespace: namespace.map(str::to_owned),
        ..ResourceAttributes::default()
    }
}
