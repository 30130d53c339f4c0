//! The configuration file, which the controller and the webhook share.
//!
//! [`Config`] is the file as written. [`Settings`] is the validated and compiled form. An invalid file is refused at
//! startup and on reload.

mod certificates;
mod claims;
mod controller;
mod error;
mod gate;
mod leader_election;
mod policy;
mod removals;
mod scope;
mod usage;
mod webhook;
mod writeback;

use std::{fmt, time::Duration};

use serde::{Deserialize, Serialize};

use crate::{
    class::{check::policy::Policy, parse::guarded::GuardedKeys, rights::own::OwnObjects},
    licence::PublicKey,
    scope::ScopeRule,
    validity,
};

pub use certificates::{CertificateSource, CertificatesConfig};
pub use claims::ClaimsConfig;
pub use controller::{ControllerConfig, NamespaceFinalizer};
pub use error::ConfigError;
use error::in_range;
pub(crate) use gate::GateConfig;
pub use leader_election::LeaderElectionConfig;
pub use policy::PolicyConfig;
pub(crate) use removals::RemovalsConfig;
pub use scope::{LabelSelectorConfig, RequirementConfig, ScopeConfig};
pub(crate) use usage::UsageConfig;
pub(crate) use webhook::WebhookConfig;
pub use writeback::{AuditConfig, WritebackConfig};

/// The content of the file. Unknown fields are refused.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Config {
    /// The name of this instance of the operator, a DNS label. Several instances can share a cluster, and each binding
    /// records its instance.
    pub instance: String,
    /// The namespace of the operator, a DNS label.
    pub operator_namespace: String,
    /// Which namespaces are managed.
    pub scope: ScopeConfig,
    /// Which kinds classes can contain.
    pub policy: PolicyConfig,
    /// How fast objects are removed from many namespaces.
    pub removals: RemovalsConfig,
    /// The controller process.
    pub controller: ControllerConfig,
    /// The certificates of the admission port.
    pub certificates: CertificatesConfig,
    /// Write-back: live objects are written back to Git.
    pub writeback: WritebackConfig,
    /// Leader election between the replicas of the controller.
    pub leader_election: LeaderElectionConfig,
    /// The admission process.
    pub webhook: WebhookConfig,
    /// Whether a licence is needed.
    pub gate: GateConfig,
    /// The usage report, which stays in the cluster.
    pub usage: UsageConfig,
    /// Namespaces that teams claim.
    pub claims: ClaimsConfig,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            instance: "default".into(),
            operator_namespace: "nsclass-system".into(),
            scope: ScopeConfig::default(),
            policy: PolicyConfig::default(),
            removals: RemovalsConfig::default(),
            controller: ControllerConfig::default(),
            certificates: CertificatesConfig::default(),
            writeback: WritebackConfig::default(),
            leader_election: LeaderElectionConfig::default(),
            webhook: WebhookConfig::default(),
            gate: GateConfig::default(),
            usage: UsageConfig::default(),
            claims: ClaimsConfig::default(),
        }
    }
}

/// The validated configuration.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The configuration as written.
    pub config: Config,
    /// Compiled from `scope`.
    pub scope: ScopeRule,
    /// Compiled from `policy`.
    pub policy: Policy,
    /// Compiled from `policy.guardedKeys`, with the labels that `scope` selects by.
    pub guarded: GuardedKeys,
    /// Read from `gate.publicKeys`.
    pub public_keys: Vec<PublicKey>,
}

impl Config {
    /// The names of the operator's own objects, with a webhook configuration of that name.
    pub fn own_objects(&self, configuration: &str) -> OwnObjects {
        let certificates = &self.certificates;
        OwnObjects {
            instance: self.instance.clone(),
            configuration: configuration.to_owned(),
            template: certificates.template_config_map(),
            secrets: [certificates.authority_secret(), certificates.serving_secret()],
            report: crate::names::usage_report(&self.instance),
        }
    }

    /// Parses the text of a file. An empty file means all defaults.
    ///
    /// # Errors
    /// The first syntax error, with its position.
    pub fn parse(text: &str) -> Result<Self, ConfigError> {
        let documents: Vec<Option<Self>> = serde_saphyr::from_multiple(text).map_err(|error| {
            // The first line has the error and its position. The other lines are an excerpt of the file.
            let text = error.to_string();
            let cause = text.lines().next().unwrap_or("not YAML").trim().trim_start_matches("error: ");
            ConfigError::Syntax(match cause.split_once("cannot deserialize null") {
                Some((position, _)) => format!("{position}this key has no value; give it one, or remove the key"),
                None => cause.to_owned(),
            })
        })?;

        let mut documents = documents.into_iter().flatten();
        let config = documents.next().unwrap_or_default();
        if documents.next().is_some() {
            return Err(ConfigError::Syntax("there are several YAML documents; put all settings into one".to_owned()));
        }
        Ok(config)
    }

    /// Validates the configuration.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn settings(self) -> Result<Settings, ConfigError> {
        for (field, value) in [("instance", &self.instance), ("operatorNamespace", &self.operator_namespace)] {
            if !validity::is_dns_label(value) {
                return Err(ConfigError::Name { field, value: value.clone() });
            }
        }
        let scope = self.scope.compile(&self.operator_namespace)?;
        self.removals.check()?;
        self.controller.check()?;
        self.certificates.check()?;
        self.writeback.check()?;
        self.leader_election.check()?;
        self.webhook.check()?;
        self.usage.check()?;
        let public_keys = self.gate.public_keys()?;
        let PolicyConfig { allow, deny, permit, guarded_keys } = &self.policy;
        let policy = Policy::new(allow, deny, permit)?;
        crate::class::check::policy::refuse_target(
            permit,
            |target| target == self.operator_namespace,
            "cannot name the operator's namespace",
        )?;
        let guarded = GuardedKeys::new(guarded_keys)?.with_scope(self.scope.selector_labels());
        Ok(Settings { config: self, scope, policy, guarded, public_keys })
    }
}

impl Settings {
    /// Whether this is a reserved namespace that the configuration does not allow (class.md C07).
    pub fn is_reserved(&self, namespace: &str) -> bool {
        let reserved =
            namespace == "default" || namespace.starts_with("kube-") || namespace == self.config.operator_namespace;
        reserved && !self.config.scope.allow_reserved.iter().any(|name| name == namespace)
    }

    /// Time between two periodic reconciles of a namespace.
    pub fn periodic_pass(&self) -> Duration {
        Duration::from_secs(self.config.controller.periodic_pass_seconds)
    }
}

impl fmt::Display for Config {
    /// The whole file as YAML, defaults included.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serde_saphyr::to_string(self).map_err(|_| fmt::Error)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(text: &str) -> String {
        Config::parse(text).and_then(Config::settings).unwrap_err().to_string()
    }

    #[test]
    fn bad13_an_error_names_the_invalid_field() {
        insta::assert_snapshot!(refused("instanze: a"), @"line 1 column 1: unknown field `instanze`, expected one of instance, operatorNamespace, scope, policy, removals, controller, certificates, writeback, leaderElection, webhook, gate, usage, claims");
        insta::assert_snapshot!(refused("instance: Team_A"), @r#"instance: "Team_A" is not a DNS label: lower-case letters, digits and dashes, at most 63"#);
        insta::assert_snapshot!(refused("policy: { deny: [ConfigMap] }"), @r#"policy.deny[0]: "ConfigMap" must have two or three parts; write version/Kind for the core group (v1/Secret) or group/version/Kind (apps/v1/Deployment); each part can be *"#);
        insta::assert_snapshot!(refused("policy: { guardedKeys: [a b] }"), @r#"policy.guardedKeys[0]: "a b" is not a valid label or annotation key; write prefix/name or name, as in the metadata of a namespace"#);
        insta::assert_snapshot!(refused("controller: { workers: 0 }"), @"controller.workers: 0 is out of range: 1 to 1000");
        insta::assert_snapshot!(refused("controller: { periodicPassSeconds: 1 }"), @"controller.periodicPassSeconds: 1 is out of range: 10 to 86400 seconds");
        insta::assert_snapshot!(refused("controller: { adminAddress: here }"), @"line 1 column 29: invalid socket address syntax");
        insta::assert_snapshot!(refused("{"), @"line 1 column 1: unclosed bracket '{'");
    }

    #[test]
    fn a_printed_configuration_can_be_parsed_again() {
        let config = Config::parse("instance: blue\npolicy: { deny: [v1/Secret] }\n").unwrap();
        assert_eq!(Config::parse(&config.to_string()).unwrap(), config);
        assert_eq!(Config::parse("# nothing\n").unwrap(), Config::default());
    }

    #[test]
    fn c07_reserved_namespaces_must_be_allowed_by_their_exact_names() {
        let settings = |text: &str| Config::parse(text).unwrap().settings().unwrap();
        let none = settings("");
        for name in ["default", "kube-system", "kube-anything", "nsclass-system"] {
            assert!(none.is_reserved(name), "{name}");
        }
        assert!(!none.is_reserved("payments"));
        let one = settings("scope: { allowReserved: [kube-extra] }");
        assert!(!one.is_reserved("kube-extra") && one.is_reserved("kube-system"));
    }

    #[test]
    fn empty_documents_do_not_count() {
        for text in ["instance: blue\n---\n", "# a\n---\n# b\n---\ninstance: blue\n"] {
            assert_eq!(Config::parse(text).unwrap().instance, "blue", "{text}");
        }
    }

    #[test]
    fn a_second_document_or_a_key_without_a_value_says_what_to_do() {
        let error = |text: &str| Config::parse(text).map(drop).unwrap_err().to_string();
        assert!(error("instance: a\n---\ninstance: b\n").ends_with("put all settings into one"));
        assert!(
            error("instance:\n").ends_with("line 1 column 9: this key has no value; give it one, or remove the key")
        );
    }
}
